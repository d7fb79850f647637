package reporting

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/screen"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
	"carbonio-check/subjects"
)

const (
	bucketConfig   = "s3: [{endpoint: 'https://s3.example.com', bucket: mail, access_key: {env: A}, secret_key: {env: B}}]\n"
	balancerConfig = "loadbalancer: {proxy: mail.example.com}\n"
	otherConfig    = `certificate: {certificate: new.crt}
dkim_selector: mail
mail_addresses: [203.0.113.1]
policy: {users: 1}
logins: {mesh_token: {env: C}}
site: [{name: relay, command: [/bin/true], components: [mtaServers]}]
`
)

// checkWithReminders returns a report whose probes have not seen the configuration. It skips the other checks, because a
// named subject that has no result is no mere reminder.
func checkWithReminders(t *testing.T, mode, config string) report.Report {
	t.Helper()
	suite, err := subjects.Assemble()
	require.NoError(t, err)
	wanted, err := runner.Select(suite, []string{"storage.size", "s3.bucket", "loadbalancer", "certificate", "dns.dkim", "dns.outgoing", "mesh.token", "site"})
	require.NoError(t, err)

	checkIDs := xslices.Map(suite.Checks(), func(check *checks.Check) string { return check.ID })
	others, err := runner.Select(suite, slices.DeleteFunc(checkIDs, wanted.Has))
	require.NoError(t, err)

	node := newNode{memoryGiB: 32, disks: []disk{{"/", 200, 190}}, config: config}
	return node.checkSelection(t, suite, mailstoreTopologies(t)[mode], runner.Selection{}.Without(others))
}

func belowVerdict(t *testing.T, r report.Report, term terminal.Terminal) string {
	t.Helper()
	var page strings.Builder
	require.NoError(t, report.WriteTerminal(&page, r, term))

	_, ending, hasPassed := strings.Cut(page.String(), "PASSED")
	require.True(t, hasPassed, page.String())
	_, reminders, _ := strings.Cut(ending, "\n  ! ")
	return reminders
}

func TestReminders(t *testing.T) {
	for _, test := range []struct{ mode, config, want string }{
		{"single", "", "^$"},
		{"inventory", "", "^$"},
		{"HA", "", `^not checked: the S3 bucket and the load balancer \(needed for HA, but not configured\)$`},
		{"HA", "skip: [{check: s3, reason: later}]", `^not checked: the load balancer \(needed`},
		{"HA", balancerConfig, `the load balancer \(possible only after the installation\)`},
		{"names", bucketConfig, `the components' sizes .* the S3 bucket \(name the subject "s3"\)`},
	} {
		got := belowVerdict(t, checkWithReminders(t, test.mode, test.config), terminal.Terminal{Width: 80, Brief: true})
		assert.Regexp(t, test.want, screen.Unwrap(got), "%+v", test)
	}
}

func TestRemindersTakeTwoRowsUnlessVerbose(t *testing.T) {
	r := checkWithReminders(t, "names", bucketConfig+balancerConfig+otherConfig)

	for _, width := range []int{60, 80, 120} {
		assert.Equal(t, 2, strings.Count(belowVerdict(t, r, terminal.Terminal{Width: width}), "\n"), width)
	}
	assert.Regexp(t, "relay.*certificate.*policy.users.*S3 bucket.*load balancer, logins, DKIM and mail_addresses",
		screen.Unwrap(belowVerdict(t, r, terminal.Terminal{Width: 80, Verbose: true})))
}

func TestRemindersAreNoNews(t *testing.T) {
	r := checkWithReminders(t, "HA", "")
	changes := []report.Change{{Kind: report.ChangeNew}}

	var page strings.Builder
	require.NoError(t, report.WriteChanges(&page, r, time.Time{}, changes, terminal.Terminal{Width: 80, Brief: true}))
	assert.Contains(t, page.String(), "PASSED")
	assert.NotContains(t, page.String(), "not checked")
}

func TestJUnitSkipHasTheReasonOfTheMailstore(t *testing.T) {
	r := checkWithReminders(t, "HA", "")
	ofOtherNode := report.Result{Check: "s3.bucket", Vantage: "core.example.com", Status: checks.Skip, Message: "this node has no Mailstore"}
	i := slices.IndexFunc(r.Findings, func(result report.Result) bool { return result.Check == "s3.bucket" })
	r.Findings = append(r.Findings, r.Findings[i]) // The mailstore's skip comes last.
	r.Findings[i] = ofOtherNode

	var junit strings.Builder
	require.NoError(t, report.WriteJUnit(&junit, r))
	assert.Contains(t, junit.String(), `<skipped type="s3.bucket" message="not configured: s3`)
}

func TestANamedSubjectWithoutAResultIsUndetermined(t *testing.T) {
	node := newNode{memoryGiB: 32, disks: []disk{{"/", 200, 190}}}
	check := func(names ...string) report.Report { return node.check(t, mailstoreTopologies(t)["HA"], names...) }

	assert.Equal(t, runner.VerdictPassed, check("storage.size").Verdict)
	assert.Equal(t, runner.VerdictNothingChecked, check("s3", "kafka").Verdict)

	r := check("storage.size", "s3")
	assert.Equal(t, 3, r.ExitCode())
	assert.Equal(t, report.NagiosUnknown, r.NagiosExitCode())

	var page, junit strings.Builder
	require.NoError(t, report.WriteTerminal(&page, r, terminal.Terminal{Width: 80, Brief: true}))
	assert.Regexp(t, `UNDETERMINED .*: 1 subject not checked.* ! not checked: s3 \(not configured[^,]*$`, screen.Unwrap(page.String()))
	require.NoError(t, report.WriteJUnit(&junit, r))
	assert.Regexp(t, `name="s3.checked"[^>]*>\s*<error`, junit.String())
}
