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

func TestSystemFileWithoutTheKeyDoesNotApply(t *testing.T) {
	const advice = `add "use_by_default: true"`

	for path, wantNote := range map[string]string{
		filepath.Join(t.TempDir(), "missing"):                           "^$",
		"../../../packaging/config.yaml":                                "^$",
		writeConfig(t, "use_by_default: false\nscenario: ha"):           "^$",
		writeConfig(t, "use_by_default: false\nscenario: ["):            "^$",
		writeConfig(t, "\ufeff---\r\n# note: none\r\nscenario: ha\r\n"): advice,
		writeConfig(t, "#use_by_default: true\nscenario: ["):            advice,
	} {
		applies, note := AppliesByDefault(assembleSuite(t), path)
		assert.False(t, applies, path)
		assert.Regexp(t, wantNote, note)
	}
}

// An invalid file applies too, so that the run reports its mistake.
func TestSystemFileWithTheKeyApplies(t *testing.T) {
	need.Root(t)
	for _, content := range []string{
		"{use_by_default: TRUE}", "polcy: 1\nuse_by_default: true", "use_by_default: true\nscenario: [", "use_by_default: 7",
		encodeUTF16("use_by_default: true\n"), "use_by_default: true\n---\npolcy: 1",
	} {
		applies, note := AppliesByDefault(assembleSuite(t), writeConfig(t, content))
		assert.True(t, applies, content)
		assert.Empty(t, note)
	}
}

func TestSystemFileThatOthersCanChangeDoesNotApply(t *testing.T) {
	need.Root(t)
	for wantNote, expose := range map[string]func(string) error{
		"does not belong to root": func(name string) error { return os.Chown(name, nobodyUID, 0) },
		"chmod go-w":              func(name string) error { return os.Chmod(name, 0o775) },
	} {
		for _, fileOrDir := range []func(string) string{filepath.Clean, filepath.Dir} {
			path := writeConfig(t, "use_by_default: true")
			require.NoError(t, expose(fileOrDir(path)))

			applies, note := AppliesByDefault(assembleSuite(t), path)
			assert.False(t, applies)
			assert.Contains(t, note, wantNote)
		}
	}
}
