package subjects_test

import (
	"go/ast"
	"go/types"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/recorded"
	"carbonio-check/internal/x/xslices"
)

func TestSlowObservedTextReachesNoFix(t *testing.T) {
	for _, module := range programSuite(t).Modules() {
		t.Run(module.Name, func(t *testing.T) {
			t.Parallel()
			for _, testCase := range recorded.Cases(t, module, testdataDir(module)) {
				checkstest.RequireNoInjectionByOneNode(t, module, testCase)
			}
		})
	}
}

// A string that was converted to shell.Format would get around the quoting of package shell.
func TestCommandFormatsAreConstants(t *testing.T) {
	var converting []string
	for name, file := range sourceFiles(t) {
		for node := range ast.Preorder(file) {
			call, isCall := node.(*ast.CallExpr)
			if !isCall || types.ExprString(call.Fun) != "shell.Format" {
				continue
			}
			if _, isLiteral := call.Args[0].(*ast.BasicLit); !isLiteral {
				converting = append(converting, name)
			}
		}
	}

	// Package text quotes its own commands, and the remedies of site checks are the administrator's own shell text.
	// Wrapping only adds line breaks to a finished command.
	assert.ElementsMatch(t, []string{"checks/fix/files.go", "checks/site/judge.go", "internal/remedy/safecmd/wrap.go"}, converting)
}

var (
	startsWithSentence = regexp.MustCompile(`^# [^a-z]`)
	// unreadableFix matches a comment after a command, and psql as root, for whom PostgreSQL has no role.
	unreadableFix = regexp.MustCompile(`(?m)^[^#\n]*\s\s# |^psql `)
	ubuntuOnly    = regexp.MustCompile(`(?m)^[^#\n]*\b(apt|apt-get|apt-mark|dpkg|pg_lsclusters|update-locale|locale-gen) `)
)

// Every fix starts with a sentence, and fits the system of its node.
func TestSlowFixesAreReadable(t *testing.T) {
	assertReadable := func(check *checks.Check, remedy checks.Remedy) {
		assert.Regexp(t, startsWithSentence, remedy.String(), check.ID)
		assert.NotRegexp(t, unreadableFix, remedy.String(), check.ID)
	}

	for _, module := range programSuite(t).Modules() {
		for _, check := range module.Checks {
			assertReadable(check, check.Remedy)
			onRHEL := check.Remedy.ForSystems(func(string) checks.OS { return checks.OS{ID: "rhel"} })
			assert.NotRegexp(t, ubuntuOnly, onRHEL.String(), check.ID)
		}

		for _, testCase := range recorded.Cases(t, module, testdataDir(module)) {
			if module.Judge == nil {
				continue
			}
			findings, _ := module.Judge(testCase.Scope, checks.NewObservations(testCase.Seen))
			for _, finding := range findings {
				if len(finding.Remedy) > 0 {
					assertReadable(finding.Check, finding.Remedy)
				}
			}
		}
	}
}

// Package permissions guards against other users' links, so no fix spells out these commands itself.
func TestOwnersAndModesChangeThroughOneAction(t *testing.T) {
	commandPattern := regexp.MustCompile(`(?:^.|&& |\\n|\n)ch(?:own|grp|mod) `)

	var spelling []string
	for name, file := range sourceFiles(t) {
		for node := range ast.Preorder(file) {
			if literal, ok := node.(*ast.BasicLit); ok && !isWithin(name, "fixtures") && commandPattern.MatchString(literal.Value) {
				spelling = append(spelling, name)
			}
		}
	}

	// The first two change only what they have just created in a directory from mktemp.
	assert.Equal(t, []string{"checks/certificate/remedy.go", "checks/packages/download_apt.go", "internal/remedy/permissions/change.go"},
		xslices.SortedUnique(spelling))
}
