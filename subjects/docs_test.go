package subjects_test

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/xslices"
)

// The page on the coverage of the manual names checks that there are, and all of those
// that are about a replica.
func TestCoveragePage(t *testing.T) {
	text, err := os.ReadFile("../docs/coverage.md")
	require.NoError(t, err)
	suite, named := catalogue(t), map[string]bool{}
	for _, m := range regexp.MustCompile("`([a-z0-9]+\\.[a-z0-9-]+)(?: --of)?`").FindAllStringSubmatch(string(text), -1) {
		named[m[1]] = true
		if m[1] != "zextras.list" && m[1] != "zextras.repo" {
			require.NotNil(t, suite.Check(m[1]), m[1])
		}
	}
	for _, c := range suite.Checks() {
		if strings.HasPrefix(c.ID, "replica.") {
			require.True(t, named[c.ID], c.ID)
		}
	}
}

// Every message that a judge or an entry of the catalogue may say stands in one
// file, so that a reader can read them all at once.
func TestMessages(t *testing.T) {
	byPackage := map[string][]string{}
	for name, file := range sources(t) {
		dir, isBelowChecks := strings.CutPrefix(filepath.Dir(name), "checks/")
		if isBelowChecks && dir != "checkstest" {
			byPackage[dir] = append(byPackage[dir], templates(t, file)...)
		}
	}

	// The list is sorted, so that moving code does not change it.
	var list strings.Builder
	for _, dir := range slices.Sorted(maps.Keys(byPackage)) {
		fmt.Fprintf(&list, "%s\n", dir)
		for _, message := range xslices.SortedUnique(byPackage[dir]) {
			fmt.Fprintf(&list, "  %s\n", message)
		}
	}
	checkstest.Golden(t, "testdata/messages.txt", list.String())
}

// Each test that a page names is there; `TestPatroni…` stands for all that begin so.
func TestNamedTests(t *testing.T) {
	var tests strings.Builder
	require.NoError(t, filepath.WalkDir("..", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, "_test.go") {
			return err
		}
		text, err := os.ReadFile(name)
		tests.Write(text)
		return err
	}))
	for page, least := range map[string]int{"security.md": 50, "files.md": 10, "playbook.md": 0, "../CONTRIBUTING.md": 15} {
		text, err := os.ReadFile(filepath.Join("../docs", page))
		require.NoError(t, err)
		named := regexp.MustCompile("(?:`|RUN=)((?:Test|Fuzz)\\w+)([`…])").FindAllStringSubmatch(string(text), -1)
		require.Greater(t, len(named), least, page)
		for _, name := range named {
			function := "\nfunc " + name[1]
			if name[2] != "…" {
				function += "("
			}
			require.True(t, strings.Contains(tests.String(), function), "%s names %s", page, name[1])
		}
	}
}
