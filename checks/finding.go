package checks

import (
	"maps"
	"slices"
	"time"

	"carbonio-check/internal/model/checklist"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/premise"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/platform"
)

// A Status is the verdict of one check on one target.
type Status string

// The statuses. A check that lacks data is Unknown, never Pass.
const (
	Pass    Status = "pass"    // the target was observed and meets the requirement
	Warn    Status = "warn"    // the target works, but will cause trouble
	Fail    Status = "fail"    // the target was observed and violates the requirement
	Skip    Status = "skip"    // the check does not apply, or is blocked by another check's failure
	Unknown Status = "unknown" // the target could not be observed
)

// Statuses lists all statuses, from best to worst.
var Statuses = []Status{Pass, Skip, Warn, Unknown, Fail}

// A Finding is the result of one check on one target, as observed from one node.
// Judges create findings with the methods of [Check], and refine them with the methods of Finding.
type Finding struct {
	// The result. Every judge fills it in, with methods such as [Check.Fail], [Finding.Got] and [Finding.WithRemedy].

	Check  *Check
	Target string
	// Vantage is the node that made the observation. It is empty for a finding about the whole platform.
	Vantage string
	// Node is the node that the finding is about, or empty if it is about none. If a judge leaves it empty, the runner
	// takes the node from the target.
	Node   string
	Status Status
	// Message is one sentence that starts in lower case and has no full stop.
	Message Text
	// Reason is the message without its prefix "not checked because ". Only [Check.CouldNotCheck] sets it.
	Reason Text
	// ErrorCode classifies the probe error that an unknown finding gives as its reason; see [Check.Unknown].
	ErrorCode ErrorCode
	// Peer is set on a failure that shows a broken connection between Node and this other node; see [Finding.Between].
	Peer string
	// Evidence holds supporting facts by name. Reports show the keys "seen" and "want" side by side.
	Evidence map[string]Text
	// Measurements are values of the check's metrics.
	Measurements []Measurement
	// Remedy is the fix for this finding. If a judge leaves it empty, the check's general remedy applies.
	Remedy Remedy
	// Sources cite the requirement. If a judge leaves them empty, the check's sources apply.
	Sources []platform.Source

	// How the finding relates to others, and to the users. Most judges need only [Finding.CausedBy].

	// Needs lists possible causes of this finding, in addition to the checks in [Check.Needs]. A listed finding becomes
	// the cause only if it fails. Normally the same node must have made both findings. That rule is relaxed for
	// findings about the whole platform, and for a failure that a node found on itself.
	Needs []FindingRef
	// Aliases are further references by which other findings can name this one as their cause.
	Aliases []FindingRef
	// Sums is set if the finding is a group, which summarises several related findings; see [Finding.AsGroup].
	Sums bool
	// StandsOnUnknowns is set on a group that is reported even if all its members are unknown, because the group has
	// its own evidence of the fault.
	StandsOnUnknowns bool
	// Whole refers to the group finding that summarises this finding and related ones; see [Finding.InGroup].
	Whole FindingRef
	// Stopped is set if the finding reports that a needed service has stopped working; see [Finding.AsOutage].
	Stopped bool
	// Waivable is set on an outage that a waiver or a maintenance window can cover; see [Finding.AsWaivableOutage].
	Waivable bool
	// MayBeConsequence is set on a warning that the runner reports as a consequence if one of its causes fails.
	// Any other warning stays a problem of its own.
	MayBeConsequence bool
	// IsSymptom is set on a problem that only shows what a fault does to users. If one of its causes is waived, so is it.
	IsSymptom bool
	// Effects are what the finding shows about the services that people use; see [Finding.Shows].
	Effects []userservice.Effect

	// What reports show apart from the entries.

	// Checklist is set on a warning that is a manual step of an upgrade. Reports list such steps together.
	Checklist checklist.Item

	// Premises are the facts against which the finding was judged. Reports show each once, with its origin.
	Premises []premise.Premise
	// Notes are remarks that need no action, such as what the probe could not see. Reports show each once, beside the
	// verdict, whatever the finding's status. They are written like a message.
	Notes []string

	// The programs that the finding is about.

	// Units names the systemd units, without a suffix, to whose incident the finding belongs. They run on Node, or on
	// Vantage if Node is empty. Reports show the problems of one unit as one entry, whatever their statuses and causes.
	Units []string
	// ExplainsUnits is set if the finding names the reason why its Units fail. It then heads their entry.
	ExplainsUnits bool
	// ErrorLines are the last errors that the finding's program has logged. Their wording is not ours, so they are shown
	// to the administrator but are no part of a fingerprint, the state, a metric or a notification.
	ErrorLines []string

	// For this project's own modules.

	// Marks are further facts that this project's own modules state for the diagnosis.
	Marks mark.Set

	// The runner's conclusions and records. A judge leaves them alone.

	// Cause refers to the root cause that explains the finding. The runner sets it.
	Cause *FindingRef
	// Original holds the status and message that the judge gave the finding. The runner saves both here before it
	// rewrites the finding to point to its root cause.
	Original *OriginalVerdict
	// Waived is set by the runner if a waiver or a maintenance window covers the finding.
	Waived *Waived

	// Passes is the number of passing targets that a [Tally] has merged into this finding, or 0.
	Passes int
	// Nodes is the number of probing nodes whose identical findings a [Tally] has merged into this one, or 0.
	Nodes int
	// Defect is set if the finding reports a bug in carbonio-check: a judge panicked or returned an invalid finding.
	Defect bool

	// At is the time of the observation.
	At time.Time
	// Took is the duration of the probe.
	Took time.Duration
}

