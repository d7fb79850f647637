package kafka

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/xslices"
)

// A placement is where the copies of one partition are, and which of them are in
// sync. Those of a lost broker are not, whatever a broker reports: without a
// controller it reports what it last heard.
type placement struct {
	topic    string
	number   int32
	minISR   int // 0: unknown
	led      bool
	leader   string
	ids      []int32 // of the replicas
	replicas []string
	reported []string // to be in sync
	sync     []string // of these, the ones that are not lost
}

// The states of a partition, from best to worst.
const (
	healthy         = iota
	underReplicated // copies
	unwritable      // too few replicas in sync
	leaderless
)

var states = []string{
	underReplicated: "%d with replicas out of sync",
	unwritable:      "%d with too few in-sync replicas to be written",
	leaderless:      "%d without a leader, which can be neither read nor written",
}

func (p placement) state() int {
	switch {
	case !p.led:
		return leaderless
	case len(p.sync) < p.minISR:
		return unwritable
	case len(p.sync) < len(p.replicas):
		return underReplicated
	}
	return healthy
}

// placements are all partitions. Where brokers differ the worst counts: one that
// is cut off reports an old state.
func (v view) placements() []placement {
	gone := cluster.NodeNames(xslices.Filter(v.lost, member.down))
	isGone := func(node string) bool { return slices.Contains(gone, node) }
	var out []placement
	for _, m := range v.current() {
		for _, t := range m.Topics {
			for _, p := range t.Partitions {
				out = append(out, placement{
					topic: t.Name, number: p.ID, minISR: t.MinISR, ids: p.Replicas, replicas: v.nodes(p.Replicas), reported: v.nodes(p.ISR),
					sync: slices.DeleteFunc(v.nodes(p.ISR), isGone),
					led:  p.Leader >= 0 && !isGone(v.node(p.Leader)), leader: v.node(p.Leader),
				})
			}
		}
	}
	slices.SortStableFunc(out, func(a, b placement) int {
		return cmp.Or(cmp.Compare(a.topic, b.topic), cmp.Compare(a.number, b.number), cmp.Compare(b.state(), a.state()), cmp.Compare(b.minISR, a.minISR))
	})
	return slices.CompactFunc(out, func(a, b placement) bool { return a.topic == b.topic && a.number == b.number })
}

// current are the brokers that list all who are present. One that does not described
// the cluster before another one had come back.
func (v view) current() []member {
	present := xslices.Filter(v.responding, func(m member) bool { return v.present(m) == cluster.Yes })
	current := xslices.Filter(v.responding, func(m member) bool {
		return !slices.ContainsFunc(present, func(o member) bool {
			return !slices.ContainsFunc(m.Brokers, func(l listed) bool { return l.ID == o.ID })
		})
	})
	if len(current) == 0 {
		return v.responding
	}
	return current
}

// away are the replicas that are missing from Isr.
func (p placement) away() []string {
	return xslices.Filter(p.replicas, func(node string) bool { return !slices.Contains(p.sync, node) })
}

// missing says which brokers are missing from Isr, of how many partitions each, and
// what to look at there. One that is down has its own finding; one that its leader
// sends to the wrong place is not at fault.
func (v view) missing(f checks.Finding, broken []placement) checks.Finding {
	count, misleading := map[string]int{}, v.misleading()
	var leaders []string
	var fix checks.Remedy
	for _, p := range broken {
		if cause, is := misleading[p.leader]; is {
			if !slices.Contains(leaders, p.leader) {
				leaders, fix = append(leaders, p.leader), fix.Then(cause.Remedy)
			}
			continue
		}
		for _, node := range p.away() {
			count[node]++
		}
	}
	if len(leaders) > 0 {
		f = f.WithEvidence("led by", "%s, which the others cannot fetch from", strings.Join(leaders, ", ")).WithRemedy(fix)
	}
	var said []checks.Text
	for _, node := range slices.Sorted(maps.Keys(count)) {
		said = append(said, checks.Textf("%s (of %d)", node, count[node]))
		if checks.IsShellSafe(node) {
			fix = fix.Then(checks.RunOn(node, "systemctl status carbonio-kafka.service; "+journal).Repeatable())
		}
	}
	if len(said) > 0 {
		f = f.WithEvidence("missing from Isr", "%s", checks.JoinTexts(said, ", ")).WithRemedy(fix)
	}
	return f
}

