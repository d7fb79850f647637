package identity

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A statements value holds what each source states about mbox1.example.com. Lists are separated by spaces.
type statements struct {
	variables, hostname, static, interfaces string
	// dns is "-" if DNS has no record, and empty if it was not queried.
	dns, ptr string
	// hostsFiles has one address for each file that lists the node.
	hostsFiles string
}

func parseAddresses(list string) []netip.Addr {
	return xslices.Map(strings.Fields(strings.TrimPrefix(list, "-")), netip.MustParseAddr)
}

// resolveMbox1 returns the identity of mbox1.example.com, on a platform whose other node is mta1.example.com at 10.0.0.3.
func resolveMbox1(t *testing.T, s statements, fromResolver string) checks.Identity {
	t.Helper()
	inventory, err := platform.ParseInventory("inventory",
		strings.NewReader("[mtaServers]\nmta1.example.com\n[applicationServers]\nmbox1.example.com "+s.variables+"\n"))
	require.NoError(t, err)

	topology := inventory.Topology().ResolveAddresses(nil, func(name string) ([]netip.Addr, error) {
		if name == "mta1.example.com" {
			return parseAddresses("10.0.0.3"), nil
		}
		return parseAddresses(fromResolver), nil
	})

	facts := checks.Facts{}
	node := facts.About("mbox1.example.com")
	node.Hostname = s.hostname
	node.StaticHostname = s.static
	node.Interfaces = parseAddresses(s.interfaces)
	node.WasLookedUp = s.dns != ""
	node.InDNS = parseAddresses(s.dns)
	node.ReverseNames = strings.Fields(s.ptr)
	for _, address := range parseAddresses(s.hostsFiles) {
		node.InHostsFiles[address]++
	}
	return Resolve(topology, facts)["mbox1.example.com"]
}

func describeAddress(identity checks.Identity) string {
	switch {
	case !identity.Address.IsValid():
		return "none"
	case !identity.IsConfirmed:
		return identity.Address.String() + " unconfirmed"
	}
	return identity.Address.String()
}

func TestAddress(t *testing.T) {
	const login = "ansible_host=10.0.0.2"

	tests := map[string]struct {
		statements
		want string
	}{
		"DNS picks an interface":      {statements{interfaces: "172.17.0.1 203.0.113.2", dns: "203.0.113.2"}, "203.0.113.2"},
		"other files pick one":        {statements{interfaces: "10.0.0.2 10.8.0.2", hostsFiles: "10.0.0.2"}, "10.0.0.2"},
		"nothing picks one":           {statements{interfaces: "172.17.0.1 203.0.113.2", dns: "-"}, "none"},
		"ansible_host picks none":     {statements{variables: login, interfaces: "10.0.0.2 10.8.0.2"}, "none"},
		"one address":                 {statements{interfaces: "10.0.0.2 fe80::1"}, "10.0.0.2 unconfirmed"},
		"one address, the login's":    {statements{variables: login, interfaces: "10.0.0.2"}, "10.0.0.2"},
		"only ansible_host":           {statements{variables: login}, "none"},
		"not probed, in DNS":          {statements{dns: "10.0.0.2"}, "10.0.0.2"},
		"not probed, in dispute":      {statements{dns: "10.0.0.2", hostsFiles: "10.0.0.9"}, "none"},
		"a card may be down":          {statements{variables: login, interfaces: "10.0.0.2", hostsFiles: "10.8.0.2"}, "none"},
		"a typo in all files":         {statements{interfaces: "10.0.0.2", dns: "10.0.0.2", hostsFiles: "10.0.0.9 10.0.0.9"}, "10.0.0.2"},
		"a typo in one file of two":   {statements{interfaces: "10.0.0.2", hostsFiles: "10.0.0.2 10.0.0.9"}, "10.0.0.2"},
		"most files disagree":         {statements{interfaces: "10.0.0.2", hostsFiles: "10.0.0.2 10.0.0.9 10.0.0.9"}, "none"},
		"DNS and files name two":      {statements{interfaces: "10.0.0.2 10.8.0.2", dns: "10.0.0.2", hostsFiles: "10.8.0.2"}, "none"},
		"DNS disagrees with itself":   {statements{interfaces: "10.0.0.2", dns: "10.0.0.2 10.0.0.9"}, "10.0.0.2 unconfirmed"},
		"behind NAT":                  {statements{interfaces: "10.0.0.2", dns: "203.0.113.2"}, "10.0.0.2 unconfirmed"},
		"NAT, in one file":            {statements{interfaces: "10.0.0.2", dns: "203.0.113.2", hostsFiles: "10.0.0.2"}, "10.0.0.2 unconfirmed"},
		"NAT, in two files":           {statements{interfaces: "10.0.0.2", dns: "203.0.113.2", hostsFiles: "10.0.0.2 10.0.0.2"}, "10.0.0.2"},
		"a generic PTR record":        {statements{variables: login, interfaces: "10.0.0.2", dns: "-", ptr: "ip-2.hoster.net"}, "10.0.0.2"},
		"a stock name":                {statements{hostname: "ubuntu", interfaces: "10.0.0.2", dns: "10.0.0.2"}, "10.0.0.2"},
		"RHEL's stock name":           {statements{hostname: "localhost.localdomain", interfaces: "10.0.0.2"}, "10.0.0.2 unconfirmed"},
		"a router forwards the login": {statements{variables: "ansible_host=10.0.0.3 ansible_port=2202", dns: "10.0.0.2"}, "10.0.0.2"},
		"a login on a management network": {
			statements{variables: "ansible_host=10.8.0.2", interfaces: "10.0.0.2 10.8.0.2", dns: "10.0.0.2"}, "10.0.0.2",
		},
	}

	for name, test := range tests {
		identity := resolveMbox1(t, test.statements, "")
		assert.Empty(t, identity.Conflict, name)
		assert.Equal(t, test.want, describeAddress(identity), name)
	}
}

