package cli

// These tests judge recordings of real machines, and examine the screen and the generated playbook.
// For each recording, a release offered fixes that did harm or that nobody could review.

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A judgedRecording holds the outputs for one recording.
type judgedRecording struct {
	// screen is the report as one line, without the marks that start comments.
	screen string
	// hosts are the nodes that the playbook has tasks for.
	hosts []string
	tasks []playbookTask
}

type playbookTask map[string]any

// String returns all keys and values of the task, without the backslashes of its regular expressions.
func (t playbookTask) String() string {
	return strings.ReplaceAll(fmt.Sprint(map[string]any(t)), `\`, "")
}

// changesWith returns the tasks that mention text, apart from those that only read or assert.
func (r judgedRecording) changesWith(text string) []playbookTask {
	return xslices.Filter(r.tasks, func(task playbookTask) bool {
		isReadOnly := task["ansible.builtin.slurp"] != nil || task["ansible.builtin.assert"] != nil
		return !isReadOnly && strings.Contains(task.String(), text)
	})
}

func judgeRecording(t *testing.T, name string) judgedRecording {
	t.Helper()
	playbookFile := filepath.Join(t.TempDir(), "fix.yml")
	args := []string{"judge", "--verbose", "-o", "tty", "-o", "playbook=" + playbookFile}

	var screen strings.Builder
	root := newTestCommand(t)
	root.SetArgs(append(args, extractRecording(t, name)...))
	root.SetOut(&screen)
	root.SetErr(&screen)
	if err := root.ExecuteContext(t.Context()); err != nil {
		require.ErrorAs(t, err, new(app.ExitStatus))
	}

	document, err := platform.ParseYAML([]byte(readFile(t, playbookFile)))
	require.NoError(t, err)
	var plays []struct {
		Hosts any
		Tasks []playbookTask
	}
	require.NoError(t, document.Load(&plays))
	require.Len(t, plays, 1)

	hosts, _ := plays[0].Hosts.([]any)
	return judgedRecording{
		screen: strings.Join(strings.Fields(strings.ReplaceAll(screen.String(), " # ", " ")), " "),
		hosts:  xslices.Map(hosts, func(host any) string { return fmt.Sprint(host) }),
		tasks:  plays[0].Tasks,
	}
}

// extractRecording unpacks the observations files of a recording, and returns their paths.
func extractRecording(t *testing.T, name string) []string {
	t.Helper()
	compressed, err := gzip.NewReader(strings.NewReader(readFile(t, "testdata", "fleet", name+".tar.gz")))
	require.NoError(t, err)

	var paths []string
	dir := t.TempDir()
	for archive := tar.NewReader(compressed); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return paths
		}
		require.NoError(t, err)

		content, err := io.ReadAll(archive)
		require.NoError(t, err)
		path := filepath.Join(dir, filepath.Base(header.Name))
		require.NoError(t, os.WriteFile(path, content, 0o600))
		paths = append(paths, path)
	}
}

// The nodes have public addresses and stock hosts files. files1 also has Docker's bridge, its only private address.
func TestRecordingDockerBridge(t *testing.T) {
	recording := judgeRecording(t, "docker-bridge")

	assert.Empty(t, recording.changesWith("172.17.0.1"))
	assert.NotContains(t, recording.screen, "172.17.0.1 files1")
	assert.NotEmpty(t, recording.changesWith("203.0.113.15 files1.example.com files1"))
}

// Carbonio is installed. The platform card of mbox1 has no address for now, but its management card has.
func TestRecordingCardDown(t *testing.T) {
	recording := judgeRecording(t, "card-down")

	assert.Empty(t, recording.hosts)
	assert.NotContains(t, recording.screen, "10.88.0.12 mbox1")
	assert.Contains(t, recording.screen, "interface that is down")
}

// The machines are healthy, but the inventory has exchanged ansible_host of proxy1 and files1.
func TestRecordingSwapped(t *testing.T) {
	recording := judgeRecording(t, "swapped")

	assert.NotContains(t, recording.hosts, "files1.example.com")
	assert.NotContains(t, recording.hosts, "proxy1.example.com")
	assert.Empty(t, recording.changesWith("/etc/hosts"))

	assert.Contains(t, recording.screen, "the ansible_host of files1.example.com is 10.77.0.14, but that machine is proxy1.example.com")
	assert.NotContains(t, recording.screen, "set-hostname")
	assert.NotContains(t, recording.screen, "in /etc/hosts and in the inventory")
}

// Carbonio is installed, no time service runs, and the clocks are ten minutes apart from their server.
func TestRecordingClockStep(t *testing.T) { assert.Empty(t, judgeRecording(t, "clock-step").hosts) }

// svc1 has the line "::1 localhost ip6-localhost ip6-loopback cache-local".
func TestRecordingAlias(t *testing.T) {
	tasks := judgeRecording(t, "alias").changesWith("::1")

	require.Len(t, tasks, 1)
	assert.Contains(t, tasks[0].String(), "ansible.builtin.replace")
	assert.Contains(t, tasks[0].String(), "replace:::1 ip6-localhost ip6-loopback cache-local1 ", "only the word localhost is removed")
}

// The nodes mail.a.example.com and mail.b.example.com have the same short name.
func TestRecordingShortNameTwice(t *testing.T) {
	recording := judgeRecording(t, "short-name-twice")

	assert.NotEmpty(t, recording.changesWith("10.77.0.13 mail.a.example.com"))
	assert.Empty(t, recording.changesWith(".example.com mail"))
}

// Five cloud images as they come.
func TestRecordingStock(t *testing.T) {
	recording := judgeRecording(t, "stock")

	assert.Len(t, recording.tasks, 16)
	assert.LessOrEqual(t, len(recording.changesWith("tags:[hosts")), 5)
	assert.Len(t, recording.changesWith("ansible.builtin.hostname"), 2, "system.hostname and hosts.self each work alone")
	assert.Len(t, recording.changesWith("/etc/cloud/"), 1)

	require.Len(t, recording.hosts, 5)
	for _, node := range recording.hosts {
		line := " " + node + " " + platform.ShortHostname(node)
		assert.Len(t, recording.changesWith(line+" not_on:["+node+"]"), 1, "the other nodes get the line of %s", node)
		assert.Len(t, recording.changesWith(line+"1]"), 1, "%s replaces its loopback line", node)
	}
}

// The nodes are stock machines. hosts.localhost, hosts.self and hosts.nodes all change /etc/hosts.
func TestTheScreenShowsOneHostsFixForEachNode(t *testing.T) {
	recording := judgeRecording(t, "stock")

	assert.Equal(t, len(recording.hosts), strings.Count(recording.screen, "case $(cut "))
	assert.Contains(t, recording.screen, "See the fixes for numbers 2 and 3 above.")
}

// system.hostname and the fix of /etc/hosts both rename the machines.
func TestTheScreenRenamesEachNodeOnce(t *testing.T) {
	var page strings.Builder
	root := newTestCommand(t)
	root.SetArgs(append([]string{"judge"}, extractRecording(t, "stock")...))
	root.SetOut(&page)
	require.ErrorAs(t, root.ExecuteContext(t.Context()), new(app.ExitStatus))

	entries, _, _ := strings.Cut(page.String(), "START HERE")
	assert.Equal(t, 5, strings.Count(entries, "hostnamectl set-hostname"))
}

// The inventory also lists backup1, a stock machine, in [backup].
func TestRecordingOtherServer(t *testing.T) {
	recording := judgeRecording(t, "other-server")

	assert.Empty(t, recording.hosts)
	assert.Contains(t, recording.screen, "1 problem, 1 warning")
	assert.NotContains(t, recording.screen, "hostnamectl")
}

// The own line of svc1 is in its /etc/hosts twice.
func TestRecordingTwice(t *testing.T) {
	recording := judgeRecording(t, "twice")

	assert.Equal(t, []string{"svc1.example.com"}, recording.hosts)
	assert.Contains(t, recording.screen, "1. ✗ svc1.example.com is on 2 lines")
}

// The machines are stock, and DNS still gives mta1 the address of its predecessor.
func TestRecordingEmptyCommand(t *testing.T) {
	recording := judgeRecording(t, "empty-command")

	assert.Equal(t, []string{"mbox1.example.com", "svc1.example.com"}, recording.hosts)
	assert.Empty(t, recording.changesWith("mta1.example.com"))
	assert.NotContains(t, recording.screen, "executable=")
}

// The machines are healthy, and the inventory also lists localhost.
func TestRecordingLocalhost(t *testing.T) {
	assert.Contains(t, judgeRecording(t, "localhost").screen, "PASSED")
}

// DNS has 10.0.0.99 for mbox, but the machine and all hosts files have 10.0.0.12. The nodes were network namespaces.
func TestRecordingStaleRecord(t *testing.T) {
	for _, name := range []string{"stale-record-names", "stale-record-inventory"} {
		entries, _, _ := strings.Cut(judgeRecording(t, name).screen, "START HERE")

		assert.Equal(t, 1, strings.Count(entries, "mbox.example.com. IN A 10.0.0.12"), name)
		assert.NotRegexp(t, "may have reached|Compare the node's address", entries, name)
	}
}
