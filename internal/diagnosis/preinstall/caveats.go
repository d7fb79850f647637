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

// ListCaveats returns a line for each reason why the verdict may mislead: the guess on which it rests, a firewall that
// closes the ports for mail or webmail, and the findings' own caveats.
func ListCaveats(scope checks.Scope, findings []checks.Finding, entries []incident.Incident, guess Guess) []string {
	lines := []string{guess.Caveat, describeClosedPorts(scope, findings, xslices.Filter(entries, isWarning))}
	for i := range findings {
		lines = xslices.AppendMissing(lines, findings[i].Marks.Caveat())
	}
	return slices.DeleteFunc(lines, func(line string) bool { return line == "" })
}

func isWarning(entry incident.Incident) bool { return entry.Status == checks.Warn }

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
