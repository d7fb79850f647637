package hosts

// This file adapts the findings to a run without an inventory. The node's name is then whatever the machine calls itself,
// and the other nodes are only guessed from /etc/hosts.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/hostnames"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/fault"
)

// findWrongName returns what is wrong with the machine's name, if it needs another one.
func (f nodeHostsFile) findWrongName() (hostnames.WrongName, bool) {
	return hostnames.FindWrongName(f.scope, hostnames.Machine{
		Node:           f.Vantage,
		Hostname:       f.Hostname,
		StaticHostname: f.StaticHostname,
		Addresses:      f.Addresses,
	})
}

// deferToNewName makes the problems of the node's own line consequences of a wrong hostname, and returns findings.
// They get the remedy for the hostname, because a run of only this subject must not ask for a line with the old name.
func (f nodeHostsFile) deferToNewName(findings []checks.Finding) []checks.Finding {
	wrong, isWrong := f.findWrongName()
	if !isWrong {
		return findings
	}

	for i, finding := range findings {
		isAboutOwnName := f.isOwningNode(finding.Target) && finding.Check != localhostCheck ||
			slices.Contains(finding.Needs, ownHostnameCheck.Ref(f.Vantage))
		if !isAboutOwnName || finding.Status != checks.Fail && finding.Status != checks.Warn {
			continue
		}

		f.dropCorrection(finding)
		finding.MayBeConsequence = true
		findings[i] = finding.
			Want("a line with this machine's address and its correct name").
			WithRemedy(wrong.Remedy(nil)).
			CausedBy(fault.WrongHostname.On(f.Vantage).Ref())
	}
	return findings
}

// isSelfNamed reports whether the node is this machine, under the name that it gives itself and no inventory contradicts.
// Other names on the line with its address are then its own, such as the one that it had before.
func (f nodeHostsFile) isSelfNamed(node string) bool {
	return f.scope.Topology.Assumed != "" && f.isOwningNode(node) && f.isOwningNode(f.Hostname)
}

// softenForNeighbour returns the finding about the line of another host. If only /etc/hosts suggests that this host is a
// node, the finding is at most a warning, and its line is not edited.
func (f nodeHostsFile) softenForNeighbour(name string, finding checks.Finding) checks.Finding {
	areNodesGuessed := f.scope.Topology.Assumed != "" && checks.ScenarioSetting.Value(f.scope) == ""
	if !areNodesGuessed || !soleserver.MayBe(f.scope, f.Vantage) {
		return finding
	}
	if _, wasProbed := f.interfaceAddresses[strings.ToLower(name)]; wasProbed || !f.isNodeName(name) {
		return finding
	}

	f.dropCorrection(finding)
	return soleserver.AsWarning(f.scope, finding)
}
