package zookeeper

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// maxDistance is how many changes a follower may be behind its leader (ours:
// they are not read at the same instant).
const maxDistance = 1000

// journal says why there is no leader. A server that is electing is not to be
// restarted: the election begins anew.
const journal = "journalctl -u carbonio-zookeeper.service -n 50"

// configured shows which servers one belongs to.
const configured = "grep ^server /opt/zookeeper/conf/zoo.cfg; cat /var/lib/queue/zookeeper/myid   # one line for each server, and its own number"

// judge decides.
func judge(scope checks.Scope, seen checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var out []checks.Finding
	var clusters []checks.Cluster
	all := views(scope, seen)
	led := slices.ContainsFunc(all, func(v view) bool { return len(v.leaders) == 1 })
	for _, v := range all {
		c := v.cluster()
		for _, f := range v.judge(c) {
			f.Vantage = v.Vantage // also where it rests on another's sight
			out = append(out, f)
		}
		if v.inventory() {
			clusters = append(clusters, c)
		}
	}
	out = cluster.ClearRefutedOutages(out, func(*checks.Check) bool { return led })
	return append(out, without(scope)...), clusters
}

func (v view) judge(c checks.Cluster) []checks.Finding {
	var out []checks.Finding
	for _, m := range v.Members {
		out = append(out, v.judgeMode(m))
	}
	return append(out, v.judgeLeader(), v.judgeAgreement(), v.judgeBrokers(), v.judgeTolerance(c))
}

// without is what is said from nodes whose release has no ZooKeeper.
func without(scope checks.Scope) []checks.Finding {
	var out []checks.Finding
	for _, at := range scope.Vantages {
		for _, c := range catalogue {
			if !at.Release.Before(platform.R25_9) {
				out = append(out, c.Skip(checks.Unobserved(at.Node), "", "Carbonio %s has no ZooKeeper: since 25.9 Kafka runs with KRaft", at.Release))
			}
		}
	}
	return out
}

// A view is the ensemble as one vantage sees it.
type view struct {
	cluster.View[member]
	scope   checks.Scope
	working cluster.PollResult[member] // those that are part of a working ensemble
	leaders []member                   // those that claim to lead it
}

// A member is a server of the platform, and what it said.
type member struct {
	checks.ProbeResult[checks.NoParams, server]
	server
}

// Node is the node that the server runs on.
func (m member) Node() string { return m.Target.Node }

// works says whether the server is part of a working ensemble. The client's port
// is for the node itself: that it is silent from afar says nothing.
func (m member) works() cluster.Tristate {
	c := m.Contact
	switch {
	case !m.Proof().IsComplete():
		return cluster.Unknown
	case m.Mode != "":
		return cluster.FromBool(m.Mode != standalone)
	case m.Idle:
		return cluster.No
	case c != peer.Contact{} && (c.ReachedHost() || m.Vantage == m.Node()):
		return cluster.No
	}
	return cluster.Unknown
}

// views groups what was seen by who saw it. Where a server is silent from afar, or
// its own node sees it work, what its own node saw counts: the whole sight, and its proof.
func views(scope checks.Scope, seen checks.Observations) []view {
	own := map[string]member{}
	for s := range servers.Results(seen) {
		if s.Target.Node == s.Vantage {
			own[s.Vantage] = newMember(s)
		}
	}
	var out []view
	for _, v := range cluster.ViewsByVantage(seen, servers, func(s checks.ProbeResult[checks.NoParams, server]) member {
		m := newMember(s)
		if at, ok := own[m.Node()]; ok && (m.works() == cluster.Unknown || at.works() == cluster.Yes) {
			return at
		}
		return m
	}) {
		leaders := xslices.Filter(v.Members, func(m member) bool { return m.Mode == leader })
		out = append(out, view{v, scope, cluster.Poll(v.Members, member.works), leaders})
	}
	return out
}

func newMember(s checks.ProbeResult[checks.NoParams, server]) member {
	said, _ := s.Data()
	return member{s, said}
}

// Proof makes a view a basis: that of a verdict on the whole ensemble, which those
// that were seen are enough for, as long as they were seen whole.
func (v view) Proof() checks.Provenance {
	got := xslices.Filter(v.Members, func(m member) bool { _, got := m.Data(); return got })
	if len(got) == 0 {
		got = v.Members
	}
	return checks.Combine(got...)
}

func (v view) inventory() bool { return v.scope.Topology.Inventory != nil }

