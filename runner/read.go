package runner

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
	textfile "carbonio-check/platform/text"
)

// A Reader reads observations files. What the nodes of a platform have in common it reads once.
type Reader struct {
	topology platform.Topology // the last one
	text     []byte            // its line
	line     []byte            // the last line that was read
	// known is what was seen, by the digest of its text.
	known map[[sha256.Size]byte]checks.Observation
}

// Read reads an observations file, or several one after the other. What is wrong
// with the part of one node is that node's Fault, and costs no other; an error is
// for what is of no node, and comes with the nodes before it. name is for the
// errors.
func (all *Reader) Read(name string, r io.Reader) ([]Node, error) {
	f := file{Reader: all, name: name}
	lines, blank := bufio.NewReader(textfile.NewReader(r)), 0
	for {
		line, err := readLine(lines, all.line[:0])
		all.line = line
		f.n++
		if line = bytes.Trim(line, textfile.Mark+" \t\r\n"); len(line) > 0 {
			f.line(line)
		} else {
			blank++
		}
		switch {
		case blank > maxTargets:
			f.close()
			f.wrong(f.n, "more than %d of its lines are empty", maxTargets)
			return f.nodes, errors.Join(f.errs...)
		case len(f.nodes) > maxNodes:
			f.close()
			f.wrong(f.n, "it holds observations of more than %d nodes", maxNodes)
			return nil, errors.Join(f.errs...)
		case errors.Is(err, bufio.ErrTooLong):
			f.tooLong()
		case errors.Is(err, io.EOF):
			f.close()
			if len(f.nodes) == 0 && len(f.errs) == 0 {
				f.wrong(0, "no observations in it")
			}
			return f.nodes, errors.Join(f.errs...)
		case err != nil:
			f.close()
			f.wrong(0, "%w", err)
			return f.nodes, errors.Join(f.errs...)
		}
	}
}

// readLine appends a line to what is empty. Of one that is too long it returns nothing but
// bufio.ErrTooLong, and the next call goes on behind it.
func readLine(r *bufio.Reader, line []byte) ([]byte, error) {
	tooLong := false
	for {
		part, err := r.ReadSlice('\n')
		if tooLong = tooLong || len(line)+len(part) > maxLine; !tooLong {
			line = append(line, part...)
		}
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
		case tooLong: // the end of the file, too, is for the next call
			return nil, bufio.ErrTooLong
		default:
			return line, err
		}
	}
}

// A file is what was read of one so far.
type file struct {
	*Reader
	name    string
	n       int // the number of the line
	nodes   []Node
	errs    []error // of what is of no node
	state   state
	digest  hash.Hash
	planned []byte   // the line, for a node of which something is missing
	named   int      // targets of its looks
	earlier [][]byte // the lines of a node that an earlier release wrote
}

// state is where in a file we are.
type state int

const (
	between state = iota // before the first header, or behind one that cannot be read
	inside
	torn  // the last line was no observation: a file that was cut, if nothing follows
	whole // the node has its trailer
)

// wrong notes what is wrong with what is of no node.
func (f *file) wrong(line int, format string, args ...any) {
	where := f.name
	if line > 0 {
		where = fmt.Sprintf("%s:%d", f.name, line)
	}
	f.errs = append(f.errs, fmt.Errorf("%s: "+format, append([]any{where}, args...)...))
}

// last is the node whose observations are being read.
func (f *file) last() *Node { return &f.nodes[len(f.nodes)-1] }

// fault notes what is wrong with the last node's part: the first thing.
func (f *file) fault(format string, args ...any) {
	if n := f.last(); n.Fault == "" {
		n.Fault = fmt.Sprintf(format, args...)
	}
}

// end reads what the last node had planned, where something is wrong with its part.
func (f *file) end() {
	n := f.last()
	if n.Fault == "" {
		return
	}
	var l plannedLine
	if json.Unmarshal(f.planned, &l) == nil && l.count() <= maxTargets {
		n.Planned = l.targets()
		return
	}
	for kind := range maps.Clone(n.Planned) { // which targets they had is not known
		subject, look, _ := strings.Cut(kind, ".")
		n.Planned[subject+"."+KindPlan] = append(n.Planned[subject+"."+KindPlan], Target{Name: look})
	}
}

// close ends the part of the last node.
func (f *file) close() {
	if lines := f.earlier; len(lines) > 0 {
		f.earlier = nil
		for _, line := range raised(lines) {
			f.line(line)
		}
	}
	if f.state == inside || f.state == torn {
		f.doubled()
		f.last().Cut = f.last().Fault == ""
		f.fault("it is truncated: its last line is missing")
		f.end()
	}
	f.state = between
}

