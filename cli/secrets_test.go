package cli

// This file tests that no secret reaches any output, whoever repeats it. secrets_planted_test.go plants the secrets.

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"io/fs"
	"log"
	"log/slog"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/internal/cli/output"
	"carbonio-check/machine"
)

// A leak is a way in which the programs on a node repeat the planted secrets.
type leak struct {
	name string
	// selection names the checks to run. A narrow one leaves out the probes that read the secrets.
	selection string
	arrange   func(host *checks.Host, planted *plantedSecrets)
	// evidence must be in the output, to prove that the leak reached a probe.
	evidence string
}

var leaks = []leak{
	{"commands fail", "all", failCommands, "refused [redacted]"},
	{"servers refuse", "all", refuseConnections, "500"},
	{"units fail", "services", failUnits, "FATAL: refused [redacted]"},
	{"files are broken", "all", breakFiles, "XML syntax error"},
}

func TestSlowNoSecretReachesAnyOutput(t *testing.T) {
	restoreGlobalsAfter(t)

	for _, leak := range leaks {
		t.Run(leak.name, func(t *testing.T) {
			hasEvidence := false
			for _, node := range []string{"svc1.example.com", "mbox1.example.com", "mta1.example.com", "proxy1.example.com"} {
				for name, content := range runWithLeak(t, leak, node) {
					assert.Empty(t, findPlanted(content), "%s of %s", name, node)
					hasEvidence = hasEvidence || strings.Contains(content, leak.evidence)
				}
			}
			assert.True(t, hasEvidence, "no output has %q", leak.evidence)
		})
	}
}

// restoreGlobalsAfter undoes the substitution of the host, and what --debug does to the default loggers.
func restoreGlobalsAfter(t *testing.T) {
	logger, writer, flags := slog.Default(), log.Writer(), log.Flags()
	t.Cleanup(func() {
		newLocalHost = machine.Local
		slog.SetDefault(logger)
		log.SetOutput(writer)
		log.SetFlags(flags)
	})
}

// runWithLeak checks a demo node with planted secrets, and returns everything that the runs have written, by name.
func runWithLeak(t *testing.T, leak leak, node string) map[string]string {
	t.Helper()
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("config.yaml", []byte(configWithLogins), 0o600))

	// The formats come from the program's own list, so that a new one is searched too.
	reportArgs := []string{"-i", "inventory", "--bundle", "bundle.tgz"}
	for _, format := range output.FormatNames(output.ReportFormats()) {
		reportArgs = append(reportArgs, "-o", format+"=report."+format)
	}
	commonArgs := []string{leak.selection, "-c", "config.yaml", "--debug"}

	var terminal bytes.Buffer
	bubble.Run(t, func(t *testing.T) {
		p := demotest.Start(t, demo.Options{Installed: true})
		require.NoError(t, os.WriteFile("inventory", []byte(p.Inventory()), 0o600))

		host := p.Host(node)
		leak.arrange(&host, plantSecrets(&host))
		newLocalHost = func(string, time.Duration) (checks.Host, error) { return host, nil }

		run := func(args ...[]string) []byte {
			var stdout bytes.Buffer
			root := newTestCommand(t)
			root.SetArgs(slices.Concat(args...))
			root.SetOut(io.MultiWriter(&stdout, &terminal))
			root.SetErr(&terminal)
			fmt.Fprintln(&terminal, root.ExecuteContext(t.Context()))
			return stdout.Bytes()
		}
		run(commonArgs, reportArgs)

		// This run has no inventory, so it discovers the platform.
		require.NoError(t, os.WriteFile("observations", run([]string{"observe"}, commonArgs), 0o600))
		run([]string{"judge", "observations", "--changes", "--state", "state"})
	})

	outputs := readWrittenFiles(t)
	require.Contains(t, outputs, "report.json")
	require.Contains(t, outputs, "bundle.tgz")
	require.Contains(t, outputs, "state/run-00000001.json.gz")
	require.Contains(t, terminal.String(), "probe ended")

	outputs["the terminal, with the debug log"] = terminal.String()
	return outputs
}

