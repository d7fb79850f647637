package machine

import (
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"
)

// arpFlagComplete marks an entry of the ARP table whose MAC address is known (ATF_COM).
const arpFlagComplete = 0x2

// Neighbours implements [checks.NeighbourTable]. It returns this machine's MAC addresses, and the MAC address of each
// neighbour in the kernel's ARP table. Any user may read that table.
func (Net) Neighbours() (localMACs []string, neighbourMACs map[netip.Addr]string, err error) {
	devices, err := net.Interfaces()
	if err != nil {
		return nil, nil, err
	}
	for _, device := range devices {
		if len(device.HardwareAddr) > 0 {
			localMACs = append(localMACs, device.HardwareAddr.String())
		}
	}

	table, err := os.ReadFile("/proc/net/arp")
	return localMACs, parseARP(string(table)), err
}

// parseARP returns the MAC address for each IP address among the complete entries of /proc/net/arp (proc_net(5)).
func parseARP(table string) map[netip.Addr]string {
	macByAddress := map[netip.Addr]string{}
	for line := range strings.Lines(table) {
		// The columns are: IP address, hardware type, flags, MAC address, mask, device.
		fields := strings.Fields(line)
		if len(fields) != 6 {
			continue
		}

		address, err := netip.ParseAddr(fields[0])
		flags, _ := strconv.ParseUint(fields[2], 0, 32)
		if err == nil && flags&arpFlagComplete != 0 {
			macByAddress[address] = fields[3]
		}
	}
	return macByAddress
}
