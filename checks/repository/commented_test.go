package repository

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
)

func TestACommentedEntryKeepsItsChannel(t *testing.T) {
	rc := strings.TrimSpace(strings.Replace(jammyLine, "/release/", "/rc/", 1))
	const enable, add = "Enable the entry for the RC channel", "Add the Carbonio repository with the RC channel"

	for name, test := range map[string]struct{ before, entry, after, fix string }{
		"plain":           {"# ", rc, "\n", enable},
		"without a space": {"#", rc, "", enable},
		"with a remark":   {"## Carbonio\n  ##  ", rc, " # until Monday\n", enable},
		"for another OS":  {"# ", strings.Replace(rc, "jammy", "focal", 1), "\n", add},
		"without its key": {"# ", strings.Replace(rc, "zextras.gpg", "gone.gpg", 1), "\n", add},
	} {
		t.Run(name, func(t *testing.T) {
			disk := checkstest.NewDisk(t, withHealthyFiles(map[string]string{zextrasList: test.before + test.entry + test.after}))
			problem := problemFindings(t, jammy, hostWithoutPackageManager(disk.Files()))[0]
			assert.Equal(t, "# "+test.entry, problem.Evidence["seen"].String())
			assert.Equal(t, "RC", problem.Evidence["channel"].String())
			assert.Contains(t, problem.Remedy.String(), test.fix)

			pasteRemedy(t, disk, problem.Remedy)
			entries := parseOneLineAptList(readDiskFile(t, disk, zextrasList))
			require.Len(t, entries, 1)
			assert.Equal(t, rc, entries[0].Raw)
		})
	}
}

func TestNoSecretIsRecordedFromAComment(t *testing.T) {
	for _, comment := range []string{
		"# the password for zextras is hunter2",
		"# deb https://me:hunter2@repo.zextras.io/rc/ubuntu jammy main",
		"# deb https://repo.zextras.io/rc/ubuntu jammy main hunter2",
		"# deb https://repo.zextras.io/rc/ubuntu jammy main # hunter2",
		"# deb https://mirror.example.com/hunter2/zextras jammy main",
	} {
		assert.NotContains(t, findCommentedEntries("/"+zextrasList, comment), "hunter2")
	}
}
