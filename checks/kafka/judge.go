package kafka

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

const (
	// fetchSilence is how long a voter may go without a fetch. It fetches twice a
	// second, and starts an election after two seconds without an answer (Kafka's
	// controller.quorum.fetch.timeout.ms); ours, to tolerate a pause.
	fetchSilence = 6 * time.Second
	// fetchLag is how long it may be behind (ours).
	fetchLag = 30 * time.Second

	processController = "controller" // a role of process.roles
	journal           = "journalctl -u carbonio-kafka.service -n 50"

	withKRaft = "KRaft"  // the mode of a cluster without ZooKeeper
	nobody    = "nobody" // what a broker reports that knows there is no controller
)

// judge decides.
func judge(scope checks.Scope, seen checks.Record) ([]checks.Finding, []checks.Cluster) {
	var out []checks.Finding
	var clusters []checks.Cluster
	works := false // with as many brokers as it needs, according to some node
	for _, v := range views(scope, seen) {
		for _, m := range v.Members {
			f := v.judgeBroker(m)
			if v.mode != withKRaft { // it only knows the ZooKeeper of its own node
				f = f.Needing(checks.ZooKeeperOf(m.Node()))
			}
			out = append(out, f, v.judgeAdvertised(m))
		}
		if len(v.responding) > 0 {
			out = append(out, v.judgeUnexpected()...)
			out = append(out, v.judgeController(), v.judgeQuorum(), v.judgePartitions(), v.judgeReplication(), v.judgeTransactions())
		} else {
			for _, c := range []*checks.Check{controller, quorum, partitions, replication, transactions} {
				out = append(out, cluster.Because(c.Unknown(v, all, "no broker responds"), brokers, v.Members))
			}
		}
		services := v.clusters()
		out = append(out, v.judgeTolerance(services))
		if v.inventory() {
			clusters = append(clusters, services...)
			least, _ := cluster.Spare(services[0])
			works = works || least >= 0
		}
	}
	return cluster.AtWork(out, func(c *checks.Check) bool { return c == tolerance && works }), clusters
}

// A view is the cluster as one vantage sees it.
type view struct {
	cluster.View[member]
	scope      checks.Scope
	responding []member         // those that responded, of the cluster that most of them belong to
	apart      []member         // those that responded, of another one
	mode       string           // KRaft or ZooKeeper
	latest     *metadataQuorum  // of the highest epoch; nil where none was seen
	quorumLost bool             // a broker got no response from the controllers
	names      map[int32]string // the nodes of the ids
	lost       []member         // those that do not work, as far as is known
	placed     []placement      // every partition that was shown, by topic and number
}

// A member is a broker of the platform, and what was seen of it.
type member struct {
	checks.Sight[expected, broker]
	broker
}

// Node is the node that the broker runs on.
func (m member) Node() string { return m.Target.Node }

// responded says whether the broker described itself, down whether it was seen not to.
func (m member) responded() bool { return m.Cluster != "" }
func (m member) down() bool      { return m.Contact != peer.Contact{} }

// views groups what was seen by vantage.
func views(scope checks.Scope, seen checks.Record) []view {
	var out []view
	for _, of := range cluster.Views(seen, eachBroker, func(s checks.Sight[expected, broker]) member {
		said, _ := s.Got()
		return member{s, said}
	}) {
		v := view{View: of, scope: scope}
		v.split()
		for _, m := range v.responding {
			v.mode = cmp.Or(v.mode, m.mode())
			v.quorumLost = v.quorumLost || m.Lost
			if q := m.Quorum; q != nil && (v.latest == nil || q.Epoch > v.latest.Epoch) {
				v.latest = q
			}
		}
		if v.mode == "" && !scope.Release.Before(platform.R25_9) { // no broker reports it
			v.mode = withKRaft
		}
		v.names = v.named()
		v.lost = cluster.Those(v.Members, func(m member) bool { return v.present(m) == cluster.No || m.down() && v.latest == nil })
		v.placed = v.placements()
		out = append(out, v)
	}
	return out
}

// split tells the cluster from others under its name: it is the one that most of
// those that responded belong to, and of two as large that of the first node.
func (v *view) split() {
	all := cluster.Those(v.Members, member.responded)
	for _, m := range all {
		if same := cluster.Those(all, func(o member) bool { return o.Cluster == m.Cluster }); len(same) > len(v.responding) {
			v.responding = same
		}
	}
	v.apart = cluster.Those(all, func(m member) bool { return m.Cluster != v.responding[0].Cluster })
}