// The beginning of a header, at the start of a line and behind a line that was cut.
var (
	anyHeader  = []byte(`{"schema":`)
	headerHere = []byte(`{"schema":"carbonio-check/observations/`)
)

func (f *file) line(line []byte) {
	at := 0
	if bytes.Contains(line[1:], headerHere) { // quicker than to search from the end
		at = bytes.LastIndex(line, headerHere)
	}
	switch {
	case at > 0:
		f.line(line[:at])
		f.header(line[at:])
		return
	case bytes.HasPrefix(line, anyHeader):
		f.header(line)
		return
	case len(f.earlier) > 0:
		f.earlier = append(f.earlier, bytes.Clone(line))
		return
	case f.state == between || f.state == whole:
		f.outsider()
		return
	case bytes.HasPrefix(line, []byte(`{"trailer":`)):
		f.trailer(line)
		return
	case bytes.HasPrefix(line, []byte(`{"topology":`)):
		f.platform(line)
	case bytes.HasPrefix(line, []byte(`{"planned":`)):
		f.planned = append(f.planned[:0], line...)
	default:
		f.observation(line)
	}
	f.digest.Write(line)
	f.digest.Write([]byte{'\n'})
}

// platform reads a topology, unless it is the last one again.
func (f *file) platform(line []byte) {
	if !bytes.Equal(line, f.text) {
		var l topologyLine
		if err := json.Unmarshal(line, &l); err != nil {
			f.fault("its topology is unreadable: %v", err)
			return
		}
		if len(l.Topology.Nodes) > maxNodes {
			f.fault("it names more than %d nodes, which no platform has", maxNodes)
			return
		}
		if inv := l.Topology.Inventory; inv != nil {
			l.Topology.Inventory = inv.Needed() // up to 0.2.0 more of it was kept
		}
		f.topology, f.text = l.Topology, bytes.Clone(line)
	}
	f.last().Scope.Topology = f.topology
}

// outsider is a line that belongs to no node. One complaint is enough.
func (f *file) outsider() {
	switch {
	case f.state == whole:
		f.wrong(f.n, "something follows the last line of the observations of %s", f.last().Name())
	case len(f.nodes) == 0 && len(f.errs) == 0:
		f.wrong(f.n, "not an observations file: the first line must be the header that carbonio-check observe writes, as it writes it (not formatted or sorted by jq or an editor)")
	}
	f.state = between
}

// tooLong is a line that is longer than any that carbonio-check writes.
func (f *file) tooLong() {
	if len(f.earlier) > 0 {
		f.earlier = append(f.earlier, []byte("{")) // no observation
		return
	}
	if f.state == between || f.state == whole {
		f.outsider()
		return
	}
	f.fault("it holds a line of more than %d bytes, which carbonio-check never writes", maxLine)
}

func (f *file) header(line []byte) {
	f.close()
	if steps[schemaOf(line)] != nil {
		f.earlier = [][]byte{bytes.Clone(line)}
		return
	}
	node, err := readHeader(line)
	if err != nil {
		f.wrong(f.n, "%w", err)
		return
	}
	node.File = f.name
	f.nodes = append(f.nodes, node)
	f.state, f.digest, f.planned, f.named = inside, sha256.New(), f.planned[:0], 0
	f.digest.Write(line)
	f.digest.Write([]byte{'\n'})
}

// trailer compares what was read with what was written.
func (f *file) trailer(line []byte) {
	f.unlessTorn()
	f.state = whole
	var t struct{ Trailer Trailer }
	got := "sha256:" + hex.EncodeToString(f.digest.Sum(nil))
	held := len(f.last().Observations)
	err := json.Unmarshal(line, &t)
	if t.Trailer != (Trailer{held, got}) {
		f.doubled()
	}
	switch {
	case err != nil:
		f.fault("its last line is unreadable")
	case t.Trailer.Observations != held:
		f.fault("it was changed: it holds %d observations, but was written with %d", held, t.Trailer.Observations)
	case t.Trailer.Digest != got:
		f.fault("it was changed after it was written")
	}
	f.last().digest = got
	f.end()
}

// doubled finds fault with a look that the last node's part holds twice. One that is whole holds none.
func (f *file) doubled() {
	seen := map[[4]string]bool{}
	for _, o := range f.last().Observations {
		key := [4]string{o.Subject, o.Kind, o.Target.Name, o.Target.Address}
		if seen[key] {
			f.fault("it was changed: the look at %s %s is in it twice", o.Subject, o.Target.Name)
			return
		}
		seen[key] = true
	}
}

