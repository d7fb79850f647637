package platform

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestHostList(t *testing.T) {
	list, err := ReadInventory("a.example.com, b.example.com:2222,,", "A.example.com,")
	require.NoError(t, err)
	topology := list.Topology()

	assert.Equal(t, []Node{{Name: "a.example.com"}, {Name: "b.example.com"}}, topology.Nodes)
	assert.Equal(t, "a.example.com,b.example.com:2222,A.example.com", list.File)
	assert.Equal(t, map[string]string{"b.example.com": "2222"}, topology.HostList.KnownValuesByHost("ansible_port"))
	assert.False(t, topology.KnowsAllNodesWith(ComponentMTA))

	list, err = ReadInventory("a.example.com,")
	require.NoError(t, err)
	assert.Equal(t, "a.example.com,", list.File)
	assert.True(t, list.Topology().Nodes[0].Has(ComponentMTA), "the only node is a single server")
}

func TestWrongHostLists(t *testing.T) {
	for source, want := range map[string]string{
		",":                      "names no host",
		"core,mbox":              `"core" is not a full hostname`,
		"10.0.0.1,":              "/etc/hosts has none for it",
		"core,":                  "give its address in /etc/hosts",
		"root@a.example.com,":    "-- --user NAME",
		"mbox[1:2].example.com,": "each node's full name",
		"-oProxy.example.com,":   "not a full hostname",
		"a.example.com:99999,":   "expected a port",
		"a.example.com":          `one node: "-i a.example.com,"`,
		"a.test b.test":          "commas and no spaces",
		"a.test;b.test":          "commas and no spaces",
		"https://a.example.com/": "commas and no spaces",
		"root@a.example.com":     "-- --user NAME",
	} {
		_, err := ReadInventory(source)
		require.ErrorContains(t, err, want, source)
	}

	_, err := ReadInventory("a.example.com,", t.TempDir())
	require.ErrorContains(t, err, "cannot be combined")
}

func TestFileWithACommaIsNoHostList(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("a.example.com,", []byte("[mtaServers]\nb.example.com\n"), 0o600))

	inventory, err := ReadInventory("a.example.com,")
	require.NoError(t, err)
	assert.False(t, inventory.IsHostList)
}
