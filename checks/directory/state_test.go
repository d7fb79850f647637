package directory

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

// serverWithEntries returns a server with n entries. stored is whether they include the root entry, or nil if that
// is unknown.
func serverWithEntries(node string, n int64, stored *bool, glue ...string) *serverState {
	m := serverWithCSNs(node, csn1, csn2)
	m.Last.Entries, m.StoresRootEntry, m.GlueEntries = &n, stored, glue
	return m
}

// A difference of one entry is a failure, unless it is known to be the root entry that holds only the CSNs.
func TestEntries(t *testing.T) {
	yes, no := true, false

	for name, c := range map[string]struct {
		members []*serverState
		want    string
	}{
		"the same":             {[]*serverState{serverWithEntries("a", 9, &yes), serverWithEntries("b", 9, &yes)}, "pass all 2 servers"},
		"one without the root": {[]*serverState{serverWithEntries("a", 9, &yes), serverWithEntries("b", 8, &no)}, "pass all 2 servers"},
		"one is lost":          {[]*serverState{serverWithEntries("a", 9, &yes), serverWithEntries("b", 8, &yes)}, "fail the servers agree"},
		"behind the root":      {[]*serverState{serverWithEntries("a", 9, &no), serverWithEntries("b", 9, &yes)}, "fail the servers agree"},
		"nobody knows":         {[]*serverState{serverWithEntries("a", 9, nil), serverWithEntries("b", 8, nil)}, "unknown the number of entries on a, b"},
		"equal, perhaps":       {[]*serverState{serverWithEntries("a", 9, &yes), serverWithEntries("b", 9, nil)}, "unknown the number of entries on b"},
		"two are lost":         {[]*serverState{serverWithEntries("a", 10, nil), serverWithEntries("b", 8, nil)}, "fail the servers agree"},
		"a placeholder":        {[]*serverState{serverWithEntries("a", 9, &yes), serverWithEntries("b", 9, &yes, "ou=people,dc=example,dc=com")}, "fail b lacks parent entries"},
	} {
		t.Run(name, func(t *testing.T) {
			v := stateWithInventory(t, c.members...)
			f := v.judgeEntryCounts()
			require.True(t, strings.HasPrefix(string(f.Status)+" "+f.Message.String(), c.want), "%s %s", f.Status, f.Message)
			if f.Status == checks.Fail {
				require.Contains(t, f.Remedy.String(), "ssh -n b ", "what only the poorer one holds is kept")
			}
		})
	}

	busy := serverWithEntries("b", 8, &yes)
	busy.Last.Busy = true
	v := stateWithInventory(t, serverWithEntries("a", 9, &yes), busy)
	require.Equal(t, checks.Skip, v.judgeEntryCounts().Status, "counted while changes arrived")
}

// The probe distinguishes a stored root entry, a synthetic one and placeholder entries.
func TestGlueIsRead(t *testing.T) {
	t.Parallel()
	l := newTestPlatform(t)
	a, b := l.healthyServer(t, 0, nil), l.healthyServer(t, 1, nil)
	a.rootIsSynthetic, a.entries = true, "99"
	l.serve(t, 0, a)
	l.serve(t, 1, b)
	data, findings := l.observeAndJudge(t, generousTimeout)
	require.False(t, *data.Members[0].StoresRootEntry)
	require.True(t, *data.Members[1].StoresRootEntry)
	require.Empty(t, problemStatuses(findings), checkstest.RenderFindings(findings))

	l = newTestPlatform(t)
	b = l.healthyServer(t, 1, nil)
	b.glue = []string{"ou=people,dc=example,dc=com"}
	l.serve(t, 0, l.healthyServer(t, 0, nil))
	l.serve(t, 1, b)
	_, findings = l.observeAndJudge(t, generousTimeout)
	require.Equal(t, map[string]checks.Status{"entries " + directoryTarget: checks.Fail}, problemStatuses(findings), checkstest.RenderFindings(findings))
}

