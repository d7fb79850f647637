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

// onEachNode is a platform whose nodes all have the same fault.
func onEachNode(remedy func(node string) checks.Remedy) scenario {
	s := scenario{run: run(platformNodes...)}
	s.run.Inventories = []string{"inventory"}
	for _, node := range platformNodes {
		name := fqdn(node)
		s.add(check("clock.synchronized").Fail(checks.Inferred(name), name, "the clock of %s is not synchronised", name).WithRemedy(remedy(name)))
	}
	return s
}

func onScreen(t *testing.T, s scenario, height int) string {
	t.Helper()
	var b strings.Builder
	require.NoError(t, TTY(&b, s.report(Options{}), terminal.Terminal{Width: widest, Height: height}))
	return b.String()
}

func TestOneFaultOfAllNodesIsOneEntry(t *testing.T) {
	s := onEachNode(func(string) checks.Remedy { return checks.RunHere("echo 'it' > /etc/x").Repeatable() })
	const once = "the clock of the node is not synchronised (on all 15 nodes)"
	got := onScreen(t, s, 0)
	assert.Contains(t, got, "NOT READY: 1 cause (15 failed)")
	assert.Contains(t, got, "clock.synchronized  ×15  "+once)
	assert.Contains(t, got, `ansible all -i inventory -u root -b -m shell -a 'executable=/bin/bash echo '\''it'\'' > /etc/x'`)

	for i := range s.findings {
		s.findings[i].Waived = &checks.Waived{Reason: "containers"}
	}
	assert.Contains(t, onScreen(t, s, 0), once)
}

func TestRemediesOfSeveralNodes(t *testing.T) {
	fix := func(remedy func(string) checks.Remedy) string {
		r := onEachNode(remedy).report(Options{})
		return newWording(r).fix(r.Findings[:2])
	}
	assert.Equal(t, "# on svc1 and svc2\nreboot", fix(func(node string) checks.Remedy { return checks.RunOn(node, "reboot") }), "not at once")
	assert.Equal(t, "# on svc1 and svc2\necho {{fqdn}}", fix(func(string) checks.Remedy { return checks.RunHere("echo {{fqdn}}").Repeatable() }))
	assert.Equal(t, `# on the control node
ansible svc1.example.com -i inventory -u root -b -m shell -a 'executable=/bin/bash hostname svc1.example.com'
ansible svc2.example.com -i inventory -u root -b -m shell -a 'executable=/bin/bash hostname svc2.example.com'`,
		fix(func(node string) checks.Remedy { return checks.RunHere("hostname " + node).Repeatable() }))
}

func TestOtherWordsAreAnotherCause(t *testing.T) {
	s := onEachNode(func(string) checks.Remedy { return nil })
	s.findings[0].Message = checks.Textf("the clock stands still")
	assert.Equal(t, 2, s.report(Options{}).Summary.Causes)
}

func TestOneTargetIsOneEntryWhateverItsRemedies(t *testing.T) {
	s := scenario{run: run(platformNodes...)}
	for _, node := range platformNodes[1:] {
		s.add(from(node, seen(checks.Fail, "network.port", "svc1.example.com:389/tcp", "closed to %s", node)).WithRemedy(checks.RunOn("svc1", "ufw allow from "+node)))
	}
	got := render(t, Markdown, s.report(Options{}))
	assert.Equal(t, 1, strings.Count(got, "###"))
	assert.Equal(t, 14, strings.Count(got, "ufw allow"))
}

func TestEveryFormatNamesTheNode(t *testing.T) {
	s := scenario{run: run(platformNodes...)}
	for i := range screen { // so that the screen has no room for evidence
		s.add(from("mta2", seen(checks.Fail, fmt.Sprint("system.tool", i), "python3", "python3 is missing")))
	}
	const want = "python3 is missing (on mta2)"
	assert.Contains(t, onScreen(t, s, 0), want)
	for _, format := range []func(io.Writer, Report) error{Markdown, GitHub, Nagios, Checkmk, HTML} {
		assert.Contains(t, strings.ReplaceAll(render(t, format, s.report(Options{})), `<span class="soft">`, ""), want)
	}
}

