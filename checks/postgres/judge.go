package postgres

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// wanted is the version of PostgreSQL that Carbonio supports.
const wanted = 16

// playbook are the settings that the playbook gives to all members
// (patroni.config.yaml), in seconds and bytes.
var playbook = map[string]int64{"ttl": 30, "loop_wait": 10, "retry_timeout": 10, "maximum_lag_on_failover": maxLag}

// judge decides for each vantage separately.
func judge(scope checks.Scope, seen checks.Observations) (out []checks.Finding, clusters []checks.Cluster) {
	all := views(scope, seen)
	writable := false // according to some node
	for _, v := range all {
		writable = writable || v.writable()
	}
	for _, vantage := range scope.Vantages {
		if v, looked := all[vantage.Node]; looked {
			findings, found := v.judge()
			findings = cluster.ClearRefutedOutages(findings, func(*checks.Check) bool { return writable })
			out, clusters = append(out, findings...), append(clusters, found...)
		} else if !clustered(scope) {
			out = append(out, judgeSingle(scope, vantage.Node, seen)...)
		}
		out = append(out, all[vantage.Node].judgeLogins(scope, vantage.Node, seen)...)
		if clustered(scope) && len(balanced(scope, vantage.Node)) == 0 {
			out = append(out, skipHAProxy(scope, vantage.Node))
		}
	}
	for s := range services.Results(seen) {
		if clustered(scope) {
			out = append(out, judgeService(s))
		}
	}
	for s := range balancers.Results(seen) {
		v := all[s.Vantage]
		v.scope = scope // also where no member was looked at
		for _, port := range balanced(scope, s.Target.Name) {
			out = append(out, v.judgeHAProxy(s, port))
		}
	}
	return out, clusters
}

func (v view) judge() ([]checks.Finding, []checks.Cluster) {
	out := append([]checks.Finding{v.judgeAgreement(), v.judgeLeader(), v.judgePaused(), v.judgeTimeline(), v.judgeConfiguration(), v.judgePending()}, v.judgeSynchronous()...)
	chances := map[string]chance{}
	able := cluster.Poll(v.Members, func(m member) cluster.Tristate {
		out = append(out, v.judgeMember(m), v.judgeUnlocked(m), v.judgeVersion(m))
		if v.leads(m) == cluster.Yes {
			return cluster.Yes
		}
		f := v.judgeReplica(m)
		out = append(out, f)
		c := v.chance(m, f)
		chances[m.Node()] = c
		return c.able
	})
	if len(chances) == 0 && len(v.Members) > 1 {
		out = append(out, replicas.Unknown(v.proof, subject, "there is no replica: every database node accepts writes").CausedBy(leader.Ref(subject)))
	}
	clusters := v.clusters(able)
	return append(out, v.judgeTolerance(clusters[0], chances)), clusters
}

// judgeSingle judges a platform on which no cluster is known. Whether there is one
// that only we do not know of, the units of a database node tell.
func judgeSingle(scope checks.Scope, vantage string, seen checks.Observations) []checks.Finding {
	hidden := false
	for s := range services.Results(seen) {
		units, _ := s.Data()
		hidden = hidden || s.Vantage == vantage && slices.ContainsFunc(units, func(u systemd.Unit) bool { return u.Name == unitPatroni && u.Load != systemd.LoadNotFound })
	}
	var out []checks.Finding
	for _, c := range catalogue {
		switch nothing := checks.Unobserved(vantage); {
		case c == version || c.Wants != nil: // of these, the login tells
		case hidden:
			out = append(out, c.Unknown(nothing, subject, "Patroni is installed on %s, but without an inventory the other members of its cluster are unknown", vantage))
		case scope.Topology.Inventory == nil:
			out = append(out, c.Skip(nothing, "", "without an inventory fewer than two database nodes are known, and no cluster to look at"))
		default:
			out = append(out, c.Skip(nothing, "", "the inventory has fewer than two database nodes: PostgreSQL runs without Patroni"))
		}
	}
	for s := range logins.Results(seen) {
		if said, _ := s.Data(); s.Vantage == vantage && said.Version > 0 {
			out = append(out, judgeServer(scope, s, s.Target.Node, said.Version, 0))
		}
	}
	return out
}