// isApart says whether a member belongs to another cluster.
func (v view) isApart(m member) bool {
	return slices.ContainsFunc(v.apart, func(o member) bool { return o.Node() == m.Node() })
}

// Proof makes a view a basis: that of a verdict on the whole cluster, which those
// that responded are enough for, and of these the ones that were seen whole.
func (v view) Proof() checks.Proof {
	for _, some := range [][]member{cluster.Those(v.responding, member.whole), v.responding, v.Members} {
		if len(some) > 0 {
			return checks.Together(some...)
		}
	}
	return checks.Proof{}
}

func (m member) whole() bool { return m.Proof().Whole() }

func (v view) inventory() bool { return v.scope.Topology.Inventory != nil }

func (v view) unlisted(c *checks.Check) checks.Finding { return cluster.Unlisted(c, v, all, "Kafka") }

// present says whether the member responds, and the others list it as alive. One
// that is unreachable from here may still work: that it does not is known only
// where controllers respond, and the others do not list it.
func (v view) present(m member) cluster.Answer {
	others := cluster.Those(v.responding, func(o member) bool { return o.Node() != m.Node() })
	listed := slices.ContainsFunc(others, func(o member) bool {
		return slices.ContainsFunc(o.Brokers, func(l listed) bool {
			return l.ID == m.ID && m.responded() || v.node(l.ID) == m.Node() && m.down()
		})
	})
	twin := slices.ContainsFunc(others, func(o member) bool { return o.ID == m.ID && m.ID >= 0 }) && v.node(m.ID) != m.Node()
	switch {
	case len(m.Requires) > 0: // it may work for who can log in
		return cluster.Unseen
	case m.down() && m.Contact.Reached(), v.isApart(m), m.down() && v.latest != nil && !listed:
		return cluster.No
	case !m.responded(), m.ID < 0, !m.whole(), twin:
		return cluster.Unseen
	}
	return cluster.Is(listed || len(others) == 0)
}

// stops marks a failure as one of what has stopped, unless it rests on a broker
// that is perhaps only unreachable from here.
func (v view) stops(f checks.Finding) checks.Finding {
	if slices.ContainsFunc(v.lost, func(m member) bool { return v.present(m) == cluster.Unseen }) {
		return f
	}
	return f.Stops()
}

// works says whether the member is present and, where it votes on the metadata, keeps
// up with the leader.
func (v view) works(m member) cluster.Answer {
	q, present := v.latest, v.present(m)
	follows := func(r voter) bool { return v.node(r.ID) == m.Node() && q.keepsUp(r) }
	switch {
	case present == cluster.No, v.mode != withKRaft:
		return present
	case q == nil && !v.quorumLost, v.electing():
		return cluster.Unseen
	case q == nil, q.Leader < 0, slices.Contains(v.voters(), m.Node()) && !slices.ContainsFunc(q.Voters, follows):
		return cluster.No
	}
	return present
}

// complete says whether a broker was seen to list every topic. One that denies us
// its settings or its quorum, or has an authorizer, may leave topics out without an
// error; nothing is hidden where no broker stores what it does not list.
func (v view) complete() bool {
	denied := func(u *checks.Unseen) bool { return u != nil && u.Code == checks.Denied }
	shows := cluster.Those(v.responding, func(m member) bool { return !denied(m.ConfigUnseen) && !denied(m.QuorumUnseen) })
	stored := cluster.Those(shows, func(m member) bool { return m.DirsUnseen == nil && m.Hidden == 0 })
	return slices.ContainsFunc(shows, func(m member) bool { return !m.Authorizer }) || len(stored) == len(v.Members)
}

// mode is KRaft or ZooKeeper; empty where it is unknown.
func (m member) mode() string {
	switch {
	case m.kraft():
		return withKRaft
	case m.ID < 0:
		return ""
	}
	return "ZooKeeper"
}