// An OriginalVerdict is a finding's own status and message, before the runner attributed it to a root cause.
type OriginalVerdict struct {
	Status  Status
	Message Text
	// Grouped is set if a group finding, which summarises related findings, is reported in place of this finding.
	// See [Finding.AsGroup].
	Grouped bool
}

// Pass returns a finding that the target meets the requirement.
// If the data is incomplete, the finding is unknown instead.
func (c *Check) Pass(basis Basis, target, format string, args ...any) Finding {
	provenance := basis.Proof()
	switch {
	case !provenance.hasData:
		return c.missingDataDefect(provenance, Pass, target)
	case !provenance.complete:
		return c.CouldNotCheck(provenance, target, "%s", provenance.err).WithAnswerSample(provenance.err.Sample)
	}
	return c.newFinding(provenance, Pass, target, format, args...)
}

// Warn returns a finding that the target works now but will cause trouble.
func (c *Check) Warn(basis Basis, target, format string, args ...any) Finding {
	provenance := basis.Proof()
	if !provenance.hasData {
		return c.missingDataDefect(provenance, Warn, target)
	}
	return c.newFinding(provenance, Warn, target, format, args...)
}

// Fail returns a finding that the target violates the requirement.
func (c *Check) Fail(basis Basis, target, format string, args ...any) Finding {
	provenance := basis.Proof()
	if !provenance.hasData {
		return c.missingDataDefect(provenance, Fail, target)
	}
	return c.newFinding(provenance, Fail, target, format, args...)
}

// Skip returns a finding with the status Skip, for a target to which the check is not applicable.
// The message gives the reason.
func (c *Check) Skip(basis Basis, target, format string, args ...any) Finding {
	return c.newFinding(basis.Proof(), Skip, target, format, args...)
}

// Unknown returns a finding with the status Unknown, for a check that could not be decided.
// The message gives the reason. If an argument is a [ProbeError], the finding carries its code, and the
// message words it as a clause that can follow "because".
func (c *Check) Unknown(basis Basis, target, format string, args ...any) Finding {
	finding := c.newFinding(basis.Proof(), Unknown, target, format, args...)
	finding.Message = finding.Message.mapArgs(wordErrorAsClause)

	quoted := findProbeError(finding.Message.args)
	finding.ErrorCode = quoted.upgradedCode()
	if basis := basis.Proof(); quoted.isDelay() || quoted.Code == "" && !basis.complete && basis.err.isDelay() {
		finding.Marks.Add(mark.TooBusy)
	}
	return finding
}

// findProbeError returns the first probe error among the arguments of a message, or the zero value.
func findProbeError(args []any) ProbeError {
	for _, arg := range args {
		switch arg := arg.(type) {
		case errorClause:
			return arg.ProbeError
		case Text:
			if found := findProbeError(arg.args); found.Code != "" {
				return found
			}
		}
	}
	return ProbeError{}
}

// UnknownFromProbe returns a finding of status Unknown that quotes the error of the probe behind basis.
// If the installed Carbonio edition lacks the probed feature, that is no fault, and the status is Skip.
func (c *Check) UnknownFromProbe(basis Basis, target string) Finding {
	probeErr := basis.Proof().err
	if probeErr.Code == CodeNotInEdition {
		return c.Skip(basis, target, "%s", probeErr)
	}
	return c.CouldNotCheck(basis, target, "%s", probeErr).WithAnswerSample(probeErr.Sample)
}

// CouldNotCheck returns an unknown finding whose message is "not checked because " and the given reason.
// The reason must be a clause, or a [ProbeError].
func (c *Check) CouldNotCheck(basis Basis, target, format string, args ...any) Finding {
	finding := c.Unknown(basis, target, "not checked because "+format, args...)
	finding.Reason = Textf(format, args...).mapArgs(wordErrorAsClause)
	return finding
}

