package redundancy_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/diagnosis/redundancy"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/internal/model/fault"
)

var (
	databaseTolerance = &checks.Check{ID: "db.tolerance", Clusters: true}
	databaseMember    = &checks.Check{ID: "db.member"}
	lockTolerance     = &checks.Check{ID: "lock.tolerance", Clusters: true}
	lockMember        = &checks.Check{ID: "lock.member"}
	portCheck         = &checks.Check{ID: checks.NetworkPortID}
	diskCheck         = &checks.Check{ID: checks.StorageSpaceID}
	localeCheck       = &checks.Check{ID: "system.locale"}

	client = checks.Inferred("client")
)

type reportAll struct{}

func (reportAll) IsReported(checks.Finding) bool           { return true }
func (reportAll) IsIgnored(checks.FindingRef, string) bool { return false }

// A testPlatform has a database on a, b and c, which needs a lock service on a, b and d.
type testPlatform struct{ database, lock, other judged.Output }

func newTestPlatform() *testPlatform {
	newOutput := func(check *checks.Check, service string, quorum int, needs failover.Needs, members ...string) judged.Output {
		return judged.Output{
			Findings: []checks.Finding{check.Pass(client, service, "can lose one more")},
			Clusters: []checks.Cluster{{
				Check:    check,
				Vantage:  "client",
				Service:  service,
				Members:  members,
				Able:     members,
				Needs:    quorum,
				Leader:   members[0],
				Requires: needs.Of(members),
			}},
		}
	}

	databaseNeeds := failover.Needs{Ports: []int{5432}, Data: checks.PostgresData, Checks: []*checks.Check{databaseMember}}
	lockNeeds := failover.Needs{Ports: []int{8300}, Data: checks.ConsulData, Checks: []*checks.Check{lockMember}}
	p := &testPlatform{
		database: newOutput(databaseTolerance, "db", 1, databaseNeeds, "a", "b", "c"),
		lock:     newOutput(lockTolerance, "lock", 2, lockNeeds, "a", "b", "d"),
	}
	p.database.Clusters[0].Rests = []string{"lock"}
	return p
}

func add(module *judged.Output, findings ...checks.Finding) {
	module.Findings = append(module.Findings, findings...)
}

func TestAssess(t *testing.T) {
	loseDatabaseC := func(p *testPlatform) {
		p.database.Clusters[0].Able = []string{"a", "b"}
		add(&p.database, databaseMember.Fail(client, "c", "is down"))
	}

	tests := map[string]struct {
		change func(*testPlatform)
		// want holds the obstacles of the database and of the lock service. It is "" for a promise that is not withdrawn.
		want [2]string
	}{
		"healthy": {func(*testPlatform) {}, [2]string{}},
		"an unrelated failure": {
			func(p *testPlatform) {
				add(&p.other, localeCheck.Fail(client, "b", "is wrong"), portCheck.Fail(client, "b:9100/tcp", "is closed").Between("b", "a"))
			},
			[2]string{},
		},
		"a warning": {
			func(p *testPlatform) {
				add(&p.database, databaseMember.Warn(client, "b", "is slow"))
				add(&p.other, diskCheck.Warn(client, "/", "is filling").WithAliases(checks.DataDiskRef(checks.PostgresData, "b")))
			},
			[2]string{},
		},
		"a warning that the module marks": {
			func(p *testPlatform) {
				add(&p.database, databaseMember.Warn(client, "proxy", "lacks b").WithAliases(databaseMember.Ref("b")))
			},
			[2]string{"db.member proxy", ""},
		},
		"a full disk": {
			func(p *testPlatform) {
				add(&p.other, diskCheck.Fail(client, "/", "is full").WithAliases(checks.DataDiskRef(checks.PostgresData, "b")))
			},
			[2]string{"storage.space /", ""},
		},
		"a client's path": {
			func(p *testPlatform) {
				add(&p.other, portCheck.Fail(client, "b:5432/tcp", "is closed").Between("b", "client"))
			},
			[2]string{"network.port b:5432/tcp", ""},
		},
		"another cluster's link between two members": {
			func(p *testPlatform) {
				add(&p.database, databaseMember.Fail(client, "b", "does not stream").Between("b", "a"))
			},
			[2]string{"db.member b", ""},
		},
		"a failed network probe between two members": {
			func(p *testPlatform) {
				add(&p.other, portCheck.Fail(client, "b:5432/tcp", "is closed").Between("b", "a"))
			},
			[2]string{"network.port b:5432/tcp", "network.port b:5432/tcp"},
		},
		"another cluster's link on which a ping fails": {
			func(p *testPlatform) {
				path := fault.BrokenPath.Of("a", "b").Ref()
				add(&p.database, databaseMember.Fail(client, "b", "does not stream").Between("b", "a").CausedBy(path))
			},
			[2]string{"db.member b", "db.member b"},
		},
		"a link on which several services fail": {
			func(p *testPlatform) {
				member := databaseMember.Fail(client, "b", "does not stream").Between("b", "a")
				member.Whole = databaseMember.Ref("a and b")
				add(&p.database, member, databaseMember.Fail(client, "a and b", "are cut off").Between("a", "b").AsGroup())
			},
			[2]string{"db.member b", "db.member b"},
		},
		"another cluster's link to a node that is no member": {
			func(p *testPlatform) {
				add(&p.database, databaseMember.Fail(client, "c", "does not stream").Between("c", "a"))
			},
			[2]string{"db.member c", ""},
		},
		"an obstacle of a dependency": {
			func(p *testPlatform) { add(&p.lock, lockMember.Fail(client, "d", "is behind")) },
			[2]string{"lock.member d", "lock.member d"},
		},
		"a dependency that stops with a member": {
			func(p *testPlatform) {
				p.lock.Clusters[0].Able = []string{"a", "b"}
				p.lock.Findings[0] = lockTolerance.Fail(client, "lock", "has no spare")
			},
			[2]string{"lock.tolerance lock", ""},
		},
		"a member that is not counted": {loseDatabaseC, [2]string{}},
		"failures that only concern that member": {
			func(p *testPlatform) {
				loseDatabaseC(p)
				add(&p.database,
					databaseMember.Fail(client, "a", "cannot reach c").Between("a", "c"),
					databaseMember.Fail(client, "b", "lacks c").CausedBy(databaseMember.Ref("c")))
			},
			[2]string{},
		},
		"a second fault beside that member": {
			func(p *testPlatform) {
				loseDatabaseC(p)
				add(&p.database, databaseMember.Fail(client, "b", "lacks a").Between("b", "a").CausedBy(databaseMember.Ref("c")))
			},
			[2]string{"db.member b", ""},
		},
		"another node does not count a member": {
			func(p *testPlatform) {
				report := p.database.Clusters[0]
				report.Vantage = "a"
				report.Able = []string{"a"}
				p.database.Clusters = append(p.database.Clusters, report)
				add(&p.database, databaseTolerance.Fail(checks.Inferred("a"), "db", "has no spare"))
			},
			[2]string{"db.tolerance db", ""},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			p := newTestPlatform()
			test.change(p)
			redundancy.Assess(checks.Scope{}, []judged.Output{p.other, p.database, p.lock}, reportAll{})

			var got [2]string
			for i, module := range []judged.Output{p.database, p.lock} {
				obstacle, isWithdrawn := failover.ObstacleOf(&module.Findings[0])
				got[i] = obstacle.String()
				require.Equal(t, isWithdrawn, module.Findings[0].Status == checks.Skip)
				require.Equal(t, isWithdrawn, len(module.Clusters[0].Obstacles) > 0)
			}
			require.Equal(t, test.want, got)
		})
	}
}