func (v view) unlisted(c *checks.Check) checks.Finding {
	return cluster.UnknownWithoutInventory(c, v, ensemble, "ZooKeeper")
}

// single says whether there is one server, and it runs as such.
func (v view) single() bool {
	return v.inventory() && len(v.Members) == 1 && v.Members[0].Mode == standalone
}

// judgeMode judges what a server is.
func (v view) judgeMode(m member) checks.Finding {
	name := m.Node()
	switch {
	case m.Target.Address == "":
		return mode.UnknownAddress(m, name, name)
	case m.Contact != peer.Contact{} && m.works() == cluster.Unknown:
		return mode.Unknown(m, name, "ZooKeeper on %s %s; its port is meant for the node itself: run carbonio-check there as well", name, m.Contact).
			CausedBy(checks.PingRef(name))
	case m.Contact != peer.Contact{}:
		fix := checks.RunOn(name, "systemctl status carbonio-zookeeper.service; "+journal).Repeatable()
		if m.Contact.ReachedHost() {
			fix = restart("carbonio-zookeeper.service", name)
		}
		return mode.Fail(m, name, "ZooKeeper on %s %s", name, m.Contact).Want("leader or follower").WithRemedy(fix).CausedBy(checks.PingRef(name))
	case m.Idle:
		return v.judgeIdle(m)
	case m.Mode == standalone && len(v.Members) > 1:
		return mode.Fail(m, name, "ZooKeeper on %s runs standalone, although there are %d others", name, len(v.Members)-1).
			Got(standalone).Want("leader or follower").
			WithRemedy(checks.RunOn(name, configured).Repeatable())
	case m.Mode != "":
		return mode.Pass(m, name, "%s runs in %s mode", name, m.Mode)
	case m.Withheld:
		return mode.Unknown(m, name, "ZooKeeper on %s is running, but its whitelist (4lw.commands.whitelist) does not allow srvr", name)
	}
	return mode.UnknownFromProbe(m, name)
}

// judgeIdle judges a server that has no leader: where that is so for want of a
// majority, those that are gone explain it.
func (v view) judgeIdle(m member) checks.Finding {
	f := mode.Fail(m, m.Node(), "ZooKeeper on %s is running but serves no requests: it has no leader", m.Node()).
		Got("not currently serving requests").Want("leader or follower").WithRemedy(checks.RunOn(m.Node(), journal).Repeatable())
	gone := xslices.Filter(v.Members, func(o member) bool { return o.works() == cluster.No && !o.Idle && o.Mode == "" })
	if 2*len(gone) >= len(v.Members) {
		f = cluster.CausedByMembers(f, mode, gone)
	}
	return f
}

// judgeLeader judges whether there is exactly one.
func (v view) judgeLeader() checks.Finding {
	names := strings.Join(cluster.NodeNames(v.leaders), ", ")
	switch {
	case len(v.leaders) > 1:
		return mode.Fail(v, ensemble, "%d servers claim to be the leader", len(v.leaders)).Got("%s", names).Want("one leader").WithRemedy(cluster.RunOnEach(v.leaders, configured).Repeatable())
	case !v.inventory():
		return v.unlisted(mode)
	case v.single():
		return mode.Pass(v, ensemble, "a single server needs no leader")
	case len(v.leaders) == 1: // it has a majority behind it: whoever was not seen has none
		return mode.Pass(v, ensemble, "%s is the leader", names)
	case len(v.working.Unseen) > 0:
		f := mode.Unknown(v, ensemble, "no leader was seen, and %d of %d servers could not be checked", len(v.working.Unseen), len(v.Members))
		return cluster.CausedByMembers(f, mode, v.Members)
	}
	if n := len(v.working.Yes); n > 0 { // another one, or one that was lost a moment ago
		f := mode.Fail(v, ensemble, "no server of the inventory is the leader, and %d follow one", n).Want("one leader").
			WithRemedy(cluster.RunOnEach(v.working.Yes, configured).Repeatable())
		return cluster.CausedByMembers(f, mode, v.working.No)
	}
	f := mode.Fail(v, ensemble, "no server is the leader").Want("one leader").WithRemedy(cluster.RunOnEach(v.Members, journal).Repeatable()).AsOutage()
	return cluster.CausedByMembers(f, mode, v.Members)
}

// leaderless is the finding where one leader would have to be asked.
func (v view) leaderless(c *checks.Check) checks.Finding {
	return cluster.CausedByMembers(c.Unknown(v, ensemble, "there is no single leader to ask"), mode, v.Members).CausedBy(mode.Ref(ensemble))
}

