package safepath_test

import (
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/need"
	"carbonio-check/internal/x/safepath"
)

// treeScript creates the files of root, of ann (4001) and of bob (4002). Every directory has a file "f".
const treeScript = `umask 022; chmod 755 . ..
dir() { mkdir -m $3 $1; echo $1 > $1/f; chmod $4 $1/f; chown -R $2 $1; }
link() { ln -s $3 $1; chown -h $2 $1; }
dir secret 0 755 600; dir closed 0 700 644; dir public 0 755 644; dir tmp 0 1777 600; dir group 0:0 770 660
dir ann 4001 755 600; dir disk 4001 700 600; dir bob 4002 755 600

for target in secret closed public tmp group disk bob; do
  link ann/$target 4001 $PWD/$target
  link ann/$target-file 4001 ../$target/f
done
link ann/of-root 0 ../secret
link ann/through-root 4001 of-root
link public/to-ann 0 ../ann/secret
link tmp/disk 4001 ../disk
dir nogroup 0:65534 770 660; link ann/nogroup daemon ../nogroup
link bob/own 4002 f
link bob/public 4002 ../public
link ann/missing 4001 ../secret/new
link ann/proc 4001 /proc/self/cwd
link ann/loop 4001 loop`

// enterTree makes the tree the current directory, and returns its path.
func enterTree(t *testing.T) string {
	t.Helper()
	checkstest.SkipUnlessRoot(t)
	dir := t.TempDir()
	t.Chdir(dir)

	output, err := exec.Command("sh", "-ec", treeScript).CombinedOutput()
	require.NoError(t, err, "%s", output)
	return dir
}

type disk struct {
	fs.FS
	dir string
}

func (d disk) RootDir() string { return d.dir }

func read(root, name string) (string, error) {
	file, err := safepath.Open(disk{os.DirFS(root), root}, strings.TrimPrefix(name, "/"))
	if err != nil {
		return "", err
	}
	defer file.Close()

	content, err := io.ReadAll(file)
	return strings.TrimSpace(string(content)), err
}

func create(path string) error {
	place, err := safepath.Locate(path)
	if err != nil {
		return err
	}
	defer place.Close()

	dir, err := place.DirForReplacing()
	if err != nil {
		return err
	}
	file, err := dir.OpenFile(place.Name(), os.O_WRONLY|os.O_CREATE)
	if err != nil {
		return err
	}
	return file.Close()
}

func assertAllowed(t *testing.T, isAllowed bool, err error, path string) {
	t.Helper()
	if isAllowed {
		assert.NoError(t, err, path)
	} else {
		assert.ErrorContains(t, err, "is a link that belongs to another user", path)
	}
}

func TestRootHasOnlyTheRightsOfALinksOwner(t *testing.T) {
	dir := enterTree(t)
	for path, may := range map[string]struct{ read, write bool }{
		"secret/f":           {read: true, write: true},
		"ann/of-root/f":      {read: true, write: true},
		"ann/disk/f":         {read: true, write: true},
		"ann/disk-file":      {read: true, write: true},
		"tmp/disk/f":         {read: true, write: true},
		"bob/own":            {read: true, write: true},
		"ann/public/f":       {read: true},
		"ann/public-file":    {read: true},
		"ann/bob/public/f":   {read: true},
		"ann/secret/f":       {},
		"ann/secret-file":    {},
		"ann/closed/f":       {},
		"ann/closed-file":    {},
		"ann/group-file":     {},
		"ann/nogroup/f":      {},
		"ann/tmp-file":       {},
		"ann/bob-file":       {},
		"ann/bob/own":        {},
		"ann/through-root/f": {},
		"public/to-ann/f":    {},
		"ann/proc/secret/f":  {},
	} {
		_, err := read("/", filepath.Join(dir, path))
		assertAllowed(t, may.read, err, "read "+path)
		assertAllowed(t, may.write, create(path), "write "+path)
	}

	assertAllowed(t, true, create("ann/tmp/new"), "a new file in a sticky directory")
	assertAllowed(t, false, create("ann/missing"), "a link to a missing file")
	assertAllowed(t, false, create("ann/disk/../secret/new"), "the parent of a link's target")
	assert.NoFileExists(t, "secret/new")
	assert.ErrorIs(t, create("ann/loop"), unix.ELOOP)
}

func TestAnAccessControlListCounts(t *testing.T) {
	dir := enterTree(t)
	if exec.Command("sh", "-c", "setfacl -m u:4001:r secret/f && setfacl -m u:4001:- public/f").Run() != nil {
		need.Lacks(t, "setfacl, and a file system with access control lists")
	}

	for path, isAllowed := range map[string]bool{"ann/secret-file": true, "ann/public-file": false} {
		_, err := read("/", filepath.Join(dir, path))
		assertAllowed(t, isAllowed, err, path)
	}
}

func TestMakeDir(t *testing.T) {
	enterTree(t)
	for path, isAllowed := range map[string]bool{
		"ann/state/a":         true,
		"ann/disk/state/a":    true,
		"ann/of-root/state/a": true,
		"ann/public":          false,
		"ann/public/state/a":  false,
		"ann/bob/state":       false,
	} {
		for range 2 { // The second run finds directories that belong to root.
			dir, err := safepath.MakeDir(path)
			assertAllowed(t, isAllowed, err, path)
			if err == nil {
				dir.Close()
			}
		}
	}

	assert.DirExists(t, "disk/state/a")
	assert.NoDirExists(t, "public/state")
	assert.NoDirExists(t, "bob/state")
}

func TestLinksStayInAMountedSystem(t *testing.T) {
	root := string(checkstest.NewDisk(t, map[string]string{"etc/passwd": "mounted"}))
	require.NoError(t, os.Symlink("/etc/passwd", root+"/absolute"))
	require.NoError(t, os.Symlink(strings.Repeat("../", 20)+"etc/passwd", root+"/relative"))

	for _, name := range []string{"absolute", "relative"} {
		content, err := read(root, name)
		require.NoError(t, err)
		assert.Equal(t, "mounted", content)
	}
}

func TestExchangingADirectoryAndALinkDoesNotHelp(t *testing.T) {
	dir := enterTree(t)
	require.NoError(t, os.Rename("disk", "ann/logs"))

	var isDone atomic.Bool
	var exchanger sync.WaitGroup
	defer exchanger.Wait()
	defer isDone.Store(true)
	exchanger.Go(func() {
		for !isDone.Load() {
			assert.NoError(t, unix.Renameat2(unix.AT_FDCWD, "ann/logs", unix.AT_FDCWD, "ann/secret", unix.RENAME_EXCHANGE))
		}
	})

	for range 2000 {
		content, _ := read("/", dir+"/ann/logs/f")
		require.NotEqual(t, "secret", content)
		_ = create("ann/logs/new")
	}
	assert.NoFileExists(t, "secret/new")
}
