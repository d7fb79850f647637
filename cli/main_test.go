package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"
	"syscall"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/checkout"
	"carbonio-check/fixtures/fakes3"
	"carbonio-check/internal/cli/app"
)

// TestMain makes the name carbonio-check run this test binary, so that the race detector also covers subprocesses.
func TestMain(m *testing.M) {
	syscall.Umask(0o022) // The checks judge the modes of the files that the tests write below --root.

	os.Setenv("GORACE", "atexit_sleep_ms=0") // By default, the race detector waits a second at exit.
	// A configuration that is installed on the test machine must not affect the tests.
	systemConfigPath = "/nonexistent/config.yaml"
	testscript.Main(m, map[string]func(){"carbonio-check": func() { Main("") }})
}

// buildBinary builds the program as it is shipped, static and stripped, and returns its path.
func buildBinary(t testing.TB) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "carbonio-check")
	require.NoError(t, checkout.Build(repositoryRoot, path))
	return path
}

// TestScripts tests the command line with the scripts in testdata. The scripts start the program several hundred
// times, so they use the shipped binary: with the race detector each start takes ten times as long.
func TestScripts(t *testing.T) {
	program := buildBinary(t)
	for dir, setUp := range map[string]func(*testscript.Env) error{
		"script":  func(*testscript.Env) error { return nil },
		"s3bench": startObjectStores,
		"remote":  startBrokers,
	} {
		testscript.Run(t, testscript.Params{
			Dir:                 filepath.Join("testdata", dir),
			RequireExplicitExec: true,
			Cmds: map[string]func(*testscript.TestScript, bool, []string){
				"exits": scriptExits, "keys": scriptKeys, "put": scriptPut, "leave": scriptLeave,
			},
			Setup: func(env *testscript.Env) error {
				// The terminal and locale settings of the test machine must not affect the output.
				for _, v := range []string{"COLUMNS", "NO_COLOR", "LC_CTYPE", "LANG"} {
					env.Setenv(v, "")
				}
				env.Setenv("LC_ALL", "C.UTF-8")
				env.Setenv("PATH", filepath.Dir(program)+string(filepath.ListSeparator)+env.Getenv("PATH"))
				return setUp(env)
			},
		})
	}
}

// scriptExits implements "exits STATUS COMMAND…", which runs a command that must end with that status.
func scriptExits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits STATUS COMMAND…")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	err = ts.Exec(args[1], args[2:]...)
	got := 0
	if e, ok := errors.AsType[*exec.ExitError](err); ok {
		got = e.ExitCode()
	} else {
		ts.Check(err)
	}

	if got != want {
		ts.Fatalf("exit status %d, want %d", got, want)
	}
}

// A run that is interrupted during a hanging benchmark still writes its report, marks it as interrupted, and leaves
// no temporary file or object behind. The benchmark runs last, so all other probes have finished by then.
func TestInterruptStillWritesTheReport(t *testing.T) {
	for _, signal := range []os.Signal{os.Interrupt, syscall.SIGTERM} {
		t.Run(signal.String(), func(t *testing.T) {
			benchmarkObject := regexp.MustCompile(`/\d+/\d+-\w+$`) // size, number and tag
			benchmark := make(chan struct{})
			announceBenchmark := sync.OnceFunc(func() { close(benchmark) })
			server, err := fakes3.Start(fakes3.Options{Intercept: func(_ http.ResponseWriter, r *http.Request) bool {
				if !benchmarkObject.MatchString(r.URL.Path) {
					return false
				}
				announceBenchmark()
				if r.Method == http.MethodGet {
					<-r.Context().Done() // No download finishes, so nothing is measured, however slow the machine is.
					return true
				}
				return false
			}})
			require.NoError(t, err)
			defer server.Close()
			config := filepath.Join(t.TempDir(), "config.yaml")
			require.NoError(t, os.WriteFile(config, fmt.Appendf(nil, "s3: [{endpoint: %q, bucket: %s, path_style: true, access_key: {env: A}, secret_key: {env: B}}]\n",
				server.URL(), fakes3.DefaultBucket), 0o600))
			t.Setenv("A", fakes3.DefaultAccessKey)
			t.Setenv("B", fakes3.DefaultSecretKey)
			dir, cmd := startOnFakeRoot(t, "", "-o", "json=report.json", "-c", config, "--benchmark", "s3.throughput", "clock.timezone")
			<-benchmark
			require.NoError(t, cmd.Process.Signal(signal))

			err = cmd.Wait()
			require.Equal(t, int(app.ExitInterrupted), exitCode(err), "%v", err)
			assert.Empty(t, server.Keys())

			var r struct {
				Run      struct{ Interrupted bool }
				Verdict  string
				Findings []struct{ Check, Status, Message string }
			}

			b, err := os.ReadFile(filepath.Join(dir, "report.json"))
			require.NoError(t, err)
			require.NoError(t, json.Unmarshal(b, &r))
			assert.True(t, r.Run.Interrupted)
			assert.NotEqual(t, "ready", r.Verdict)

			statuses := map[string]string{}
			for _, f := range r.Findings {
				statuses[f.Check] = f.Status
			}

			assert.Equal(t, "unknown", statuses["s3.throughput"])
			assert.Equal(t, "pass", statuses["clock.timezone"])
			left, err := filepath.Glob(filepath.Join(dir, ".report*"))
			require.NoError(t, err)
			assert.Empty(t, left)
		})
	}
}

