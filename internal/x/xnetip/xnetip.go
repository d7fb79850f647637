// Package xnetip has helpers for IP addresses that package net/netip lacks.
package xnetip

import "net/netip"

// carrierNATNetwork is the shared address space of RFC 6598, which the Internet does not route.
var carrierNATNetwork = netip.MustParsePrefix("100.64.0.0/10")

// IsPublic reports whether the address can be reached from the Internet.
func IsPublic(address netip.Addr) bool {
	return address.IsGlobalUnicast() && !address.IsPrivate() && !carrierNATNetwork.Contains(address)
}
