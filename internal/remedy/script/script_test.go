package script_test

import (
	"cmp"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/fixtures/handmade"
	"carbonio-check/fixtures/need"
	"carbonio-check/fixtures/sandbox"
	"carbonio-check/internal/model/invocation"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/remedy/script"
)

const (
	machineID = "0123456789abcdef0123456789abcdef\n"
	oldTable  = "# mine\nred 1\nblue 2\n"
)

func newMachine(t *testing.T) sandbox.Machine {
	t.Helper()
	disk := checkstest.NewDisk(t, map[string]string{"etc/hostname": "ubuntu\n", "etc/machine-id": machineID, "etc/table": oldTable})
	return sandbox.Machine{Dir: string(disk), Address: "10.0.0.1"}
}

func writeFile(t *testing.T, m sandbox.Machine, path, content string) {
	t.Helper()
	require.NoError(t, os.MkdirAll(filepath.Dir(m.Dir+path), 0o755))
	require.NoError(t, os.WriteFile(m.Dir+path, []byte(content), 0o600))
}

func newScript() *script.Script {
	return &script.Script{
		Title:        "Fixes for the test.",
		Node:         checks.Vantage{Node: "mail.example.com", Phase: checks.Preinstall},
		Machine:      invocation.Machine{Hostname: "ubuntu", Fingerprint: invocation.Fingerprint(machineID)},
		CheckCommand: "sudo carbonio-check all",
	}
}

func render(t *testing.T, fixes *script.Script) string {
	t.Helper()
	var text strings.Builder
	require.NoError(t, fixes.Write(&text))
	return text.String()
}

// usualScript renames the machine, edits a file and creates one.
func usualScript(t *testing.T) string {
	t.Helper()
	rename := checks.Fixf("Set the host name.").Automate(fix.SetHostname{Name: "mail.example.com", Current: "ubuntu"})
	rename[0].Automation.Addresses = []checks.NodeAddress{{Node: "mail.example.com", Address: netip.MustParseAddr("10.0.0.1")}}
	edit := checks.Fixf("Correct the table.").Automate(handmade.ReplaceLine{Path: "/etc/table", Old: "red 1", New: "red 3"})

	fixes := newScript()
	fixes.AddFix("the hostname is short", rename)
	fixes.AddFix("red is wrong", edit.Then(checks.Fixf("Add the list.").Automate(fix.WriteFile{Path: "/etc/list", Lines: []string{"a", "b"}})))
	fixes.AddFix("red is wrong in another way", edit)
	fixes.AddLeftOver("the MX record is missing")
	return render(t, fixes)
}

func TestUsualRun(t *testing.T) {
	t.Parallel()
	m, text := newMachine(t), usualScript(t)
	m.Input = "y\n"
	checkstest.Golden(t, "testdata/usual.sh", text)

	first, status := m.Run(t, text)
	require.Zero(t, status, first)
	after := m.Files(t)
	assert.Equal(t, map[string]string{
		"/etc/machine-id":              machineID,
		"/etc/hostname":                "mail.example.com\n",
		"/etc/hostname.before-fix.bak": "ubuntu\n",
		"/etc/table":                   "# mine\nred 3\nblue 2\n",
		"/etc/table.before-fix.bak":    oldTable,
		"/etc/list":                    "a\nb\n",
	}, after)

	second, status := m.Run(t, text)
	require.Zero(t, status, second)
	assert.Equal(t, after, m.Files(t))
	checkstest.Golden(t, "testdata/usual.txt", first+"\n==== the second run\n"+second)
}

func TestNothingChanges(t *testing.T) {
	t.Parallel()
	text := usualScript(t)

	for name, test := range map[string]struct {
		args          []string
		input         string
		path, content string
		address       string
		wantStatus    int
		want          string
	}{
		"dry run":            {args: []string{"--yes", "--dry-run"}, want: "- red 1 + red 3"},
		"help":               {args: []string{"--help"}, want: "Usage"},
		"unknown option":     {args: []string{"--yes", "--dryrun"}, wantStatus: 2, want: "Unknown option --dryrun"},
		"answer no":          {input: "n\n", wantStatus: 1, want: "Nothing was changed"},
		"empty answer":       {input: "\n", wantStatus: 1, want: "Nothing was changed"},
		"nobody answers":     {wantStatus: 1, want: "add --yes"},
		"other hostname":     {input: "y\n", path: "/etc/hostname", content: "db\n", wantStatus: 1, want: "another machine than db"},
		"other machine ID":   {input: "y\n", path: "/etc/machine-id", content: "f" + machineID[1:], wantStatus: 1, want: "another machine"},
		"other address":      {input: "y\n", address: "10.0.0.11", wantStatus: 1, want: "the node has the address 10.0.0.1"},
		"version file":       {input: "y\n", path: "/opt/zextras/.version", content: "26.9\n", wantStatus: 1, want: "has been installed"},
		"changed line":       {input: "y\n", path: "/etc/table", content: "red 2\n", wantStatus: 1, want: "/etc/table has changed"},
		"file of the person": {input: "y\n", path: "/etc/list", content: "a\nb\nc\n", wantStatus: 1, want: "/etc/list has changed"},
		"unpacked package": {
			input:      "y\n",
			path:       "/var/lib/dpkg/status",
			content:    "Package: bash\nStatus: install ok installed\n\nPackage: carbonio-core\nStatus: install ok unpacked\n",
			wantStatus: 1,
			want:       "has been installed",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newMachine(t)
			m.Input, m.Address = test.input, cmp.Or(test.address, m.Address)
			if test.path != "" {
				writeFile(t, m, test.path, test.content)
			}
			before := m.Files(t)

			output, status := m.Run(t, text, test.args...)
			assert.Equal(t, test.wantStatus, status)
			assert.Contains(t, strings.Join(strings.Fields(output), " "), test.want)
			assert.Equal(t, before, m.Files(t))
		})
	}
}

