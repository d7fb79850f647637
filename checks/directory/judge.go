package directory

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/xslices"
)

func judge(scope checks.Scope, seen checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var out []checks.Finding
	var clusters []checks.Cluster
	var views []view
	var everywhere []*member
	for s := range servers.Results(seen) {
		v := viewOf(scope, s)
		views, everywhere = append(views, v), append(everywhere, v.Members...)
	}
	for _, v := range views {
		v.everywhere = everywhere
		f, c := v.judge()
		out, clusters = append(out, f...), append(clusters, c...)
	}
	for s := range trials.Results(seen) {
		out = append(out, judgePasswords(s))
	}
	for s := range programs.Results(seen) {
		out = append(out, judgeTools(scope, s)...)
	}
	for s := range canaries.Results(seen) {
		out = append(out, judgeCanary(scope, s)...)
	}
	return out, clusters
}

var unread = failed("nothing was read")

// A view is what one vantage saw of all servers.
type view struct {
	checks.ProbeResult[ask, snapshot]
	snapshot
	// inventory says whether there is one. Without it the members are those that
	// happen to be known, as a rule one: they are not the whole directory.
	inventory bool
	// everywhere are the servers as each vantage sees them, this one too.
	everywhere []*member
	scope      checks.Scope
}

func unlisted(c *checks.Check, b checks.Basis, target string) checks.Finding {
	return cluster.UnknownWithoutInventory(c, b, target, "a directory server")
}

// single is the finding where a server is the only one, or the only master, as far
// as is known.
func (v view) single(c *checks.Check, m *member, words string) checks.Finding {
	if !v.inventory {
		return unlisted(c, v, m.Name)
	}
	return c.Skip(v, m.Name, "the platform has only one %s", words)
}

// viewOf makes a view of a sight. If the look saw nothing, it saw none of the
// servers of the platform.
func viewOf(scope checks.Scope, s checks.ProbeResult[ask, snapshot]) view {
	seen, _ := s.Data()
	seen.Members = slices.DeleteFunc(seen.Members, func(m *member) bool { return m == nil })
	if len(seen.Members) == 0 {
		seen.Members = membersOf(serversOf(scope.Topology))
		for _, m := range seen.Members {
			m.LDAP.Unseen = cmp.Or(s.ProbeError(), checks.ProbeError{Code: checks.CodeDefect, Words: "the observation lists no server"})
		}
	}
	for _, m := range seen.Members {
		if state := m.LDAP.Contact.State; state == "" || state == peer.Open && m.First == nil {
			m.LDAP.Unseen = cmp.Or(m.LDAP.Unseen, unread)
		}
		m.First, m.Last = cmp.Or(m.First, m.Last), cmp.Or(m.Last, m.First, &reading{NoCSN: unread})
	}
	return view{ProbeResult: s, snapshot: seen, inventory: scope.Topology.Inventory != nil, scope: scope}
}

func (v view) judge() (out []checks.Finding, clusters []checks.Cluster) {
	if len(v.Members) == 0 {
		return nil, nil
	}
	for _, m := range v.Members {
		out = append(out, v.judgeReachable(m))
	}
	f, clusters := v.judgeTolerance()
	out = append(out, f, v.judgeClock())
	for _, m := range v.Members {
		out = append(out, v.judgeSpace(m), v.judgeWritable(m))
	}
	if m := v.Members[0]; len(v.Members) == 1 {
		for _, c := range []*checks.Check{serverID, agreements, csn, entries} {
			out = append(out, v.single(c, m, "directory server: nothing is replicated"))
		}
		return append(out, v.judgeMonitor(m)), clusters // its links show what it replicates from
	}
	goal := v.goal()
	for _, m := range v.Members {
		out = append(out, v.judgeServerID(m), v.judgeAgreements(m), v.judgeCSN(m, goal), v.judgeMonitor(m))
	}
	return append(out, v.judgeEntries()), clusters
}

// works says whether the server responded to a request, in whatever way.
func (m *member) works() cluster.Tristate {
	if m.LDAP.Unseen != (checks.ProbeError{}) {
		return cluster.Unknown
	}
	return cluster.FromBool(m.LDAP.Contact.State == peer.Open)
}

