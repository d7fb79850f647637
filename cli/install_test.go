package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/ansible"
	"carbonio-check/fixtures/checkout"
)

const repositoryRoot = ".."

func readFile(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	require.NoError(t, err)
	return string(text)
}

// The systemd services find their configuration under any prefix, and uninstall leaves only that file.
func TestInstall(t *testing.T) {
	program, err := exec.LookPath("true") // Any binary will do for this test.
	require.NoError(t, err)
	for prefix, etc := range map[string]string{"/usr/local": "/etc", "/home/ann/.local": "/home/ann/.local/etc"} {
		root, config := t.TempDir(), etc+"/carbonio-check/config.yaml"
		run := func(target string) {
			require.NoError(t, checkout.Make(repositoryRoot, "-o", "build", target, "BIN="+program, "DESTDIR="+root, "PREFIX="+prefix))
		}

		run("install")
		assert.Contains(t, readFile(t, root, prefix, "lib/systemd/system/carbonio-check.service"), "="+prefix+"/bin/carbonio-check all --changes --notify -c "+config)
		assert.Contains(t, readFile(t, root, prefix, "lib/systemd/system/carbonio-check-outages.service"), "="+prefix+"/bin/carbonio-check outages --changes --notify -c "+config)
		assert.Contains(t, readFile(t, root, prefix, "lib/systemd/system/carbonio-check-fleet.service"), " -i "+etc+"/carbonio-check/fleet/inventory")
		run("uninstall")
		left, err := exec.Command("find", root, "-type", "f").Output()
		require.NoError(t, err)
		assert.Equal(t, root+config+"\n", string(left))
	}
}

func TestEverybodyCanReadWhatIsInstalled(t *testing.T) {
	program, err := exec.LookPath("true")
	require.NoError(t, err)
	root := t.TempDir()

	defer syscall.Umask(syscall.Umask(0o077))
	require.NoError(t, checkout.Make(repositoryRoot, "-o", "build", "install", "BIN="+program, "DESTDIR="+root))

	private, err := exec.Command("find", root, "-mindepth", "1", "!", "-perm", "-o=r").Output()
	require.NoError(t, err)
	assert.Empty(t, string(private))
}

// The two services share their state, so a difference in what they can see would be sent as news.
func TestOutagesServiceHasTheDailySandbox(t *testing.T) {
	ownLine := regexp.MustCompile(`(?m)^(#.*|(Description|ExecStart|SyslogLevel|LogLevelMax)=.*)?\n`)
	sharedLines := func(unit string) string {
		return ownLine.ReplaceAllString(readFile(t, repositoryRoot, "packaging", unit), "")
	}

	require.Contains(t, sharedLines("carbonio-check.service"), "ProtectSystem=")
	assert.Equal(t, sharedLines("carbonio-check.service"), sharedLines("carbonio-check-outages.service"))
}

func TestChangelogStartsWithThisVersion(t *testing.T) {
	_, rest, _ := strings.Cut(readFile(t, repositoryRoot, "CHANGELOG.md"), "\n## ")
	newest, _, _ := strings.Cut(rest, "\n")
	assert.Equal(t, ansible.Version(), newest)
}