// named are the nodes of the ids: as reported by the brokers themselves, else by
// the inventory, else by the cluster.
func (v view) named() map[int32]string {
	names := map[int32]string{}
	for _, m := range v.responding {
		for _, l := range m.Brokers {
			names[l.ID] = l.Host
		}
	}
	reports := func(id int32) []member { return cluster.Those(v.responding, func(m member) bool { return m.ID == id }) }
	for _, m := range v.Members {
		if id, err := strconv.ParseInt(m.Target.Ask.ID, 10, 32); err == nil && (!m.responded() || m.ID < 0 || v.isApart(m)) {
			names[int32(id)] = m.Node()
		}
	}
	for _, m := range v.responding {
		if len(reports(m.ID)) == 1 { // of two with one id the cluster lists one
			names[m.ID] = m.Node()
		}
	}
	return names
}

func (v view) node(id int32) string {
	return cmp.Or(v.names[id], fmt.Sprintf("broker %d", id))
}

func (v view) nodes(ids []int32) []string {
	out := make([]string, len(ids))
	for i, id := range ids {
		out[i] = v.node(id)
	}
	slices.Sort(out)
	return out
}

// of gives "2 of 3 brokers".
func (v view) of(n int) checks.Text { return checks.Say("%d of %d brokers", n, len(v.Members)) }

// judgeBroker judges whether a broker responds, and with the right id.
func (v view) judgeBroker(m member) checks.Finding {
	name, want := m.Node(), m.Target.Ask.ID
	id := strconv.Itoa(int(m.ID))
	twins := cluster.Those(v.responding, func(o member) bool { return o.ID == m.ID && o.Node() != name })
	switch {
	case m.Target.Address == "":
		return brokers.WithoutAddress(m, name, name)
	case m.down() && !m.Contact.Reached() && v.latest != nil && v.present(m) == cluster.Unseen:
		return brokers.Fail(m, name, "the broker on %s %s", name, m.problem()).
			Saw("not reached at %s, while the other brokers list it as alive", m.Target.Address).Wanted("a response on port 9092, without TLS or a login").
			Fix(resolves(name).Then(checks.RunOn(name, "ip -br address; systemctl status carbonio-kafka.service").Repeatable()), name).
			Needing(checks.PingOf(name), checks.PortOf(name, port, "tcp"))
	case m.down():
		fix := checks.RunOn(name, restart+"; "+journal)
		switch {
		case !m.Contact.Reached(): // it may be at work, and unreachable from here
			fix = checks.RunOn(name, "systemctl status carbonio-kafka.service; "+journal).Repeatable()
		case m.Contact.State == peer.Refused: // so does a firewall that rejects: a broker at work is left alone
			fix = checks.RunOn(name, start+"; "+journal)
		case len(m.Requires) > 0:
			fix = checks.RunOn(name, "grep -E '^(listeners|listener.security.protocol.map|advertised.listeners)=' "+properties+"   # port 9092 must be PLAINTEXT").Repeatable()
		}
		return brokers.Fail(m, name, "the broker on %s %s", name, m.problem()).Wanted("a response on port 9092, without TLS or a login").
			Fix(fix).
			Needing(checks.PingOf(name), checks.PortOf(name, port, "tcp"))
	case !m.responded():
		return brokers.Unseen(m, name)
	case m.ID < 0:
		return brokers.Unknown(m, name, "%s responds, but does not report its ID: %s", name, m.ConfigUnseen)
	case v.isApart(m):
		return v.judgeApart(m)
	case want != "" && id != want:
		return brokers.Fail(m, name, "%s responds as broker %s", name, id).Saw("%s", id).Wanted("%s (broker_id in the inventory)", want).
			Fix(checks.RunOn(name, "grep -E '^(node|broker).id' "+properties+"   # must be "+want).Repeatable(), want)
	case len(twins) > 0:
		f := brokers.Fail(m, name, "%s responds as broker %s, and so does %s", name, id, twins[0].Node()).Saw("%s", id).
			Fix(cluster.On(append(twins, m), "grep -E '^(node|broker).id' "+properties+"   # each its own, broker_id in the inventory").Repeatable())
		return cluster.Because(f, brokers, cluster.Those(twins, func(o member) bool { return want != "" && o.Target.Ask.ID != id }))
	case v.present(m) == cluster.No:
		return brokers.Fail(m, name, "%s responds, but the other brokers do not list it as alive", name).
			Saw("not listed by the others").Wanted("listed by every broker").Fix(v.between([]member{m}))
	}
	return brokers.Pass(m, name, "%s responds as broker %s", name, id)
}

