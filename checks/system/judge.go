package system

import (
	"carbonio-check/checks"
)

// A judgeInput holds the description of the platform (scope) and the probe results of all nodes.
type judgeInput struct {
	scope        checks.Scope
	observations checks.Observations
}

// A nodeResult is a probe's result on one node, together with the context that a judge needs. The node's name is in the
// field Vantage of the embedded LocalResult.
type nodeResult[Data any] struct {
	checks.LocalResult[Data]
	scope checks.Scope
	node  checks.Vantage
	data  Data
}

// judgeEachNode returns one finding for each node that ran the probe.
//
// It calls judgeNode only if the check applies to the node's operating system and the probe returned data.
// For any other node it reports the check as skipped or unknown.
func judgeEachNode[Data any](
	input judgeInput,
	check *checks.Check,
	probe *checks.LocalProbe[Data],
	judgeNode func(nodeResult[Data]) checks.Finding,
) []checks.Finding {
	return judgeEachNodeMultiFinding(input, check, probe, func(result nodeResult[Data]) []checks.Finding {
		return []checks.Finding{judgeNode(result)}
	})
}

// judgeEachNodeMultiFinding is like judgeEachNode, for a judge that returns any number of findings for a node.
func judgeEachNodeMultiFinding[Data any](
	input judgeInput,
	check *checks.Check,
	probe *checks.LocalProbe[Data],
	judgeNode func(nodeResult[Data]) []checks.Finding,
) []checks.Finding {
	restriction, isRestricted := osRestrictionsByCheck[check]

	var findings []checks.Finding
	for result := range probe.Results(input.observations) {
		data, hasData := result.Data()
		node := input.scope.Vantage(result.Vantage)

		switch {
		case isRestricted && node.OS.ID == "":
			findings = append(findings, check.Unknown(result, result.Vantage, "the operating system is unknown"))
		case isRestricted && !restriction.appliesTo(node.OS):
			findings = append(findings, check.Skip(result, result.Vantage, "%s", restriction.skipReason))
		case !hasData:
			findings = append(findings, check.UnknownFromProbe(result, result.Vantage))
		default:
			findings = append(findings, judgeNode(nodeResult[Data]{result, input.scope, node, data})...)
		}
	}
	return findings
}

// usesPlaybooks reports whether Carbonio's Ansible playbooks install and upgrade the platform.
// A single server without an inventory is installed by a script, or by hand.
func usesPlaybooks(scope checks.Scope) bool {
	return !scope.IsSingleServer() || scope.Topology.Inventory != nil
}