// explained names the lost and the misleading members where they explain every broken partition.
func (v view) explained(f checks.Finding, broken []placement) checks.Finding {
	lost, misleading := cluster.NodeNames(v.lost), v.misleading()
	var missing, leaders []string
	for _, p := range broken {
		if _, is := misleading[p.leader]; is {
			leaders = append(leaders, p.leader)
			continue
		}
		away := p.away()
		gone := xslices.Filter(away, func(node string) bool { return slices.Contains(lost, node) })
		if len(gone) == 0 || len(gone) < len(away) && len(p.sync) > 0 {
			return f
		}
		missing = append(missing, gone...)
	}
	f = cluster.CausedByMembers(f, advertised, xslices.Filter(v.responding, func(m member) bool { return slices.Contains(leaders, m.Node()) }))
	return cluster.CausedByMembers(f, brokers, xslices.Filter(v.lost, func(m member) bool { return slices.Contains(missing, m.Node()) }))
}

// hidden is the finding where the brokers may have left topics out.
func (v view) hidden(c *checks.Check) checks.Finding {
	n := 0
	for _, m := range v.responding {
		n = max(n, m.Hidden)
	}
	if n > 0 {
		return c.Unknown(v, all, "the brokers list %d partitions, and hide at least %d others from this client", len(v.placed), n)
	}
	return c.Unknown(v, all, "the brokers list %d partitions, and may hide others from this client", len(v.placed))
}

// stale says whether the brokers have no controller: then they report what they last
// heard of it.
func (v view) stale() bool {
	names, _ := reported(v.responding, v.controller)
	return v.latest == nil && v.quorumLost || slices.Equal(names, []string{nobody})
}

// outdated is the finding in place of a pass then.
func (v view) outdated(c *checks.Check) checks.Finding {
	return c.Unknown(v, all, "no controller responds: what the brokers report may be out of date").CausedBy(quorum.Ref(all), controller.Ref(all))
}

// judgePartitions judges whether all partitions can be read and written.
func (v view) judgePartitions() checks.Finding {
	broken := xslices.Filter(v.placed, func(p placement) bool { return p.state() != healthy })
	offline := xslices.Filter(v.responding, func(m member) bool { return len(m.Offline) > 0 })
	switch {
	case len(broken) == 0 && len(offline) > 0:
		return v.offline(partitions.Fail(v, all, "log directories are offline on %s", strings.Join(cluster.NodeNames(offline), ", ")), offline)
	case len(broken) == 0 && !v.complete():
		return v.hidden(partitions)
	case len(broken) == 0 && v.stale():
		return v.outdated(partitions)
	case len(v.placed) == 0:
		return partitions.Pass(v, all, "there are no partitions yet")
	case len(broken) == 0:
		return partitions.Pass(v, all, "all %d partitions have a leader and all replicas in sync", len(v.placed))
	}
	var said []checks.Text
	for state := leaderless; state > healthy; state-- {
		if these := xslices.Filter(broken, func(p placement) bool { return p.state() == state }); len(these) > 0 {
			said = append(said, checks.Textf(states[state], len(these)))
		}
	}
	stopped := slices.ContainsFunc(broken, func(p placement) bool {
		return p.state() == leaderless || p.state() == unwritable && p.topic != transactionLog
	})
	f := partitions.Fail(v, all, "not all of %d partitions are healthy: %s", len(v.placed), checks.JoinTexts(said, ", ")).
		Got("%s", byTopic(broken)).Want("every replica in sync")
	if stopped {
		f = v.stops(f)
	}
	return v.offline(v.explained(v.missing(f, broken), broken), offline)
}

