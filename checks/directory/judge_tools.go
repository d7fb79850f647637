package directory

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
)

type report = checks.ProbeResult[checks.NoParams, outputs]

func judgeTools(scope checks.Scope, r report) []checks.Finding {
	said, got := r.Data()
	v := snapshot{Members: membersOf(serversOf(scope.Topology))}
	switch {
	case !got:
		return []checks.Finding{tools.UnknownFromProbe(r, "zmreplchk")}
	case len(v.Members) < 2 && scope.Topology.Inventory == nil:
		return []checks.Finding{unlisted(tools, r, "zmreplchk")}
	case len(v.Members) < 2:
		return []checks.Finding{tools.Skip(r, "zmreplchk", "the platform has only one directory server: nothing is replicated")}
	case len(v.masters()) < 2:
		return []checks.Finding{v.judgeReplchk(r, said.Replchk, said.Before)}
	}
	return []checks.Finding{v.judgeReplchk(r, said.Replchk, said.Before), v.judgeMMRTool(r, said.MMRTool)}
}

func (v snapshot) judgeReplchk(r report, o output[[]status], before []status) checks.Finding {
	const target = "zmreplchk"
	switch {
	case o.Unseen != checks.ProbeError{}:
		return tools.Unknown(r, target, "zmreplchk did not run: %s", o.Unseen)
	case o.Failed != "":
		return tools.Fail(r, target, "zmreplchk could not query the servers").Got("%s", o.Failed)
	}
	var evidence checks.TextLines
	for _, s := range o.Said {
		evidence = append(evidence, checks.Textf("%s: %s Code: %s Status: %s", s.Role, s.URL, strconv.Itoa(s.Code), s.text()))
	}
	for _, m := range v.Members {
		// If ldap_master_url names one master, it prints no master at all.
		at := slices.IndexFunc(o.Said, func(s status) bool { return m.same(hostOf(s.URL)) })
		if at < 0 && len(v.masters()) > 1 && !m.Replica {
			return tools.Fail(r, target, "zmreplchk does not know the master %s", m.Name).Got("%s", evidence).Want("every master in ldap_master_url")
		}
		if at >= 0 && o.Said[at].idle() {
			return tools.Fail(r, target, "zmreplchk reports that %s is not a replicating master", m.Name).Got("%s", evidence).
				Want("a ServerID and CSNs").CausedBy(serverID.Ref(m.Name))
		}
	}
	same := v.agree(o.Said)
	bad := xslices.Filter(o.Said, func(s status) bool { return s.Code != inSync && (s.Code != outOfSync || !same && !s.moved(before)) })
	moving := xslices.Filter(o.Said, func(s status) bool { return s.Code == outOfSync && s.moved(before) })
	switch {
	case len(o.Said) == 0:
		return tools.Unknown(r, target, "the output of zmreplchk is in an unknown format")
	case len(bad) == 0 && len(moving) > 0 && !same:
		return tools.Pass(r, target, "zmreplchk reports %s behind, and receiving changes", hostOf(moving[0].URL)).Got("%s", evidence)
	case len(bad) == 0:
		return tools.Pass(r, target, "zmreplchk reports every server in sync").Got("%s", evidence)
	}
	f := tools.Fail(r, target, "zmreplchk reports %s: %s", hostOf(bad[0].URL), bad[0].text()).Got("%s", evidence).Want("Code: 0 Status: In Sync")
	for _, s := range bad {
		if m := v.named(s.URL); m != nil {
			f = f.CausedBy(reachable.Ref(m.Name), csn.Ref(m.Name))
		}
	}
	return f
}

// text is the status in its own words; how far behind a server is differs each time.
func (s status) text() checks.Text {
	if s.Code == outOfSync {
		return checks.Textf("%s", checks.Amount(s.Status))
	}
	return checks.Textf("%s", s.Status)
}

// idle says that the server is a master that replicates nothing, for which
// zmreplchk prints "CSNs Retrieved" and 0.
func (s status) idle() bool {
	return s.Role == "Master" && s.Code == inSync && (len(s.CSNs) == 0 || strings.Trim(s.ServerID, "0") == "")
}

// moved says that the server got changes since it was reported before: how far it
// may be behind is for directory.csn.
func (s status) moved(before []status) bool {
	i := slices.IndexFunc(before, func(b status) bool { return b.URL == s.URL })
	return i >= 0 && len(s.CSNs) > 0 && !slices.Equal(slices.Sorted(slices.Values(before[i].CSNs)), slices.Sorted(slices.Values(s.CSNs)))
}

// agree says that the CSNs that zmreplchk printed are the same after all: it
// compares them one by one, although they come in no particular order.
func (v snapshot) agree(all []status) bool {
	return len(all) > 0 && len(all[0].CSNs) > 0 && !slices.ContainsFunc(all, func(s status) bool {
		return !maps.Equal(v.vector(s.CSNs), v.vector(all[0].CSNs))
	})
}

func (v snapshot) judgeMMRTool(r report, o output[mmr]) checks.Finding {
	const target = "zmldapmmrtool"
	switch {
	case o.Unseen != checks.ProbeError{}:
		return tools.Unknown(r, target, "zmldapmmrtool did not run: %s", o.Unseen)
	case o.Failed != "":
		return tools.Fail(r, target, "zmldapmmrtool could not read the configuration").Got("%s", o.Failed)
	case o.Said.Error != "":
		return tools.Fail(r, target, "zmldapmmrtool reports no multi-master configuration on this node").Got("%s", o.Said.Error).
			Want("Master Server ID, and an agreement with each other master").CausedBy(serverID.Ref(r.Vantage), agreements.Ref(r.Vantage))
	case o.Said.ServerID == "":
		return tools.Unknown(r, target, "the output of zmldapmmrtool is in an unknown format")
	}
	missing := xslices.Filter(v.masters(), func(m *member) bool { return !m.same(r.Vantage) })
	var lines checks.TextLines
	for _, a := range o.Said.Agreements {
		lines = append(lines, checks.Textf("rid: %s URI: %s TLS: %s", a.RID, a.Provider, a.TLS))
		missing = xslices.Filter(missing, func(m *member) bool { return !m.same(hostOf(a.Provider)) })
	}
	if len(missing) > 0 {
		return tools.Fail(r, target, "zmldapmmrtool reports no agreement with %s", names(missing)).
			Got("%s", lines).Want("an agreement with each other master").CausedBy(agreements.Ref(r.Vantage))
	}
	return tools.Pass(r, target, "zmldapmmrtool reports server ID %s and an agreement with each other master", o.Said.ServerID).Got("%s", lines)
}
