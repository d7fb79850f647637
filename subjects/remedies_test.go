package subjects_test

import (
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

var (
	// To insert before the first line, or to go on from line 0, is right at any time.
	lineNumber = regexp.MustCompile(`\bsed .*(?:['"; ][1-9]\d*(?:,\d+)? ?(?:s[/|#]|[acd]\b|\{)|['"](?:[2-9]|\d\d+)i\b)|\b(?:vim?|nano|editor) \+\d+|\bNR ?== ?\d`)
	processID  = regexp.MustCompile(`\b(?:ps|lsof|strace|top) [^|;\n]*-\w*p ?\d+|\b(?:kill|jstack|jcmd|systemctl status)(?: -\w+)* \d+|--pid[ =]\d+|/proc/\d\d+|_backend\(\d+|\bpid ?(?:=|IN \() ?\d+`)
	example    = regexp.MustCompile(`[\w.-]*\bexample\.(?:com|net|org)\b|\b(?:192\.0\.2|198\.51\.100|203\.0\.113|(?:10\.\d+|172\.16|192\.168)\.\d+)\.[1-9]\d*`)
	comment    = regexp.MustCompile(`(?m)(^|\s)# [^'\n]*$`)
)

// unfit is what makes commands wrong an hour later, or on any platform but that of an example.
func unfit(commands, known string) []string {
	commands = comment.ReplaceAllString(commands, "")
	out := append(lineNumber.FindAllString(commands, -1), processID.FindAllString(commands, -1)...)
	for _, value := range example.FindAllString(commands, -1) {
		if !strings.Contains(known, value) {
			out = append(out, value)
		}
	}
	return out
}

func TestUnfitCommands(t *testing.T) {
	for _, command := range []string{
		"sed -i '12s/^/# /' f", "sed -i -e '3,4d' f", "vi +3 f", "stop $(ps -o unit= -p 1412)", "kill -9 77", "dig mbox1.example.com", "ping 192.0.2.1",
	} {
		assert.NotEmpty(t, unfit(command, ""), command)
	}
	assert.Empty(t, unfit("sed -i '1i 10.0.0.1 a' f; psql -p 5432   # as for example.com", "10.0.0.1"))
}

// What a report shows for each recorded case, the catalogue's remedy too, may be pasted at any time.
func TestSlowRemediesHoldOnlyWhatIsKnownAndLasts(t *testing.T) {
	for _, m := range catalogue(t).Modules() {
		t.Run(m.Name, func(t *testing.T) {
			for name, c := range judgedElsewhere(t, m) {
				for _, f := range c.findings {
					if f.Status != checks.Fail && f.Status != checks.Warn {
						continue
					}
					if len(f.Remedy) == 0 {
						f.Remedy = f.Check.Remedy
					}
					for _, step := range f.Remedy {
						if wrong := unfit(step.Run, c.known); len(wrong) > 0 {
							t.Errorf("%s: %s: %q in %q", name, f.Check.ID, wrong, step.Run)
						}
					}
				}
			}
		})
	}
}

// A judged case is what is found in it, and the text of all that was given.
type judged struct {
	findings []checks.Finding
	known    string
}

// judgedElsewhere judges the cases of a subject in another domain than that of our examples.
func judgedElsewhere(t *testing.T, m *checks.Module) map[string]judged {
	t.Helper()
	out, folder := map[string]judged{}, filepath.Join("../checks", m.Name, "testdata")
	for name, text := range renamed(t, folder, "*.ini") {
		inv, err := platform.ParseInventory("inventory", strings.NewReader(text))
		require.NoError(t, err)
		scope := checks.Scope{Topology: inv.Topology(), Release: platform.Newest, Vantages: []checks.Vantage{{Node: "control", Phase: checks.Preinstall}}}
		out[name] = judged{checkstest.ObserveAndJudge(t, m, scope, checks.Host{Files: fstest.MapFS{}}), text}
	}
	files := renamed(t, folder, "*.txtar")
	if len(files) == 0 {
		return out
	}
	maps.Copy(files, renamed(t, folder, "scopes/*"))
	for _, c := range checkstest.ReadCases(t, m, string(checkstest.NewDisk(t, files))) {
		findings, _ := m.Judge(c.Scope, checks.NewObservations(c.Seen))
		given, _, _ := strings.Cut(files[c.Name+".txtar"], "-- want --")
		topology, err := json.Marshal(c.Scope.Topology)
		require.NoError(t, err)
		out[c.Name] = judged{findings, given + string(topology)}
	}
	return out
}

// renamed reads files, with elsewhere.com for example.com.
func renamed(t *testing.T, folder, pattern string) map[string]string {
	t.Helper()
	names, err := fs.Glob(os.DirFS(folder), pattern)
	require.NoError(t, err)
	out := map[string]string{}
	for _, name := range names {
		text, err := os.ReadFile(filepath.Join(folder, name))
		require.NoError(t, err)
		out[name] = strings.ReplaceAll(string(text), "example", "elsewhere")
	}
	return out
}
