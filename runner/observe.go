package runner

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"carbonio-check/checks"
)

// The defaults. Looking is waiting: how much of it happens at once has nothing
// to do with the number of CPUs.
const (
	DefaultParallel = 256
	DefaultPerHost  = 16
	DefaultTimeout  = 5 * time.Second
	// grace is how long a look may take after its deadline to return what it
	// saw; after that it is abandoned.
	grace = 50 * time.Millisecond
	// sending is about what a look at another machine takes of a processor before it waits. The
	// looks of one kind have sent what they send before the next kind needs the processors,
	// unless that takes longer than headStart: a round trip is as long as its first packet waits.
	sending   = 100 * time.Microsecond
	headStart = 20 * time.Millisecond
	// MaxObservation bounds the data of one look, in bytes: half a line of an
	// observations file.
	MaxObservation = maxLine / 2
)

// Options bound the looking. The zero value means the defaults.
type Options struct {
	Parallel int           // looks at once at other machines, and at this one
	PerHost  int           // of these, at one address
	Timeout  time.Duration // of one look
	Progress Progress      // told of every look; may be nil
	Tool     string        // the version of carbonio-check that looks
}

// Progress is told what is going on, from many goroutines.
type Progress interface {
	Start(looks int)
	Began(what string)
	Ended(what string)
}

type silent struct{}

func (silent) Start(int)    {}
func (silent) Began(string) {}
func (silent) Ended(string) {}

func (o Options) withDefaults() Options {
	if o.Parallel <= 0 {
		o.Parallel = DefaultParallel
	}
	if o.PerHost <= 0 {
		o.PerHost = DefaultPerHost
	}
	if o.Timeout <= 0 {
		o.Timeout = DefaultTimeout
	}
	if o.Progress == nil {
		o.Progress = silent{}
	}
	return o
}

// ObserveNode plans what is selected, looks at it from one node, and returns all that a file of
// observations holds. The run may have started before.
func ObserveNode(ctx context.Context, suite checks.Suite, sel Selection, scope checks.Scope, host checks.Host, opts Options, started time.Time) Node {
	opts = opts.withDefaults()
	plan := NewPlan(ctx, suite, sel, scope, host, opts.Timeout)
	opts.Progress.Start(plan.Len())
	seen := Observe(ctx, plan, host, scope.Self().Node, opts)
	return Node{
		Run: Run{
			ID: NewID(), Tool: opts.Tool, Started: started.UTC(), Took: time.Since(started),
			Interrupted: errors.Is(ctx.Err(), context.Canceled),
		},
		Asked: sel, Scope: scope, Planned: plan.Planned(), Settings: Given(suite, scope), Observations: seen,
	}
}

// NewID names a run, or anything else that must not be like another.
func NewID() string {
	b := make([]byte, 8)
	_, _ = rand.Read(b) // never fails: crypto/rand
	return hex.EncodeToString(b)
}

// Observe looks at everything in the plan and returns one observation for each
// look, in the order of the plan, whatever finished first. What timed out while
// this machine was too busy to be on time is looked at again. When ctx ends, what
// was not seen by then says so: the report of what was seen can still be written.
func Observe(ctx context.Context, plan Plan, host checks.Host, vantage string, opts Options) []checks.Observation {
	o := observer{vantage: vantage, opts: opts.withDefaults(), late: watchLateness(), secrets: secrets{names: plan.names()}}
	o.host = o.secrets.remember(host)
	defer o.late.stop()
	seen := make([]checks.Observation, len(plan.looks))
	away, here := make(chan struct{}, affordable(o.opts.Parallel, perLook)), make(chan struct{}, o.opts.Parallel)
	hosts := map[string]*hostSlots{}
	var wg sync.WaitGroup
	queue := newQueue(plan)
	kind, begun := "", 0 // at other machines
	for _, i := range plan.order() {
		l, inFlight := plan.looks[i], away
		if l.name() != kind {
			time.Sleep(min(time.Duration(begun)*sending, headStart))
			kind, begun = l.name(), 0
		}
		if l.here() {
			inFlight = here
		} else {
			begun++
		}
		h := hosts[l.address()]
		if h == nil {
			h = &hostSlots{slots: make(chan struct{}, o.opts.PerHost)}
			hosts[l.address()] = h
		}
		wg.Go(func() {
			defer queue.enter(l)()
			if l.address() != "" {
				h.slots <- struct{}{}
				defer func() { <-h.slots }()
			}
			inFlight <- struct{}{}
			defer func() { <-inFlight }()
			seen[i] = o.look(ctx, l, h)
		})
	}
	wg.Wait()
	o.again(ctx, plan, seen)
	failed := slices.Clone(plan.failed)
	for i := range failed {
		o.secrets.redact(&failed[i])
	}
	return append(failed, seen...)
}

