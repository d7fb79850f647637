package inventory

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xnetip"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// isLocalhost reports whether a host of the inventory stands for the control node, and is no node of the platform.
func (l *linter) isLocalhost(host string) bool {
	if !xnetip.IsLocalhost(host) {
		return false
	}
	_, isNode := l.scope.Topology.Node(host)
	return !isNode
}

// carbonioGroupsOf returns the Carbonio groups that a host is in.
func (l *linter) carbonioGroupsOf(host string) []string {
	return xslices.Filter(carbonioGroups, func(group string) bool {
		return slices.Contains(l.hostsIn(platform.Component(group)), host)
	})
}

// judgeLocalhost returns the only finding about a host for which isLocalhost is true.
func (l *linter) judgeLocalhost(host platform.InventoryHost) checks.Finding {
	var finding checks.Finding
	if groups := l.carbonioGroupsOf(host.Name); len(groups) > 0 {
		finding = hostNamesCheck.Fail(l, host.Name,
			"%s is in %s, but the other nodes cannot reach a machine by that name", host.Name, sectionHeader(groups[0])).
			WithRemedy(checks.Fixf("In the inventory, replace %s with the node's fully qualified hostname. If that node is "+
				"the control node, add ansible_connection=local to its line.", host.Name))
	} else {
		finding = hostNamesCheck.Warn(l, host.Name,
			"%s is in the inventory, so Carbonio's installer will also run on the control node", host.Name).
			WithRemedy(checks.Fixf("Remove %s from the inventory. Playbooks can use it without an entry.", host.Name))
	}
	return finding.Got("%s:%d: %s", l.fileOrMainInventory(host.File), host.Line, host.Name)
}

// attributeToLocalhost makes the problems with the members of groups consequences of localhost, if that is one of them.
// Only the administrator knows whether its entry is to be renamed or removed.
func (l *linter) attributeToLocalhost() {
	aboutMembers := []*checks.Check{groupSizesCheck, replicationRolesCheck, kafkaBrokerIDsCheck, redundancyCheck}

	for _, host := range l.inventory.Members("all") {
		if !l.isLocalhost(host.Name) || len(l.carbonioGroupsOf(host.Name)) == 0 {
			continue
		}
		for i, finding := range l.findings {
			if slices.Contains(aboutMembers, finding.Check) {
				l.findings[i] = finding.CausedBy(hostNamesCheck.Ref(host.Name))
				l.findings[i].MayBeConsequence = true
			}
		}
	}
}