func TestWhatStopsAServiceComesFirst(t *testing.T) {
	findings := []Result{
		{Check: "network.ping", Target: "video1", Status: checks.Fail},
		{Check: "network.port", Status: checks.Skip, BlockedBy: &Ref{"network.ping", "video1"}},
		{Check: "zookeeper.mode", Target: "svc3", Status: checks.Fail},
		{Check: "kafka.transactions", Status: checks.Fail, Stopped: true, CausedBy: &Ref{"zookeeper.mode", "svc3"}},
	}
	assert.Equal(t, "zookeeper.mode", fold(findings, checks.Fail, sections[1].belongs)[0].remarks[0].check)
}

func TestAShortTerminalEndsWithTheVerdict(t *testing.T) {
	whole := onScreen(t, faults(), 0)
	assert.Equal(t, whole, onScreen(t, faults(), 2*screen))
	end, found := strings.CutPrefix(onScreen(t, faults(), 24), whole)
	require.True(t, found)
	assert.Regexp(t, `(?s)^\nNOT READY.*\nFIRST\n  ✗ .* fix `, end)
	assert.Less(t, strings.Count(end, "\n"), 24)
}

func TestNoPartOfAdviceBecomesACommand(t *testing.T) {
	s := onEachNode(func(string) checks.Remedy { return checks.Advise(strings.Repeat("reboot ", 40)) })
	assert.Regexp(t, `fix +# reboot.*\n +# reboot.*\n +# reboot.*\n\n`, onScreen(t, s, 0))
}

// The terminal wraps long commands, so a report of few lines may not fit, nor its first fix.
func TestALongFixLeavesTheVerdictInSight(t *testing.T) {
	s := onEachNode(func(string) checks.Remedy { return checks.Run(strings.Repeat("x", 24*widest)) })
	assert.Regexp(t, `\nNOT READY.*\nFIRST\n.*clock.synchronized.*\n +fix +see above\n$`, onScreen(t, s, 24))
}

func TestTheSameLineAtAnotherNumberIsOneCause(t *testing.T) {
	s := scenario{run: run(platformNodes...)}
	for i, node := range platformNodes {
		s.add(from(node, seen(checks.Fail, "hosts.syntax", fmt.Sprint("/etc/hosts:", i+1), "the name comes first")))
	}
	got := render(t, Nagios, s.report(Options{}))
	assert.Contains(t, got, "1 cause (15 failed)")
	assert.Contains(t, got, "/etc/hosts:1: the name comes first (on svc1; similar on all 15 nodes)")
}

func TestATargetWithinAWordIsNamed(t *testing.T) {
	s := scenario{run: run("svc1")}
	s.add(seen(checks.Fail, "site.command", "port", "no report"))
	assert.Contains(t, onScreen(t, s, 0), "port: no report")
}

func TestRoomThatIsLeftGoesToFixes(t *testing.T) {
	s := scenario{run: run("svc1")}
	for i := range screen / 2 {
		s.add(seen(checks.Fail, fmt.Sprint("system.tool", i), "", "missing").WithRemedy(checks.Run("install it")))
	}
	assert.Equal(t, screen, strings.Count(onScreen(t, s, 0), "\n"))
}

func TestManyNodesAreNamedByTheFewOthers(t *testing.T) {
	var w wording
	for i := range 3 * mostNames {
		w.listed = append(w.listed, fmt.Sprint("n", i))
	}
	assert.Equal(t, "'all,!n0,!n1'", w.hosts(w.listed[2:]))
	assert.Equal(t, "n0,n1", w.hosts(w.listed[:2]))
	assert.NotContains(t, w.hosts(append([]string{"unlisted"}, w.listed[2:]...)), "all")
	w.listed[0] = "n0:22"
	assert.NotContains(t, w.hosts(w.listed[2:]), "all", "Ansible could not be told to leave it out")
}
