package config

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/need"
)

const nobodyUID = 65534

func TestWhetherTheSystemFileApplies(t *testing.T) {
	need.Root(t)
	for path, want := range map[string]bool{
		filepath.Join(t.TempDir(), "missing"):                 false,
		writeConfig(t, "use_by_default: false\nscenario: ha"): false,
		writeConfig(t, ""):                                              true,
		writeConfig(t, "{use_by_default: TRUE}"):                        true,
		writeConfig(t, "#use_by_default: false\nscenario: ha"):          true,
		writeConfig(t, "\ufeff---\r\n# note: none\r\nscenario: ha\r\n"): true,
	} {
		_, applies, err := LoadSystemFile(assembleSuite(t), path)
		require.NoError(t, err)
		assert.Equal(t, want, applies, path)
	}
}

func TestAnInvalidSystemFileIsAnError(t *testing.T) {
	need.Root(t)
	deadLink := filepath.Join(t.TempDir(), "config.yaml")
	require.NoError(t, os.Symlink("missing", deadLink))

	paths := []string{deadLink, t.TempDir()}
	for _, content := range []string{
		"polcy: 1", "scenario: [", "use_by_default: 7", "use_by_default: false\nscenario: [", "---\n---\npolcy: 1", encodeUTF16("scenario: ha\n"),
	} {
		paths = append(paths, writeConfig(t, content))
	}

	for _, path := range paths {
		_, _, err := LoadSystemFile(assembleSuite(t), path)
		assert.ErrorContains(t, err, path)
	}
}

func TestSystemFileThatOthersCanChangeIsAnError(t *testing.T) {
	need.Root(t)
	for want, expose := range map[string]func(string) error{
		"does not belong to root": func(name string) error { return os.Chown(name, nobodyUID, 0) },
		"chmod go-w":              func(name string) error { return os.Chmod(name, 0o775) },
	} {
		for _, fileOrDir := range []func(string) string{filepath.Clean, filepath.Dir} {
			path := writeConfig(t, "use_by_default: false")
			require.NoError(t, expose(fileOrDir(path)))

			_, _, err := LoadSystemFile(assembleSuite(t), path)
			assert.ErrorContains(t, err, want)
		}
	}
}
