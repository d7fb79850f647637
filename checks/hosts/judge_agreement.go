package hosts

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// judgeAgreement returns one finding per node, which states whether all /etc/hosts files give that node the same
// address.
func (fleet allHostsFiles) judgeAgreement(topology platform.Topology) []checks.Finding {
	switch len(fleet.files) + len(fleet.unreadableOn) {
	case 0:
		return nil
	case 1:
		return []checks.Finding{
			crossNodeAgreementCheck.Skip(checks.Unobserved(""), hostsPath,
				"only one node's /etc/hosts was read, so there is nothing to compare"),
		}
	}

	var findings []checks.Finding
	basis := checks.Combine(fleet.files...).PlatformWide()
	for _, node := range topology.Nodes {
		vantagesByAddress := map[netip.Addr][]string{}
		for _, file := range fleet.files {
			// Lines with a loopback address are not compared, because the checks hosts.self and hosts.nodes report
			// them for each file.
			if lines := xslices.Filter(file.lookup(node.Name), isNonLoopbackIPv4Line); len(lines) > 0 {
				vantagesByAddress[lines[0].Address] = append(vantagesByAddress[lines[0].Address], file.Vantage)
			}
		}
		findings = append(findings, fleet.judgeAgreementOnNode(basis, node, vantagesByAddress))
	}
	return findings
}

// judgeAgreementOnNode judges the addresses that the /etc/hosts files give one node. vantagesByAddress maps each such
// address to the nodes whose file contains it.
func (fleet allHostsFiles) judgeAgreementOnNode(
	basis checks.Provenance, node platform.Node, vantagesByAddress map[netip.Addr][]string,
) checks.Finding {
	addresses := slices.SortedStableFunc(maps.Keys(vantagesByAddress), netip.Addr.Compare)

	switch {
	case len(addresses) > 1:
		evidence := xslices.Map(addresses, func(address netip.Addr) string {
			return fmt.Sprintf("%s on %s", address, formatList(vantagesByAddress[address]))
		})
		finding := crossNodeAgreementCheck.Fail(basis, node.Name,
			"the nodes disagree on the address of %s in /etc/hosts (%s)", node.Name, formatList(addresses)).
			Got("%s", multiline.Join(evidence))

		var remedy checks.Remedy
		for _, file := range fleet.files {
			remedy = append(remedy, file.adviseOnDisputedAddress(node)...)
		}
		if len(remedy) > 0 {
			actual := fleet.interfaceAddresses[strings.ToLower(node.Name)]
			return finding.Want("%s", formatList(xslices.Filter(actual, netip.Addr.IsGlobalUnicast))).WithRemedy(remedy)
		}
		showAddresses := checks.Fixf("Find out the node's correct address, and update /etc/hosts on the nodes that "+
			"list a different address.").
			InspectOn(node.Name, "ip -br -4 address")
		return finding.Want("the same address on every node").WithRemedy(showAddresses)

	case len(fleet.unreadableOn) > 0:
		return crossNodeAgreementCheck.Unknown(basis, node.Name,
			"the checked nodes agree on the address of %s, but /etc/hosts on %s could not be read",
			node.Name, listInSentence(fleet.unreadableOn))

	case len(addresses) == 0:
		return crossNodeAgreementCheck.Skip(basis, node.Name, "%s is not listed in %s on any node", node.Name, hostsPath)
	}
	return crossNodeAgreementCheck.Pass(basis, node.Name,
		"the /etc/hosts entries for %s agree on %s (%s checked)",
		node.Name, addresses[0], checks.CountOf(len(vantagesByAddress[addresses[0]]), "node"))
}

// adviseOnDisputedAddress returns the advice for this file, or nil unless it gives the node an address that is known to
// be wrong.
func (f nodeHostsFile) adviseOnDisputedAddress(node platform.Node) checks.Remedy {
	c, _ := f.correctDisputedAddress(node)
	return forNode(f.unlessRisky(c).advice, f.Vantage)
}

// forNode returns the steps labelled with a node, even those that are advice and not commands.
func forNode(steps checks.Remedy, node string) checks.Remedy {
	return xslices.Map(steps, func(step checks.Step) checks.Step {
		step.Node = node
		step.Here = false
		return step
	})
}
