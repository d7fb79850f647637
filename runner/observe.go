package runner

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/probe/confine"
	"carbonio-check/internal/probe/shared"
	"carbonio-check/internal/probe/silence"
	"carbonio-check/internal/probe/timeouts"
	"carbonio-check/internal/probe/timerdelay"
	"carbonio-check/internal/secrets"
	"carbonio-check/internal/secrets/redact"
)

// The defaults of [Options]. Probes mostly wait, so their concurrency does not depend on the number of CPUs.
const (
	DefaultParallel = 256
	DefaultPerHost  = 16
	DefaultTimeout  = 5 * time.Second
)

// MaxObservationBytes limits the data of one observation to half of a line in an observations file.
const MaxObservationBytes = maxFileLineBytes / 2

// probeAbandonDelay is how long a probe has after its deadline to return its partial data.
// After that the run continues without the probe, whose goroutine is left behind.
const probeAbandonDelay = 50 * time.Millisecond

// After starting the probes of one kind, such as all pings, the runner pauses before it starts the next kind. The pause
// lets the started probes send their first packets without competing for the CPUs. Otherwise the time that a packet
// waits on this machine would be measured as part of its round trip.
const (
	// startupPausePerProbe is roughly the CPU time that a remote probe uses before it starts to wait.
	startupPausePerProbe      = 100 * time.Microsecond
	maxPauseBetweenProbeKinds = 20 * time.Millisecond
)

// Options control how probes run. A zero field means its default.
type Options struct {
	Parallel int           // the limit for concurrent remote probes, and separately for local probes
	PerHost  int           // the limit for concurrent probes of one address
	Timeout  time.Duration // the time limit for a probe that does not set its own
	Progress Progress      // notified when a probe begins and ends; may be nil
	Tool     string        // the version of carbonio-check, which is recorded with the observations
}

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
		o.Progress = noProgress{}
	}
	return o
}

// Progress receives notifications about running probes. Its methods are called from many goroutines.
type Progress interface {
	// Start announces how many probes the run has.
	Start(probes int)
	// Began announces that a probe has started. The label names the probe's module, kind and target.
	Began(label string)
	// Ended announces that the probe with this label has ended.
	Ended(label string)
}

// noProgress is the Progress that ignores all notifications.
type noProgress struct{}

func (noProgress) Start(int)    {}
func (noProgress) Began(string) {}
func (noProgress) Ended(string) {}

// ObserveNode plans and runs the selected probes on this node, and returns the content of an observations file.
// The run's duration is measured from started, which may lie before the call.
func ObserveNode(
	ctx context.Context, suite checks.Suite, selection Selection, scope checks.Scope, host checks.Host,
	options Options, started time.Time,
) Node {
	options = options.withDefaults()
	plan := NewPlan(ctx, suite, selection, scope, host, options.Timeout)

	options.Progress.Start(plan.Len())
	observations := Observe(ctx, plan, host, scope.Self().Node, options)

	return Node{
		Run: RunInfo{
			ID:          NewID(),
			Tool:        options.Tool,
			Started:     started.UTC(),
			Took:        time.Since(started),
			Interrupted: errors.Is(ctx.Err(), context.Canceled),
		},
		Asked:        selection,
		Scope:        scope,
		Planned:      plan.Targets(),
		Settings:     UserSettings(suite, scope),
		Observations: observations,
	}
}

// NewID returns 16 random hex digits, to identify a run or anything else that must be unique.
func NewID() string {
	random := make([]byte, 8)
	_, _ = rand.Read(random) // crypto/rand.Read never fails.
	return hex.EncodeToString(random)
}

// Observe runs the plan and returns one observation for each probe and target, in the order of the plan.
//
// A probe that timed out while this machine was overloaded is retried, and a cluster with a silent member gets a
// [checks.SecondLook]. If ctx ends, the unfinished probes get a probe error that says so, and the finished ones can
// still be reported.
func Observe(
	ctx context.Context, plan Plan, host checks.Host, vantage string, options Options,
) []checks.Observation {
	o := probeRunner{
		vantage:     vantage,
		options:     options.withDefaults(),
		timerDelays: timerdelay.Start(),
	}
	defer o.timerDelays.Stop()

	known := cmp.Or(plan.knownSecrets, &secrets.Set{})
	known.KeepNames(plan.targetNames())
	host = secrets.Watch(host, known.Add)
	registerKnownSecrets(ctx, host, plan.logins, o.options.Timeout)
	ctx = secrets.NewContext(ctx, known)

	// A short timeout does not apply to the probes that have their own, so it must not cut them off this way either.
	ctx = silence.WithPatience(ctx, max(o.options.Timeout, DefaultTimeout))

	attempts := o.runWithRetries(ctx, host, plan)
	o.awaitSilentMembers(ctx, host, plan, attempts)

	observations := slices.Grow(slices.Clone(plan.failures), len(attempts))
	for _, attempt := range attempts {
		observations = append(observations, attempt.Observation)
	}

	// Secrets are removed only now, because the first probe may quote a secret that the last probe has registered.
	for i := range observations {
		redact.Observation(&observations[i], known)
	}
	return observations
}

