package report

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// describeFirstEntry returns the headline of the findings, on a platform of which svc1, svc2 and svc3 ran probes.
func describeFirstEntry(findings ...checks.Finding) string {
	report := scenario{run: newRun("svc1", "svc2", "svc3"), findings: findings}.report(Options{})
	return newDescriber(report).describeHeadline(report.overview().entries()[0], maxNamesInList)
}

func TestOnlyAPlaceThatTheReaderNeedsIsAdded(t *testing.T) {
	for _, test := range []struct{ target, message, place string }{
		{"postgres", "failover is paused", ""},
		{"all nodes", "the channels differ", ""},
		{"confirmation", "the playbook prompts", ""},
		{"svc2.example.com:5432", "port 5432 on svc2.example.com is used", ""},
		{"external names on svc2.example.com", "svc2.example.com fails", ""},
		{"external names on svc2.example.com", "the resolver fails", " (svc2.example.com)"},
		{"svc2.example.com:5432", "svc2.example.com is slow", " (port 5432)"},
		{"svc2.example.com:5432", "the server is slow", " (svc2.example.com:5432)"},
		{"svc2.example.com", "the clock is slow", " (svc2.example.com)"},
		{"/etc/hosts:4", "the line is reversed", " (/etc/hosts, line 4)"},
		{"/etc/hosts:4", "a line in /etc/hosts is reversed", " (line 4)"},
		{"/etc/hosts:4", "line 4 of /etc/hosts is reversed", ""},
		{"restart of svc2.example.com", "svc2.example.com reboots", ""},
		{"svc2.example.com, svc3.example.com", "svc2.example.com and svc3.example.com differ", ""},
		{"carbonio-files on svc1.example.com", "it is slow", " (carbonio-files)"},
	} {
		got := renderEntries(t, newRun("svc1"), newFinding(checks.Fail, "postgres.a", test.target, "%s", test.message))
		assert.Contains(t, got, "✗ "+test.message+test.place+" [postgres.a]\n")
	}
}

func TestFaultyNodesArePartOfTheSentence(t *testing.T) {
	for _, test := range []struct {
		message string
		nodes   []string
		want    string
	}{
		{"the clock is slow", []string{"svc2"}, "on svc2, the clock is slow"},
		{"the clock is slow", []string{"svc1", "svc2"}, "on svc1 and svc2, the clock is slow"},
		{"the hostname svc2 is short", []string{"svc2"}, "the hostname svc2 is short"},
		{"the node has 2 CPUs", []string{"svc2"}, "svc2 has 2 CPUs"},
		{"the node has 2 CPUs", []string{"svc1", "svc2"}, "svc1 has 2 CPUs; the same applies to svc2"},
		{"this node has 2 CPUs", []string{"svc1", "svc2", "svc3"}, "svc1 has 2 CPUs; the same applies to svc2 and svc3"},
	} {
		findings := xslices.Map(test.nodes, func(node string) checks.Finding {
			return withVantage(node, newFinding(checks.Fail, "system.cpu", fqdn(node), "%s", test.message))
		})
		assert.Equal(t, test.want, describeFirstEntry(findings...))
	}
}

func TestANodeWhoseNameIsAWordIsStillNamed(t *testing.T) {
	finding := withVantage("mail", newFinding(checks.Fail, "mail.queue", fqdn("mail"), "the mail queue is full"))
	assert.Contains(t, renderEntries(t, newRun("mail", "svc1"), finding), "on mail, the mail queue is full")
}

func TestWitnessesAreNamedOnlyWhereTheyMatter(t *testing.T) {
	seenBy := func(node string, status checks.Status, target string) checks.Finding {
		return withVantage(node, newFinding(status, "postgres.a", target, "db:1 is down"))
	}

	assert.Equal(t, "db:1 is down, as seen from svc1", describeFirstEntry(seenBy("svc1", checks.Fail, "db")))

	agreeing := findingList(seenBy("svc1", checks.Fail, "db"), seenBy("svc2", checks.Fail, "db"))
	assert.Equal(t, "db:1 is down", describeFirstEntry(agreeing...))
	assert.Equal(t, "db:1 is down, as seen from svc1 and svc2", describeFirstEntry(append(agreeing, seenBy("svc3", checks.Pass, "db"))...))

	assert.Equal(t, "db:1 is down, as seen from svc1 and svc2",
		describeFirstEntry(seenBy("svc1", checks.Fail, "db:1"), seenBy("svc2", checks.Fail, "db:1")))
}

func TestABareReasonSaysWhatHasNoResult(t *testing.T) {
	timedOut := func(target string) checks.Finding {
		return fakeCheck("network.path").CouldNotCheck(checks.Unobserved(fqdn("svc1")), target, "the time ran out")
	}

	assert.Equal(t, "on svc1, the check network.path has no result for a.test and b.test because the time ran out",
		describeFirstEntry(timedOut("a.test"), timedOut("b.test")))
	assert.NotContains(t, renderEntries(t, newRun("svc1"), timedOut("a.test")), "[network.path]")
	assert.Contains(t, describeFirstEntry(timedOut("db:1/tcp"), timedOut("db:2/udp")), " for ports 1/tcp and 2/udp of db because ")

	unread := fakeCheck("a.b").CouldNotCheck(checks.Unobserved(fqdn("svc1")), "", "it was not read because it is locked")
	assert.Equal(t, "on svc1, it was not read because it is locked, so the check a.b has no result", describeFirstEntry(unread))
}

func TestPortsOfOneNodeNameItOnce(t *testing.T) {
	closed := func(target string) checks.Finding {
		return newFinding(checks.Fail, "a.b", target, "%s is closed", target)
	}

	assert.Contains(t, describeFirstEntry(closed("db:1/tcp"), closed("db:2/tcp")), "db:1/tcp is closed; the same applies to port 2/tcp")
	assert.Contains(t, describeFirstEntry(closed("db:1/tcp"), closed("web:2/tcp")), "the same applies to web:2/tcp")
}

func TestRelatedChecksWithOneReasonShareARow(t *testing.T) {
	unchecked := func(id, reason string) checks.Finding {
		finding := fakeCheck(id).CouldNotCheck(checks.Unobserved(fqdn("svc1")), "", "%s", reason)
		finding.Units = []string{"consul"}
		return finding
	}
	stopped := newFinding(checks.Fail, "services.units", "consul", "Consul is stopped")
	stopped.Units = []string{"consul"}

	got := renderEntries(t, newRun("svc1"), stopped, unchecked("mesh.a", "no agent responded"), unchecked("mesh.b", "no agent responded"))
	assert.Equal(t, 1, strings.Count(got, "no agent"), got)
	assert.Contains(t, got, "effect   the checks mesh.a and mesh.b have no result because")
}

func TestANameThatIsTheValueIsNotReplaced(t *testing.T) {
	findings := xslices.Map([]string{"svc1", "svc2"}, func(node string) checks.Finding {
		return withVantage(node, newFinding(checks.Fail, "system.hostname", fqdn(node), "the hostname is %s until the reboot", fqdn(node)))
	})
	assert.Equal(t, "the hostname is svc1.example.com until the reboot; the same applies to svc2", describeFirstEntry(findings...))
}
