// Package pernode runs a judge that looks at one node at a time, and tells which nodes a run has left out.
//
// It handles what is the same for every such check: the loop over the nodes, a probe that returned no data, and an
// operating system to which the check does not apply. CONTRIBUTING.md has an example.
package pernode

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
)

// A Result is the data that a probe collected on one node, with the context that a judge needs.
// It is the basis of the node's findings. The node's name is in the field Vantage.
type Result[Data any] struct {
	checks.Origin
	Scope checks.Scope
	Node  checks.Vantage
	Data  Data
}

// An OSRestriction limits a check to some operating systems.
type OSRestriction struct {
	AppliesTo  func(checks.OS) bool
	SkipReason string
}

// Judge returns one finding for each node that ran the probe.
//
// It calls judgeNode only if the node meets the restrictions and the probe returned data.
// For any other node it reports the check as skipped or unknown.
func Judge[Data any](
	scope checks.Scope,
	observations checks.Observations,
	check *checks.Check,
	probe *checks.LocalProbe[Data],
	judgeNode func(Result[Data]) checks.Finding,
	restrictions ...OSRestriction,
) []checks.Finding {
	asList := func(result Result[Data]) []checks.Finding { return []checks.Finding{judgeNode(result)} }
	return JudgeMany(scope, observations, check, probe, asList, restrictions...)
}

// JudgeMany is like [Judge], for a judge that returns any number of findings for a node.
func JudgeMany[Data any](
	scope checks.Scope,
	observations checks.Observations,
	check *checks.Check,
	probe *checks.LocalProbe[Data],
	judgeNode func(Result[Data]) []checks.Finding,
	restrictions ...OSRestriction,
) []checks.Finding {
	var findings []checks.Finding
	for result := range probe.Results(observations) {
		data, hasData := result.Data()
		node := scope.Vantage(result.Vantage)

		nodeFindings := reportUnjudgeable(check, result.Origin, hasData, node.OS, restrictions)
		if nodeFindings == nil {
			nodeFindings = judgeNode(Result[Data]{Origin: result.Origin, Scope: scope, Node: node, Data: data})
		}
		findings = append(findings, nodeFindings...)
	}
	return findings
}

// reportUnjudgeable returns the finding for a node that cannot be judged, or nil for a node that can.
// It is separate from JudgeMany, which the compiler copies for each type of data.
func reportUnjudgeable(
	check *checks.Check,
	origin checks.Origin,
	hasData bool,
	os checks.OS,
	restrictions []OSRestriction,
) []checks.Finding {
	for _, restriction := range restrictions {
		if os.ID == "" {
			return []checks.Finding{check.Unknown(origin, origin.Vantage, "the operating system is unknown")}
		}
		if !restriction.AppliesTo(os) {
			return []checks.Finding{NotApplicable(check.Skip(origin, origin.Vantage, "%s", restriction.SkipReason))}
		}
	}

	if !hasData {
		return []checks.Finding{check.UnknownFromProbe(origin, origin.Vantage)}
	}
	return nil
}

// NotApplicable returns the skip with the trait [mark.NotApplicable].
func NotApplicable(skip checks.Finding) checks.Finding {
	skip.Marks.Add(mark.NotApplicable)
	return skip
}
