package directory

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

func (v view) judgeAgreements(m *member) checks.Finding {
	switch {
	case v.alone(m):
		return v.single(agreements, m, "master: it replicates from no other")
	case m.Config == nil:
		return v.unseen(agreements, m, m.NoConfig)
	}
	others := v.othersThan(m)
	var seen checks.TextLines
	var foreign []string
	for _, a := range m.Config.Agreements {
		seen = append(seen, checks.Textf("rid %s from %s", a.RID, a.Provider))
		if !slices.Contains(others, v.named(a.Provider)) {
			foreign = append(foreign, a.Provider)
		}
	}
	return v.judgeConfig(m, others, foreign).Got("%s", seen)
}

// judgeConfig judges the agreements of a server with the other masters, and with
// those that are none.
func (v view) judgeConfig(m *member, others []*member, foreign []string) checks.Finding {
	sources := xslices.Filter(others, func(other *member) bool { return v.replicates(m, other) })
	missing := xslices.Filter(others, func(other *member) bool { return !v.replicates(m, other) })
	twice := m.Config.duplicate()
	switch {
	case m.Replica && len(sources) == 0 && len(foreign) > 0 && !v.inventory:
		return unlisted(agreements, v, m.Name)
	case m.Replica && len(sources) == 0:
		return agreements.Fail(v, m.Name, "%s replicates from no master", m.Name).Want("an agreement with a master").
			WithRemedy(checks.RunOn(m.Name, "su - zextras -c /opt/zextras/libexec/zmldapenablereplica"))
	case !m.Replica && len(missing) > 0:
		return agreements.Fail(v, m.Name, "%s does not replicate from %s", m.Name, names(missing)).Want("an agreement with each other master").
			WithRemedy(checks.RunOn(m.Name, m.Config.agreeWith(missing)))
	case twice != "":
		return agreements.Fail(v, m.Name, "%s has two agreements with rid %s", m.Name, twice).Want("a different rid for each").
			WithRemedy(checks.RunOn(m.Name, mmrtoolFor(twice, "-u -o %s -r "+strconv.Itoa(m.Config.freeRIDs(1)[0]))))
	case !m.Replica && !m.Config.Multi:
		return agreements.Fail(v, m.Name, "%s accepts no changes: it replicates, but olcMirrorMode is not set", m.Name).Want("olcMirrorMode: TRUE").
			WithRemedy(checks.RunOn(m.Name, "ldapmodify -x -ZZ -H ldap://"+m.Name+" -D cn=config -W <<EOF\ndn: olcDatabase={3}mdb,cn=config\nchangetype: modify\nreplace: olcMirrorMode\nolcMirrorMode: TRUE\nEOF"))
	case len(foreign) > 0 && !v.inventory: // which may be masters all the same
		return unlisted(agreements, v, m.Name)
	case len(foreign) > 0:
		commands := "su - zextras -c '" + mmrtool + "'"
		for _, a := range m.Config.Agreements {
			if slices.Contains(foreign, a.Provider) {
				commands += "\n" + mmrtoolFor(a.RID, "-d -o %s")
			}
		}
		verdict := agreements.Warn
		if slices.ContainsFunc(m.Last.Links, func(l link) bool { return !l.Connected && v.named(l.Provider) == nil }) {
			verdict = agreements.Fail // it is why that link is down
		}
		return verdict(v, m.Name, "%s replicates from servers that are not other masters of this platform: %s", m.Name, strings.Join(foreign, ", ")).
			WithRemedy(checks.RunOn(m.Name, commands))
	}
	return agreements.Pass(v, m.Name, "%s replicates from %s", m.Name, names(sources))
}

// alone says that a server is the only master.
func (v view) alone(m *member) bool { return !m.Replica && len(v.masters()) == 1 }

// othersThan are the masters that a server may replicate from.
func (v snapshot) othersThan(m *member) []*member {
	return xslices.Filter(v.masters(), func(other *member) bool { return other != m })
}

// replicates says whether a server has an agreement with another one.
func (v view) replicates(m, other *member) bool {
	return slices.ContainsFunc(m.Config.Agreements, func(a agreement) bool { return v.named(a.Provider) == other })
}

// duplicate is a rid that is used twice, if any is.
func (c config) duplicate() string {
	for i, a := range c.Agreements {
		if slices.ContainsFunc(c.Agreements[:i], func(b agreement) bool { return a.RID == b.RID }) {
			return a.RID
		}
	}
	return ""
}

// freeRIDs are as many rids that are not used yet, from 100 as zmldapenable-mmr
// counts.
func (c config) freeRIDs(n int) (out []int) {
	for rid := 100; len(out) < n; rid++ {
		if !slices.ContainsFunc(c.Agreements, func(a agreement) bool { return a.RID == strconv.Itoa(rid) }) {
			out = append(out, rid)
		}
	}
	return out
}