// A probeRunner runs the probes of one plan.
type probeRunner struct {
	host        checks.Host
	vantage     string
	options     Options
	timerDelays *timerdelay.Monitor
}

// A probeAttempt is the result of running a probe once.
type probeAttempt struct {
	checks.Observation
	// partlyOverloaded is set if a part of the data is missing because this machine lacked descriptors or memory.
	partlyOverloaded bool
	notes            timeouts.Notes
}

// runWithRetries runs every probe, and again those that an overload may have spoiled. It returns the results in the order
// of the plan.
func (o *probeRunner) runWithRetries(ctx context.Context, host checks.Host, plan Plan) []probeAttempt {
	o.host = carbonio.WithAnswerCache(host)
	firstCtx, stop := shared.WithReadings(ctx)
	attempts := o.runPlan(firstCtx, plan)
	stop()

	// A retry needs fresh answers, because the overload may have spoiled the first ones.
	o.host = carbonio.WithAnswerCache(host)
	retryCtx, stop := shared.WithReadings(ctx)
	defer stop()
	o.retryOverloaded(retryCtx, plan, attempts)
	return attempts
}

// runPlan runs every probe once, within the concurrency limits. It returns the results in the order of the plan.
func (o *probeRunner) runPlan(ctx context.Context, plan Plan) []probeAttempt {
	attempts := make([]probeAttempt, len(plan.probes))
	limiter := newProbeLimiter(plan, o.options)

	var running sync.WaitGroup
	currentKind := ""
	remoteProbesOfKind := 0
	for _, i := range plan.startOrder() {
		probe := plan.probes[i]

		if probe.qualifiedKind() != currentKind {
			time.Sleep(min(time.Duration(remoteProbesOfKind)*startupPausePerProbe, maxPauseBetweenProbeKinds))
			currentKind = probe.qualifiedKind()
			remoteProbesOfKind = 0
		}
		if !probe.isLocal() {
			remoteProbesOfKind++
		}

		host := limiter.limiterForHost(probe)
		running.Go(func() {
			release := limiter.acquire(probe, host)
			defer release()
			attempts[i] = o.runUnlessAborted(ctx, probe, host)
		})
	}

	running.Wait()
	return attempts
}

// runUnlessAborted runs the probe, unless the run has ended or the target host has proved unresponsive.
func (o *probeRunner) runUnlessAborted(ctx context.Context, probe scheduledProbe, host *hostProbeLimiter) probeAttempt {
	attempt := o.newAttempt(probe)
	hasHost := probe.targetHost() != ""

	switch {
	case ctx.Err() != nil:
		attempt.Unseen = runEndedError(ctx)

	case hasHost && host.isUnresponsive():
		attempt.Unseen = &checks.ProbeError{Code: checks.CodeHostUnresponsive}
		host.logGivenUp.Do(func() { slog.DebugContext(ctx, "giving up on host", "host", probe.targetHost()) })

	default:
		attempt = o.runProbe(ctx, probe)
		// The host counts as responsive if the probe ended in time, or if this machine's overload may have caused the
		// timeout.
		host.recordResult(attempt.Took < probe.timeout(o.options) || o.mayBeOverloaded(probe, attempt))
	}

	logAttempt(ctx, attempt)
	return attempt
}

// newAttempt returns the record for one execution of the probe, with the current time as its start and no data yet.
func (o *probeRunner) newAttempt(probe scheduledProbe) probeAttempt {
	return probeAttempt{
		Subject: probe.subject,
		Kind:    probe.Kind,
		Target:  probe.Target,
		Vantage: o.vantage,
		At:      time.Now(),
	}
}

