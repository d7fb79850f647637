package hosts

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A hostsIndex is a parsed hosts file. Nodes whose files are identical share one.
type hostsIndex struct {
	nodeNameIndex
	lines []platform.HostsLine
	// linesByName maps a lower-case name to the lines on which the system finds it.
	linesByName map[string][]platform.HostsLine
	// malformedByName maps a normalized name to the malformed lines on which it appears.
	malformedByName map[string][]platform.HostsLine
	// reversedByAddress maps an address to the lines on which it stands after the name.
	reversedByAddress map[netip.Addr][]platform.HostsLine
	// firstLineByAddress maps an address to the first line on which the system finds it.
	firstLineByAddress map[netip.Addr]platform.HostsLine
	// hasNoDuplicates is set once the file has been found free of duplicate names and addresses, so that the identical
	// files of other nodes are not searched again.
	hasNoDuplicates bool
}

// A nodeNameIndex holds the names of the platform's nodes. All hosts files share one.
type nodeNameIndex struct {
	// nodeNames maps the lower-case name of each platform node to its name in the topology.
	nodeNames map[string]string
	// nodesPerShortName counts the nodes that have each lower-case short name.
	nodesPerShortName map[string]int
}

func newNodeNameIndex(topology platform.Topology) nodeNameIndex {
	index := nodeNameIndex{nodeNames: map[string]string{}, nodesPerShortName: map[string]int{}}
	for _, node := range topology.Nodes {
		index.nodeNames[strings.ToLower(node.Name)] = node.Name
		index.nodesPerShortName[strings.ToLower(platform.ShortHostname(node.Name))]++
	}
	return index
}

func newHostsIndex(content string, names nodeNameIndex) *hostsIndex {
	index := &hostsIndex{
		nodeNameIndex:      names,
		lines:              platform.ParseHosts(content),
		linesByName:        map[string][]platform.HostsLine{},
		malformedByName:    map[string][]platform.HostsLine{},
		reversedByAddress:  map[netip.Addr][]platform.HostsLine{},
		firstLineByAddress: map[netip.Addr]platform.HostsLine{},
	}

	for _, line := range index.lines {
		if line.IsUsedByResolver() {
			addLineByName(index.linesByName, line, strings.ToLower)
			if _, found := index.firstLineByAddress[line.Address]; !found {
				index.firstLineByAddress[line.Address] = line
			}
		}
		if line.Problem == platform.HostsProblemReversed {
			index.reversedByAddress[line.Address] = append(index.reversedByAddress[line.Address], line)
		}
		if line.Problem != "" {
			line.Names = visibleFields(line)
			addLineByName(index.malformedByName, line, normalizeName)
		}
	}
	return index
}

// addLineByName adds line to byName once under each of the line's names. toKey turns a name into a map key.
func addLineByName(byName map[string][]platform.HostsLine, line platform.HostsLine, toKey func(string) string) {
	for _, name := range line.Names {
		key := toKey(name)
		if lines := byName[key]; len(lines) == 0 || lines[len(lines)-1].Line != line.Line {
			byName[key] = append(lines, line)
		}
	}
}

// lookup returns the lines on which the system finds name.
func (x *hostsIndex) lookup(name string) []platform.HostsLine {
	return x.linesByName[strings.ToLower(name)]
}

// isNodeName reports whether name, apart from case and trailing punctuation, is the name of a platform node.
func (x *hostsIndex) isNodeName(name string) bool { return x.nodeNames[normalizeName(name)] != "" }

// normalizeName returns name in lower case and without trailing dots, commas or semicolons.
func normalizeName(name string) string { return strings.ToLower(strings.TrimRight(name, ".,;")) }

// isLocalhostName reports whether name is localhost, with or without a domain.
func isLocalhostName(name string) bool {
	return strings.EqualFold(platform.ShortHostname(name), "localhost")
}

func isIPv4Line(line platform.HostsLine) bool { return line.Address.Is4() }

func isLoopbackLine(line platform.HostsLine) bool { return line.Address.IsLoopback() }

func isNonLoopbackIPv4Line(line platform.HostsLine) bool {
	return isIPv4Line(line) && !isLoopbackLine(line)
}

// lineHasName reports whether name is on the line, ignoring case.
func lineHasName(line platform.HostsLine, name string) bool {
	return slices.ContainsFunc(line.Names, func(n string) bool { return strings.EqualFold(n, name) })
}

// otherNamesOnLine returns the names on the line other than fullName and its short form, ignoring case.
func otherNamesOnLine(line platform.HostsLine, fullName string) []string {
	return xslices.Filter(line.Names, func(name string) bool {
		return !strings.EqualFold(name, fullName) && !strings.EqualFold(name, platform.ShortHostname(fullName))
	})
}
