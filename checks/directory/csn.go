package directory

import (
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/xslices"
)

// csnForm is a change sequence number: the time, a count within that moment, the
// server ID (three hexadecimal digits). Of two with one ID the later sorts
// higher, because every part has a fixed width.
var csnForm = regexp.MustCompile(`^(\d{14})\.(\d{6})Z#[0-9a-f]{6}#([0-9a-f]{3})#[0-9a-f]{6}$`)

// unowned is the ID of changes made before the server had one. Between masters
// it means nothing, and zmreplchk ignores it.
const unowned = "000"

// A vector is the last change that a server has of each server ID.
type vector map[string]string

// listed are the CSNs in the order of their IDs, one per line.
func (v vector) listed() checks.Amount {
	return checks.Amount(strings.Join(slices.Sorted(maps.Values(v)), "\n"))
}

func timeOf(csn string) time.Time {
	stamp, _, _ := strings.Cut(csn, "Z")
	t, _ := time.Parse("20060102150405.000000", stamp)
	return t
}

// number is a server ID as people write it: 001 is 1.
func number(sid string) string {
	n, _ := strconv.ParseUint(sid, 16, 16) // hexadecimal, by csnForm and ids
	return strconv.FormatUint(n, 10)
}

// masters are the servers that accept changes.
func (v snapshot) masters() []*member {
	return xslices.Filter(v.Members, (*member).master)
}

func (m *member) master() bool { return !m.Replica }

// vector reads the values of contextCSN, which come in no particular order.
// Anything else is ignored, and of two with one ID the later one counts.
func (v snapshot) vector(values []string) vector {
	out := vector{}
	for _, value := range values {
		m := csnForm.FindStringSubmatch(value)
		if m != nil && (m[3] != unowned || len(v.masters()) < 2) {
			out[m[3]] = max(out[m[3]], value)
		}
	}
	return out
}

// goal is the last change of each ID that any server had at the first reading:
// what all must have at the last one.
func (v snapshot) goal() vector {
	goal := vector{}
	for _, m := range v.Members {
		if m.First != nil {
			for sid, csn := range v.vector(m.First.CSNs) {
				goal[sid] = max(goal[sid], csn)
			}
		}
	}
	return goal
}

// A gap is what a server does not have of one server ID.
type gap struct {
	sid  string
	have string // empty: nothing at all
	// moved says that it got some of these changes while it was looked at.
	moved bool
	from  []*member // who has more
}

// gaps are what a member lacked of the goal at its last reading, by server ID.
func (v snapshot) gaps(m *member, goal vector) []gap {
	var out []gap
	had, have := v.vector(m.First.CSNs), v.vector(m.Last.CSNs)
	for _, sid := range slices.Sorted(maps.Keys(goal)) {
		if have[sid] < goal[sid] {
			out = append(out, gap{sid, have[sid], had[sid] < have[sid] || m.refreshing(), xslices.Filter(v.Members, func(other *member) bool {
				return other.readable() && v.vector(other.Last.CSNs)[sid] > have[sid]
			})})
		}
	}
	return out
}

// own says that only the server that the ID belongs to has anything of it: the
// changes were made when that server was set up, or were never replicated. If
// its IDs could not be read, the only server that has them is taken to own them.
func (g gap) own() bool {
	if g.have != "" || len(g.from) != 1 {
		return false
	}
	ids := g.from[0].ids()
	return len(ids) == 0 || slices.Contains(ids, g.sid)
}

// ids are the server IDs of a member as CSNs write them. If a value also names a
// server ("1 ldap://srv1:389"), it counts only when that is this one.
func (m *member) ids() []string {
	if m.Config == nil {
		return nil
	}
	var out []string
	for _, value := range m.Config.ServerIDs {
		id, at, named := strings.Cut(strings.TrimSpace(value), " ")
		n, err := strconv.ParseUint(id, 0, 16)
		if err != nil || n > 0xfff || named && !m.same(hostOf(at)) {
			continue
		}
		if sid := fmt.Sprintf("%03x", n); !slices.Contains(out, sid) {
			out = append(out, sid)
		}
	}
	return out
}

// hostOf is the host of an LDAP URL, or of the first in a list.
func hostOf(list string) string {
	first, _, _ := strings.Cut(strings.TrimSpace(list), " ")
	u, err := url.Parse(first)
	if err != nil {
		return ""
	}
	return u.Hostname()
}

