package connection

// Suppose that the link to svc2 is saturated. Its PostgreSQL replica falls behind, Patroni responds late, and the probes
// of Kafka and LDAP run out of time. Each module would send the administrator to the log of another healthy service.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/x/xslices"
)

// explainSlowNode returns a group if several services are slow on one running node. If another node is slow too, the
// probing node's own link is as likely at fault. The group has the worst status of its members, so the verdict stays.
func (r Run) explainSlowNode(evidence runEvidence) []checks.Finding {
	var symptoms, ofServices []*checks.Finding
	for output, finding := range r.findings() {
		node := finding.Target
		isOtherNode := evidence.isRunning[node] && node != finding.Vantage && !evidence.isolated[finding.Vantage]
		if !isOtherNode || !showsSlowness(finding) {
			continue
		}

		symptoms = append(symptoms, finding)
		if reportsClusters(output) {
			ofServices = append(ofServices, finding)
		}
	}

	serviceCount := len(subjectsOf(ofServices))
	isAboutFirstNode := func(finding *checks.Finding) bool { return finding.Target == symptoms[0].Target }
	if serviceCount < minBrokenServices || !xslices.All(symptoms, isAboutFirstNode) {
		return nil
	}

	isSelected := func(finding *checks.Finding) bool { return r.IsSelected(finding.Check.ID) }
	members := xslices.Filter(slices.Concat(symptoms, r.consequencesOf(symptoms)), isSelected)
	if len(members) < 2 {
		return nil
	}

	group := describeSlowNode(serviceCount, symptoms, members)
	addToGroup(group, members)
	return []checks.Finding{group}
}

func showsSlowness(finding *checks.Finding) bool {
	return fault.HasTimedOut(finding) || fault.Slow.On(finding.Target).IsShownBy(finding)
}

// consequencesOf returns the other findings that the slowness of the symptoms' node explains. These are the clusters'
// problems that its unreachability would explain too, and the unknowns and lost redundancy that name a symptom as a cause.
func (r Run) consequencesOf(symptoms []*checks.Finding) []*checks.Finding {
	unreachable := checks.PingRef(symptoms[0].Target)
	refs := xslices.Map(symptoms, fault.RefOf)

	var consequences []*checks.Finding
	for output, finding := range r.findings() {
		isProblem := finding.Status == checks.Unknown || finding.Status == checks.Fail && reportsClusters(output)
		if !isProblem || slices.Contains(symptoms, finding) || fault.Stopped.IsShownBy(finding) {
			continue
		}

		isConclusion := finding.Status == checks.Unknown || finding.Check.Clusters
		if causes.IsNamedBy(finding, unreachable) || isConclusion && causes.IsNamedBy(finding, refs...) {
			consequences = append(consequences, finding)
		}
	}
	return consequences
}

// describeSlowNode returns the group for the members, under the check of the first one.
func describeSlowNode(serviceCount int, symptoms, members []*checks.Finding) checks.Finding {
	node := symptoms[0].Target
	remedy := checks.Fixf("Find out whether the link to %s is saturated or loses packets.", node).
		InspectHere("ping -c 20 -i 0.2 %s\nip -s link", node).
		Then(checks.Fixf("Check the node's network interfaces and its load.").InspectOn(node, "ip -s link\ntc -s qdisc\nvmstat 1 5"))
	target := checks.ServiceTarget("services", node)

	group := members[0].Check.Warn(commonVantageOf(members), target,
		"%d %s are slow, so that node or the network path to it is probably overloaded", serviceCount, target).
		Got("%s", describeSlowness(symptoms)).
		WithRemedy(remedy).
		AsGroup()
	group = headline.Mark(group, "the node responds slowly", "the node responds quickly again")

	for _, member := range members {
		if member.Status == checks.Fail || member.Status == checks.Unknown && group.Status == checks.Warn {
			group.Status = member.Status
		}
		if member.Check.Clusters {
			// The conclusions about the whole platform name the tolerance checks as their causes.
			group = group.WithAliases(fault.RefOf(member))
		}
	}
	return group
}

// describeSlowness returns the measured symptoms, followed by the subjects whose probes ran out of time.
func describeSlowness(symptoms []*checks.Finding) checks.TextLines {
	lines := listSymptoms(slices.DeleteFunc(slices.Clone(symptoms), fault.HasTimedOut))
	for _, subject := range subjectsOf(xslices.Filter(symptoms, fault.HasTimedOut)) {
		lines = append(lines, checks.Textf("%s: no response in time", subject))
	}
	return lines
}
