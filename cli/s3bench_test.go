package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/fakes3"
	"carbonio-check/internal/cli/app"
	"carbonio-check/s3bench"
	"carbonio-check/s3bench/store"
)

// startObjectStores starts the fake S3 servers for a script in testdata/s3bench: $S3 and $OLD are healthy, $TLS uses
// HTTPS, $LOCKED has object lock, $NODELETE denies deletions, and $FROZEN does not respond.
func startObjectStores(env *testscript.Env) error {
	env.Setenv("AWS_ACCESS_KEY_ID", fakes3.DefaultAccessKey)
	env.Setenv("AWS_SECRET_ACCESS_KEY", fakes3.DefaultSecretKey)
	env.Setenv("BUCKET", fakes3.DefaultBucket)
	for name, o := range map[string]fakes3.Options{
		"S3": {}, "OLD": {}, "TLS": {TLS: true}, "LOCKED": {ObjectLock: true},
		"FROZEN": {Intercept: func(_ http.ResponseWriter, r *http.Request) bool {
			<-r.Context().Done()
			return true
		}},
		"NODELETE": {Deny: func(a string) bool { return a == "s3:DeleteObject" }},
	} {
		o.Latency = 5 * time.Millisecond // Without latency, a benchmark would use all processors.
		server, err := fakes3.Start(o)
		if err != nil {
			return err
		}

		env.Defer(func() { server.Close() })
		env.Setenv(name, server.URL())
		env.Values[name] = server
	}

	return os.WriteFile(filepath.Join(env.WorkDir, "ca.pem"), env.Values["TLS"].(*fakes3.Server).CAPEM(), 0o600)
}

// scriptKeys implements "keys SERVER KEY…", which asserts that the bucket holds exactly these keys.
func scriptKeys(ts *testscript.TestScript, neg bool, args []string) {
	server := ts.Value(args[0]).(*fakes3.Server)
	got := strings.Join(server.Keys(), " ")
	if want := strings.Join(args[1:], " "); (got == want) == neg {
		ts.Fatalf("keys in the bucket: %q", got)
	}
}

// scriptPut implements "put SERVER KEY…", which writes objects as another application would.
func scriptPut(ts *testscript.TestScript, _ bool, args []string) {
	for _, key := range args[1:] {
		ts.Value(args[0]).(*fakes3.Server).Put(key, []byte("foreign"))
	}
}

// scriptLeave implements "leave SERVER RUN NAME…", which writes objects as a killed benchmark would leave them.
func scriptLeave(ts *testscript.TestScript, _ bool, args []string) {
	s, err := store.Open(store.Config{
		Endpoint: ts.Value(args[0]).(*fakes3.Server).URL(), Bucket: fakes3.DefaultBucket, PathStyle: true,
		AccessKey: fakes3.DefaultAccessKey, SecretKey: fakes3.DefaultSecretKey,
	})

	ts.Check(err)
	defer s.Close()
	killed := s.Namespace(args[1])
	for _, name := range args[2:] {
		_, err := killed.Put(context.Background(), name, strings.NewReader("content"), 7)
		ts.Check(err)
	}
}

// A runningBenchmark is an s3bench process that is writing to its own fake server.
type runningBenchmark struct {
	*exec.Cmd
	server  *fakes3.Server
	foreign []string
	dir     string
	output  bytes.Buffer
}

// startBenchmark starts a long benchmark and returns once it is sending requests. If change is not nil, it may
// modify the command before the start.
func startBenchmark(t *testing.T, change func(*runningBenchmark)) *runningBenchmark {
	t.Helper()
	for _, s := range []os.Signal{os.Interrupt, syscall.SIGHUP} {
		// Under nohup or in the background, the benchmark would inherit that a signal is ignored. It inherits no handler.
		if signal.Ignored(s) {
			signal.Notify(make(chan os.Signal, 1), s)
		}
	}

	var requests atomic.Int64
	busy := make(chan struct{})
	server, err := fakes3.Start(fakes3.Options{Versioning: true, Intercept: func(http.ResponseWriter, *http.Request) bool {
		if requests.Add(1) == 100 {
			close(busy)
		}

		return false
	}})
	require.NoError(t, err)
	t.Cleanup(func() { server.Close() })
	b := &runningBenchmark{server: server, dir: t.TempDir(), foreign: []string{"carbonio-check/ffeeddccbbaa9988/1000/1", "carbonio-check/readme", "mail"}}
	for _, key := range b.foreign {
		server.Put(key, []byte("foreign"))
	}

	b.Cmd = exec.Command("carbonio-check", "s3bench", "--endpoint", server.URL(), "--bucket", fakes3.DefaultBucket, "--sizes", "1000", "--duration", "1m", "--objects", "1000000", "-o", "json=bench.json", "-o", "tty")
	b.Dir = b.dir
	b.Env = append(os.Environ(), "AWS_ACCESS_KEY_ID="+fakes3.DefaultAccessKey, "AWS_SECRET_ACCESS_KEY="+fakes3.DefaultSecretKey)
	b.Stdout, b.Stderr = &b.output, &b.output
	if change != nil {
		change(b)
	}

	require.NoError(t, b.Start())
	t.Cleanup(func() { _ = b.Process.Kill() })
	select {
	case <-busy:
	case <-time.After(time.Minute):
		t.Fatal("nothing happened")
	}

	return b
}

