package xnetip

import (
	"encoding/binary"
	"net/netip"
	"strconv"
	"strings"
)

// ParseDefaultRoute returns the first default route in the content of /proc/net/route, which has the lowest metric.
// Both results are zero if there is none. A route on a point-to-point link has no gateway.
func ParseDefaultRoute(table string) (gateway netip.Addr, interfaceName string) {
	const zeroAddress = "00000000"

	for line := range strings.Lines(table) {
		// The columns are: interface, destination, gateway, flags, references, use, metric, mask, and three more.
		fields := strings.Fields(line)
		if len(fields) < 8 || fields[1] != zeroAddress || fields[7] != zeroAddress {
			continue
		}

		if number, err := strconv.ParseUint(fields[2], 16, 32); err == nil && number != 0 {
			gateway, _ = netip.AddrFromSlice(binary.NativeEndian.AppendUint32(nil, uint32(number)))
		}
		return gateway, fields[0]
	}
	return netip.Addr{}, ""
}
