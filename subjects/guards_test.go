package subjects_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// silentTestPattern finds the commands that print nothing when they fail.
var silentTestPattern = regexp.MustCompile(`(?:^|\| )(?:test|\[|grep|cmp -s|mountpoint -q|pgrep|findmnt|getent|systemctl .*(?:-q|--quiet)) `)

// findSilentGuards returns the tests of a step that can end it with a failure before a change, and so without a message.
func findSilentGuards(t *testing.T, step string) []string {
	t.Helper()
	var script stubbedScript
	script.add(step, 0)
	if !slices.ContainsFunc(script.commands, isSilentTest) {
		return nil
	}

	// The added command runs only if the step as a whole has succeeded.
	script.text = "{ " + script.text + "\n} && "
	script.addCommand([]string{"true"}, 0)

	var silent []string
	for _, outcomes := range script.pasteWithFailures(t) {
		last := outcomes[len(outcomes)-1].index
		skipsChange := slices.ContainsFunc(script.commands[last+1:], func(c pastedCommand) bool { return assessRisk(c, nil).isChange })
		if skipsChange && isSilentTest(script.commands[last]) {
			silent = append(silent, script.commands[last].String())
		}
	}
	return xslices.SortedUnique(silent)
}

func isSilentTest(command pastedCommand) bool { return silentTestPattern.MatchString(command.String()) }

// convertsEncoding reports whether a step comes from package text. Its commands are also part of one-line messages, and
// its only guard stops for an empty file, which has no encoding to convert.
func convertsEncoding(step string) bool { return strings.Contains(step, "iconv -f ") }

// To correct a silent guard, use safecmd.Require.
func TestSlowAGuardThatStopsSaysWhy(t *testing.T) {
	isExamined := map[string]bool{}
	forEachRemedy(t, func(check *checks.Check, remedy checks.Remedy) {
		for _, steps := range commandsByShell(remedy) {
			for _, step := range steps {
				if !isExamined[step] && !convertsEncoding(step) {
					isExamined[step] = true
					assert.Empty(t, findSilentGuards(t, step), "%s:\n%s", check.ID, step)
				}
			}
		}
	})
}

func TestSilentGuardsAreFound(t *testing.T) {
	for _, step := range []string{"test -f a && mv a b", "! grep -q x a &&\nmv a b", "cd d && ls | grep -q a && mv a b"} {
		assert.Len(t, findSilentGuards(t, step), 1, step)
	}
	for _, step := range []string{"test ! -e a || mv a b", "{ test -f a || { echo no >&2; false; }; } && mv a b", "grep a b"} {
		assert.Empty(t, findSilentGuards(t, step), step)
	}
}
