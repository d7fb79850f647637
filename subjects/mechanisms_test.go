package subjects_test

import (
	"go/ast"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/x/xslices"

	"github.com/stretchr/testify/assert"
)

// readersOfOldFormats may name checks and probes, because the files of earlier releases do not describe them.
var readersOfOldFormats = []string{"report/stored.go", "runner/released_mail_flow.go", "runner/released_v1_data.go"}

// A check declares what the runner and the reports need to know about it, so that a new check needs no change in them.
func TestTheCoreKnowsNoCheckByName(t *testing.T) {
	suite := programSuite(t)
	namesACheck := regexp.MustCompile(`^\w+(ID|IDs|Ref|Refs)$`)

	for name, file := range sourceFiles(t) {
		isCore := isWithin(name, "runner") || isWithin(name, "report") || isWithin(name, "history")
		if !isCore || slices.Contains(readersOfOldFormats, name) {
			continue
		}

		for _, text := range stringLiterals(file) {
			assert.Nil(t, suite.Check(text), "%s names the check %s", name, text)
		}
		for node := range ast.Preorder(file) {
			selector, ok := node.(*ast.SelectorExpr)
			if !ok || selector.Sel.Name == "FindingRef" {
				continue
			}
			if pkg, ok := selector.X.(*ast.Ident); ok && pkg.Name == "checks" {
				assert.NotRegexp(t, namesACheck, selector.Sel.Name, "%s names a check", name)
			} else if ok && pkg.Name == "checkid" {
				assert.Equal(t, "SubjectOf", selector.Sel.Name, "%s names a check", name)
			}
		}
	}
}

// A pass that must know a check takes its ID from the same constant as the check itself.
func TestTheDiagnosisNamesChecksByDeclaredValues(t *testing.T) {
	suite := programSuite(t)
	for name, file := range sourceFiles(t) {
		if !isWithin(name, "internal/diagnosis") && !isWithin(name, "internal/model/fault") && !isWithin(name, "internal/judge") {
			continue
		}

		for _, text := range stringLiterals(file) {
			isPrefix := func(module *checks.Module) bool { return text == module.Name+"." }
			assert.False(t, suite.Check(text) != nil || slices.ContainsFunc(suite.Modules(), isPrefix), "%s spells out %q", name, text)
		}
	}
}

// Private copies of a reader drift apart. Each pattern matches a text that a reader cannot do without.
func TestEachReaderExistsOnce(t *testing.T) {
	for expression, owner := range map[string]string{
		`^(/usr/bin/)?journalctl$`:        "internal/read/journal",
		`^/?proc/\S+/mountinfo$`:          "internal/read/procfs",
		`^(de)?activating$|^auto-restart`: "internal/read/runstate",
		`\^Max open files`:                "internal/read/procfs",
	} {
		pattern := regexp.MustCompile(expression)

		var readers []string
		for name, file := range sourceFiles(t) {
			if !isWithin(name, "fixtures") && slices.ContainsFunc(stringLiterals(file), pattern.MatchString) {
				readers = append(readers, path.Dir(name))
			}
		}
		assert.Equal(t, []string{owner}, xslices.SortedUnique(readers), "the packages with a text that matches %s", pattern)
	}
}

// stringLiterals returns the values of a file's string literals.
func stringLiterals(file *ast.File) []string {
	var texts []string
	for node := range ast.Preorder(file) {
		if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			text, _ := strconv.Unquote(literal.Value)
			texts = append(texts, text)
		}
	}
	return texts
}

const programsDir = "internal/model/programs"

// A second list of units or control scripts would come to disagree with the table.
func TestOnlyTheTableSpellsOutPrograms(t *testing.T) {
	// Apart from the table and the tests, the exceptions have packages that are named like their units.
	exceptions := []string{programsDir, "fixtures", "platform", "checks/services/judge_singletons.go"}

	expressions := []string{`\bzm[a-z]+ctl\b`, `mysql\.server`, `/configrewrite`, `/postfix reload`, `-s reload`, `^carbonio\.service$`}
	for _, program := range programs.All {
		expressions = append(expressions, "^"+regexp.QuoteMeta(program.UnitFile())+"$")
		if strings.HasPrefix(program.Unit, "carbonio-") { // The other units are also the names of users and processes.
			expressions = append(expressions, "^"+program.Unit+"$", `systemctl \S*(start|stop|%s) `+program.Unit)
		}
		for _, log := range program.Logs {
			expressions = append(expressions, "^"+regexp.QuoteMeta(log.Path)+"$")
		}
	}
	pattern := regexp.MustCompile(strings.Join(expressions, "|"))

	for name, file := range sourceFiles(t) {
		if !slices.ContainsFunc(exceptions, func(exception string) bool { return isWithin(name, exception) }) {
			assert.Empty(t, xslices.Filter(stringLiterals(file), pattern.MatchString), name)
		}
	}
}
