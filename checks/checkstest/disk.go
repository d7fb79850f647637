package checkstest

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A Disk is a temporary directory that stands in for "/" while a test runs a remedy.
type Disk string

// NewDisk returns a disk with the given files. Their paths have no leading slash.
func NewDisk(t *testing.T, files map[string]string) Disk {
	t.Helper()
	root := t.TempDir()
	for name, content := range files {
		file := filepath.Join(root, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, []byte(content), 0o644))
	}

	// The checks judge modes, so those must not depend on the umask.
	require.NoError(t, filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir():
			return os.Chmod(path, 0o755)
		}
		return os.Chmod(path, 0o644)
	}))
	return Disk(root)
}

// Files returns the disk as a file system.
func (d Disk) Files() fs.FS { return os.DirFS(string(d)) }

// systemPathPattern matches the start of an absolute path that is a word of its own in a command, or the value
// of a shell variable.
var systemPathPattern = regexp.MustCompile(`(^|[\s>'"]|(?:^|\s)[a-z_]+=)(/(?:etc|usr|opt|tmp|var)/)`)

// remedyScriptPrelude makes a script stop at the first error, gives it root's usual umask, and turns systemctl
// and the package managers into no-ops.
const remedyScriptPrelude = "set -e\numask 022\nsystemctl() { :; }\napt() { :; }\napt-get() { :; }\ndnf() { :; }\n"

// RunRemedy runs a remedy in bash, with its absolute paths redirected to the disk.
// The stubs are definitions of shell functions that replace further programs.
func (d Disk) RunRemedy(t *testing.T, remedy string, stubs ...string) {
	t.Helper()
	script := strings.Join(append(stubs, remedy), "\n")
	script = remedyScriptPrelude + systemPathPattern.ReplaceAllString(script, "${1}"+string(d)+"${2}")

	output, err := exec.CommandContext(t.Context(), "bash", "-c", script).CombinedOutput()
	require.NoError(t, err, "%s\n%s", remedy, output)
}