// agreeWith makes the commands for agreements with other masters.
func (c config) agreeWith(masters []*member) string {
	var lines []string
	for i, rid := range c.freeRIDs(len(masters)) {
		lines = append(lines, fmt.Sprintf("su - zextras -c '/opt/zextras/libexec/zmldapenable-mmr -r %d -m ldap://%s:389/'", rid, masters[i].Name))
	}
	return strings.Join(lines, "\n")
}

// mmrtoolFor makes the command that changes an agreement; its rid is a server's
// word, so anything but a number is only asked for.
func mmrtoolFor(rid, options string) string {
	if _, err := strconv.ParseUint(rid, 10, 16); err != nil {
		return "su - zextras -c '" + mmrtool + "'"
	}
	return "su - zextras -c '" + strings.Replace(mmrtool, "-q", fmt.Sprintf(options, rid), 1) + "'"
}

func (v view) judgeMonitor(m *member) checks.Finding {
	switch {
	case len(v.Members) == 1 && v.inventory:
		return v.single(monitor, m, "directory server: nothing is replicated")
	case v.alone(m) && v.inventory:
		return v.single(monitor, m, "master: it replicates from no other")
	case m.works() != cluster.Yes:
		return v.unseen(monitor, m)
	case m.Last.NoMonitor != checks.ProbeError{} || m.User == "":
		return v.unseen(monitor, m, m.NoLogin, m.Last.NoMonitor)
	case len(m.Last.Links) == 0 && v.alone(m):
		return unlisted(monitor, v, m.Name)
	case len(m.Last.Links) == 0 && m.Config != nil && len(m.Config.Agreements) == 0:
		return monitor.Fail(v, m.Name, "%s has no replication link", m.Name).CausedBy(agreements.Ref(m.Name))
	case len(m.Last.Links) == 0:
		return v.unseen(monitor, m, failed("cn=monitor lists no link"))
	}
	var seen checks.TextLines
	for _, l := range m.Last.Links {
		seen = append(seen, l.text())
	}
	return v.judgeLinks(m).Got("%s", seen)
}

// judgeLinks names the providers whose links are worst off.
func (v view) judgeLinks(m *member) checks.Finding {
	var down, fresh, busy, back []string
	var needs []checks.FindingRef
	gaps := v.gaps(m, v.goal())
	for _, l := range m.Last.Links {
		switch provider := v.named(l.Provider); {
		case l.up():
		case l.Connected:
			busy = append(busy, l.Provider)
		case len(m.Last.CSNs) > 0 && slices.ContainsFunc(gaps, func(g gap) bool { return g.own() && g.from[0] == provider }):
			fresh = append(fresh, provider.Name)
		case v.waits(m, l):
			back = append(back, provider.Name)
		default:
			down = append(down, l.Provider)
			needs = append(needs, breaks(m, provider)...)
		}
	}
	switch {
	case len(down) > 0:
		return monitor.Fail(v, m.Name, "%s is not connected to %s", m.Name, strings.Join(down, ", ")).Want("connected, Persist").
			WithRemedy(whyDown(m)).CausedBy(needs...).CausedBy(space.Ref(m.Name))
	case len(fresh) > 0:
		// slapd refuses to begin where the consumer has a state of its own and the
		// provider none (LDAP result 53): a change on the provider gives it one.
		return monitor.Warn(v, m.Name, "%s does not replicate from %s yet: each has only changes of its own, from when it was set up", m.Name, strings.Join(fresh, ", ")).
			Want("connected, Persist").WithRemedy(checks.Run(writeEverywhere))
	case len(busy) > 0:
		return monitor.Warn(v, m.Name, "%s is still fetching data from %s", m.Name, strings.Join(busy, ", ")).Want("connected, Persist")
	case len(back) > 0:
		return monitor.Warn(v, m.Name, "%s has not tried to connect to %s since that server was restarted", m.Name, strings.Join(back, ", ")).
			Want("connected, Persist").WithRemedy(afterRetry)
	}
	return monitor.Pass(v, m.Name, "%s is connected to every server it replicates from", m.Name)
}

const (
	ldapTime = "20060102150405Z"
	// retryTime is the minute of Carbonio's agreements (ldapenable-mmr.pl), and a little more.
	retryTime = 70 * time.Second
)

var afterRetry = checks.Advise("check again in a minute: the server connects by itself")

// waits says that a link is down only because its provider was restarted, and is tried again soon.
// That the next try is ahead does not tell: so it always is with a wrong password.
func (v view) waits(m *member, l link) bool {
	provider := v.named(l.Provider)
	if l.Connected || provider == nil {
		return false
	}
	started, noStart := time.Parse(ldapTime, provider.Started)
	tried, noTry := time.Parse(ldapTime, l.LastConnect)
	next, noNext := time.Parse(ldapTime, l.NextConnect)
	return cmp.Or(noStart, noTry, noNext) == nil && !tried.After(started) && next.Sub(m.Last.At).Abs() < retryTime
}