// offline adds the log directories that brokers can no longer use.
func (v view) offline(f checks.Finding, members []member) checks.Finding {
	var said []string
	for _, m := range members {
		said = append(said, m.Node()+": "+strings.Join(m.Offline, ", "))
	}
	if len(said) > 0 {
		f = f.WithEvidence("offline log directories", "%s", strings.Join(said, "; ")).
			WithRemedy(cluster.RunOnEach(members, "grep ^log.dirs= "+properties+"; df -h "+logs+"; "+journal).Repeatable())
	}
	return f
}

// byTopic names the topics of partitions, and how many of each: "mail (3)".
func byTopic(placed []placement) checks.Text {
	const most = 5
	var out []checks.Text
	for len(placed) > 0 {
		others := xslices.Filter(placed, func(p placement) bool { return p.topic != placed[0].topic })
		out = append(out, checks.Textf("%s (%d)", placed[0].topic, len(placed)-len(others)))
		placed = others
	}
	if len(out) > most {
		out = append(out[:most], checks.Textf("and %d more topics", len(out)-most))
	}
	return checks.JoinTexts(out, ", ")
}

// judgeReplication judges how many copies there are, in sync or not.
func (v view) judgeReplication() checks.Finding {
	switch {
	case !v.inventory() && len(v.names) == 1:
		return v.unlisted(replication)
	case v.inventory() && len(v.Members) == 1:
		return replication.Skip(v, all, "there is only one broker: nothing can be replicated")
	}
	if single := xslices.Filter(v.placed, func(p placement) bool { return len(p.replicas) < copies }); len(single) > 0 {
		return replication.Fail(v, all, "%d of %d partitions have only one copy", len(single), len(v.placed)).
			Got("%s", byTopic(single)).Want("%d copies", copies).WithRemedy(v.reassignment(single))
	}
	for _, m := range v.responding {
		for _, setting := range []string{defaultRF, txnRF} {
			if n, err := strconv.Atoi(m.Defaults[setting]); err == nil && n < copies {
				return replication.Warn(v, all, "new topics will have only one copy").
					Got("%s=%d on %s", setting, n, m.Node()).Want("%s=%d", setting, copies).
					WithRemedy(checks.RunOn(m.Node(), fmt.Sprintf("sed -i '/^%s=/d' %s; echo %[1]s=%[3]d >> %[2]s\n%[4]s", setting, properties, copies, restart)))
			}
		}
	}
	if !v.complete() {
		return v.hidden(replication)
	}
	return replication.Pass(v, all, "all %d partitions have at least %d copies", len(v.placed), copies)
}

// reassignment gives each partition a second copy, on the broker after its own; empty
// where they are too many to paste, or not all of what it takes is known.
func (v view) reassignment(single []placement) checks.Remedy {
	const most = 24
	var ids []int32
	for _, m := range v.responding {
		ids = append(ids, m.ID)
	}
	slices.Sort(ids)
	if len(single) > most || len(ids) < copies || ids[0] < 0 || !checks.IsShellSafe(v.responding[0].Node()) {
		return nil
	}
	var lines []string
	for _, p := range single {
		i := -1
		if len(p.ids) > 0 {
			i = slices.Index(ids, p.ids[0])
		}
		if i < 0 || !checks.IsShellSafe(p.topic) {
			return nil
		}
		lines = append(lines, fmt.Sprintf(`{"topic":%q,"partition":%d,"replicas":[%d,%d]}`, p.topic, p.number, ids[i], ids[(i+1)%len(ids)]))
	}
	at := v.responding[0].Node()
	return checks.RunOn(at, fmt.Sprintf("cat > reassign.json <<'EOF'\n{\"version\":1,\"partitions\":[\n%s\n]}\nEOF\n"+
		"/opt/kafka/bin/kafka-reassign-partitions.sh --bootstrap-server %s:%d --reassignment-json-file reassign.json --execute",
		strings.Join(lines, ",\n"), at, port))
}

