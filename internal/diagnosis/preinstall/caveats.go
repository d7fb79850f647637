package preinstall

import (
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// ListCaveats returns a line for each kind of warning that leaves the verdict as it is, although the server may not work:
// failures that depend on unknown roles, and a firewall that closes the ports for mail or webmail.
func ListCaveats(scope checks.Scope, findings []checks.Finding, entries []incident.Incident) []string {
	warnings := xslices.Filter(entries, func(entry incident.Incident) bool { return entry.Status == checks.Warn })

	lines := []string{describeLoweredFailures(scope, findings, warnings), describeClosedPorts(scope, findings, warnings)}
	return slices.DeleteFunc(lines, func(line string) bool { return line == "" })
}

// describeLoweredFailures returns which warnings would fail which servers, and how to state the roles, or "".
func describeLoweredFailures(scope checks.Scope, findings []checks.Finding, warnings []incident.Incident) string {
	var affected []string
	numbers := map[string][]string{}
	for _, entry := range warnings {
		for _, finding := range findingsOf(entry, findings) {
			if servers := finding.Marks.WouldFail(); servers != "" {
				affected = xslices.AppendMissing(affected, servers)
				numbers[servers] = xslices.AppendMissing(numbers[servers], strconv.Itoa(entry.Number))
			}
		}
	}
	if len(affected) == 0 {
		return ""
	}

	clauses := xslices.Map(affected, func(servers string) string {
		return english.Named("number", numbers[servers]) + " would fail " + servers
	})
	advice := `set "scenario: single-server" in the configuration (-c), or name them in an inventory (-i)`
	if scope.Topology.HostList != nil || checks.ScenarioSetting.Value(scope) != "" {
		advice = "name them in an inventory (-i)"
	}
	return strings.Join(clauses, "; ") + ". The components are unknown, so " + advice
}

// describeClosedPorts returns which ports a firewall closes, or "".
func describeClosedPorts(scope checks.Scope, findings []checks.Finding, warnings []incident.Incident) string {
	var portLists, numbers []string
	nodes := map[string][]string{}
	for _, entry := range warnings {
		for _, finding := range findingsOf(entry, findings) {
			if closed := finding.Marks.ClosedPorts(); len(closed) > 0 {
				ports := english.Named("port", xslices.Map(closed, strconv.Itoa))
				portLists = xslices.AppendMissing(portLists, ports)
				nodes[ports] = append(nodes[ports], finding.Vantage)
				numbers = xslices.AppendMissing(numbers, strconv.Itoa(entry.Number))
			}
		}
	}
	if len(portLists) == 0 {
		return ""
	}

	if len(scope.Vantages) > 1 {
		for i, ports := range portLists {
			portLists[i] += " on " + english.ListUpTo(nodes[ports], maxNamedNodes)
		}
	}
	return "the firewall closes " + strings.Join(portLists, ", and ") + " (see " + english.Named("number", numbers) + ")"
}

// findingsOf returns the findings that an entry lists or stands for.
func findingsOf(entry incident.Incident, findings []checks.Finding) []*checks.Finding {
	listed := xslices.Map(entry.All(), func(member incident.Member) int { return member.Finding })
	return xslices.Map(slices.Concat(listed, entry.Blocked), func(index int) *checks.Finding { return &findings[index] })
}
