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
	"carbonio-check/internal/model/mark"
	"carbonio-check/platform"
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
		finding.Marks.Add(mark.AsksForNewHostname)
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

// withHostsOnLoopback returns the finding with a note for each host that is not taken for a node because of its address.
func (f nodeHostsFile) withHostsOnLoopback(finding checks.Finding) checks.Finding {
	topology := f.scope.Topology
	if topology.Assumed == "" || topology.Discovery != nil || len(topology.Nodes) > 1 || checks.ScenarioSetting.Value(f.scope) != "" {
		return finding
	}

	for _, name := range platform.HostsOnLoopback(f.Vantage, platform.ParseHosts(f.Text)) {
		finding.Notes = append(slices.Clip(finding.Notes), name+" is not taken for a node, because /etc/hosts gives it a loopback address")
	}
	return finding
}

// lacksAllOtherNodes reports whether --role or --scenario shows that there must be other nodes, and none is known.
// Without a domain in the hostname, no line could have been recognized as a node's.
func (f nodeHostsFile) lacksAllOtherNodes() bool {
	topology := f.scope.Topology
	hasOtherSource := topology.Inventory != nil || topology.Discovery != nil || f.scope.Vantage(f.Vantage).Phase != checks.Preinstall

	return !hasOtherSource && len(topology.Nodes) == 1 && !f.scope.IsSingleServer() && platform.IsValidFQDN(f.Vantage)
}

func (f nodeHostsFile) judgeLackOfOtherNodes() checks.Finding {
	const target = "other nodes"
	if f.scope.Topology.Assumed == "" {
		return nodeEntriesCheck.Fail(f, target, "-i lists only this node, although the platform has several").
			WithRemedy(checks.Fixf("List all nodes with -i NAME,NAME."))
	}

	_, domain, _ := strings.Cut(f.Vantage, ".")
	return nodeEntriesCheck.Fail(f, target, "%s has no other host of %s, although the platform has several nodes", hostsPath, domain).
		Want("a line for each node").
		WithRemedy(checks.Fixf("Add a line with the address, the full name and the short name of each other node to /etc/hosts. " +
			"If they are in another domain, list all nodes with -i NAME,NAME.")).
		CausedBy(fault.WrongHostname.On(f.Vantage).Ref())
}

// softenForNeighbour returns the finding about the line of another host. If only /etc/hosts suggests that this host is a
// node, its line is not edited, and a problem may be a guess.
func (f nodeHostsFile) softenForNeighbour(name string, finding checks.Finding) checks.Finding {
	if soleserver.IsGuessedNode(f.scope, name) {
		f.dropCorrection(finding)
	}
	return soleserver.AboutNode(f.scope, name, finding)
}
