package soleserver

import (
	"slices"

	"carbonio-check/checks"
)

// HowToNameRoles ends the remedy of a warning that [MayBe] makes necessary.
const HowToNameRoles = `If this is the only server, set "scenario: single-server" in the configuration (-c). ` +
	"Otherwise name each node's roles in an inventory (-i)."

// MayBe reports whether the node's roles are unknown, so that it may be a single server that needs everything. That is
// so before the installation, if there is no inventory and /etc/hosts lists other hosts of the node's domain.
func MayBe(scope checks.Scope, node string) bool {
	if scope.Topology.Inventory != nil || scope.Topology.Discovery != nil {
		return false
	}

	self, isNode := scope.Topology.Node(node)
	return isNode && len(self.Components) == 0 && scope.Vantage(node).Phase != checks.Health
}

// IsScenarioGuessed reports whether nothing but /etc/hosts suggests that the node is one of several.
func IsScenarioGuessed(scope checks.Scope, node string) bool {
	return MayBe(scope, node) && checks.ScenarioSetting.Value(scope) == "" && len(scope.Vantages) == 1
}

// WithHowToNameRoles returns the finding with [HowToNameRoles] at the end of its remedy.
func WithHowToNameRoles(finding checks.Finding) checks.Finding {
	return finding.WithRemedy(finding.Remedy.Or(finding.Check.Remedy).Then(checks.Fixf(HowToNameRoles)))
}

// AsWarning returns a problem that only some roles have as a warning that says how to name the roles. Its remedy is
// left to a person. A finding that is no problem is returned unchanged.
func AsWarning(finding checks.Finding) checks.Finding {
	if finding.Status != checks.Fail && finding.Status != checks.Warn {
		return finding
	}

	finding.MayBeConsequence = finding.MayBeConsequence || finding.Status == checks.Fail
	finding.Status = checks.Warn

	finding.Remedy = slices.Clone(finding.Remedy)
	for i := range finding.Remedy {
		finding.Remedy[i].Automation = nil
	}
	return WithHowToNameRoles(finding)
}