func TestConflicts(t *testing.T) {
	tests := map[string]statements{
		"the ansible_host of mbox1.example.com is 10.0.0.3, but that machine is mta1.example.com": {
			variables: "ansible_host=10.0.0.3",
		},
		"the ansible_host of mbox1.example.com is 10.8.0.3, but that machine is mta1.example.com": {
			variables: "ansible_host=10.8.0.3", hostname: "mta1", interfaces: "10.8.0.3",
		},
		"the ansible_host of mbox1.example.com is 10.0.0.9, but that machine is wiki.example.com": {
			variables: "ansible_host=10.0.0.9", hostname: "wiki.example.com", interfaces: "10.0.0.9", dns: "10.0.0.2",
		},
		"the ansible_host of mbox1.example.com is 10.0.0.9, but that machine does not have the node's DNS address 203.0.113.2": {
			variables: "ansible_host=10.0.0.9", hostname: "wiki", interfaces: "10.0.0.9", dns: "203.0.113.2",
		},
		"the machine checked as mbox1.example.com has the hostname mbox1.example.net": {
			variables: "ansible_host=10.0.0.2", hostname: "mbox1.example.net", interfaces: "10.0.0.2", dns: "-",
		},
		"the machine checked as mbox1.example.com has the hostname wiki.example.com": {
			hostname: "localhost", static: "wiki.example.com", interfaces: "10.0.0.2",
		},
		"the machine checked as mbox1.example.com has the address of mta1.example.com": {
			hostname: "mbox1.example.com", interfaces: "10.0.0.3",
		},
		"mbox1.example.com resolves to 10.0.0.2 in DNS, but the machine has 10.8.0.2": {
			variables: "ansible_host=10.8.0.2", hostname: "mbox1.example.com", interfaces: "10.8.0.2", dns: "10.0.0.2",
		},
		"mbox1.example.com is not in DNS, and the PTR record of its address is mbx1.example.com": {
			variables: "ansible_host=10.0.0.2", hostname: "mbx1", interfaces: "10.0.0.2", dns: "-", ptr: "mbx1.example.com",
			hostsFiles: "127.0.1.1",
		},
		"only the inventory uses the name mbox1.example.com, but the machine is named mbx1": {
			variables: "ansible_host=10.0.0.2", hostname: "mbx1", interfaces: "10.0.0.2", dns: "-",
		},
		"only the inventory uses the name mbox1.example.com, but the machine is named mbox1.example.net": {
			variables: "ansible_host=10.0.0.2", hostname: "mbox1", interfaces: "10.0.0.2", ptr: "mbox1.example.net",
		},
	}

	for conflict, statements := range tests {
		want := checks.Identity{
			Conflict:          conflict,
			MayBeOtherMachine: true,
			BlamesAnsibleHost: strings.HasPrefix(conflict, "the ansible_host"),
		}
		assert.Equal(t, want, resolveMbox1(t, statements, ""))
	}
}

