package postgres

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/xslices"
)

// A view is the cluster as one vantage sees it: a firewall may hide another part
// of it from each.
type view struct {
	cluster.View[member]
	scope checks.Scope
	// proof is what a verdict on the whole cluster rests on: all that was seen.
	proof checks.Provenance
}

// A member is what was seen of one database node.
type member struct {
	checks.ProbeResult[checks.NoParams, answer]
	answer
	name  string            // what Patroni calls it
	sql   server            // what PostgreSQL reports itself; empty: not asked, or no response
	login checks.Provenance // of sql
}

func (m member) Node() string { return m.Target.Node }

// views are the clusters by the vantage that sees them.
func views(scope checks.Scope, seen checks.Observations) map[string]view {
	type key struct{ vantage, node string }
	asked := map[key]checks.ProbeResult[ask, server]{}
	for s := range logins.Results(seen) {
		asked[key{s.Vantage, s.Target.Node}] = s
	}
	out := map[string]view{}
	for _, c := range cluster.ViewsByVantage(seen, members, func(s checks.ProbeResult[checks.NoParams, answer]) member {
		said, _ := s.Data()
		login := asked[key{s.Vantage, s.Target.Node}]
		sql, _ := login.Data()
		return member{ProbeResult: s, answer: said, sql: sql, login: login.Proof()}
	}) {
		v := view{View: c, scope: scope}
		var seen []checks.Provenance
		for i, m := range v.Members {
			v.Members[i].name = v.called(m)
			if _, got := m.Data(); got {
				seen = append(seen, m.Proof())
			}
			if m.told() {
				seen = append(seen, m.login)
			}
		}
		if v.proof = checks.Combine(seen...); len(seen) == 0 {
			v.proof = checks.Combine(v.Members...)
		}
		out[c.Vantage] = v
	}
	return out
}

// called is what Patroni calls the member: by its own word, or by that of others.
func (v view) called(m member) string {
	if m.Status != nil && m.Status.Patroni.Name != "" {
		return m.Status.Patroni.Name
	}
	for _, by := range append([]member{m}, v.Members...) {
		if name := by.entry(m.Target).Name; name != "" {
			return name
		}
	}
	return m.Node()
}

func (v view) those(holds func(member) bool) []member { return xslices.Filter(v.Members, holds) }

// silent: Patroni reported no status; told: PostgreSQL reported something.
func (m member) silent() bool { return m.Status == nil }
func (m member) told() bool   { return m.sql.Version > 0 }

// version is that of PostgreSQL, and the proof of it; zero when it is not reported.
func (m member) version() (int, checks.Provenance) {
	if m.Status != nil && m.Status.ServerVersion > 0 {
		return m.Status.ServerVersion, m.Proof()
	}
	return m.sql.Version, m.login
}

// leads says whether the member accepts writes, according to Patroni or to
// PostgreSQL. While Patroni is silent, or did not get a word from its PostgreSQL, it
// may still do so, unless PostgreSQL denies it, does not run, or receives what
// another member writes.
func (v view) leads(m member) cluster.Tristate {
	s := m.last()
	switch {
	case s.leads(), m.told() && !m.sql.Recovery:
		return cluster.Yes
	case m.told(), m.sql.Contact.State == peer.Refused, m.Database.State == peer.Refused, v.streams(m) == streaming:
		return cluster.No
	case m.silent(), s.led() && slices.Contains(changing, s.State):
		return cluster.Unknown
	}
	return cluster.No
}

func (v view) leading() cluster.PollResult[member] { return cluster.Poll(v.Members, v.leads) }

// leader is the one that was seen to lead; false when none was, or several.
func (v view) leader() (member, bool) {
	leading := v.leading().Yes
	if len(leading) != 1 {
		return member{}, false
	}
	return leading[0], true
}

// writable says whether the view has a leader that accepts writes.
func (v view) writable() bool {
	l, led := v.leader()
	return led && l.last().Role != standbyLeader && !l.sql.ReadOnly && !v.waiting()
}

// waiting says whether every commit waits for a synchronous standby that is not there. The
// leader's own word counts before the store's: Patroni lets any replica that streams confirm
// commits while it has chosen none, and lists one that is lost for a while.
func (v view) waiting() bool {
	l, led := v.leader()
	if !led || !v.enabled("synchronous_mode_strict") || !v.enabled("synchronous_mode") {
		return false
	}
	senders := l.last().Replication
	if !l.last().leads() || slices.ContainsFunc(senders, func(s sender) bool { return s.Sync == "" }) {
		return len(v.reporting()) > 0 && len(v.standbys()) == 0
	}
	return !slices.ContainsFunc(senders, func(s sender) bool { return s.Sync == "sync" || s.Sync == "quorum" })
}

// down says whether Patroni reports that its PostgreSQL neither runs nor is about to.
func (m member) down() bool {
	state := m.last().State
	return !m.silent() && state != running && state != streaming && !slices.Contains(changing, state)
}