// A lagging server is judged by its lag if it receives the missing changes. It fails if it receives only other
// changes.
func TestLaggingServerIsJudgedByProgress(t *testing.T) {
	at := func(second int, id string) string {
		return time.Date(2026, 11, 22, 0, 0, second, 0, time.UTC).Format("20060102150405.000000Z") + "#000000#" + id + "#000000"
	}
	moving := func(node string, first, last []string) *serverState {
		m := serverWithCSNs(node, last...)
		m.First.CSNs = first
		return m
	}
	ahead := func(by int) *serverState {
		return moving("a", []string{at(100, "001"), at(50, "002")}, []string{at(by, "001"), at(50, "002")})
	}
	for name, c := range map[string]struct {
		ahead, behind *serverState
		want          string
	}{
		"by little":              {ahead(103), moving("b", []string{at(90, "001"), at(50, "002")}, []string{at(98, "001"), at(50, "002")}), "pass b is receiving changes, 5s behind"},
		"by much":                {ahead(103), moving("b", []string{at(30, "001"), at(50, "002")}, []string{at(40, "001"), at(50, "002")}), "warn b is receiving changes, but is 1m3s behind"},
		"by far too much":        {ahead(3600), moving("b", []string{at(30, "001"), at(50, "002")}, []string{at(40, "001"), at(50, "002")}), "fail b is receiving changes, but is 59m20s behind"},
		"standing still":         {ahead(103), moving("b", []string{at(98, "001"), at(50, "002")}, []string{at(98, "001"), at(50, "002")}), "fail b lacks changes that others have, even after 3s"},
		"with others' changes":   {ahead(103), moving("b", []string{at(90, "001"), at(40, "002")}, []string{at(98, "001"), at(40, "002")}), "fail b lacks changes that others have, even after 3s"},
		"what it lacked arrived": {ahead(103), moving("b", []string{at(90, "001"), at(50, "002")}, []string{at(100, "001"), at(50, "002")}), "pass b has every change"},
	} {
		t.Run(name, func(t *testing.T) {
			v := stateWithInventory(t, c.ahead, c.behind)
			f := v.judgeCSN(v.Members[1], v.newestCSNsAtFirstRead())
			require.True(t, strings.HasPrefix(string(f.Status)+" "+f.Message.String(), c.want), "%s %s", f.Status, f.Message)
			if f.Status == checks.Pass {
				require.Empty(t, f.Remedy)
			}
		})
	}
	// A server's CSNs do not advance during a full refresh.
	fetching := moving("b", []string{at(98, "001"), at(50, "002")}, []string{at(98, "001"), at(50, "002")})
	fetching.First.Links = []replicationLink{{Provider: "ldap://a:389/", Connected: true, Phase: "Fallback Refresh", LastContact: "20261122010000Z"}}
	fetching.Last.Links = []replicationLink{{Provider: "ldap://a:389/", Connected: true, Phase: "Fallback Refresh", LastContact: "20261122010003Z"}}
	v := stateWithInventory(t, ahead(103), fetching)
	require.Contains(t, v.judgeCSN(v.Members[1], v.newestCSNsAtFirstRead()).Message.String(), "b is receiving changes, 5s behind")
	fetching.Last.CSNs = nil
	v = stateWithInventory(t, ahead(103), fetching)
	require.Equal(t, checks.Warn, v.judgeCSN(v.Members[1], v.newestCSNsAtFirstRead()).Status, "a new server that is being filled")
	fetching.Last.Links = fetching.First.Links
	v = stateWithInventory(t, ahead(103), fetching)
	require.Equal(t, checks.Fail, v.judgeCSN(v.Members[1], v.newestCSNsAtFirstRead()).Status, "nothing comes over the link")

	once := serverWithCSNs("b", at(98, "001"), at(50, "002"))
	once.Last.At = once.First.At
	v = stateWithInventory(t, ahead(103), once)
	require.Equal(t, checks.Unknown, v.judgeCSN(v.Members[1], v.newestCSNsAtFirstRead()).Status, "it was not read again")
}

