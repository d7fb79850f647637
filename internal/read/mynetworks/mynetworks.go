// Package mynetworks reads the Postfix parameter that says which clients may relay mail.
package mynetworks

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/x/xslices"
)

// A List holds the entries of mynetworks.
type List []string

// Read returns the expanded entries of the local MTA.
func Read(ctx context.Context, host checks.Host) (List, error) {
	parameters, err := carbonio.PostfixParameters(ctx, host, "mynetworks")
	return strings.Fields(strings.ReplaceAll(parameters["mynetworks"], ",", " ")), err
}

// Includes reports whether the client is in mynetworks. The first entry that matches decides, and "!" makes an
// entry an exclusion; see postconf(5). It returns Unknown if the answer depends on a file or a lookup table.
func (l List) Includes(client netip.Addr) cluster.Tristate {
	trusted := cluster.No
	for _, entry := range l {
		pattern, isExclusion := strings.CutPrefix(entry, "!")
		network, ok := ParseEntry(pattern)
		switch {
		case !ok, isExclusion && HasHostBits(entry):
			trusted = cluster.Unknown
		case network.Contains(client) && isExclusion:
			return trusted
		case network.Contains(client):
			return cluster.Yes
		}
	}
	return trusted
}

// bracketRemover is built once, because mynetworks is matched against the client of every message in the mail log.
var bracketRemover = strings.NewReplacer("[", "", "]", "")

// ParseEntry returns the network in an entry such as "10.0.0.0/8", "[::1]/128" or "127.0.0.1".
func ParseEntry(entry string) (netip.Prefix, bool) {
	entry = bracketRemover.Replace(entry)
	if !strings.Contains(entry, "/") {
		address, err := netip.ParseAddr(entry)
		return netip.PrefixFrom(address, address.BitLen()), err == nil
	}

	network, err := netip.ParsePrefix(entry)
	return network, err == nil
}

// HasHostBits reports whether an entry of mynetworks is an address with a mask, such as 10.0.0.11/28.
// Postfix treats it as a lookup error, and replies with 451 to every client that no earlier entry matches.
func HasHostBits(entry string) bool {
	network, ok := ParseEntry(strings.TrimLeft(entry, "!"))
	return ok && network != network.Masked()
}

// ListOwnAddresses returns the addresses under which other machines may reach this one, with IPv4 first.
func ListOwnAddresses(host checks.Host) ([]netip.Addr, error) {
	interfaces, err := host.Machine.Interfaces()

	var addresses []netip.Addr
	for _, link := range interfaces {
		addresses = append(addresses, xslices.Map(link.Addresses, netip.Prefix.Addr)...)
	}

	addresses = xslices.Filter(addresses, netip.Addr.IsGlobalUnicast)
	slices.SortStableFunc(addresses, func(a, b netip.Addr) int { return a.BitLen() - b.BitLen() })
	return addresses, err
}
