package checks

import (
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"carbonio-check/platform"
)

// Status is a verdict on one check and target.
type Status string

// The verdicts. What could not be seen is Unknown, never Pass.
const (
	Pass    Status = "pass"    // seen, and right
	Warn    Status = "warn"    // works, but will cause trouble
	Fail    Status = "fail"    // seen, and wrong
	Skip    Status = "skip"    // does not apply, or is the consequence of a named failure
	Unknown Status = "unknown" // could not be seen
)

// Statuses are all of them, from good to bad.
var Statuses = []Status{Pass, Skip, Warn, Unknown, Fail}

// A Finding is what a judge says of one check on one target from one vantage.
// Judges make it with the methods of a Check.
type Finding struct {
	Check   *Check
	Target  string
	Vantage string // empty: a verdict on the whole platform
	Status  Status
	Message Text // one sentence, lower case, no full stop
	// Reason is why something could not be seen, alone, where the message says just that.
	Reason Text
	// Evidence holds what was seen; "seen" and "want" are shown side by side.
	Evidence map[string]Text
	// Measurements are of the check's metrics.
	Measurements []Measurement
	// Remedy and Sources are taken from the catalogue when a judge leaves them empty.
	Remedy  Remedy
	Sources []platform.Source
	// Needs are the findings that would explain this one, besides those that
	// the catalogue names for the same target: from the same vantage, or one of
	// the two being the platform's, or what a node found of itself.
	Needs []FindingRef
	// Sums: it says once what its parts say one by one, and is reported only in their place.
	Sums bool
	// Whole is the finding that it is a part of.
	Whole FindingRef
	// Stopped: something that the platform needs no longer works. It is
	// never folded away: it keeps its status and names its cause.
	Stopped bool
	// Cause is the root cause that explains the finding; the runner sets it.
	Cause *FindingRef
	// Original is the status and message that the judge gave the finding. The runner sets it when it turns the
	// finding into a consequence of Cause.
	Original *OriginalVerdict
	// Waived is why the finding does not count; the runner sets it.
	Waived *Waived
	// Passes is how many targets it is the pass of, where they are counted ([Tally]); 0: its own.
	Passes int
	// Nodes is how many nodes say it, where it is kept once for all of them ([Tally]); 0: its
	// vantage alone, or the platform.
	Nodes int
	// Defect: the finding was made against the contract, or by a broken judge.
	Defect bool
	At     time.Time
	Took   time.Duration
}

// An OriginalVerdict is a finding's own status and message, before the runner attributed it to a root cause.
type OriginalVerdict struct {
	Status  Status
	Message Text
	// Grouped is set if the finding was replaced by its group (see [Finding.AsGroup]).
	Grouped bool
}

// A Basis is what a finding rests on: a Sight, or a Proof over several.
type Basis interface{ Proof() Provenance }

// A Provenance says from where and when something was seen, and whether all of it
// was. The zero value proves nothing. It is made only by sights, [Together], [From]
// and [Concluded].
type Provenance struct {
	vantage     string
	at          time.Time
	took        time.Duration
	seen, whole bool
	why         ProbeError // why it is not whole
}

// Proof makes a Proof a Basis.
func (p Provenance) Proof() Provenance { return p }

// Unobserved is the basis of what is said from a vantage without having looked: only
// Skip and Unknown may rest on it.
func Unobserved(vantage string) Provenance { return Provenance{vantage: vantage} }

// Inferred is the basis of what is concluded from clusters that other subjects
// saw.
func Inferred(vantage string) Provenance {
	return Provenance{vantage: vantage, seen: true, whole: true}
}

// Combine is the proof of what is said of several at once: seen where any of
// them was, whole where all of them were. It is the whole platform's word when
// they look from different nodes.
func Combine[B Basis](all ...B) Provenance {
	if len(all) == 0 {
		return Provenance{}
	}
	out := all[0].Proof()
	for _, b := range all[1:] {
		p := b.Proof()
		if p.vantage != out.vantage {
			out.vantage = ""
		}
		if out.at.IsZero() || p.at.After(out.at) {
			out.at = p.at
		}
		if out.whole && !p.whole {
			out.why = p.why
		}
		out.took = max(out.took, p.took)
		out.seen, out.whole = out.seen || p.seen, out.whole && p.whole
	}
	return out
}

// IsComplete says whether all of it was seen.
func (p Provenance) IsComplete() bool { return p.whole }

// AcceptPartial is the proof of something that the part seen is enough for: that one of
// several answers was whole, though another look beside it broke off.
func (p Provenance) AcceptPartial() Provenance {
	p.whole = p.seen
	return p
}

// PlatformWide makes the proof the whole platform's word, whoever looked.
func (p Provenance) PlatformWide() Provenance {
	p.vantage = ""
	return p
}

// Pass is the finding that a check holds on a target. What was not seen whole
// does not pass: the finding is unknown then.
func (c *Check) Pass(b Basis, target, format string, args ...any) Finding {
	p := b.Proof()
	switch {
	case !p.seen:
		return c.unproven(p, Pass, target)
	case !p.whole:
		return c.CouldNotCheck(p, target, "%s", p.why)
	}
	return c.finding(p, Pass, target, format, args...)
}

