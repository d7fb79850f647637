package hosts

import (
	"strings"

	"carbonio-check/checks"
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
	for result := range hostsFileProbe.Results(observations) {
		file, _ := result.Data()
		copiesByText[file.Text]++
	}

	for content, copies := range copiesByText {
		addresses := platform.AddressesByHostName(platform.ParseHosts(content))
		for _, node := range scope.Topology.Nodes {
			for _, address := range addresses[strings.ToLower(node.Name)] {
				facts.About(node.Name).InHostsFiles[address] += copies
			}
		}
	}
}