// A server that advances with every reading passes, and the probe does not keep reading it.
func TestBulkLoad(t *testing.T) {
	t.Parallel()
	l := newTestPlatform(t)
	ahead, behind := l.healthyServer(t, 0, nil), l.healthyServer(t, 1, nil)
	csnAt := func(n int) string {
		return time.Date(2026, 11, 22, 0, 48, 57, 0, time.UTC).Add(time.Duration(n)*100*time.Millisecond).Format("20060102150405.000000Z") + "#000000#001#000000"
	}
	ahead.csns = func(query int) []string { return []string{csnAt(500 + query), csn2} }
	behind.csns = func(query int) []string { return []string{csnAt(400 + query), csn2} }
	l.serve(t, 0, ahead)
	l.serve(t, 1, behind)
	_, findings := l.observeAndJudge(t, generousTimeout)
	require.Empty(t, problemStatuses(findings), checkstest.RenderFindings(findings))
	require.Contains(t, renderFindingsOf(findings, csnCheck)[1], "is receiving changes")
}

// A read-only master fails directory.writable, and does not count as a spare.
func TestReadOnly(t *testing.T) {
	l := newTestPlatform(t)
	barred := l.healthyServer(t, 1, nil)
	barred.readOnly = "TRUE"
	l.serve(t, 0, l.healthyServer(t, 0, nil))
	l.serve(t, 1, barred)
	_, findings := l.observeAndJudge(t, generousTimeout)
	require.Equal(t, map[string]checks.Status{"writable " + secondMaster: checks.Fail, "tolerance " + directoryTarget: checks.Fail}, problemStatuses(findings), checkstest.RenderFindings(findings))
	require.Contains(t, renderFindingsOf(findings, failureToleranceCheck)[0], "only one master accepts changes")
	require.Contains(t, checkstest.RenderFindings(findings), "dn: olcdatabase={3}mdb,cn=config\n    changetype: modify\n    delete: olcReadOnly")
	require.NotContains(t, checkstest.RenderFindings(findings), "slapmodify")
}

// A server-wide restriction also locks cn=config, so its remedy must edit the configuration offline.
func TestAllowWritesCommands(t *testing.T) {
	for name, c := range map[string]struct {
		barred      []writeRestriction
		want, never string
	}{
		"a database": {[]writeRestriction{{"olcDatabase={3}mdb,cn=config", "olcReadOnly", "TRUE"}}, "ldapmodify -x -ZZ", "systemctl"},
		"all":        {[]writeRestriction{{"cn=config", "olcReadOnly", "TRUE"}}, "slapmodify -n 0", "ldapmodify -x"},
		"frontend":   {[]writeRestriction{{"olcDatabase={-1}frontend,cn=config", "olcRestrict", "write"}}, "slapmodify -n 0", "ldapmodify -x"},
		"a trick":    {[]writeRestriction{{"olcDatabase={3}mdb\nEOF\nreboot\n,cn=config", "olcReadOnly\nx", "TRUE"}}, "systemctl restart", "reboot"},
		"another":    {[]writeRestriction{{"olcDatabase={3}mdb\nEOF\nreboot\n,cn=config", "olcReadOnly", "TRUE"}}, "dn: cn=config", "reboot"},
	} {
		t.Run(name, func(t *testing.T) {
			m := serverWithCSNs("a")
			m.Config = &replicationConfig{WriteRestrictions: c.barred}
			require.Contains(t, stateWithInventory(t, m).allowWritesCommands(m), c.want)
			require.NotContains(t, stateWithInventory(t, m).allowWritesCommands(m), c.never)
		})
	}
}

// A full database is named as the cause of the changes that other servers lack.
func TestFull(t *testing.T) {
	t.Parallel()
	l := newTestPlatform(t)
	full, behind := l.healthyServer(t, 0, nil), l.healthyServer(t, 1, nil)
	full.usedLogPages = "999"
	full.csns = func(int) []string { return []string{"20261122004950.148561Z#000000#001#000000", csn2} }
	l.serve(t, 0, full)
	l.serve(t, 1, behind)
	_, findings := l.observeAndJudge(t, generousTimeout)
	require.Equal(t, checks.Fail, problemStatuses(findings)["space "+firstMaster], checkstest.RenderFindings(findings))
	require.Contains(t, renderFindingsOf(findings, databaseSpaceCheck)[0], "cn=accesslog of "+firstMaster+" is full: changes made there reach no other server")

	for _, f := range findings {
		if f.Check == csnCheck && f.Target == secondMaster {
			require.Contains(t, f.Needs, databaseSpaceCheck.Ref(firstMaster))
		}
	}
}

