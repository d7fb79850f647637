package cli

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/need"
	"carbonio-check/internal/cli/config"
	"carbonio-check/machine"
)

const skipHostsSyntax = "skip: [{check: hosts.syntax, reason: Puppet writes the file}]\n"

// newBrokenRoot returns the root directory of a node on which hosts.syntax fails.
func newBrokenRoot(t *testing.T) string {
	t.Helper()
	root := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(root, "etc"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(root, "etc/hostname"), []byte("mbox1.example.com\n"), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(root, "etc/hosts"), []byte("@channel 192.0.2.12\n"), 0o600))
	return root
}

// useSystemConfig makes this machine a node from newBrokenRoot with the given system configuration.
func useSystemConfig(t *testing.T, content string) {
	t.Helper()
	originalPath, originalHost := systemConfigPath, newLocalHost
	t.Cleanup(func() { systemConfigPath, newLocalHost = originalPath, originalHost })

	root := newBrokenRoot(t)
	newLocalHost = func(_ string, timeout time.Duration) (checks.Host, error) { return machine.Local(root, timeout) }
	systemConfigPath = filepath.Join(root, "config.yaml")
	require.NoError(t, os.WriteFile(systemConfigPath, []byte(content), 0o600))
}

// runBeforeInstallation is runInProcess with the phase, which cannot be detected from a node's files alone.
func runBeforeInstallation(t *testing.T, args ...string) string {
	t.Helper()
	if args[0] != "judge" {
		args = append(args, "--phase", "preinstall")
	}

	output := runInProcess(t, args...)
	require.NotEmpty(t, output, args)
	return output
}

// saveObservations runs observe with the arguments, and returns the path of its output.
func saveObservations(t *testing.T, args ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "node.json")
	require.NoError(t, os.WriteFile(path, []byte(runBeforeInstallation(t, append([]string{"observe"}, args...)...)), 0o600))
	return path
}

func TestReportMentionsUnusedSystemConfig(t *testing.T) {
	useSystemConfig(t, "scenario: ha\n")

	assert.Contains(t, runBeforeInstallation(t, "hosts.syntax"), "use_by_default")
	assert.NotContains(t, runBeforeInstallation(t, "hosts.syntax", "-c", systemConfigPath), "note:")
	assert.NotContains(t, runBeforeInstallation(t, "hosts.syntax", "--no-config"), "note:")
	assert.NotContains(t, runBeforeInstallation(t, "judge", saveObservations(t, "hosts.syntax")), "note:")
}

func TestWhereTheSystemConfigApplies(t *testing.T) {
	need.Root(t)
	useSystemConfig(t, "use_by_default: true\n"+skipHostsSyntax)
	const emptyConfig = repositoryRoot + "/packaging/config.yaml"

	assert.Contains(t, runBeforeInstallation(t, "hosts", "-o", "json"), systemConfigPath)
	assert.Contains(t, runBeforeInstallation(t, "list", "hosts"), "Puppet")
	assert.Contains(t, runBeforeInstallation(t, "observe", "hosts"), `"skipped":["hosts.syntax"]`)

	for _, args := range [][]string{
		{"hosts.syntax", "--no-config"},
		{"hosts.syntax", "-c", emptyConfig},
		{"hosts.syntax", "--root", newBrokenRoot(t)},
		{"judge", saveObservations(t, "hosts.syntax", "--no-config")},
	} {
		assert.Contains(t, runBeforeInstallation(t, args...), "FAILED", args)
	}

	t.Setenv(config.DefaultFileVariable, emptyConfig)
	assert.Contains(t, runBeforeInstallation(t, "hosts.syntax"), "FAILED")
}

func TestConfiguredSkipStaysVisible(t *testing.T) {
	useSystemConfig(t, skipHostsSyntax)
	t.Setenv(config.DefaultFileVariable, systemConfigPath)
	t.Setenv("COLUMNS", "120")

	for _, args := range [][]string{{"hosts"}, {"judge", saveObservations(t, "hosts", "--no-config")}} {
		output := runBeforeInstallation(t, args...)
		assert.Contains(t, output, "without hosts.syntax")
		assert.Contains(t, output, "hosts.syntax is skipped by the configuration: Puppet writes the file")
	}
	assert.Regexp(t, "NOTHING CHECKED.*Puppet", runBeforeInstallation(t, "hosts.syntax"))
	assert.NotContains(t, runBeforeInstallation(t, "clock.timezone"), "hosts.syntax")
}
