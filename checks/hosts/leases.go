package hosts

// This file finds the addresses that come from DHCP, and mentions them in the fixes that write them into /etc/hosts.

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

// leaseAdvice returns a sentence about those of the written addresses that come from DHCP, or nil if none does.
func (fleet allHostsFiles) leaseAdvice(written []checks.NodeAddress) checks.Remedy {
	var leased []netip.Addr
	for _, address := range written {
		if slices.Contains(fleet.leasedAddresses[strings.ToLower(address.Node)], address.Address) {
			leased = append(leased, address.Address)
		}
	}
	slices.SortFunc(leased, netip.Addr.Compare)

	switch leased = slices.Compact(leased); len(leased) {
	case 0:
		return nil
	case 1:
		return checks.Fixf("The address %s comes from DHCP. Unless it is reserved for its machine, reserve it or "+
			"make it static, because /etc/hosts does not follow a change.", leased[0])
	}
	return checks.Fixf("The addresses %s come from DHCP. Unless they are reserved for their machines, reserve "+
		"them or make them static, because /etc/hosts does not follow a change.", formatList(leased))
}