// readable says that the member's CSNs were seen.
func (m *member) readable() bool { return m.Last != nil && m.Last.NoCSN == checks.ProbeError{} }

// unfilled says that the server has never finished fetching the entries: who may read
// everything sees no CSN.
func (m *member) unfilled() bool { return m.User == root && m.readable() && len(m.Last.CSNs) == 0 }

// refreshing says that the server compares all its entries with another one's and
// fetches what differs: its CSNs stay as they are until that is done.
func (m *member) refreshing() bool {
	return slices.ContainsFunc(m.Last.Links, func(l link) bool {
		return l.Connected && !l.up() && !slices.Contains(m.First.Links, l) // its last contact moves on
	})
}

func (l link) up() bool { return l.Connected && l.Phase == "Persist" }

// named is the member that an LDAP URL points to.
func (v snapshot) named(url string) *member {
	if i := slices.IndexFunc(v.Members, func(m *member) bool { return m.same(hostOf(url)) }); i >= 0 {
		return v.Members[i]
	}
	return nil
}

// judgeCSN judges whether a server has every change that any other one had when
// it was first read.
func (v view) judgeCSN(m *member, goal vector) checks.Finding {
	if m.works() != cluster.Yes || !m.readable() {
		return v.unseen(csn, m, m.Last.NoCSN)
	}
	have, all := v.vector(m.Last.CSNs), v.gaps(m, goal)
	lost := xslices.Filter(all, func(g gap) bool { return !g.own() })
	hidden := xslices.Filter(v.Members, func(other *member) bool { return !other.readable() })
	switch {
	case len(m.Last.CSNs) == 0 && m.refreshing():
		return csn.Warn(v, m.Name, "%s is still fetching its entries", m.Name).Got("no contextCSN").Want("a contextCSN for each master").
			WithRemedy(checks.RunOn(m.Name, syncreplLog).Repeatable())
	case m.unfilled():
		return csn.Fail(v, m.Name, "%s does not replicate: it has no contextCSN", m.Name).Got("no contextCSN").Want("a contextCSN for each master").
			WithRemedy(whyDown(m))
	case len(m.Last.CSNs) == 0:
		return csn.Unknown(v, m.Name, "%s shows no contextCSN: it does not replicate, or reading it is not allowed", m.Name)
	case len(lost) > 0 && v.awaited(m, lost):
		return csn.Warn(v, m.Name, "%s lacks changes of a server that was restarted, until it connects to it again", m.Name).
			Got("%s", have.listed()).Want("%s", goal.listed()).WithMeasurement(lagBehind, v.behind(have).Seconds()).WithRemedy(afterRetry)
	case len(lost) > 0:
		return v.judgeLag(m, lost, have)
	case len(all) > 0:
		g := all[0]
		return csn.Warn(v, m.Name, "%s has no changes of server ID %s: %s made them when it was set up, or they were never replicated", m.Name, number(g.sid), g.from[0].Name).
			Got("%s", have.listed()).Want("%s", goal.listed()).
			WithRemedy(checks.Run(writeEverywhere))
	case len(hidden) > 0:
		return cluster.CausedByMembers(csn.Unknown(v, m.Name, "%s has every change that was seen; those of %s are unknown", m.Name, names(hidden)), reachable, hidden).
			Got("%s", have.listed())
	case len(goal) == 0:
		return csn.Pass(v, m.Name, "nothing has been written since the masters got their server IDs").Got("%s", checks.Amount(strings.Join(m.Last.CSNs, "\n")))
	}
	return csn.Pass(v, m.Name, "%s has every change that any other server has", m.Name).Got("%s", have.listed()).WithMeasurement(lagBehind, 0)
}

// awaited says that all that a server lacks is at the other end of links that only wait for their next try.
func (v view) awaited(m *member, lost []gap) bool {
	for _, g := range lost {
		if !slices.ContainsFunc(m.Last.Links, func(l link) bool { return v.waits(m, l) && v.owes(l, []gap{g}) }) {
			return false
		}
	}
	return true
}