// judgeApart judges a broker of another cluster: who is wrong is said by the majority.
func (v view) judgeApart(m member) checks.Finding {
	name, home := m.Node(), v.responding[0].Cluster
	f := brokers.Fail(m, name, "%s responds as a broker of a different cluster from %s", name, strings.Join(cluster.Nodes(v.responding), ", ")).
		Saw("cluster %s", m.Cluster).Wanted("cluster %s", home)
	switch {
	case len(v.responding) <= len(v.apart) || !checks.Plain(home):
		return f.Fix(checks.RunOn(name, "grep cluster.id "+logs+"/meta.properties   # compare with the other brokers").Repeatable())
	case v.mode != withKRaft:
		return f.Fix(checks.RunOn(name, "grep zookeeper.connect= "+properties+"   # must name the ensemble of the other brokers").Repeatable())
	}
	return f.Fix(checks.RunOn(name, fmt.Sprintf(`systemctl stop carbonio-kafka.service
mv %[1]s %[1]s.other && mkdir %[1]s && chown --reference=%[1]s.other %[1]s   # what it holds is not in the cluster of the others
su -s /bin/sh carbonio-queue -c '/opt/kafka/bin/kafka-storage.sh format -t %[2]s -c %[3]s'
systemctl start carbonio-kafka.service`, logs, home, properties)))
}

// problem is why a broker did not describe itself, in words.
func (m member) problem() string {
	switch {
	case len(m.Requires) > 1:
		return "requires a login on port 9092: SASL (" + checks.Shortened(strings.Join(m.Requires[1:], ", ")) + ")"
	case len(m.Requires) == 1:
		return "requires " + m.Requires[0] + " on port 9092"
	}
	return cmp.Or(m.Contact.String(), "responds, but does not describe its cluster: "+m.Contact.Words)
}

// judgeUnexpected finds brokers that the cluster lists and the inventory does not.
func (v view) judgeUnexpected() []checks.Finding {
	if !v.inventory() {
		return nil
	}
	var names []string
	for id, node := range v.names {
		if !slices.ContainsFunc(v.Members, func(m member) bool { return strings.EqualFold(m.Node(), node) }) {
			names = append(names, fmt.Sprintf("broker %d at %s", id, node))
		}
	}
	if len(names) == 0 {
		return nil
	}
	slices.Sort(names)
	return []checks.Finding{brokers.Warn(v, all, "the cluster contains brokers that the inventory does not name").
		Saw("%s", strings.Join(names, ", ")).Wanted("the hosts of [kafka]").
		Fix(checks.Advise("# add them to [kafka] in the inventory, or stop them"))}
}

// reported collects what brokers report, and which reports what.
func reported(members []member, what func(member) string) (values, lines []string) {
	for _, m := range members {
		if s := what(m); s != "" {
			values = append(values, s)
			lines = append(lines, m.Node()+": "+s)
		}
	}
	slices.Sort(values)
	return slices.Compact(values), lines
}

