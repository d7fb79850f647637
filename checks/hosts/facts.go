package hosts

import (
	"net/netip"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// addFacts adds each machine's names and addresses to facts, and the addresses that the /etc/hosts files give the nodes.
func addFacts(scope checks.Scope, observations checks.Observations, facts checks.Facts) {
	for result := range hostIdentityProbe.Results(observations) {
		if machine, ok := result.Data(); ok {
			node := facts.About(result.Vantage)
			node.Hostname = machine.Hostname
			node.StaticHostname = machine.StaticHostname
			node.Interfaces = machine.Addresses
		}
	}

	copiesByText := map[string]int{} // Most nodes have the same file, which is then parsed only once.
	textByNode := map[string]string{}
	for result := range hostsFileProbe.Results(observations) {
		file, _ := result.Data()
		copiesByText[file.Text]++
		textByNode[strings.ToLower(result.Vantage)] = file.Text
	}

	linesByText := map[string][]platform.HostsLine{}
	for content, copies := range copiesByText {
		linesByText[content] = platform.ParseHosts(content)
		addresses := platform.AddressesByHostName(linesByText[content])
		for _, node := range scope.Topology.Nodes {
			for _, address := range addresses[strings.ToLower(node.Name)] {
				facts.About(node.Name).InHostsFiles[address] += copies
			}
		}
	}

	addReverseNames(scope.Topology, facts, linesByText, textByNode)
}

// addReverseNames adds the names under which the /etc/hosts files know the machines of the nodes that none of them
// lists. These are the first names on the lines with a machine's addresses, and on its own line for its host name.
func addReverseNames(
	topology platform.Topology, facts checks.Facts, linesByText map[string][]platform.HostsLine, textByNode map[string]string,
) {
	namesByAddress := map[netip.Addr][]string{}
	for _, lines := range linesByText {
		for _, line := range xslices.Filter(lines, platform.HostsLine.IsUsedByResolver) {
			namesByAddress[line.Address] = append(namesByAddress[line.Address], strings.ToLower(line.Names[0]))
		}
	}

	for _, node := range topology.Nodes {
		machine := facts.About(node.Name)
		if len(machine.InHostsFiles) > 0 {
			continue
		}

		for _, address := range machine.Interfaces {
			machine.ReverseNames = append(machine.ReverseNames, namesByAddress[address]...)
		}
		for _, line := range linesByText[textByNode[strings.ToLower(node.Name)]] {
			if line.IsUsedByResolver() && lineHasName(line, machine.Hostname) {
				machine.ReverseNames = append(machine.ReverseNames, strings.ToLower(line.Names[0]))
			}
		}
	}
}
