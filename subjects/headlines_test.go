package subjects_test

import (
	"fmt"
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/recorded"
	"carbonio-check/internal/model/custom"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/x/xslices"
)

// maxFixedHeadline is the longest headline without a name in it. A phone shows about 35 characters after the node's name.
const maxFixedHeadline = 40

func TestEveryCheckHasAHeadline(t *testing.T) {
	suite := programSuite(t)

	for _, check := range suite.Checks() {
		assert.NotEqual(t, check.Headline.Problem, check.Headline.Repair, check.ID)
		for _, text := range []string{check.Headline.Problem, check.Headline.Repair} {
			assert.True(t, headline.IsValid(text), "%s: %q is no valid headline", check.ID, text)
			assert.LessOrEqual(t, len(text), maxFixedHeadline, "%s: %q is too long", check.ID, text)
			assert.False(t, strings.HasSuffix(text, "."), "%s: %q ends in a full stop", check.ID, text)
		}
	}

	for _, module := range suite.Modules() {
		assert.True(t, headline.IsValid(module.Topic), "%s has no valid Topic", module.Name)
		assert.LessOrEqual(t, len("cannot check "+module.Topic), maxFixedHeadline, module.Name)
	}
}

var numberPattern = regexp.MustCompile(`^\d+(,\d{3})*%?$`)

// A headline reaches mail headers and chat, so it must not quote the input. testdata/headlines.txt lists those that the
// findings of all cases have of their own after the diagnosis, for proofreading.
func TestSlowHeadlinesHaveOnlyOurOwnWords(t *testing.T) {
	suite := programSuite(t)
	isOurWord := findOurWords(t)

	var lines []string
	for _, module := range suite.Modules() {
		for _, testCase := range recorded.Cases(t, module, testdataDir(module)) {
			for _, finding := range judgeWithRunner(t, suite, module, testCase) {
				own := finding.Marks.Headline()
				if own == (checks.Headline{}) || finding.Status == checks.Pass {
					continue
				}

				for _, text := range []string{own.Problem, own.Repair} {
					assert.True(t, headline.IsValid(text), "%s %s: %q", module.Name, testCase.Name, text)
					for i, word := range strings.Fields(text) {
						isAllowed := isOurWord[word] || numberPattern.MatchString(word) || i == 0 && isUnitOrMountPoint(finding, word)
						isAllowed = isAllowed || word == custom.NameIn(finding.Check.ID, finding.Target) // The administrator has chosen it.
						assert.True(t, isAllowed, "%s %s: %q quotes %q", module.Name, testCase.Name, text, word)
					}
				}
				lines = append(lines, fmt.Sprintf("%s: %s | %s\n", finding.Check.ID, own.Problem, own.Repair))
			}
		}
	}
	checkstest.Golden(t, "testdata/headlines.txt", strings.Join(xslices.SortedUnique(lines), ""))
}

// findOurWords returns the words of the program's string literals, except those that could be a domain or a path.
func findOurWords(t *testing.T) map[string]bool {
	isOurWord := map[string]bool{}
	for name, file := range sourceFiles(t) {
		if strings.HasPrefix(name, "fixtures/") {
			continue
		}

		for node := range ast.Preorder(file) {
			if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
				for word := range strings.FieldsSeq(strings.Trim(literal.Value, "\"`")) {
					isOurWord[word] = !strings.ContainsAny(word, "./")
				}
			}
		}
	}
	return isOurWord
}

func isUnitOrMountPoint(finding checks.Finding, word string) bool {
	if strings.HasPrefix(finding.Check.ID, "storage.") {
		return word == finding.Target
	}

	units := []string{strings.TrimSuffix(finding.Target, ".service"), checks.ParseTargetName(finding.Target).Service}
	units = append(units, finding.Units...)
	return slices.ContainsFunc(units, func(unit string) bool { return strings.HasSuffix(unit, word) })
}