func TestOnlyRootMayRunIt(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	writeFile(t, m, "/etc/fix.sh", usualScript(t))
	before := m.Files(t)

	output, status := m.Run(t, "unshare --user --map-user=1000 bash /etc/fix.sh --yes")
	assert.Equal(t, 1, status)
	assert.Contains(t, output, "only root")
	assert.Equal(t, before, m.Files(t))
}

// The copies end at intervals, and at each byte of the last lines, where "main" would lose its options.
func TestTruncatedCopyDoesNothing(t *testing.T) {
	t.Parallel()
	m, text := newMachine(t), strings.TrimSpace(usualScript(t))
	writeFile(t, m, "/etc/fix.sh", text)
	before := m.Files(t)

	var lengths []string
	for i := range text {
		if i%500 == 0 || i > len(text)-30 {
			lengths = append(lengths, strconv.Itoa(i))
		}
	}

	output, _ := m.Run(t, `for length; do bash <(head -c "$length" /etc/fix.sh) --yes 2>/dev/null; done`, lengths...)
	assert.Empty(t, output)
	assert.Equal(t, before, m.Files(t))
}

// A rawAction has any command, and no test for its result.
type rawAction struct {
	command  shell.Command
	doneTest shell.Command
}

func (a rawAction) Command() shell.Command { return a.command }
func (a rawAction) Writes() []string       { return []string{"/etc/table"} }

func (a rawAction) Automation() checks.Automation {
	return checks.Automation{Tasks: []checks.Task{{Name: "Test"}}, DoneTest: a.doneTest}
}

func TestStoppedStepStopsOnlyItsOwnFix(t *testing.T) {
	t.Parallel()
	raw := func(sentence shell.Format, command shell.Command) checks.Remedy {
		return checks.Fixf(sentence).Automate(rawAction{command: command})
	}
	addLine := func(line string) shell.Command { return shell.Commandf("echo %s >> /etc/table", line) }

	fixes := newScript()
	guarded := raw("Pass a guard.", safecmd.Chain(safecmd.Require(shell.Commandf("test -e /etc/key"), "the key is missing"), addLine("one")))
	fixes.AddFix("first", guarded.Then(raw("Go on.", addLine("two"))))
	fixes.AddFix("second", raw("Download.", shell.Commandf("echo no route to http://ann:secret@proxy/; false")).
		Automate(rawAction{command: addLine("three")}))
	fixes.AddFix("third", raw("Append.", addLine("four")))
	fixes.AddFix("fourth", raw("Change nothing.", shell.Commandf("true")))

	m := newMachine(t)
	output, status := m.Run(t, render(t, fixes), "--yes")
	assert.Equal(t, 1, status)
	assert.Equal(t, oldTable+"four\n", m.Files(t)["/etc/table"])
	assert.Contains(t, output, ` 1. Pass a guard.
    stopped because the key is missing.
 2. Go on.
    stopped because step 1 has stopped.
 3. Download.
    stopped because a command has failed with status 1.
      no route to http://proxy/
 4. Append.
    done
    backup: /etc/table.before-fix.bak
 5. Change nothing.
    already done

These steps have stopped; the reasons are above:
  * Step 1: Pass a guard.
  * Step 2: Go on.
  * Step 3: Download.
`)
}

func TestCommandWithoutItsResultStops(t *testing.T) {
	t.Parallel()
	fixes := newScript()
	fixes.AddFix("first", checks.Fixf("Pretend.").Automate(rawAction{shell.Commandf("true"), shell.Commandf("false")}))

	output, status := newMachine(t).Run(t, "sleep() { :; }\n"+render(t, fixes), "--yes")
	assert.Equal(t, 1, status)
	assert.Contains(t, output, "stopped because the commands have run, but not with the wanted result.")
}

