package reporting

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/stage"
	"carbonio-check/platform"
	"carbonio-check/report"
	"carbonio-check/runner"
	"carbonio-check/subjects"
)

const newNodeName = "mbox.example.com"

// A disk is a file system, with its sizes in GB.
type disk struct {
	point       string
	total, free float64
}

// A newNode is a simulated machine before the installation. It has one CPU.
type newNode struct {
	memoryGiB float64
	disks     []disk
	stage     stage.Stage
	config    string
}

func topologyOf(t *testing.T, inventory string) platform.Topology {
	t.Helper()
	parsed, err := platform.ParseInventory("inventory", strings.NewReader(inventory))
	require.NoError(t, err)
	return parsed.Topology()
}

// mailstoreTopologies returns the ways of naming a mailstore.
func mailstoreTopologies(t *testing.T) map[string]platform.Topology {
	t.Helper()
	list, err := platform.ReadInventory(newNodeName + ",core.example.com")
	require.NoError(t, err)

	const inventory = "[applicationServers]\n" + newNodeName + "\n[mtaServers]\ncore.example.com\n"
	return map[string]platform.Topology{
		"single":    {Nodes: []platform.Node{soleserver.Node(newNodeName)}},
		"names":     list.Topology(),
		"inventory": topologyOf(t, inventory),
		"HA":        topologyOf(t, inventory+"[kafka]\ncore.example.com\n"),
	}
}

// check runs the named checks, which must not use the network.
func (n newNode) check(t *testing.T, topology platform.Topology, names ...string) report.Report {
	t.Helper()
	suite, err := subjects.Assemble()
	require.NoError(t, err)
	selection, err := runner.Select(suite, names)
	require.NoError(t, err)
	return n.checkSelection(t, suite, topology, selection)
}

func (n newNode) checkSelection(t *testing.T, suite checks.Suite, topology platform.Topology, selection runner.Selection) report.Report {
	t.Helper()
	path := filepath.Join(t.TempDir(), "config.yaml")
	require.NoError(t, os.WriteFile(path, []byte(n.config), 0o600))
	loaded, err := config.Load(suite, path)
	require.NoError(t, err)

	scope := checks.Scope{
		Topology: topology,
		Release:  platform.Newest,
		Vantages: []checks.Vantage{{Node: newNodeName, Phase: checks.Preinstall, Stage: n.stage}},
	}
	node := runner.ObserveNode(t.Context(), suite, selection, scope, n.host(), runner.Options{Timeout: time.Minute}, time.Now())
	record, err := runner.Merge([]runner.Node{node})
	require.NoError(t, err)

	loaded.ApplyTo(&record.Scope)
	return Build(suite, record, nil, Options{})
}

func (n newNode) host() checks.Host {
	machine := checkstest.FakeMachine{Cores: 1, Bytes: uint64(n.memoryGiB * (1 << 30)), Usages: map[string]checks.Usage{}}
	var mounts strings.Builder
	for i, d := range n.disks {
		machine.Usages[d.point] = checks.Usage{Total: uint64(d.total * 1e9), Free: uint64(d.free * 1e9)}
		fmt.Fprintf(&mounts, "%d 1 8:%[1]d / %s rw - ext4 /dev/sda%[1]d rw\n", i+1, d.point)
	}

	return checks.Host{
		Machine: machine,
		Files:   checkstest.FakeFiles(map[string]string{"proc/self/mountinfo": mounts.String()}),
		Run:     checkstest.FakeCommands(nil),
	}
}

func (n newNode) judgeSizes(t *testing.T, topology platform.Topology) runner.Verdict {
	t.Helper()
	r := n.check(t, topology, "system.cpu", "system.memory", "storage.size")
	if r.Verdict == runner.VerdictUndetermined && r.Summary.Unknown == 0 {
		return runner.VerdictPassed // A profile without a disk leaves the subject storage unchecked.
	}
	return r.Verdict
}

func (n newNode) failsSizes(t *testing.T, topology platform.Topology) bool {
	t.Helper()
	verdict := n.judgeSizes(t, topology)
	require.Contains(t, []runner.Verdict{runner.VerdictFailed, runner.VerdictPassed}, verdict, "%+v", n)
	return verdict == runner.VerdictFailed
}

// profilesOf returns a configuration in which every role has the same sizes.
func profilesOf(memoryGB, diskGB int) string {
	var components []string
	for _, info := range platform.Components {
		components = append(components, string(info.Component))
	}
	return fmt.Sprintf("policy: {profiles: [{name: one, memory_gb: %d, disk_gb: %d}, {name: any, components: [%s], memory_gb: %[1]d, disk_gb: %[2]d}]}",
		memoryGB, diskGB, strings.Join(components, ", "))
}