// The deadline ends a run like an interrupt, but with another exit status: the unfinished checks are unknown.
func TestDeadlineStillWritesTheReport(t *testing.T) {
	_, cmd := startWithHangingTimeServer(t, "-o", "json", "--timeout", "1m", "--deadline", "300ms", "clock.offset")
	assert.Equal(t, 3, exitCode(cmd.Wait()))
}

// An interrupt ends judge while it is blocked on a pipe that delivers no data.
func TestInterruptEndsReading(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "pipe")
	require.NoError(t, syscall.Mkfifo(pipe, 0o600))
	cmd := exec.Command("carbonio-check", "judge", pipe, "-")
	stdin, err := cmd.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Process.Kill() })
	w, err := os.OpenFile(pipe, os.O_WRONLY, 0) // This returns once judge has opened the pipe.
	require.NoError(t, err)
	defer w.Close()
	defer stdin.Close()
	require.NoError(t, cmd.Process.Signal(os.Interrupt))
	assert.Equal(t, int(app.ExitInterrupted), exitCode(cmd.Wait()))
}

// The deadline ends judge while it is blocked on a pipe that has no writer.
func TestDeadlineEndsReading(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "pipe")
	require.NoError(t, syscall.Mkfifo(pipe, 0o600))
	output, err := exec.Command("carbonio-check", "judge", "--deadline", "10ms", pipe).CombinedOutput()
	assert.Equal(t, 2, exitCode(err))
	assert.Equal(t, "carbonio-check: could not read and evaluate the files within the --deadline of 10ms\n", string(output))
}

// startWithHangingTimeServer starts carbonio-check on a file system whose only time server never replies. It returns
// once that server has received a request.
func startWithHangingTimeServer(t *testing.T, args ...string) (dir string, cmd *exec.Cmd) {
	t.Helper()
	server, err := net.ListenPacket("udp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { server.Close() })
	port := server.LocalAddr().(*net.UDPAddr).Port
	dir, cmd = startOnFakeRoot(t, fmt.Sprintf("server 127.0.0.1 port %d iburst\n", port), args...)
	_, _, err = server.ReadFrom(make([]byte, 512))
	require.NoError(t, err)

	return dir, cmd
}

// startOnFakeRoot starts carbonio-check on a temporary file system with the given chrony configuration.
func startOnFakeRoot(t *testing.T, chrony string, args ...string) (dir string, cmd *exec.Cmd) {
	t.Helper()
	dir = t.TempDir()
	root := filepath.Join(dir, "root")
	for name, text := range map[string]string{
		"etc/chrony/chrony.conf": chrony,
		"etc/timezone":           "Etc/UTC\n",
		"etc/hostname":           "srv1.example.com\n",
		"etc/os-release":         "ID=ubuntu\nVERSION_ID=\"24.04\"\nVERSION_CODENAME=noble\n",
	} {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(root, name), []byte(text), 0o644))
	}

	require.NoError(t, os.Symlink("/usr/share/zoneinfo/Etc/UTC", filepath.Join(root, "etc/localtime")))

	cmd = exec.Command("carbonio-check", append([]string{"--root", root, "--phase", "preinstall"}, args...)...)
	cmd.Dir = dir
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Process.Kill() })
	return dir, cmd
}

func exitCode(err error) int {
	if e, ok := errors.AsType[*exec.ExitError](err); ok {
		return e.ExitCode()
	}
	return 0
}