// judgeTransactions judges whether they can be committed, and how many more brokers
// that can lose.
func (v view) judgeTransactions() checks.Finding {
	log := xslices.Filter(v.placed, func(p placement) bool { return p.topic == transactionLog })
	switch {
	case len(log) == 0 && !v.complete():
		return v.hidden(transactions)
	case len(log) == 0:
		return transactions.Pass(v, all, "there have been no transactions yet")
	case log[0].minISR == 0:
		return transactions.Unknown(v, all, "could not check how many in-sync copies the transaction log requires")
	}
	want := log[0].minISR
	if broken := xslices.Filter(log, func(p placement) bool { return p.state() >= unwritable }); len(broken) > 0 {
		f := transactions.Fail(v, all, "transactions have stopped in %d of %d partitions of their log", len(broken), len(log)).
			Got("fewer than %d replicas in sync", want).Want("%d in sync", want)
		return v.explained(v.stops(v.missing(f, broken)), broken)
	}
	if v.stale() {
		return v.outdated(transactions)
	}
	weakest := slices.MinFunc(log, func(a, b placement) int { return cmp.Compare(len(a.sync), len(b.sync)) })
	spare := len(weakest.sync) - want
	if spare == 0 {
		return transactions.Pass(v, all, "transactions can be committed; losing any broker stops some, because %d of %d copies must be in sync", want, len(log[0].replicas))
	}
	return transactions.Pass(v, all, "transactions can be committed, even with %d fewer brokers", spare)
}

// minISRUnseen says whether it is unknown of some topic how many copies must be in sync.
func (v view) minISRUnseen() bool {
	return slices.ContainsFunc(v.placed, func(p placement) bool { return p.minISR == 0 })
}

// service is the service that a partition is part of.
func (p placement) service() string {
	switch {
	case p.topic == transactionLog:
		return "Kafka transactions"
	case p.minISR > 1:
		return fmt.Sprintf("Kafka topics with %s=%d", minISR, p.minISR)
	}
	return "Kafka"
}

// clusters are what Kafka needs to keep working: Kafka first, then the services
// that require more than one copy in sync.
func (v view) clusters() []checks.Cluster {
	count := cluster.Poll(v.Members, v.works)
	strangers, working := v.strangers()
	members, able, unseen := append(cluster.NodeNames(v.Members), strangers...), append(cluster.NodeNames(count.Yes), working...), cluster.NodeNames(count.Unseen)
	needs, rests, voters := 1, []string{"ZooKeeper"}, v.voters()
	if v.mode == withKRaft {
		needs, rests = cmp.Or(len(voters), len(v.Members))/2+1, nil
	}
	if len(voters) == 0 || len(voters) == len(members) {
		voters = nil // all of them
	}
	placed := append([]placement{{}}, v.placed...) // Kafka, even without partitions
	if !v.complete() || v.minISRUnseen() {         // any broker may hold what is hidden, transactions among it
		able, unseen = nil, append(unseen, able...)
		placed = append(placed, placement{topic: transactionLog})
	}
	leader := ""
	if names, _ := reported(v.responding, v.controller); len(names) == 1 && names[0] != nobody {
		leader = names[0]
	}
	var out []checks.Cluster
	for _, p := range placed {
		i := slices.IndexFunc(out, func(c checks.Cluster) bool { return c.Service == p.service() })
		if i < 0 {
			i = len(out)
			out = append(out, checks.Cluster{
				Check: tolerance, Vantage: v.Vantage, Service: p.service(), Needs: needs, Rests: rests,
				Members: members, Able: able, Unseen: unseen, Voters: voters, Leader: leader,
			})
			needs, rests, voters = 1, []string{"Kafka"}, nil
		}
		out[i].Least = max(out[i].Least, p.minISR, 1)
		// As reported: which of them are able, and which unseen, is said beside it.
		if p.replicas != nil && !slices.ContainsFunc(out[i].Together, func(set []string) bool { return slices.Equal(set, p.reported) }) {
			out[i].Together = append(out[i].Together, p.reported)
		}
	}
	return out
}

