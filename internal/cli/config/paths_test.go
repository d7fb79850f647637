package config

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/internal/secrets"
)

// The sample has every setting, so a new one with a secret is tested too.
func TestRelativePathsOfSecrets(t *testing.T) {
	sample, err := os.ReadFile("../../../docs/configuration.sample.yaml")
	require.NoError(t, err)
	content := regexp.MustCompile(`(?m)^#(  |\w)`).ReplaceAllString(string(sample), "$1")
	content = regexp.MustCompile(`\b(file|env): [^\s}]+`).ReplaceAllString(content, "file: relative")

	for name, test := range map[string]struct{ isBesideConfig, isInCurrentDir bool }{
		"missing":                  {},
		"beside the configuration": {isBesideConfig: true},
		"in both directories":      {isBesideConfig: true, isInCurrentDir: true},
		"in the current directory": {isInCurrentDir: true},
	} {
		t.Run(name, func(t *testing.T) {
			configDir, currentDir := t.TempDir(), t.TempDir()
			t.Chdir(currentDir)
			for dir, hasSecret := range map[string]bool{configDir: test.isBesideConfig, currentDir: test.isInCurrentDir} {
				if hasSecret {
					require.NoError(t, os.WriteFile(filepath.Join(dir, "relative"), []byte("made-up"), 0o600))
				}
			}

			loaded, err := parseFiles(newSchema(assembleSuite(t)), []File{{Path: filepath.Join(configDir, "a.yaml"), Content: []byte(content)}})
			require.NoError(t, err)
			require.Len(t, loaded.SecretRefs(), strings.Count(content, "file: relative"))

			for key, value := range loaded.Settings {
				for _, ref := range secrets.FindRefs(value) {
					assert.Equal(t, filepath.Join(configDir, "relative"), ref.File, key)

					if _, err := loaded.ReadSecret(ref); !test.isBesideConfig {
						assert.ErrorContains(t, err, ref.File, key)
					}
				}
			}
		})
	}
}

func TestRelativeProgramOfCustomCheck(t *testing.T) {
	for program, want := range map[string]string{
		"./ci/check.sh":  "/srv/our repo/ci/check.sh",
		"ci/check.sh":    "/srv/our repo/ci/check.sh",
		"../check.sh":    "/srv/check.sh",
		"/usr/bin/check": "/usr/bin/check",
		"check_smtp":     "check_smtp",
	} {
		content := "site: [{name: a, command: [" + program + ", ./argument], nodes: [a]}]"

		loaded, err := Parse(assembleSuite(t), []File{{Path: "/srv/our repo/a.yaml", Content: []byte(content)}})
		require.NoError(t, err)
		assert.Equal(t, []string{want, "./argument"}, CustomChecks(loaded.Settings)[0].Command)
	}
}
