package postgres

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/xslices"
)

// recent is how long a failover is worth a warning (ours: a check that runs every
// day reports each once).
const recent = 24 * time.Hour

// judgeTimeline compares the leader's timeline with the newest that is known.
func (v view) judgeTimeline() checks.Finding {
	newest, whose, past := v.newest()
	latest := slices.MaxFunc(v.Members, func(a, b member) int { return a.At.Compare(b.At) })
	var late checks.TextLines
	for _, f := range past {
		if !f.at.IsZero() && latest.At.Sub(f.at) < recent {
			late = append(late, checks.Textf("%s: timeline %s, leader: %s", checks.Amount(f.at.UTC().Format(time.RFC3339)), strconv.Itoa(f.timeline+1), cmp.Or(f.leader, "?")))
		}
	}
	l, led := v.leader()
	led = led && l.Status != nil
	switch rival, forked := v.rival(); {
	case forked:
		return v.judgeFork(l, rival)
	case newest == 0:
		return v.Unknown(timeline, "no member reports its timeline")
	case led && l.Status.Timeline > 0 && l.Status.Timeline < newest:
		return timeline.Fail(v.proof, subject, "the leader %s is on timeline %s, which is older than timeline %s of %s", l.Node(), strconv.Itoa(l.Status.Timeline), strconv.Itoa(newest), whose).
			Got("%s", v.roles()).Want("a leader on timeline %s", strconv.Itoa(newest)).
			WithRemedy(checks.Run(patronictl + "history\npg_controldata /var/lib/postgresql/16/main | grep -i timeline   # on every database node, before any data is discarded"))
	case len(late) > 0:
		return timeline.Warn(v.proof, subject, "the leader has changed in the last 24 hours (failovers: %s)", howMany(len(late), past)).
			Got("%s", late[max(0, len(late)-most):]).Want("no unplanned failover")
	case !led || v.leading().ExactlyOne() != cluster.Yes:
		return v.becauseStoreless(v.Unknown(timeline, "there is no single leader to compare with timeline %s", strconv.Itoa(newest))).CausedBy(leader.Ref(subject))
	case len(past) == 0 && len(v.those(func(m member) bool { return !m.silent() && m.HistoryUnseen == nil })) == 0:
		return v.becauseStoreless(v.Unknown(timeline, "no member reports the history of failovers"))
	}
	return timeline.Pass(v.proof, subject, "timeline %s is the newest, and the leader has not changed in the last 24 hours%s", strconv.Itoa(newest), v.missing())
}

// howMany words the number of recent failovers: there may be more than are kept.
func howMany(n int, past []failover) checks.Amount {
	dated := xslices.Filter(past, func(f failover) bool { return !f.at.IsZero() })
	if len(past) >= maxFailovers && n == len(dated) {
		return checks.Amount(strconv.Itoa(n) + " or more")
	}
	return checks.Amount(strconv.Itoa(n))
}

// rival is the member that began the leader's timeline according to the history, where that is
// not the leader. Every promotion begins a timeline, so both took the same number, each while
// the other was away. Patroni then does not rewind, and leaves the history as it is
// (update_cluster_history in https://github.com/patroni/patroni/blob/v4.1.5/patroni/ha.py).
func (v view) rival() (member, bool) {
	l, _ := v.leader()
	past := failovers(l.History)
	if len(past) == 0 || !l.last().leads() || l.last().Role == standbyLeader {
		return member{}, false
	}
	last := past[len(past)-1]
	for _, m := range v.Members {
		if last.timeline+1 == l.last().Timeline && m.Node() != l.Node() && strings.EqualFold(m.name, last.leader) {
			return m, true
		}
	}
	return member{}, false
}

