package platform

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func mustParseInventory(t *testing.T, text string) *Inventory {
	t.Helper()
	inv, err := ParseInventory("inv", strings.NewReader(text))
	require.NoError(t, err)
	return inv
}

// The parser must reproduce testdata/ansible.json, which is Ansible's own output for testdata/ansible.ini.
func TestParseAsAnsible(t *testing.T) {
	var want map[string]json.RawMessage
	b, err := os.ReadFile("testdata/ansible.json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(b, &want))

	inv, err := ReadInventory("testdata/ansible.ini")
	require.NoError(t, err)

	var meta struct {
		Hostvars map[string]map[string]any
	}

	require.NoError(t, json.Unmarshal(want["_meta"], &meta))
	require.Len(t, meta.Hostvars, 20)
	require.Len(t, inv.Topology().Nodes, len(meta.Hostvars))

	for host, vars := range meta.Hostvars {
		for key, value := range vars {
			got, ok := inv.KnownValuesByHost(key)[host]
			require.True(t, ok, "%s %s", host, key)
			require.Equal(t, fmt.Sprint(value), got, "%s %s", host, key)
		}
	}

	for _, group := range []string{"g", "ungrouped"} {
		var g struct{ Hosts []string }
		require.NoError(t, json.Unmarshal(want[group], &g))

		var got []string
		for _, h := range inv.Members(group) {
			got = append(got, h.Name)
		}
		require.Equal(t, g.Hosts, got)
	}

	require.Equal(t, inv.Members("g"), inv.Members("up"))
}

func TestParseKeepsWhatTheLintNeeds(t *testing.T) {
	inv := mustParseInventory(t,
		"[b]\nx.example.com k=1\n[a]\ny.example.com\n[b]\r\nx.example.com k=2\n[b:vars]\n k = v # c\n")
	require.Equal(t, []InventoryGroup{
		{
			Name: "b",
			Line: 1,
			Hosts: []InventoryHost{
				{Name: "x.example.com", Line: 2, Vars: []InventoryVar{{Key: "k", Value: "1", Line: 2}}},
				{Name: "x.example.com", Line: 6, Vars: []InventoryVar{{Key: "k", Value: "2", Line: 6}}},
			},
			Vars: []InventoryVar{{Key: "k", Value: "v # c", Line: 8}},
		},
		{Name: "a", Line: 3, Hosts: []InventoryHost{{Name: "y.example.com", Line: 4}}},
	}, inv.Groups)
	require.False(t, inv.BOM)
	require.True(t, mustParseInventory(t, "\ufeff[a]\nx.example.com").BOM)
	require.Empty(t, mustParseInventory(t, "").Groups)
}

func TestParseHidesSecrets(t *testing.T) {
	const secret = "hunter2"
	inv := mustParseInventory(
		t,
		"[a]\nx.y.z ansible_ssh_pass=hunter2 ansible_user=root\n[a:vars]\nLDAP_Password = \"hunter2\" # x\nansible_private_key_file=hunter2\n",
	)

	b, err := json.Marshal(inv)
	require.NoError(t, err)
	require.NotContains(t, string(b), secret)
	require.Equal(t, map[string]string{"x.y.z": HiddenValue}, inv.KnownValuesByHost("ansible_ssh_pass"))

	for _, text := range []string{
		"[a]\nx.y.z ansible_ssh_pass = hunter2",
		"[a]\nx.y.z ansible_ssh_pass= hunter2",
		"[a]\nx.y.z ansible_ssh_pass='hunter2",
		"[a]\nansible_ssh_pass=hunter2",
		"[a]\nx.y.z\n[a:vars]\nansible_ssh_pass: hunter2",
		"[a]\nx.y.z\n[a:vars]\nansible ssh pass = hunter2",
	} {
		_, err := ParseInventory("inv", strings.NewReader(text))
		require.Error(t, err, text)
		require.NotContains(t, err.Error(), secret)
	}
}

func TestParseRefuses(t *testing.T) {
	tests := map[string]string{
		"[a\nx.y.z":                            "inv:1: expected a section header such as [group]",
		"[a b]":                                "inv:1: expected a section header such as [group]",
		"[a] ; comment":                        "inv:1: expected a section header such as [group]",
		"[a:foo]":                              "inv:1: expected [a:vars] or [a:children], found [a:foo]",
		"[a:vars]\nx=1":                        "inv:1: [a:vars] refers to an undeclared group",
		"[a:children]\nb":                      "inv:2: the group b is not declared",
		"[a:children]\na":                      "inv:2: the group a contains itself",
		"[a:children]\nb c":                    "inv:2: expected the name of one group in [a:children]",
		"[a:children]\nb\n[b:children]\na":     "inv:4: the group a contains itself; remove a from [b:children]",
		"[a]\nx.y.z\n[a:vars]\nk":              "inv:4: expected key=value in [a:vars]",
		"[a]\nx.y.z\n[a:vars]\n=v":             "inv:4: expected key=value, with no spaces in the key",
		"x.y.z k":                              "inv:1: expected key=value after x.y.z",
		"x.y.z k=1 ; c":                        "inv:1: expected key=value after k=…",
		"x.y.z k=\"1":                          `inv:1: expected a closing " before the end of the line`,
		"x.y.z k=1\\":                          "inv:1: expected a character after the backslash",
		"k=v":                                  `inv:1: expected a hostname, found a variable ("k")`,
		"-oProxyCommand=x":                     "inv:1: expected a hostname",
		"-x.y.z":                               "ssh would treat it as an option",
		"$(reboot).y.z":                        `inv:1: expected a hostname, found "$(reboot).y.z": a name cannot contain '$'`,
		"a;b.y.z":                              "a name cannot contain ';'",
		"`a`.y.z":                              "a name cannot contain '`'",
		"'a b.y.z'":                            "a name cannot contain ' '",
		"''":                                   "inv:1: expected a hostname",
		"...":                                  "inv:1: expected a hostname",
		"a\u202eb.y.z":                         "an invisible character (U+202E) at line 1, column 2",
		"a\x1b[2Jb.y.z":                        "a control character (U+001B) at line 1, column 2",
		"\xff.y.z":                             "not UTF-8 at line 1",
		"[a]\nx.y.z:":                          "inv:2: expected a hostname, or host:port",
		"x.y.z:0":                              "inv:1: expected a port between 1 and 65535",
		"x.y.z:99999":                          "inv:1: expected a port between 1 and 65535",
		"a[1:3.y.z":                            "expected ] after the range",
		"a[1].y.z":                             "expected a range such as [01:20]",
		"a[1:2:3:4].y.z":                       "expected a range such as [01:20]",
		"a[1:].y.z":                            "expected a range such as [01:20]",
		"a[1:3:0].y.z":                         "expected a range such as [01:20]",
		"a[ab:cd].y.z":                         "expected a range such as [01:20]",
		"a[1:c].y.z":                           "expected a range such as [01:20]",
		"a[-1:3].y.z":                          "expected a range such as [01:20]",
		"a[01:3].y.z":                          "to have the same width",
		"a[5:3].y.z":                           "ends before it begins",
		"a[c:a].y.z":                           "ends before it begins",
		"a[1:1000000].y.z":                     "inv:1: \"a[1:1000000].y.z\": the range has more than 10000 hosts",
		"a[1:999999999].y.z":                   "the range has more than 10000 hosts",
		"a[1:99999999999999999999].y.z":        "expected a range such as [01:20]",
		"a[1:200][1:200].y.z":                  "the range has more than 10000 hosts",
		strings.Repeat("a", maxINILineBytes+1): "inv:1: the line has 65537 bytes",
		strings.Repeat("a", maxHostPatternBytes+1):         "inv:1: expected a hostname, found a word of 1025 bytes",
		"[a]\nx.y.z\n[a:vars]\nk=!vault |":                 "inv:4: the value of k is encrypted with Ansible Vault",
		"x.y.z k='$ANSIBLE_VAULT;1.1'":                     "inv:1: the value of k is encrypted with Ansible Vault",
		"$ANSIBLE_VAULT;1.1;AES256\n6130":                  "inv: the file is encrypted with Ansible Vault",
		"#!/usr/bin/env python3\n":                         "inv: the file is a dynamic inventory script",
		"region: eu-west":                                  "inv:1: expected keys and values",
		"all: [a]":                                         "inv:1: expected keys and values",
		"all:\n  host:":                                    "inv:2: expected hosts, children or vars in the group all",
		"all:\n\thosts:":                                   "inv:2: the indentation contains a tab",
		"all:\n  hosts:\n    a b:":                         "inv:3: expected a hostname",
		inventoryWithGroups(maxInventoryGroups + 1):        "inv:1001: the inventory has more than 1000 groups",
		strings.Repeat("a[0:9999].y.z\n", 11):              "inv:11: the groups have more than 100000 hosts",
		strings.Repeat("# x\n", maxInventoryFileBytes/4+1): "inv: the file is larger than 4 MiB",
	}

	for text, want := range tests {
		_, err := ParseInventory("inv", strings.NewReader(text))
		require.ErrorContains(t, err, want, "%.40q", text)
	}
}

func inventoryWithGroups(n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, "[g%d]\n", i)
	}
	return b.String()
}

