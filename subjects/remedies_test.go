package subjects_test

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

var (
	// lineNumberPattern matches a command that addresses a line by its number. Inserting before line 1 and starting
	// at line 0 are allowed, because they stay right when the file changes.
	lineNumberPattern   = regexp.MustCompile(`\bsed .*(?:['"; ][1-9]\d*(?:,\d+)? ?(?:s[/|#]|[acd]\b|\{)|['"](?:[2-9]|\d\d+)i\b)|\b(?:vim?|nano|editor) \+\d+|\bNR ?== ?\d`)
	processIDPattern    = regexp.MustCompile(`\b(?:ps|lsof|strace|top) [^|;\n]*-\w*p ?\d+|\b(?:kill|jstack|jcmd|systemctl status)(?: -\w+)* \d+|--pid[ =]\d+|/proc/\d\d+|_backend\(\d+|\bpid ?(?:=|IN \() ?\d+`)
	exampleValuePattern = regexp.MustCompile(`[\w.-]*\bexample\.(?:com|net|org)\b|\b(?:192\.0\.2|198\.51\.100|203\.0\.113|(?:10\.\d+|172\.16|192\.168)\.\d+)\.[1-9]\d*`)
	shellCommentPattern = regexp.MustCompile(`(?m)(^|\s)# [^'\n]*$`)
)

// findFragileValues returns the parts of commands that could be wrong an hour later, such as line numbers and
// process IDs, and the example names and addresses that do not occur in the input.
func findFragileValues(commands, input string) []string {
	commands = shellCommentPattern.ReplaceAllString(commands, "")

	fragile := slices.Concat(lineNumberPattern.FindAllString(commands, -1), processIDPattern.FindAllString(commands, -1))
	for _, value := range exampleValuePattern.FindAllString(commands, -1) {
		if !strings.Contains(input, value) {
			fragile = append(fragile, value)
		}
	}
	return fragile
}

func TestFindFragileValues(t *testing.T) {
	for _, command := range []string{
		"sed -i '12s/^/# /' f",
		"sed -i -e '3,4d' f",
		"vi +3 f",
		"stop $(ps -o unit= -p 1412)",
		"kill -9 77",
		"dig mbox1.example.com",
		"ping 192.0.2.1",
	} {
		assert.NotEmpty(t, findFragileValues(command, ""), command)
	}
	assert.Empty(t, findFragileValues("sed -i '1i 10.0.0.1 a' f; psql -p 5432   # as for example.com", "10.0.0.1"))
}

// The remedy for each problem of each recorded case can be pasted at any later time, and has no example values.
func TestSlowRemediesHoldOnlyWhatIsKnownAndLasts(t *testing.T) {
	for _, module := range programSuite(t).Modules() {
		t.Run(module.Name, func(t *testing.T) {
			for name, judged := range judgeInAnotherDomain(t, module) {
				for _, finding := range judged.findings {
					assertRemedyLasts(t, name, finding, judged.input)
				}
			}
		})
	}
}

func assertRemedyLasts(t *testing.T, caseName string, finding checks.Finding, input string) {
	if finding.Status != checks.Fail && finding.Status != checks.Warn {
		return
	}

	remedy := finding.Remedy
	if len(remedy) == 0 {
		remedy = finding.Check.Remedy
	}
	for _, step := range remedy {
		assert.Empty(t, findFragileValues(step.Run, input), "%s: %s: %s", caseName, finding.Check.ID, step.Run)
	}
}

// A judgedCase holds the findings of a case, and the text of everything that the judge was given.
type judgedCase struct {
	findings []checks.Finding
	input    string
}

// judgeInAnotherDomain judges a module's cases with elsewhere.com in place of example.com, so that an example name
// in a remedy cannot be mistaken for an observed one.
func judgeInAnotherDomain(t *testing.T, module *checks.Module) map[string]judgedCase {
	t.Helper()
	files := map[string]string{}
	for _, pattern := range []string{"*.ini", "*.txtar", "scopes/*", "variants/*"} {
		maps.Copy(files, readFiles(t, testdataDir(module), pattern))
	}

	judged := map[string]judgedCase{}
	for name, content := range files {
		files[name] = strings.ReplaceAll(content, "example", "elsewhere")
		if strings.HasSuffix(name, ".ini") {
			judged[name] = judgedCase{judgeInventory(t, module, files[name]), files[name]}
		}
	}

	for _, testCase := range recordedCases(t, module, string(checkstest.NewDisk(t, files))) {
		input, err := json.Marshal([]any{testCase.Seen, testCase.Scope.Topology, testCase.Scope.Settings})
		require.NoError(t, err)

		findings, _ := module.Judge(testCase.Scope, checks.NewObservations(testCase.Seen))
		judged[testCase.Name] = judgedCase{findings, string(input)}
	}
	return judged
}
