package report

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/platform"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// What has become of a problem: only a pass fixes it, and what nobody looked at is not healthy.
func TestCompare(t *testing.T) {
	ping := seen(checks.Fail, "network.ping", "mbox1.example.com", "does not respond")
	pass := func(check, target string) checks.Finding { return seen(checks.Pass, check, target, "good") }
	for name, c := range map[string]struct {
		before, after []checks.Finding
		run           func(*Run) // what is different the second time
		want          string
	}{
		"it passes":                    {before: all(ping), after: all(pass("network.ping", "mbox1.example.com")), want: "fixed"},
		"the file passes as a whole":   {before: all(seen(checks.Fail, "hosts.syntax", "/etc/hosts:5", "reversed")), after: all(pass("hosts.syntax", "/etc/hosts")), want: "fixed"},
		"one of two units is repaired": {before: all(seen(checks.Fail, "services.units", "a on svc1", "stopped")), after: all(seen(checks.Fail, "services.units", "b on svc1", "stopped")), want: "new gone"},
		"it is unmounted": {
			before: all(seen(checks.Warn, "storage.space", "/mnt", "is full"), pass("storage.space", "/")),
			after:  all(pass("storage.space", "/")), want: "gone",
		},
		"the platform passes":   {before: all(unseen("kafka.quorum", "", "refused")), after: all(from("", pass("kafka.quorum", "kafka"))), want: "fixed"},
		"the platform does not": {before: all(unseen("kafka.quorum", "", "refused")), after: all(from("", seen(checks.Fail, "kafka.quorum", "kafka", "lost"))), want: "new"},
		"it is skipped":         {before: all(ping), after: all(seen(checks.Skip, "network.ping", "", "no other nodes")), want: "no longer checked: no other nodes"},
		"a setting is gone": {
			before: all(seen(checks.Fail, "s3.endpoint", "https://s3", "refuses")),
			after:  all(seen(checks.Skip, "s3.endpoint", "", "not configured: s3 in the configuration (-c)")),
			want:   "no longer checked: not configured: s3 in the configuration (-c)",
		},
		"a subject less": {before: all(ping), run: func(r *Run) { r.Asked = []string{"dns"} }, want: "no longer checked: not requested"},
		"a check less":   {before: all(ping), want: "no longer checked: this version has no such check"},
		"without -i": {
			before: all(ping), after: all(pass("network.ping", "svc2.example.com")), run: func(r *Run) { r.Inventory = "" },
			want: "no longer checked: not configured: no inventory (-i)",
		},
		"without -c": {
			before: all(seen(checks.Fail, "certificate.expiry", "/root/a.crt", "expires")), after: all(pass("certificate.expiry", "/opt/b.crt")),
			run: func(r *Run) { r.Config = nil }, want: "no longer checked: not configured: no configuration (-c)",
		},
		"a host less": {
			before: all(from("old", ping), pass("network.ping", "svc2.example.com")), after: all(pass("network.ping", "svc2.example.com")), want: "gone",
		},
		"a node that did not look": {before: all(from("svc2", ping)), after: all(pass("network.ping", "mbox1.example.com")), want: "no longer checked: svc2.example.com sent no observations"},
		"a node that is down": {
			before: all(from("svc2", ping)), after: all(unseen("control.nodes", "svc2.example.com", "unreachable")), want: "new",
		},
		"it cannot be seen": {before: all(ping), after: all(unseen("network.ping", "", "no descriptors")), want: "new"},
		"it is hidden":      {before: all(ping), after: all(blocked("network.ping", "mbox1.example.com", "dns.resolvers", "10.0.0.53"))},
		"passes are counted": {
			before: all(ping, pass("network.ping", "svc2.example.com")),
			after:  all(checks.Finding{Check: check("network.ping"), Vantage: fqdn("svc1"), Status: checks.Pass, Passes: 9999}), want: "fixed",
		},
	} {
		t.Run(name, func(t *testing.T) {
			older, newer := scenario{run: run("svc1"), findings: c.before}, scenario{run: run("svc1"), findings: c.after}
			older.run.Config, newer.run.Config = []string{"config.yaml"}, []string{"config.yaml"}
			if c.run != nil {
				c.run(&newer.run)
			}
			got := ""
			for i, change := range Compare(older.report(Options{}).Known(), newer.report(Options{})) {
				if i > 0 {
					got += " "
				}
				got += string(change.Kind)
				if change.Reason != "" {
					got += ": " + change.Reason
				}
			}
			assert.Equal(t, c.want, got)
		})
	}
}

func all(f ...checks.Finding) []checks.Finding { return f }

// A machine that got its full name is the same node, whoever names it.
func TestDiffAfterRenaming(t *testing.T) {
	at := func(node string) Report {
		r := run("svc1")
		r.Vantages[0].Node = node
		f := seen(checks.Fail, "services.units", "carbonio-files on "+node, "is stopped")
		f.Vantage = node
		return New(r, []platform.Node{{Name: node}}, runner.Judgement{Findings: []checks.Finding{f}}, Options{})
	}
	for _, names := range [][2]string{{"svc1", "svc1.example.com"}, {"svc1.example.com", "svc1"}} {
		var b bytes.Buffer
		_, err := Diff(&b, at(names[0]), at(names[1]), terminal.Terminal{})
		require.NoError(t, err)
		assert.Empty(t, b.String())
	}
}

// What several nodes had seen, each with a remedy of its own, is fixed in one line.
func TestFixedFromSeveralNodes(t *testing.T) {
	older, newer := scenario{run: run("svc1", "svc2")}, scenario{run: run("svc1", "svc2")}
	for _, node := range []string{"svc1", "svc2"} {
		ping := from(node, seen(checks.Fail, "network.ping", "mbox1.example.com", "mbox1.example.com does not respond"))
		older.add(ping.WithRemedy(checks.RunHere("ip route get " + node)))
		newer.add(from(node, seen(checks.Pass, "network.ping", "mbox1.example.com", "responds")))
	}
	var b bytes.Buffer
	_, err := Diff(&b, older.report(Options{}), newer.report(Options{}), terminal.Terminal{Width: terminal.Classic})
	require.NoError(t, err)
	assert.Contains(t, b.String(), "\n  ✓ network.ping  ×2  was: mbox1.example.com does not respond (from svc1")
}

// A node that is lost is news, also where one way to it was broken before.
func TestAnEdgeThatGrowsIntoASum(t *testing.T) {
	edge := Result{Check: checks.NetworkPingID, Target: "b", Vantage: "a", Status: checks.Fail}
	part := edge
	part.Status, part.BlockedBy, part.Evidence = checks.Skip, &Ref{checks.NetworkPingID, "b"}, map[string]string{"fail": "does not respond"}
	after := Report{Findings: []Result{{Check: checks.NetworkPingID, Target: "b", Status: checks.Fail}, part}}
	for fingerprint, want := range map[string]Kind{"": Changed, "832b390e7b2abd77": Appeared} {
		edge.Fingerprint = fingerprint
		changes := Compare([]Known{{Result: edge}}, after)
		require.Len(t, changes, 1)
		assert.Equal(t, want, changes[0].Kind)
	}
}
