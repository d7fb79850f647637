package report

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/handmade"
	"carbonio-check/platform"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// Only a pass fixes a problem. A problem that was not checked again does not count as fixed.
func TestCompare(t *testing.T) {
	ping := newFinding(checks.Fail, "network.ping", "mbox1.example.com", "does not respond")
	pass := func(check, target string) checks.Finding { return newFinding(checks.Pass, check, target, "good") }

	tests := map[string]struct {
		before, after []checks.Finding
		run           func(*RunInfo) // run modifies the second run.
		want          string
	}{
		"the check passes": {
			before: findingList(ping),
			after:  findingList(pass("network.ping", "mbox1.example.com")),
			want:   "fixed",
		},
		"the file passes as a whole": {
			before: findingList(newFinding(checks.Fail, "hosts.syntax", "/etc/hosts:5", "reversed")),
			after:  findingList(pass("hosts.syntax", "/etc/hosts")),
			want:   "fixed",
		},
		"one of two units is repaired": {
			before: findingList(newFinding(checks.Fail, "services.units", "a on svc1", "stopped")),
			after:  findingList(newFinding(checks.Fail, "services.units", "b on svc1", "stopped")),
			want:   "new gone",
		},
		"the file system is unmounted": {
			before: findingList(newFinding(checks.Warn, "storage.space", "/mnt", "is full"), pass("storage.space", "/")),
			after:  findingList(pass("storage.space", "/")),
			want:   "gone",
		},
		"the platform passes": {
			before: findingList(newUnknown("kafka.quorum", "", "refused")),
			after:  findingList(withVantage("", pass("kafka.quorum", "kafka"))),
			want:   "fixed",
		},
		"the platform fails": {
			before: findingList(newUnknown("kafka.quorum", "", "refused")),
			after:  findingList(withVantage("", newFinding(checks.Fail, "kafka.quorum", "kafka", "lost"))),
			want:   "new",
		},
		"the check is skipped": {
			before: findingList(ping),
			after:  findingList(newFinding(checks.Skip, "network.ping", "", "no other nodes")),
			want:   "no longer checked: no other nodes",
		},
		"a setting is gone": {
			before: findingList(newFinding(checks.Fail, "s3.endpoint", "https://s3", "refuses")),
			after: findingList(newFinding(checks.Skip, "s3.endpoint", "",
				"not configured: s3 in the configuration (-c)")),
			want: "no longer checked: not configured: s3 in the configuration (-c)",
		},
		"the subject is not requested": {
			before: findingList(ping),
			run:    func(r *RunInfo) { r.Asked = []string{"dns"} },
			want:   "no longer checked: not requested",
		},
		"the check no longer exists": {
			before: findingList(ping),
			want:   "no longer checked: this version has no such check",
		},
		"without -i": {
			before: findingList(ping),
			after:  findingList(pass("network.ping", "svc2.example.com")),
			run:    func(r *RunInfo) { r.Inventory = "" },
			want:   "no longer checked: not configured: no inventory (-i)",
		},
		"without -c": {
			before: findingList(newFinding(checks.Fail, "certificate.expiry", "/root/a.crt", "expires")),
			after:  findingList(pass("certificate.expiry", "/opt/b.crt")),
			run:    func(r *RunInfo) { r.Config = nil },
			want:   "no longer checked: not configured: no configuration (-c)",
		},
		"a host was removed": {
			before: findingList(withVantage("old", ping), pass("network.ping", "svc2.example.com")),
			after:  findingList(pass("network.ping", "svc2.example.com")),
			want:   "no longer checked: old.example.com is no longer among the nodes",
		},
		"a node that was not observed": {
			before: findingList(withVantage("svc2", ping)),
			after:  findingList(pass("network.ping", "mbox1.example.com")),
			want:   "no longer checked: svc2.example.com sent no data",
		},
		"a node that is down": {
			before: findingList(withVantage("svc2", ping)),
			after:  findingList(newUnknown("control.nodes", "svc2.example.com", "unreachable")),
			want:   "new",
		},
		"the result is unknown": {
			before: findingList(ping),
			after:  findingList(newUnknown("network.ping", "", "no descriptors")),
			want:   "new",
		},
		"the check is blocked": {
			before: findingList(ping),
			after:  findingList(newBlocked("network.ping", "mbox1.example.com", "dns.resolvers", "10.0.0.53")),
		},
		"passes are counted": {
			before: findingList(ping, pass("network.ping", "svc2.example.com")),
			after: findingList(checks.Finding{
				Check:   fakeCheck("network.ping"),
				Vantage: fqdn("svc1"),
				Status:  checks.Pass,
				Passes:  9999,
			}),
			want: "fixed",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			older := scenario{run: newRun("svc1"), findings: test.before}
			newer := scenario{run: newRun("svc1"), findings: test.after}
			older.run.Config, newer.run.Config = []string{"config.yaml"}, []string{"config.yaml"}

			if test.run != nil {
				test.run(&newer.run)
			}

			got := ""
			for i, change := range Compare(older.report(Options{}).KnownProblems(), newer.report(Options{})) {
				if i > 0 {
					got += " "
				}

				got += string(change.Kind)
				if change.Reason != "" {
					got += ": " + change.Reason
				}
			}

			assert.Equal(t, test.want, got)
		})
	}
}

