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
	"carbonio-check/fixtures/bubble"
)

// serverWithEntries returns a server with n entries. stored is whether they include the root entry, or nil if that
// is unknown.
func serverWithEntries(node string, n int64, stored *bool, glue ...string) *serverState {
	m := serverWithCSNs(node, csn1, csn2)
	m.Last.Entries = &n
	m.StoresRootEntry = stored
	m.GlueEntries = glue
	return m
}

// A difference of one entry is a failure, unless it is known to be the root entry that holds only the CSNs.
func TestEntries(t *testing.T) {
	yes := true
	no := false

	tests := map[string]struct {
		members []*serverState
		want    string
	}{
		"the same": {
			members: []*serverState{serverWithEntries("a", 9, &yes), serverWithEntries("b", 9, &yes)},
			want:    "pass both LDAP servers",
		},
		"one without the root": {
			members: []*serverState{serverWithEntries("a", 9, &yes), serverWithEntries("b", 8, &no)},
			want:    "pass both LDAP servers",
		},
		"one is lost": {
			members: []*serverState{serverWithEntries("a", 9, &yes), serverWithEntries("b", 8, &yes)},
			want:    "fail LDAP has 7 entries on b but 8",
		},
		"behind the root": {
			members: []*serverState{serverWithEntries("a", 9, &no), serverWithEntries("b", 9, &yes)},
			want:    "fail LDAP has 8 entries on b but 9",
		},
		"nobody knows": {
			members: []*serverState{serverWithEntries("a", 9, nil), serverWithEntries("b", 8, nil)},
			want:    "unknown the LDAP entry counts cannot be compared because a and b",
		},
		"equal, perhaps": {
			members: []*serverState{serverWithEntries("a", 9, &yes), serverWithEntries("b", 9, nil)},
			want:    "unknown the LDAP entry counts cannot be compared because b",
		},
		"two are lost": {
			members: []*serverState{serverWithEntries("a", 10, nil), serverWithEntries("b", 8, nil)},
			want:    "fail LDAP has 8 entries on b but 10",
		},
		"a placeholder": {
			members: []*serverState{
				serverWithEntries("a", 9, &yes),
				serverWithEntries("b", 9, &yes, "ou=people,dc=example,dc=com"),
			},
			want: "fail some parent entries are missing on b",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			v := stateWithInventory(t, test.members...)
			f := v.judgeEntryCounts()
			require.True(t, strings.HasPrefix(string(f.Status)+" "+f.Message.String(), test.want), "%s %s", f.Status,
				f.Message)

			if f.Status == checks.Fail {
				require.Contains(t, f.Remedy.String(), "# on b\n"+exportEntriesCommand.String(), "what only the poorer one holds is kept")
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

	env := newTestPlatform(t)
	a := env.healthyServer(t, 0, nil)
	b := env.healthyServer(t, 1, nil)
	a.rootIsSynthetic = true
	a.entries = "99"
	env.serve(0, a)
	env.serve(1, b)

	data, findings := env.observeAndJudge(t, generousTimeout)
	require.False(t, *data.Members[0].StoresRootEntry)
	require.True(t, *data.Members[1].StoresRootEntry)
	require.Empty(t, problemStatuses(findings), checkstest.RenderFindings(findings))

	env = newTestPlatform(t)
	b = env.healthyServer(t, 1, nil)
	b.glue = []string{"ou=people,dc=example,dc=com"}
	env.serve(0, env.healthyServer(t, 0, nil))
	env.serve(1, b)

	_, findings = env.observeAndJudge(t, generousTimeout)
	require.Equal(t, map[string]checks.Status{"entries " + directoryTarget: checks.Fail}, problemStatuses(findings),
		checkstest.RenderFindings(findings))
}

// A lagging server is judged by its lag if it receives the missing changes. It fails if it receives only other
// changes.
func TestLaggingServerIsJudgedByProgress(t *testing.T) {
	csnAt := func(second int, id string) string {
		return time.Date(2026, 11, 22, 0, 0, second, 0, time.UTC).Format("20060102150405.000000Z") + "#000000#" + id +
			"#000000"
	}

	moving := func(node string, first, last []string) *serverState {
		m := serverWithCSNs(node, last...)
		m.First.CSNs = first
		return m
	}

	ahead := func(seconds int) *serverState {
		return moving("a", []string{csnAt(100, "001"), csnAt(50, "002")},
			[]string{csnAt(seconds, "001"), csnAt(50, "002")})
	}

	tests := map[string]struct {
		ahead, behind *serverState
		want          string
	}{
		"by little": {
			ahead: ahead(103),
			behind: moving("b", []string{csnAt(90, "001"), csnAt(50, "002")},
				[]string{csnAt(98, "001"), csnAt(50, "002")}),
			want: "pass LDAP on b is receiving changes, and the newest have yet to arrive",
		},
		"by much": {
			ahead: ahead(103),
			behind: moving("b", []string{csnAt(30, "001"), csnAt(50, "002")},
				[]string{csnAt(40, "001"), csnAt(50, "002")}),
			want: "warn LDAP on b is receiving changes, but is missing some that were made up to 63 seconds after the last that arrived",
		},
		"by far too much": {
			ahead: ahead(3600),
			behind: moving("b", []string{csnAt(30, "001"), csnAt(50, "002")},
				[]string{csnAt(40, "001"), csnAt(50, "002")}),
			want: "fail LDAP on b is receiving changes, but is missing some that were made up to 59 minutes after the last that arrived",
		},
		"standing still": {
			ahead: ahead(103),
			behind: moving("b", []string{csnAt(98, "001"), csnAt(50, "002")},
				[]string{csnAt(98, "001"), csnAt(50, "002")}),
			want: "fail LDAP on b is still missing changes from other servers after 3s",
		},
		"with others' changes": {
			ahead: moving("a", []string{csnAt(100, "001"), csnAt(50, "003")},
				[]string{csnAt(103, "001"), csnAt(50, "003")}),
			behind: moving("b", []string{csnAt(90, "001"), csnAt(40, "003")},
				[]string{csnAt(98, "001"), csnAt(40, "003")}),
			want: "fail LDAP on b is still missing changes from other servers after 3s",
		},
		"what it lacked arrived": {
			ahead: ahead(103),
			behind: moving("b", []string{csnAt(90, "001"), csnAt(50, "002")},
				[]string{csnAt(100, "001"), csnAt(50, "002")}),
			want: "pass b has the latest changes",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			v := stateWithInventory(t, test.ahead, test.behind)
			f := v.judgeCSN(v.Members[1], v.newestCSNsAtFirstRead())
			require.True(t, strings.HasPrefix(string(f.Status)+" "+f.Message.String(), test.want), "%s %s", f.Status,
				f.Message)

			if f.Status == checks.Pass {
				require.Empty(t, f.Remedy)
			}
		})
	}

	// A server's CSNs do not advance during a full refresh.
	fetching := moving("b", []string{csnAt(98, "001"), csnAt(50, "002")}, []string{csnAt(98, "001"), csnAt(50, "002")})
	fetching.First.Links = []replicationLink{
		{Provider: "ldap://a:389/", Connected: true, Phase: "Fallback Refresh", LastContact: "20261122010000Z"},
	}

	fetching.Last.Links = []replicationLink{
		{Provider: "ldap://a:389/", Connected: true, Phase: "Fallback Refresh", LastContact: "20261122010003Z"},
	}

	state := stateWithInventory(t, ahead(103), fetching)
	require.Contains(t, state.judgeCSN(state.Members[1], state.newestCSNsAtFirstRead()).Message.String(),
		"b is receiving changes, and the newest have yet to arrive")

	fetching.Last.CSNs = nil
	state = stateWithInventory(t, ahead(103), fetching)
	require.Equal(t, checks.Warn, state.judgeCSN(state.Members[1], state.newestCSNsAtFirstRead()).Status,
		"a new server that is being filled")

	fetching.Last.Links = fetching.First.Links
	state = stateWithInventory(t, ahead(103), fetching)
	require.Equal(t, checks.Fail, state.judgeCSN(state.Members[1], state.newestCSNsAtFirstRead()).Status,
		"no changes arrive over the replication link")

	once := serverWithCSNs("b", csnAt(98, "001"), csnAt(50, "002"))
	once.Last.At = once.First.At

	state = stateWithInventory(t, ahead(103), once)
	require.Equal(t, checks.Unknown, state.judgeCSN(state.Members[1], state.newestCSNsAtFirstRead()).Status,
		"it was not read again")
}

// A server that advances with every reading passes, and the probe does not keep reading it.
func TestBulkLoad(t *testing.T) {
	t.Parallel()

	env := newTestPlatform(t)
	ahead := env.healthyServer(t, 0, nil)
	behind := env.healthyServer(t, 1, nil)

	csnAt := func(n int) string {
		return time.Date(2026, 11, 22, 0, 48, 57, 0, time.UTC).Add(time.Duration(n)*100*time.Millisecond).
			Format("20060102150405.000000Z") + "#000000#001#000000"
	}

	ahead.csns = func(query int) []string { return []string{csnAt(500 + query), csn2} }
	behind.csns = func(query int) []string { return []string{csnAt(400 + query), csn2} }
	env.serve(0, ahead)
	env.serve(1, behind)

	_, findings := env.observeAndJudge(t, generousTimeout)
	require.Empty(t, problemStatuses(findings), checkstest.RenderFindings(findings))
	require.Contains(t, renderFindingsOf(findings, csnCheck)[1], "is receiving changes")
}

// A read-only master fails directory.writable, and does not count as a spare.
func TestReadOnly(t *testing.T) {
	env := newTestPlatform(t)
	readOnly := env.healthyServer(t, 1, nil)
	readOnly.readOnly = "TRUE"
	env.serve(0, env.healthyServer(t, 0, nil))
	env.serve(1, readOnly)

	_, findings := env.observeAndJudge(t, generousTimeout)
	require.Equal(t, map[string]checks.Status{
		"writable " + secondMaster:     checks.Fail,
		"tolerance " + directoryTarget: checks.Fail,
	}, problemStatuses(findings), checkstest.RenderFindings(findings))
	require.Contains(t, renderFindingsOf(findings, failureToleranceCheck)[0], "only one LDAP master is writable")
	require.Contains(t, checkstest.RenderFindings(findings),
		"dn: olcdatabase={3}mdb,cn=config\n    changetype: modify\n    delete: olcReadOnly")
	require.NotContains(t, checkstest.RenderFindings(findings), "slapmodify")
}

// A server-wide restriction also locks cn=config, so its remedy must edit the configuration offline.
func TestAllowWritesCommands(t *testing.T) {
	tests := map[string]struct {
		restrictions []writeRestriction
		want, never  string
	}{
		"a database": {
			restrictions: []writeRestriction{{"olcDatabase={3}mdb,cn=config", "olcReadOnly", "TRUE"}},
			want:         "ldapmodify -x -H ldapi://%2Frun%2Fcarbonio%2Frun%2Fldapi",
			never:        "systemctl",
		},
		"all": {
			restrictions: []writeRestriction{{"cn=config", "olcReadOnly", "TRUE"}},
			want:         "slapmodify -n 0",
			never:        "ldapmodify -x",
		},
		"frontend": {
			restrictions: []writeRestriction{{"olcDatabase={-1}frontend,cn=config", "olcRestrict", "write"}},
			want:         "slapmodify -n 0",
			never:        "ldapmodify -x",
		},
		"a trick": {
			restrictions: []writeRestriction{{"olcDatabase={3}mdb\nEOF\nreboot\n,cn=config", "olcReadOnly\nx", "TRUE"}},
			want:         "systemctl restart",
			never:        "reboot",
		},
		"another": {
			restrictions: []writeRestriction{{"olcDatabase={3}mdb\nEOF\nreboot\n,cn=config", "olcReadOnly", "TRUE"}},
			want:         "dn: cn=config",
			never:        "reboot",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			m := serverWithCSNs("a")
			m.Config = &replicationConfig{WriteRestrictions: test.restrictions}
			require.Contains(t, stateWithInventory(t, m).allowWritesRemedy(m).String(), test.want)
			require.NotContains(t, stateWithInventory(t, m).allowWritesRemedy(m).String(), test.never)
		})
	}
}

// A full database is named as the cause of the changes that other servers lack.
func TestFull(t *testing.T) {
	t.Parallel()

	bubble.Run(t, func(t *testing.T) {
		env := newTestPlatform(t)
		full := env.healthyServer(t, 0, nil)
		behind := env.healthyServer(t, 1, nil)
		full.usedLogPages = "999"
		full.csns = func(int) []string { return []string{"20261122004950.148561Z#000000#001#000000", csn2} }
		env.serve(0, full)
		env.serve(1, behind)

		_, findings := env.observeAndJudge(t, generousTimeout)
		require.Equal(t, checks.Fail, problemStatuses(findings)["space "+firstMaster], checkstest.RenderFindings(findings))
		require.Contains(t, renderFindingsOf(findings, databaseSpaceCheck)[0],
			"cn=accesslog on "+firstMaster+" is full, so changes made there are not reaching the other servers")

		for _, finding := range findings {
			if finding.Check == csnCheck && finding.Target == secondMaster {
				require.Contains(t, finding.Needs, databaseSpaceCheck.Ref(firstMaster))
			}
		}
	})
}

func TestUsed(t *testing.T) {
	state := stateWithInventory(t, serverWithCSNs("a"))

	tests := []struct {
		d    databaseUsage
		full bool
		used float64
	}{
		// A real server returned MDB_MAP_FULL with these numbers.
		{d: databaseUsage{Max: 64, Used: 63, Free: 28}, full: true, used: 98},
		// A real server returned result code 80 with these numbers.
		{d: databaseUsage{Max: 50, Used: 49, Free: 19}, full: true, used: 98},
		// A purge has freed half of the pages.
		{d: databaseUsage{Max: 20971520, Used: 20971519, Free: 10000000}, full: false, used: 52},
		{d: databaseUsage{Max: 16384, Used: 63, Free: 28}, full: false, used: 0},
		{d: databaseUsage{}, full: false, used: 0},
		{d: databaseUsage{Max: 10, Used: -5, Free: 1 << 62}, full: true, used: 0},
	}

	for _, test := range tests {
		require.Equal(t, test.full, state.isDatabaseFull(test.d), test.d)
		require.InDelta(t, test.used, test.d.usedPercent(), 1, test.d)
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
	state := stateWithInventory(t, with("a", "1", csn1, future), with("b", "2", csn1, future))

	finding := state.judgeFutureCSNs()
	require.Equal(t, checks.Fail, finding.Status)
	require.Contains(t, finding.Message.String(), "the latest LDAP change from server ID 2 is dated in the future")
	require.Contains(t, finding.Remedy.String(), "# on b\n")
	require.NotContains(t, finding.Remedy.String(), "# on a\n")
	require.Contains(t, finding.Remedy.String(), "olcServerID: 4\n", "an ID without changes")

	state = stateWithInventory(t, with("a", "1", csn1, future), with("b", "4", csn1, future))
	require.Equal(t, checks.Pass, state.judgeFutureCSNs().Status, "the server ID is no longer in use")

	state = stateWithInventory(t, serverWithCSNs("a", csn1, future), serverWithCSNs("b", csn1, future))
	require.Equal(t, checks.Fail, state.judgeFutureCSNs().Status, "this is observed without a login")

	state = stateWithInventory(t, with("a", "1", csn1, csn2), with("b", "2", csn1, csn2))
	require.Equal(t, checks.Pass, state.judgeFutureCSNs().Status)

	state = stateWithInventory(t, serverWithCSNs("a"), serverWithCSNs("b"))
	require.Equal(t, checks.Unknown, state.judgeFutureCSNs().Status, "no change was seen at all")

	state = stateWithInventory(t, serverWithCSNs("a"))
	require.Equal(t, checks.Skip, state.judgeFutureCSNs().Status)

	state = stateWithInventory(t, downServer("a", false), downServer("b", false))
	require.Equal(t, checks.Unknown, state.judgeFutureCSNs().Status)
}

// A server that replicates from no other, or holds no data, does not count as a spare.
func TestUnsyncedServerIsNoSpare(t *testing.T) {
	from := func(member *serverState, hosts ...string) *serverState {
		member.Config = &replicationConfig{MultiMaster: true}
		for _, h := range hosts {
			member.Config.Agreements = append(member.Config.Agreements,
				syncAgreement{RID: "100", Provider: "ldap://" + h + ":389/"})
			member.Last.Links = append(member.Last.Links,
				replicationLink{Provider: "ldap://" + h + ":389/", Connected: true, Phase: "Persist"})
		}

		member.Last.CSNs = []string{csn1}
		member.First.CSNs = []string{csn1}
		return member
	}

	empty := from(upServer("b", false), "a")
	empty.Last.CSNs = nil

	tests := map[string]struct {
		members []*serverState
		want    string
	}{
		"both": {
			members: []*serverState{from(upServer("a", false), "b"), from(upServer("b", false), "a")},
			want:    "pass LDAP can lose 1 of its 2 servers",
		},
		"a stranger": {
			members: []*serverState{from(upServer("a", false), "b"), from(upServer("b", false))},
			want:    "fail only one LDAP server is usable",
		},
		"of another platform": {
			members: []*serverState{from(upServer("a", false), "b"), from(upServer("b", false), "old")},
			want:    "fail only one LDAP server is usable",
		},
		"an empty one": {
			members: []*serverState{from(upServer("a", false), "b"), empty},
			want:    "fail only one LDAP server is usable",
		},
		"the only master": {
			members: []*serverState{from(upServer("a", false)), from(upServer("b", true), "a")},
			want:    "pass 2 of 2 LDAP servers respond, but LDAP becomes read-only if its only master fails",
		},
		"a replica of nobody": {
			members: []*serverState{from(upServer("a", false)), from(upServer("b", true))},
			want:    "fail only one LDAP server is usable",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			f, clusters := stateWithInventory(t, test.members...).judgeFailureTolerance()
			require.True(t, strings.HasPrefix(string(f.Status)+" "+f.Message.String(), test.want), "%s %s", f.Status,
				f.Message)
			if f.Status == checks.Fail {
				require.Equal(t, []string{"a"}, clusters[0].Able)
			}
		})
	}
}

// A server's configuration, as read from one node, also counts for the findings of other nodes.
func TestReadOnlySeenByAnother(t *testing.T) {
	readOnly := serverWithCSNs("b", csn1)
	readOnly.Config = &replicationConfig{
		MultiMaster:       true,
		Agreements:        []syncAgreement{{Provider: "ldap://a:389/"}},
		WriteRestrictions: []writeRestriction{{"cn=config", "olcReadOnly", "TRUE"}},
	}

	v := stateWithInventory(t, serverWithCSNs("a", csn1), serverWithCSNs("b", csn1))
	v.serversFromAllVantages = []*serverState{readOnly}

	f, clusters := v.judgeFailureTolerance()
	require.Equal(t, checks.Fail, f.Status, f.Message)
	require.Len(t, clusters, 2)
	require.Equal(t, "directory writes", clusters[1].Service)
	require.Equal(t, []string{"a"}, clusters[1].Able)
}

// A refused write is a failure if the result code applies to every client. Otherwise the check is unknown.
func TestCanaryRefused(t *testing.T) {
	tests := map[int]checks.Status{
		53: checks.Fail,
		80: checks.Fail,
		10: checks.Fail,
		50: checks.Unknown,
		51: checks.Unknown,
	}

	for code, want := range tests {
		env := newTestPlatform(t)
		shared := &entryStore{entries: map[string]bool{}}
		refusing := env.healthyServer(t, 1, shared)
		refusing.writeResultCode = code
		env.serve(0, env.healthyServer(t, 0, shared))
		env.serve(1, refusing)

		findings := env.runCanary(t, generousTimeout)
		require.Equal(t, map[string]checks.Status{"canary " + secondMaster: want}, problemStatuses(findings),
			checkstest.RenderFindings(findings))
	}
}

// A server that is receiving other changes from the same master is only slow, which is a warning.
func TestCanaryUnderLoad(t *testing.T) {
	t.Parallel()

	bubble.Run(t, func(t *testing.T) {
		env := newTestPlatform(t)
		here := &entryStore{entries: map[string]bool{}}
		there := &entryStore{entries: map[string]bool{}}
		loading := env.healthyServer(t, 1, there)

		loading.csns = func(query int) []string {
			return []string{fmt.Sprintf("202611220048%02d.148561Z#000000#001#000000", query%60), csn2}
		}

		env.serve(0, env.healthyServer(t, 0, here))
		env.serve(1, loading)

		findings := env.runCanary(t, 5*time.Second)
		require.Equal(t,
			map[string]checks.Status{"canary " + firstMaster: checks.Warn, "canary " + secondMaster: checks.Fail},
			problemStatuses(findings), checkstest.RenderFindings(findings))
	})
}

// The password is registered as a secret before it is sent, so the runner removes it even if a server echoes it.
func TestPasswordIsHidden(t *testing.T) {
	env := newTestPlatform(t)
	first := env.healthyServer(t, 0, nil)
	var hidden []string
	env.host.Learned = func(s string) { hidden = append(hidden, s) }

	first.loginErrorText = func(password string) string {
		require.Contains(t, hidden, password)
		return "no: " + password
	}

	env.serve(0, first)
	env.serve(1, env.healthyServer(t, 1, nil))
	ctx, cancel := context.WithTimeout(t.Context(), generousTimeout)
	defer cancel()

	_, err := observeServers(ctx, env.host, env.target(t))
	require.NoError(t, err)
	require.Equal(t, rootPassword, first.receivedPassword)
}
