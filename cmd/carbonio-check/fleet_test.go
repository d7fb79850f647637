package main

import (
	"encoding/json"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/control"
	"carbonio-check/fleet"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// A node speaks for itself, of the platform that it was told of: whatever else it writes costs no
// other node.
func TestFleetReadsWhatItAskedFor(t *testing.T) {
	inventory := func(text string) *platform.Inventory {
		inv, err := platform.ParseInventory("inventory", strings.NewReader(text))
		require.NoError(t, err)
		return inv
	}
	const text = "[mtaServers]\nn1\nn2\nn3\nn4 ansible_host=10.0.0.4\n"
	b := &brief{Run: runner.NewID(), Inventory: inventory(text)}
	outcome := fleet.Outcome{Files: map[string]string{}}
	for name, saw := range map[string]platform.Topology{
		"n1": inventory(text).Topology(),
		"n2": inventory(text + "[kafka]\nn2\n").Topology(),
		"n3": {Nodes: []platform.Node{{Name: "n3"}}, Inventory: b.Inventory},
		"n4": inventory(text).Topology().Resolve(map[string][]netip.Addr{"n1": {netip.MustParseAddr("10.0.0.1")}}, nil),
	} {
		outcome.Files[name] = filepath.Join(t.TempDir(), name)
		file, err := os.Create(outcome.Files[name])
		require.NoError(t, err)
		require.NoError(t, pack(file, runner.Node{
			Run: runner.Run{ID: b.Run}, Scope: checks.Scope{Topology: saw, Vantages: []checks.Vantage{{Node: name, Phase: checks.Health}}},
		}))
		require.NoError(t, file.Close())
	}
	nodes, came := b.read(outcome)
	const other = "its output does not match the control node's inventory"
	assert.Equal(t, map[string]control.Visit{"n1": {}, "n2": {Why: other}, "n3": {Why: other}, "n4": {}}, came)
	assert.Len(t, nodes, 2)
}

// Of Ansible's options those of the login are kept, without what may be a password.
func TestFleetLoginOptions(t *testing.T) {
	options, withheld := login([]string{"inventory"}, []string{
		"-lmbox1", "--forks", "3", "-vbK", "-u", "admin", "--diff", "-e", "ansible_password=hush", "-e@vault.yml", "--ssh-common-args", "-J jump",
	})
	assert.Equal(t, []string{"--inventory=inventory", "--become", "--ask-become-pass", "--user=admin", "--extra-vars=@vault.yml"}, options)
	assert.Equal(t, []string{"--extra-vars", "--ssh-common-args"}, withheld)
}

// A playbook is one, however many forks it has, and whoever started it.
func TestPlaybooks(t *testing.T) {
	proc := t.TempDir()
	for pid, p := range map[string]struct{ parent, words string }{
		"1":  {"0", "/sbin/init"},
		"20": {"1", "sudo\x00ansible-playbook\x00site.yml\x00"},
		"21": {"20", "/usr/bin/python3\x00/usr/bin/ansible-playbook\x00site.yml\x00"},
		"22": {"21", "/usr/bin/python3\x00/usr/bin/ansible-playbook\x00site.yml\x00"},
		"23": {"21", "/usr/bin/python3\x00/usr/bin/ansible-playbook\x00site.yml\x00"},
		"30": {"1", "/usr/bin/python3\x00/usr/bin/ansible-playbook\x00other.yml\x00"},
		"40": {"1", "vi\x00--\x00/usr/bin/ansible-playbook\x00"},
	} {
		dir := filepath.Join(proc, pid)
		require.NoError(t, os.Mkdir(dir, 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "cmdline"), []byte(p.words), 0o600))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "status"), []byte("Name:\tx\nTgid:\t"+pid+"\nPPid:\t"+p.parent+"\nUid:\t0\n"), 0o600))
	}
	assert.Equal(t, []string{
		"a playbook ran at the same time (process 20): what it was changing may look like a fault",
		"a playbook ran at the same time (process 30): what it was changing may look like a fault",
	}, playbooks(proc))
}

func TestASecretIsNoTemplateToAnsible(t *testing.T) {
	t.Setenv("PASSWORD", "{{ 6 * 7 }}")
	ref := platform.SecretRef{Env: "PASSWORD"}
	b := brief{Secrets: fetch([]platform.SecretRef{ref})}
	sent, err := json.Marshal(b)
	require.NoError(t, err)
	require.NotContains(t, string(sent), "{{")
	got, err := b.secret(ref)
	require.NoError(t, err)
	require.Equal(t, "{{ 6 * 7 }}", got)
}
