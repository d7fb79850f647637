package soleserver

// This file marks the problems that depend on a guess about the nodes or their roles; see [mark.Guess].

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/platform"
)

// AreNodesGuessed reports whether the other nodes are only the hosts of the domain in /etc/hosts.
func AreNodesGuessed(scope checks.Scope) bool {
	topology := scope.Topology
	return topology.Assumed != "" && topology.Discovery == nil && len(topology.Nodes) > 1
}

// IsGuessedNode reports whether nothing but a line in /etc/hosts suggests that the host is a node. It may as well be the
// old mail server or a printer.
func IsGuessedNode(scope checks.Scope, name string) bool {
	if !AreNodesGuessed(scope) {
		return false
	}

	_, isNode := scope.Topology.Node(name)
	hasRunChecks := func(vantage checks.Vantage) bool { return strings.EqualFold(vantage.Node, name) }
	return isNode && !slices.ContainsFunc(scope.Vantages, hasRunChecks)
}

// HowToNameNodes is the end of the remedy for a problem of a guessed node. The command below the verdict has the list.
var HowToNameNodes = checks.Fixf("If Carbonio will not run on every host of this domain in /etc/hosts, list its nodes with -i NAME,NAME.")

// AreOtherNodesStated reports whether --role or --scenario has ended the guess. The hosts in /etc/hosts are then required.
func AreOtherNodesStated(scope checks.Scope) bool {
	return scope.Topology.HostList != nil || checks.ScenarioSetting.Value(scope) != ""
}

// AboutNode returns a finding on the name or the address of a node. While that node is a guess, a problem is marked as one.
func AboutNode(scope checks.Scope, name string, finding checks.Finding) checks.Finding {
	if AreOtherNodesStated(scope) || !IsGuessedNode(scope, name) {
		return finding
	}
	return AsGuess(finding, mark.Guess{}, HowToNameNodes)
}

// ForRoles returns the finding of a node whose roles are unknown. A problem is marked as one that only the given roles
// have. Without roles, it is one of every platform with several nodes.
func ForRoles(scope checks.Scope, finding checks.Finding, roles ...platform.Component) checks.Finding {
	return AsGuess(finding, mark.Guess{Roles: roles}, HowToNameRoles(scope))
}

// AsGuess returns a failure or a warning with the mark, and with a remedy that ends in how to settle the guess. That
// remedy is left to a person. Any other finding is returned unchanged.
func AsGuess(finding checks.Finding, guess mark.Guess, howToSettle checks.Remedy) checks.Finding {
	if finding.Status != checks.Fail && finding.Status != checks.Warn {
		return finding
	}

	finding.Marks.SetGuess(guess)
	finding.Remedy = slices.Clone(finding.Remedy.Or(finding.Check.Remedy))
	for i := range finding.Remedy {
		finding.Remedy[i].Automation = nil
	}
	return finding.WithRemedy(finding.Remedy.Then(howToSettle))
}
