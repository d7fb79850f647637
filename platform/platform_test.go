package platform

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestParseRelease(t *testing.T) {
	tests := map[string]Release{
		"26.6": {26, 6, 0}, "25.9.2": {25, 9, 2}, " 24.12.0\n": {24, 12, 0},
	}

	for text, want := range tests {
		got, err := ParseRelease(text)
		require.NoError(t, err, text)
		assert.Equal(t, want, got)
	}

	for _, text := range []string{"", "26", "26.", "26.13", "26.0", "26.6.1.2", "a.b", "-1.2", "26.6-rc1", "100.1"} {
		_, err := ParseRelease(text)
		assert.Error(t, err, text)
	}

	assert.Equal(t, "25.9", Release25_9.String())
	assert.Equal(t, "25.9.2", Release{25, 9, 2}.String())
	assert.True(t, Release25_6.Before(Release{25, 6, 1}))
	assert.False(t, Release25_9.Before(Release25_9))
	assert.True(t, Release{25, 12, 0}.Before(Release{26, 1, 0}))
}

func TestSizingProfileFor(t *testing.T) {
	profileFor := func(n Node, t Topology) Profile { return SizingProfileFor(DefaultSizingProfiles, n, t) }
	mail := Node{Name: "mbox1", Components: []Component{ComponentMailstore, ComponentDBConnector}}
	both := Node{Name: "both", Components: []Component{ComponentMTA, ComponentMailstore}}
	none := Node{Name: "none"}
	topology := Topology{Nodes: []Node{mail, both, none}}

	got := profileFor(mail, topology)
	assert.Equal(t, Profile{Name: "mailstore", CPUs: 4, MemoryGB: 16, DiskGB: 30}, got)
	assert.Equal(t, "MTA and proxy, mailstore", profileFor(both, topology).Name)
	assert.EqualValues(t, 16, profileFor(both, topology).MemoryGB, "the larger of the two")
	assert.Zero(t, profileFor(none, topology))
	assert.Equal(t, "single server", profileFor(mail, Topology{Nodes: []Node{mail}}).Name)
}

func TestEveryComponentOfTheTablesIsKnown(t *testing.T) {
	known := func(c Component) bool {
		_, ok := c.Info()
		return ok || c == ComponentAny
	}

	for _, p := range Ports {
		assert.True(t, known(p.Component), p.Component)
		assert.NotEmpty(t, p.Sources, "%s has no source", p)
		assert.NotEmpty(t, p.Purpose, p)
	}

	for _, rule := range ReachabilityRules {
		assert.True(t, known(rule.From) && known(rule.To))

		for _, number := range rule.Ports {
			listens := slices.ContainsFunc(Ports, func(p Port) bool {
				return (p.Component == rule.To || p.Component == ComponentAny) &&
					p.Covers(number, rule.Protocol) && !p.Local
			})
			assert.True(t, listens, "nothing of %s listens on %d/%s", rule.To, number, rule.Protocol)
		}
	}

	for _, p := range DefaultSizingProfiles {
		for _, c := range p.Components {
			assert.True(t, known(c), c)
		}
	}
}

// TestEdges uses the high-availability platform from the Carbonio manual.
func TestEdges(t *testing.T) {
	text, err := os.ReadFile("../fixtures/demo/inventory")
	require.NoError(t, err)

	inv, err := ParseInventory("inventory", strings.NewReader(string(text)))
	require.NoError(t, err)

	topology := inv.Topology()
	mbox1, ok := topology.Node("MBOX1.example.com")
	require.True(t, ok)

	edges := func(r Release, to string) []string {
		var purposes []string
		for _, e := range topology.EdgesFrom(mbox1, r) {
			if e.To.Name == to+".example.com" {
				purposes = append(purposes, e.Port.Purpose)
			}
		}

		slices.Sort(purposes)
		return slices.Compact(purposes)
	}

	assert.Equal(t, []string{"Consul gossip", "Consul sidecars", "SSH"}, edges(Release25_6, "mta1"))
	assert.Equal(t, []string{
		"Consul gossip", "Consul sidecars", "HTTP, advanced", "HTTPS, advanced", "LMTP", "SOAP and administration", "SSH",
		"traffic between mailstores",
	}, edges(Release25_6, "mbox2"))
	assert.Contains(t, edges(Release25_6, "svc3"), "Kafka broker")
	assert.Empty(t, edges(Release25_6, "mbox1"), "a node has no edge to itself")

	svc1, _ := topology.Node("svc1.example.com")
	clusterPorts := func(r Release) (ports []int) {
		for _, e := range topology.EdgesFrom(svc1, r) {
			if e.To.Name == "svc2.example.com" && slices.Contains([]int{2888, 3888, 9092, 9093}, e.Number) {
				ports = append(ports, e.Number)
			}
		}
		return ports
	}

	assert.Equal(t, []int{9092, 2888, 3888}, clusterPorts(Release25_6), "ZooKeeper")
	assert.Equal(t, []int{9092, 9093}, clusterPorts(Release25_9), "KRaft")
}

func TestListeningPorts(t *testing.T) {
	n := Node{Components: []Component{ComponentZooKeeper, ComponentKafka}}
	numbers := func(r Release) (ports []int) {
		for _, p := range n.ListeningPorts(r) {
			ports = append(ports, p.Number)
		}
		return ports
	}

	assert.Contains(t, numbers(Release25_6), 2181)
	assert.NotContains(t, numbers(Release25_9), 2181)
	assert.Contains(t, numbers(Release25_9), 9093)
	assert.Contains(t, numbers(Release25_9), 22, "every node listens on the SSH port")
	assert.NotContains(t, numbers(Release25_9), 7071, "only a mailstore listens on this port")
}

func TestPort(t *testing.T) {
	port := Port{Number: 20000, Last: 21255, Protocol: "tcp"}
	assert.Equal(t, "20000-21255/tcp", port.String())
	assert.Equal(t, "22/tcp", Port{Number: 22, Protocol: "tcp"}.String())

	for number, want := range map[int]bool{19999: false, 20000: true, 20001: true, 21255: true, 21256: false} {
		assert.Equal(t, want, port.Covers(number, "tcp"), number)
	}
	assert.False(t, port.Covers(20000, "udp"))
}

func TestNearest(t *testing.T) {
	known := []string{"dns", "hosts", "network.port", "inventory"}
	tests := map[string]string{
		"dsn": "dns", "host": "hosts", "network.prot": "network.port", "Inventroy": "inventory",
		"kafka": "", "": "", "x": "",
	}

	for word, want := range tests {
		assert.Equal(t, want, NearestWord(word, known), word)
	}
}

func TestMailDomain(t *testing.T) {
	topology := Topology{Nodes: []Node{
		{Name: "mta1.other.example", Components: []Component{ComponentMTA}},
		{Name: "ds1.mail.example", Components: []Component{ComponentDirectory}},
	}}

	assert.Equal(t, "mail.example", topology.MailDomain(), "bootstrap takes it from the directory server")

	topology.Inventory = &Inventory{Groups: []InventoryGroup{{
		Name: string(ComponentDirectory),
		Vars: []InventoryVar{
			{Key: "default_domain", Value: "first.example"},
			{Key: "default_domain", Value: "example.com"},
		},
	}}}

	assert.Equal(t, "example.com", topology.MailDomain(), "the last one wins")
	assert.Empty(t, Topology{}.MailDomain())
}
