package playbook

import (
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/fixtures/need"
	"carbonio-check/platform/text"
)

// A fileChange is an action on a file, with the file's content before and after it.
type fileChange struct {
	action        func(path string) checks.AutomatableAction
	before, after string
}

var fileChanges = map[string]fileChange{
	"add": {
		func(path string) checks.AutomatableAction {
			return fix.AddLine{Path: path, Line: "/dev/b /opt ext4", Key: "/opt"}
		},
		"# /dev/c /opt ext4\n/dev/a /opt/a ext4",
		"# /dev/c /opt ext4\n/dev/a /opt/a ext4\n/dev/b /opt ext4\n",
	},
	"write": {
		func(path string) checks.AutomatableAction {
			return fix.WriteFile{Path: path, Lines: []string{"[Mount]", "Options={{ a }}"}}
		},
		"",
		"[Mount]\nOptions={{ a }}\n",
	},
	"odd character": {
		func(path string) checks.AutomatableAction {
			return fix.RepairEncoding{Path: path, Problem: text.EncodingProblem{Char: '\u00a0'}}
		},
		"a\u00a0b é\n",
		"a b é\n",
	},
}

// createFiles creates the file of each change, and a symbolic link to it. It returns the links by the change's name.
func createFiles(t *testing.T) map[string]string {
	t.Helper()
	dir := t.TempDir()
	links := map[string]string{}
	for name, change := range fileChanges {
		links[name] = filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(links[name]+".real", []byte(change.before), 0o644))
		require.NoError(t, os.Symlink(name+".real", links[name]))
	}
	return links
}

func assertFiles(t *testing.T, links map[string]string, want func(fileChange) string) {
	t.Helper()
	for name, link := range links {
		content, err := os.ReadFile(link + ".real")
		require.NoError(t, err)
		assert.Equal(t, want(fileChanges[name]), string(content), name)

		_, err = os.Readlink(link)
		assert.NoError(t, err, "%s: the link was replaced", name)
	}
}

func contentBefore(change fileChange) string { return change.before }
func contentAfter(change fileChange) string  { return change.after }

func TestCommandsOfActions(t *testing.T) {
	links := createFiles(t)
	for range 2 {
		for name, change := range fileChanges {
			command := change.action(links[name]).Command().String()
			output, err := exec.CommandContext(t.Context(), "bash", "-ec", command).CombinedOutput()
			require.NoError(t, err, "%s\n%s", command, output)
		}
		assertFiles(t, links, contentAfter)
	}
}

// newPlayer returns a function that plays the play on this machine with the real Ansible, and returns its output.
func newPlayer(t *testing.T, play *Play) func(args ...string) (string, error) {
	t.Helper()
	need.Tool(t, "ansible-playbook")

	var playbook strings.Builder
	require.NoError(t, play.Write(&playbook, "an introduction"))
	path := filepath.Join(t.TempDir(), "fix.yml")
	require.NoError(t, os.WriteFile(path, []byte(playbook.String()), 0o600))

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

func TestSlowTagsSelectTheEditsOfOneFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	var play Play
	play.StartProblem("a problem")
	for _, word := range []string{"a", "b"} {
		nodeFix := fixOn("localhost", fix.ReplaceTask("Replace", path, word, "x"))
		nodeFix.Check, nodeFix.Tags = "hosts."+word, []string{"hosts", "hosts." + word}
		play.AddFix(nodeFix)
	}
	runPlaybook := newPlayer(t, &play)

	for option, want := range map[string]string{"--tags=hosts.a": "xb", "--skip-tags=hosts.a": "ax", "--diff": "xx"} {
		require.NoError(t, os.WriteFile(path, []byte("ab"), 0o644))
		output, err := runPlaybook(option)
		require.NoError(t, err, output)

		content, err := os.ReadFile(path)
		require.NoError(t, err)
		assert.Equal(t, want, string(content), option)
	}
}

func TestSlowPlayStopsIfAnAddressHasMoved(t *testing.T) {
	for address, isHere := range map[string]bool{"127.0.0.1": true, "192.0.2.1": false} {
		fixOnLocalhost := fixOn("localhost", checks.Task{Name: "Ping", Module: "ansible.builtin.ping"})
		var play Play
		play.StartProblem("a problem")
		play.AddFix(fixOnLocalhost)
		play.RequireAddress(fixOnLocalhost.Node, netip.MustParseAddr(address))

		output, err := newPlayer(t, &play)()
		assert.Equal(t, isHere, err == nil, output)
		assert.Equal(t, isHere, strings.Contains(output, "TASK [Ping]"), output)
	}
}

// The real Ansible makes the same changes as the commands, shows them first, and stops if a file has changed since.
func TestSlowTasksOfActions(t *testing.T) {
	links := createFiles(t)
	var play Play
	play.StartProblem("a problem")
	for name, change := range fileChanges {
		// The tasks get no link, because Ansible cannot back up a file through one on ext4.
		nodeFix := fixOn("localhost")
		nodeFix.Steps = []checks.Automation{change.action(links[name] + ".real").Automation()}
		play.AddFix(nodeFix)
	}

	runPlaybook := newPlayer(t, &play)

	output, err := runPlaybook("--check", "--diff")
	require.NoError(t, err, output)
	assert.Equal(t, len(fileChanges), strings.Count(output, "\n+++ after"), output)
	assertFiles(t, links, contentBefore)

	output, err = runPlaybook()
	require.NoError(t, err, output)
	assertFiles(t, links, contentAfter)
	backups, _ := filepath.Glob(filepath.Join(filepath.Dir(links["add"]), "*~"))
	assert.Len(t, backups, len(fileChanges))

	output, err = runPlaybook()
	require.NoError(t, err, output)
	assert.Contains(t, output, "changed=0")

	require.NoError(t, os.WriteFile(links["add"], []byte("/dev/other /opt xfs\n"), 0o644))
	require.NoError(t, os.WriteFile(links["odd character"], []byte(fileChanges["odd character"].before), 0o644))
	output, err = runPlaybook()
	require.Error(t, err, output)
	assert.Contains(t, output, "has changed since the check, so check again. Expected: the file has no other line for /opt")
	assert.Contains(t, output, "changed=0")
}