// UnknownAddress returns an unknown finding for a node whose address is not known.
func (c *Check) UnknownAddress(basis Basis, target, node string) Finding {
	return c.Unknown(basis, target, "%s has no address in the inventory, /etc/hosts or DNS", node).
		CausedBy(AddressRefs(node)...)
}

// missingDataDefect returns a finding that reports a bug in a judge, which gave a verdict although the probe had
// collected no data.
func (c *Check) missingDataDefect(provenance Provenance, status Status, target string) Finding {
	message := DefectMessage("%s reported %s without any data", c.ID, status)
	finding := c.newFinding(provenance, Unknown, target, "%s", message)
	finding.Defect = true
	return finding
}

func (c *Check) newFinding(provenance Provenance, status Status, target, format string, args ...any) Finding {
	return Finding{
		Check:   c,
		Target:  target,
		Vantage: provenance.vantage,
		Status:  status,
		Message: Textf(format, args...),
		At:      provenance.at,
		Took:    provenance.took,
	}
}

// Got returns f with the observed value as evidence.
func (f Finding) Got(format string, args ...any) Finding {
	return f.WithEvidence("seen", format, args...)
}

// Want returns f with the expected value as evidence.
func (f Finding) Want(format string, args ...any) Finding {
	return f.WithEvidence("want", format, args...)
}

// WithEvidence returns f with a named fact added to its evidence.
func (f Finding) WithEvidence(name, format string, args ...any) Finding {
	f.Evidence = maps.Clone(f.Evidence)
	if f.Evidence == nil {
		f.Evidence = map[string]Text{}
	}
	f.Evidence[name] = Textf(format, args...)
	return f
}

// WithAnswerSample returns f with the sample of an [UnexpectedAnswerError] as evidence, and the advice to report it.
// It returns f unchanged if the sample is empty.
func (f Finding) WithAnswerSample(sample string) Finding {
	if sample == "" {
		return f
	}
	return f.WithEvidence("answer", "%s", multiline.Amount(sample)).
		WithRemedy(Fixf("If the command works when you run it manually, report a bug in carbonio-check and include the output above."))
}

// WithRemedy returns f with a specific remedy. If the remedy is refused, the check's general remedy applies instead.
func (f Finding) WithRemedy(remedy Remedy) Finding {
	if !remedy.IsRefused() {
		f.Remedy = remedy
	}
	return f
}

// WithSources returns f with more specific sources than those of its check.
func (f Finding) WithSources(sources ...platform.Source) Finding {
	f.Sources = sources
	return f
}

// CausedBy returns f with possible causes added. If one of them fails, the runner reports f as its consequence.
func (f Finding) CausedBy(causes ...FindingRef) Finding {
	f.Needs = append(slices.Clip(f.Needs), causes...)
	return f
}

// WithAliases returns f with further references by which other findings can name it in [Finding.CausedBy]. An alias
// serves modules that cannot know the finding's target: PostgreSQL depends on its disk, whatever the mount point.
func (f Finding) WithAliases(aliases ...FindingRef) Finding {
	f.Aliases = append(slices.Clip(f.Aliases), aliases...)
	return f
}

// Shows returns f with what it shows about the services that people use.
func (f Finding) Shows(effects ...userservice.Effect) Finding {
	f.Effects = append(slices.Clip(f.Effects), effects...)
	return f
}

// AsOutage marks a failure as an outage: a service that the platform needs has stopped working.
// An outage stays a failure even if another finding explains it. No waiver covers that of a cluster or of another node.
// A finding that is not a failure is not marked.
func (f Finding) AsOutage() Finding {
	f.Stopped = f.Status == Fail
	return f
}

// AsWaivableOutage marks a failure as an outage that an administrator may plan, such as the stop of the only mailstore.
// A waiver for its target or a maintenance window keeps it out of the exit status, but the report still shows it as an outage.
func (f Finding) AsWaivableOutage() Finding {
	f = f.AsOutage()
	f.Waivable = f.Stopped
	return f
}

// Between returns f as a finding about the connection between two nodes. Use it only if both nodes may be running and
// the network between them may be at fault, which a refused connection or a rejected login rules out.
func (f Finding) Between(node, peer string) Finding {
	f.Node = node
	f.Peer = peer
	return f
}

// AsGroup marks f as a group: a finding that summarises other findings of its module, called its members (see
// [Finding.InGroup]). The runner reports f instead of the members. A member leaves the group if a waiver matches the
// member, or if the member has another cause. If no member is left, f is dropped. Two groups of one check must not have
// the same target.
func (f Finding) AsGroup() Finding {
	f.Sums = true
	return f
}

// InGroup returns f as a member of a group, which is a finding that is reported in place of several related ones.
// See [Finding.AsGroup].
func (f Finding) InGroup(group Finding) Finding {
	f.Whole = group.Check.Ref(group.Target)
	return f
}