func (v view) judgeFork(l, rival member) checks.Finding {
	name, both := rival.Node(), strconv.Itoa(l.last().Timeline)
	fix := recopy(name)
	if len(v.Members) > 2 {
		fix = fix.Then(checks.Advise("likewise reinit every replica that followed " + name + " while it led"))
	}
	return timeline.Fail(v.proof, subject, "%s and %s each began timeline %s: replication does not make their databases equal again", l.Node(), name, both).
		Got("%s leads on timeline %s, which %s began according to the history", l.Node(), both, name).
		Want("a timeline that the leader began").WithRemedy(fix, name)
}

// newest is the newest timeline that is known, whose it is, and the failovers of the
// longest history.
func (v view) newest() (newest int, whose string, past []failover) {
	for _, m := range v.Members {
		if h := failovers(m.History); len(h) > len(past) {
			past = h
		}
		if m.Status != nil && m.Status.Timeline > newest {
			newest, whose = m.Status.Timeline, m.Node()
		}
	}
	if n := len(past); n > 0 && past[n-1].timeline+1 > newest {
		newest, whose = past[n-1].timeline+1, "the history"
	}
	return newest, whose, past
}

// A failover is the end of a timeline. Old entries have no time and no leader.
type failover struct {
	timeline int
	at       time.Time
	leader   string
}

// failovers reads a history, and omits what is no failover.
func failovers(history [][]any) []failover {
	var out []failover
	for _, h := range history {
		h = append(slices.Clone(h), make([]any, 5)...)
		timeline, ok := h[0].(float64)
		if !ok || timeline < 1 || timeline > 1<<31 {
			continue
		}
		f := failover{timeline: int(timeline)}
		text, _ := h[3].(string)
		f.at, _ = time.Parse(time.RFC3339, text)
		f.leader, _ = h[4].(string)
		out = append(out, f)
	}
	return out
}

// joining is how long a replica may take to stream: it tries again to reach its leader every
// 5 s (wal_retrieve_retry_interval).
const joining = 30 * time.Second

// justStarted says whether the member's PostgreSQL had only just begun when it responded, by
// its own clock.
func (m member) justStarted() bool {
	at, err := time.Parse("2006-01-02 15:04:05.999999-07:00", m.Status.Started)
	return err == nil && !m.Date.IsZero() && m.Date.Sub(at) < joining
}

func (v view) judgeReplica(m member) checks.Finding {
	name := m.Node()
	l, led := v.leader()
	holder, held := v.holder()
	rival, forked := v.rival()
	switch s := m.last(); {
	case m.silent(): // agreement, which the catalogue needs, explains it
		return replicas.Unknown(m, name, "%s does not report its WAL position", name)
	case s.State == copying:
		return replicas.Warn(m, name, "%s is being copied from the leader, and cannot take over yet", name).Got("%s", s.State).Want("%s", running).WithRemedy(journal(name))
	case s.State == unasked:
		return replicas.Warn(m, name, "Patroni on %s got no response from its PostgreSQL", name).Got("%s", s.State).Want("%s", running).WithRemedy(journal(name))
	case slices.Contains(changing, s.State):
		return replicas.Warn(m, name, "PostgreSQL on %s is changing its state: %s", name, s.State).Got("%s", s.State).Want("%s", running).WithRemedy(journal(name))
	case m.down() && !led && held && holder.Node() == name:
		return replicas.Fail(m, name, "PostgreSQL on %s is not running: %s", name, s.State).Got("%s", s.State).Want("%s", running).WithRemedy(unlock(name)).CausedBy(leader.Ref(subject))
	case forked && rival.Node() == name:
		return replicas.Fail(m, name, "%s is not a true copy of %s: it began the same timeline itself", name, l.Node()).WithRemedy(recopy(name), name).CausedBy(timeline.Ref(subject))
	case m.down():
		return replicas.Fail(m, name, "PostgreSQL on %s is not running: %s", name, s.State).Got("%s", s.State).Want("%s", running).WithRemedy(rejoin(name), name)
	case !led || l.Status == nil:
		f := replicas.Unknown(m, name, "there is no single leader to compare %s with", name)
		return cluster.CausedByMembers(f, agreement, v.those(member.silent)).CausedBy(leader.Ref(subject))
	}
	return v.judgePosition(m, l).Got("%s", position(m, l))
}

