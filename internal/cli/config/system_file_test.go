package config

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestHasUnusedSettings(t *testing.T) {
	dir := t.TempDir()
	path, link := filepath.Join(dir, "config.yaml"), filepath.Join(dir, "link.yaml")
	require.NoError(t, os.Symlink(path, link))

	assert.False(t, HasUnusedSettings(path, nil), "a missing file")
	assert.False(t, HasUnusedSettings("../../../packaging/config.yaml", nil), "the file as it is shipped")

	require.NoError(t, os.WriteFile(path, []byte("\ufeff---\r\n# note: none\r\nscenario: ha\r\n"), 0o600))
	assert.True(t, HasUnusedSettings(path, nil))
	assert.True(t, HasUnusedSettings(path, []string{"../../../packaging/config.yaml"}))
	assert.False(t, HasUnusedSettings(path, []string{link}))
}
