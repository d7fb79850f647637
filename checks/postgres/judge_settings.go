package postgres

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
)

// judgeConfiguration compares what all members share with the playbook's.
func (v view) judgeConfiguration() checks.Finding {
	if len(v.those(func(m member) bool { return m.Config != nil })) == 0 {
		return v.becauseStoreless(v.Unknown(configuration, "no member reports the settings of the cluster"))
	}
	var saw, want, differ []string
	for _, name := range slices.Sorted(maps.Keys(playbook)) {
		saw = append(saw, fmt.Sprintf("%s: %d", name, v.setting(name)))
		if wanted := playbook[name]; v.setting(name) != wanted {
			differ, want = append(differ, name), append(want, fmt.Sprintf("%s: %d", name, wanted))
		}
	}
	if len(differ) > 0 {
		return configuration.Warn(v.proof, subject, "Patroni's settings differ from those of the playbook: %s", list(differ)).
			Got("%s", strings.Join(saw, "\n")).Want("%s", strings.Join(want, "\n"))
	}
	return configuration.Pass(v.proof, subject, "Patroni's settings are those of the playbook").Got("%s", strings.Join(saw, "\n"))
}

// judgePending warns of what will interrupt the service, or has yet to. Carbonio's members
// advertise loopback, so patronictl would restart the node that it runs on, whichever it names.
func (v view) judgePending() checks.Finding {
	var pending checks.TextLines
	var fix checks.Remedy
	var nodes []string
	reporting := slices.Concat( // the leader is restarted last
		v.those(func(m member) bool { return (m.Status != nil || m.Cluster != nil) && !m.last().led() }),
		v.those(func(m member) bool { return (m.Status != nil || m.Cluster != nil) && m.last().led() }),
	)
	for _, m := range reporting {
		nodes = append(nodes, m.Node())
		switch s := m.last(); {
		case s.Scheduled != nil:
			pending = append(pending, checks.Textf("PostgreSQL on %s will be restarted at %s", m.Node(), checks.Amount(checks.TruncateDetail(s.Scheduled.Schedule))))
			fix = fix.Then(checks.RunOn(m.Node(), patronictl+"flush carbonio-psql-cluster "+m.Node()+" restart"+onRHEL))
		case s.Restart:
			pending = append(pending, checks.Textf("PostgreSQL on %s applies changed settings only after a restart", m.Node()))
			fix = fix.Then(checks.RunOn(m.Node(), patronictl+"restart carbonio-psql-cluster "+m.Node()+" --pending   # asks for confirmation"))
		}
	}
	if led := v.those(func(m member) bool { return m.last().led() && m.last().Restart }); len(led) > 0 && len(fix) > 1 {
		fix = fix.Then(checks.Advise("then check again: a setting that was lowered reaches the replicas only after the leader"))
	}
	for _, m := range reporting {
		if m.Cluster != nil && m.Cluster.Scheduled != nil {
			s := m.Cluster.Scheduled
			pending = append(pending, checks.Textf("a switchover is scheduled for %s: from %s to %s", checks.Amount(checks.TruncateDetail(s.At)), checks.TruncateDetail(cmp.Or(s.From, "any")), checks.TruncateDetail(cmp.Or(s.To, "any"))))
			fix = fix.Then(checks.Run(patronictl + "flush carbonio-psql-cluster switchover" + onRHEL))
			if v.loopback() {
				pending = append(pending, checks.Textf("it will not take place: with their connect_address the members cannot ask each other"))
				fix = fix.Then(checks.Advise("to move the leader, run systemctl stop patroni on it, and start it again when a replica has taken over"))
			}
			break
		}
	}
	switch {
	case len(pending) > 0:
		return unfinished.Warn(v.proof, subject, "%s", checks.JoinTexts(pending, ", ")).Got("%s", pending).Want("nothing").WithRemedy(fix, nodes...)
	case len(reporting) == 0:
		return v.Unknown(unfinished, "no member reports what is scheduled")
	}
	return unfinished.Pass(v.proof, subject, "no restart is pending, and nothing is scheduled%s", v.missing())
}

// judgeSynchronous says something only where commits wait for a replica, which is
// not Carbonio's own setup.
func (v view) judgeSynchronous() []checks.Finding {
	l, led := v.leader()
	switch {
	case v.waiting():
		others := v.those(func(m member) bool { return m.Node() != l.Node() })
		f := replicas.Fail(v.proof, subject, "no replica is synchronous: every write waits until one is").
			Got("synchronous_mode_strict").Want("a synchronous standby").AsOutage().
			WithRemedy(cluster.RunOnEach(others, log).Repeatable().Then(checks.Advise("or, to accept writes that only the leader has: " + patronictl + "edit-config -s synchronous_mode_strict=false")))
		return []checks.Finding{cluster.CausedByMembers(cluster.CausedByMembers(f, agreement, others), replicas, others)}
	case !v.enabled("synchronous_mode") || len(v.reporting()) == 0 || !led || len(v.standbys()) > 0:
		return nil
	}
	return []checks.Finding{replicas.Warn(v.proof, subject, "no replica is synchronous, although synchronous mode is on").
		Got("synchronous_mode").Want("a synchronous standby").WithRemedy(checks.Run(patronictl + "list" + onRHEL))}
}
