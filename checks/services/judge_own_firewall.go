package services

import (
	"net/netip"
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/checks/firewall"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// groupPortsBehindOwnFirewall returns the findings about ports, with one group for each node whose own firewall blocks
// its connections to itself. No other machine is on that path, so nothing else can reject them.
func groupPortsBehindOwnFirewall(
	scope checks.Scope, observations checks.Observations, findings []checks.Finding,
) []checks.Finding {
	resultsByNode := map[string][]portResult{}
	for _, result := range portResults(observations) {
		resultsByNode[result.Vantage] = append(resultsByNode[result.Vantage], result)
	}

	groupByTarget := map[string]checks.Finding{}
	var groups []checks.Finding
	for _, vantage := range scope.Vantages {
		blocked := findPortsBehindOwnFirewall(scope, resultsByNode[vantage.Node])
		if len(blocked) == 0 {
			continue
		}

		group := failOwnFirewall(vantage.Node, blocked)
		groups = append(groups, group)
		for _, result := range blocked {
			groupByTarget[result.Target.Name] = group
		}
	}

	for i, finding := range findings {
		if group, isBlocked := groupByTarget[finding.Target]; isBlocked && finding.Status == checks.Fail {
			findings[i] = finding.InGroup(group)
			findings[i].Needs = nil
		}
	}
	return append(findings, groups...)
}

// findPortsBehindOwnFirewall returns those of a node's results in which its firewall rejected or dropped the connection.
// A hung service with a full backlog drops connections too, so silence counts only on the ports of several units.
func findPortsBehindOwnFirewall(scope checks.Scope, results []portResult) []portResult {
	var rejected, silent []portResult
	silentUnits := map[checks.FindingRef]bool{}
	for _, result := range results {
		contact, _ := result.Data()
		target, _ := netip.ParseAddrPort(result.Target.Address)
		isOwnAddress := target.Addr().IsLoopback() || target.Addr() == scope.Identity(result.Vantage).Address

		switch {
		case contact.State == peer.Rejected && (contact.By == target.Addr() && isOwnAddress || contact.By.IsLoopback()):
			rejected = append(rejected, result)
		case contact.State == peer.NoResponse && isOwnAddress:
			silent = append(silent, result)
			for _, unit := range portOwnerRefs(scope, result.Vantage, result.Target.Ask.defaultPort()) {
				silentUnits[unit] = true
			}
		}
	}

	if len(silentUnits) < 2 {
		return rejected
	}
	return append(rejected, silent...)
}

func failOwnFirewall(node string, blocked []portResult) checks.Finding {
	ports := xslices.Map(blocked, func(result portResult) int { return result.Target.Ask.Port })
	slices.Sort(ports)
	remedy := checks.Fixf("Change the firewall rule that blocks connections from the node to its own address.").
		Do(firewall.ShowRules{})

	group := portsCheck.Fail(checks.Combine(blocked...), checks.ServiceTarget("firewall", node),
		"the firewall on %s is blocking the node from reaching its own services", node).
		Got("no access to TCP %s", english.Named("port", xslices.Map(ports, strconv.Itoa))).
		Want("a firewall that accepts all traffic on the loopback interface").
		WithRemedy(remedy).
		AsGroup()
	return headline.Mark(group, "the firewall blocks local services", "local services are reachable again")
}
