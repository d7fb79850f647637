package machine

import (
	"net/netip"
	"testing"

	"github.com/stretchr/testify/require"
)

// arpSample is an ARP table as Linux prints it. The second entry is incomplete.
const arpSample = `IP address       HW type     Flags       HW address            Mask     Device
10.99.8.5        0x1         0x2         02:00:00:00:00:99     *        eth0
10.99.8.3        0x1         0x0         00:00:00:00:00:00     *        eth0
`

func TestParseARP(t *testing.T) {
	require.Equal(t, map[netip.Addr]string{netip.MustParseAddr("10.99.8.5"): "02:00:00:00:00:99"}, parseARP(arpSample))
}

func FuzzParseARP(f *testing.F) {
	f.Add(arpSample)
	f.Fuzz(func(_ *testing.T, table string) { parseARP(table) })
}