func findingList(f ...checks.Finding) []checks.Finding { return f }

// A machine that now reports its full name is still the same node, as a vantage and as a target.
func TestDiffAfterRenaming(t *testing.T) {
	reportOf := func(node string) Report {
		run := newRun("svc1")
		run.Vantages[0].Node = node
		f := newFinding(checks.Fail, "services.units", "carbonio-files on "+node, "is stopped")
		f.Vantage = node
		return New(run, []platform.Node{{Name: node}}, handmade.WithIncidents(runner.Judgement{Findings: []checks.Finding{f}}), Options{})
	}

	for _, names := range [][2]string{{"svc1", "svc1.example.com"}, {"svc1.example.com", "svc1"}} {
		var b bytes.Buffer
		_, err := WriteDiff(&b, reportOf(names[0]), reportOf(names[1]), terminal.Terminal{})
		require.NoError(t, err)
		assert.Empty(t, b.String())
	}
}

// A fixed problem takes one line, even if several nodes had reported it with different remedies.
func TestFixedFromSeveralNodes(t *testing.T) {
	older, newer := scenario{run: newRun("svc1", "svc2")}, scenario{run: newRun("svc1", "svc2")}
	for _, node := range []string{"svc1", "svc2"} {
		ping := withVantage(node,
			newFinding(checks.Fail, "network.ping", "mbox1.example.com", "mbox1.example.com does not respond"))
		older.add(ping.WithRemedy(remedyHere("ip route get " + node)))
		newer.add(withVantage(node, newFinding(checks.Pass, "network.ping", "mbox1.example.com", "responds")))
	}

	var b bytes.Buffer
	_, err := WriteDiff(&b, older.report(Options{}), newer.report(Options{}), terminal.Terminal{
		Width: terminal.DefaultWidth,
	})
	require.NoError(t, err)
	assert.Contains(t, b.String(), "\n  ✓ network.ping passes again\n    no longer true: mbox1.example.com does not respond\n\n")
}

// A lost node is a new problem, even if one path to it was already broken.
func TestBrokenPathThatGrowsIntoAGroupIsNew(t *testing.T) {
	edge := Result{Check: checks.NetworkPingID, Target: "b", Vantage: "a", Status: checks.Fail}
	part := edge
	part.Status = checks.Skip
	part.BlockedBy = &Ref{checks.NetworkPingID, "b"}
	part.Evidence = map[string]string{"fail": "does not respond"}
	after := withEntries(Report{Findings: []Result{{Check: checks.NetworkPingID, Target: "b", Status: checks.Fail}, part}})

	for fingerprint, want := range map[string]ChangeKind{"": ChangeModified, "832b390e7b2abd77": ChangeNew} {
		edge.Fingerprint = fingerprint
		changes := Compare([]Known{{Result: edge}}, after)
		require.Len(t, changes, 1)
		assert.Equal(t, want, changes[0].Kind)
	}
}
