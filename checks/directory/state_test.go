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

// counted is a server that holds so many entries, one of them stored for the CSNs.
func counted(node string, n int64, stored *bool, glue ...string) *member {
	m := member3(node, csn1, csn2)
	m.Last.Entries, m.Root, m.Glue = &n, stored, glue
	return m
}

// One entry less is one account less, unless it is known to be the entry that
// only holds the CSNs.
func TestEntries(t *testing.T) {
	yes, no := true, false
	for name, c := range map[string]struct {
		members []*member
		want    string
	}{
		"the same":             {[]*member{counted("a", 9, &yes), counted("b", 9, &yes)}, "pass all 2 servers"},
		"one without the root": {[]*member{counted("a", 9, &yes), counted("b", 8, &no)}, "pass all 2 servers"},
		"one is lost":          {[]*member{counted("a", 9, &yes), counted("b", 8, &yes)}, "fail the servers agree"},
		"behind the root":      {[]*member{counted("a", 9, &no), counted("b", 9, &yes)}, "fail the servers agree"},
		"nobody knows":         {[]*member{counted("a", 9, nil), counted("b", 8, nil)}, "unknown the number of entries on a, b"},
		"equal, perhaps":       {[]*member{counted("a", 9, &yes), counted("b", 9, nil)}, "unknown the number of entries on b"},
		"two are lost":         {[]*member{counted("a", 10, nil), counted("b", 8, nil)}, "fail the servers agree"},
		"a placeholder":        {[]*member{counted("a", 9, &yes), counted("b", 9, &yes, "ou=people,dc=example,dc=com")}, "fail b lacks parent entries"},
	} {
		t.Run(name, func(t *testing.T) {
			v := seeing(t, c.members...)
			f := v.judgeEntries()
			require.True(t, strings.HasPrefix(string(f.Status)+" "+f.Message.String(), c.want), "%s %s", f.Status, f.Message)
			if f.Status == checks.Fail {
				require.Contains(t, f.Remedy.String(), "ssh -n b ", "what only the poorer one holds is kept")
			}
		})
	}
	busy := counted("b", 8, &yes)
	busy.Last.Busy = true
	v := seeing(t, counted("a", 9, &yes), busy)
	require.Equal(t, checks.Skip, v.judgeEntries().Status, "counted while changes arrived")
}

// What a server shows of its glue is told apart on the wire.
func TestGlueIsRead(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	a, b := l.well(t, 0, nil), l.well(t, 1, nil)
	a.unstored, a.entries = true, "99"
	l.serve(t, 0, a)
	l.serve(t, 1, b)
	seen, findings := l.look(t, plenty)
	require.False(t, *seen.Members[0].Root)
	require.True(t, *seen.Members[1].Root)
	require.Empty(t, statuses(findings), checkstest.RenderFindings(findings))

	l = newLab(t)
	b = l.well(t, 1, nil)
	b.glue = []string{"ou=people,dc=example,dc=com"}
	l.serve(t, 0, l.well(t, 0, nil))
	l.serve(t, 1, b)
	_, findings = l.look(t, plenty)
	require.Equal(t, map[string]checks.Status{"entries " + all: checks.Fail}, statuses(findings), checkstest.RenderFindings(findings))
}