// runProbe runs the probe within its timeout, and returns its data and error.
func (o *probeRunner) runProbe(runCtx context.Context, probe scheduledProbe) probeAttempt {
	attempt := o.newAttempt(probe)
	label := probe.progressLabel(o.vantage)
	o.options.Progress.Began(label)
	defer o.options.Progress.Ended(label)

	// If a probe reaches its own deadline, the remote server is blamed for being slow. The server is not at fault if
	// the whole run ends first. So the probe's context does not inherit the run's deadline, and is cancelled instead
	// when the run ends.
	timeout, cleanupTime := probe.timeBudget(runCtx, o.options)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(runCtx), timeout)
	defer cancel()
	defer context.AfterFunc(runCtx, cancel)()
	if runDeadline, ok := runCtx.Deadline(); ok {
		// The last tenth of the cleanup time is kept for reporting what could not be cleaned up.
		ctx = checks.WithRunDeadline(ctx, runDeadline.Add(-cleanupTime/10))
	}

	ctx, wasRefused := confine.WatchRefusals(ctx)
	ctx, recorder := timeouts.Record(ctx)
	host := o.host // An abandoned probe may outlive this call, and the field changes before a retry.
	output, err := callWithRecoverAndTimeout(ctx, cleanupTime+probeAbandonDelay, func() (checks.ProbeOutput, error) {
		return probe.Run(ctx, host)
	})
	attempt.Took = time.Since(attempt.At)
	attempt.Data = output.JSON
	attempt.notes = recorder.Notes()
	if err == nil && wasRefused() {
		err = confine.ErrLeftOut
	}

	switch {
	case err != nil && runCtx.Err() != nil:
		attempt.Unseen = runEndedError(runCtx)
	case errors.Is(err, context.DeadlineExceeded) && timeout < probe.timeout(o.options):
		attempt.Unseen = &checks.ProbeError{Code: checks.CodeRunDeadline}
	case err != nil:
		// A limit within the probe may be much shorter than its own.
		attempt.Unseen = toProbeError(err, min(timeout, max(time.Second, attempt.Took.Round(time.Second))))
	case len(output.JSON) > MaxObservationBytes:
		attempt.Data = nil
		attempt.Unseen = &checks.ProbeError{
			Code:  checks.CodeTooLarge,
			Words: fmt.Sprintf("the collected data has %d bytes, more than %d", len(output.JSON), MaxObservationBytes),
		}
	}

	attempt.partlyOverloaded = output.Overloaded && attempt.Data != nil
	return attempt
}

// logAttempt writes a debug record for a probe that has ended. It must never log data, params or error text,
// because they can hold secrets and text from peers.
func logAttempt(ctx context.Context, attempt probeAttempt) {
	var errorCode checks.ErrorCode
	if attempt.Unseen != nil {
		errorCode = attempt.Unseen.Code
	}

	slog.DebugContext(ctx, "probe ended",
		"subject", attempt.Subject, "kind", attempt.Kind, "target", attempt.Target.Name,
		"duration", attempt.Took, "error_code", string(errorCode))
}

// progressLabel names what the probe waits for, such as "dns resolver 10.0.0.2". It leaves out this node's own name.
func (p scheduledProbe) progressLabel(vantage string) string {
	label := p.subject + " " + p.Kind
	if p.Target.Name == vantage {
		return label
	}
	return label + " " + p.Target.Name
}

// timeout returns the probe's own time limit, or the run's default.
func (p scheduledProbe) timeout(options Options) time.Duration {
	if p.Timeout > 0 {
		return p.Timeout
	}
	return options.Timeout
}

// timeBudget returns how long the probe may run, and how long it may take afterwards to undo its changes. A probe that
// makes changes must finish both before the deadline of the whole run. Its cleanup gets at most a quarter of the time
// until that deadline.
func (p scheduledProbe) timeBudget(runCtx context.Context, options Options) (timeout, cleanupTime time.Duration) {
	timeout = p.timeout(options)
	cleanupTime = p.Grace

	if runDeadline, ok := runCtx.Deadline(); ok && cleanupTime > 0 {
		remaining := time.Until(runDeadline)
		cleanupTime = min(cleanupTime, remaining/4)
		timeout = min(timeout, remaining-cleanupTime)
	}
	return timeout, cleanupTime
}

// errPanic is wrapped by the error that callWithRecoverAndTimeout returns for a panic.
var errPanic = errors.New("panic")

// callWithRecoverAndTimeout runs call in its own goroutine, and turns a panic into an error.
// Once ctx has ended, it waits for the grace period, and then abandons the call and returns the error of ctx.
func callWithRecoverAndTimeout[T any](ctx context.Context, grace time.Duration, call func() (T, error)) (T, error) {
	type callResult struct {
		value T
		err   error
	}

	done := make(chan callResult, 1)
	go func() {
		var result callResult
		defer func() {
			if panicValue := recover(); panicValue != nil {
				result.err = fmt.Errorf("%w: %v", errPanic, panicValue)
			}
			done <- result
		}()
		result.value, result.err = call()
	}()

	select {
	case result := <-done:
		return result.value, result.err
	case <-ctx.Done():
	}

	select {
	case result := <-done:
		return result.value, result.err
	case <-time.After(grace):
		var zero T
		return zero, ctx.Err()
	}
}

// toProbeError classifies the error of a probe. If the probe timed out, the result includes the time limit, such as
// "5s".
func toProbeError(err error, timeout time.Duration) *checks.ProbeError {
	if errors.Is(err, errPanic) {
		return &checks.ProbeError{Code: checks.CodeDefect, Words: checks.DefectMessage("%v", err)}
	}

	probeErr := checks.ClassifyError(err)
	if probeErr.Code == checks.CodeTimeout {
		probeErr.Words = timeout.String()
	}
	return &probeErr
}

// runEndedError returns the error for a probe that the run's deadline or an interrupt cut off.
func runEndedError(runCtx context.Context) *checks.ProbeError {
	if errors.Is(runCtx.Err(), context.DeadlineExceeded) {
		return &checks.ProbeError{Code: checks.CodeRunDeadline}
	}
	return &checks.ProbeError{Code: checks.CodeInterrupted}
}
