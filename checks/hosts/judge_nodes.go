package hosts

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const guessedAddressNote = "taken from ansible_host; do not use this address if it is on a management network"

// maxListedMissingLines is the number of missing lines, in all files together, up to which each gets a finding.
// A thousand stock machines lack a million lines, whose findings would not fit into memory.
const maxListedMissingLines = 50_000

// missingNodes describes the nodes that are missing from the /etc/hosts files.
type missingNodes struct {
	// addressless maps each node without any known address to the finding that reports this for all files.
	addressless map[string]checks.Finding
	// unlisted holds the other nodes that are missing from at least one file.
	unlisted []platform.Node
	// areTooManyToList is set if a file that lacks several nodes gets only its summary finding.
	areTooManyToList bool
}

// judgeNodes judges whether one /etc/hosts resolves every node correctly, and returns the findings. On a large
// platform, passes are not returned but added directly to tally.
func (f nodeHostsFile) judgeNodes(tally *checks.Tally, missing missingNodes) []checks.Finding {
	var findings []checks.Finding
	summary, lacksSeveral := f.judgeMissingNodes(missing)
	if lacksSeveral {
		findings = append(findings, summary)
	}
	if f.lacksAllOtherNodes() {
		findings = append(findings, f.judgeLackOfOtherNodes())
	}

	for _, node := range f.scope.Topology.Nodes {
		name := strings.ToLower(node.Name)
		addresses := f.addressesOf(node)
		if isSingleCorrectLine(f.linesByName[name], name, addresses) && tally.CountPasses(nodeEntriesCheck, f.Proof(), 1) {
			continue
		}

		addresslessGroup, isAddressless := missing.addressless[node.Name]
		isInSummary := !isAddressless && lacksSeveral && f.lacksNode(node)
		if isInSummary && missing.areTooManyToList {
			continue
		}

		finding := f.softenForNeighbour(node.Name, f.judgeNode(node, addresses))
		if isAddressless {
			finding = finding.InGroup(addresslessGroup)
		} else if isInSummary {
			finding = finding.InGroup(summary)
		}

		// On a large platform, add each pass to the tally of findings at once. When the tally holds MaxListedFindings
		// passes, it only counts further passes, so the loop need not build a finding for them.
		if finding.Status == checks.Pass && len(f.scope.Topology.Nodes) > checks.MaxListedFindings {
			tally.Add(finding)
			continue
		}
		findings = append(findings, finding)
	}
	return findings
}

// isSingleCorrectLine reports whether there is exactly one line, and that line starts with one of the given addresses
// followed by the given name.
func isSingleCorrectLine(lines []platform.HostsLine, name string, addresses []netip.Addr) bool {
	if len(lines) != 1 {
		return false
	}

	line := lines[0]
	return isIPv4Line(line) && line.Address.IsGlobalUnicast() && line.Names[0] == name &&
		slices.Contains(addresses, line.Address)
}

// judgeNode judges how the file resolves one node.
// The argument actual holds the addresses of that node's interfaces, or nil if the node was not probed.
func (f nodeHostsFile) judgeNode(node platform.Node, actual []netip.Addr) checks.Finding {
	lines := f.lookup(node.Name)
	if len(lines) == 0 && f.isOutsideCarbonioGroups(node) {
		return nodeEntriesCheck.Skip(f, node.Name, "%s needs no line in %s, because it is in no Carbonio group", node.Name, hostsPath)
	}
	if len(lines) == 0 && !f.needsLine(node) {
		return nodeEntriesCheck.Skip(f, node.Name, "%s is not in %s, but DNS or the configuration gives its address as %s", node.Name, hostsPath, node.Address)
	}
	if len(lines) == 0 {
		finding := nodeEntriesCheck.Fail(f, node.Name, "%s is missing from %s", node.Name, hostsPath).
			Want("%s", truncateText(f.expectedLine(node)))
		if f.isAddressGuessed(node) {
			finding = finding.WithEvidence("address", guessedAddressNote)
		}

		c := f.addNodes(node)
		if f.scope.Topology.Discovery != nil && !f.isOwningNode(node.Name) {
			c = advise(unresolvedPeerRemedy(node))
		}
		return f.withSyntaxCauses(f.withCorrection(finding, c), node.Name).CausedBy(f.ownHostnameCauseFor(node)...)
	}

	ipv4Lines := xslices.Filter(lines, isIPv4Line)
	if len(ipv4Lines) == 0 {
		finding := nodeEntriesCheck.Fail(f, node.Name, "%s has no IPv4 address in %s", node.Name, hostsPath).
			Got("%s", formatLines(lines[0]))
		return f.withCorrection(finding, f.dropIPv6(lines[0], node.Name)).
			CausedBy(f.ownHostnameCauseFor(node)...).
			CausedBy(ipv6Check.Ref(lineLocation(lines[0])))
	}
	return f.judgeNodeLine(node, ipv4Lines[0], actual)
}

