package postgres

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

// A chance is whether a member that does not lead could take over now; why, and what
// to do about it, where that is not sure.
type chance struct {
	able cluster.Tristate
	why  checks.Text
	fix  checks.Remedy
}

func no(why any) chance      { return chance{able: cluster.No, why: checks.Textf("%s", why)} }
func perhaps(why any) chance { return chance{able: cluster.Unknown, why: checks.Textf("%s", why)} }

// chance judges by Patroni's own rules: is_healthiest_node in
// https://github.com/patroni/patroni/blob/v4.0.4/patroni/ha.py. The first that applies decides.
func (v view) chance(m member, replication checks.Finding) chance {
	l, _ := v.leader()
	listed, said := l.entry(m.Target), m.last()
	asynchronous := v.isSynchronous() && l.Cluster != nil && !listed.synchronous()
	untag := checks.RunOn(m.Node(), "grep -A5 ^tags: /etc/patroni/config.yml   # RHEL: patroni.yml; remove nofailover and failover_priority, then:\nsystemctl reload patroni")
	for _, rule := range []struct {
		applies bool
		chance
	}{
		{len(v.pausing()) > 0, no("automatic failover is paused")},
		{len(v.reporting()) > 0 && !v.named(m), no("it is not a member of this cluster")},
		{!m.silent() && m.differs(v.reference()), no("it is not a member of this cluster")},
		{said.Tags.nofailover() || listed.Tags.nofailover(), chance{cluster.No, checks.Textf("its tags exclude it: nofailover"), untag}},
		{said.NoWatchdog, no("its watchdog cannot be used")},
		{v.failsafe(), perhaps("the members continue without their store")},
		{v.lost(m), no("it has lost the store of the leader lock")},
		{v.waiting(), no("it is not a synchronous standby")},
		{asynchronous && v.enabled("synchronous_mode_strict"), perhaps("it is not a synchronous standby yet")},
		{v.neverSynchronous(l), perhaps("no replica is synchronous, and whether one ever was decides")},
		{asynchronous, no("it is not a synchronous standby")},
	} {
		if rule.applies {
			return rule.chance
		}
	}
	if m.silent() {
		return v.throughLeader(m)
	}
	return v.replicating(m, l, replication)
}

// replicating is the chance of a replica that nothing excludes: whether it has what the leader
// wrote.
func (v view) replicating(m, l member, replication checks.Finding) chance {
	s, failed := m.last(), replication.Status == checks.Fail
	switch {
	case failed && s.State != running, s.State == copying:
		return no(replication.Message)
	case v.lags(m, l):
		return no("it is further behind than maximum_lag_on_failover")
	case failed && v.streams(m) == "" && (s.Timeline <= 0 || s.Timeline >= l.Status.Timeline):
		return perhaps("it does not stream") // so close behind it could, but not for long
	case failed:
		return no(replication.Message)
	case replication.Status == checks.Unknown, slices.Contains(changing, s.State):
		return perhaps(replication.Message)
	case m.Cluster == nil:
		return perhaps("it does not report the cluster")
	}
	return chance{able: cluster.Yes}
}

// differs says whether a member holds another database, or is of another cluster,
// than the one it is compared with.
func (m member) differs(reference status) bool {
	return m.Status.Patroni.Scope != reference.Patroni.Scope ||
		reference.System != "" && m.Status.System != "" && m.Status.System != reference.System
}

// isSynchronous says whether only synchronous standbys may take over.
func (v view) isSynchronous() bool {
	return v.enabled("synchronous_mode") || len(v.standbys()) > 0
}

// knowsNone is the last version of Patroni that promotes any replica in synchronous mode
// as long as none was ever synchronous (https://patroni.readthedocs.io/en/latest/releases.html#version-3-1-1).
const knowsNone = "3.1.0"

// neverSynchronous says whether no replica is synchronous, and Patroni may take any of them if
// none ever was.
func (v view) neverSynchronous(leader member) bool {
	return v.isSynchronous() && len(v.standbys()) == 0 && newer(leader.last().Patroni.Version, knowsNone) == knowsNone
}

// standbys are the synchronous ones, according to the store.
func (v view) standbys() []string {
	var out []string
	all := v.reporting()
	if len(all) == 0 {
		return nil
	}
	for _, e := range all[0].Cluster.Members { // all of them tell what the store holds
		if e.synchronous() {
			out = append(out, e.Name)
		}
	}
	return out
}

// lags says whether Patroni would not promote the replica. It compares with what the
// leader had written when it last told the store. What a busy leader writes while we
// ask the two of them is no lag: both comparisons must agree.
func (v view) lags(m, l member) bool {
	limit, s := v.setting("maximum_lag_on_failover"), m.last()
	if l.Status != nil && l.Status.XLog.Location-max(s.XLog.Received, s.XLog.Replayed) <= limit {
		return false
	}
	listed := max(m.entry(m.Target).Lag, l.entry(m.Target).Lag)
	return listed == unknownLag || int64(listed) > limit
}