// A server that is behind and receiving changes is in motion; one that receives
// none of those it lacks is not, whatever else moves.
func TestBehindInMotion(t *testing.T) {
	at := func(second int, id string) string {
		return time.Date(2026, 11, 22, 0, 0, second, 0, time.UTC).Format("20060102150405.000000Z") + "#000000#" + id + "#000000"
	}
	moving := func(node string, first, last []string) *member {
		m := member3(node, last...)
		m.First.CSNs = first
		return m
	}
	ahead := func(by int) *member {
		return moving("a", []string{at(100, "001"), at(50, "002")}, []string{at(by, "001"), at(50, "002")})
	}
	for name, c := range map[string]struct {
		ahead, behind *member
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
			v := seeing(t, c.ahead, c.behind)
			f := v.judgeCSN(v.Members[1], v.goal())
			require.True(t, strings.HasPrefix(string(f.Status)+" "+f.Message.String(), c.want), "%s %s", f.Status, f.Message)
			if f.Status == checks.Pass {
				require.Empty(t, f.Remedy)
			}
		})
	}
	// While it compares everything with another server its changes stand still.
	fetching := moving("b", []string{at(98, "001"), at(50, "002")}, []string{at(98, "001"), at(50, "002")})
	fetching.First.Links = []link{{Provider: "ldap://a:389/", Connected: true, Phase: "Fallback Refresh", LastContact: "20261122010000Z"}}
	fetching.Last.Links = []link{{Provider: "ldap://a:389/", Connected: true, Phase: "Fallback Refresh", LastContact: "20261122010003Z"}}
	v := seeing(t, ahead(103), fetching)
	require.Contains(t, v.judgeCSN(v.Members[1], v.goal()).Message.String(), "b is receiving changes, 5s behind")
	fetching.Last.CSNs = nil
	v = seeing(t, ahead(103), fetching)
	require.Equal(t, checks.Warn, v.judgeCSN(v.Members[1], v.goal()).Status, "a new server that is being filled")
	fetching.Last.Links = fetching.First.Links
	v = seeing(t, ahead(103), fetching)
	require.Equal(t, checks.Fail, v.judgeCSN(v.Members[1], v.goal()).Status, "nothing comes over the link")

	once := member3("b", at(98, "001"), at(50, "002"))
	once.Last.At = once.First.At
	v = seeing(t, ahead(103), once)
	require.Equal(t, checks.Unknown, v.judgeCSN(v.Members[1], v.goal()).Status, "it was not read again")
}

// On the wire: what moves on with each reading is not read again for ever, and
// is no failure.
func TestBulkLoad(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	ahead, behind := l.well(t, 0, nil), l.well(t, 1, nil)
	csnAt := func(n int) string {
		return time.Date(2026, 11, 22, 0, 48, 57, 0, time.UTC).Add(time.Duration(n)*100*time.Millisecond).Format("20060102150405.000000Z") + "#000000#001#000000"
	}
	ahead.csns = func(asked int) []string { return []string{csnAt(500 + asked), csn2} }
	behind.csns = func(asked int) []string { return []string{csnAt(400 + asked), csn2} }
	l.serve(t, 0, ahead)
	l.serve(t, 1, behind)
	_, findings := l.look(t, plenty)
	require.Empty(t, statuses(findings), checkstest.RenderFindings(findings))
	require.Contains(t, find(findings, csn)[1], "is receiving changes")
}

// A master that is set to read-only is counted out, and is a failure of its own.
func TestReadOnly(t *testing.T) {
	l := newLab(t)
	barred := l.well(t, 1, nil)
	barred.barred = "TRUE"
	l.serve(t, 0, l.well(t, 0, nil))
	l.serve(t, 1, barred)
	_, findings := l.look(t, plenty)
	require.Equal(t, map[string]checks.Status{"writable " + two: checks.Fail, "tolerance " + all: checks.Fail}, statuses(findings), checkstest.RenderFindings(findings))
	require.Contains(t, find(findings, tolerance)[0], "only one master accepts changes")
	require.Contains(t, checkstest.RenderFindings(findings), "dn: olcdatabase={3}mdb,cn=config\n    changetype: modify\n    delete: olcReadOnly")
	require.NotContains(t, checkstest.RenderFindings(findings), "slapmodify")
}

// Where the setting is for the whole server it locks cn=config too.
func TestUnbar(t *testing.T) {
	for name, c := range map[string]struct {
		barred      []barrier
		want, never string
	}{
		"a database": {[]barrier{{"olcDatabase={3}mdb,cn=config", "olcReadOnly", "TRUE"}}, "ldapmodify -x -ZZ", "systemctl"},
		"all":        {[]barrier{{"cn=config", "olcReadOnly", "TRUE"}}, "slapmodify -n 0", "ldapmodify -x"},
		"frontend":   {[]barrier{{"olcDatabase={-1}frontend,cn=config", "olcRestrict", "write"}}, "slapmodify -n 0", "ldapmodify -x"},
		"a trick":    {[]barrier{{"olcDatabase={3}mdb\nEOF\nreboot\n,cn=config", "olcReadOnly\nx", "TRUE"}}, "systemctl restart", "reboot"},
		"another":    {[]barrier{{"olcDatabase={3}mdb\nEOF\nreboot\n,cn=config", "olcReadOnly", "TRUE"}}, "dn: cn=config", "reboot"},
	} {
		t.Run(name, func(t *testing.T) {
			m := member3("a")
			m.Config = &config{Barred: c.barred}
			require.Contains(t, seeing(t, m).unbar(m), c.want)
			require.NotContains(t, seeing(t, m).unbar(m), c.never)
		})
	}
}