// readWrittenFiles returns the content of all files below the current directory, decompressed.
func readWrittenFiles(t *testing.T) map[string]string {
	t.Helper()
	files := map[string]string{}
	require.NoError(t, fs.WalkDir(os.DirFS("."), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}

		content, err := os.ReadFile(name)
		if archive, gzipErr := gzip.NewReader(bytes.NewReader(content)); gzipErr == nil {
			content, err = io.ReadAll(archive)
		}
		files[name] = string(content)
		return err
	}))
	return files
}

// wrapCommands replaces both of the host's ways to run a program.
func wrapCommands(host *checks.Host, wrap func(checks.Command) checks.Command) {
	host.Run = wrap(host.Run)
	host.Zextras = wrap(host.Zextras)
}

func failCommands(host *checks.Host, planted *plantedSecrets) {
	wrapCommands(host, func(run checks.Command) checks.Command {
		return func(ctx context.Context, name string, args ...string) (string, error) {
			if output, err := run(ctx, name, args...); err != nil || name == "hostname" {
				return output, err
			}
			return planted.quote() + "\n", &checks.ExitError{Name: name, Code: 1, Stderr: planted.quote()}
		}
	})
}

// A refusingNetwork answers every TCP connection with an error that quotes the secrets.
type refusingNetwork struct {
	checks.Network
	planted *plantedSecrets
}

var mailPortPattern = regexp.MustCompile(`:(25|465|587|7025|100[23]\d)$`)

func (n refusingNetwork) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	if network != "tcp" {
		return n.Network.Dial(ctx, network, address)
	}

	client, server := net.Pipe()
	go func() {
		defer server.Close()
		_ = server.SetDeadline(time.Now().Add(time.Second))
		if mailPortPattern.MatchString(address) {
			fmt.Fprintf(server, "554 5.7.0 %s\r\n", n.planted.quote())
			return
		}

		_, _ = bufio.NewReader(server).Peek(1)
		fmt.Fprintf(server, "HTTP/1.1 500 %s\r\nConnection: close\r\n\r\n%s", n.planted.quote(), n.planted.quote())
	}()
	return client, nil
}

func refuseConnections(host *checks.Host, planted *plantedSecrets) {
	host.Network = refusingNetwork{host.Network, planted}
}

func failUnits(host *checks.Host, planted *plantedSecrets) {
	asFailed := strings.NewReplacer("ActiveState=active", "ActiveState=failed", "SubState=running", "SubState=failed",
		"Result=success", "Result=exit-code")

	wrapCommands(host, func(run checks.Command) checks.Command {
		return func(ctx context.Context, name string, args ...string) (string, error) {
			if unit := slices.Index(args, "-u") + 1; name == "journalctl" && unit > 0 {
				return journalOfFailedStart(strings.TrimSuffix(args[unit], ".service"), planted), nil
			}
			output, err := run(ctx, name, args...)
			return asFailed.Replace(output), err
		}
	})
}

// journalOfFailedStart returns a journal with an error of a known wording, and one of an unknown wording.
func journalOfFailedStart(unit string, planted *plantedSecrets) string {
	var journal string
	for _, entry := range []string{
		"systemd[1]: Starting " + unit + ".service...",
		unit + "[900]: [ERROR] refusing to rejoin cluster because server has been offline: " + planted.quote(),
		unit + "[900]: FATAL: " + planted.quote(),
		"systemd[1]: " + unit + ".service: Failed with result 'exit-code'.",
	} {
		journal += time.Now().Add(-time.Minute).Format("2006-01-02T15:04:05-0700") + " node " + entry + "\n"
	}
	return carbonio.NewestFirst(journal)
}

// breakFiles writes each secret into its file without the quotes and escapes that the file's syntax needs.
func breakFiles(host *checks.Host, _ *plantedSecrets) {
	files := host.Files.(fstest.MapFS)
	unescaper := strings.NewReplacer("&amp;", "&", "&lt;", "<", `"Plum`, "*Plum")

	for _, planted := range secretFiles {
		file := files[planted.path]
		file.Data = []byte(unescaper.Replace(string(file.Data)))
	}
}
