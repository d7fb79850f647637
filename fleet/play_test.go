package fleet

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"os"
	"os/exec"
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
	require.NoError(t, os.WriteFile(filepath.Join(bin, "ansible-playbook"), []byte("#!/bin/sh\ncd ${1%/*}\n"+script), 0o700)) //nolint:gosec // it is a program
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

// The self-extracting script replaces itself with the program on its first run.
func TestSelfExtractor(t *testing.T) {
	program, packed := filepath.Join(t.TempDir(), "program"), filepath.Join(t.TempDir(), "packed")
	text := []byte("#!/bin/sh\necho \"$@\" \"$(cat)\"\n")
	require.NoError(t, os.WriteFile(program, text, 0o600))
	require.NoError(t, writeSelfExtractor(program, packed, "r1"))
	require.NoError(t, os.Chmod(packed, 0o700)) //nolint:gosec // it is a program

	for range 2 {
		cmd := exec.CommandContext(t.Context(), packed, "a b", "c")
		cmd.Stdin = strings.NewReader("and what is read")
		output, err := cmd.Output()
		require.NoError(t, err)
		require.Equal(t, "a b c and what is read\n", string(output))
	}

	unpacked, err := os.ReadFile(packed)
	require.NoError(t, err)
	require.Equal(t, text, unpacked)
}

// If no host starts, the error quotes Ansible's error line and none of its other output.
func TestRunWithoutAnyHost(t *testing.T) {
	_, _, err := runFakePlaybook(t, t.Context(), Play{Playbook: PlaybookObserve}, "echo usage: a lot >&2; echo 'ansible-playbook: error: unrecognized arguments: --x' >&2; exit 2", nil)
	require.EqualError(t, err, "ansible-playbook: exit status 2: ansible-playbook: error: unrecognized arguments: --x")
	t.Setenv("PATH", t.TempDir())
	_, err = Play{Playbook: PlaybookObserve}.Run(t.Context(), t.TempDir(), nil)
	require.ErrorIs(t, err, ErrNoAnsible)
}

func TestAnsibleComesOnlyFromTheSearchPath(t *testing.T) {
	_, _, err := runFakePlaybook(t, t.Context(), Play{Playbook: PlaybookObserve, SearchPath: []string{t.TempDir()}}, "", nil)
	require.ErrorIs(t, err, ErrNoAnsible)
}

// An interrupted run cleans up with the passwords that the user typed, and names the hosts that it could not clean.
func TestRunInterrupted(t *testing.T) {
	const script = `case $1 in
*clean.yml) cat > typed; echo '{"host": "a", "task": "` + cleanupTaskName + `", "state": "ok"}' ;;
*) echo '{"typed": ["one", "two"]}'; printf '{"host": "%s", "task": "` + prepareTaskName + `"}\n' a b; exec sleep 600 ;;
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
	require.EqualError(t, err, "ansible-playbook began no task in 1ms")
}

func TestOutcome(t *testing.T) {
	const timeoutMessage = "The ansible.builtin.command action failed to execute in the expected time frame (60) and was terminated" // This is the message of ansible-core 2.14.
	synctest.Test(t, func(t *testing.T) {
		hosts, results := hostTracker{}, t.TempDir()
		sendEvent := func(host, task, state, why string) {
			hosts.recordEvent(taskEvent{Host: host, Task: task, State: state, Message: why}, beganWatcher(func(string) {}))
		}

		for _, host := range []string{"done", "hung", "censored", "waited for", "idle"} {
			sendEvent(host, "Observe", "", "")
		}
		<-time.After(time.Minute)
		require.NoError(t, os.WriteFile(filepath.Join(results, "done"), nil, 0o600))

		sendEvent("done", cleanupTaskName, "unreachable", "which takes nothing from what it saw")
		sendEvent("hung", "Observe", "failed", "")
		sendEvent("hung", "Say why", "", "")
		sendEvent("hung", "Say why", "failed", timeoutMessage)
		sendEvent("censored", "Observe", "unreachable", "")
		sendEvent("idle", "Observe", "ok", "")
		require.Equal(t, Outcome{
			Files: map[string]string{"done": filepath.Join(results, "done")},
			Failed: map[string]Failure{
				"hung":       {"Observe", timeoutMessage, time.Minute},
				"censored":   {"Observe", "the run ended before it was done", 0},
				"waited for": {"Observe", "it had not answered when the run ended", time.Minute},
				"idle":       {"", "the run ended before it was done", 0},
			},
		}, hosts.playOutcome(results))
	})
}