func (v view) judgeReachable(m *member) checks.Finding {
	c := m.LDAP.Contact
	switch {
	case m.works() == cluster.Unknown:
		return v.unseen(reachable, m)
	case c.State == peer.ConnectionBroken:
		return reachable.Fail(v, m.Name, "%s does not speak LDAP correctly on port 389", m.Name).Got("%s", c.Words)
	case c.State != peer.Open:
		return reachable.Fail(v, m.Name, "%s %s", m.Name, c).Got("%s", cmp.Or(m.NoTLS, string(c.State))).Want("LDAP on 389/tcp").
			CausedBy(checks.PingRef(m.Name), checks.PortRef(m.Name, ldapPort, "tcp")).WithRemedy(v.revive(m))
	case m.NoTLS != "":
		return reachable.Fail(v, m.Name, "%s refuses StartTLS on port 389", m.Name).Got("%s", m.NoTLS).Want("StartTLS, which replication requires")
	}
	return v.judgeCertificate(m)
}

func (v view) judgeCertificate(m *member) checks.Finding {
	for _, c := range []*peer.Certificate{m.LDAP.Certificate, m.LDAPS.Certificate} {
		fault := m.fault(c, v.At)
		if fault == "" || v.Authorities == 0 && (fault == peer.UntrustedCA || fault == peer.NoCertificate) {
			continue
		}
		f := reachable.Warn(v, m.Name, "other servers may reject the certificate of %s", m.Name)
		if fault == peer.Expired || fault == peer.NotYetValid {
			f = reachable.Fail(v, m.Name, "the certificate of %s is not valid now: replication over TLS stops at the next connection", m.Name).
				WithRemedy(checks.RunOn(m.Name, "su - zextras -c 'zmcertmgr createcrt self -new -days 1825 && zmcertmgr deploycrt self'   # or deploy the renewed commercial certificate"))
		}
		if fault == peer.NameMismatch {
			f = f.WithEvidence("names", "%s", cmp.Or(strings.Join(c.Names, ", "), c.Common))
		}
		return f.Got("%s", c.DescribeFault(v.At, m.Name)).WithEvidence("subject", "%s", c.Subject).WithEvidence("issuer", "%s", c.Issuer)
	}
	f := reachable.Pass(v, m.Name, "%s responds on port 389 and offers StartTLS", m.Name)
	if m.LDAP.Certificate != nil {
		f = f.WithEvidence("certificate", "valid until %s", checks.Amount(m.LDAP.Certificate.Until.Format(time.DateOnly)))
	}
	const unused = "%s; Carbonio does not use it" // unless ldap_url says so
	switch tls := m.LDAPS; {
	case tls.Unseen != checks.ProbeError{}:
		return f.WithEvidence("636", unused, tls.Unseen)
	case tls.Contact.State == peer.HungUp || tls.Contact.State == peer.ConnectionBroken:
		return reachable.Warn(v, m.Name, "%s listens on port 636 but does not speak TLS there", m.Name).Got("%s", tls.Contact)
	case tls.Certificate == nil:
		return f.WithEvidence("636", unused, tls.Contact)
	}
	return f.WithEvidence("636", "TLS")
}

// unseen is the finding on a server that did not show what a check needs.
func (v view) unseen(c *checks.Check, m *member, reasons ...checks.ProbeError) checks.Finding {
	if m.LDAP.Unseen.Code == checks.CodeNoAddress {
		return c.UnknownAddress(v, m.Name, m.Name)
	}
	return c.CouldNotCheck(v, m.Name, "%s", m.reason(reasons...))
}

func (m *member) reason(reasons ...checks.ProbeError) checks.ProbeError {
	return cmp.Or(m.closed(), cmp.Or(reasons...), unread)
}

func (v view) judgeServerID(m *member) checks.Finding {
	switch {
	case m.Replica:
		return serverID.Skip(v, m.Name, "%s is a replica, which needs no server ID", m.Name)
	case v.alone(m):
		return v.single(serverID, m, "master, which needs no server ID")
	case m.Config == nil:
		return v.unseen(serverID, m, m.NoConfig)
	}
	ids := m.ids()
	if len(ids) != 1 || ids[0] == unowned {
		return serverID.Fail(v, m.Name, "%s has no valid server ID", m.Name).
			Got("%s", strings.Join(m.Config.ServerIDs, ", ")).Want("one olcServerID, 1 or higher, that no other master has").WithRemedy(v.separate(m), cluster.NodeNames(v.Members)...)
	}
	same := cluster.Poll(v.othersThan(m), func(other *member) cluster.Tristate {
		if other.Config == nil {
			return cluster.Unknown
		}
		return cluster.FromBool(slices.Contains(other.ids(), ids[0]))
	})
	switch same.None() {
	case cluster.No:
		later := m // the first that has the ID keeps it
		if slices.Index(v.Members, m) < slices.Index(v.Members, same.Yes[0]) {
			later = same.Yes[0]
		}
		f := serverID.Fail(v, m.Name, "%s and %s have the same server ID: each loses changes of the other", m.Name, same.Yes[0].Name).
			Got("%s", number(ids[0])).Want("a different server ID for each").WithRemedy(v.separate(later), cluster.NodeNames(v.Members)...)
		if later != m { // one mistake, and one remedy
			f = f.CausedBy(serverID.Ref(later.Name))
		}
		return f
	case cluster.Unknown:
		return cluster.CausedByMembers(serverID.Unknown(v, m.Name, "%s has server ID %s; that of %s is unknown", m.Name, number(ids[0]), names(same.Unseen)), reachable, same.Unseen)
	}
	return serverID.Pass(v, m.Name, "%s has server ID %s, and no other master has it", m.Name, number(ids[0]))
}