// unlessTorn finds fault with a line that was no observation, and is not the last.
func (f *file) unlessTorn() {
	if f.state == torn {
		f.fault("one of its lines is not an observation")
	}
	f.state = inside
}

func (f *file) observation(line []byte) {
	f.unlessTorn()
	o, err := f.parse(line)
	switch {
	case err != nil:
		f.state = torn
	case f.targets(o) > maxTargets:
		f.fault("it names more than %d targets, which no platform has", maxTargets)
	case normal(o.Vantage) != f.last().Name():
		f.fault("it mixes nodes: an observation of %q is among those of %q", o.Vantage, f.last().Name())
	default:
		o.Vantage = f.last().Name()
		f.last().Observations = append(f.last().Observations, o)
	}
}

// maxNodes bounds the nodes that a file names: of each, a judge has something to say.
const maxNodes = 10_000

// maxTargets bounds the targets of all looks of one node: their names take little of a file, and
// much more of the memory.
const maxTargets = 100_000

// targets counts those of the last node, with the next observation.
func (f *file) targets(next checks.Observation) int {
	f.named += 1 + next.Alike.Count()
	return f.named
}

// parse reads an observation. Where another node saw the same, only what comes before that is new.
func (f *file) parse(line []byte) (o checks.Observation, err error) {
	head, seen, _ := bytes.Cut(line, []byte(`,"data":`))
	if len(seen) < worthKnowing {
		err = json.Unmarshal(line, &o)
		return o, err
	}
	digest := sha256.Sum256(seen)
	if known, ok := f.known[digest]; ok && json.Unmarshal(append(slices.Clip(head), '}'), &o) == nil {
		o.Data, o.Unseen, o.Alike = known.Data, known.Unseen, known.Alike
		return o, nil
	}
	if err = json.Unmarshal(line, &o); err != nil {
		return o, err
	}
	if f.known == nil {
		f.known = map[[sha256.Size]byte]checks.Observation{}
	}
	f.known[digest] = o
	return o, nil
}

// worthKnowing is how long a text is, in bytes, that is looked for among those of other nodes.
const worthKnowing = 1 << 10

func readHeader(line []byte) (Node, error) {
	var schema struct{ Schema string }
	if err := json.Unmarshal(line, &schema); err != nil {
		return Node{}, fmt.Errorf("unreadable header: %w", Altered(err))
	}
	if version, err := platform.VersionOf(schema.Schema, Schema); err != nil {
		return Node{}, err
	} else if schema.Schema != Schema {
		return Node{}, fmt.Errorf("no release has written observations of version %d", version)
	}
	var h Header
	if err := json.Unmarshal(line, &h); err != nil {
		return Node{}, fmt.Errorf("unreadable header: %w", Altered(err))
	}
	if err := h.verify(); err != nil {
		return Node{}, fmt.Errorf("unreadable header: %w", Altered(err))
	}
	h.Scope.Vantages[0].Node = normal(h.Node)
	for _, words := range [][]string{h.Asked, h.With, h.Skipped} {
		for i := range words {
			words[i], _ = checks.CurrentName(words[i], "")
		}
	}
	planned := Planned{}
	for _, kind := range h.Looks {
		planned[kind] = nil
	}
	return Node{Run: h.Run, Asked: Selection{words: h.Asked, with: h.With, skipped: h.Skipped}, Scope: h.Scope, Planned: planned, Settings: h.Settings}, nil
}

// maxName bounds the names in a header, in bytes: DNS knows no longer one.
const maxName = 255

func (h Header) verify() error {
	switch v := h.Scope.Vantages; {
	case len(v) != 1 || v[0].Node != h.Node:
		return errors.New("it must name one vantage, its node")
	case h.Node == "" || len(h.Node) > maxName:
		return errors.New("it does not say which node it is from")
	case len(h.Run.ID) > maxName || len(h.Run.Tool) > maxName:
		return errors.New("the run has no proper name")
	case v[0].Phase != checks.Preinstall && v[0].Phase != checks.Health:
		return fmt.Errorf("the phase %q does not exist", v[0].Phase)
	}
	return nil
}

// Altered words an error about JSON that we wrote ourselves: those of the library are about Go's
// types. Any other error stays as it is.
func Altered(err error) error {
	const why = "it was truncated or changed after it was written"
	if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return fmt.Errorf("%s: %s has a value of the wrong type", why, e.Field)
	}
	if e, ok := errors.AsType[*time.ParseError](err); ok {
		return fmt.Errorf("%s: the time %.40q is not in the form of RFC 3339", why, e.Value)
	}
	if e, ok := errors.AsType[*json.SyntaxError](err); ok {
		return fmt.Errorf("%s: at byte %d, %w", why, e.Offset, e)
	}
	return err
}