// needsLine reports whether the file must list a node. A peer that a discovery found needs no line if its address is
// known anyway, from DNS or from the configuration, because the platform evidently runs that way.
func (f nodeHostsFile) needsLine(node platform.Node) bool {
	isFoundAnyway := f.scope.Topology.Discovery != nil && node.Address.IsValid() && !f.isOwningNode(node.Name)
	return !isFoundAnyway && !f.isOutsideCarbonioGroups(node)
}

// isOutsideCarbonioGroups reports whether the inventory lists another host, but gives it no component.
func (f nodeHostsFile) isOutsideCarbonioGroups(node platform.Node) bool {
	return f.scope.Topology.Inventory != nil && len(node.Components) == 0 && !f.isOwningNode(node.Name)
}

// unresolvedPeerRemedy returns the remedy for a node that Carbonio's configuration names, but that has no address.
func unresolvedPeerRemedy(node platform.Node) checks.Remedy {
	return checks.Fixf("If %s is no longer in use, remove it from Carbonio's configuration. Otherwise add it to DNS, and to "+
		"/etc/hosts on each node.", node.Name)
}

// ownHostnameCauseFor returns a reference to the finding of the check hosts.self, if the given node is the one whose
// /etc/hosts is being judged, or if another machine may have been checked in its place. Otherwise it returns nil,
// because that finding is then about a different file.
func (f nodeHostsFile) ownHostnameCauseFor(node platform.Node) []checks.FindingRef {
	if !f.isOwningNode(node.Name) && !f.scope.Identity(node.Name).MayBeOtherMachine {
		return nil
	}
	return []checks.FindingRef{ownHostnameCheck.Ref(node.Name)}
}

// judgeNodeLine judges the IPv4 line of /etc/hosts that resolves the given node. It compares the line with the
// addresses of the node's interfaces. Only if those are unknown does it use ansible_host from the inventory, which may
// be on a management network. An address that was itself read from an /etc/hosts file is never taken as proof that the
// line is right.
func (f nodeHostsFile) judgeNodeLine(node platform.Node, line platform.HostsLine, actual []netip.Addr) checks.Finding {
	address := line.Address
	inInventory := node.AddressFrom == "ansible_host"

	switch {
	case address.IsLoopback() || address.IsUnspecified() || address.IsMulticast():
		return f.failWrongAddress(node, line, fmt.Sprintf("%s is not a valid address for %s", address, node.Name))

	case len(actual) > 0 && !slices.Contains(actual, address):
		return f.failWrongAddress(node, line,
			fmt.Sprintf("/etc/hosts lists the address %s for %s, but that node uses %s",
				address, node.Name, listInSentence(actual)))

	case len(actual) == 0 && inInventory && address != node.Address:
		return f.failWrongAddress(node, line,
			fmt.Sprintf("%s has the address %s in /etc/hosts, but the inventory lists %s", node.Name, address, node.Address))

	// Only the lines of other nodes are tested for the order of their names.
	// The check hosts.self covers this node's line. A discovery may know a node only by its short name.
	case !f.isOwningNode(node.Name) && strings.Contains(node.Name, ".") && !strings.EqualFold(line.Names[0], node.Name):
		want := f.entryWithNameFirst(line, node.Name)
		finding := nodeEntriesCheck.Warn(f, node.Name,
			"/etc/hosts lists %s before the full name %s for %s", truncateText(line.Names[0]), node.Name, address).
			Got("%s", formatLines(line)).
			Want("%s", truncateText(want.String()))
		return f.withCorrection(finding, replaceLine(line, want))

	case len(actual) > 0:
		return nodeEntriesCheck.Pass(f, node.Name, "/etc/hosts maps %s to %s, which that node uses", node.Name, address)

	case inInventory:
		return nodeEntriesCheck.Pass(f, node.Name, "/etc/hosts maps %s to %s, which matches the inventory", node.Name, address)
	}
	return nodeEntriesCheck.Pass(f, node.Name, "/etc/hosts maps %s to %s", node.Name, address)
}

// failWrongAddress returns the failure for a line that gives node the wrong address.
func (f nodeHostsFile) failWrongAddress(node platform.Node, line platform.HostsLine, message string) checks.Finding {
	finding := nodeEntriesCheck.Fail(f, node.Name, "%s", message).
		Got("%s", formatLines(line)).
		Want("%s", truncateText(f.expectedLine(node)))
	return f.withCorrection(finding, f.correctAddress(node, line)).
		CausedBy(f.ownHostnameCauseFor(node)...).
		CausedBy(crossNodeAgreementCheck.Ref(node.Name))
}

// lacksNode reports whether node is a remote node that needs a line and appears nowhere in the file, not even on a
// malformed line.
func (f nodeHostsFile) lacksNode(node platform.Node) bool {
	name := strings.ToLower(node.Name)
	return len(f.linesByName[name]) == 0 && len(f.malformedByName[name]) == 0 && !f.isOwningNode(name) && f.needsLine(node)
}