func TestObservedTextStaysData(t *testing.T) {
	t.Parallel()
	fixes := newScript()
	texts := []string{"$(touch /etc/evil)", "`touch /etc/evil`", "'; touch /etc/evil; '", `"; touch /etc/evil #\`, "it's “%s” ~"}

	for i, text := range texts {
		line := "green" + strconv.Itoa(i)
		remedy := checks.Fixf("Add a line.").Automate(fix.AddLine{Path: "/etc/table", Line: line, Key: line})
		remedy[0].Summary = text
		remedy[0].Automation.Edits[0].Old = text
		remedy[0].Automation.Preconditions[0].Expected = text

		fixes.Title += "\n}\ntouch /etc/evil\n" + text
		fixes.Node.Node += text
		fixes.AddFix(text, remedy)
		fixes.AddLeftOver(text)
	}

	m := newMachine(t)
	output, status := m.Run(t, render(t, fixes), "--yes")
	assert.Zero(t, status, output)
	for _, text := range texts {
		assert.Contains(t, output, "Problem: "+text+"\n")
	}
	assert.NotContains(t, m.Files(t), "/etc/evil")
	sandbox.Lint(t, render(t, fixes))
}

func TestOtherShellsAreRefused(t *testing.T) {
	t.Parallel()
	need.Tool(t, "dash")
	m := newMachine(t)
	writeFile(t, m, "/etc/fix.sh", usualScript(t))

	output, status := m.Run(t, "dash /etc/fix.sh --yes")
	assert.Equal(t, 2, status)
	assert.Equal(t, "Run this script with bash.\n", output)
}

// The disk has /etc and the temporary files, and fills up at each point of the step in turn.
func TestFullDiskIsNamedAndLeavesNoFalseBackup(t *testing.T) {
	t.Parallel()
	const onSmallDisk = `cp -a /etc/. /opt; mount -t tmpfs -o nr_blocks=%d none /etc; cp -a /opt/. /etc
TMPDIR=/etc bash /var/fix.sh --yes; status=$?
cp -a /etc/. /opt; exit $status`

	fixes := newScript()
	fixes.AddFix("red is wrong", checks.Fixf("Correct the table.").Automate(handmade.ReplaceLine{Path: "/etc/table", Old: "red 1", New: "red 3"}))

	for freeBlocks := range 3 {
		m := newMachine(t)
		blocks := len(m.Files(t)) + freeBlocks
		writeFile(t, m, "/var/fix.sh", render(t, fixes))

		output, status := m.Run(t, "export LC_ALL=C\n"+fmt.Sprintf(onSmallDisk, blocks))
		assert.Equal(t, 1, status)
		assert.Contains(t, output, "No space left on device")

		files := m.Files(t)
		assert.Equal(t, oldTable, files["/opt/table"])
		if backup, exists := files["/opt/table.before-fix.bak"]; exists {
			assert.Equal(t, oldTable, backup)
		}
	}
}

// commandStep returns an automated step with the given commands.
func commandStep(commands string) checks.Remedy {
	return checks.Remedy{{Summary: "Run it.", Run: commands, Automation: &checks.Automation{}}}
}

func TestCtrlCStopsAfterTheCurrentStep(t *testing.T) {
	t.Parallel()
	fixes := newScript()
	// A terminal signals both the script and the step.
	fixes.AddFix("first", commandStep("kill -INT $$ $BASHPID; touch /etc/first"))
	fixes.AddFix("second", commandStep("touch /etc/second"))

	m := newMachine(t)
	output, status := m.Run(t, render(t, fixes), "--yes")
	assert.Equal(t, 1, status)
	assert.Contains(t, output, "stopped because you have pressed Ctrl-C")
	assert.Contains(t, m.Files(t), "/etc/first")
	assert.NotContains(t, m.Files(t), "/etc/second")
}

func TestScriptRefreshesThePackageLists(t *testing.T) {
	t.Parallel()
	fixes := newScript()
	fixes.AddFix("no repository", commandStep("echo source >> /etc/calls"))
	fixes.AddFollowUp(checks.Step{Run: safecmd.RefreshAptLists})

	for result, isLeftToPerson := range map[string]bool{"true": false, "false": true} {
		m := newMachine(t)
		output, status := m.Run(t, `apt-get() { echo "$1" >> /etc/calls; `+result+"; }\n"+render(t, fixes), "--yes")

		assert.Zero(t, status, output)
		assert.Equal(t, "source\nupdate\n", m.Files(t)["/etc/calls"])
		assert.Equal(t, isLeftToPerson, strings.Contains(output, "apt update"), output)
	}
}
