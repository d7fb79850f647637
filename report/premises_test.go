package report

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/preinstall"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/premise"
	"carbonio-check/report/terminal"
)

func TestReportsShowWhatTheVerdictRestsOn(t *testing.T) {
	mx := newFinding(checks.Pass, "dns.mx", "example.com", "fine")
	mx.Premises = []premise.Premise{
		{Name: premise.PublicAddress},
		{Name: premise.MailDomain, Value: "example.com\x1b[2J", Origin: "the hostname", IsInferred: true},
		{Name: premise.PublicName, Value: "mail.example.com", Origin: "the inventory"},
	}
	mx.Notes = []string{"the server is behind NAT"}
	spf := mx
	spf.Target = "other"

	run := RunInfo{
		Vantages: []checks.Vantage{{Node: fqdn("svc1"), Unprivileged: true}},
		FailingMethods: []preinstall.FailingMethod{
			{Method: preinstall.Ansible, Checks: []string{"storage.tmp"}},
			{Method: preinstall.Manual, Checks: []string{"repository.pgdg"}},
		},
		Reminders: []preinstall.Reminder{{Name: "DKIM", Reason: "no key"}},
		NotChecked: []preinstall.Omission{
			{Name: "PTR", Reason: "a relay sends"},
			{Name: "memory", Reason: "unreadable"},
			{Name: "port 25", Reason: "a relay sends"},
		},
	}
	report := scenario{run: run, findings: []checks.Finding{mx, spf}}.report(Options{})

	writeTerminal := func(w io.Writer, r Report) error { return WriteTerminal(w, r, terminal.Terminal{Width: 120}) }
	for _, write := range []func(io.Writer, Report) error{writeTerminal, WriteMarkdown, WriteHTML} {
		var output strings.Builder
		require.NoError(t, write(&output, report))
		text := strings.Join(strings.Fields(output.String()), " ")

		assert.NotContains(t, text, "\x1b")
		for _, once := range []string{
			"(guessed from the hostname; see --domain)",
			"mail.example.com (from the inventory)",
			"unknown (set public",
			"the server is behind NAT",
			"an installation with Ansible will fail (see storage.tmp)",
			"a manual installation will fail (see repository.pgdg)",
			"not checked: PTR and port 25 (a relay sends), memory (unreadable), DKIM (no key); not run as root",
			"not checked",
		} {
			assert.Equal(t, 1, strings.Count(text, once), "%s in %s", once, text)
		}
	}
}

func TestFleetWithoutRootNamesBecome(t *testing.T) {
	run := RunInfo{Vantages: []checks.Vantage{{Node: fqdn("svc1"), Unprivileged: true}}, Login: AnsibleLogin{IsKnown: true}}

	assert.Equal(t, "not run as root on "+fqdn("svc1")+" (needs --become)", describeMissingRoot(Report{Run: run}))
}

func TestLinesBesideTheVerdictFitTheScreen(t *testing.T) {
	r := faultsScenario().report(Options{})
	r.Run.FailingMethods = []preinstall.FailingMethod{
		{Method: preinstall.Ansible, Checks: []string{"network.outbound", "storage.tmp", "system.locale", "system.os"}},
		{Method: preinstall.Manual, Checks: []string{"repository.pgdg"}},
	}
	r.Run.NotChecked = []preinstall.Omission{{Name: "nftables rules for ports 25, 443, 587 and 993", Reason: strings.Repeat("long ", 90)}}

	var ending strings.Builder
	require.NoError(t, WriteEnding(&ending, r, terminal.Terminal{Width: 80}, nil))
	assert.LessOrEqual(t, strings.Count(ending.String(), "\n"), screenRows)
	assert.Regexp(t, `(?s)with Ansible will fail.*manual installation will fail.*587 and 993`, ending.String())
}

func TestASubjectWithAnOmissionGetsNoTick(t *testing.T) {
	firewall := newFinding(checks.Pass, "network.firewall", "svc1", "fine")
	firewall.Marks.SetOmission(mark.Omission{Name: "nftables rules"})
	report := reportOfFindings(Options{}, firewall, newFinding(checks.Pass, "dns.mx", "example.com", "fine"))

	var output strings.Builder
	require.NoError(t, WriteTerminal(&output, report, terminal.Terminal{Width: 80}))
	assert.Contains(t, output.String(), "– network")
	assert.Contains(t, output.String(), "✓ dns")
}

func TestPremisesOfSeveralNodes(t *testing.T) {
	var findings []checks.Finding
	for _, value := range []string{"", "192.0.2.1", "192.0.2.2", "192.0.2.1"} {
		findings = append(findings, checks.Finding{Premises: []premise.Premise{{Name: premise.PublicAddress, Value: value}}})
	}

	assert.Equal(t,
		[]premise.Premise{{Name: premise.PublicAddress, Value: "192.0.2.1"}, {Name: premise.PublicAddress, Value: "192.0.2.2"}},
		collectPremises(findings))
}

func TestProblemsThatMustBeFixedFirstComeFirst(t *testing.T) {
	fixFirst := func(id string) checks.Finding {
		finding := newFinding(checks.Fail, id, "svc1", "%s is wrong", id)
		finding.Check = &checks.Check{ID: id, FixFirst: true}
		return finding
	}
	hostname := fixFirst("system.hostname")
	route := newFinding(checks.Fail, "network.gateway", "svc1", "no route")

	report := reportOfFindings(Options{},
		route, withRootCause(newUnknown("dns.mx", "a", "no answer"), route), withRootCause(newUnknown("dns.mx", "b", "no answer"), route),
		fixFirst("system.os"), hostname, withRootCause(newFinding(checks.Fail, "hosts.self", "svc1", "loopback"), hostname))

	assert.Equal(t, []string{"fail system.os", "fail system.hostname", "fail network.gateway"}, outlineEntries(report))
}
