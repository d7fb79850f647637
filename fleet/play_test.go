package fleet

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// testRunID is random, so that the cleanup of a play cannot terminate the processes of another test.
var testRunID = rand.Text()

// A beganWatcher is a Watcher that calls itself when a host begins.
type beganWatcher func(host string)

func (w beganWatcher) Began(host string) { w(host) }
func (beganWatcher) Ended(string)        {}
func (beganWatcher) Cleaning()           {}

// runFakePlaybook runs a play with a shell script in place of ansible-playbook. The script's first argument is the
// playbook.
func runFakePlaybook(t *testing.T, ctx context.Context, play Play, script string, began beganWatcher) (dir string, outcome Outcome, err error) {
	t.Helper()
	bin := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(bin, "ansible-playbook"), []byte("#!/bin/sh\ncd ${1%/*}\n"+script), 0o700))
	t.Setenv("PATH", bin+":/usr/bin:/bin")
	dir = t.TempDir()
	play.ID, play.Program = testRunID, filepath.Join(bin, "ansible-playbook")
	play.Time = cmp.Or(play.Time, time.Hour)
	outcome, err = play.Run(ctx, dir, began)
	return dir, outcome, err
}

func TestRun(t *testing.T) {
	play := Play{Playbook: PlaybookObserve, Inventory: []string{"one", "two"}, Nodes: 3, Brief: map[string]string{"run": "r1"}, Time: time.Minute, Ansible: []string{"--limit", "a b"}}
	began := 0
	dir, outcome, err := runFakePlaybook(t, t.Context(), play, `
printf '%s\n' "$@" > args
touch $CARBONIO_CHECK_RUN/a
env | grep ANSIBLE_ > env
cat <<'END'
{"host": "localhost", "task": "Prepare", "state": "", "why": ""}
[WARNING]: of no interest
{"host": "a", "task": "Observe", "state": "", "why": ""}
{"host": "a", "task": "Observe", "state": "ok", "why": ""}
{"host": "b", "task": "Observe", "state": "", "why": ""}
{"host": "b", "task": "Observe", "state": "unreachable", "why": "ssh:\n\u001b[31mrefused"}
{"host": "b", "task": "Observe", "state": "failed", "why": "and then this"}
END
exit 4`, func(string) { began++ })
	require.NoError(t, err, "a failed host does not fail the play")
	require.Equal(t, map[string]string{"a": filepath.Join(dir, testRunID, "a")}, outcome.Files)
	require.Equal(t, map[string]Failure{"b": {Task: "Observe", Why: "ssh: \ufffd[31mrefused"}}, outcome.Failed, "the first reason, on one line")
	require.Equal(t, 2, began)

	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(dir, name))
		require.NoError(t, err)
		return string(text)
	}

	assert.Equal(t, "--forks\n3\n--inventory\none\n--inventory\ntwo\n--limit\na b\n", read("args")[strings.Index(read("args"), "--forks"):])
	assert.Contains(t, read("env"), "ANSIBLE_KEEP_REMOTE_FILES=0\n")
	assert.Equal(t, "- import_playbook: carbonio.check.all\n", read("all.yml"))
	assert.FileExists(t, filepath.Join(dir, "collections/ansible_collections/carbonio/check/roles/observe/tasks/main.yml"))
	var vars map[string]any
	require.NoError(t, json.Unmarshal([]byte(read("vars.json")), &vars))
	assert.Equal(t, []any{}, vars["carbonio_check_subjects"])
	assert.Equal(t, dir, vars["carbonio_check_results"])
}

// If no host starts, the error quotes Ansible's error line and none of its other output.
func TestRunWithoutAnyHost(t *testing.T) {
	_, _, err := runFakePlaybook(t, t.Context(), Play{Playbook: PlaybookObserve}, "echo usage: a lot >&2; echo 'ansible-playbook: error: unrecognized arguments: --x' >&2; exit 2", nil)
	require.EqualError(t, err, "ansible-playbook: exit status 2: ansible-playbook: error: unrecognized arguments: --x")
	t.Setenv("PATH", t.TempDir())
	_, err = Play{Playbook: PlaybookObserve}.Run(t.Context(), t.TempDir(), nil)
	require.ErrorIs(t, err, ErrNoAnsible)
}

