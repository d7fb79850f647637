// Package summary helps a module to write its line of facts; see [checks.Module.Summarize].
//
// A line is made from the findings that the report has, so it states only what the run has seen. A judge attaches a
// typed value to a finding with [With], unless the finding has it as a measurement. The module reads the values of all
// nodes back with [Read] or [Subject.Measured], and words the common or the worst one.
package summary

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A Subject holds what a run has found about one subject.
type Subject struct {
	Scope checks.Scope

	findings map[*checks.Check][]*checks.Finding
	clusters []checks.Cluster
}

// Func returns a function for [checks.Module.Summarize].
func Func(summarize func(Subject) string) func(checks.Scope, []checks.Finding, []checks.Cluster) string {
	return func(scope checks.Scope, findings []checks.Finding, clusters []checks.Cluster) string {
		subject := Subject{Scope: scope, findings: map[*checks.Check][]*checks.Finding{}, clusters: clusters}
		for finding := range xslices.Pointers(findings) {
			if !finding.Marks.Has(mark.AboutWaiver) {
				subject.findings[finding.Check] = append(subject.findings[finding.Check], finding)
			}
		}
		return summarize(subject)
	}
}

// Join returns the phrases that are not empty, separated by commas.
func Join(phrases ...string) string {
	return strings.Join(xslices.Filter(phrases, func(phrase string) bool { return phrase != "" }), ", ")
}

// List returns a text such as "a and b", and counts what exceeds a few names.
func List(names []string) string {
	const maxNamed = 3

	if len(names) > maxNamed {
		return english.ListUpTo(names, maxNamed-1)
	}
	return english.List(names)
}

// StatusOf returns the status that the judge gave a finding, before it was folded under its cause. A pass that the
// diagnosis has withdrawn is unknown.
func StatusOf(finding *checks.Finding) checks.Status {
	switch {
	case finding.Original == nil:
		return finding.Status
	case finding.Original.Status == checks.Pass, finding.Original.Status == checks.Skip:
		return checks.Unknown
	}
	return finding.Original.Status
}

// Findings returns the findings of a check. They must not be modified.
func (s Subject) Findings(check *checks.Check) []*checks.Finding { return s.findings[check] }

// Passes reports whether a check has passed wherever it applies, and at least once.
func (s Subject) Passes(check *checks.Check) bool {
	return s.has(check, checks.Pass) && !s.has(check, checks.Warn, checks.Unknown, checks.Fail)
}

// HasProblem reports whether any of the checks has a warning or a failure.
func (s Subject) HasProblem(among ...*checks.Check) bool {
	return slices.ContainsFunc(among, func(check *checks.Check) bool { return s.has(check, checks.Warn, checks.Fail) })
}

// has reports whether a finding of the check has one of the statuses, even if it is waived or has a cause.
func (s Subject) has(check *checks.Check, statuses ...checks.Status) bool {
	return slices.ContainsFunc(s.findings[check], func(finding *checks.Finding) bool { return slices.Contains(statuses, StatusOf(finding)) })
}

// ShortName returns the node's name without its domain, unless that would be ambiguous.
func (s Subject) ShortName(node string) string {
	names := platform.NodeNames(s.Scope.Topology.Nodes)
	for _, listed := range s.clusters {
		names = append(names, listed.Members...)
	}
	return cmp.Or(english.ShortenNodeNames(names)[node], node)
}

// On returns a suffix such as " on mbox1" or " on 3 nodes", or "" if only one node was checked.
func (s Subject) On(nodes ...string) string {
	const maxNamed = 2

	nodes = xslices.SortedUnique(nodes)
	switch {
	case len(s.Scope.Vantages) < 2:
		return ""
	case len(nodes) > maxNamed:
		return " on " + english.Count(len(nodes), "node")
	}
	return " on " + english.List(xslices.Map(nodes, s.ShortName))
}
