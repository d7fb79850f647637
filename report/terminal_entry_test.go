package report

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/handmade"
	"carbonio-check/internal/diagnosis/preinstall"
	"carbonio-check/report/terminal"
)

func TestValuesThatTheMessageHasAreLeftOut(t *testing.T) {
	for _, test := range []struct{ message, found, expected, rows string }{
		{"the port is used by pgpool instead of HAProxy", "pgpool", "haproxy", ""},
		{"the node has 2 CPUs, but needs 4", "2", "4", ""},
		{"the port does not respond", "no response", "open", ""},
		{"the node has 12 CPUs", "12", "16", "    expected 16\n"},
		{"the name leads to 10.0.0.12", "10.0.0.1", "10.0.0.12", "    found    10.0.0.1\n"},
		{"dns comes before files", "files dns", "a list", "    found    files dns\n    expected a list\n"},
	} {
		finding := newFinding(checks.Fail, "a.b", "", "%s", test.message).Got("%s", test.found).Want("%s", test.expected)
		assert.Equal(t, "PROBLEMS\n 1. ✗ "+test.message+" [a.b]\n"+test.rows, renderEntries(t, newRun("svc1"), finding))
	}
}

func TestALongFoundValueStaysInItsColumn(t *testing.T) {
	finding := newFinding(checks.Fail, "a.b", "", "it is wrong").Got("%s\nsecond line", strings.Repeat("value ", 12))
	assert.Contains(t, renderEntries(t, newRun("svc1"), finding), "value\n             value\n             second line\n")
}

func TestAFoundLineOfAFileIsNotWrapped(t *testing.T) {
	line := strings.Repeat("word ", 20) + "end"
	remedy := checks.Fixf("Remove it.").Do(handmade.ReplaceLine{Path: "/etc/table", Old: line, New: "# " + line})
	finding := newFinding(checks.Fail, "a.b", "", "it is wrong").WithRemedy(remedy)

	assert.Contains(t, renderEntries(t, newRun("svc1"), finding.Got("%s", line)), "found    "+line)
	assert.NotContains(t, renderEntries(t, newRun("svc1"), finding.Got("%s is wrong", line)), "found    "+line)
}

func TestEffectsFollowTheFacts(t *testing.T) {
	finding := newFinding(checks.Fail, "a.b", "", "it is down").WithEvidence("stops", "all mail").WithEvidence("version", "3")
	assert.Contains(t, renderEntries(t, newRun("svc1"), finding), "version  3\n    effect   this stops all mail\n")
}

func TestASingleEntryIsShownOnceAndLast(t *testing.T) {
	s := scenario{run: newRun("svc1")}
	s.run.Unexamined = slices.Repeat([]string{"something"}, 30)
	s.add(newFinding(checks.Fail, "a.b", "", "the disk is full").WithRemedy(adviceRemedy("Make room.")))

	page := renderOnScreen(t, s)
	assert.Equal(t, 1, strings.Count(page, "the disk is full"))
	assert.Equal(t, 1, strings.Count(page, "Make room."))
	assert.Less(t, strings.Index(page, "NOT EXAMINED"), strings.Index(page, "PROBLEMS"))

	var ending strings.Builder
	require.NoError(t, WriteEnding(&ending, s.report(Options{}), terminal.Terminal{}, nil))
	assert.Regexp(t, `the disk is full\n +fix +Make room`, ending.String())
}