// strangers are the brokers and voters that the inventory does not name, as the
// cluster counts them too, and of these the ones that work.
func (v view) strangers() (all, working []string) {
	known, alive, voters := cluster.NodeNames(v.Members), map[string]bool{}, v.voters()
	for _, m := range v.responding {
		for _, l := range m.Brokers {
			alive[v.node(l.ID)] = !slices.Contains(voters, v.node(l.ID))
		}
	}
	if v.latest != nil {
		for _, r := range v.latest.Voters {
			alive[v.node(r.ID)] = v.latest.Leader >= 0 && v.latest.keepsUp(r)
		}
	}
	for _, node := range slices.Sorted(maps.Keys(alive)) {
		if slices.Contains(known, node) {
			continue
		}
		all = append(all, node)
		if alive[node] {
			working = append(working, node)
		}
	}
	return all, working
}

// judgeTolerance judges how many more brokers can be lost.
func (v view) judgeTolerance(services []checks.Cluster) checks.Finding {
	var words []checks.Text
	for _, c := range services {
		words = append(words, checks.Textf("%s %s", c.Service, spared(c)))
	}
	said := checks.JoinTexts(words, "; ")
	if !v.inventory() {
		return v.unlisted(tolerance)
	}
	kafka := services[0]
	unseen := xslices.Filter(v.Members, func(m member) bool { return v.present(m) == cluster.Unknown })
	switch survives := cluster.Survives(kafka, 1); {
	case survives == cluster.Yes:
		return tolerance.Pass(v, all, "%s", said)
	case survives == cluster.No && len(v.Members) > 1:
		f := tolerance.Fail(v, all, "Kafka %s", spared(kafka)).Got("%s", said).Want("able to lose one more broker").
			WithRemedy(cluster.RunOnEach(v.lost, "systemctl status carbonio-kafka.service   # restart no broker before all are back").Repeatable())
		if _, most := cluster.FailureTolerance(kafka); most < 0 {
			f = v.stops(f)
		}
		f = cluster.CausedByMembers(f, brokers, v.lost)
		return f.CausedBy(controller.Ref(all), quorum.Ref(all), partitions.Ref(all), replication.Ref(all))
	case len(unseen) > 0:
		return cluster.CausedByMembers(tolerance.Unknown(v, all, "not every broker could be checked"), brokers, unseen)
	case survives == cluster.No:
		return tolerance.Skip(v, all, "there is only one broker: none can be lost")
	case v.minISRUnseen():
		return tolerance.Unknown(v, all, "could not check how many in-sync copies each topic requires")
	case v.mode == withKRaft && v.latest == nil:
		return tolerance.Unknown(v, all, "could not check the quorum").CausedBy(quorum.Ref(all))
	}
	return v.hidden(tolerance)
}

// spared says how many more brokers a service can lose.
func spared(c checks.Cluster) checks.Text {
	least, most := cluster.FailureTolerance(c)
	switch survives := cluster.Survives(c, 1); {
	case most < 0:
		return checks.Textf("stopped working, at least in part")
	case survives == cluster.No:
		return checks.Textf("will stop, at least in part, if one more broker is lost")
	case survives == cluster.Unknown:
		return checks.Textf("may stop if one more broker is lost: not all of it could be checked")
	case least == 1:
		return checks.Textf("can lose any one more broker")
	}
	return checks.Textf("can lose any %d more brokers", least)
}
