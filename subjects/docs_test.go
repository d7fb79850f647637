package subjects_test

import (
	"fmt"
	"go/ast"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/xslices"
)

// docs/coverage.md names only checks that exist, and all checks of the module replica.
func TestCoveragePage(t *testing.T) {
	page, err := os.ReadFile("../docs/coverage.md")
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

// testdata/messages.txt lists the messages and remedies of all modules, so that one can proofread them in one place.
func TestMessages(t *testing.T) {
	byPackage := map[string][]string{}
	for name, file := range sourceFiles(t) {
		dir, isBelowChecks := strings.CutPrefix(filepath.Dir(name), "checks/")
		if isBelowChecks && dir != "checkstest" {
			byPackage[dir] = append(byPackage[dir], extractMessages(t, file)...)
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

var (
	messageMethods  = []string{"Pass", "Warn", "Fail", "Skip", "Unknown", "CouldNotCheck", "Want"}
	remedyFunctions = []string{"Run", "RunHere", "RunOn", "Advise"}

	formatVerbPattern = regexp.MustCompile(`%[^a-z%]*[a-z]`)
)

// extractMessages returns the string literals that a file passes to the constructors of findings and remedies.
func extractMessages(t *testing.T, file *ast.File) []string {
	t.Helper()
	var messages []string
	for node := range ast.Preorder(file) {
		call, ok := node.(*ast.CallExpr)
		if !ok || messageLabel(call) == "" {
			continue
		}

		for _, arg := range call.Args {
			literal, ok := arg.(*ast.BasicLit)
			if !ok || literal.Kind != token.STRING {
				continue
			}

			text, err := strconv.Unquote(literal.Value)
			require.NoError(t, err)
			if formatVerbPattern.ReplaceAllString(text, "") != "" {
				messages = append(messages, messageLabel(call)+": "+strings.ReplaceAll(text, "\n", "\n      "))
			}
		}
	}
	return messages
}

// messageLabel returns the label for the arguments of a call in messages.txt, or "" if they are not messages.
func messageLabel(call *ast.CallExpr) string {
	selector, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return ""
	}

	name := selector.Sel.Name
	if qualifier, ok := selector.X.(*ast.Ident); ok && qualifier.Name == "checks" && slices.Contains(remedyFunctions, name) {
		return "Fix"
	}
	if slices.Contains(messageMethods, name) {
		return name
	}
	return ""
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
	for page, minNames := range map[string]int{"security.md": 51, "files.md": 11, "playbook.md": 1, "testing.md": 16} {
		content, err := os.ReadFile(filepath.Join("../docs", page))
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