// judgeMember judges whether a node responds and belongs to this cluster.
func (v view) judgeMember(m member) checks.Finding {
	name := m.Node()
	switch reference := v.reference(); {
	case m.Target.Address == "":
		return agreement.UnknownAddress(m, name, name)
	case m.silent() && m.Contact.State != "":
		return agreement.Fail(m, name, "Patroni on %s %s", name, m.Contact).
			Got("%s", m.Contact).Want("a response on port %s", strconv.Itoa(portPatroni)).
			WithRemedy(checks.RunOn(name, "systemctl status patroni; "+log).Repeatable()).
			CausedBy(checks.PingRef(name), checks.PortRef(name, portPatroni, "tcp"))
	case m.silent():
		return agreement.UnknownFromProbe(m, name)
	case reference.System != "" && m.Status.System != "" && m.Status.System != reference.System:
		return agreement.Fail(m, name, "%s holds a different database from the other nodes", name).
			Got("system identifier %s", m.Status.System).Want("%s", reference.System).WithRemedy(agreement.Remedy.OnNode(name).Repeatable())
	case m.Status.Patroni.Scope != reference.Patroni.Scope:
		return agreement.Fail(m, name, "%s belongs to another cluster", name).
			Got("scope %s", m.Status.Patroni.Scope).Want("scope %s", reference.Patroni.Scope).WithRemedy(agreement.Remedy.OnNode(name).Repeatable())
	case len(v.reporting()) > 0 && !v.named(m):
		f := agreement.Fail(m, name, "Patroni on %s responds, but the cluster does not list it", name).
			Got("not among the members").Want("a member %s", m.name).WithRemedy(agreement.Remedy.OnNode(name).Repeatable())
		if v.lost(m) { // its entry in the store expires
			f = f.CausedBy(unlocked.Ref(name))
		}
		return f
	case m.Cluster == nil:
		return agreement.Unknown(m, name, "%s does not report the cluster: %s", name, m.ClusterUnseen).
			CausedBy(unlocked.Ref(name))
	}
	return agreement.Pass(m, name, "%s responds as a member of %s", name, m.Status.Patroni.Scope).WithEvidence("version", "Patroni %s", m.Status.Patroni.Version)
}

// reference is the status that the others are compared with: the leader's, or else
// the one that most members agree with.
func (v view) reference() (out status) {
	if l, _ := v.leader(); !l.silent() {
		return *l.Status
	}
	responding, best := v.those(func(m member) bool { return !m.silent() }), 0
	for _, m := range responding {
		alike := xslices.Filter(responding, func(o member) bool { return o.Status.System == m.Status.System && !o.differs(*m.Status) })
		if len(alike) > best {
			out, best = *m.Status, len(alike)
		}
	}
	return out
}

func (v view) reporting() []member { return v.those(func(m member) bool { return m.Cluster != nil }) }

