package permissions_test

import (
	"io/fs"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/machine"
)

// treeScript creates root's directory "secret", and the files of the user nobody, who stands for a service.
const treeScript = `umask 022; chmod 755 . ..
mkdir -p secret/data service/tmp/data disk/data
touch secret/data/f service/tmp/data/f disk/data/f
chmod 400 secret/data/f service/tmp/data/f disk/data/f
ln -s ../disk service/moved
ln -s ../secret service/foreign
ln -s ../secret/data/f service/table
ln -s $PWD/secret/data service/tmp/data/dir-link
ln -s $PWD/secret/data/f service/tmp/data/file-link
chown -hR nobody service disk
chown root service/tmp/data service/tmp/data/f
ln -s ../secret service/of-root`

const describeSecret = "find secret -printf '%p %u %g %m\n'"

func run(t *testing.T, script string) string {
	t.Helper()
	output, err := exec.Command("bash", "-ec", script).CombinedOutput()
	require.NoError(t, err, "%s\n%s", script, output)
	return strings.TrimSpace(string(output))
}

func enterTree(t *testing.T) string {
	checkstest.SkipUnlessRoot(t)
	dir := t.TempDir()
	t.Chdir(dir)
	run(t, treeScript)
	return dir
}

func filesBelow(t *testing.T, root string) fs.FS {
	host, err := machine.Local(root, 0)
	require.NoError(t, err)
	return host.Files
}

func TestObserve(t *testing.T) {
	files := filesBelow(t, enterTree(t))
	for path, want := range map[string]permissions.Target{
		"/secret/data":          {Path: "/secret/data", IsProtected: true},
		"/service/tmp/data":     {Path: "/service/tmp/data"},
		"/service/moved/data":   {Path: "/disk/data"},
		"/service/of-root/data": {Path: "/secret/data"},
		"/service/foreign/data": {Path: "/secret/data", ForeignLink: "/service/foreign"},
		"/service/table":        {Path: "/secret/data/f", ForeignLink: "/service/table"},
		"/missing":              {Path: "/missing"},
	} {
		assert.Equal(t, want, permissions.Observe(files, path), path)
	}

	for _, path := range []string{"/secret/data/f", "/secret", "/disk", "/missing"} {
		assert.Equal(t, "/service/table", permissions.ObserveBehind(files, path, "/service/table").ForeignLink, path)
	}
	assert.Empty(t, permissions.ObserveBehind(files, "/service", "/service/table").ForeignLink)
	assert.Empty(t, permissions.ObserveBehind(files, "/secret", "/service/of-root/data/f").ForeignLink)
}

func TestNoChangeIsOfferedBehindAForeignLink(t *testing.T) {
	change := permissions.SetMode(permissions.Target{Path: "/etc/shadow", IsProtected: true, ForeignLink: "/opt/table"}, "a+r")
	remedy := change.Remedy(checks.Fixf("Open the table.")).String()

	assert.Contains(t, remedy, "Find out who made the link /opt/table")
	assert.NotContains(t, remedy, "chmod")
	assert.True(t, change.Command().IsRefused())
}

func TestCommandsChangeOnlyWhatWasObserved(t *testing.T) {
	for want, test := range map[string]struct {
		path   string
		change permissions.Change
	}{
		"root daemon 440":   {"data/f", permissions.Change{Group: "daemon", Mode: "g+r"}},
		"nobody daemon 400": {"data/f", permissions.Change{Owner: "nobody", Group: "daemon"}},
		"nobody daemon 600": {"data", permissions.Change{Owner: "nobody", Group: "daemon", Mode: "u+rwX", IsRecursive: true}},
		"root root 444":     {"data", permissions.Change{Mode: "a+rX", IsRecursive: true}},
	} {
		t.Run(want, func(t *testing.T) {
			path := enterTree(t) + "/service/tmp/" + test.path
			test.change.Targets = []permissions.Target{permissions.Observe(filesBelow(t, "/"), path)}
			command := test.change.Command().String()
			secret := run(t, describeSecret)

			run(t, command)
			assert.Equal(t, want, run(t, "stat -c '%U %G %a' service/tmp/data/f"))

			for _, addLink := range []string{
				"rm -r " + path + "; ln -s $PWD/secret/" + test.path + " " + path,
				"rm -r service/tmp; mv service/foreign service/tmp",
			} {
				run(t, addLink)
				assert.Contains(t, run(t, "! "+command), "is missing or behind a link")
			}
			assert.Equal(t, secret, run(t, describeSecret))
		})
	}
}

func TestAutomatedChangeIsDoneOnceItHasRun(t *testing.T) {
	for _, mode := range []string{"a+r", "0644"} {
		t.Chdir(t.TempDir())
		run(t, "touch file; chmod 600 file")

		change := permissions.SetMode(permissions.Target{Path: "file", IsProtected: true}, mode)
		change.TaskName = "Make the file readable"
		isDone := change.Automation().DoneTest.String()

		run(t, "if "+isDone+"; then exit 1; fi")
		run(t, change.Command().String())
		run(t, isDone)
	}
}

// On a laptop the fix must be a plain chmod, because only Linux has a path for an open file.
func TestOwnFileIsObservedOnAHostWithOnlyFiles(t *testing.T) {
	host, err := machine.FilesOnlyHost(string(checkstest.NewDisk(t, map[string]string{"password": ""})))
	require.NoError(t, err)
	assert.Equal(t, "/password", permissions.ObserveOwn(host.Files, "/password").Path)
}