// epoch is the term of the leader under which the server's last change was
// made, number its place in it.
func (s server) epoch() uint64  { return s.Zxid >> 32 }
func (s server) number() uint64 { return s.Zxid & 0xffffffff }

// judgeAgreement compares how far the history of each goes with the leader's. While
// a new leader has changed nothing its followers are still where the old one
// left them, or at nothing.
func (v view) judgeAgreement() checks.Finding {
	switch {
	case v.single():
		return agreement.Skip(v, ensemble, "there is only one server: nothing to compare")
	case len(v.leaders) != 1:
		return v.leaderless(agreement)
	case !v.leaders[0].HasZxid:
		return agreement.Unknown(v, ensemble, "%s does not report its last transaction (zxid)", v.leaders[0].Node())
	}
	first := v.leaders[0]
	var all, apart []checks.Text
	var differing []member
	reporting := cluster.Poll(v.Members, func(m member) cluster.Tristate {
		if m.works() == cluster.Yes && !m.HasZxid {
			return cluster.Unknown
		}
		return m.works()
	})
	for _, m := range reporting.Yes {
		all = append(all, checks.Textf("%s: %#x", m.Node(), m.Zxid))
		said := len(apart)
		switch {
		case m.epoch() > first.epoch():
			apart = append(apart, checks.Textf("%s is ahead of its leader", m.Node()))
		case m.epoch() < first.epoch() && first.number() > maxDistance:
			apart = append(apart, checks.Textf("%s is at least %d changes behind", m.Node(), first.number()))
		case m.epoch() == first.epoch() && m.number()+maxDistance < first.number():
			apart = append(apart, checks.Textf("%s is %d changes behind", m.Node(), first.number()-m.number()))
		}
		if len(apart) > said {
			differing = append(differing, m)
		}
	}
	saw := checks.JoinTexts(all, ", ")
	switch {
	case len(apart) > 0:
		return agreement.Fail(v, ensemble, "%s", checks.JoinTexts(apart, "; ")).Got("%s", saw).
			Want("within %d changes of %s (policy)", maxDistance, first.Node()).WithRemedy(cluster.RunOnEach(differing, configured+"\n"+journal).Repeatable())
	case !v.inventory():
		return v.unlisted(agreement)
	case len(all) == 1:
		f := agreement.Unknown(v, ensemble, "no follower reports its last transaction (zxid)")
		return cluster.CausedByMembers(f, mode, slices.Concat(v.working.No, v.working.Unseen))
	case len(reporting.Unseen) > 0:
		f := agreement.Unknown(v, ensemble, "%d of %d servers agree; the last transaction (zxid) of %s is unknown",
			len(all), len(v.Members), strings.Join(cluster.NodeNames(reporting.Unseen), ", ")).Got("%s", saw)
		return cluster.CausedByMembers(f, mode, reporting.Unseen)
	}
	return agreement.Pass(v, ensemble, "%d of %d servers agree", len(all), len(v.Members)).Got("%s", saw)
}

// judgeBrokers compares what Kafka registered with the inventory.
func (v view) judgeBrokers() checks.Finding {
	if !v.inventory() {
		return v.unlisted(brokers)
	}
	ids := v.scope.Topology.Inventory.HostVars("broker_id")
	leaders := v.leaders
	if v.single() {
		leaders = v.Members
	}
	switch {
	case len(ids) == 0:
		return brokers.Skip(v, ensemble, "the inventory names no broker_id")
	case len(leaders) != 1:
		return v.leaderless(brokers)
	case leaders[0].NoBrokers != "":
		return brokers.Unknown(v, ensemble, "the AdminServer of %s does not list the brokers (port %s): %s", leaders[0].Node(), strconv.Itoa(adminPort), leaders[0].NoBrokers)
	}
	registered := leaders[0].Brokers
	missing := xslices.Filter(slices.Sorted(maps.Keys(ids)), func(node string) bool { return !slices.Contains(registered, ids[node]) })
	expected := slices.Collect(maps.Values(ids))
	strange := xslices.Filter(registered, func(id string) bool { return !slices.Contains(expected, id) })
	saw := cmp.Or(strings.Join(registered, ", "), "none")
	switch {
	case len(missing) > 0:
		f := brokers.Fail(v, ensemble, "not registered: %s", strings.Join(missing, ", ")).
			Got("brokers %s", saw).Want("%d brokers", len(ids)).WithRemedy(restart("carbonio-kafka.service", missing...))
		for _, node := range missing {
			f = f.CausedBy(checks.KafkaBrokerRef(node), mode.Ref(node)) // which it registers with
		}
		return f
	case len(strange) > 0:
		return brokers.Warn(v, ensemble, "registered, but not in the inventory: %s", strings.Join(strange, ", ")).Got("brokers %s", saw).
			WithRemedy(checks.Advise("add them to [kafka] in the inventory, or stop them"))
	}
	return brokers.Pass(v, ensemble, "every broker of the inventory is registered").Got("brokers %s", saw)
}