// Warn is the finding that something works and will hurt.
func (c *Check) Warn(b Basis, target, format string, args ...any) Finding {
	if p := b.Proof(); !p.seen {
		return c.unproven(p, Warn, target)
	}
	return c.finding(b.Proof(), Warn, target, format, args...)
}

// Fail is the finding that something was seen and is wrong.
func (c *Check) Fail(b Basis, target, format string, args ...any) Finding {
	if p := b.Proof(); !p.seen {
		return c.unproven(p, Fail, target)
	}
	return c.finding(b.Proof(), Fail, target, format, args...)
}

// Skip is the finding that a check does not apply, and why.
func (c *Check) Skip(b Basis, target, format string, args ...any) Finding {
	return c.finding(b.Proof(), Skip, target, format, args...)
}

// Unknown is the finding that something could not be seen, and why.
func (c *Check) Unknown(b Basis, target, format string, args ...any) Finding {
	return c.finding(b.Proof(), Unknown, target, format, args...)
}

// UnknownFromProbe is the finding that something could not be seen, for the reason that
// the basis itself gives; or that it is not there to be seen, which is no fault.
func (c *Check) UnknownFromProbe(b Basis, target string) Finding {
	if why := b.Proof().why; why.Code == CodeNotInEdition {
		return c.Skip(b, target, "%s", why)
	}
	return c.CouldNotCheck(b, target, "%s", b.Proof().why)
}

// CouldNotCheck is the finding that something could not be seen, of which only the reason is given.
func (c *Check) CouldNotCheck(b Basis, target, format string, args ...any) Finding {
	f := c.Unknown(b, target, "could not check: "+format, args...)
	f.Reason = Textf(format, args...)
	return f
}

// UnknownAddress is the finding about a node without a known address.
func (c *Check) UnknownAddress(b Basis, target, node string) Finding {
	return c.Unknown(b, target, "%s has no address in the inventory, /etc/hosts or DNS", node).
		CausedBy(AddressRefs(node)...)
}

// unproven is the finding in place of a verdict on what nobody saw.
func (c *Check) unproven(p Provenance, s Status, target string) Finding {
	f := c.finding(p, Unknown, target, "%s", DefectMessage("%s says %s of what was not seen", c.ID, s))
	f.Defect = true
	return f
}

func (c *Check) finding(p Provenance, s Status, target, format string, args ...any) Finding {
	return Finding{
		Check: c, Target: target, Vantage: p.vantage, Status: s,
		Message: Textf(format, args...), At: p.at, Took: p.took,
	}
}

// Got adds what was seen to the evidence.
func (f Finding) Got(format string, args ...any) Finding {
	return f.WithEvidence("seen", format, args...)
}

// Want adds what should have been seen to the evidence.
func (f Finding) Want(format string, args ...any) Finding {
	return f.WithEvidence("want", format, args...)
}

// WithEvidence adds a fact to the evidence.
func (f Finding) WithEvidence(name, format string, args ...any) Finding {
	f.Evidence = maps.Clone(f.Evidence)
	if f.Evidence == nil {
		f.Evidence = map[string]Text{}
	}
	f.Evidence[name] = Textf(format, args...)
	return f
}

// WithRemedy says what to do about exactly this finding. The words that a file or a server
// wrote, and that stand in the remedy, are named: somebody pastes it into the shell
// of root, so with one that is not [Plain] the remedy of the catalogue stays.
func (f Finding) WithRemedy(remedy Remedy, words ...string) Finding {
	if IsShellSafe(words...) {
		f.Remedy = remedy
	}
	return f
}

// IsShellSafe says whether words may be part of a command as they are: they are of letters,
// digits and marks that no shell takes for anything, and are no options.
func IsShellSafe(words ...string) bool {
	const marks = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_/:@+,=%"
	return !slices.ContainsFunc(words, func(w string) bool {
		return w == "" || w[0] == '-' || strings.Trim(w, marks) != ""
	})
}

// WithSources names the sources of exactly this requirement.
func (f Finding) WithSources(sources ...platform.Source) Finding {
	f.Sources = sources
	return f
}

// CausedBy names findings that would explain this one.
func (f Finding) CausedBy(needs ...FindingRef) Finding {
	f.Needs = append(slices.Clip(f.Needs), needs...)
	return f
}

// AsOutage marks the finding as one of something that does not work any more. Of
// what is not a failure it says nothing.
func (f Finding) AsOutage() Finding {
	f.Stopped = f.Status == Fail
	return f
}

// A Metric is a number that a check measures, and that is worth following: from one run
// to the next, or from node to node.
type Metric struct {
	// Name is unique, begins with the subject and ends with the unit, as Prometheus
	// wants it: "network_rtt_seconds" (https://prometheus.io/docs/practices/naming/).
	Name string
	Doc  string // what it is, in a sentence
}

// A Measurement is what was measured.
type Measurement struct {
	Metric *Metric
	Value  float64
}

// WithMeasurement adds what was measured, in the unit of the metric. A value that is no number
// was not measured.
func (f Finding) WithMeasurement(m *Metric, value float64) Finding {
	if !math.IsNaN(value) && !math.IsInf(value, 0) {
		f.Measurements = append(slices.Clip(f.Measurements), Measurement{m, value})
	}
	return f
}
