package platform

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParseHosts(t *testing.T) {
	text := "\ufeff# a comment\r\n" +
		"127.0.0.1\tlocalhost # loopback\r\n" +
		"\n" +
		"core.example.com 10.176.134.101 core\n" +
		"  172.16.0.10 srv1.example.com srv1\n" +
		"10.0.0.300 srv2.example.com\n" +
		"010.0.0.3 srv3.example.com\n" +
		"10.0.0.4\n" +
		"10.0.0.5 10.0.0.6 srv5.example.com\n" +
		"10.0.0.7\u00a0srv7.example.com\n" +
		"fe80::1%eth0 srv8.example.com my_host\n" +
		"10.0.0.9 srv9.example.com.\n" +
		"alone\n"

	addr := netip.MustParseAddr
	require.Equal(t, []HostsLine{
		{
			Line:    2,
			Raw:     "127.0.0.1\tlocalhost # loopback",
			Address: addr("127.0.0.1"),
			Names:   []string{"localhost"},
			Problem: "",
		},
		{
			Line:    4,
			Raw:     "core.example.com 10.176.134.101 core",
			Address: addr("10.176.134.101"),
			Names:   []string{"core.example.com", "core"},
			Problem: HostsProblemReversed,
		},
		{
			Line:    5,
			Raw:     "  172.16.0.10 srv1.example.com srv1",
			Address: addr("172.16.0.10"),
			Names:   []string{"srv1.example.com", "srv1"},
			Problem: "",
		},
		{
			Line:    6,
			Raw:     "10.0.0.300 srv2.example.com",
			Address: netip.Addr{},
			Names:   []string{"10.0.0.300", "srv2.example.com"},
			Problem: HostsProblemNotAddress,
		},
		{
			Line:    7,
			Raw:     "010.0.0.3 srv3.example.com",
			Address: netip.Addr{},
			Names:   []string{"010.0.0.3", "srv3.example.com"},
			Problem: HostsProblemNotAddress,
		},
		{Line: 8, Raw: "10.0.0.4", Address: addr("10.0.0.4"), Names: []string{}, Problem: HostsProblemNoName},
		{
			Line:    9,
			Raw:     "10.0.0.5 10.0.0.6 srv5.example.com",
			Address: addr("10.0.0.5"),
			Names:   []string{"10.0.0.6", "srv5.example.com"},
			Problem: HostsProblemBadName,
		},
		{
			Line:    10,
			Raw:     "10.0.0.7\u00a0srv7.example.com",
			Address: netip.Addr{},
			Names:   []string{"10.0.0.7\u00a0srv7.example.com"},
			Problem: HostsProblemNotAddress,
		},
		{
			Line:    11,
			Raw:     "fe80::1%eth0 srv8.example.com my_host",
			Address: addr("fe80::1%eth0"),
			Names:   []string{"srv8.example.com", "my_host"},
			Problem: "",
		},
		{
			Line:    12,
			Raw:     "10.0.0.9 srv9.example.com.",
			Address: addr("10.0.0.9"),
			Names:   []string{"srv9.example.com."},
			Problem: HostsProblemBadName,
		},
		{Line: 13, Raw: "alone", Address: netip.Addr{}, Names: []string{"alone"}, Problem: HostsProblemNotAddress},
	}, ParseHosts(text))
}

func TestAddressesByHostName(t *testing.T) {
	got := AddressesByHostName(ParseHosts(
		"10.0.0.1 A.example.com a\n10.0.0.2 a.EXAMPLE.com\n10.0.0.1 a\nb.example.com 10.0.0.3\n",
	))
	a, b := netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.0.2")
	require.Equal(t, map[string][]netip.Addr{"a.example.com": {a, b}, "a": {a}}, got)
}

func TestValidFQDN(t *testing.T) {
	for _, good := range []string{
		"a.b", "mbox1.example.com", "A-1.EXAMPLE.com", "xn--bcher-kva.example", strings.Repeat("a", 63) + ".com",
	} {
		require.True(t, IsValidFQDN(good), good)
	}

	for _, bad := range []string{
		"", "a", "10.0.0.1", "::1", "a..b", ".a.b", "a.b.", "-a.b", "a-.b", "a_b.c", "a b.c", "é.example.com",
		"a.123", strings.Repeat("a", 64) + ".com", strings.Repeat("a.", 127) + "com",
	} {
		require.False(t, IsValidFQDN(bad), bad)
	}
}

func FuzzParseHosts(f *testing.F) {
	f.Add("127.0.0.1 localhost\ncore.example.com 10.0.0.1\n10.0.0.1\n# c\r\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, l := range ParseHosts(text) {
			require.NotEmpty(t, strings.TrimSpace(l.Raw))
			require.True(t,
				l.IsUsedByResolver() == (l.Address.IsValid() && len(l.Names) > 0 && l.Problem != HostsProblemReversed),
				"%+v", l)
		}

		AddressesByHostName(ParseHosts(text))
	})
}

func TestParseHostsFindsTheAddressAfterAliases(t *testing.T) {
	lines := ParseHosts("core.example.com core mail 10.0.0.1\ncore.example.com moved to 10.0.0.1\n")

	require.Equal(t, HostsProblemReversed, lines[0].Problem)
	require.Equal(t, netip.MustParseAddr("10.0.0.1"), lines[0].Address)
	require.Equal(t, []string{"core.example.com", "core", "mail"}, lines[0].Names)
	require.Equal(t, HostsProblemNotAddress, lines[1].Problem)
}
