package subjects_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// docs/dev/coverage.md names only checks that exist, and all checks of the module replica.
func TestCoveragePage(t *testing.T) {
	page, err := os.ReadFile("../docs/dev/coverage.md")
	require.NoError(t, err)

	suite := programSuite(t)
	isNamed := map[string]bool{}
	idPattern := regexp.MustCompile("`([a-z0-9]+\\.[a-z0-9-]+)(?: --of)?`")
	for _, match := range idPattern.FindAllStringSubmatch(string(page), -1) {
		id := match[1]
		isNamed[id] = true
		if id != "zextras.list" && id != "zextras.repo" {
			require.NotNil(t, suite.Check(id), id)
		}
	}

	for _, check := range suite.Checks() {
		if strings.HasPrefix(check.ID, "replica.") {
			require.True(t, isNamed[check.ID], check.ID)
		}
	}
}

// Every test that a page names exists. `TestPatroni…` stands for all tests with that prefix.
func TestNamedTests(t *testing.T) {
	var testSources strings.Builder
	require.NoError(t, filepath.WalkDir("..", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, "_test.go") {
			return err
		}
		content, err := os.ReadFile(name)
		testSources.Write(content)
		return err
	}))

	testNamePattern := regexp.MustCompile("(?:`|RUN=)((?:Test|Fuzz)\\w+)([`…])")
	for page, minNames := range map[string]int{"architecture.md": 1, "rules.md": 1, "testing.md": 10} {
		content, err := os.ReadFile(filepath.Join("../docs/dev", page))
		require.NoError(t, err)

		matches := testNamePattern.FindAllStringSubmatch(string(content), -1)
		require.GreaterOrEqual(t, len(matches), minNames, page)
		for _, match := range matches {
			name, isPrefix := match[1], match[2] == "…"
			declaration := "\nfunc " + name
			if !isPrefix {
				declaration += "("
			}
			assert.True(t, strings.Contains(testSources.String(), declaration), "%s names %s", page, name)
		}
	}
}

// Every Go file that a page for contributors names exists.
func TestNamedFiles(t *testing.T) {
	pages, err := filepath.Glob("../docs/*.md")
	require.NoError(t, err)
	devPages, err := filepath.Glob("../docs/dev/*.md")
	require.NoError(t, err)
	pages = append(pages, devPages...)

	filePattern := regexp.MustCompile(`\b[a-z0-9]+/[\w/-]+\.go\b`)
	for _, page := range append(pages, "../CONTRIBUTING.md") {
		content, err := os.ReadFile(page)
		require.NoError(t, err)

		for _, file := range filePattern.FindAllString(string(content), -1) {
			if file != "checks/system/swap.go" { // the worked example of CONTRIBUTING.md
				assert.FileExists(t, "../"+file, page)
			}
		}
	}
}