// An observer makes the looks of one run.
type observer struct {
	host    checks.Host
	vantage string
	opts    Options
	late    *lateness
	secrets secrets
}

// look makes one look, unless there is no more time, or nobody at its address
// responds.
func (ob *observer) look(ctx context.Context, l look, h *hostSlots) checks.Observation {
	o := checks.Observation{Subject: l.subject, Kind: l.Kind, Target: l.Target, Vantage: ob.vantage, At: time.Now()}
	switch {
	case ctx.Err() != nil:
		o.Unseen = ended(ctx)
	case l.address() != "" && h.dead():
		o.Unseen = &checks.ProbeError{Code: checks.CodeHostUnresponsive}
	default:
		o = ob.observe(ctx, l, o)
		h.note(o.Took < l.deadline(ob.opts) || ob.starved(l, o))
	}
	return o
}

// secondLooks is how many looks are repeated at once.
const secondLooks = 8

// again looks once more, few at a time and with twice the time, at what came to nothing
// for want of our own time or descriptors; what does so again is not known.
func (ob *observer) again(ctx context.Context, plan Plan, seen []checks.Observation) {
	slots := make(chan struct{}, affordable(secondLooks, mostPerLook))
	var wg sync.WaitGroup
	for i, l := range plan.looks {
		if !ob.starved(l, seen[i]) {
			continue
		}
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			if l.Grace == 0 && ctx.Err() == nil { // a look that writes is not made twice
				o := seen[i]
				o.At, o.Took, o.Data, o.Unseen = time.Now(), 0, nil, nil
				l.Timeout = 2 * l.deadline(ob.opts)
				seen[i] = ob.observe(ctx, l, o)
			}
			if ob.starved(l, seen[i]) {
				seen[i] = ob.doubted(seen[i])
			}
		})
	}
	wg.Wait()
}

// doubted is an observation that says nothing: we were late ourselves.
func (ob *observer) doubted(o checks.Observation) checks.Observation {
	by := ob.late.worst(o.At, o.At.Add(o.Took))
	if by > 0 && (o.Unseen == nil || o.Unseen.Code == checks.CodeTimeout) {
		o.Data, o.Unseen = nil, &checks.ProbeError{Code: checks.CodeOverloaded, Words: fmt.Sprintf("its own timers were %v late", by.Round(time.Millisecond))}
	}
	return o
}

// partly is how a look records that it lacked descriptors or memory for a part.
var partly = []byte(`"code":"` + checks.CodeOverloaded + `"`)

// starved says whether a look came to nothing, or to less, for a reason that may be ours: it
// said so, or it waited for most of its time while our own timers were late, once by
// much or all the time by a little.
func (ob *observer) starved(l look, o checks.Observation) bool {
	if o.Unseen != nil && o.Unseen.Code == checks.CodeOverloaded || bytes.Contains(o.Data, partly) {
		return true
	}
	if o.Unseen == nil && l.Certain != nil && l.Certain(o.Data) {
		return false
	}
	deadline := l.deadline(ob.opts)
	// Half of the time is what a look leaves for a second source, and no connection takes
	// longer than the run's time-out.
	waited := o.Took >= min(deadline, ob.opts.Timeout)*2/5
	end := o.At.Add(o.Took)
	return waited && (ob.late.worst(o.At, end) > deadline/10 || ob.late.lost(o.At, end) > o.Took/4)
}

// A queue lets the looks that want to be alone wait for all others, and then
// for each other.
type queue struct {
	others sync.WaitGroup
	alone  chan struct{}
}

func newQueue(plan Plan) *queue {
	q := &queue{alone: make(chan struct{}, 1)}
	for _, l := range plan.looks {
		if !l.Alone {
			q.others.Add(1)
		}
	}
	return q
}

// enter waits for the look's turn, and returns how to leave.
func (q *queue) enter(l look) (leave func()) {
	if !l.Alone {
		return q.others.Done
	}
	q.others.Wait()
	q.alone <- struct{}{}
	return func() { <-q.alone }
}

func target(name string) checks.Target[json.RawMessage] {
	return checks.Target[json.RawMessage]{Name: name}
}

