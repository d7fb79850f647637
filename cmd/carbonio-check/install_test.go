package main

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"carbonio-check/ansible"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const repositoryRoot = "../.."

func readFile(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	require.NoError(t, err)
	return string(text)
}

// The systemd service finds its configuration under any prefix, and uninstall leaves only that file.
func TestInstall(t *testing.T) {
	program, err := exec.LookPath("true") // Any binary will do for this test.
	require.NoError(t, err)
	for prefix, etc := range map[string]string{"/usr/local": "/etc", "/home/ann/.local": "/home/ann/.local/etc"} {
		root, config := t.TempDir(), etc+"/carbonio-check/config.yaml"
		run := func(target string) {
			output, err := exec.Command("make", "-C", repositoryRoot, "-o", "build", target, "BIN="+program, "DESTDIR="+root, "PREFIX="+prefix).CombinedOutput()
			require.NoError(t, err, "%s", output)
		}

		run("install")
		assert.Contains(t, readFile(t, root, prefix, "lib/systemd/system/carbonio-check.service"), "="+prefix+"/bin/carbonio-check all --changes --notify -c "+config)
		run("uninstall")
		left, err := exec.Command("find", root, "-type", "f").Output()
		require.NoError(t, err)
		assert.Equal(t, root+config+"\n", string(left))
	}
}

func TestPackagedConfigurationStays(t *testing.T) {
	digest := sha256.Sum256([]byte(readFile(t, repositoryRoot, "packaging/config.yaml")))
	assert.Equal(t, "b99de12c", fmt.Sprintf("%x", digest[:4]), "any change makes dpkg stop and ask everybody who has edited the file")
}

func TestChangelogStartsWithThisVersion(t *testing.T) {
	_, rest, _ := strings.Cut(readFile(t, repositoryRoot, "CHANGELOG.md"), "\n## ")
	newest, _, _ := strings.Cut(rest, "\n")
	assert.Equal(t, ansible.Version(), newest)
}