// While the roles are unknown, what only a mailstore fails for is undetermined.
func TestMailstoreSizesPassInEveryModeOrInNone(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 103))
	pick := func(values ...float64) float64 { return values[random.IntN(len(values))] }
	topologies := mailstoreTopologies(t)
	mta := topologyOf(t, "[mtaServers]\n"+newNodeName+"\n[applicationServers]\ncore.example.com\n")

	outcomes := map[bool]int{}
	for range 100 {
		node := newNode{memoryGiB: pick(2, 3.5, 5.3, 5.5, 8, 16, 24, 32)}
		for _, point := range []string{"/", "/opt", "/opt/zextras", "/opt/other", "/usr", "/var", "/tmp"} {
			if total := pick(2, 12, 25, 60, 200, 500); point == "/" || random.IntN(4) == 0 {
				node.disks = append(node.disks, disk{point, total, total * pick(0.1, 0.7, 0.95)})
			}
		}
		if random.IntN(3) == 0 {
			node.config = profilesOf(int(pick(2, 4, 16)), int(pick(5, 20, 100)))
		}

		fails := node.failsSizes(t, topologies["single"])
		outcomes[fails]++
		for mode, topology := range topologies {
			verdict := node.judgeSizes(t, topology)
			assert.Equal(t, fails, verdict != runner.VerdictPassed, "%s: %+v", mode, node)

			hasRoles := len(topology.Nodes[0].Components) > 0 || topology.Inventory != nil
			if fails && (hasRoles || node.config == "") {
				assert.Equal(t, hasRoles || node.failsSizes(t, mta), verdict == runner.VerdictFailed, "%s: %+v", mode, node)
			}
		}
	}
	assert.Greater(t, min(outcomes[true], outcomes[false]), 20)
}

func TestFloors(t *testing.T) {
	const videoProfile = "policy: {profiles: [{name: video, components: [videoServers], memory_gb: 3}, " +
		"{name: mail, components: [mtaServers, applicationServers], cpus: 1}]}"
	root := disk{"/", 200, 190}
	waiver := func(check, target, accept string) string {
		return fmt.Sprintf("waivers: [{check: %s, target: %q, accept: %s, reason: a lab, until: 2999-01-01}]", check, target, accept)
	}

	for name, test := range map[string]struct {
		node                     newNode
		failsMailstore, failsMTA bool
	}{
		"one CPU only warns":         {newNode{memoryGiB: 5.5, disks: []disk{root}}, false, false},
		"4 GB less 15 %":             {newNode{memoryGiB: 3.41, disks: []disk{root}}, true, false},
		"less than that":             {newNode{memoryGiB: 3.39, disks: []disk{root}}, true, true},
		"a shared disk adds up":      {newNode{memoryGiB: 16, disks: []disk{{"/", 200, 10.9}}}, true, true},
		"to 11 GB":                   {newNode{memoryGiB: 16, disks: []disk{{"/", 200, 11}}}, false, false},
		"a small /opt":               {newNode{memoryGiB: 16, disks: []disk{root, {"/opt", 5, 4.9}}}, true, true},
		"that Carbonio will not use": {newNode{memoryGiB: 16, disks: []disk{root, {"/opt", 1, 1}, {"/opt/zextras", 99, 99}}}, false, false},
		"a small /usr":               {newNode{memoryGiB: 16, disks: []disk{root, {"/usr", 8, 2.9}}}, true, true},
		"a small /var":               {newNode{memoryGiB: 16, disks: []disk{root, {"/var", 3, 2.9}}}, true, true},
		"other disks do not count":   {newNode{memoryGiB: 16, disks: []disk{{"/", 20, 15}, {"/tmp", 99, 99}, {"/opt/other", 99, 99}}}, true, false},
		"the packages are installed": {newNode{memoryGiB: 2, disks: []disk{{"/", 9, 2}}, stage: stage.Unfinished}, false, false},
		"the user's profiles":        {newNode{memoryGiB: 1.9, disks: []disk{{"/", 10, 6}}, config: profilesOf(2, 10)}, false, false},
		"a profile for another role": {newNode{memoryGiB: 2, disks: []disk{root}, config: videoProfile}, true, true},
		"is not exceeded either":     {newNode{memoryGiB: 3, disks: []disk{root}, config: videoProfile}, false, false},
		"a waiver for the memory":    {newNode{memoryGiB: 2, disks: []disk{root}, config: waiver("system.memory", "", "fail")}, false, false},
		"but only for a warning":     {newNode{memoryGiB: 2, disks: []disk{root}, config: waiver("system.memory", "", "warn")}, true, true},
		"a waiver for the size":      {newNode{memoryGiB: 16, disks: []disk{{"/", 9, 2}}, config: waiver("storage.size", "/", "fail")}, false, false},
		"a waiver for another check": {newNode{memoryGiB: 16, disks: []disk{root, {"/opt", 99, 1}}, config: waiver("storage.space", "/opt", "warn")}, true, true},
	} {
		mta := topologyOf(t, "[mtaServers]\n"+newNodeName+"\n[applicationServers]\ncore.example.com\n")
		assert.Equal(t, test.failsMTA, test.node.failsSizes(t, mta), name)
		assert.Equal(t, test.failsMailstore, test.node.failsSizes(t, mailstoreTopologies(t)["inventory"]), name)
	}
}

func TestSmallDiskForMailWarnsInEveryMode(t *testing.T) {
	for mode, topology := range mailstoreTopologies(t) {
		for size, want := range map[float64]checks.Status{18: checks.Warn, 19.5: checks.Pass} {
			result := newNode{disks: []disk{{"/", 200, 190}, {"/opt", size, size}}}.check(t, topology, "storage.size").Findings[0]
			assert.Equal(t, want, result.Status, "%s: %s", mode, result.Message)
		}
	}
}