// A full database is the cause of what its victims show.
func TestFull(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	full, behind := l.well(t, 0, nil), l.well(t, 1, nil)
	full.used = "999"
	full.csns = func(int) []string { return []string{"20261122004950.148561Z#000000#001#000000", csn2} }
	l.serve(t, 0, full)
	l.serve(t, 1, behind)
	_, findings := l.look(t, plenty)
	require.Equal(t, checks.Fail, statuses(findings)["space "+one], checkstest.RenderFindings(findings))
	require.Contains(t, find(findings, space)[0], "cn=accesslog of "+one+" is full: changes made there reach no other server")
	for _, f := range findings {
		if f.Check == csn && f.Target == two {
			require.Contains(t, f.Needs, space.Ref(one))
		}
	}
}

func TestUsed(t *testing.T) {
	v := seeing(t, member3("a"))
	for _, c := range []struct {
		d    database
		full bool
		used float64
	}{
		{database{Max: 64, Used: 63, Free: 28}, true, 98},                    // as measured: MDB_MAP_FULL
		{database{Max: 50, Used: 49, Free: 19}, true, 98},                    // as measured: result 80
		{database{Max: 20971520, Used: 20971519, Free: 10000000}, false, 52}, // purged, and free again
		{database{Max: 16384, Used: 63, Free: 28}, false, 0},
		{database{}, false, 0},
		{database{Max: 10, Used: -5, Free: 1 << 62}, true, 0},
	} {
		require.Equal(t, c.full, v.full(c.d), c.d)
		require.InDelta(t, c.used, c.d.used(), 1, c.d)
	}
}

// After a change that is dated in the future the next ones are lost.
func TestFuture(t *testing.T) {
	with := func(node, id string, csns ...string) *member {
		m := member3(node, csns...)
		m.Config = &config{ServerIDs: []string{id}}
		return m
	}
	const future = "20261122020000.000000Z#000000#002#000000"
	v := seeing(t, with("a", "1", csn1, future), with("b", "2", csn1, future))
	f := v.judgeClock()
	require.Equal(t, checks.Fail, f.Status)
	require.Contains(t, f.Message.String(), "the last change of server ID 2 is dated in the future")
	require.Contains(t, f.Remedy.String(), "# on b\n")
	require.NotContains(t, f.Remedy.String(), "# on a\n")
	require.Contains(t, f.Remedy.String(), "olcServerID: 4\n", "an ID without changes")
	v = seeing(t, with("a", "1", csn1, future), with("b", "4", csn1, future))
	require.Equal(t, checks.Pass, v.judgeClock().Status, "the ID is in use no more")
	v = seeing(t, member3("a", csn1, future), member3("b", csn1, future))
	require.Equal(t, checks.Fail, v.judgeClock().Status, "seen without a login")
	v = seeing(t, with("a", "1", csn1, csn2), with("b", "2", csn1, csn2))
	require.Equal(t, checks.Pass, v.judgeClock().Status)
	v = seeing(t, member3("a"), member3("b"))
	require.Equal(t, checks.Unknown, v.judgeClock().Status, "no change was seen at all")
	v = seeing(t, member3("a"))
	require.Equal(t, checks.Skip, v.judgeClock().Status)
	v = seeing(t, down("a", false), down("b", false))
	require.Equal(t, checks.Unknown, v.judgeClock().Status)
}

