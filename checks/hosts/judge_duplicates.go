package hosts

import (
	"maps"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

func (f nodeHostsFile) judgeDuplicates() []checks.Finding {
	var problems []checks.Finding
	if !f.hasNoDuplicates {
		problems = append(f.judgeAmbiguousNames(), f.judgeSharedAddresses()...)
		f.hasNoDuplicates = len(problems) == 0
	}
	if finding, isRepeated := f.judgeRepeatedOwnLine(); isRepeated {
		problems = append(problems, finding)
	}
	return f.problemsOrPass(duplicatesCheck, problems, "/etc/hosts has no conflicting names or shared node addresses")
}

// judgeRepeatedOwnLine returns the finding for a node whose name is on several lines with the same address, or false.
// "hostname -i" then prints the address once for each line. Carbonio's manual passes that output to
// "service-discover setup", which takes one address, so this fails only before the installation.
func (f nodeHostsFile) judgeRepeatedOwnLine() (checks.Finding, bool) {
	for _, name := range []string{f.Vantage, f.Hostname} {
		lines := xslices.Filter(f.lookup(name), isIPv4Line)
		hasSameAddress := func(line platform.HostsLine) bool { return line.Address == lines[0].Address }
		if len(lines) < 2 || !xslices.All(lines, hasSameAddress) || isLoopbackLine(lines[0]) {
			continue
		}

		report := chooseFailOrWarn(duplicatesCheck, !f.isInstalled())
		finding := report(f, name,
			"%s is on %d lines in /etc/hosts, so hostname -i prints its address %s",
			name, len(lines), checks.Amount(english.Times(len(lines)))).
			Got("%s", formatLines(lines...)).
			Want("one line for this node").
			CausedBy(ownHostnameCheck.Ref(f.Vantage))
		return f.withCorrection(finding, f.mergeLines(lines)), true
	}
	return checks.Finding{}, false
}

// judgeAmbiguousNames returns a finding for each name with several IPv4 addresses. The finding is a failure for a
// node's name, and a warning for any other name. The name localhost is left to the check hosts.localhost.
func (f nodeHostsFile) judgeAmbiguousNames() []checks.Finding {
	var findings []checks.Finding
	for _, name := range slices.Sorted(maps.Keys(f.linesByName)) {
		var addresses []netip.Addr
		var locations []string
		for _, line := range f.linesByName[name] {
			if isIPv4Line(line) && !slices.Contains(addresses, line.Address) {
				addresses = append(addresses, line.Address)
				locations = append(locations, lineLocation(line))
			}
		}
		if len(addresses) < 2 || name == "localhost" || f.shortNameAlwaysHasFQDN(name) {
			continue
		}

		report := chooseFailOrWarn(duplicatesCheck, f.isNodeName(name))
		finding := report(f, truncateText(name),
			"%s has %d addresses in /etc/hosts (%s)", truncateText(name), len(addresses), formatList(addresses)).
			Got("entries at %s", english.List(locations)).
			Want("only one entry for this name").
			WithRemedy(checks.Fixf("In /etc/hosts, remove the name %s from all lines but one.", name))
		if f.isNodeName(name) {
			finding = f.withCorrection(finding, f.keepOneLine(name))
		} else if f.isOwnShortName(name) && slices.ContainsFunc(addresses, netip.Addr.IsLoopback) {
			finding = f.withCorrection(finding, f.removeOwnShortNameFromLoopback())
		}
		if f.isOwningNode(name) {
			finding = finding.CausedBy(ownHostnameCheck.Ref(f.Vantage))
		}
		findings = append(findings, f.softenForNeighbour(name, finding))
	}
	return findings
}

// shortNameAlwaysHasFQDN reports whether every line with shortName also has the same fully qualified form of that name.
// A duplicate is then reported only for the full name.
func (f nodeHostsFile) shortNameAlwaysHasFQDN(shortName string) bool {
	isFullForm := func(name string) bool { return strings.HasPrefix(strings.ToLower(name), shortName+".") }
	lines := f.linesByName[shortName]

	return slices.ContainsFunc(xslices.Filter(lines[0].Names, isFullForm), func(fullName string) bool {
		return xslices.All(lines, func(line platform.HostsLine) bool { return lineHasName(line, fullName) })
	})
}

// judgeSharedAddresses returns a failure for each address that /etc/hosts gives to several nodes. It returns a warning
// if a node's address first appears on an earlier line with a different name.
func (f nodeHostsFile) judgeSharedAddresses() []checks.Finding {
	nodesByAddress := map[netip.Addr][]string{}
	lastNodeLine := map[netip.Addr]platform.HostsLine{}
	for _, line := range f.lines {
		if !line.IsUsedByResolver() || !isNonLoopbackIPv4Line(line) || line.Address.IsUnspecified() {
			continue
		}
		for _, name := range line.Names {
			node, isNode := f.nodeNames[strings.ToLower(name)]
			if isNode && !slices.Contains(nodesByAddress[line.Address], node) {
				nodesByAddress[line.Address] = append(nodesByAddress[line.Address], node)
				lastNodeLine[line.Address] = line
			}
		}
	}

	var findings []checks.Finding
	for _, address := range slices.SortedStableFunc(maps.Keys(nodesByAddress), netip.Addr.Compare) {
		nodes := nodesByAddress[address]
		nodeLine := lastNodeLine[address]
		firstLine := f.firstLineByAddress[address]

		if len(nodes) > 1 {
			// Cite the findings of the check hosts.nodes for these nodes as possible causes. They may show which node
			// has the wrong address.
			causes := xslices.Map(nodes, nodeEntriesCheck.Ref)
			findings = append(findings, duplicatesCheck.Fail(f, address.String(),
				"/etc/hosts assigns the address %s to %d nodes (%s)", address, len(nodes), formatList(nodes)).
				WithRemedy(manualEditRemedy(nodeLine)).
				CausedBy(causes...))
		} else if firstLine.Line != nodeLine.Line {
			merged := f.newEntry(address, slices.Concat(nodeLine.Names, firstLine.Names)...).String()
			findings = append(findings, duplicatesCheck.Warn(f, address.String(),
				"%s resolves to %s, because that name is listed in /etc/hosts before %s",
				address, truncateText(firstLine.Names[0]), nodes[0]).
				Got("the same address on lines %d and %d of /etc/hosts", firstLine.Line, nodeLine.Line).
				Want("%s", truncateText(merged)).
				WithRemedy(manualEditRemedy(firstLine)))
		}
	}
	return findings
}