func TestWarningsShowTheirFixesUnlessThereIsAProblem(t *testing.T) {
	s := scenario{run: newRun("svc1")}
	s.add(newFinding(checks.Warn, "a.b", "", "it is old").WithRemedy(adviceRemedy("Renew it.")))
	s.add(newFinding(checks.Warn, "a.c", "", "it is slow").WithRemedy(adviceRemedy("Tune it.")))
	assert.Regexp(t, `Renew it.\n\n 2. ! it is slow.*\n +fix +Tune it.\n`, renderOnScreen(t, s))

	waived := newFinding(checks.Fail, "a.d", "", "it is down")
	waived.Waived = &checks.Waived{Reason: "planned"}
	s.add(waived)
	assert.Contains(t, renderOnScreen(t, s), "Tune it.")

	s.add(newFinding(checks.Fail, "a.e", "", "it is broken"))
	assert.NotContains(t, renderOnScreen(t, s), "Tune it.")
	assert.Contains(t, renderOnScreen(t, s), "for the warnings' fixes")
}

func TestAHereDocumentCanBePastedFromTheScreen(t *testing.T) {
	finding := newFinding(checks.Fail, "a.b", "", "said").WithRemedy(remedyAnywhere("cat <<'EOF'\ndn: cn=config\nEOF"))
	_, commands, _ := strings.Cut(renderEntries(t, newRun("svc1"), finding), "Run:\n")

	output, err := exec.Command("sh", "-c", commands).CombinedOutput()
	require.NoError(t, err)
	assert.Equal(t, "dn: cn=config\n", string(output))
}

func TestLongSentencesAreWrappedAndTheEndingListsFewer(t *testing.T) {
	message := strings.Repeat("a rather long sentence ", 16) + "has an end"
	s := scenario{run: newRun("svc1")}
	for i := range 5 {
		s.add(newFinding(checks.Fail, fmt.Sprint("a.b", i), "", "%s", message))
	}

	brief := render(t, terminalWriter(terminal.Terminal{Brief: true}), s.report(Options{}))
	assert.Equal(t, 5, strings.Count(strings.Join(strings.Fields(brief), " "), message))

	_, ending, _ := strings.Cut(render(t, terminalWriter(terminal.Terminal{}), s.report(Options{})), "START HERE")
	assert.Contains(t, ending, "(the first 3 of 5)")
	assert.Equal(t, 3, strings.Count(strings.Join(strings.Fields(ending), " "), message))
	assert.LessOrEqual(t, strings.Count(ending, "\n"), screenRows)
}

func TestASummaryOfUnknownsCountsTheReasonsThatItLeavesOut(t *testing.T) {
	untested := func(id, node string) checks.Finding {
		return fakeCheck(id).CouldNotCheck(checks.Unobserved(fqdn("svc1")), fqdn(node), "%s was not tested", fqdn(node))
	}
	oneNode := findingList(untested("network.ping", "mbox1"), untested("network.mtu", "mbox1"))
	twoNodes := slices.Concat(oneNode, findingList(untested("network.ping", "svc2"), untested("network.mtu", "svc2")))
	summarize := func(findings []checks.Finding) string {
		report := scenario{run: newRun("svc1"), findings: findings}.report(Options{})
		require.Len(t, report.Entries, 1)
		return newDescriber(report).summarizeEntry(report.overview().entries()[0])
	}

	const sentence = "the checks network.mtu and network.ping have no result because mbox1.example.com was not tested"
	assert.Equal(t, sentence, summarize(oneNode))
	assert.Equal(t, sentence+", and for 1 other reason", summarize(twoNodes))
}

func TestAWarningThatStopsAnInstallationShowsItsFix(t *testing.T) {
	s := scenario{run: newRun("svc1")}
	s.run.FailingMethods = []preinstall.FailingMethod{{Method: preinstall.Manual, Checks: []string{"a.b"}}}
	s.add(newFinding(checks.Warn, "a.b", "", "it is missing").WithRemedy(adviceRemedy("Add it.")))
	s.add(newFinding(checks.Warn, "a.c", "", "it is slow").WithRemedy(adviceRemedy("Tune it.")))
	s.add(newFinding(checks.Fail, "a.d", "", "it is broken"))

	screen := renderOnScreen(t, s)
	assert.Contains(t, screen, "Add it.")
	assert.NotContains(t, screen, "Tune it.")
}
