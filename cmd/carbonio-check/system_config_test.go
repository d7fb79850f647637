package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestReportMentionsUnusedSystemConfig(t *testing.T) {
	dir := t.TempDir()
	original := systemConfigPath
	systemConfigPath = filepath.Join(dir, "config.yaml")
	t.Cleanup(func() { systemConfigPath = original })
	require.NoError(t, os.WriteFile(systemConfigPath, []byte("scenario: ha\n"), 0o600))

	args := []string{"hosts.syntax", "--root", dir, "--phase", "preinstall"}
	assert.Contains(t, runInProcess(t, args...), systemConfigPath)
	assert.NotContains(t, runInProcess(t, append(args, "-c", systemConfigPath)...), "note:")
}
