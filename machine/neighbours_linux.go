package machine

import (
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"
)

// Neighbours makes it a [checks.Neighbouring]. Any user may read the kernel's table.
func (Net) Neighbours() (own []string, others map[netip.Addr]string, err error) {
	interfaces, err := net.Interfaces()
	if err != nil {
		return nil, nil, err
	}
	for _, i := range interfaces {
		if len(i.HardwareAddr) > 0 {
			own = append(own, i.HardwareAddr.String())
		}
	}
	table, err := os.ReadFile("/proc/net/arp")
	return own, parseARP(string(table)), err
}

// parseARP reads the entries that are complete: proc_net(5).
func parseARP(table string) map[netip.Addr]string {
	const complete = 0x2 // ATF_COM
	out := map[netip.Addr]string{}
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if len(fields) != 6 {
			continue
		}
		address, err := netip.ParseAddr(fields[0])
		if flags, _ := strconv.ParseUint(fields[2], 0, 32); err == nil && flags&complete != 0 {
			out[address] = fields[3]
		}
	}
	return out
}
