package hosts

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/need"
	"carbonio-check/report/playbook"
)

// awkwardHostsFile needs every kind of operation, and has bytes that are not UTF-8.
const awkwardHostsFile = "# caf\xe9 {{ 7 * 7 }}\n" +
	"127.0.0.1\u00a0localhost\r\n" +
	"127.0.0.2 db # not localhost\n" +
	"127.0.1.1 node1 myapp # mine\n" +
	"10.0.0.1 node1.example.com node1\n" +
	"10.0.0.1  node1.example.com node1 # again\n" +
	"10.0.0.1 node1.example.com node1\n" +
	"10.0.0.2 node2.example.com\u200b node2\n" +
	"2001:db8::2 node2.example.com\n" +
	"# no final newline"

func TestSlowAnsibleDoesWhatTheCommandDoes(t *testing.T) {
	need.Tool(t, "ansible-playbook")

	scope := checkstest.Scope(checkstest.Node("node1.example.com", "10.0.0.1"),
		checkstest.Node("node2.example.com", "10.0.0.2"), checkstest.Node("node3.example.com", "10.0.0.3"))
	for i := range scope.Topology.Nodes {
		scope.Topology.Nodes[i].AddressFrom = "DNS"
	}
	scope.Vantages = []checks.Vantage{{Node: "node1.example.com", Phase: checks.Preinstall}}
	node := generatedNode{scope.Topology.Nodes[0], checkstest.NewDisk(t, map[string]string{
		"etc/hosts": awkwardHostsFile, "etc/hostname": "node1.example.com\n",
	})}
	p := generatedPlatform{scope: scope, nodes: []generatedNode{node}}

	offers := p.offers(t)
	pasteAll(t, offers)
	require.Empty(t, p.allProblems(t))
	pasted := node.read(t, hostsPath)

	node.write(t, hostsPath, awkwardHostsFile)
	playAll(t, offers)
	require.Equal(t, pasted, node.read(t, hostsPath), "the imitation of Ansible")

	play := newLocalPlayer(t, offers)
	node.write(t, hostsPath, awkwardHostsFile)
	output, err := play("--tags", "hosts.nodes")
	require.NoError(t, err, output)
	require.Equal(t, awkwardHostsFile+"\n10.0.0.3 node3.example.com node3\n", node.read(t, hostsPath))

	output, err = play()
	require.NoError(t, err, output)
	require.Equal(t, pasted, node.read(t, hostsPath))

	edited := pasted + "192.0.2.99 newcomer\n"
	node.write(t, hostsPath, edited)
	output, err = play()
	require.Error(t, err)
	require.Contains(t, output, "has changed since the check")
	require.Equal(t, edited, node.read(t, hostsPath))
}

// newLocalPlayer returns a function that runs the offers' tasks with the real Ansible, on the files of their nodes' disks.
func newLocalPlayer(t *testing.T, offers []offer) func(args ...string) (string, error) {
	t.Helper()
	var play playbook.Play
	for _, o := range offers {
		automation := checks.Automation{Preconditions: slices.Clone(o.step.Automation.Preconditions)}
		automation.Preconditions[0].Path = o.node.path(hostsPath)
		for _, task := range o.step.Automation.Tasks {
			task.Args = maps.Clone(task.Args)
			task.Args["path"] = checks.TaskText(o.node.path(hostsPath))
			automation.Tasks = append(automation.Tasks, task)
		}

		id := o.finding.Check.ID
		play.StartProblem(id)
		play.AddFix(playbook.Fix{Node: checks.Vantage{Node: "localhost"}, Check: id, Tags: []string{id}, Steps: []checks.Automation{automation}})
	}

	var text strings.Builder
	require.NoError(t, play.Write(&text, "an introduction"))
	path := filepath.Join(t.TempDir(), "fix.yml")
	require.NoError(t, os.WriteFile(path, []byte(text.String()), 0o600))

	return func(args ...string) (string, error) {
		args = append(args, "-i", "localhost,", "-c", "local", "-e", "ansible_become=false",
			"-e", "ansible_python_interpreter={{ansible_playbook_python}}", path)
		ansible := exec.CommandContext(t.Context(), "ansible-playbook", args...)
		ansible.Env = append(os.Environ(), "LC_ALL=C.UTF-8", "ANSIBLE_PIPELINING=1",
			"ANSIBLE_HOME="+t.TempDir(), "ANSIBLE_REMOTE_TEMP="+t.TempDir())
		output, err := ansible.CombinedOutput()
		return string(output), err
	}
}
