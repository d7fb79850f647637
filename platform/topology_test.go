package platform

import (
	"errors"
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTopology(t *testing.T) {
	inv, err := ReadInventory("testdata/ha-25.6.ini")
	require.NoError(t, err)

	topology := inv.Topology()
	require.Len(t, topology.Nodes, 15)
	require.Equal(t, Node{
		Name:       "svc1.example.com",
		Components: []Component{ComponentKafka, ComponentZooKeeper, ComponentDatabase, ComponentDirectory, ComponentMesh},
	}, topology.Nodes[0])
	require.Equal(t,
		Node{Name: "mbox1.example.com", Components: []Component{ComponentDBConnector, ComponentMailstore}},
		topology.Nodes[3])
	require.Equal(t, "example.com", topology.MailDomain())
	require.Equal(t, inv, topology.Inventory)
	require.Empty(t, topology.Assumed)

	inv, err = ReadInventory("testdata/rur-26.6.ini")
	require.NoError(t, err)
	require.Len(t, inv.Topology().Nodes, 15)
}

func TestTopologyOfGroupsAndAddresses(t *testing.T) {
	inv := mustParseInventory(t, `lb.example.com
[stores]
MBOX1.example.com ansible_host=10.0.0.7
mbox2.example.com ansible_host=bastion
[applicationServers:children]
stores
[mtaServers]
mbox1.example.com
10.0.0.9
`)

	require.Equal(t, []Node{
		{Name: "lb.example.com"},
		{
			Name:        "MBOX1.example.com",
			Components:  []Component{ComponentMTA, ComponentMailstore},
			Address:     netip.MustParseAddr("10.0.0.7"),
			AddressFrom: "ansible_host",
		},
		{Name: "mbox2.example.com", Components: []Component{ComponentMailstore}},
		{
			Name:        "10.0.0.9",
			Components:  []Component{ComponentMTA},
			Address:     netip.MustParseAddr("10.0.0.9"),
			AddressFrom: "inventory",
		},
	}, inv.Topology().Nodes)
}

func TestKnownValuesByHost(t *testing.T) {
	inv := mustParseInventory(t,
		"[all:vars]\na=all\nb=all\nc=all\n[up:children]\ng\n[up:vars]\na=up\nb=up\n[g]\nx.y.z a=own\n[other]\no.y.z\n")
	require.Equal(t, map[string]string{"x.y.z": "own", "o.y.z": "all"}, inv.KnownValuesByHost("a"))
	require.Equal(t, map[string]string{"x.y.z": "up", "o.y.z": "all"}, inv.KnownValuesByHost("b"))
	require.Equal(t, map[string]string{"x.y.z": "all", "o.y.z": "all"}, inv.KnownValuesByHost("c"))
	require.Empty(t, inv.KnownValuesByHost("d"))
}

func TestResolve(t *testing.T) {
	addr := netip.MustParseAddr
	topology := Topology{Nodes: []Node{
		{Name: "Hosts.example.com"},
		{Name: "loop.example.com"},
		{Name: "six.example.com"},
		{Name: "none.example.com"},
		{Name: "zero.example.com"},
	}}

	hosts := map[string][]netip.Addr{
		"hosts.example.com": {addr("fd00::2"), addr("10.0.0.2")},
		"loop.example.com":  {addr("127.0.1.1")},
		"zero.example.com":  {addr("0.0.0.0"), addr("::1")},
	}

	got := topology.ResolveAddresses(hosts, func(name string) ([]netip.Addr, error) {
		switch name {
		case "loop.example.com":
			return []netip.Addr{addr("fd00::3"), addr("::ffff:10.0.0.3")}, nil
		case "six.example.com":
			return []netip.Addr{addr("fd00::4")}, nil
		case "zero.example.com":
			return []netip.Addr{addr("127.0.1.1")}, nil
		}

		return nil, errors.New("no such host")
	})

	require.Equal(t, []Node{
		{Name: "Hosts.example.com", Address: addr("10.0.0.2"), AddressFrom: "/etc/hosts"},
		{Name: "loop.example.com", Address: addr("10.0.0.3"), AddressFrom: "DNS"},
		{Name: "six.example.com", Address: addr("fd00::4"), AddressFrom: "DNS"},
		{Name: "none.example.com"},
		{Name: "zero.example.com"},
	}, got.Nodes)
	require.False(t, topology.Nodes[1].Address.IsValid(), "the original topology must not be modified")
}

func TestTopologyWithoutInventory(t *testing.T) {
	lone := ParseHosts("127.0.0.1 localhost\n127.0.1.1 core.example.com core\n0.0.0.0 ads.example.com\n8.8.8.8 dns.google.com\n10.0.0.9 a.dmz.example.com\n")
	alone := TopologyWithoutInventory("core.example.com", nil, lone)
	require.Equal(t, "no inventory given: checking this as a single-server installation", alone.Assumed)
	require.Len(t, alone.Nodes, 1)
	require.Len(t, alone.Nodes[0].Components, len(Components)-4)
	require.False(t,
		alone.Nodes[0].Has(ComponentKafka, ComponentZooKeeper, ComponentDirectoryReplica, ComponentDBConnector))
	require.False(t, alone.Nodes[0].Address.IsValid())

	many := ParseHosts("10.0.0.1 core.example.com core\n10.0.0.1 mail.example.com\n10.0.0.2 mbox1.example.com mbox1\nfd00::2 mbox1.example.com\n10.0.0.2 alias.example.com\nproxy1.example.com 10.0.0.3\n")
	unknown := TopologyWithoutInventory("CORE.example.com", nil, many)
	require.Equal(t, []Node{
		{Name: "CORE.example.com", Address: netip.MustParseAddr("10.0.0.1"), AddressFrom: "/etc/hosts"},
		{Name: "mbox1.example.com", Address: netip.MustParseAddr("10.0.0.2"), AddressFrom: "/etc/hosts"},
	}, unknown.Nodes)
	require.Equal(t, "no inventory: the components of the nodes are unknown; give an inventory with -i", unknown.Assumed)

	installed := TopologyWithoutInventory("core.example.com", []Component{ComponentMTA}, many)
	require.Equal(t, []Component{ComponentMTA}, installed.Nodes[0].Components)
	require.Empty(t, installed.Nodes[1].Components)
	require.Contains(t, installed.Assumed, "those of its packages, those of the other nodes are unknown")
	require.Len(t, TopologyWithoutInventory("debian", nil, many).Nodes, 1)
}

func TestManagementAddressesCountLast(t *testing.T) {
	addr := netip.MustParseAddr
	inv, err := ParseInventory("inventory", strings.NewReader(`[all]
hosts.example.com ansible_host=10.9.0.1
dns.example.com ansible_host=10.9.0.2
neither.example.com ansible_host=10.9.0.3
10.0.0.4 ansible_host=10.9.0.4
`))
	require.NoError(t, err)

	got := inv.Topology().ResolveAddresses(map[string][]netip.Addr{"hosts.example.com": {addr("10.0.0.1")}},
		func(name string) ([]netip.Addr, error) {
			return map[string][]netip.Addr{"dns.example.com": {addr("10.0.0.2")}}[name], nil
		})

	require.Equal(t, []Node{
		{Name: "hosts.example.com", Address: addr("10.0.0.1"), AddressFrom: "/etc/hosts"},
		{Name: "dns.example.com", Address: addr("10.0.0.2"), AddressFrom: "DNS"},
		{Name: "neither.example.com", Address: addr("10.9.0.3"), AddressFrom: "guessed from ansible_host"},
		{Name: "10.0.0.4", Address: addr("10.0.0.4"), AddressFrom: "inventory"},
	}, got.Nodes)
}

func TestWithMajorityAddresses(t *testing.T) {
	topologyWith := func(address, from string) Topology {
		return Topology{Nodes: []Node{{Name: "a.example.com", Address: netip.MustParseAddr(address), AddressFrom: from}}}
	}

	guess := topologyWith("10.9.0.1", addressGuessedFromAnsibleHost)
	right := topologyWith("10.0.0.1", "DNS")
	stale := topologyWith("10.0.0.99", "/etc/hosts")
	require.Equal(t, right, guess.WithMajorityAddresses([]Topology{guess, guess, right, {}}))
	require.Equal(t, right, stale.WithMajorityAddresses([]Topology{stale, right, right}))
	require.Equal(t, right, guess.WithMajorityAddresses([]Topology{right, stale}))
	require.Equal(t, topologyWith("10.9.0.1", addressGuessedFromAnsibleHost), guess.WithMajorityAddresses([]Topology{
		guess,
	}))
}
