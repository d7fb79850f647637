package report

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/report/terminal"
)

// localFaultScenario returns a platform whose nodes all have the same local fault.
func localFaultScenario(remedy func(node string) checks.Remedy) scenario {
	fixture := scenario{run: newRun(platformNodes...)}
	fixture.run.Inventories = []string{"inventory"}
	for _, node := range platformNodes {
		name := fqdn(node)
		fixture.add(fakeCheck("clock.synchronized").
			Fail(checks.Inferred(name), name, "the clock of %s is not synchronised", name).
			WithRemedy(remedy(name)))
	}

	return fixture
}

func renderOnScreen(t *testing.T, s scenario) string {
	t.Helper()
	var b strings.Builder
	require.NoError(t, WriteTerminal(&b, s.report(Options{}), terminal.Terminal{Width: maxPageWidth}))
	return b.String()
}

func TestOneFaultOfAllNodesIsOneEntry(t *testing.T) {
	fixture := localFaultScenario(func(string) checks.Remedy { return remedyHere("echo 'it' > /etc/x").Repeatable() })
	const once = "the clock of svc1.example.com is not synchronised; the same applies to the other 14 nodes [clock.synchronized]"
	got := renderOnScreen(t, fixture)
	assert.Contains(t, got, "NOT READY: 1 problem")
	assert.Contains(t, got, " 1. ✗ "+once)
	assert.Regexp(t, `Run on all 15 nodes:\n +echo 'it' > /etc/x\n`, got)

	for i := range fixture.findings {
		fixture.findings[i].Waived = &checks.Waived{Reason: "containers"}
	}
	assert.Contains(t, renderOnScreen(t, fixture), once)
}

func TestRemediesOfSeveralNodes(t *testing.T) {
	fix := func(remedy func(string) checks.Remedy) string {
		r := localFaultScenario(remedy).report(Options{})
		return formatRemedies(newDescriber(r).distinctRemedies(r.Findings[:2]))
	}

	assert.Equal(t, "# on svc1 and svc2\nreboot",
		fix(func(node string) checks.Remedy { return remedyOn(node, "reboot") }))
	assert.Equal(t, "# on svc1 and svc2\nlocale-gen", fix(func(node string) checks.Remedy {
		return checks.Remedy{{Run: "locale-gen", Here: true, Automation: &checks.Automation{Withheld: node}}}
	}), "what only the playbook shows makes no difference")
	assert.Equal(t, "# on svc1.example.com\nhostname svc1.example.com\n# on svc2.example.com\nhostname svc2.example.com",
		fix(func(node string) checks.Remedy { return remedyHere("hostname " + node).Repeatable() }))
}

func TestARemarkIsNotRepeatedForEachNode(t *testing.T) {
	r := localFaultScenario(func(node string) checks.Remedy {
		identify := checks.Remedy{{Node: "mta1", Run: "uname -n", IdentifiesMachine: true}}
		return remedyHere("hostname "+node).Then(adviceRemedy("Correct DNS."), identify)
	}).report(Options{})

	assert.Equal(t, "# on svc1.example.com\nhostname svc1.example.com\n# Correct DNS.\n# on mta1\nuname -n\n"+
		"# on svc2.example.com\nhostname svc2.example.com", formatRemedies(newDescriber(r).distinctRemedies(r.Findings[:2])))
}

func TestDifferentMessagesAreDifferentCauses(t *testing.T) {
	s := localFaultScenario(func(node string) checks.Remedy { return remedyHere("set-clock " + node) })
	assert.Equal(t, 1, s.report(Options{}).Summary.Causes)

	s.findings[0].Message = checks.Textf("the clock stands still")
	assert.Equal(t, 2, s.report(Options{}).Summary.Causes)
}

func TestOneTargetIsOneEntryWhateverItsRemedies(t *testing.T) {
	fixture := scenario{run: newRun(platformNodes...)}
	for _, node := range platformNodes[1:] {
		fixture.add(withVantage(node,
			newFinding(checks.Fail, "network.port", "svc1.example.com:389/tcp", "closed to %s", node)).
			WithRemedy(remedyOn("svc1", "ufw allow from "+node)))
	}

	got := render(t, WriteMarkdown, fixture.report(Options{}))
	assert.Equal(t, 1, strings.Count(got, "<details>"))
	assert.Equal(t, 14, strings.Count(got, "ufw allow"))
}

func TestEveryFormatNamesTheNode(t *testing.T) {
	fixture := scenario{run: newRun(platformNodes...)}
	fixture.add(withVantage("mta2", newFinding(checks.Fail, "system.tools", "python3", "python3 is missing")))

	const want = "on mta2, python3 is missing"
	assert.Contains(t, renderOnScreen(t, fixture), want)

	for _, format := range []func(io.Writer, Report) error{
		WriteMarkdown, WriteGitHub, WriteNagios, WriteCheckmk, WriteHTML,
	} {
		assert.Contains(t, render(t, format, fixture.report(Options{})), want)
	}
}

func TestCauseOfAnOutageComesFirst(t *testing.T) {
	findings := []Result{
		{Check: "network.ping", Target: "video1", Status: checks.Fail},
		{Check: "network.port", Status: checks.Skip, BlockedBy: &Ref{"network.ping", "video1"}},
		{Check: "zookeeper.mode", Target: "svc3", Status: checks.Fail},
		{Check: "kafka.transactions", Status: checks.Fail, Stopped: true, CausedBy: &Ref{"zookeeper.mode", "svc3"}},
	}

	assert.Equal(t, "zookeeper.mode", withEntries(Report{Findings: findings}).overview().entries()[0].lines[0].check)
}

// The terminal wraps long commands, so even a short report may not fit on the screen.
func TestLongFixLeavesTheVerdictVisible(t *testing.T) {
	s := localFaultScenario(func(string) checks.Remedy { return remedyAnywhere(strings.Repeat("x", 24*maxPageWidth)) })
	assert.Regexp(t, `\nNOT READY.*\n$`, renderOnScreen(t, s))
}

func TestTheSameLineAtAnotherNumberIsOneCause(t *testing.T) {
	fixture := scenario{run: newRun(platformNodes...)}
	for i, node := range platformNodes {
		fixture.add(withVantage(node,
			newFinding(checks.Fail, "hosts.syntax", fmt.Sprint("/etc/hosts:", i+1), "the name comes first")))
	}

	got := render(t, WriteNagios, fixture.report(Options{}))
	assert.Contains(t, got, "1 problem;")
	assert.Contains(t, got, "on svc1, the name comes first (/etc/hosts, line 1); all other nodes have a similar problem")
}

func TestATargetWithinAWordIsNamed(t *testing.T) {
	s := scenario{run: newRun("svc1")}
	s.add(newFinding(checks.Fail, "site.command", "port", "no report"))
	assert.Contains(t, renderOnScreen(t, s), "no report (port)")
}