// judgePosition compares what the replica has replayed with what the leader had
// written: where it was asked twice, with a moment before, so that load alone fails
// nobody.
func (v view) judgePosition(m, l member) checks.Finding {
	behind := max(0, l.Status.XLog.Location-m.last().XLog.Replayed)
	f := v.judgeLag(m, l, behind)
	if l.Status.XLog.Location == 0 {
		return f
	}
	return f.WithMeasurement(unreplayed, float64(behind))
}

func (v view) judgeLag(m, l member, behind int64) checks.Finding {
	name, s, streams := m.Node(), m.last(), v.streams(m)
	stuck := m.Later != nil && m.Later.XLog.Replayed == m.Status.XLog.Replayed
	limit := v.setting("maximum_lag_on_failover")
	leads := strconv.Itoa(l.Status.Timeline)
	want := checks.Textf("at most %s behind", size(limit))
	switch {
	case s.Timeline > 0 && s.Timeline < l.Status.Timeline:
		return replicas.Fail(m, name, "%s is on timeline %s, its leader on %s", name, strconv.Itoa(s.Timeline), leads).
			Want("timeline %s", leads).WithRemedy(rejoin(name), name)
	case streams == "" && m.justStarted():
		return replicas.Warn(m, name, "PostgreSQL on %s has just started, and does not stream from %s yet", name, l.Node()).Want("%s", streaming).WithRemedy(journal(name))
	case streams == "":
		return replicas.Fail(m, name, "%s does not stream from %s", name, l.Node()).Want("%s", streaming).WithRemedy(rejoin(name), name)
	case streams != streaming:
		return replicas.Warn(m, name, "%s is catching up with %s: %s", name, l.Node(), streams).Want("%s", streaming).WithRemedy(journal(name))
	case l.Status.XLog.Location == 0:
		return replicas.Unknown(m, name, "%s does not report how much WAL it has written", l.Node())
	case s.XLog.Paused:
		return replicas.Warn(m, name, "%s receives WAL, but its replay is paused", name).Want("replay that continues").
			WithRemedy(checks.RunOn(name, "psql -c 'SELECT pg_wal_replay_resume()'"))
	case behind > limit && stuck:
		return replicas.Fail(m, name, "%s is %s behind and makes no progress", name, size(behind)).Want("%s", want).WithRemedy(replay(name))
	case v.lags(m, l), behind > max(limit, int64(replicaLag.Value(v.scope))<<20):
		return replicas.Warn(m, name, "%s is %s behind, and moving", name, size(behind)).Want("%s", want).WithRemedy(replay(name))
	}
	return replicas.Pass(checks.Combine(m, l), name, "%s streams, %s behind %s", name, size(behind), l.Node())
}

func position(m, l member) checks.TextLines {
	s := m.last()
	saw := checks.TextLines{
		checks.Textf("%s: timeline %s, received %d, replayed %d", m.Node(), strconv.Itoa(s.Timeline), s.XLog.Received, s.XLog.Replayed),
		checks.Textf("%s: timeline %s, written %d", l.Node(), strconv.Itoa(l.Status.Timeline), l.Status.XLog.Location),
	}
	if l.entry(m.Target).Lag == unknownLag {
		saw = append(saw, checks.Textf("lag in the cluster's own list: unknown"))
	}
	return saw
}

func size(bytes int64) checks.Amount {
	switch {
	case bytes < 1<<20:
		return checks.Amount(fmt.Sprintf("%d bytes", bytes))
	case bytes%(1<<20) == 0:
		return checks.Amount(fmt.Sprintf("%d MiB", bytes>>20))
	}
	return checks.Amount(fmt.Sprintf("%.1f MiB", float64(bytes)/(1<<20)))
}
