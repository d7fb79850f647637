package fleetrun

import (
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/control"
	"carbonio-check/fleet"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/internal/cli/observe"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// A reply about another inventory is rejected, and does not affect the replies of the other nodes.
func TestFleetReadsWhatItAskedFor(t *testing.T) {
	parseInventory := func(text string) *platform.Inventory {
		inv, err := platform.ParseInventory("inventory", strings.NewReader(text))
		require.NoError(t, err)
		return inv
	}

	const text = "[mtaServers]\nn1\nn2\nn3\nn4 ansible_host=10.0.0.4\n"
	request := &fleetproto.Request{RunID: runner.NewID(), Inventory: parseInventory(text)}
	outcome := fleet.Outcome{Files: map[string]string{}}
	for name, topology := range map[string]platform.Topology{
		"n1": parseInventory(text).Topology(),
		"n2": parseInventory(text + "[kafka]\nn2\n").Topology(),
		"n3": {Nodes: []platform.Node{{Name: "n3"}}, Inventory: request.Inventory},
		"n4": parseInventory(text).Topology().ResolveAddresses(map[string][]netip.Addr{"n1": {netip.MustParseAddr("10.0.0.1")}}, nil),
	} {
		outcome.Files[name] = filepath.Join(t.TempDir(), name)
		file, err := os.Create(outcome.Files[name])
		require.NoError(t, err)
		require.NoError(t, fleetproto.WriteObservations(file, runner.Node{
			Run:   runner.RunInfo{ID: request.RunID},
			Scope: checks.Scope{Topology: topology, Vantages: []checks.Vantage{{Node: name, Phase: checks.Health}}},
		}))
		require.NoError(t, file.Close())
	}

	nodes, visits := readNodeReplies(request, outcome)
	const mismatch = "the node's output does not match the control node's inventory"
	assert.Equal(t, map[string]control.Visit{"n1": {}, "n2": {Why: mismatch}, "n3": {Why: mismatch}, "n4": {}}, visits)
	assert.Len(t, nodes, 2)
}

// Only Ansible's login options are recorded, and no value that may be a password.
func TestFleetLoginOptions(t *testing.T) {
	options, withheld := extractLoginOptions([]string{"inventory"}, []string{
		"-lmbox1", "--forks", "3", "-vbK", "-u", "admin", "--diff", "-e", "ansible_password=hush", "-e@vault.yml", "--ssh-common-args", "-J jump",
	})
	assert.Equal(t, []string{"--inventory=inventory", "--become", "--ask-become-pass", "--user=admin", "--extra-vars=@vault.yml"}, options)
	assert.Equal(t, []string{"--extra-vars", "--ssh-common-args"}, withheld)
}

// A playbook gets one note, however many forks it has and also if sudo started it.
func TestOtherPlaybookNotes(t *testing.T) {
	proc := t.TempDir()
	for pid, process := range map[string]struct{ parent, cmdline string }{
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
		require.NoError(t, os.WriteFile(filepath.Join(dir, "cmdline"), []byte(process.cmdline), 0o600))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "status"), []byte("Name:\tx\nTgid:\t"+pid+"\nPPid:\t"+process.parent+"\nUid:\t0\n"), 0o600))
	}

	assert.Equal(t, []string{
		"an Ansible playbook (process 20) was running at the same time, so its changes may appear as problems",
		"an Ansible playbook (process 30) was running at the same time, so its changes may appear as problems",
	}, runningPlaybookWarnings(proc))
}

func TestNodeArgs(t *testing.T) {
	args := nodeObserveArgs(observe.Options{
		Timeout:      5 * time.Second,
		Parallel:     8,
		Phase:        checks.Health,
		Skip:         []string{"dns", "clock"},
		FlagSettings: checks.Settings{"--trace": true, "--of": "mbox1", "--domain": "example.com", "mail_domain": "example.com"},
	})

	assert.Equal(t, []string{
		"--domain=example.com", "--of=mbox1", "--parallel=8", "--phase=health", "--skip=dns,clock", "--timeout=5s", "--trace",
	}, args)
}

func TestSkippingControlKeepsTheCheckForMissingNodes(t *testing.T) {
	skipped := config.SpareNodesCheck([]string{control.Module.Name})

	assert.Len(t, skipped, len(control.Module.Checks)-1)
	assert.NotContains(t, skipped, control.FleetNodesCheck.ID)
}