func TestACloneWithItsOldNameIsStillTheRightMachine(t *testing.T) {
	identity := resolveMbox1(t, statements{hostname: "mta1.example.com", interfaces: "10.0.0.2", dns: "10.0.0.2"}, "")

	assert.NotEmpty(t, identity.Conflict)
	assert.False(t, identity.MayBeOtherMachine)
	assert.Equal(t, "10.0.0.2", describeAddress(identity))
}

func TestAStaleRecordCastsNoDoubtOnAMachineThatMatchesTheHostsFiles(t *testing.T) {
	for s, want := range map[statements]string{
		{hostname: "mbox1.example.com", hostsFiles: "10.0.0.2 10.0.0.2"}: "10.0.0.2 unconfirmed",
		{hostname: "mbox1.example.com", hostsFiles: "10.0.0.2 10.0.0.9"}: "none",
		{hostname: "mbox1.example.com", hostsFiles: "10.0.0.9"}:          "none",
		{hostname: "mbox1.example.net", hostsFiles: "10.0.0.2"}:          "none",
		{hostname: "ubuntu", hostsFiles: "10.0.0.2"}:                     "none",
	} {
		s.interfaces, s.dns = "10.0.0.2", "10.0.0.9"
		identity := resolveMbox1(t, s, "")

		assert.Equal(t, want, describeAddress(identity), s)
		assert.Equal(t, want == "none", identity.MayBeOtherMachine, s)
		assert.NotEmpty(t, identity.Conflict, s)
	}
}

func TestAMachineThatBootsAsTheNodeIsTheRightMachine(t *testing.T) {
	identity := resolveMbox1(t, statements{hostname: "dhcp7.example.net", static: "mbox1.example.com"}, "")

	assert.NotEmpty(t, identity.Conflict)
	assert.False(t, identity.MayBeOtherMachine)
}

func TestTheSystemResolverCountsOnlyIfItCannotHaveMadeUpTheAddress(t *testing.T) {
	const interfaces = "172.17.0.1 10.0.0.2"

	tests := map[statements]string{
		{hostname: "mbox1", interfaces: interfaces}:             "172.17.0.1",
		{hostname: "mbox1", interfaces: interfaces, dns: "-"}:   "none",
		{hostname: "mbox1.example.com", interfaces: interfaces}: "none",
	}
	for statements, want := range tests {
		assert.Equal(t, want, describeAddress(resolveMbox1(t, statements, "172.17.0.1")), statements)
	}
}

func TestTwoNodesOnOneMachine(t *testing.T) {
	topology := platform.Topology{Nodes: []platform.Node{{Name: "a.example.com"}, {Name: "b.example.com"}}}
	facts := checks.Facts{}
	for _, node := range topology.Nodes {
		facts.About(node.Name).Interfaces = parseAddresses("10.0.0.2")
	}

	for _, identity := range Resolve(topology, facts) {
		assert.True(t, identity.MayBeOtherMachine)
		assert.Equal(t, "none", describeAddress(identity))
	}
}

func TestADefaultHostnameDoesNotContradictTheInventory(t *testing.T) {
	for _, hostname := range []string{"MBOX1", "localhost", "ubuntu-2gb-nbg1-1", "ip-10-0-0-2", "rocky9", "0123456789ab"} {
		identity := resolveMbox1(t, statements{variables: "ansible_host=10.0.0.2", hostname: hostname, interfaces: "10.0.0.2"}, "")
		assert.Empty(t, identity.Conflict, hostname)
	}
}

func TestADomainThatIsOneTypoFromThatOfTheOtherNodes(t *testing.T) {
	isTypo := map[string]bool{"dc1.exmaple.com": true, "dc1.example.co": true, "dc2.example.com": false, "example.net": false}

	for domain, want := range isTypo {
		topology := platform.Topology{Nodes: []platform.Node{
			{Name: "a.dc1.example.com"}, {Name: "b.dc1.example.com"}, {Name: "c." + domain},
		}}
		identities := Resolve(topology, checks.Facts{})

		assert.Equal(t, want, identities["c."+domain].MayBeOtherMachine, domain)
		assert.Empty(t, identities["a.dc1.example.com"].Conflict, domain)
	}
}
