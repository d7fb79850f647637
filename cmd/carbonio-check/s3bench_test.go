package main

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
	"carbonio-check/s3bench"
	"carbonio-check/s3bench/store"
)

// objectStores gives a script of testdata/s3bench its own: $S3 and $OLD are healthy, $LOCKED has
// object lock, $NODELETE lets nobody delete, $FROZEN does not respond.
func objectStores(env *testscript.Env) error {
	env.Setenv("AWS_ACCESS_KEY_ID", fakes3.AccessKey)
	env.Setenv("AWS_SECRET_ACCESS_KEY", fakes3.SecretKey)
	env.Setenv("BUCKET", fakes3.Bucket)
	for name, o := range map[string]fakes3.Options{
		"S3": {}, "OLD": {}, "TLS": {TLS: true}, "LOCKED": {ObjectLock: true},
		"FROZEN": {Intercept: func(_ http.ResponseWriter, r *http.Request) bool {
			<-r.Context().Done()
			return true
		}},
		"NODELETE": {Deny: func(a string) bool { return a == "s3:DeleteObject" }},
	} {
		o.Latency = 5 * time.Millisecond // or a benchmark takes all processors from the other tests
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

// keys SERVER KEY… : exactly these are in the bucket.
func keys(ts *testscript.TestScript, neg bool, args []string) {
	server := ts.Value(args[0]).(*fakes3.Server)
	got := strings.Join(server.Keys(), " ")
	if want := strings.Join(args[1:], " "); (got == want) == neg {
		ts.Fatalf("keys in the bucket: %q", got)
	}
}

// put SERVER KEY… : somebody else writes these.
func put(ts *testscript.TestScript, _ bool, args []string) {
	for _, key := range args[1:] {
		ts.Value(args[0]).(*fakes3.Server).Put(key, []byte("foreign"))
	}
}

// leave SERVER RUN NAME… : a run of ours that was killed left these.
func leave(ts *testscript.TestScript, _ bool, args []string) {
	s, err := store.Open(store.Config{
		Endpoint: ts.Value(args[0]).(*fakes3.Server).URL(), Bucket: fakes3.Bucket, PathStyle: true,
		AccessKey: fakes3.AccessKey, SecretKey: fakes3.SecretKey,
	})
	ts.Check(err)
	defer s.Close()
	killed := s.Namespace(args[1])
	for _, name := range args[2:] {
		_, err := killed.Put(context.Background(), name, strings.NewReader("content"), 7)
		ts.Check(err)
	}
}

// interrupted is a benchmark on a server of its own, in the middle of its writes.
type interrupted struct {
	*exec.Cmd
	server  *fakes3.Server
	foreign []string
	dir     string
	output  bytes.Buffer
}

// startBenchmark starts one that would last, with what a test changes of it, and
// returns once it is busy.
func startBenchmark(t *testing.T, change func(*interrupted)) *interrupted {
	t.Helper()
	for _, s := range []os.Signal{os.Interrupt, syscall.SIGHUP} {
		if signal.Ignored(s) { // so would the benchmark, which inherits it
			t.Skipf("this session ignores %v: it was started by nohup, or in the background", s)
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
	b := &interrupted{server: server, dir: t.TempDir(), foreign: []string{"carbonio-check/ffeeddccbbaa9988/1000/1", "carbonio-check/readme", "mail"}}
	for _, key := range b.foreign {
		server.Put(key, []byte("foreign"))
	}
	b.Cmd = exec.Command("carbonio-check", "s3bench", "--endpoint", server.URL(), "--bucket", fakes3.Bucket, "--sizes", "1000", "--duration", "1m", "--objects", "1000000", "-o", "json=bench.json", "-o", "tty")
	b.Dir = b.dir
	b.Env = append(os.Environ(), "AWS_ACCESS_KEY_ID="+fakes3.AccessKey, "AWS_SECRET_ACCESS_KEY="+fakes3.SecretKey)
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

// requireUnhurt: the bucket and the folder are as they were, but for the result.
func (b *interrupted) requireUnhurt(t *testing.T) s3bench.Result {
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
	said := b.output.String() + string(text)
	assert.NotContains(t, said, fakes3.SecretKey)
	assert.NotContains(t, said, fakes3.AccessKey)
	return r
}

// A signal in the middle: what was measured is written, the bucket is as it was,
// and no secret went anywhere: not even to the process's command line.
func TestS3benchInterrupted(t *testing.T) {
	for _, signal := range []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP} {
		t.Run(signal.String(), func(t *testing.T) {
			b := startBenchmark(t, nil)
			title, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(b.Process.Pid), "cmdline"))
			if err == nil {
				assert.NotContains(t, string(title), fakes3.SecretKey)
			}
			require.NoError(t, b.Process.Signal(signal))
			require.Equal(t, exitInterrupted, exitCode(b.Wait()), b.output.String())
			b.requireUnhurt(t)
			assert.Contains(t, b.output.String(), "INTERRUPTED")
		})
	}
}

// Ctrl-C ends also the tee that the output goes to, and a session that ends says so
// more than once: neither ends the program before it has cleaned up.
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
			b := startBenchmark(t, func(b *interrupted) { b.Stdout, b.Stderr = writer, writer })
			require.NoError(t, writer.Close())
			require.NoError(t, reader.Close())
			for _, signal := range signals {
				require.NoError(t, b.Process.Signal(signal))
			}
			require.Equal(t, exitCannotRun, exitCode(b.Wait()), "nobody reads the report")
			b.requireUnhurt(t)
		})
	}
}

// An output that nobody reads costs no other.
func TestOutputWithoutReader(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "inventory"), []byte("[applicationServers]\nmbox1.example.com\n"), 0o600))
	for _, verb := range [][]string{
		{"inventory", "-i", "inventory", "--as", "mbox1.example.com", "-o", "tty", "-o", "junit=report"},
		{"inventory", "-i", "inventory", "--as", "mbox1.example.com", "-o", "junit=report", "-o", "json"},
	} {
		t.Run(strings.Join(verb[5:], " "), func(t *testing.T) {
			reader, writer, err := os.Pipe()
			require.NoError(t, err)
			require.NoError(t, reader.Close())
			cmd := exec.Command("carbonio-check", verb...)
			cmd.Dir, cmd.Stdout, cmd.Stderr = dir, writer, writer
			require.NoError(t, cmd.Start())
			require.NoError(t, writer.Close())
			require.Equal(t, exitCannotRun, exitCode(cmd.Wait()))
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