// comingUp says whether the PostgreSQL of a replica is being copied or started, of which
// postgres.replicas warns.
func (v view) comingUp(node string) bool {
	return slices.ContainsFunc(v.Members, func(m member) bool {
		s := m.last()
		return m.Node() == node && !s.led() && slices.Contains([]string{copying, "starting", "restarting"}, s.State)
	})
}

// loopback says whether the members all advertise the same address of their API, as with
// Carbonio's 127.0.0.1: a member that asks another one then asks itself.
func (v view) loopback() bool {
	return slices.ContainsFunc(v.reporting(), func(m member) bool {
		all := m.Cluster.Members
		return len(all) > 1 && !slices.ContainsFunc(all, func(e entry) bool { return e.API == "" || e.API != all[0].API })
	})
}

func (v view) named(m member) bool {
	return slices.ContainsFunc(v.reporting(), func(other member) bool {
		return slices.ContainsFunc(other.Cluster.Members, func(e entry) bool { return strings.EqualFold(e.Name, m.name) })
	})
}

// streams is the state of the member's replication, according to whoever it
// replicates from; empty when nobody streams to it.
func (v view) streams(m member) string {
	state := ""
	for _, other := range v.Members {
		if state != streaming {
			state = cmp.Or(other.last().streams(m.name), state)
		}
	}
	return state
}

// storeAge is how long the member had not seen the store when it responded, by its
// own clock alone; false when it does not report that.
func (m member) storeAge() (time.Duration, bool) {
	if m.silent() || m.Status.DCSLastSeen <= 0 || m.Date.IsZero() {
		return 0, false
	}
	return max(0, m.Date.Sub(time.Unix(m.Status.DCSLastSeen, 0))), true
}

// lost says whether the member cannot reach the store, or is misled by it.
func (v view) lost(m member) bool {
	age, _ := m.storeAge()
	return !m.silent() && (m.last().Failsafe || age > v.ttl() || m.last().Unlocked && m.Cluster == nil) || v.misled(m) != ""
}

// misled is the member that holds the lock according to the store that this one
// reads, and that itself follows: such a store is outdated, as one without a quorum
// may be when it still answers.
func (v view) misled(m member) string {
	for _, other := range v.Members {
		if m.Cluster != nil && strings.EqualFold(other.name, m.Cluster.leader()) && other.last().State == running && v.leads(other) == cluster.No {
			return other.Node()
		}
	}
	return ""
}

// ttl is how long a leader keeps the lock without renewing it; Patroni allows no less
// than 20 seconds.
func (v view) ttl() time.Duration {
	return time.Duration(min(max(v.setting("ttl"), 20), 1<<31)) * time.Second
}

// setting is a number that all members share; where nobody reports it, that of the
// playbook, which is Patroni's default as well.
func (v view) setting(name string) int64 {
	for _, m := range v.Members {
		if n, given := numeric(m.Config[name]); given && n >= 0 && n < 1<<53 {
			return int64(n)
		}
	}
	return playbook[name]
}

// enabled says whether a mode is on; Patroni takes every word of YAML 1.1 for it.
func (v view) enabled(mode string) bool {
	return len(v.those(func(m member) bool {
		return slices.Contains([]string{"true", "on", "yes", "1", "quorum"}, strings.ToLower(strings.Trim(string(m.Config[mode]), `"`)))
	})) > 0
}

// failsafe says whether the members go on without their store.
func (v view) failsafe() bool {
	return len(v.those(func(m member) bool { return m.last().Failsafe })) > 0
}

// pausing are the members that report that automatic failover is paused.
func (v view) pausing() []member {
	return v.those(func(m member) bool { return m.last().Pause || m.Cluster != nil && m.Cluster.Pause })
}

// Unknown says that something of the whole cluster could not be seen, which the
// members that are silent would explain. It is named as a Check's method, by which
// the list of all messages finds them.
func (v view) Unknown(c *checks.Check, format string, args ...any) checks.Finding {
	return cluster.CausedByMembers(c.Unknown(v.proof, subject, format, args...), agreement, v.those(member.silent))
}

// becauseStoreless explains a finding by the members that lost the store.
func (v view) becauseStoreless(f checks.Finding) checks.Finding {
	return cluster.CausedByMembers(f, unlocked, v.those(v.lost))
}

// missing names the members that a verdict was made without: "; no status from svc2".
func (v view) missing() string {
	if silent := v.those(member.silent); len(silent) > 0 {
		return "; no status from " + list(cluster.NodeNames(silent))
	}
	return ""
}

// most is how many names a message repeats of what servers reported.
const most = 6

func list(names []string) string {
	if len(names) > most {
		names = append(slices.Clone(names[:most]), "…")
	}
	return strings.Join(names, ", ")
}
