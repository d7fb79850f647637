package hosts

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// summarize returns a line such as "mail.example.com is 203.0.113.124".
func summarize(subject summary.Subject) string {
	return summary.Join(describeOwnAddresses(subject), describeListedNodes(subject))
}

// withOwnAddress adds the address to which the file maps its own node, whether or not that is the right one.
// A node that goes by the name localhost has no such line, because that name is not its own.
func (f nodeHostsFile) withOwnAddress(finding checks.Finding) checks.Finding {
	lines := xslices.Filter(f.lookup(f.Vantage), isIPv4Line)
	if len(lines) == 0 || isLocalhostName(f.Vantage) {
		return finding
	}
	return summary.With(finding, ownEntry{name: f.Vantage, address: lines[0].Address})
}

// An ownEntry is what a node's /etc/hosts has for that node.
type ownEntry struct {
	name    string
	address netip.Addr
}

func describeOwnAddresses(subject summary.Subject) string {
	entries := summary.Read[ownEntry](subject, ownHostnameCheck).Values()

	switch {
	case len(entries) == 0:
		return ""
	case len(entries) > 1:
		return describeAddressRange(entries)
	case subject.Passes(ownHostnameCheck):
		return fmt.Sprintf("%s is %s", entries[0].name, entries[0].address)
	}
	return fmt.Sprintf("%s lists %s as %s", hostsPath, entries[0].name, entries[0].address)
}

// describeAddressRange returns the lowest and the highest address. A loopback address is no part of the platform's range.
func describeAddressRange(entries []ownEntry) string {
	addresses := xslices.Map(entries, func(entry ownEntry) netip.Addr { return entry.address })
	addresses = slices.DeleteFunc(addresses, netip.Addr.IsLoopback)
	slices.SortFunc(addresses, netip.Addr.Compare)

	if addresses = slices.Compact(addresses); len(addresses) < 2 {
		return ""
	}
	return fmt.Sprintf("addresses %s to %s", addresses[0], addresses[len(addresses)-1])
}

// describeListedNodes returns how many nodes have a correct line, in the file that has the fewest.
func describeListedNodes(subject summary.Subject) string {
	correctByFile := map[string]int{}
	for _, finding := range subject.Findings(nodeEntriesCheck) {
		switch status := summary.StatusOf(finding); {
		case status == checks.Unknown, finding.Nodes > 0:
			return ""
		case status == checks.Pass:
			correctByFile[finding.Vantage] += max(finding.Passes, 1)
		case status != checks.Skip && finding.Vantage != "":
			correctByFile[finding.Vantage] += 0 // A file counts even if no line is correct.
		}
	}

	total := len(subject.Scope.Topology.Nodes)
	if total < 2 || len(correctByFile) == 0 {
		return ""
	}

	fewest := slices.Min(slices.Collect(maps.Values(correctByFile)))
	if fewest == total {
		return english.All(total) + " nodes in " + hostsPath
	}

	maps.DeleteFunc(correctByFile, func(_ string, correct int) bool { return correct > fewest })
	text := fmt.Sprintf("only %d of %d nodes %s a correct line", fewest, total, english.ByCount(fewest, "has", "have"))
	if fewest == 0 {
		text = "no node has a correct line"
	}
	if where := subject.On(slices.Collect(maps.Keys(correctByFile))...); where != "" {
		text += " in " + hostsPath + where
	}
	return text
}