// judgeAgreement compares what the members report of each other: who is there and
// who leads. Their positions change all the time.
func (v view) judgeAgreement() checks.Finding {
	reporting := v.reporting()
	if len(reporting) == 0 {
		return v.becauseStoreless(v.Unknown(agreement, "no member reports the cluster"))
	}
	reports := map[string]bool{}
	var lines []string
	for _, m := range reporting {
		names := m.Cluster.names()
		reports[strings.ToLower(strings.Join(names, "\n")+"\n"+m.Cluster.leader())] = true
		lines = append(lines, fmt.Sprintf("%s: %s; leader: %s", m.Node(), list(names), cmp.Or(m.Cluster.leader(), "none")))
	}
	saw, names := strings.Join(lines, "\n"), reporting[0].Cluster.names()
	twice := slices.Compact(xslices.Filter(names, func(name string) bool {
		first, _ := slices.BinarySearch(names, name)
		return slices.Contains(names[first+1:], name)
	}))
	strangers := xslices.Filter(names, func(name string) bool {
		return !slices.ContainsFunc(v.Members, func(m member) bool { return strings.EqualFold(m.name, name) })
	})
	switch {
	case len(reports) > 1:
		f := agreement.Fail(v.proof, subject, "the members report different clusters").Got("%s", saw).Want("the same from every member")
		if len(v.leading().Yes) > 1 {
			f = f.CausedBy(leader.Ref(subject))
		}
		return v.becauseStoreless(f)
	case len(twice) > 0:
		return agreement.Fail(v.proof, subject, "the cluster lists %s twice", list(twice)).Got("%s", saw).Want("every member once")
	case len(strangers) > 0 && v.scope.Topology.Inventory == nil:
		return v.Unknown(agreement, "without an inventory only a part of the cluster was asked, which also lists %s", list(strangers)).Got("%s", saw)
	case len(strangers) > 0:
		return agreement.Warn(v.proof, subject, "the cluster has a member that is not in the inventory: %s", list(strangers)).
			Got("%s", saw).Want("only members that are in the inventory").
			WithRemedy(checks.Run(patronictl + "list   # add the node to postgresServers, or stop Patroni there"))
	case len(names) == 0:
		return v.Unknown(agreement, "no member reports who belongs to the cluster")
	case len(reporting) < len(v.Members):
		return v.becauseStoreless(v.Unknown(agreement, "not every member reports the cluster%s", v.missing()).Got("%s", saw))
	}
	return agreement.Pass(v.proof, subject, "every member reports the same cluster: %s", list(names))
}

// judgePaused trusts any one member: a pause is the whole cluster's.
func (v view) judgePaused() checks.Finding {
	reporting := v.those(func(m member) bool { return m.Status != nil || m.Cluster != nil })
	switch pausing := v.pausing(); {
	case len(pausing) > 0:
		return paused.Fail(v.proof, subject, "automatic failover is paused, according to %s", list(cluster.NodeNames(pausing))).
			Got("maintenance mode").Want("automatic failover")
	case len(reporting) == 0:
		return v.Unknown(paused, "no member reports whether automatic failover is paused")
	}
	return paused.Pass(v.proof, subject, "automatic failover is enabled%s", v.missing())
}

// judgeUnlocked judges whether a member can reach the store. A free lock in a
// healthy store is a different matter: there is no leader.
func (v view) judgeUnlocked(m member) checks.Finding {
	name := m.Node()
	if m.silent() {
		return unlocked.Unknown(m, name, "%s reports nothing about the store", name).CausedBy(agreement.Ref(name))
	}
	saw := checks.Textf("this version of Patroni does not report when it last saw the store")
	if age, known := m.storeAge(); known {
		saw = checks.Textf("store last seen %v before the response", age)
	}
	failing := func(format string, args ...any) checks.Finding {
		return unlocked.Fail(m, name, format, args...).Got("%s", saw).Want("seen within %v, and the lock held", v.ttl()).WithRemedy(unlocked.Remedy.OnNode(name).Repeatable())
	}
	switch other := v.misled(m); {
	case m.last().Failsafe:
		return failing("%s has lost the store of the leader lock; the members continue in failsafe mode", name).CausedBy(checks.MeshLeaderRef("mesh"))
	case other != "":
		return failing("the store that %s reads is outdated: %s holds the leader lock there, but is a replica", name, other).
			CausedBy(checks.MeshLeaderRef("mesh"))
	case v.lost(m):
		return failing("%s has lost the store of the leader lock", name).CausedBy(checks.MeshLeaderRef("mesh"), checks.MeshAgentRef(name), checks.MeshMemberRef(name))
	case m.last().Unlocked, m.Cluster != nil && m.Cluster.leader() == "":
		return failing("no member holds the leader lock, according to %s", name).CausedBy(leader.Ref(subject))
	}
	return unlocked.Pass(m, name, "%s can reach the store and knows who holds the leader lock", name).Got("%s", saw)
}