func TestUsed(t *testing.T) {
	v := stateWithInventory(t, serverWithCSNs("a"))

	for _, c := range []struct {
		d    databaseUsage
		full bool
		used float64
	}{
		{databaseUsage{Max: 64, Used: 63, Free: 28}, true, 98},                    // A real server returned MDB_MAP_FULL with these numbers.
		{databaseUsage{Max: 50, Used: 49, Free: 19}, true, 98},                    // A real server returned result code 80 with these numbers.
		{databaseUsage{Max: 20971520, Used: 20971519, Free: 10000000}, false, 52}, // A purge has freed half of the pages.
		{databaseUsage{Max: 16384, Used: 63, Free: 28}, false, 0},
		{databaseUsage{}, false, 0},
		{databaseUsage{Max: 10, Used: -5, Free: 1 << 62}, true, 0},
	} {
		require.Equal(t, c.full, v.isDatabaseFull(c.d), c.d)
		require.InDelta(t, c.used, c.d.usedPercent(), 1, c.d)
	}
}

// A change that is dated in the future fails, as long as a master still uses its server ID.
func TestFuture(t *testing.T) {
	with := func(node, id string, csns ...string) *serverState {
		m := serverWithCSNs(node, csns...)
		m.Config = &replicationConfig{ServerIDs: []string{id}}
		return m
	}

	const future = "20261122020000.000000Z#000000#002#000000"
	v := stateWithInventory(t, with("a", "1", csn1, future), with("b", "2", csn1, future))
	f := v.judgeFutureCSNs()
	require.Equal(t, checks.Fail, f.Status)
	require.Contains(t, f.Message.String(), "the last change of server ID 2 is dated in the future")
	require.Contains(t, f.Remedy.String(), "# on b\n")
	require.NotContains(t, f.Remedy.String(), "# on a\n")
	require.Contains(t, f.Remedy.String(), "olcServerID: 4\n", "an ID without changes")

	v = stateWithInventory(t, with("a", "1", csn1, future), with("b", "4", csn1, future))
	require.Equal(t, checks.Pass, v.judgeFutureCSNs().Status, "the ID is in use no more")

	v = stateWithInventory(t, serverWithCSNs("a", csn1, future), serverWithCSNs("b", csn1, future))
	require.Equal(t, checks.Fail, v.judgeFutureCSNs().Status, "seen without a login")

	v = stateWithInventory(t, with("a", "1", csn1, csn2), with("b", "2", csn1, csn2))
	require.Equal(t, checks.Pass, v.judgeFutureCSNs().Status)

	v = stateWithInventory(t, serverWithCSNs("a"), serverWithCSNs("b"))
	require.Equal(t, checks.Unknown, v.judgeFutureCSNs().Status, "no change was seen at all")

	v = stateWithInventory(t, serverWithCSNs("a"))
	require.Equal(t, checks.Skip, v.judgeFutureCSNs().Status)

	v = stateWithInventory(t, downServer("a", false), downServer("b", false))
	require.Equal(t, checks.Unknown, v.judgeFutureCSNs().Status)
}

// A server that replicates from no other, or holds no data, does not count as a spare.
func TestUnsyncedServerIsNoSpare(t *testing.T) {
	from := func(m *serverState, hosts ...string) *serverState {
		m.Config = &replicationConfig{MultiMaster: true}
		for _, h := range hosts {
			m.Config.Agreements = append(m.Config.Agreements, syncAgreement{RID: "100", Provider: "ldap://" + h + ":389/"})
		}
		m.Last.CSNs, m.First.CSNs = []string{csn1}, []string{csn1}
		return m
	}

	empty := from(upServer("b", false), "a")
	empty.Last.CSNs = nil

	for name, c := range map[string]struct {
		members []*serverState
		want    string
	}{
		"both":                {[]*serverState{from(upServer("a", false), "b"), from(upServer("b", false), "a")}, "pass 1 of 2 servers can be lost"},
		"a stranger":          {[]*serverState{from(upServer("a", false), "b"), from(upServer("b", false))}, "fail only one directory server is left"},
		"of another platform": {[]*serverState{from(upServer("a", false), "b"), from(upServer("b", false), "old")}, "fail only one directory server is left"},
		"an empty one":        {[]*serverState{from(upServer("a", false), "b"), empty}, "fail only one directory server is left"},
		"the only master":     {[]*serverState{from(upServer("a", false)), from(upServer("b", true), "a")}, "pass 1 of 2 servers can be lost"},
		"a replica of nobody": {[]*serverState{from(upServer("a", false)), from(upServer("b", true))}, "fail only one directory server is left"},
	} {
		t.Run(name, func(t *testing.T) {
			f, clusters := stateWithInventory(t, c.members...).judgeFailureTolerance()
			require.True(t, strings.HasPrefix(string(f.Status)+" "+f.Message.String(), c.want), "%s %s", f.Status, f.Message)
			if f.Status == checks.Fail {
				require.Equal(t, []string{"a"}, clusters[0].Able)
			}
		})
	}
}