// separate gives a master an ID of its own, and every server what it has missed: no count shows
// that where each missed as much. It also restarts them, without which their links keep the old ID.
func (v view) separate(m *member) checks.Remedy {
	working := cluster.Poll(v.Members, (*member).works).Yes
	return export(working).Then(v.renumber(m), v.merge(working, working))
}

// renumber makes the commands that give a master an ID that no other one has or
// is given, as far as their IDs are known, and that nobody made changes with.
func (v view) renumber(m *member) checks.Remedy {
	id, used := slices.Index(v.Members, m)+1, slices.Collect(maps.Keys(v.goal()))
	for _, o := range v.Members {
		used = append(used, v.known(o).ids()...)
	}
	for slices.Contains(used, fmt.Sprintf("%03x", id)) {
		id += len(v.Members)
	}
	remedy := checks.RunOn(m.Name, fmt.Sprintf("ldapmodify -x -ZZ -H ldap://%s -D cn=config -W <<EOF\ndn: cn=config\nchangetype: modify\nreplace: olcServerID\nolcServerID: %d\nEOF", m.Name, id))
	if hidden := xslices.Filter(v.masters(), func(o *member) bool { return o.Config == nil }); len(hidden) > 0 {
		return checks.Advise(fmt.Sprintf("make sure first that %s does not have ID %d", names(hidden), id)).Then(remedy)
	}
	return remedy
}

func names[M cluster.Member](members []M) string {
	return strings.Join(cluster.NodeNames(members), ", ")
}

func (v view) judgeEntries() checks.Finding {
	count := cluster.Poll(v.Members, func(m *member) cluster.Tristate {
		if m.works() == cluster.Yes && m.readable() && m.Last.Entries != nil {
			return cluster.Yes
		}
		return cluster.Unknown
	})
	var seen checks.TextLines
	var unsure, glued []*member
	for _, m := range count.Yes {
		if !maps.Equal(v.vector(m.Last.CSNs), v.vector(count.Yes[0].Last.CSNs)) || m.Last.Busy {
			return entries.Skip(v, all, "the servers differ in their last changes, or are receiving some, so their numbers of entries may differ too")
		}
		n, sure := m.count()
		if !sure {
			unsure = append(unsure, m)
		}
		if len(m.Glue) > 0 {
			glued = append(glued, m)
		}
		seen = append(seen, checks.Textf("%d on %s", n, m.Name))
	}
	richest, fewer := richest(count.Yes)
	f := entries.Pass(v, all, "all %d servers hold the same number of entries", len(v.Members))
	switch {
	case len(glued) > 0:
		f = entries.Fail(v, all, "%s lacks parent entries: it has only placeholders for them", names(glued)).
			Want("the entries themselves").WithEvidence("placeholders", "%s", strings.Join(glued[0].Glue, "\n")).WithRemedy(v.complete(glued), cluster.NodeNames(v.Members)...)
	case slices.ContainsFunc(fewer, func(m *member) bool { return richest.holds()-m.holds() > int64(min(1, len(unsure))) }):
		f = entries.Fail(v, all, "the servers agree on their last changes but hold different numbers of entries").Want("the same number of entries").
			WithRemedy(v.complete(fewer), cluster.NodeNames(v.Members)...)
	case len(unsure) > 0:
		f = entries.Unknown(v, all, "the number of entries on %s may include one that holds only the last changes: the numbers cannot be compared", names(unsure))
	case len(count.Unseen) > 0:
		m := count.Unseen[0]
		f = entries.Unknown(v, all, "the entries of %s could not be counted: %s", m.Name, m.reason(m.NoLogin, m.Last.NoMonitor, m.Last.NoCSN))
	}
	if len(seen) > 0 {
		f = f.Got("%s", seen).WithMeasurement(mostEntries, float64(richest.holds()))
	}
	for _, m := range v.Members {
		f = f.CausedBy(reachable.Ref(m.Name), serverID.Ref(m.Name))
	}
	return f
}