// judgeVersion compares with the versions that the other nodes run.
func (v view) judgeVersion(m member) checks.Finding {
	name := m.Node()
	own, proof := m.version()
	newest, patroni, reference := 0, "", v.reference().ServerVersion
	for _, other := range v.Members {
		if runs, _ := other.version(); runs/10000 == own/10000 {
			newest = max(newest, runs)
		}
		patroni = newer(patroni, other.last().Patroni.Version)
	}
	switch {
	case own <= 0 && v.comingUp(name):
		return version.Skip(m, name, "PostgreSQL on %s is not running yet", name)
	case own <= 0:
		return version.Unknown(m, name, "%s does not report its version of PostgreSQL", name).
			CausedBy(agreement.Ref(name), replicas.Ref(name), leader.Ref(subject))
	}
	f, release := judgeServer(v.scope, proof, name, own, newest), v.scope.Vantage(name).Release
	switch runs := m.last().Patroni.Version; {
	case f.Status != checks.Fail && reference > 0 && reference/10000 != own/10000 && !outdated(release, reference):
		return version.Fail(proof, name, "%s runs PostgreSQL %s, another node runs %s: different major versions cannot replicate", name, number(own), number(reference)).
			Got("%s", number(own)).Want("the same major version on every node").
			WithRemedy(checks.RunOn(name, "grep -E 'bin_dir|data_dir' /etc/patroni/config.yml   # RHEL: patroni.yml; replicas need the major version of the leader").Repeatable())
	case f.Status == checks.Pass && runs != "" && runs != patroni:
		restart := "systemctl restart patroni"
		if m.last().led() {
			restart = handOver
		}
		return version.Warn(m, name, "%s runs Patroni %s, another node runs %s", name, checks.TruncateDetail(runs), checks.TruncateDetail(patroni)).
			Got("%s", checks.TruncateDetail(runs)).Want("%s", checks.TruncateDetail(patroni)).
			WithRemedy(checks.RunOn(name, "apt-get install --only-upgrade patroni   # RHEL: dnf update patroni\n"+restart))
	}
	return f
}

// newer is the newer of two versions such as 4.0.5, number by number.
func newer(a, b string) string {
	for x, y := strings.Split(a, "."), strings.Split(b, "."); len(x) > 0 && len(y) > 0; x, y = x[1:], y[1:] {
		if order := cmp.Or(cmp.Compare(len(x[0]), len(y[0])), cmp.Compare(x[0], y[0])); order > 0 {
			return a
		} else if order < 0 {
			return b
		}
	}
	return max(a, b)
}

func judgeServer(scope checks.Scope, b checks.Basis, node string, runs, newest int) checks.Finding {
	release := scope.Vantage(node).Release
	saw, want := number(runs), strconv.Itoa(wanted)
	switch {
	case outdated(release, runs):
		return version.Fail(b, node, "%s runs PostgreSQL %s, but Carbonio %s needs %s", node, saw, release, want).Got("%s", saw).Want("%s", want).
			WithRemedy(checks.RunOn(node, "pg_lsclusters   # pg_upgradecluster or pg_upgrade to 16, as the release notes describe").Repeatable())
	case runs/10000 > wanted:
		return version.Warn(b, node, "%s runs PostgreSQL %s, which is newer than Carbonio supports", node, saw).Got("%s", saw).Want("%s", want)
	case newest > runs:
		return version.Warn(b, node, "%s runs PostgreSQL %s, another node runs %s", node, saw, number(newest)).Got("%s", saw).Want("%s", number(newest)).
			WithRemedy(checks.RunOn(node, "apt-get install --only-upgrade postgresql-16   # RHEL: dnf update postgresql16-server\n"+patronictl+"restart carbonio-psql-cluster "+node+onRHEL), node)
	}
	return version.Pass(b, node, "%s runs PostgreSQL %s", node, saw)
}

// outdated says whether the release needs a newer major version.
func outdated(release platform.Release, runs int) bool {
	return runs/10000 < wanted && !release.Before(platform.R25_6)
}

// number writes 160004 as 16.4.
func number(version int) string { return fmt.Sprintf("%d.%d", version/10000, version%10000) }