// restart is the remedy for a service on nodes.
func restart(service string, nodes ...string) checks.Remedy {
	var out checks.Remedy
	for _, node := range nodes {
		out = out.Then(checks.RunOn(node, "systemctl restart "+service+"; journalctl -u "+service+" -n 50"))
	}
	return out
}

// voters are the hosts that vote, as the one leader counts them; none where it does
// not say so.
func (v view) voters() []string {
	if len(v.leaders) != 1 {
		return nil
	}
	return v.leaders[0].Voters
}

// votes says whether a member that works is one of the ensemble's voters: an observer is
// not, nor is a server that the leader does not count, or that is ahead of it and so
// follows another one.
func (v view) votes(m member) bool {
	is := func(host string) bool {
		return strings.EqualFold(host, m.Node()) || host == v.scope.Node(m.Node()).Address.String()
	}
	switch {
	case m.Mode == observer, len(v.leaders) == 1 && v.leaders[0].HasZxid && m.epoch() > v.leaders[0].epoch():
		return false
	}
	return len(v.voters()) == 0 || slices.ContainsFunc(v.voters(), is)
}

// cluster is the ensemble as those need it who conclude. A voter that the inventory does
// not name counts, and was not seen.
func (v view) cluster() checks.Cluster {
	voting := xslices.Filter(v.Members, func(m member) bool { return m.Mode != observer })
	votes := cmp.Or(len(v.voters()), len(voting))
	c := checks.Cluster{
		Check: tolerance, Vantage: v.Vantage, Service: "ZooKeeper", Needs: votes/2 + 1, Members: cluster.NodeNames(v.Members),
		Able: cluster.NodeNames(xslices.Filter(v.working.Yes, v.votes)), Unseen: cluster.NodeNames(v.working.Unseen),
	}
	for _, host := range v.voters() {
		if _, known := v.scope.Topology.Node(host); !known && !slices.ContainsFunc(v.scope.Topology.Nodes, func(n platform.Node) bool { return n.Address.String() == host }) {
			c.Members, c.Unseen = append(c.Members, host), append(c.Unseen, host)
		}
	}
	if v.single() {
		c.Able = c.Members
	}
	if len(v.leaders) == 1 {
		c.Leader = v.leaders[0].Node()
	}
	return c
}

// judgeTolerance judges how many more servers it can lose.
func (v view) judgeTolerance(c checks.Cluster) checks.Finding {
	switch {
	case !v.inventory():
		return v.unlisted(tolerance)
	case len(c.Unseen) > 0:
		return cluster.CausedByMembers(tolerance.Unknown(v, ensemble, "not every server could be checked"), mode, v.working.Unseen)
	case len(v.Members) == 1:
		return tolerance.Skip(v, ensemble, "there is only one server: none can be lost")
	}
	var f checks.Finding
	switch spare, _ := cluster.FailureTolerance(c); {
	case spare > 0 && len(v.leaders) == 1:
		return tolerance.Pass(v, ensemble, "ZooKeeper can lose any %d more of its %d servers", spare, len(c.Members))
	case spare < 0:
		f = tolerance.Fail(v, ensemble, "ZooKeeper has lost its majority").AsOutage()
	case spare == 0:
		f = tolerance.Fail(v, ensemble, "ZooKeeper will stop if one more server is lost")
	default:
		f = tolerance.Fail(v, ensemble, "ZooKeeper does not have exactly one leader among the servers of the inventory")
	}
	f = f.Got("%d of %d servers work", len(c.Able), len(c.Members)).Want("more than %d", c.Needs).
		WithRemedy(cluster.RunOnEach(v.working.No, "systemctl status carbonio-zookeeper.service").Repeatable())
	return cluster.CausedByMembers(f, mode, v.working.No).CausedBy(mode.Ref(ensemble))
}
