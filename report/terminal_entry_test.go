package report

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/report/terminal"
)

func TestOnlyATargetThatTheReaderNeedsIsPrefixed(t *testing.T) {
	for _, test := range []struct{ target, message, prefix string }{
		{"postgres", "failover is paused", ""},
		{"all nodes", "the channels differ", ""},
		{"confirmation", "the playbook prompts", ""},
		{"svc2.example.com:5432", "port 5432 on svc2.example.com is used", ""},
		{"external names on svc2.example.com", "svc2.example.com fails", ""},
		{"external names on svc2.example.com", "the resolver fails", "svc2.example.com: "},
		{"svc2.example.com:5432", "svc2.example.com is slow", "svc2.example.com:5432: "},
		{"svc2.example.com", "the clock is slow", "svc2.example.com: "},
		{"/etc/hosts:4", "the line is reversed", "/etc/hosts:4: "},
		{"inventory:66 public_ip_address", "it is private", "inventory:66 public_ip_address: "},
		{"carbonio-files on svc1.example.com", "it is slow", "carbonio-files: "},
	} {
		got := renderEntries(t, newRun("svc1"), newFinding(checks.Fail, "postgres.a", test.target, "%s", test.message))
		assert.Contains(t, got, "postgres.a  "+test.prefix+test.message+"\n")
	}
}

func TestValuesThatTheMessageHasAreLeftOut(t *testing.T) {
	for _, test := range []struct{ message, found, expected, row string }{
		{"the port is used by pgpool instead of HAProxy", "pgpool", "haproxy", ""},
		{"the node has 2 CPUs, but needs 4", "2", "4", ""},
		{"the node has 12 CPUs", "12", "16", "    expected 16\n"},
		{"the name leads to 10.0.0.12", "10.0.0.1", "10.0.0.12", "    found 10.0.0.1\n"},
		{"dns comes before files", "files dns", "a list", "    found files dns; expected a list\n"},
	} {
		finding := newFinding(checks.Fail, "a.b", "", "%s", test.message).Got("%s", test.found).Want("%s", test.expected)
		assert.Equal(t, "PROBLEMS\n 1. ✗ a.b  "+test.message+"\n"+test.row, renderEntries(t, newRun("svc1"), finding))
	}
}

func TestAHereDocumentCanBePastedFromTheScreen(t *testing.T) {
	finding := newFinding(checks.Fail, "a.b", "", "said").WithRemedy(remedyAnywhere("cat <<'EOF'\ndn: cn=config\nEOF"))
	_, commands, _ := strings.Cut(renderEntries(t, newRun("svc1"), finding), "Run:\n")

	output, err := exec.Command("sh", "-c", commands).CombinedOutput()
	require.NoError(t, err)
	assert.Equal(t, "dn: cn=config\n", string(output))
}

func TestABriefLineIsCutButNeverEmpty(t *testing.T) {
	for message, want := range map[string]string{
		"/" + strings.Repeat("x", 500) + " is full":                                            "/" + strings.Repeat("x", 58) + "… is full",
		"the certificate of a rather long domain name will expire in 9 days, on the day after": "in 9 days …",
	} {
		report := scenario{run: newRun("svc1"), findings: findingList(newFinding(checks.Fail, "a.b", "", "%s", message))}.report(Options{})
		assert.Contains(t, render(t, terminalWriter(terminal.Terminal{Brief: true}), report), want+"\nNOT READY")
	}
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

	const sentence = "no result for network.mtu and network.ping, because mbox1.example.com was not tested"
	assert.Equal(t, sentence, summarize(oneNode))
	assert.Equal(t, sentence+" (and 1 similar)", summarize(twoNodes))
}