// judgeController compares which controller of which cluster the brokers report.
// One that is down, or that no controller responds to, reports none.
func (v view) judgeController() checks.Finding {
	modes, modeOf := reported(v.responding, member.mode)
	names, lines := reported(v.responding, v.controller)
	silent := cluster.Those(v.Members, func(m member) bool {
		return v.present(m) != cluster.No && !m.Lost && v.controller(m) == ""
	})
	switch {
	case len(v.apart) > 0:
		clusters, ids := reported(v.Members, func(m member) string { return m.Cluster })
		f := controller.Fail(v, all, "the brokers belong to %d clusters", len(clusters)).Saw("%s", strings.Join(ids, "; ")).Wanted("one cluster ID")
		return cluster.Because(f, brokers, v.apart)
	case len(modes) > 1:
		return controller.Fail(v, all, "some brokers run with KRaft and some with ZooKeeper").
			Saw("%s", strings.Join(modeOf, "; ")).Wanted("the same on every broker").Fix(cluster.On(v.responding, "grep -E '^(process.roles|zookeeper.connect)=' "+properties).Repeatable())
	case len(names) > 1 && v.mode == withKRaft: // each is the newest that its broker knows, and they did not look at the same instant
		return controller.Warn(v, all, "the controller is changing: the brokers report %d", len(names)).
			Saw("%s", strings.Join(lines, "; ")).Wanted("one controller").Fix(cluster.On(v.responding, journal).Repeatable())
	case len(names) > 1:
		return controller.Fail(v, all, "the brokers report %d controllers", len(names)).
			Saw("%s", strings.Join(lines, "; ")).Wanted("one controller").Fix(cluster.On(v.responding, journal).Repeatable())
	case len(names) == 0:
		return controller.Unknown(v, all, "no broker reports a controller").Needing(quorum.On(all))
	case !v.inventory():
		return v.unlisted(controller)
	case names[0] == nobody:
		return controller.Fail(v, all, "there is no controller").Saw("%s", strings.Join(lines, "; ")).Wanted("one controller").
			Fix(cluster.On(v.responding, journal).Repeatable()).Stops()
	case len(silent) > 0:
		f := controller.Unknown(v, all, "%s report %s as the controller; %s could not be asked",
			v.of(len(lines)), names[0], strings.Join(cluster.Nodes(silent), ", "))
		return cluster.Because(f, brokers, silent)
	}
	return controller.Pass(v, all, "%s report %s as the controller of one cluster", v.of(len(lines)), names[0]).With("cluster", "%s", v.responding[0].Cluster)
}

// controller is the node that a member reports as the controller; empty where
// that is unknown.
func (v view) controller(m member) string {
	id := m.Controller
	switch {
	case !m.responded(), m.kraft() && m.Quorum == nil, m.mode() == "":
		return ""
	case m.kraft():
		id = m.Quorum.Leader
	}
	if id < 0 {
		return nobody
	}
	return v.node(id)
}

// judgeQuorum judges the voters on the metadata, as their leader sees them.
func (v view) judgeQuorum() checks.Finding {
	kraft := cluster.Those(v.responding, member.kraft)
	q := v.latest
	switch {
	case len(kraft) == 0:
		return v.judgeZooKeeper()
	case v.electing():
		f := quorum.Unknown(v, all, "no controller responds to the brokers yet: %s respond, enough to elect one", v.of(len(v.responding)))
		return cluster.Because(f, brokers, v.lost)
	case q == nil && v.quorumLost && v.inventory():
		f := quorum.Fail(v, all, "the quorum is lost: no controller responds to the brokers, and no metadata can be changed").
			Saw("%s respond, and none reaches a controller", v.of(len(v.responding))).Wanted("a majority of controllers").
			Fix(v.between(v.Members)).Stops()
		return cluster.Because(f, brokers, cluster.Those(v.Members, member.down))
	case q == nil:
		return quorum.NotSeen(v, all, "%s", kraft[0].QuorumUnseen)
	case q.Leader < 0 && !v.inventory():
		return v.unlisted(quorum)
	case q.Leader < 0:
		return quorum.Fail(v, all, "the quorum has no leader in epoch %d", q.Epoch).Fix(v.between(v.Members)).Stops()
	}
	voters, nodes := v.voters(), cluster.Nodes(v.Members)
	strangers := cluster.Those(voters, func(node string) bool { return !slices.Contains(nodes, node) })
	without := cluster.Those(v.Members, func(m member) bool {
		return !slices.Contains(voters, m.Node()) && strings.Contains(cmp.Or(m.Roles, processController), processController)
	})
	if v.inventory() && (len(strangers) > 0 || len(without) > 0) {
		f := quorum.Fail(v, all, "the voters are not the brokers of the inventory").
			Saw("%s", strings.Join(voters, ", ")).Wanted("%s", strings.Join(nodes, ", ")).
			Fix(cluster.On(v.Members, "grep -E '^(controller.quorum.voters|node.id|process.roles)' "+properties+"   # the IDs must be those of broker_id in the inventory").Repeatable())
		return cluster.Because(f, brokers, v.Members) // a broker with another's id
	}
	return v.judgeVoters(q)
}

// voters are the nodes that vote on the metadata; none where that is unknown.
func (v view) voters() []string {
	var ids []int32
	if v.latest != nil {
		for _, r := range v.latest.Voters {
			ids = append(ids, r.ID)
		}
	}
	return v.nodes(ids)
}

