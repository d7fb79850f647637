// Package similar finds the problems that a reader would take for one: the same fault as several nodes report it, and
// faults that are fixed alike.
//
// Suppose that all fifteen nodes were installed from one image with too little disk space. Each reports
// "svc1.example.com has 12 GB; it needs 50", with its own name and numbers. These findings have fifteen different
// targets and messages, but the administrator has one thing to fix. Because only the affected node reports each
// of them, and the messages are the same apart from their values, they have the same [Fault].
package similar

import (
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
)

// A Problem holds what is compared of a finding.
type Problem struct {
	Check, Target, Vantage string
	// Node is the node that the problem is about, if any.
	Node   string
	Status checks.Status
	// Message is the reason of an unknown that has one, and otherwise its message.
	Message string
	// Pattern is the result of [PatternOf], and Form the message without its values.
	Pattern, Form string
	// Steps are the remedy, addressed to the probing node.
	Steps checks.Remedy
	// Cause is the root cause of an outage that has one.
	Cause checks.FindingRef
	// Certificate is the fingerprint of the certificate that has the problem, if there is one.
	Certificate string
	// SharesFiles is the module's [checks.Module.SharedFiles].
	SharesFiles bool
	// IsSelfReported is set by [MarkSelfReported].
	IsSelfReported bool
}

// PatternOf returns the finding's reason or message, with the target's name replaced by [checks.MessagePlaceholder].
// It returns "" if the text lacks that name.
func PatternOf(finding *checks.Finding) string {
	text := finding.Message
	if finding.Reason.String() != "" {
		text = finding.Reason
	}

	if pattern := text.WithoutName(finding.Target); pattern != text.String() {
		return pattern
	}
	return ""
}

// MarkSelfReported marks each problem that a node reports about itself, unless another node reports a problem for the
// same check and target.
func MarkSelfReported(problems []Problem) {
	type ref struct{ check, target string }

	reportedByOthers := map[ref]bool{}
	for i := range problems {
		if p := &problems[i]; p.Node != p.Vantage || p.Node == "" {
			reportedByOthers[ref{p.Check, p.Target}] = true
		}
	}
	for i := range problems {
		p := &problems[i]
		p.IsSelfReported = !reportedByOthers[ref{p.Check, p.Target}]
	}
}

// A Fault is the same for all problems that describe one fault. Usually they have the same check and target, whichever
// nodes reported them. For a fault that several nodes each find on themselves, it ignores the node's name in the target,
// and the values in the message.
type Fault struct{ check, target, form string }

// lineNumberPattern matches the line number in a target such as "/etc/hosts:2".
var lineNumberPattern = lazyregexp.New(`:\d+( |$)`)

// WithoutLineNumber returns "/etc/hosts" for the target "/etc/hosts:2".
func WithoutLineNumber(target string) string { return lineNumberPattern.ReplaceAllString(target, "$1") }

// Fault returns the fault that the problem describes.
func (p Problem) Fault() Fault {
	isInOwnFile := p.Vantage != "" && !p.SharesFiles && path.IsAbs(p.Target)

	switch {
	case p.IsSelfReported:
		return Fault{p.Check, p.TargetWithoutNode(), p.Form}
	case isInOwnFile && lineNumberPattern.MatchString(p.Target):
		// The same faulty line of a file may have a different number on each node.
		return Fault{p.Check, WithoutLineNumber(p.Target), p.Form}
	}
	return Fault{p.Check, p.Target, ""}
}

// TargetWithoutNode returns the service or port that the target names, or "" if it names neither.
func (p Problem) TargetWithoutNode() string {
	target := checks.ParseTargetName(p.Target)
	return target.Service + target.Port
}

// A Statement is the same for the problems in which several nodes say the same about one target, or each about itself.
type Statement struct {
	fault  Fault
	target string
	// Message has "the node" in place of the name of a node that reports about itself.
	Message string
}

// Statement returns what the problem says.
func (p Problem) Statement() Statement {
	if p.IsSelfReported {
		return Statement{p.Fault(), "", strings.ReplaceAll(p.Message, p.Vantage, "the node")}
	}
	return Statement{p.Fault(), p.Target, p.Message}
}

// NeutralRemedy returns the remedy without the reporting node's name, so that the remedies of different nodes can be
// compared. The steps that run on the reporting node get the flag Step.Here instead.
func (p Problem) NeutralRemedy() checks.Remedy {
	steps := slices.Clone(p.Steps)
	for i, step := range steps {
		runsOnVantage := p.Vantage != "" && step.Node == p.Vantage
		steps[i].Here = runsOnVantage && (step.Here || p.IsSelfReported)
	}
	return steps.ForVantage("")
}
