package kafka

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/xslices"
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
func judge(scope checks.Scope, seen checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var out []checks.Finding
	var clusters []checks.Cluster
	works := false // with as many brokers as it needs, according to some node
	for _, v := range views(scope, seen) {
		for _, m := range v.Members {
			f := v.judgeBroker(m)
			if v.mode != withKRaft { // it only knows the ZooKeeper of its own node
				f = f.CausedBy(checks.ZooKeeperRef(m.Node()))
			}
			out = append(out, f, v.judgeAdvertised(m))
		}
		if len(v.responding) > 0 {
			out = append(out, v.judgeUnexpected()...)
			out = append(out, v.judgeController(), v.judgeQuorum(), v.judgePartitions(), v.judgeReplication(), v.judgeTransactions())
		} else {
			for _, c := range []*checks.Check{controller, quorum, partitions, replication, transactions} {
				out = append(out, cluster.CausedByMembers(c.Unknown(v, all, "no broker responds"), brokers, v.Members))
			}
		}
		services := v.clusters()
		out = append(out, v.judgeTolerance(services))
		if v.inventory() {
			clusters = append(clusters, services...)
			least, _ := cluster.FailureTolerance(services[0])
			works = works || least >= 0
		}
	}
	return cluster.ClearRefutedOutages(out, func(c *checks.Check) bool { return c == tolerance && works }), clusters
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
	checks.ProbeResult[expected, broker]
	broker
}

// Node is the node that the broker runs on.
func (m member) Node() string { return m.Target.Node }

// responded says whether the broker described itself, down whether it was seen not to.
func (m member) responded() bool { return m.Cluster != "" }
func (m member) down() bool      { return m.Contact != peer.Contact{} }

// views groups what was seen by vantage.
func views(scope checks.Scope, seen checks.Observations) []view {
	var out []view
	for _, of := range cluster.ViewsByVantage(seen, eachBroker, func(s checks.ProbeResult[expected, broker]) member {
		said, _ := s.Data()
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
		v.lost = xslices.Filter(v.Members, func(m member) bool { return v.present(m) == cluster.No || m.down() && v.latest == nil })
		v.placed = v.placements()
		out = append(out, v)
	}
	return out
}

// split tells the cluster from others under its name: it is the one that most of
// those that responded belong to, and of two as large that of the first node.
func (v *view) split() {
	all := xslices.Filter(v.Members, member.responded)
	for _, m := range all {
		if same := xslices.Filter(all, func(o member) bool { return o.Cluster == m.Cluster }); len(same) > len(v.responding) {
			v.responding = same
		}
	}
	v.apart = xslices.Filter(all, func(m member) bool { return m.Cluster != v.responding[0].Cluster })
}

// isApart says whether a member belongs to another cluster.
func (v view) isApart(m member) bool {
	return slices.ContainsFunc(v.apart, func(o member) bool { return o.Node() == m.Node() })
}

// Proof makes a view a basis: that of a verdict on the whole cluster, which those
// that responded are enough for, and of these the ones that were seen whole.
func (v view) Proof() checks.Provenance {
	for _, some := range [][]member{xslices.Filter(v.responding, member.whole), v.responding, v.Members} {
		if len(some) > 0 {
			return checks.Combine(some...)
		}
	}
	return checks.Provenance{}
}

func (m member) whole() bool { return m.Proof().IsComplete() }

func (v view) inventory() bool { return v.scope.Topology.Inventory != nil }

func (v view) unlisted(c *checks.Check) checks.Finding {
	return cluster.UnknownWithoutInventory(c, v, all, "Kafka")
}

// present says whether the member responds, and the others list it as alive. One
// that is unreachable from here may still work: that it does not is known only
// where controllers respond, and the others do not list it.
func (v view) present(m member) cluster.Tristate {
	others := xslices.Filter(v.responding, func(o member) bool { return o.Node() != m.Node() })
	listed := slices.ContainsFunc(others, func(o member) bool {
		return slices.ContainsFunc(o.Brokers, func(l listed) bool {
			return l.ID == m.ID && m.responded() || v.node(l.ID) == m.Node() && m.down()
		})
	})
	twin := slices.ContainsFunc(others, func(o member) bool { return o.ID == m.ID && m.ID >= 0 }) && v.node(m.ID) != m.Node()
	switch {
	case len(m.Requires) > 0: // it may work for who can log in
		return cluster.Unknown
	case m.down() && m.Contact.ReachedHost(), v.isApart(m), m.down() && v.latest != nil && !listed:
		return cluster.No
	case !m.responded(), m.ID < 0, !m.whole(), twin:
		return cluster.Unknown
	}
	return cluster.FromBool(listed || len(others) == 0)
}

// stops marks a failure as one of what has stopped, unless it rests on a broker
// that is perhaps only unreachable from here.
func (v view) stops(f checks.Finding) checks.Finding {
	if slices.ContainsFunc(v.lost, func(m member) bool { return v.present(m) == cluster.Unknown }) {
		return f
	}
	return f.AsOutage()
}

// works says whether the member is present and, where it votes on the metadata, keeps
// up with the leader.
func (v view) works(m member) cluster.Tristate {
	q, present := v.latest, v.present(m)
	follows := func(r voter) bool { return v.node(r.ID) == m.Node() && q.keepsUp(r) }
	switch {
	case present == cluster.No, v.mode != withKRaft:
		return present
	case q == nil && !v.quorumLost, v.electing():
		return cluster.Unknown
	case q == nil, q.Leader < 0, slices.Contains(v.voters(), m.Node()) && !slices.ContainsFunc(q.Voters, follows):
		return cluster.No
	}
	return present
}

// complete says whether a broker was seen to list every topic. One that denies us
// its settings or its quorum, or has an authorizer, may leave topics out without an
// error; nothing is hidden where no broker stores what it does not list.
func (v view) complete() bool {
	denied := func(u *checks.ProbeError) bool { return u != nil && u.Code == checks.CodePermissionDenied }
	shows := xslices.Filter(v.responding, func(m member) bool { return !denied(m.ConfigUnseen) && !denied(m.QuorumUnseen) })
	stored := xslices.Filter(shows, func(m member) bool { return m.DirsUnseen == nil && m.Hidden == 0 })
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
	reports := func(id int32) []member {
		return xslices.Filter(v.responding, func(m member) bool { return m.ID == id })
	}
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
func (v view) of(n int) checks.Text { return checks.Textf("%d of %d brokers", n, len(v.Members)) }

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
