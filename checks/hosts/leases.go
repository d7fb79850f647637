package hosts

// This file finds the addresses that come from DHCP, and mentions them in the remedies that write them into /etc/hosts.

import (
	"context"
	"encoding/json"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// readLeasedAddresses returns the IPv4 addresses that the kernel does not mark as permanent. DHCP clients give an address
// the lifetime of its lease. Errors are ignored, because the result only adds a sentence to a remedy.
func readLeasedAddresses(ctx context.Context, host checks.Host) []netip.Addr {
	if host.Run == nil {
		return nil
	}

	output, _ := host.Run(ctx, "ip", "-j", "-4", "address")
	var links []struct {
		Addresses []struct {
			Local     netip.Addr `json:"local"`
			IsDynamic bool       `json:"dynamic"`
		} `json:"addr_info"`
	}
	if json.Unmarshal([]byte(output), &links) != nil {
		return nil
	}

	var leased []netip.Addr
	for _, link := range links {
		for _, address := range link.Addresses {
			if address.IsDynamic {
				leased = append(leased, address.Local)
			}
		}
	}
	return leased
}

// mentionLeases adds a sentence to each remedy that writes an address from DHCP, and returns findings.
func (fleet allHostsFiles) mentionLeases(findings []checks.Finding) []checks.Finding {
	for i, finding := range findings {
		var advice checks.Remedy
		switch leased := fleet.leasedAddressesIn(finding.Remedy); len(leased) {
		case 0:
			continue
		case 1:
			advice = checks.Fixf("The address %s comes from DHCP. Unless it is reserved for its machine, reserve it or "+
				"make it static, because /etc/hosts does not follow a change.", leased[0])
		default:
			advice = checks.Fixf("The addresses %s come from DHCP. Unless they are reserved for their machines, reserve "+
				"them or make them static, because /etc/hosts does not follow a change.", formatList(leased))
		}
		findings[i] = finding.WithRemedy(finding.Remedy.Then(advice))
	}
	return findings
}

// leasedAddressesIn returns the addresses from DHCP that a remedy writes, sorted.
func (fleet allHostsFiles) leasedAddressesIn(remedy checks.Remedy) []netip.Addr {
	var leased []netip.Addr
	for _, step := range remedy {
		if step.Automation == nil {
			continue
		}
		for _, written := range step.Automation.Addresses {
			if slices.Contains(fleet.leasedAddresses[strings.ToLower(written.Node)], written.Address) {
				leased = append(leased, written.Address)
			}
		}
	}

	slices.SortFunc(leased, netip.Addr.Compare)
	return slices.Compact(leased)
}
