package path

import (
	"net/netip"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// fragmentationNeededSample is a little-endian struct sock_extended_err (errno, origin, type, code, padding, info,
// data), followed by the router's sockaddr_in.
var fragmentationNeededSample = []byte{
	90, 0, 0, 0, unix.SO_EE_ORIGIN_ICMP, 3, 4, 0, 0x78, 0x05, 0, 0, 0, 0, 0, 0,
	2, 0, 0, 0, 10, 76, 2, 1, 0, 0, 0, 0, 0, 0, 0, 0,
}

func FuzzParse(f *testing.F) {
	f.Add(fragmentationNeededSample)
	f.Add(fragmentationNeededSample[:16])
	f.Add(fragmentationNeededSample[:3])
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, b []byte) {
		var a ICMPMessage
		a.parseExtendedError(b)
		require.NotEmpty(t, a.Reason())

		if a.MTU != 0 {
			require.Equal(t, byte(icmpCodeFragmentationNeeded), a.Code)
		}
	})
}

func TestParse(t *testing.T) {
	var a ICMPMessage
	a.parseExtendedError(fragmentationNeededSample)
	require.Equal(t, ICMPMessage{From: netip.MustParseAddr("10.76.2.1"), Type: 3, Code: 4, MTU: 1400}, a)
	a = ICMPMessage{}
	a.parseExtendedError(fragmentationNeededSample[:20])
	require.Equal(t, ICMPMessage{Type: 3, Code: 4, MTU: 1400}, a, "without the router's address")

	a = ICMPMessage{}
	a.parseExtendedError(fragmentationNeededSample[:15])
	require.Zero(t, a)
}

func TestRoundTrip(t *testing.T) {
	sent := time.Now().Add(-time.Second)
	require.Equal(t, 10*time.Millisecond, roundTripTime(sent, sent.Round(0).Add(10*time.Millisecond)), "not when it was read")
	for name, at := range map[string]time.Time{
		"no time stamp": {}, "a clock set back": sent.Add(-time.Hour), "a clock set forward": sent.Add(time.Hour),
	} {
		require.InDelta(t, time.Second, roundTripTime(sent, at), float64(10*time.Second), name)
		require.GreaterOrEqual(t, roundTripTime(sent, at), time.Second, name)
	}
}

// A received ICMP message carries the kernel's time of arrival.
func TestTimeStamps(t *testing.T) {
	localhost := netip.MustParseAddr("127.0.0.1")
	s, err := openProbeSocket(t.Context(), localhost, false)
	require.NoError(t, err)
	defer s.close()
	before := time.Now()
	require.NoError(t, s.send(firstProbePort, 1, traceProbeBytes))

	a, err := s.receive(time.Now().Add(time.Hour))
	require.NoError(t, err)
	require.WithinRange(t, a.At, before.Round(0), time.Now().Round(0))
}