// breaks is what explains that the link of a server to a provider is down; nil is a provider
// that is no server of the platform.
func breaks(m, provider *member) []checks.FindingRef {
	if provider == nil {
		return []checks.FindingRef{agreements.Ref(m.Name)}
	}
	needs := []checks.FindingRef{reachable.Ref(provider.Name), space.Ref(provider.Name)} // with a full log of changes it hangs up
	// One without a CSN has nothing to offer either.
	for _, end := range xslices.Filter([]*member{m, provider}, (*member).unfilled) {
		needs = append(needs, csn.Ref(end.Name))
	}
	return needs
}

const writeEverywhere = "carbonio-check directory --canary   # writes on each master and checks that it arrives everywhere"

// text is "ldap://srv2:389/ connected, Persist, last contact 2026-11-22 00:48:58".
func (l link) text() checks.Text {
	state := checks.Textf("not connected, next try %s", dateOf(l.NextConnect))
	if l.Connected {
		state = checks.Textf("connected")
	}
	return checks.Textf("%s %s, %s, last contact %s", l.Provider, state, l.Phase, dateOf(l.LastContact))
}

// dateOf is an LDAP time as people write it. For slapd, year 1 means never.
func dateOf(stamp string) checks.Amount {
	t, err := time.Parse(ldapTime, stamp)
	if err != nil || t.Year() <= 1 {
		return "never"
	}
	return checks.Amount(t.Format(time.DateTime))
}

func judgeCanary(scope checks.Scope, s checks.ProbeResult[ask, []write]) []checks.Finding {
	writes, _ := s.Data()
	if len(writes) == 0 {
		return []checks.Finding{canary.UnknownFromProbe(s, all)}
	}
	var out []checks.Finding
	for _, w := range writes {
		f := w.judge(s)
		if f.Status == checks.Skip && scope.Topology.Inventory == nil {
			f = unlisted(canary, s, w.Node)
		}
		out = append(out, f)
	}
	return out
}

func (a arrival) arrived() cluster.Tristate {
	if a.Unasked != (checks.ProbeError{}) {
		return cluster.Unknown
	}
	return cluster.FromBool(a.After > 0)
}

func (w write) judge(s checks.ProbeResult[ask, []write]) checks.Finding {
	count := cluster.Poll(w.Arrivals, arrival.arrived)
	var times checks.TextLines
	slowest := time.Duration(0)
	for _, a := range count.Yes {
		times = append(times, checks.Textf("%s after %s", a.Name, a.After.Round(100*time.Microsecond)))
		slowest = max(slowest, a.After)
	}
	var f checks.Finding
	switch {
	case w.Left != checks.ProbeError{}:
		return canary.Fail(s, w.Node, "the entry written on %s could not be removed", w.Node).Got("%s", w.Left).WithEvidence("entry", "%s", checks.Amount(w.DN)).
			WithRemedy(checks.Run(fmt.Sprintf("ldapdelete -x -ZZ -H ldap://%s:389 -D cn=config -W '%s'", w.Node, w.DN)))
	case s.ProbeError() != checks.ProbeError{}:
		return canary.UnknownFromProbe(s, w.Node)
	case slices.Contains([]uint16{codeReferral, codeUnwilling, codeOther}, w.Refused):
		return canary.Fail(s, w.Node, "%s refuses changes", w.Node).Got("%s", w.Error).Want("the change is accepted").
			CausedBy(writable.Ref(w.Node), space.Ref(w.Node), agreements.Ref(w.Node))
	case w.Error != checks.ProbeError{}:
		return canary.Unknown(s, w.Node, "nothing was written on %s: %s", w.Node, w.Error)
	case len(w.Arrivals) == 0:
		return canary.Skip(s, w.Node, "there is no other server to replicate to")
	case len(count.No) > 0 && !slices.ContainsFunc(count.No, func(a arrival) bool { return !a.Moved }):
		f = canary.Warn(s, w.Node, "%s had not received what was written on %s after %s, but was receiving changes", names(count.No), w.Node, w.Waited.Round(100*time.Millisecond))
		f = cluster.CausedByMembers(f, csn, count.No).WithRemedy(checks.Run("carbonio-check directory --canary   # again, once less is being written"))
	case len(count.No) > 0:
		f = canary.Fail(s, w.Node, "what was written on %s did not arrive on %s within %s", w.Node, names(count.No), w.Waited.Round(100*time.Millisecond))
		f = cluster.CausedByMembers(cluster.CausedByMembers(f, agreements, count.No), monitor, count.No).WithRemedy(cluster.RunOnEach(count.No, syncreplLog).Repeatable())
	case len(count.Unseen) > 0:
		a := count.Unseen[0]
		f = canary.Unknown(s, w.Node, "could not check whether the change made on %s arrived on %s: %s", w.Node, a.Name, a.Unasked)
		f = cluster.CausedByMembers(f, reachable, count.Unseen)
	default:
		f = canary.Pass(s, w.Node, "what is written on %s arrives everywhere within %s", w.Node, slowest.Round(100*time.Microsecond))
	}
	if len(times) > 0 {
		f = f.Got("%s", times)
	}
	return f
}
