package subjects_test

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/safecmd"
)

var (
	// programPattern finds what no person would type: temporary files, hashes, guards, and words that are broken in two.
	programPattern = regexp.MustCompile(`(?m)mktemp|sha\d+sum|\|\||(^|[\s{('])(if|case|test|exec) |\$\($`)
	// hiddenEditPattern finds the commands that change lines which could be shown instead.
	hiddenEditPattern = regexp.MustCompile(`sed (-\S+ )*-i|(echo|printf) .*> ?/`)
	// invisibleEditPattern finds the repairs of characters, line ends and PEM blocks, which have no lines to show.
	invisibleEditPattern = regexp.MustCompile(`\\x[0-9a-f]{2}|\\r|\.(crt|key|pem)\b`)
)

// To correct a failure, give the command a form for a person; see "The fix" in docs/dev/rules.md.
func TestNoProgramOnTheScreen(t *testing.T) {
	isExamined := map[string]bool{"": true}
	var allCommands []string

	forEachRemedy(t, func(check *checks.Check, remedy checks.Remedy) {
		for _, system := range []string{"ubuntu", "rhel"} {
			for _, step := range remedy.ForSystems(func(string) checks.OS { return checks.OS{ID: system} }) {
				if !isExamined[step.Run] && !step.IsText {
					isExamined[step.Run] = true
					assertIsPlainAndSafe(t, check, step)
					allCommands = append(allCommands, "{ :", step.ByHand().Commands, "}; { :", step.ByHand().LaterCommands, "}")
				}
			}
		}
	})

	parse := exec.CommandContext(t.Context(), "bash", "-n")
	parse.Stdin = strings.NewReader(strings.Join(allCommands, "\n"))
	output, err := parse.CombinedOutput()
	assert.NoError(t, err, "%s", output)
}

func assertIsPlainAndSafe(t *testing.T, check *checks.Check, step checks.Step) {
	t.Helper()
	form := step.ByHand()
	commands := form.Commands + "\n" + form.LaterCommands

	assert.NotEmpty(t, form.Commands+form.Edits, check.ID)
	assert.NotRegexp(t, programPattern, commands, check.ID)
	if !invisibleEditPattern.MatchString(commands) {
		assert.NotRegexp(t, hiddenEditPattern, commands, check.ID)
	}

	// A file that may be missing gets no backup, because a plain one would fail.
	if strings.Contains(step.Run, "--backup=numbered") && !strings.Contains(step.Run, "test ! -e") && !strings.Contains(step.Run, "touch ") {
		assert.Contains(t, form.Commands, "--backup=numbered", check.ID)
	}
	if strings.Contains(step.Run, "haproxy -c") && strings.Contains(step.Run, "reload") {
		assert.Regexp(t, `haproxy -c .* &&\ssystemctl reload`, commands, check.ID)
	}

	// These guards protect more than the content of a file that a person sees while editing it.
	isGuarded := strings.Contains(step.Run, safecmd.StopPrefix) && len(step.Writes()) == 0 && !strings.Contains(commands, "iptables-save")
	if isGuarded || strings.Contains(step.Run, "/dev/fd/3") {
		for _, block := range fixtext.BlocksByHand(step) {
			assert.Equal(t, fixtext.Guarded, block.Kind, "%s: %s", check.ID, commands)
		}
	}
}