// A server's configuration, as read from one node, also counts for the findings of other nodes.
func TestReadOnlySeenByAnother(t *testing.T) {
	barred := serverWithCSNs("b", csn1)
	barred.Config = &replicationConfig{MultiMaster: true, Agreements: []syncAgreement{{Provider: "ldap://a:389/"}}, WriteRestrictions: []writeRestriction{{"cn=config", "olcReadOnly", "TRUE"}}}
	v := stateWithInventory(t, serverWithCSNs("a", csn1), serverWithCSNs("b", csn1))
	v.serversFromAllVantages = []*serverState{barred}
	f, clusters := v.judgeFailureTolerance()
	require.Equal(t, checks.Fail, f.Status, f.Message)
	require.Len(t, clusters, 2)
	require.Equal(t, "directory writes", clusters[1].Service)
	require.Equal(t, []string{"a"}, clusters[1].Able)
}

// A refused write is a failure if the result code applies to every client. Otherwise the check is unknown.
func TestCanaryRefused(t *testing.T) {
	for code, want := range map[int]checks.Status{53: checks.Fail, 80: checks.Fail, 10: checks.Fail, 50: checks.Unknown, 51: checks.Unknown} {
		l, shared := newTestPlatform(t), &entryStore{entries: map[string]bool{}}
		refusing := l.healthyServer(t, 1, shared)
		refusing.writeResultCode = code
		l.serve(t, 0, l.healthyServer(t, 0, shared))
		l.serve(t, 1, refusing)
		findings := l.runCanary(t, generousTimeout)
		require.Equal(t, map[string]checks.Status{"canary " + secondMaster: want}, problemStatuses(findings), checkstest.RenderFindings(findings))
	}
}

// A server that is receiving other changes from the same master is only slow, which is a warning.
func TestCanaryUnderLoad(t *testing.T) {
	t.Parallel()
	checkstest.RetryIfOverloaded(t, maxSchedulingDelay, func(a *checkstest.Attempt) {
		l, here, there := newTestPlatform(t), &entryStore{entries: map[string]bool{}}, &entryStore{entries: map[string]bool{}}
		loading := l.healthyServer(t, 1, there)
		loading.csns = func(query int) []string {
			return []string{fmt.Sprintf("202611220048%02d.148561Z#000000#001#000000", query%60), csn2}
		}
		l.serve(t, 0, l.healthyServer(t, 0, here))
		l.serve(t, 1, loading)
		findings := l.runCanary(t, 5*time.Second)
		require.Equal(a, map[string]checks.Status{"canary " + firstMaster: checks.Warn, "canary " + secondMaster: checks.Fail}, problemStatuses(findings), checkstest.RenderFindings(findings))
	})
}

// The password is registered as a secret before it is sent, so the runner removes it even if a server echoes it.
func TestPasswordIsHidden(t *testing.T) {
	l := newTestPlatform(t)
	first := l.healthyServer(t, 0, nil)
	var hidden []string
	l.host.Learned = func(s string) { hidden = append(hidden, s) }
	first.loginErrorText = func(password string) string {
		require.Contains(t, hidden, password)
		return "no: " + password
	}

	l.serve(t, 0, first)
	l.serve(t, 1, l.healthyServer(t, 1, nil))
	ctx, cancel := context.WithTimeout(t.Context(), generousTimeout)
	defer cancel()
	_, err := observeServers(ctx, l.host, l.target(t))
	require.NoError(t, err)
	require.Equal(t, rootPassword, first.receivedPassword)
}