func TestReadInventory(t *testing.T) {
	inv, err := ReadInventory("testdata/ha-25.6.ini")
	require.NoError(t, err)
	require.Equal(t, "testdata/ha-25.6.ini", inv.File)
	require.True(t, filepath.IsAbs(inv.Path))

	dir := t.TempDir()
	_, err = ReadInventory(dir)
	require.ErrorContains(t, err, "contains no inventory")

	fifo := filepath.Join(dir, "fifo")
	require.NoError(t, syscall.Mkfifo(fifo, 0o600))

	_, err = ReadInventory(fifo)
	require.ErrorContains(t, err, "not a regular file")

	_, err = ReadInventory("/dev/zero")
	require.ErrorContains(t, err, "not a regular file")

	_, err = ReadInventory(filepath.Join(dir, "none"))
	require.ErrorIs(t, err, os.ErrNotExist)
}

// No input may cause a panic, and every accepted inventory must be safe to use.
func FuzzParseInventory(f *testing.F) {
	for _, file := range []string{"ansible.ini", "ha-25.6.ini", "rur-26.6.ini"} {
		b, err := os.ReadFile("testdata/" + file)
		require.NoError(f, err)
		f.Add(string(b))
	}

	for _, s := range []string{
		"a[1:3:2]b[a:c].x:22 k='v' # c", "[a:children]\nb\n[b:children]\na", "[a:vars]\nk=\"v\" # c", "[::1]:22",
		"\ufeff[a]\r\n", "a\\", "[1:3].x",
	} {
		f.Add(s)
	}

	f.Fuzz(func(t *testing.T, text string) {
		inv, err := ParseInventory("inv", strings.NewReader(text))
		if err != nil {
			require.Regexp(t, "^inv(:| has )", err.Error())
			return
		}

		hosts := inv.hostsInFileOrder()
		require.LessOrEqual(t, len(hosts), maxInventoryHosts)

		for _, h := range hosts {
			require.NoError(t, validateHostName(h.Name))
		}

		topology := inv.Topology()
		require.LessOrEqual(t, len(topology.Nodes), len(hosts))

		for _, n := range topology.Nodes {
			require.NotEmpty(t, n.Name)
		}
	})
}

func TestPluginConfigurationIsNamed(t *testing.T) {
	for _, content := range []string{
		"plugin: community.general.proxmox\nurl: https://pve.example.com:8006\n",
		"---\nstrict: false\nplugin: \"ansible.builtin.constructed\"\n",
	} {
		_, err := ParseInventory("groups.yml", strings.NewReader(content))
		require.ErrorContains(t, err, "inventory plugin")
		require.ErrorContains(t, err, "ansible-inventory --list -y")
	}

	_, err := ParseInventory("hosts.yml", strings.NewReader("plugin:\n  hosts:\n    a.example.com:\n"))
	require.NoError(t, err, "a group may be called plugin")
}
