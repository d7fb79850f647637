package report

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/diagnosis/similar"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/checklist"
	"carbonio-check/internal/model/custom"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

// A Result is a finding in its published form, with plain and sanitized strings.
type Result struct {
	Check   string        `json:"check"`
	Target  string        `json:"target"`
	Vantage string        `json:"vantage"` // the node that ran the probe; empty for a platform-wide finding
	Status  checks.Status `json:"status"`
	// OwnStatus is the status that the finding had originally. The finding was then turned into a skip, because the
	// failure named in BlockedBy explains it. OwnStatus is empty if BlockedBy is nil, and in reports of releases before
	// 0.4.0.
	OwnStatus checks.Status     `json:"own_status,omitempty"`
	Message   string            `json:"message"`
	Evidence  map[string]string `json:"evidence,omitempty"`
	// Pattern is a problem's Reason or Message, with the target's name (if any) replaced by
	// [checks.MessagePlaceholder]. Results that say the same thing about different targets have the same pattern.
	Pattern string `json:"pattern,omitempty"`
	// Reason is why the check could not be made. It is set only if the message consists of nothing but that reason.
	Reason string `json:"reason,omitempty"`
	// Fingerprint is a hash of a problem's message and evidence. It stays the same if only measured amounts change.
	Fingerprint string `json:"fingerprint,omitempty"`
	// FingerprintVersion changes when a release rewords its messages. Only fingerprints of one version are comparable.
	FingerprintVersion int `json:"fingerprint_version,omitempty"`
	// Measured holds the values of the check's metrics, by metric name.
	Measured map[string]float64 `json:"measured,omitempty"`
	Remedy   string             `json:"remedy,omitempty"`
	Steps    checks.Remedy      `json:"steps,omitempty"`  // the remedy as separate steps
	Source   string             `json:"source,omitempty"` // the titles of all source documents, joined into one string
	Sources  []Source           `json:"sources,omitempty"`
	// BlockedBy is set if this finding is skipped because of another finding, and names that other finding. The other
	// finding is either the root cause, or combines this finding with similar ones.
	BlockedBy *Ref `json:"blocked_by,omitempty"`
	// Stopped marks an outage, in which something that the platform needs no longer works.
	Stopped bool `json:"stopped,omitempty"`
	// Waivable marks an outage of the only mailstore, MTA or proxy, which a waiver or a maintenance window can cover.
	Waivable bool `json:"waivable,omitempty"`
	// CausedBy is the root cause of an outage, if another failure explains it.
	CausedBy *Ref `json:"caused_by,omitempty"`
	// Waived is set if the finding does not count towards the verdict, and gives the reason.
	Waived *Waived `json:"waived,omitempty"`
	// Passes is the number of passed targets that this one result stands for. It is set only if those targets are not
	// listed separately.
	Passes int `json:"passes,omitempty"`
	// Took is the duration of the probe. Only the JUnit format shows it.
	Took time.Duration `json:"-"`

	// liveCheck and liveModule are the definitions of the result's check and module. They are nil for a result that was
	// read from a file, so read them through the methods checkDefinition and moduleDefinition.
	liveCheck  *checks.Check
	liveModule *checks.Module

	checkTitle string
	// checklist is set for a manual step of an upgrade.
	checklist checklist.Item
	// hasPremises is set if the finding was judged against the mail domain, the public name or the public address.
	hasPremises bool
	// node is the node that the finding is about. Read it through the method nodeName.
	node string
	// ownMessage is the message that a consequence had originally. It is set only for a check of a cluster's failure
	// tolerance.
	ownMessage string
	// showsNoRisk is set for a promise that is missing although the fault does not concern its cluster, or because
	// that has failed already.
	showsNoRisk bool
	// messageForm is a problem's message without the values that were formatted into it.
	// See [checks.Text.WithoutValues].
	messageForm string
	// passText is the message of a pass, by which passes are grouped. It is not sanitized, so no format may show it.
	passText checks.Text
	// hasRequestedEvidence holds the trait [mark.HasRequestedEvidence].
	hasRequestedEvidence bool
	// ungrouped holds the original status and message of this finding, if it was merged with similar findings into one.
	// Otherwise the field is nil.
	ungrouped *ungroupedVerdict
	// units is [checks.Finding.Units], and errorLines are the last errors of the finding's program, unless they are hidden.
	units      []string
	errorLines []string
	// screenSubject is the subject under which the screen counts the result, or "" for that of its check.
	screenSubject string
	// exampleInventory is [mark.Set.ExampleInventory].
	exampleInventory string
	// isOnNoCandidate holds the trait [mark.NoCandidate].
	isOnNoCandidate bool
	// These hold the traits [mark.NotApplicable] and [mark.LacksSetting].
	isNotApplicable, lacksSetting bool
	// hasOmission is set if the result's check has left something unchecked that is named beside the verdict.
	hasOmission bool
	// These hold the finding's [mark.Hidden], and the headline of that problem, if it has one.
	hidesProblem, hidesFailure, showsNoOutage bool
	hiddenHeadline                            string
	// sawNothing is set for a pass that does not show an earlier problem to be fixed; see [mark.SawNothing].
	sawNothing bool
	// endsProblem holds the trait [mark.EndsProblem].
	endsProblem bool
	// successes is [mark.Set.Successes].
	successes mark.Attempts
	// declared is the finding of a problem or a consequence, without its evidence. Read it through the method
	// declarations. It is not sanitized, so no format may show it.
	declared *checks.Finding
	// rootCauses names all root causes of an outage. It is set only in an entry's copy of the result.
	rootCauses []string
	// earlierEntry is [Known.Entry]. It is set only in a [Change].
	earlierEntry string

	// isSelfReported is set for a problem that a node reports about itself, and that no other node reports.
	// The function markSelfReportedProblems sets it.
	isSelfReported bool
}

