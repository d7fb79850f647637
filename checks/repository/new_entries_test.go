package repository

import (
	"io/fs"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks/checkstest"
)

func TestARepositoryThatHasAppearedElsewhereIsNotAdded(t *testing.T) {
	const (
		dir  = "etc/apt/sources.list.d/"
		line = "deb https://repo.zextras.io/release/ubuntu noble main"
	)

	var node nodeSources
	node.Files = []sourceFile{{Path: "/" + dir + "old.sources", Text: "URIs: https://repo.zextras.io/rc/ubuntu\nEnabled: no\n"}}
	action := addRepository{path: "/" + dir + "zextras.list", lines: []string{line}}
	action.guard = node.guardAgainstNewEntries(action.path, line)

	for name, test := range map[string]struct {
		file, content string
		isAdded       bool
	}{
		"in another list":        {dir + "carbonio.list", line, false},
		"in the main list":       {"etc/apt/sources.list", line, false},
		"in a stanza":            {dir + "carbonio.sources", "URIs: https://repo.zextras.io/release/ubuntu", false},
		"in a comment":           {dir + "carbonio.list", "# " + line, true},
		"in a backup":            {dir + "carbonio.list.bak", line, true},
		"in a file that we know": {dir + "old.sources", node.Files[0].Text, true},
	} {
		disk := checkstest.NewDisk(t, map[string]string{dir + "ubuntu.list": "", test.file: test.content + "\n"})
		disk.RunRemedy(t, "{ "+action.Command().String()+"; } || true")

		_, err := fs.Stat(disk.Files(), dir+"zextras.list")
		assert.Equal(t, test.isAdded, err == nil, name)
	}
}
