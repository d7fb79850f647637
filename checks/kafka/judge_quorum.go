package kafka

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// judgeController compares which controller of which cluster the brokers report.
// One that is down, or that no controller responds to, reports none.
func (v view) judgeController() checks.Finding {
	modes, modeOf := reported(v.responding, member.mode)
	names, lines := reported(v.responding, v.controller)
	silent := xslices.Filter(v.Members, func(m member) bool {
		return v.present(m) != cluster.No && !m.Lost && v.controller(m) == ""
	})
	switch {
	case len(v.apart) > 0:
		clusters, ids := reported(v.Members, func(m member) string { return m.Cluster })
		f := controller.Fail(v, all, "the brokers belong to %d clusters", len(clusters)).Got("%s", strings.Join(ids, "; ")).Want("one cluster ID")
		return cluster.CausedByMembers(f, brokers, v.apart)
	case len(modes) > 1:
		return controller.Fail(v, all, "some brokers run with KRaft and some with ZooKeeper").
			Got("%s", strings.Join(modeOf, "; ")).Want("the same on every broker").WithRemedy(cluster.RunOnEach(v.responding, "grep -E '^(process.roles|zookeeper.connect)=' "+properties).Repeatable())
	case len(names) > 1 && v.mode == withKRaft: // each is the newest that its broker knows, and they did not look at the same instant
		return controller.Warn(v, all, "the controller is changing: the brokers report %d", len(names)).
			Got("%s", strings.Join(lines, "; ")).Want("one controller").WithRemedy(cluster.RunOnEach(v.responding, journal).Repeatable())
	case len(names) > 1:
		return controller.Fail(v, all, "the brokers report %d controllers", len(names)).
			Got("%s", strings.Join(lines, "; ")).Want("one controller").WithRemedy(cluster.RunOnEach(v.responding, journal).Repeatable())
	case len(names) == 0:
		return controller.Unknown(v, all, "no broker reports a controller").CausedBy(quorum.Ref(all))
	case !v.inventory():
		return v.unlisted(controller)
	case names[0] == nobody:
		return controller.Fail(v, all, "there is no controller").Got("%s", strings.Join(lines, "; ")).Want("one controller").
			WithRemedy(cluster.RunOnEach(v.responding, journal).Repeatable()).AsOutage()
	case len(silent) > 0:
		f := controller.Unknown(v, all, "%s report %s as the controller; %s could not be asked",
			v.of(len(lines)), names[0], strings.Join(cluster.NodeNames(silent), ", "))
		return cluster.CausedByMembers(f, brokers, silent)
	}
	return controller.Pass(v, all, "%s report %s as the controller of one cluster", v.of(len(lines)), names[0]).WithEvidence("cluster", "%s", v.responding[0].Cluster)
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
	kraft := xslices.Filter(v.responding, member.kraft)
	q := v.latest
	switch {
	case len(kraft) == 0:
		return v.judgeZooKeeper()
	case v.electing():
		f := quorum.Unknown(v, all, "no controller responds to the brokers yet: %s respond, enough to elect one", v.of(len(v.responding)))
		return cluster.CausedByMembers(f, brokers, v.lost)
	case q == nil && v.quorumLost && v.inventory():
		f := quorum.Fail(v, all, "the quorum is lost: no controller responds to the brokers, and no metadata can be changed").
			Got("%s respond, and none reaches a controller", v.of(len(v.responding))).Want("a majority of controllers").
			WithRemedy(v.between(v.Members)).AsOutage()
		return cluster.CausedByMembers(f, brokers, xslices.Filter(v.Members, member.down))
	case q == nil:
		return quorum.CouldNotCheck(v, all, "%s", kraft[0].QuorumUnseen)
	case q.Leader < 0 && !v.inventory():
		return v.unlisted(quorum)
	case q.Leader < 0:
		return quorum.Fail(v, all, "the quorum has no leader in epoch %d", q.Epoch).WithRemedy(v.between(v.Members)).AsOutage()
	}
	voters, nodes := v.voters(), cluster.NodeNames(v.Members)
	strangers := xslices.Filter(voters, func(node string) bool { return !slices.Contains(nodes, node) })
	without := xslices.Filter(v.Members, func(m member) bool {
		return !slices.Contains(voters, m.Node()) && strings.Contains(cmp.Or(m.Roles, processController), processController)
	})
	if v.inventory() && (len(strangers) > 0 || len(without) > 0) {
		f := quorum.Fail(v, all, "the voters are not the brokers of the inventory").
			Got("%s", strings.Join(voters, ", ")).Want("%s", strings.Join(nodes, ", ")).
			WithRemedy(cluster.RunOnEach(v.Members, "grep -E '^(controller.quorum.voters|node.id|process.roles)' "+properties+"   # the IDs must be those of broker_id in the inventory").Repeatable())
		return cluster.CausedByMembers(f, brokers, v.Members) // a broker with another's id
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
			if o.Node() != m.Node() && checks.IsShellSafe(o.Node()) {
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
		Got("ZooKeeper").Want("KRaft, since 25.9").WithRemedy(checks.Advise("plan the migration with Zextras, because the playbook creates a new cluster; until then keep ZooKeeper running:").Then(checks.Run("systemctl status carbonio-zookeeper.service")))
}

// judgeVoters judges whether they keep up with their leader.
func (v view) judgeVoters(q *metadataQuorum) checks.Finding {
	leader := v.node(q.Leader)
	var late []string
	var words []checks.Text
	for _, r := range q.Voters {
		if !q.keepsUp(r) {
			late = append(late, v.node(r.ID))
			words = append(words, checks.Textf("%s %s", v.node(r.ID), q.behind(r)))
		}
	}
	switch {
	case len(late) > 0:
		f := quorum.Fail(v, all, "only %d of %d voters keep up with the leader, %s", len(q.Voters)-len(late), len(q.Voters), leader).
			Got("%s", checks.JoinTexts(words, "; ")).Want("a fetch within %v", fetchSilence).
			WithRemedy(v.between(xslices.Filter(v.Members, func(m member) bool { return slices.Contains(late, m.Node()) })))
		lost := xslices.Filter(v.lost, func(m member) bool { return slices.Contains(late, m.Node()) })
		if len(lost) == len(late) {
			f = cluster.CausedByMembers(f, brokers, lost)
		}
		return f
	case v.scope.Release.Before(platform.R25_9):
		return quorum.Warn(v, all, "Kafka runs with KRaft; Carbonio %s still uses ZooKeeper", v.scope.Release).
			Got("KRaft").Want("ZooKeeper, before 25.9").WithRemedy(checks.Advise("check the release (--release), and which playbook installed Kafka"))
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
		return checks.Textf("has fetched nothing")
	case age(r.Fetched) > fetchSilence:
		return checks.Textf("last fetched %v ago", age(r.Fetched).Round(time.Second))
	case age(r.CaughtUp) > fetchLag:
		return checks.Textf("has been behind for %v", age(r.CaughtUp).Round(time.Second))
	}
	return checks.Text{}
}