// An ungroupedVerdict is the status and message that a finding had before it was merged with similar findings into one.
type ungroupedVerdict struct {
	status  checks.Status
	message string
}

// A Source is a document that states a requirement.
type Source struct {
	Title   string `json:"title"`
	Address string `json:"address"`
}

// Waived describes the waiver or maintenance window that covers a finding.
type Waived struct {
	Until  string `json:"until"`
	Reason string `json:"reason"`
	Node   string `json:"node,omitempty"` // the node under maintenance; empty for a waiver
}

// String returns a text such as "waived until 2027-01-31: the new disks arrive in January".
func (w Waived) String() string {
	if w.Node != "" {
		return fmt.Sprintf("maintenance of %s until %s: %s", w.Node, w.Until, w.Reason)
	}
	return fmt.Sprintf("waived until %s: %s", w.Until, w.Reason)
}

// A Ref identifies the findings of one check on one target.
type Ref struct {
	Check  string `json:"check"`
	Target string `json:"target"`
}

func newRef(ref checks.FindingRef) Ref { return Ref{Check: ref.Check(), Target: ref.Target()} }

func (r Ref) findingRef() checks.FindingRef { return fault.Ref(r.Check, r.Target) }

// String returns a text such as "network.ping mbox2.example.com".
func (r Ref) String() string { return strings.TrimSpace(r.Check + " " + r.Target) }