// findMissingNodes returns the nodes that are missing from at least one file.
func (fleet allHostsFiles) findMissingNodes(scope checks.Scope) missingNodes {
	missing := missingNodes{addressless: fleet.judgeAddresslessNodes(scope.Topology)}

	missingLines := 0
	for _, node := range scope.Topology.Nodes {
		if _, isAddressless := missing.addressless[node.Name]; isAddressless {
			continue
		}

		missingBefore := missingLines
		for _, file := range fleet.files {
			if file.lacksNode(node) {
				missingLines++
			}
		}
		if missingLines > missingBefore {
			missing.unlisted = append(missing.unlisted, node)
		}
	}

	missing.areTooManyToList = missingLines > maxListedMissingLines && !scope.EveryPass && !hasWaiverForSomeNodes(scope)
	return missing
}

// hasWaiverForSomeNodes reports whether a waiver of hosts.nodes names targets. It can match only findings that are listed.
func hasWaiverForSomeNodes(scope checks.Scope) bool {
	return slices.ContainsFunc(checks.Waivers.Value(scope), func(waiver checks.Waiver) bool {
		return waiver.Check == nodeEntriesCheck.ID && waiver.Target != ""
	})
}

// judgeMissingNodes returns one summary finding for a file that lacks several nodes, or false if it lacks at most one.
// Discovered nodes get no summary, because each of them may be retired.
func (f nodeHostsFile) judgeMissingNodes(inAnyFile missingNodes) (checks.Finding, bool) {
	missing := xslices.Filter(inAnyFile.unlisted, f.lacksNode)
	if len(missing) < 2 || f.scope.Topology.Discovery != nil {
		return checks.Finding{}, false
	}

	names := xslices.Map(missing, func(node platform.Node) string { return node.Name })
	finding := nodeEntriesCheck.Fail(f, checks.ServiceTarget(hostsPath, f.Vantage),
		"%s on %s has no entries for %d other nodes", hostsPath, f.Vantage, len(names)).
		Got("no line for %s", formatList(names)).
		Want("a line for each node").
		WithRemedy(f.unlessRisky(f.addNodes(missing...)).advice)
	if slices.ContainsFunc(missing, f.isAddressGuessed) {
		finding = finding.WithEvidence("address", guessedAddressNote)
	}
	if !inAnyFile.areTooManyToList {
		return finding.AsGroup(), true
	}

	// The summary has no members, so it takes their place as a cause and as a consequence.
	finding = finding.WithAliases(xslices.Map(names, nodeEntriesCheck.Ref)...)
	return f.withSyntaxCauses(finding, names[0]), true
}

// judgeAddresslessNodes returns one finding, keyed by node name, for each inventory node whose address is neither in
// the inventory nor in any /etc/hosts. Such a node has probably been removed from the platform.
func (fleet allHostsFiles) judgeAddresslessNodes(topology platform.Topology) map[string]checks.Finding {
	findings := map[string]checks.Finding{}
	if len(fleet.files) < 2 || topology.Discovery != nil {
		return findings
	}

	for _, node := range topology.Nodes {
		_, wasProbed := fleet.interfaceAddresses[strings.ToLower(node.Name)]
		listsNode := func(file nodeHostsFile) bool { return len(file.lookup(node.Name)) > 0 }
		if wasProbed || node.Address.IsValid() || slices.ContainsFunc(fleet.files, listsNode) {
			continue
		}

		remedy := fleet.spellingAdvice(node.Name).Then(checks.Fixf("If the node no longer exists, remove it from the inventory. " +
			"Otherwise add it to DNS and to /etc/hosts on each node."))
		findings[node.Name] = nodeEntriesCheck.Fail(checks.Combine(fleet.files...), node.Name,
			"%s is in the inventory, but no node has an address for it", node.Name).
			Got("no line in %s on %s", hostsPath, checks.CountOf(len(fleet.files), "node")).
			Want("an entry in /etc/hosts on each node, and a DNS record").
			WithRemedy(remedy).
			AsGroup()
	}
	return findings
}

// spellingAdvice returns the advice for a name that may be a typo. It suggests a similar name from /etc/hosts, unless the two
// differ only in their numbers, as those of two nodes often do.
func (fleet allHostsFiles) spellingAdvice(name string) checks.Remedy {
	withoutDigits := func(text string) string { return strings.Join(strings.FieldsFunc(text, unicode.IsDigit), "") }

	similar := platform.NearestWord(name, slices.Sorted(maps.Keys(fleet.files[0].linesByName)))
	// A long common domain makes any two names look alike.
	isClose := platform.NearestWord(platform.ShortHostname(name), []string{platform.ShortHostname(similar)}) != ""
	if !isClose || !platform.IsValidFQDN(similar) || strings.EqualFold(withoutDigits(similar), withoutDigits(name)) {
		return checks.Fixf("Check how the name is spelled.")
	}
	return checks.Fixf("If the name is a misspelling of %s, correct it.", similar)
}
