package postgres

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
)

// judgeLeader counts leaders by what members report of themselves: the lock in the
// store may be a dead member's until it expires.
func (v view) judgeLeader() checks.Finding {
	leading := v.leading()
	names := list(cluster.NodeNames(leading.Yes))
	switch {
	case len(leading.Yes) == 0:
		return v.judgeLeaderless(leading.Unseen)
	case len(leading.Yes) > 1:
		return v.judgeSplitBrain(leading.Yes)
	case leading.Yes[0].last().Role == standbyLeader:
		return leader.Fail(v.proof, subject, "%s leads a standby cluster: no node accepts writes", names).
			Got("%s", v.roles()).Want("a leader that accepts writes").
			WithRemedy(checks.RunOn(names, patronictl+"edit-config   # remove standby_cluster")).AsOutage()
	case leading.Yes[0].sql.ReadOnly:
		return leader.Fail(v.proof, subject, "%s is the leader, but accepts no writes: default_transaction_read_only is on", names).
			Got("read-only").Want("a leader that accepts writes").
			WithRemedy(checks.RunOn(names, "psql -c 'ALTER SYSTEM RESET default_transaction_read_only' -c 'SELECT pg_reload_conf()'\n"+patronictl+"show-config   # or was it set there?")).AsOutage()
	case len(leading.Unseen) > 0:
		return v.Unknown(leader, "%s is a leader, but %s may be one as well", names, list(cluster.NodeNames(leading.Unseen))).Got("%s", v.roles())
	}
	return leader.Pass(v.proof, subject, "%s is the leader%s", names, v.missing()).Got("%s", v.roles())
}

// holder is the member that holds the leader lock; false when none does, or the members
// name different ones.
func (v view) holder() (member, bool) {
	named := v.those(func(m member) bool {
		return slices.ContainsFunc(v.reporting(), func(by member) bool { return strings.EqualFold(by.Cluster.leader(), m.name) })
	})
	if len(named) != 1 {
		return member{}, false
	}
	return named[0], true
}

// judgeLeaderless judges a cluster in which no member was seen to lead, though the unseen may.
func (v view) judgeLeaderless(unseen []member) checks.Finding {
	holder, held := v.holder()
	switch {
	case held && holder.silent():
		return v.Unknown(leader, "%s holds the leader lock but does not respond", holder.name)
	case len(unseen) == len(v.Members):
		return v.Unknown(leader, "no member reports whether it is the leader")
	case len(unseen) > 0, v.scope.Topology.Inventory == nil: // without which there may be more nodes
		return v.becauseStoreless(v.Unknown(leader, "no database node could be confirmed as the leader%s", v.missing()).Got("%s", v.roles()))
	}
	f := leader.Fail(v.proof, subject, "no database node is the leader%s", v.missing())
	switch {
	case len(v.pausing()) > 0:
		f = f.CausedBy(paused.Ref(subject)).WithRemedy(paused.Remedy)
	case held && holder.down():
		f = leader.Fail(v.proof, subject, "%s holds the leader lock, but its PostgreSQL is not running: %s", holder.Node(), holder.last().State).
			WithRemedy(unlock(holder.Node()))
	}
	return v.becauseStoreless(f).Got("%s", v.roles()).Want("one leader").AsOutage()
}

// judgeSplitBrain stops the leaders that do not hold the lock. Of leaders of different
// databases the lock does not say which is the right one.
func (v view) judgeSplitBrain(leaders []member) checks.Finding {
	f := leader.Fail(v.proof, subject, "%s accept writes at the same time: their databases diverge", list(cluster.NodeNames(leaders))).
		Got("%s", v.roles()).Want("one leader")
	holder, held := v.holder()
	if !held || v.leads(holder) != cluster.Yes || slices.ContainsFunc(leaders, func(m member) bool { return !m.silent() && m.differs(v.reference()) }) {
		return f.WithRemedy(cluster.RunOnEach(leaders, patronictl+"list"+onRHEL).Repeatable().
			Then(checks.Advise("decide which node has the data to keep; on the others stop Patroni, and PostgreSQL itself with pg_ctl stop -m fast")))
	}
	var fix checks.Remedy
	for _, m := range leaders {
		if m.Node() != holder.Node() {
			fix = fix.Then(fence(m))
		}
	}
	return f.WithEvidence("lock", "held by %s", holder.Node()).WithRemedy(fix)
}

// roles shows what each member reports of itself.
func (v view) roles() string {
	var lines []string
	for _, m := range v.Members {
		role := "no status"
		switch {
		case m.Status != nil:
			role = fmt.Sprintf("%s, %s, timeline %d", m.last().Role, m.last().State, m.last().Timeline)
		case m.told():
			role = fmt.Sprintf("no status from Patroni, PostgreSQL in recovery: %t", m.sql.Recovery)
		case m.Database.State == peer.Open:
			role = "no status from Patroni, but PostgreSQL responds"
			if v.streams(m) == "" {
				role += ", and streams from no other member"
			}
		}
		lines = append(lines, m.Node()+": "+role)
	}
	return strings.Join(lines, "\n")
}