// A server that nothing arrives on is no spare, nor is one that holds nothing.
func TestUseless(t *testing.T) {
	from := func(m *member, hosts ...string) *member {
		m.Config = &config{Multi: true}
		for _, h := range hosts {
			m.Config.Agreements = append(m.Config.Agreements, agreement{RID: "100", Provider: "ldap://" + h + ":389/"})
		}
		m.Last.CSNs, m.First.CSNs = []string{csn1}, []string{csn1}
		return m
	}
	empty := from(up("b", false), "a")
	empty.Last.CSNs = nil
	for name, c := range map[string]struct {
		members []*member
		want    string
	}{
		"both":                {[]*member{from(up("a", false), "b"), from(up("b", false), "a")}, "pass 1 of 2 servers can be lost"},
		"a stranger":          {[]*member{from(up("a", false), "b"), from(up("b", false))}, "fail only one directory server is left"},
		"of another platform": {[]*member{from(up("a", false), "b"), from(up("b", false), "old")}, "fail only one directory server is left"},
		"an empty one":        {[]*member{from(up("a", false), "b"), empty}, "fail only one directory server is left"},
		"the only master":     {[]*member{from(up("a", false)), from(up("b", true), "a")}, "pass 1 of 2 servers can be lost"},
		"a replica of nobody": {[]*member{from(up("a", false)), from(up("b", true))}, "fail only one directory server is left"},
	} {
		t.Run(name, func(t *testing.T) {
			f, clusters := seeing(t, c.members...).judgeTolerance()
			require.True(t, strings.HasPrefix(string(f.Status)+" "+f.Message.String(), c.want), "%s %s", f.Status, f.Message)
			if f.Status == checks.Fail {
				require.Equal(t, []string{"a"}, clusters[0].Able)
			}
		})
	}
}

// What one vantage could read of a server counts for the others as well.
func TestReadOnlySeenByAnother(t *testing.T) {
	barred := member3("b", csn1)
	barred.Config = &config{Multi: true, Agreements: []agreement{{Provider: "ldap://a:389/"}}, Barred: []barrier{{"cn=config", "olcReadOnly", "TRUE"}}}
	v := seeing(t, member3("a", csn1), member3("b", csn1))
	v.everywhere = []*member{barred}
	f, clusters := v.judgeTolerance()
	require.Equal(t, checks.Fail, f.Status, f.Message)
	require.Len(t, clusters, 2)
	require.Equal(t, "directory writes", clusters[1].Service)
	require.Equal(t, []string{"a"}, clusters[1].Able)
}

// A refusal is the server's word: a failure where nobody could write there, else
// unknown.
func TestCanaryRefused(t *testing.T) {
	for code, want := range map[int]checks.Status{53: checks.Fail, 80: checks.Fail, 10: checks.Fail, 50: checks.Unknown, 51: checks.Unknown} {
		l, shared := newLab(t), &shelf{entries: map[string]bool{}}
		refusing := l.well(t, 1, shared)
		refusing.refuses = code
		l.serve(t, 0, l.well(t, 0, shared))
		l.serve(t, 1, refusing)
		findings := l.write(t, plenty)
		require.Equal(t, map[string]checks.Status{"canary " + two: want}, statuses(findings), checkstest.RenderFindings(findings))
	}
}

// What is receiving other changes of the same master has not lost this one.
func TestCanaryUnderLoad(t *testing.T) {
	t.Parallel()
	checkstest.RetryIfOverloaded(t, hurry, func(a *checkstest.Attempt) {
		l, here, there := newLab(t), &shelf{entries: map[string]bool{}}, &shelf{entries: map[string]bool{}}
		loading := l.well(t, 1, there)
		loading.csns = func(asked int) []string {
			return []string{fmt.Sprintf("202611220048%02d.148561Z#000000#001#000000", asked%60), csn2}
		}
		l.serve(t, 0, l.well(t, 0, here))
		l.serve(t, 1, loading)
		findings := l.write(t, 5*time.Second)
		require.Equal(a, map[string]checks.Status{"canary " + one: checks.Warn, "canary " + two: checks.Fail}, statuses(findings), checkstest.RenderFindings(findings))
	})
}

// The password that a server is sent is hidden before it is sent, wherever it is from:
// whatever a server makes of it, the runner leaves it out of the observation.
func TestPasswordIsHidden(t *testing.T) {
	l := newLab(t)
	first := l.well(t, 0, nil)
	var hidden []string
	l.host.Learned = func(s string) { hidden = append(hidden, s) }
	first.reflects = func(password string) string {
		require.Contains(t, hidden, password)
		return "no: " + password
	}
	l.serve(t, 0, first)
	l.serve(t, 1, l.well(t, 1, nil))
	ctx, cancel := context.WithTimeout(t.Context(), plenty)
	defer cancel()
	_, err := observe(ctx, l.host, l.target(t))
	require.NoError(t, err)
	require.Equal(t, secret, first.told)
}