// electing says whether no controller responds although a majority of them may: one
// of them is gone, and the brokers either elect another one or keep asking that one,
// for most of a minute where it stopped responding.
func (v view) electing() bool {
	return v.latest == nil && v.quorumLost && 2*len(v.responding) > len(v.Members) && len(v.lost) > 0
}

// between is what to run on brokers that do not reach each other's controllers.
func (v view) between(some []member) checks.Remedy {
	var out checks.Remedy
	for _, m := range some {
		for _, o := range v.Members {
			if o.Node() != m.Node() && checks.Plain(o.Node()) {
				out = out.Then(checks.RunOn(m.Node(), "nc -zv "+o.Node()+" 9093"))
			}
		}
		out = out.Then(checks.RunOn(m.Node(), journal))
	}
	return out.Repeatable()
}

// judgeZooKeeper judges brokers without KRaft. Kafka is not a package: an upgrade
// of Carbonio leaves the old one running, and it works.
func (v view) judgeZooKeeper() checks.Finding {
	modes, _ := reported(v.responding, member.mode)
	switch {
	case len(modes) == 0:
		return quorum.Unknown(v, all, "could not check whether the brokers run with KRaft: %s", v.responding[0].ConfigUnseen)
	case v.scope.Release.Before(platform.R25_9):
		return quorum.Skip(v, all, "the brokers leave elections to ZooKeeper, as before 25.9")
	}
	return quorum.Warn(v, all, "Kafka still runs with ZooKeeper; Carbonio %s installs it with KRaft", v.scope.Release).
		Saw("ZooKeeper").Wanted("KRaft, since 25.9").Fix(checks.Advise("# plan the migration with Zextras, because the playbook creates a new cluster; until then keep ZooKeeper running:").Then(checks.Run("systemctl status carbonio-zookeeper.service")))
}

// judgeVoters judges whether they keep up with their leader.
func (v view) judgeVoters(q *metadataQuorum) checks.Finding {
	leader := v.node(q.Leader)
	var late []string
	var words []checks.Text
	for _, r := range q.Voters {
		if !q.keepsUp(r) {
			late = append(late, v.node(r.ID))
			words = append(words, checks.Say("%s %s", v.node(r.ID), q.behind(r)))
		}
	}
	switch {
	case len(late) > 0:
		f := quorum.Fail(v, all, "only %d of %d voters keep up with the leader, %s", len(q.Voters)-len(late), len(q.Voters), leader).
			Saw("%s", checks.Join(words, "; ")).Wanted("a fetch within %v", fetchSilence).
			Fix(v.between(cluster.Those(v.Members, func(m member) bool { return slices.Contains(late, m.Node()) })))
		lost := cluster.Those(v.lost, func(m member) bool { return slices.Contains(late, m.Node()) })
		if len(lost) == len(late) {
			f = cluster.Because(f, brokers, lost)
		}
		return f
	case v.scope.Release.Before(platform.R25_9):
		return quorum.Warn(v, all, "Kafka runs with KRaft; Carbonio %s still uses ZooKeeper", v.scope.Release).
			Saw("KRaft").Wanted("ZooKeeper, before 25.9").Fix(checks.Advise("# check the release (--release), and which playbook installed Kafka"))
	}
	if !v.inventory() {
		return v.unlisted(quorum)
	}
	return quorum.Pass(v, all, "%s leads in epoch %d, and all %d voters keep up", leader, q.Epoch, len(q.Voters))
}

// keepsUp says whether a voter keeps up with the leader.
func (q *metadataQuorum) keepsUp(r voter) bool { return q.behind(r).String() == "" }

// behind says how a voter fails to keep up with the leader; empty when it does.
func (q *metadataQuorum) behind(r voter) checks.Text {
	now := int64(0)
	for _, l := range q.Voters {
		now = max(now, l.Fetched)
	}
	age := func(then int64) time.Duration { return time.Duration(now-then) * time.Millisecond }
	switch {
	case r.ID == q.Leader:
		return checks.Text{}
	case r.End < 0:
		return checks.Say("has fetched nothing")
	case age(r.Fetched) > fetchSilence:
		return checks.Say("last fetched %v ago", age(r.Fetched).Round(time.Second))
	case age(r.CaughtUp) > fetchLag:
		return checks.Say("has been behind for %v", age(r.CaughtUp).Round(time.Second))
	}
	return checks.Text{}
}