// newResult returns the published form of a finding. The module may be nil if it is not known.
func newResult(finding checks.Finding, module *checks.Module) Result {
	steps := finding.Remedy.ForVantage(finding.Vantage)
	result := Result{
		Check:       finding.Check.ID,
		Target:      finding.Target,
		Vantage:     finding.Vantage,
		Status:      finding.Status,
		Message:     finding.Message.String(),
		Reason:      finding.Reason.String(),
		Evidence:    map[string]string{},
		Remedy:      steps.String(),
		Steps:       steps,
		Stopped:     finding.Stopped,
		Waivable:    finding.Stopped && finding.Waivable,
		Passes:      finding.Passes,
		Took:        finding.Took,
		node:        judged.NodeOf(&finding),
		liveCheck:   finding.Check,
		liveModule:  module,
		checkTitle:  finding.Check.Title,
		checklist:   finding.Checklist,
		hasPremises: len(finding.Premises) > 0,
		units:       xslices.Map(finding.Units, terminal.SanitizeLine),
		errorLines:  xslices.Map(judged.LastErrorLines(&finding), terminal.SanitizeLine),
	}

	for name, text := range finding.Evidence {
		result.Evidence[name] = text.WithFoldedValues()
	}
	for _, measurement := range finding.Measurements {
		if result.Measured == nil {
			result.Measured = map[string]float64{}
		}
		result.Measured[measurement.Metric.Name] = measurement.Value
	}

	if result.hasProblemStatus() {
		result.Fingerprint = computeFingerprint(finding, module)
		result.FingerprintVersion = fingerprintVersion
		result.Pattern = similar.PatternOf(&finding)
		result.messageForm = finding.Message.WithoutValues()
	}
	if result.Status == checks.Pass {
		result.passText = finding.Message
		result.hasRequestedEvidence = finding.Marks.Has(mark.HasRequestedEvidence)
	}
	if waived := finding.Waived; waived != nil {
		result.Waived = &Waived{Until: waived.Until.String(), Reason: waived.Reason, Node: waived.Node}
	}
	if result.hasProblemStatus() || finding.Cause != nil {
		result.declared = new(finding)
		result.declared.Evidence = nil // The result has it as text, and the map is nearly as large as the finding.
	}

	result.screenSubject = finding.Marks.Subject()
	result.exampleInventory = finding.Marks.ExampleInventory()
	result.hasOmission = finding.Marks.Omission() != nil
	if hidden := finding.Marks.Hidden(); hidden != nil {
		result.hidesProblem = true
		result.hidesFailure = hidden.IsFailure
		result.showsNoOutage = hidden.ShowsNoOutage
		result.hiddenHeadline = finding.Marks.Headline().Problem
	}
	result.isOnNoCandidate = finding.Marks.Has(mark.NoCandidate)
	result.isNotApplicable = finding.Marks.Has(mark.NotApplicable)
	result.lacksSetting = finding.Marks.Has(mark.LacksSetting)
	result.sawNothing = finding.Marks.Has(mark.SawNothing)
	result.endsProblem = finding.Marks.Has(mark.EndsProblem)
	result.successes = finding.Marks.Successes()
	result.setSources(finding)
	result.setRootCause(finding)
	return result.sanitized()
}

func (r *Result) setSources(finding checks.Finding) {
	var titles []string
	for _, source := range finding.Sources {
		r.Sources = append(r.Sources, Source{Title: source.String(), Address: source.Address})
		titles = append(titles, source.String())
	}
	r.Source = strings.Join(titles, "; ")
}

func (r *Result) setRootCause(finding checks.Finding) {
	if finding.Cause == nil {
		return
	}

	cause := new(newRef(*finding.Cause))
	if finding.Status != checks.Skip {
		r.CausedBy = cause
		return
	}

	r.BlockedBy = cause
	if original := finding.Original; original != nil {
		r.OwnStatus = original.Status
		if finding.Check.Clusters {
			r.ownMessage = original.Message.String()
		}
		if original.Grouped {
			r.ungrouped = &ungroupedVerdict{original.Status, original.Message.String()}
		}
	}
}

// Subject returns the module of the result's check, which is the part of its ID before the dot: "dns" for
// "dns.forward".
func (r Result) Subject() string { return checkid.SubjectOf(r.Check) }

// Key returns a string that identifies the finding across runs.
// It consists of the check, target and probing node, and never depends on the message.
func (r Result) Key() string { return r.Check + "\x00" + r.Target + "\x00" + r.Vantage }

// IsProblem reports whether the result has the status fail, warn or unknown, and is not waived. A finding that another
// failure explains does not count, because its status has been changed to skip. An outage does count even if another
// failure explains it, because an outage keeps its status.
func (r Result) IsProblem() bool {
	return r.Waived == nil && (r.Status == checks.Warn || r.Status == checks.Unknown || r.Status == checks.Fail)
}

// hasProblemStatus reports whether the result is neither a pass nor a skip. It may be waived.
func (r Result) hasProblemStatus() bool { return r.Status != checks.Pass && r.Status != checks.Skip }

func (r Result) isNotWaived() bool { return r.Waived == nil }

func (r Result) isWaivedOutage() bool { return r.Stopped && r.Waived != nil && r.Status == checks.Fail }