// judgeLag says what a server lacks, and whether another one lacks something of
// what it has.
func (v view) judgeLag(m *member, lost []gap, have vector) checks.Finding {
	waited := m.Last.At.Sub(m.First.At)
	f := csn.Fail(v, m.Name, "%s lacks changes that others have, even after %s", m.Name, waited.Round(100*time.Millisecond))
	if other := v.divergedFrom(have, lost); other != nil {
		f = csn.Fail(v, m.Name, "%s and %s have diverged: each lacks changes of the other, even after %s", m.Name, other.Name, waited.Round(100*time.Millisecond))
	}
	switch behind := v.behind(have); {
	case waited < settleTime/2: // a moment behind is normal
		return v.unseen(csn, m, failed("it lacks changes that others have, and could not be read again"))
	case slices.ContainsFunc(lost, func(g gap) bool { return !g.moved }):
	case behind <= time.Duration(lagWarn.Value(v.scope)):
		f = csn.Pass(v, m.Name, "%s is receiving changes, %s behind", m.Name, behind.Round(100*time.Millisecond))
	case behind <= time.Duration(lagFail.Value(v.scope)):
		f = csn.Warn(v, m.Name, "%s is receiving changes, but is %s behind", m.Name, behind.Round(100*time.Millisecond))
	default:
		f = csn.Fail(v, m.Name, "%s is receiving changes, but is %s behind", m.Name, behind.Round(100*time.Millisecond))
	}
	f = f.Got("%s", have.listed()).Want("%s", v.goal().listed()).WithMeasurement(lagBehind, v.behind(have).Seconds())
	var lag checks.TextLines
	for _, other := range v.Members {
		if words := v.lag(have, other); words != "" {
			lag = append(lag, checks.Textf("to %s: %s", other.Name, words))
			f = f.CausedBy(reachable.Ref(other.Name))
		}
	}
	if slices.ContainsFunc(m.Last.Links, func(l link) bool { return !l.Connected && v.owes(l, lost) }) {
		f = f.CausedBy(monitor.Ref(m.Name))
	}
	f = f.WithEvidence("lag", "%s", lag).CausedBy(serverID.Ref(m.Name), agreements.Ref(m.Name), space.Ref(m.Name))
	for _, g := range lost {
		f = cluster.CausedByMembers(f, space, g.from) // its log of changes may be full
	}
	if f.Status == checks.Pass {
		return f
	}
	return f.WithRemedy(checks.RunOn(m.Name, syncreplLog).Repeatable())
}

// behind is how long before the last change of another server the last one of
// the same server ID was made that a server has.
func (v view) behind(have vector) time.Duration {
	out := time.Duration(0)
	for _, other := range v.Members {
		if !other.readable() {
			continue
		}
		for sid, theirs := range v.vector(other.Last.CSNs) {
			if mine := have[sid]; mine != "" && theirs > mine {
				out = max(out, timeOf(theirs).Sub(timeOf(mine)))
			}
		}
	}
	return out
}

// owes says whether the other end of a link has something of what was lost.
func (v view) owes(l link, lost []gap) bool {
	return slices.ContainsFunc(lost, func(g gap) bool { return slices.Contains(g.from, v.named(l.Provider)) })
}

// lag is how far a server that has these changes is behind (-) or ahead (+) of
// another one, by server ID, measured by the clocks of the writers; empty if they
// agree, as a server does with itself.
func (v view) lag(mine vector, other *member) checks.Amount {
	if !other.readable() {
		return ""
	}
	theirs := v.vector(other.Last.CSNs)
	both := maps.Clone(theirs)
	maps.Copy(both, mine)
	var words []string
	for _, sid := range slices.Sorted(maps.Keys(both)) {
		a, b := mine[sid], theirs[sid]
		switch by := timeOf(a).Sub(timeOf(b)).Round(time.Millisecond); {
		case a == b:
		case a == "":
			words = append(words, "has nothing of server ID "+number(sid))
		case b == "":
			words = append(words, "is the only one with changes of server ID "+number(sid))
		default:
			words = append(words, fmt.Sprintf("%+.3fs for server ID %s", by.Seconds(), number(sid)))
		}
	}
	return checks.Amount(strings.Join(words, ", "))
}

// divergedFrom is a server that has what another one lost, and lacks what it has.
func (v view) divergedFrom(have vector, lost []gap) *member {
	for _, g := range lost {
		for _, other := range g.from {
			if len(v.gaps(other, have)) > 0 {
				return other
			}
		}
	}
	return nil
}