// The output is that of ansible-core 2.14 with a read-only home directory.
func TestErrorKeepsItsReason(t *testing.T) {
	const heading = "ERROR: Unhandled exception when retrieving DEFAULT_LOCAL_TMP:"
	const reason = "[Errno 30] Read-only file system: '/root/.ansible/tmp/ansible-local-12403jbj6_6ko'"

	assert.Equal(t, heading+" "+reason, findErrorLine("[WARNING]: before\n"+heading+"\n"+reason+"\n[WARNING]: after\n"))
	assert.Equal(t, heading, findErrorLine(heading+"\n\n"))
}

func TestAnsibleComesOnlyFromTheSearchPath(t *testing.T) {
	_, _, err := runFakePlaybook(t, t.Context(), Play{Playbook: PlaybookObserve, SearchPath: []string{t.TempDir()}}, "", nil)
	require.ErrorIs(t, err, ErrNoAnsible)
}

// An interrupted run cleans up with the passwords that the user typed, and names the hosts that it could not clean.
func TestRunInterrupted(t *testing.T) {
	const script = `case $1 in
*clean.yml) cat > typed; echo '{"host": "a", "task": "Clean up", "state": "ok", "directory": "removed"}' ;;
*) echo '{"typed": ["one", "two"]}'; printf '{"host": "%s", "task": "Observe", "directory": "present"}\n' a b; exec sleep 600 ;;
esac`
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	dir, outcome, err := runFakePlaybook(t, ctx, Play{Playbook: PlaybookObserve}, script, func(host string) {
		if host == "b" {
			cancel()
		}
	})
	require.NoError(t, err)
	require.Equal(t, []string{"b"}, outcome.Left)

	typed, err := os.ReadFile(filepath.Join(dir, "typed"))
	require.NoError(t, err)
	require.Equal(t, "one\ntwo\n", string(typed))
}

func TestRunEndsAnsibleThatHangs(t *testing.T) {
	_, _, err := runFakePlaybook(t, t.Context(), Play{Playbook: PlaybookObserve, Time: time.Millisecond}, "exec sleep 600", nil)
	require.EqualError(t, err, "ansible-playbook did not start any task within 1ms")
}

func TestOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hosts, results := hostTracker{}, t.TempDir()
		send := func(event taskEvent) { hosts.recordEvent(event, beganWatcher(func(string) {})) }

		for _, host := range []string{"done", "hung", "cut off", "waited for", "idle"} {
			send(taskEvent{Host: host, Task: "Observe", RunDir: runDirPresent})
		}
		<-time.After(time.Minute)
		require.NoError(t, os.WriteFile(filepath.Join(results, "done"), nil, 0o600))

		send(taskEvent{Host: "done", Task: "Observe", State: "ok", RunDir: runDirRemoved})
		send(taskEvent{Host: "hung", Task: "Log in", State: "failed", Message: "timeout", SilentSeconds: 40, RunDir: "absent"})
		send(taskEvent{Host: "cut off", Task: "Observe", State: "unreachable", Message: "lost", RunDir: runDirLeft})
		send(taskEvent{Host: "idle", Task: "Observe", State: "ok"})

		require.Equal(t, Outcome{
			Files: map[string]string{"done": filepath.Join(results, "done")},
			Failed: map[string]Failure{
				"hung":       {"Log in", "timeout", 40 * time.Second},
				"cut off":    {"Observe", "lost", 0},
				"waited for": {"Observe", "the node had not responded when the run ended", time.Minute},
				"idle":       {"", "the run ended before the node had finished", 0},
			},
		}, hosts.playOutcome(results))
		require.Equal(t, []string{"cut off", "idle", "waited for"}, hosts.namesWithRunDir())
	})
}
