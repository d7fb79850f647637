package report

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/platform"
	"carbonio-check/report/terminal"
)

// assertOnlyOffScreen asserts that the terminal shows the text only if it is verbose, and that JSON and Markdown keep it.
func assertOnlyOffScreen(t *testing.T, r Report, text string) {
	t.Helper()
	assert.NotContains(t, render(t, terminalWriter(terminal.Terminal{Width: maxPageWidth}), r), text)
	assert.Contains(t, render(t, terminalWriter(terminal.Terminal{Width: maxPageWidth, Verbose: true}), r), text)
	assert.Contains(t, render(t, WriteJSON, r), text)
	assert.Contains(t, render(t, WriteMarkdown, r), text)
}

func TestAdviceOnARareCaseIsNotOnTheScreen(t *testing.T) {
	s := scenario{run: newRun("svc1")}
	s.add(newFinding(checks.Fail, "a.b", "", "down").
		WithRemedy(checks.Remedy{{Advice: "Start it."}, {Advice: "Retire it.", IsAside: true}}))

	assertOnlyOffScreen(t, s.report(Options{}), "Retire it.")
	assert.Contains(t, renderOnScreen(t, s), "Start it.")
}

func TestConfiguredSkipsShareOneNote(t *testing.T) {
	s := scenario{run: newRun("svc1")}
	s.run.SkipNotes = []string{"dns is skipped for one reason", "clock is skipped for another"}
	s.run.Notes = append([]string{"a file is truncated"}, s.run.SkipNotes...)
	s.pass("a.b", 1)

	assertOnlyOffScreen(t, s.report(Options{}), "clock is skipped for another")
	assert.Regexp(t, "note: the configuration skips 2 .*\n +note: a file is truncated\n", renderOnScreen(t, s))
}

func TestUnseenServicesShareOneLineWithoutMTAAndProxy(t *testing.T) {
	r := scenario{run: newRun("svc1")}.report(Options{})
	for _, name := range []userservice.Service{"incoming-mail", "outgoing-mail", "webmail", "mail-clients"} {
		r.Services = append(r.Services, serviceResult{Name: name, State: userservice.NotSeen, Evidence: "no witness"})
	}
	screen := func() string { return render(t, terminalWriter(terminal.Terminal{}), r) }

	assertOnlyOffScreen(t, r, "no witness")
	assert.Equal(t, 1, strings.Count(screen(), "not seen"))

	r.Services[2].State = userservice.Broken
	assert.Regexp(t, `webmail +broken .*\n.*the others +not seen`, screen())

	r.Platform.Nodes = []Node{{Name: fqdn("svc1"), Components: []string{platform.ComponentProxy.Title()}}}
	assert.Equal(t, 3, strings.Count(screen(), "not seen"))
}

func TestHintAtTheTestAccount(t *testing.T) {
	const hint = "carbonio-check test-account"
	term := terminal.Terminal{Width: 80}
	withQuietClients := func(s scenario, evidence string) Report {
		r := s.report(Options{})
		r.Services = []serviceResult{{Name: userservice.MailClients, State: userservice.NotSeen, Evidence: evidence, needsTestAccount: true}}
		return r
	}

	r := withQuietClients(healthyScenario(), "no login")
	assert.Regexp(t, `not seen +no login\n +\w.* `+hint+`\n\nREADY`, render(t, terminalWriter(term), r))

	var changes strings.Builder
	assert.NoError(t, WriteChanges(&changes, r, r.Run.Started, []Change{{Kind: ChangeFixed}}, term))
	assert.Contains(t, changes.String(), "no login")
	assert.NotContains(t, changes.String(), hint)

	r.Services[0].needsTestAccount = false
	assert.NotContains(t, render(t, terminalWriter(term), r), hint)

	crowded := withQuietClients(faultsScenario(), strings.Repeat("long ", 40))
	crowded.Services = slices.Repeat(crowded.Services, 4)
	crowded.Platform.Nodes = []Node{{Name: crowded.Run.Vantages[0].Node, Components: []string{platform.ComponentProxy.Title()}}}
	assert.NotContains(t, render(t, terminalWriter(term), crowded), hint)
}

func TestWarningsLeaveRoomForTheNextFailure(t *testing.T) {
	s := scenario{run: newRun("svc1")}
	for i := range 7 {
		warning := newFinding(checks.Warn, "a.b", "", "minor")
		warning.Check = &checks.Check{ID: fmt.Sprint("a.b", i), Probes: []checks.AnyProbe{&checks.LocalProbe[int]{}}}
		s.add(warning)
	}
	s.add(newFinding(checks.Warn, "resilience.tolerance", fqdn("svc2"), "if svc2 also fails, LDAP will stop"))
	s.run.Unexamined = slices.Repeat([]string{"something"}, screenRows) // These push all warnings off the screen.

	assert.Regexp(t, `(?s)START HERE \(.*if svc2 also fails`, renderOnScreen(t, s))
}

func TestRiskDoesNotRepeatTheProblem(t *testing.T) {
	cause := newFinding(checks.Fail, "postgres.replicas", fqdn("svc2"), "svc2 is not streaming")
	s := scenario{run: newRun("svc1")}
	s.add(cause)

	for _, id := range []string{"mesh.tolerance", "postgres.tolerance"} {
		promise := newFinding(checks.Pass, id, "cluster", "it can lose a member")
		ref := cause.Check.Ref(cause.Target)
		warning := failover.WarnOf(ref, promise, checks.Inferred(promise.Vantage), cause.Message)

		warning.Original = &checks.OriginalVerdict{Status: warning.Status, Message: warning.Message}
		warning.Status, warning.Cause = checks.Skip, &ref
		s.add(warning)
	}

	assert.Regexp(t, `effect +a failover is not assured for Consul and PostgreSQL\n`, renderOnScreen(t, s))
}

func TestClusterThatAnotherNodeConfirmsIsNotAtRisk(t *testing.T) {
	cause := newFinding(checks.Fail, "services.units", "agent", "the agent is stopped")
	unchecked := newBlocked("mesh.tolerance", "mesh", cause.Check.ID, cause.Target)
	unchecked.Original = &checks.OriginalVerdict{Status: checks.Unknown, Message: checks.Textf("no agent")}

	s := scenario{run: newRun("svc1", "svc2"), findings: []checks.Finding{cause, unchecked}}
	assert.Contains(t, renderOnScreen(t, s), "not assured for Consul")

	s.add(withVantage("svc2", newFinding(checks.Pass, "mesh.tolerance", "mesh", "it can lose a member")))
	assert.NotContains(t, renderOnScreen(t, s), "not assured")
}
