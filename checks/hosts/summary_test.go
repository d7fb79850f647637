package hosts

import (
	"net/netip"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTheRangeOfAddressesLeavesOutLoopback(t *testing.T) {
	var entries []ownEntry
	for _, address := range []string{"10.0.0.10", "127.0.1.1", "10.0.0.9"} {
		entries = append(entries, ownEntry{address: netip.MustParseAddr(address)})
	}

	assert.Equal(t, "addresses 10.0.0.9 to 10.0.0.10", describeAddressRange(entries))
	assert.Empty(t, describeAddressRange(entries[:2]))
}