// judgeTolerance judges whether another server can be lost. One server is enough
// to read, one master to write.
func (v view) judgeTolerance() (checks.Finding, []checks.Cluster) {
	readers, writers := cluster.Poll(v.Members, v.serves), cluster.Poll(v.masters(), v.accepts)
	clusters := []checks.Cluster{v.cluster("directory", v.Members, readers)}
	if len(v.masters()) < len(v.Members) || len(writers.Yes) != len(readers.Yes) {
		clusters = append(clusters, v.cluster("directory writes", v.masters(), writers))
	}
	if !v.inventory {
		clusters = nil // of a part nothing is concluded
	}
	switch {
	case len(v.Members) == 1 && !v.inventory:
		return unlisted(tolerance, v, all), nil
	case len(v.Members) == 1:
		return tolerance.Skip(v, all, "there is only one directory server: none can be lost"), clusters
	}
	respond := cluster.Poll(v.Members, (*member).works)
	saw := checks.TextLines{checks.Textf("%d of %d servers respond, %d of %d masters", len(respond.Yes), len(v.Members), len(cluster.Poll(v.masters(), (*member).works).Yes), len(v.masters()))}
	var fix checks.Remedy
	for _, m := range respond.No {
		saw, fix = append(saw, checks.Textf("%s %s", m.Name, m.LDAP.Contact)), fix.Then(v.revive(m))
	}
	for _, m := range respond.Yes {
		if why, is := v.unfit(m); is {
			saw, fix = append(saw, why.Message), fix.Then(why.Remedy)
		}
	}
	if n := len(readers.Unseen); n > 0 {
		saw = append(saw, checks.Textf("%d could not be checked", n))
	}
	f := v.judgeSpare(readers, writers).Got("%s", checks.JoinTexts(saw, "; "))
	if f.Status == checks.Fail {
		f = f.WithRemedy(fix, cluster.NodeNames(v.Members)...)
	}
	f = cluster.CausedByMembers(cluster.CausedByMembers(f, reachable, v.Members), space, v.Members)
	for _, c := range []*checks.Check{writable, agreements, csn} {
		f = cluster.CausedByMembers(f, c, writers.No)
	}
	return cluster.CausedByMembers(f, csn, readers.No), clusters
}

func (v view) cluster(service string, members []*member, count cluster.PollResult[*member]) checks.Cluster {
	return checks.Cluster{
		Check: tolerance, Vantage: v.Vantage, Service: service, Needs: 1,
		Members: cluster.NodeNames(members), Able: cluster.NodeNames(count.Yes), Unseen: cluster.NodeNames(count.Unseen),
	}
}

// judgeSpare judges what is left to read from and to write to. Two that work are
// enough without an inventory as well; of fewer it is unknown who else there is.
func (v view) judgeSpare(readers, writers cluster.PollResult[*member]) checks.Finding {
	masters := len(v.masters())
	blind := slices.ContainsFunc(writers.Yes, func(m *member) bool { return v.known(m).Config == nil })
	two, other := readers.AtLeast(2), writers.AtLeast(min(2, masters))
	switch spare := len(readers.Yes) - 1; {
	case !v.inventory && (two == cluster.No || writers.AtLeast(2) == cluster.No):
		return unlisted(tolerance, v, all)
	case readers.None() == cluster.Yes:
		return v.stops(tolerance.Fail(v, all, "no directory server responds"), func(*member) bool { return true })
	case writers.AtLeast(1) == cluster.No:
		return v.stops(tolerance.Fail(v, all, "no master accepts changes: the directory can only be read"), (*member).master)
	case two == cluster.No:
		return tolerance.Fail(v, all, "only one directory server is left: losing it stops everything")
	case other == cluster.No:
		return tolerance.Fail(v, all, "only one master accepts changes: without it the directory can only be read")
	case two == cluster.Unknown || other == cluster.Unknown:
		return tolerance.Unknown(v, all, "not every server could be checked: %s", names(readers.Unseen))
	case masters == 1:
		return tolerance.Pass(v, all, "%d of %d servers can be lost; without the only master the directory can only be read", spare, len(v.Members))
	case blind:
		return tolerance.Pass(v, all, "%d of %d servers can be lost; a login is needed to check that each master accepts changes", spare, len(v.Members))
	default:
		return tolerance.Pass(v, all, "%d of %d servers can be lost; changes need one of %d masters", spare, len(v.Members), len(writers.Yes))
	}
}

// stops marks a finding that none of some servers responds here, unless another
// vantage sees one of them at work.
func (v view) stops(f checks.Finding, of func(*member) bool) checks.Finding {
	if slices.ContainsFunc(v.everywhere, func(m *member) bool { return of(m) && !v.useless(m) && m.works() == cluster.Yes }) {
		return f
	}
	return f.AsOutage()
}