// throughLeader is what the leader's own list says of a replica that streams and that
// perhaps only we cannot reach. Where its node was reached, its Patroni is stuck.
func (v view) throughLeader(m member) chance {
	l, _ := v.leader()
	stuck := checks.Textf("Patroni on it %s", m.Contact)
	switch lag := l.entry(m.Target).Lag; {
	case v.streams(m) != streaming && m.Contact.State == "":
		return perhaps("it could not be checked")
	case v.streams(m) != streaming, m.Contact.State == peer.Refused:
		return no(stuck)
	case !m.Contact.ReachedHost() && lag >= 0 && int64(lag) <= v.setting("maximum_lag_on_failover"):
		return chance{able: cluster.Yes}
	}
	return perhaps(stuck)
}

// clusters are for those who conclude. The lock is in the mesh: without it the leader
// gives up its role, however many database nodes work. While it is not known who leads,
// it is not known who could take over either.
func (v view) clusters(able cluster.PollResult[member]) []checks.Cluster {
	c := checks.Cluster{
		Check: tolerance, Vantage: v.Vantage, Service: "PostgreSQL", Needs: 1,
		Members: cluster.NodeNames(v.Members), Able: cluster.NodeNames(able.Yes), Unseen: cluster.NodeNames(able.Unseen),
	}
	if v.enabled("synchronous_mode") && v.enabled("synchronous_mode_strict") {
		c.Needs = 2 // a write waits for a second one
	}
	leading := v.leading()
	if len(leading.Yes) != 1 || leading.ExactlyOne() != cluster.Yes && cluster.Survives(c, 1) == cluster.Yes {
		c.Able, c.Unseen = nil, c.Members
	} else {
		c.Leader = leading.Yes[0].Node()
	}
	if !v.outlivesMesh() {
		c.Rests = []string{"mesh"}
		return []checks.Cluster{c}
	}
	failover := c
	failover.Service, failover.Rests = "PostgreSQL failover", []string{"mesh"}
	return []checks.Cluster{c, failover}
}

// outlivesMesh says whether failsafe mode keeps the leader at work without the mesh. For that
// it must reach every other member, so none may be lost together with a mesh server
// (check_failsafe_topology in https://github.com/patroni/patroni/blob/v4.1.5/patroni/ha.py).
func (v view) outlivesMesh() bool {
	atRisk := func(m member) bool { return m.silent() || v.scope.Node(m.Node()).Has(platform.Mesh) }
	return v.failsafe() || v.enabled("failsafe_mode") && !v.loopback() && !slices.ContainsFunc(v.Members, atRisk)
}

func (v view) judgeTolerance(c checks.Cluster, chances map[string]chance) checks.Finding {
	leading := v.leading()
	spare, _ := cluster.FailureTolerance(c)
	stops := func(format string, args ...any) checks.Finding {
		f := tolerance.Fail(v.proof, subject, format, args...).Got("%s", v.chances(c, chances)).Want("at least two that lead or can take over").CausedBy(paused.Ref(subject), replicas.Ref(subject))
		for _, m := range v.Members {
			f = f.CausedBy(agreement.Ref(m.Node()), unlocked.Ref(m.Node()), replicas.Ref(m.Node()))
			if fix := chances[m.Node()].fix; len(fix) > 0 {
				f.Remedy = fix
			}
		}
		return f
	}
	switch answer := cluster.Survives(c, 1); {
	case len(v.those(member.silent)) == len(v.Members):
		return v.Unknown(tolerance, "no member reports its status")
	case len(leading.Yes) != 1:
		return v.Unknown(tolerance, "without exactly one leader it is unknown how many nodes can be lost").CausedBy(leader.Ref(subject))
	case v.waiting():
		return stops("PostgreSQL has stopped: every write waits for a synchronous standby")
	case v.failsafe():
		return stops("PostgreSQL will stop if any database node is lost as well: the members continue in failsafe mode")
	case answer == cluster.Yes:
		return tolerance.Pass(v.proof, subject, "%d of %d database nodes work: %d more can be lost", len(c.Able), len(c.Members), spare)
	case answer == cluster.Unknown && len(c.Able) == 0:
		return v.Unknown(tolerance, "%s may be a leader as well: it is unknown how many nodes can be lost", list(cluster.NodeNames(leading.Unseen))).CausedBy(leader.Ref(subject))
	case answer == cluster.Unknown:
		f := v.Unknown(tolerance, "only %s is known to work%s", list(c.Able), v.missing()).Got("%s", v.chances(c, chances))
		return cluster.CausedByMembers(v.becauseStoreless(f), replicas, v.Members)
	}
	if c.Needs > 1 {
		return stops("writes will wait for ever if any of %s is lost as well: synchronous_mode_strict is on", list(c.Able))
	}
	return stops("PostgreSQL will stop if %s is lost as well", list(c.Able))
}

// chances says who of the members leads or can take over, and why the others cannot.
func (v view) chances(c checks.Cluster, chances map[string]chance) checks.TextLines {
	lines := checks.TextLines{checks.Textf("%d of %d database nodes lead or can take over", len(c.Able), len(c.Members))}
	for _, m := range v.Members {
		if why := chances[m.Node()].why; why.String() != "" {
			lines = append(lines, checks.Textf("%s: %s", m.Node(), why))
		}
	}
	return lines
}