// address is what the bound per host counts; empty for this machine.
func (l look) address() string {
	if h, _, err := net.SplitHostPort(l.Target.Address); err == nil {
		return h
	}
	if !l.here() {
		return l.Target.Address
	}
	return l.Target.Node
}

func (l look) deadline(opts Options) time.Duration {
	if l.Timeout > 0 {
		return l.Timeout
	}
	return opts.Timeout
}

// shares are how long a look may take and, after that, putting back what it changed: both are over
// when the run is.
func (l look) shares(run context.Context, opts Options) (deadline, putBack time.Duration) {
	deadline, putBack = l.deadline(opts), l.Grace
	if end, ends := run.Deadline(); ends && putBack > 0 {
		left := time.Until(end)
		putBack = min(putBack, left/4)
		deadline = min(deadline, left-putBack)
	}
	return deadline, putBack
}

// observe makes one look, and takes whatever comes of it but the secrets.
func (ob *observer) observe(ctx context.Context, l look, o checks.Observation) checks.Observation {
	what := l.subject + " " + l.Target.Name
	ob.opts.Progress.Began(what)
	defer ob.opts.Progress.Ended(what)
	parent := ctx
	deadline, putBack := l.shares(parent, ob.opts)
	// The deadline of the look is its own: when it has passed, whoever was looked
	// at was slow. The end of the run is no fault of theirs: it cancels the look.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(parent), deadline)
	defer cancel()
	defer context.AfterFunc(parent, cancel)()
	if end, ends := parent.Deadline(); ends {
		ctx = checks.WithRunDeadline(ctx, end.Add(-putBack/10)) // it still has to say what it could not put back
	}

	data, err := guard(ctx, putBack+grace, func() (json.RawMessage, error) { return l.Observe(ctx, ob.host) })
	o.Took = time.Since(o.At)
	o.Data = data
	switch {
	case err != nil && parent.Err() != nil:
		o.Unseen = ended(parent)
	case errors.Is(err, context.DeadlineExceeded) && deadline < l.deadline(ob.opts):
		o.Unseen = &checks.ProbeError{Code: checks.CodeRunDeadline}
	case err != nil:
		why := unseen(err, deadline)
		o.Unseen = &why
	case len(data) > MaxObservation:
		o.Data, o.Unseen = nil, &checks.ProbeError{Code: checks.CodeTooLarge, Words: fmt.Sprintf("what was seen takes %d bytes, more than %d", len(data), MaxObservation)}
	}
	ob.secrets.redact(&o)
	return o
}

// errPanic is the error of a look, a plan or a judge that panicked.
var errPanic = errors.New("panic")

// guard calls f in its own goroutine: a panic becomes an error, and f is
// left behind when it ignores its context and the grace after it.
func guard[T any](ctx context.Context, grace time.Duration, f func() (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	done := make(chan result, 1)
	go func() {
		var r result
		defer func() {
			if p := recover(); p != nil {
				r.err = fmt.Errorf("%w: %v", errPanic, p)
			}
			done <- r
		}()
		r.value, r.err = f()
	}()
	select {
	case r := <-done:
		return r.value, r.err
	case <-ctx.Done():
	}
	select {
	case r := <-done:
		return r.value, r.err
	case <-time.After(grace):
		var none T
		return none, ctx.Err()
	}
}

// unseen is the reason for an error; a deadline of ours names its
// length.
func unseen(err error, deadline time.Duration) checks.ProbeError {
	if errors.Is(err, errPanic) {
		return checks.ProbeError{Code: checks.CodeDefect, Words: checks.DefectMessage("%v", err)}
	}
	why := checks.ClassifyError(err)
	if why.Code == checks.CodeTimeout {
		why.Words = deadline.String()
	}
	return why
}

// ended is the end of a whole run.
func ended(ctx context.Context) *checks.ProbeError {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return &checks.ProbeError{Code: checks.CodeRunDeadline}
	}
	return &checks.ProbeError{Code: checks.CodeInterrupted}
}

// hostSlots bound the looks at one address. When the first look that was let in
// ran out of time, and nothing that was let in with it was answered either, the
// host is taken for dead: the rest would only make the run a time-out longer.
type hostSlots struct {
	slots    chan struct{}
	mu       sync.Mutex
	answered bool
	silent   bool
}

func (h *hostSlots) note(answered bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.answered = h.answered || answered
	h.silent = h.silent || !answered
}

func (h *hostSlots) dead() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.silent && !h.answered
}
