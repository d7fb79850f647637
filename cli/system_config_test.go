package cli

import (
	"io"
	"os"
	"path/filepath"
	"strings"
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

// useBrokenNode makes this machine a node from newBrokenRoot.
func useBrokenNode(t *testing.T) {
	t.Helper()
	original := newLocalHost
	t.Cleanup(func() { newLocalHost = original })

	root := newBrokenRoot(t)
	newLocalHost = func(_ string, timeout time.Duration) (checks.Host, error) { return machine.Local(root, timeout) }
}

// useSystemConfig is like useBrokenNode, with the given system configuration.
func useSystemConfig(t *testing.T, content string) {
	t.Helper()
	useBrokenNode(t)

	original := systemConfigPath
	t.Cleanup(func() { systemConfigPath = original })
	systemConfigPath = filepath.Join(t.TempDir(), "config.yaml")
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
	need.Root(t)
	useSystemConfig(t, "timezone: Europe/Rome\n")
	saved := saveObservations(t, "hosts.syntax")

	for _, args := range [][]string{{"judge", saved}, {"hosts.syntax", "--root", newBrokenRoot(t)}} {
		assert.Regexp(t, `note: \S+config.yaml\s+is\s+not\s+used`, runBeforeInstallation(t, args...), args)
		assert.NotContains(t, runBeforeInstallation(t, append(args, "-c", systemConfigPath)...), "note:", args)
	}
	assert.NotContains(t, runBeforeInstallation(t, "hosts.syntax", "--no-config"), "note:")

	useSystemConfig(t, "# as the packages install it\n")
	assert.NotContains(t, runBeforeInstallation(t, "judge", saved), "note:")
}

func TestAnUnusableSystemConfigStopsOnlyTheCommandsThatReadIt(t *testing.T) {
	need.Root(t)
	useSystemConfig(t, "")
	saved := saveObservations(t, "hosts.syntax")

	for name, spoil := range map[string]func() error{
		"invalid": func() error { return os.WriteFile(systemConfigPath, []byte("polcy: 1"), 0o600) },
		"unsafe":  func() error { return os.Chmod(systemConfigPath, 0o664) },
	} {
		useSystemConfig(t, "")
		require.NoError(t, spoil())

		for args, readsIt := range map[string]bool{
			"hosts.syntax":                 true,
			"fleet -i a.example,b.example": true,
			"observe hosts":                true,
			"list":                         true,
			"waivers":                      true,
			"notify-test":                  true,
			"explain site.relay":           true,
			"s3bench":                      true,
			"s3bench clean":                true,
			"fleet s3bench -i a.example,":  true,
			"hosts.syntax --no-config":     false,
			"s3bench --no-config":          false,
			"explain hosts.syntax":         false,
			"help hosts.syntax":            false,
			"judge " + saved:               false,
			"diff " + saved + " " + saved:  false,
		} {
			root := newTestCommand(t)
			root.SetArgs(strings.Fields(args))
			root.SetOut(io.Discard)
			root.SetErr(io.Discard)

			err := root.ExecuteContext(t.Context())
			assert.Equal(t, readsIt, err != nil && strings.Contains(err.Error(), systemConfigPath), "%s, %s: %v", name, args, err)
		}
	}
}

func TestWhereTheSystemConfigApplies(t *testing.T) {
	need.Root(t)
	useSystemConfig(t, skipHostsSyntax)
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