// requireCleanInterrupt checks that an interrupted benchmark left nothing but its result in the bucket and the
// directory, and leaked no key. It returns the result.
func (b *runningBenchmark) requireCleanInterrupt(t *testing.T) s3bench.Result {
	t.Helper()
	assert.ElementsMatch(t, b.foreign, b.server.Keys())
	assert.Len(t, b.server.Versions(), len(b.foreign))
	files, err := os.ReadDir(b.dir)
	require.NoError(t, err)
	require.Len(t, files, 1, "no temporary file")

	text, err := os.ReadFile(filepath.Join(b.dir, "bench.json"))
	require.NoError(t, err)
	var r s3bench.Result
	require.NoError(t, json.Unmarshal(text, &r))
	assert.True(t, r.Interrupted)
	require.NotEmpty(t, r.Steps)

	for _, m := range b.server.Mutations() {
		require.True(t, strings.HasPrefix(m.Key, "carbonio-check/"+r.ID+"/"), m.Key)
	}
	output := b.output.String() + string(text)
	assert.NotContains(t, output, fakes3.DefaultSecretKey)
	assert.NotContains(t, output, fakes3.DefaultAccessKey)

	return r
}

// After a signal, the benchmark writes its partial result and restores the bucket. No secret appears anywhere, not
// even in the command line of the process.
func TestS3benchInterrupted(t *testing.T) {
	for _, signal := range []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP} {
		t.Run(signal.String(), func(t *testing.T) {
			b := startBenchmark(t, nil)
			title, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(b.Process.Pid), "cmdline"))
			if err == nil {
				assert.NotContains(t, string(title), fakes3.DefaultSecretKey)
			}

			require.NoError(t, b.Process.Signal(signal))
			require.Equal(t, int(app.ExitInterrupted), exitCode(b.Wait()), b.output.String())
			b.requireCleanInterrupt(t)
			assert.Contains(t, b.output.String(), "the run was interrupted")
		})
	}
}

// Ctrl-C also ends a tee that reads the output, and a closing session sends several signals. Neither may end the
// program before it has cleaned up.
func TestS3benchWithNobodyLeft(t *testing.T) {
	for name, signals := range map[string][]os.Signal{
		"tee ended by ctrl-c":   {os.Interrupt},
		"terminal closed":       {syscall.SIGHUP, syscall.SIGHUP},
		"session ended":         {syscall.SIGTERM, syscall.SIGHUP},
		"session ended, hangup": {syscall.SIGHUP, syscall.SIGTERM},
	} {
		t.Run(name, func(t *testing.T) {
			reader, writer, err := os.Pipe()
			require.NoError(t, err)

			b := startBenchmark(t, func(b *runningBenchmark) { b.Stdout, b.Stderr = writer, writer })
			require.NoError(t, writer.Close())
			require.NoError(t, reader.Close())
			for _, signal := range signals {
				require.NoError(t, b.Process.Signal(signal))
			}

			require.Equal(t, int(app.ExitCannotRun), exitCode(b.Wait()), "nobody reads the report")
			b.requireCleanInterrupt(t)
		})
	}
}

// A broken pipe on standard output does not prevent the other outputs from being written.
func TestOutputWithoutReader(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "inventory"), []byte("[applicationServers]\nmbox1.example.com\n"), 0o600))
	for _, args := range [][]string{
		{"inventory", "-i", "inventory", "--as", "mbox1.example.com", "-o", "tty", "-o", "junit=report"},
		{"inventory", "-i", "inventory", "--as", "mbox1.example.com", "-o", "junit=report", "-o", "json"},
	} {
		t.Run(strings.Join(args[5:], " "), func(t *testing.T) {
			reader, writer, err := os.Pipe()
			require.NoError(t, err)
			require.NoError(t, reader.Close())

			cmd := exec.Command("carbonio-check", args...)
			cmd.Dir, cmd.Stdout, cmd.Stderr = dir, writer, writer
			require.NoError(t, cmd.Start())
			require.NoError(t, writer.Close())
			require.Equal(t, int(app.ExitCannotRun), exitCode(cmd.Wait()))

			text, err := os.ReadFile(filepath.Join(dir, "report"))
			require.NoError(t, err)
			assert.Contains(t, string(text), "</testsuites>")
			require.NoError(t, os.Remove(filepath.Join(dir, "report")))
			files, err := os.ReadDir(dir)
			require.NoError(t, err)
			require.Len(t, files, 1, "no temporary file")
		})
	}
}
