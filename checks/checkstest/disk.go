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

// A Disk is a folder that stands for "/" when remedies are pasted.
type Disk string

// NewDisk writes the files, by paths without a leading slash, into a new one.
func NewDisk(t *testing.T, files map[string]string) Disk {
	t.Helper()
	d := Disk(t.TempDir())
	for name, text := range files {
		name = filepath.Join(string(d), name)
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o755))
		require.NoError(t, os.WriteFile(name, []byte(text), 0o644)) //nolint:gosec // as it is there
	}
	return d
}

// Files reads the disk as it is now.
func (d Disk) Files() fs.FS { return os.DirFS(string(d)) }

// operand is a file that a command is given, and not a path within what it writes.
var operand = regexp.MustCompile(`(^|[\s>'"])(/(?:etc|usr|opt|tmp|var)/)`)

// RunRemedy runs a remedy as a shell does, on the files of the disk. Services and package
// managers do nothing; programs are definitions of other functions of the shell.
func (d Disk) RunRemedy(t *testing.T, remedy string, programs ...string) {
	t.Helper()
	const quiet = "set -e\nsystemctl() { :; }\napt() { :; }\napt-get() { :; }\ndnf() { :; }\n"
	script := quiet + operand.ReplaceAllString(strings.Join(append(programs, remedy), "\n"), "${1}"+string(d)+"${2}")
	out, err := exec.CommandContext(t.Context(), "bash", "-c", script).CombinedOutput()
	require.NoError(t, err, "%s\n%s", remedy, out)
}