// isOnNodeUnderMaintenance reports whether the result is from or about a node under maintenance, as opposed to being
// waived only because its cause is.
func (r Result) isOnNodeUnderMaintenance() bool {
	if r.Waived == nil || r.Waived.Node == "" {
		return false
	}
	return r.Vantage == r.Waived.Node || r.nodeName() == r.Waived.Node
}

func (r Result) ref() Ref { return Ref{Check: r.Check, Target: r.Target} }

// nodeName returns the node that the result is about, or "". Files do not record it, so for a stored result it is taken
// from the target, and may then be something other than a node, such as a path.
func (r Result) nodeName() string {
	if r.liveCheck == nil {
		return checks.ParseTargetName(r.Target).Node
	}
	return r.node
}

// customName returns the name of the custom check that the result is about, or "".
func (r Result) customName() string { return custom.NameIn(r.Check, r.Target) }

// rootCause returns the finding of which this result is a consequence, or nil.
func (r Result) rootCause() *Ref { return cmp.Or(r.BlockedBy, r.CausedBy) }

// causeOrSelf returns the finding under which the report lists the result's problem.
func (r Result) causeOrSelf() Ref { return *cmp.Or(r.rootCause(), new(r.ref())) }

// isBlocked reports whether the result is skipped because of a cause that is not waived.
func (r Result) isBlocked() bool {
	return r.BlockedBy != nil && r.Status == checks.Skip && r.Waived == nil
}

func (r Result) isGroupMember() bool { return r.BlockedBy != nil && r.ungrouped != nil }

// statusBeforeAttribution returns the status that the judge gave the finding. It returns "" for a consequence in the
// report of a release that did not record this status.
func (r Result) statusBeforeAttribution() checks.Status {
	switch {
	case r.BlockedBy == nil || r.Status != checks.Skip:
		return r.Status
	case r.isGroupMember():
		return r.ungrouped.status
	}
	return r.OwnStatus
}

// foldedStatus returns the status that the judge gave the result, or unknown if its release did not record that.
func (r Result) foldedStatus() checks.Status {
	return cmp.Or(r.statusBeforeAttribution(), checks.Unknown)
}

// isFoldedProblem reports whether the result is a skip only because another finding explains it. It may be waived.
func (r Result) isFoldedProblem() bool {
	return r.BlockedBy != nil && r.Status == checks.Skip && judged.Severity(r.foldedStatus()) >= judged.Severity(checks.Warn)
}

// beforeGrouping returns the result as it was before it was merged with similar findings into one. The connection
// matrix needs the original status and message, to show which network paths fail and how.
func (r Result) beforeGrouping() Result {
	if r.ungrouped != nil && r.ungrouped.message != "" {
		r.Status = r.ungrouped.status
		r.Message = r.ungrouped.message
	}
	return r
}

// whyItMatters returns the first sentence of the check's explanation, for a failure or a warning. It returns "" for
// any other result, and for one that was read from a file.
func (r Result) whyItMatters() string {
	if r.Status != checks.Fail && r.Status != checks.Warn {
		return ""
	}

	if r.declarations().Marks.Has(mark.AboutWaiver) {
		return "A problem counts again when its waiver expires, and a forgotten waiver can hide a new one."
	}

	why := terminal.SanitizeLine(r.checkDefinition().Why)
	if sentence, _, hasMore := strings.Cut(why, ". "); hasMore {
		return sentence + "."
	}
	return why
}

// declarations returns what the judge declared for a problem or a consequence, such as its possible causes, whether or
// not the run has such findings. A file stores next to nothing of that.
func (r Result) declarations() checks.Finding {
	if r.declared == nil {
		return checks.Finding{}
	}
	return *r.declared
}

// checkDefinition returns the definition of the result's check.
// For a result that was read from a file, it returns a stand-in with only the flags that reports need, such as Local.
func (r Result) checkDefinition() *checks.Check {
	return cmp.Or(r.liveCheck, lookUpStoredCheckTraits(r.Check))
}

// moduleDefinition returns the definition of the result's module.
// For a result that was read from a file, it returns a stand-in with only the flags that reports need, such as Local.
func (r Result) moduleDefinition() *checks.Module {
	if r.liveModule != nil {
		return r.liveModule
	}
	return lookUpStoredModuleTraits(r.Subject())
}
