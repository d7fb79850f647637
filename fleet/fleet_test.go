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

// id is of no other test that runs on this machine.
var id = rand.Text()

// A watcher is called when a host begins.
type watcher func(host string)

func (w watcher) Began(host string) { w(host) }
func (watcher) Ended(string)        {}
func (watcher) Cleaning()           {}

// run runs a play with this script in the place of ansible-playbook. Its first argument is the
// playbook.
func run(t *testing.T, ctx context.Context, play Play, script string, began watcher) (dir string, out Outcome, err error) {
	t.Helper()
	bin := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(bin, "ansible-playbook"), []byte("#!/bin/sh\ncd ${1%/*}\n"+script), 0o700)) //nolint:gosec // it is a program
	t.Setenv("PATH", bin+":/usr/bin:/bin")
	dir = t.TempDir()
	play.ID, play.Program = id, filepath.Join(bin, "ansible-playbook")
	play.Time = cmp.Or(play.Time, time.Hour)
	out, err = play.Run(ctx, dir, began)
	return dir, out, err
}

func TestRun(t *testing.T) {
	play := Play{Playbook: Look, Inventory: []string{"one", "two"}, Nodes: 3, Brief: map[string]string{"run": "r1"}, Time: time.Minute, Ansible: []string{"--limit", "a b"}}
	began := 0
	dir, out, err := run(t, t.Context(), play, `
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
	require.NoError(t, err, "a host that fails costs itself")
	require.Equal(t, map[string]string{"a": filepath.Join(dir, id, "a")}, out.Files)
	require.Equal(t, map[string]Failure{"b": {Task: "Observe", Why: "ssh: \ufffd[31mrefused"}}, out.Failed, "the first reason, on one line")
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

// What is copied to a node becomes the program when it is first run there.
func TestPack(t *testing.T) {
	program, packed := filepath.Join(t.TempDir(), "program"), filepath.Join(t.TempDir(), "packed")
	text := []byte("#!/bin/sh\necho \"$@\" \"$(cat)\"\n")
	require.NoError(t, os.WriteFile(program, text, 0o600))
	require.NoError(t, pack(program, packed, "r1"))
	require.NoError(t, os.Chmod(packed, 0o700)) //nolint:gosec // it is a program
	for range 2 {
		cmd := exec.CommandContext(t.Context(), packed, "a b", "c")
		cmd.Stdin = strings.NewReader("and what is read")
		out, err := cmd.Output()
		require.NoError(t, err)
		require.Equal(t, "a b c and what is read\n", string(out))
	}
	unpacked, err := os.ReadFile(packed)
	require.NoError(t, err)
	require.Equal(t, text, unpacked)
}

// What costs all hosts is an error in Ansible's own words, without the rest of what it says.
func TestRunNobody(t *testing.T) {
	_, _, err := run(t, t.Context(), Play{Playbook: Look}, "echo usage: a lot >&2; echo 'ansible-playbook: error: unrecognized arguments: --x' >&2; exit 2", nil)
	require.EqualError(t, err, "ansible-playbook: exit status 2: ansible-playbook: error: unrecognized arguments: --x")
	t.Setenv("PATH", t.TempDir())
	_, err = Play{Playbook: Look}.Run(t.Context(), t.TempDir(), nil)
	require.ErrorIs(t, err, ErrNoAnsible)
}

// An interrupted run cleans up with the passwords that were typed, and names where it could not.
func TestRunInterrupted(t *testing.T) {
	const script = `case $1 in
*clean.yml) cat > typed; echo '{"host": "a", "task": "` + last + `", "state": "ok"}' ;;
*) echo '{"typed": ["one", "two"]}'; printf '{"host": "%s", "task": "` + first + `"}\n' a b; exec sleep 600 ;;
esac`
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	dir, out, err := run(t, ctx, Play{Playbook: Look}, script, func(host string) {
		if host == "b" {
			cancel()
		}
	})
	require.NoError(t, err)
	require.Equal(t, []string{"b"}, out.Left)
	typed, err := os.ReadFile(filepath.Join(dir, "typed"))
	require.NoError(t, err)
	require.Equal(t, "one\ntwo\n", string(typed))
}

func TestRunEndsAnsibleThatHangs(t *testing.T) {
	_, _, err := run(t, t.Context(), Play{Playbook: Look, Time: time.Millisecond}, "exec sleep 600", nil)
	require.EqualError(t, err, "ansible-playbook began no task in 1ms")
}

func TestOutcome(t *testing.T) {
	const late = "The ansible.builtin.command action failed to execute in the expected time frame (60) and was terminated" // ansible-core 2.14
	synctest.Test(t, func(t *testing.T) {
		all, results := hosts{}, t.TempDir()
		note := func(host, task, state, why string) {
			all.note(event{Host: host, Task: task, State: state, Why: why}, watcher(func(string) {}))
		}
		for _, host := range []string{"done", "hung", "censored", "waited for", "idle"} {
			note(host, "Observe", "", "")
		}
		<-time.After(time.Minute)
		require.NoError(t, os.WriteFile(filepath.Join(results, "done"), nil, 0o600))
		note("done", last, "unreachable", "which takes nothing from what it saw")
		note("hung", "Observe", "failed", "")
		note("hung", "Say why", "", "")
		note("hung", "Say why", "failed", late)
		note("censored", "Observe", "unreachable", "")
		note("idle", "Observe", "ok", "")
		require.Equal(t, Outcome{
			Files: map[string]string{"done": filepath.Join(results, "done")},
			Failed: map[string]Failure{
				"hung":       {"Observe", late, time.Minute},
				"censored":   {"Observe", "the run ended before it was done", 0},
				"waited for": {"Observe", "it had not answered when the run ended", time.Minute},
				"idle":       {"", "the run ended before it was done", 0},
			},
		}, all.outcome(results))
	})
}
