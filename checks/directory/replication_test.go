package directory

import (
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/paste"
)

func TestVector(t *testing.T) {
	twoServers := directorySnapshot{Members: []*serverState{{}, {}}}

	vector := twoServers.parseCSNs([]string{
		laterCSN2,
		csn1,
		csn2,
		"20261122004857.148561Z#000000#000#000000",
		"nonsense",
		"20261122004857.1Z#0#1#0",
	})

	require.Equal(t, csnVector{"001": csn1, "002": laterCSN2}, vector,
		"the later of two CSNs is kept; ID 000 and malformed values are ignored")

	oneServer := directorySnapshot{Members: []*serverState{{}, {Replica: true}}}
	require.Len(t, oneServer.parseCSNs([]string{"20261122004857.148561Z#000000#000#000000"}), 1)
}

// firstReadingTime is the time of the first reading of every server that serverWithCSNs returns.
var firstReadingTime = time.Date(2026, 11, 22, 1, 0, 0, 0, time.UTC)

// serverWithCSNs returns a responding server that has the same CSNs in its first and last reading.
func serverWithCSNs(node string, csns ...string) *serverState {
	return &serverState{
		Name:  node,
		LDAP:  portResult{Contact: peer.Contact{State: peer.Open}},
		User:  rootDN,
		First: &replicationReading{At: firstReadingTime, CSNs: csns},
		Last:  &replicationReading{At: firstReadingTime.Add(maxConvergenceWait), CSNs: csns},
	}
}

func TestJudgeCSN(t *testing.T) {
	const (
		old  = "20261122004850.000000Z#000000#002#000000"
		none = "20261122004850.000000Z#000000#000#000000"
	)

	tests := map[string]struct {
		members []*serverState
		want    []string
	}{
		"joined without an ID": {
			members: []*serverState{
				serverWithCSNs("a", csn1, csn2),
				serverWithCSNs("b", csn2, csn1),
				serverWithCSNs("c", csn1),
			},
			want: []string{
				"pass a",
				"pass b",
				"fail c: LDAP on c is still missing changes from other servers after 3s; changes of server ID 2, held by a and b; " +
					"the newest is dated 2026-11-22 00:48:57 UTC, and none has arrived",
			},
		},
		"older": {
			members: []*serverState{
				serverWithCSNs("a", csn1, csn2),
				serverWithCSNs("b", csn2, csn1),
				serverWithCSNs("c", old, csn1),
			},
			want: []string{
				"pass a",
				"pass b",
				"fail c: LDAP on c is still missing changes from other servers after 3s; changes of server ID 2, held by a and b; " +
					"the newest is dated 2026-11-22 00:48:57 UTC, and the last that arrived is dated 2026-11-22 00:48:50 UTC",
			},
		},
		"parted": {
			members: []*serverState{
				serverWithCSNs("a", csn1, old),
				serverWithCSNs("b", csn2, "20261122004840.000000Z#000000#001#000000"),
			},
			want: []string{
				"fail a: the LDAP servers a and b have diverged, and each was still missing changes from the other " +
					"after 3s; changes of server ID 2, held by b; " +
					"the newest is dated 2026-11-22 00:48:57 UTC, and the last that arrived is dated 2026-11-22 00:48:50 UTC",
				"fail b: the LDAP servers b and a have diverged, and each was still missing changes from the other " +
					"after 3s; changes of server ID 1, held by a; " +
					"the newest is dated 2026-11-22 00:48:57 UTC, and the last that arrived is dated 2026-11-22 00:48:40 UTC",
			},
		},
		"parted before the first change of one": {
			members: []*serverState{
				serverWithCSNs("a", none, csn1),
				serverWithCSNs("b", none, csn2, "20261122004840.000000Z#000000#001#000000"),
			},
			want: []string{
				"fail a: the LDAP servers a and b have diverged, and each was still missing changes from the other " +
					"after 3s; changes of server ID 2, held by b; the newest is dated 2026-11-22 00:48:57 UTC, and none has arrived",
				"fail b: the LDAP servers b and a have diverged, and each was still missing changes from the other " +
					"after 3s; changes of server ID 1, held by a; " +
					"the newest is dated 2026-11-22 00:48:57 UTC, and the last that arrived is dated 2026-11-22 00:48:40 UTC",
			},
		},
		"an ID that nobody wrote under": {
			members: []*serverState{serverWithCSNs("a", csn1), serverWithCSNs("b", csn1)},
			want:    []string{"pass a", "pass b"},
		},
		"only its own": {
			members: []*serverState{serverWithCSNs("a", csn1), serverWithCSNs("b", csn1, csn2)},
			want: []string{
				"warn a: a has no LDAP changes from server ID 2 (b), so either that ID was used only during setup " +
					"or replication is failing; ",
				"pass b",
			},
		},
		"nothing since the IDs": {
			members: []*serverState{serverWithCSNs("a", none), serverWithCSNs("b", none)},
			want:    []string{"pass a", "pass b"},
		},
		"remains of before": {
			members: []*serverState{serverWithCSNs("a", none, csn1), serverWithCSNs("b", csn1)},
			want:    []string{"pass a", "pass b"},
		},
		"not replicated": {
			members: []*serverState{serverWithCSNs("a", csn1, csn2), serverWithCSNs("b")},
			want:    []string{"pass a", "fail b: LDAP on b has no contextCSN, so it has never received replicated data; "},
		},
		"nonsense": {
			members: []*serverState{
				serverWithCSNs("a", csn1, "20991232004850.000000Z#000000#00g#000000", "\x1b[2J"),
				serverWithCSNs("b", csn1),
			},
			want: []string{"pass a", "pass b"},
		},
		"one and all": {members: []*serverState{serverWithCSNs("a", csn1)}, want: nil},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var got []string
			findings, _ := stateWithInventory(t, test.members...).judgeAllChecks()

			for _, finding := range findings {
				if finding.Check != csnCheck || finding.Status == checks.Skip {
					continue
				}

				line := string(finding.Status) + " " + finding.Target
				if finding.Status != checks.Pass {
					line += ": " + finding.Message.String() + "; " + finding.Evidence[missingChangesKey].String()
				}

				got = append(got, line)
			}

			require.Equal(t, test.want, got)
		})
	}
}

// A broken link explains missing changes only if its provider has those changes.
func TestLagNeeds(t *testing.T) {
	a := serverWithCSNs("a", csn1, csn2)
	b := serverWithCSNs("b", csn1, csn2)
	c := serverWithCSNs("c", csn1)

	needs := func(l ...replicationLink) []checks.FindingRef {
		c.Last.Links = l
		v := stateWithInventory(t, a, b, c, downServer("d", false))
		return v.judgeCSN(v.Members[2], v.newestCSNsAtFirstRead()).Needs
	}

	monitor := replicationLinksCheck.Ref("c")
	require.Contains(t, needs(replicationLink{Provider: "ldap://a:389/"}), monitor)
	require.NotContains(t, needs(replicationLink{Provider: "ldap://d:389/"}), monitor)
	require.NotContains(t, needs(replicationLink{Provider: "ldap://a:389/", Connected: true}), monitor)
}

func TestJudgeAgreements(t *testing.T) {
	agreementsTo := func(hosts ...string) []syncAgreement {
		var out []syncAgreement
		for i, h := range hosts {
			out = append(out, syncAgreement{RID: strconv.Itoa(100 + i), Provider: "ldap://" + h + ":389/"})
		}
		return out
	}

	tests := map[string]struct {
		config replicationConfig
		want   string
		remedy string
	}{
		"all": {config: replicationConfig{Agreements: agreementsTo("b", "c"), MultiMaster: true}, want: "pass"},
		"one missing": {
			config: replicationConfig{Agreements: agreementsTo("b"), MultiMaster: true},
			want:   "fail LDAP on a does not replicate from c",
			remedy: "-r 101 -m ldap://c:389/",
		},
		"with itself": {
			config: replicationConfig{Agreements: agreementsTo("b", "c", "a"), MultiMaster: true},
			want:   "warn LDAP on a replicates from ldap://a:389/, which is not among the other masters",
			remedy: "\n# su - zextras -c '/opt/zextras/libexec/zmldapmmrtool -d -o 102'",
		},
		"with a replica": {
			config: replicationConfig{Agreements: agreementsTo("b", "r"), MultiMaster: true},
			want:   "fail LDAP on a does not replicate from c",
			remedy: "-r 102",
		},
		"two missing": {
			config: replicationConfig{MultiMaster: true},
			want:   "fail LDAP on a does not replicate from b and c",
			remedy: "-r 100 -m ldap://b:389/' &&\nsu - zextras -c '/opt/zextras/libexec/zmldapenable-mmr -r 101 -m ldap://c:389/",
		},
		"twice": {
			config: replicationConfig{Agreements: append(agreementsTo("b"), agreementsTo("c")...), MultiMaster: true},
			want:   "fail a has two LDAP replication agreements with the same replica ID (rid 100)",
			remedy: "zmldapmmrtool -u -o 100 -r 101'",
		},
		"a trick": {
			config: replicationConfig{
				Agreements:  append(agreementsTo("b", "c"), syncAgreement{RID: "7'; reboot", Provider: "ldap://x"}),
				MultiMaster: true,
			},
			want:   "warn LDAP on a replicates from",
			remedy: "zmldapmmrtool -q'",
		},
		"read only": {
			config: replicationConfig{Agreements: agreementsTo("b", "c")},
			want:   "fail LDAP on a is rejecting changes because olcMirrorMode is not set",
			remedy: "olcMirrorMode: TRUE\n",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			m := serverWithCSNs("a", csn1)
			m.Config = &test.config
			v := stateWithInventory(t, m, serverWithCSNs("b", csn1), serverWithCSNs("c", csn1),
				&serverState{Name: "r", Replica: true})

			f := v.judgeAgreements(v.Members[0])
			require.True(t, strings.HasPrefix(string(f.Status)+" "+f.Message.String(), test.want), f.Message)
			require.Contains(t, paste.Unwrap(f.Remedy.String()), test.remedy)
		})
	}
}

// A remedy never assigns a server ID that another master has, or receives from another remedy.
func TestServerIDRemedy(t *testing.T) {
	newIDAdvice := regexp.MustCompile(`First make sure.*|give \w the server ID \d+`)
	serverWithID := func(node string, ids ...string) *serverState {
		m := serverWithCSNs(node)
		m.Config = &replicationConfig{ServerIDs: ids}
		return m
	}

	tests := map[string]struct {
		members []*serverState
		want    []string
	}{
		"the same": {
			members: []*serverState{serverWithID("a", "1"), serverWithID("b", "1"), serverWithID("c", "2")},
			want:    []string{"give b the server ID 5", "give b the server ID 5", ""},
		},
		"all the same": {
			members: []*serverState{serverWithID("a", "3"), serverWithID("b", "3"), serverWithID("c", "3")},
			want:    []string{"give b the server ID 2", "give b the server ID 2", "give c the server ID 6"},
		},
		"none": {
			members: []*serverState{serverWithID("a"), serverWithID("b"), serverWithID("c", "1")},
			want:    []string{"give a the server ID 4", "give b the server ID 2", ""},
		},
		"one hidden": {
			members: []*serverState{serverWithID("a", "1"), serverWithID("b", "1"), serverWithCSNs("c")},
			want: []string{
				"First make sure that c does not have ID 2. give b the server ID 2",
				"First make sure that c does not have ID 2. give b the server ID 2",
				"",
			},
		},
		"one of others": {
			members: []*serverState{serverWithID("a", "1"), serverWithID("b", "2", "3"), serverWithID("c", "3")},
			want:    []string{"", "give b the server ID 5", "give c the server ID 6"},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			v := stateWithInventory(t, test.members...)
			for i, m := range v.Members {
				var got []string
				for _, step := range v.judgeServerID(m).Remedy {
					require.NotContains(t, step.Run, "olcServerID", "a new ID can make the servers delete entries")
					got = append(got, newIDAdvice.FindAllString(step.Advice, 1)...)
				}

				require.Equal(t, test.want[i], strings.Join(got, " "))
			}
		})
	}
}

func TestMasterWithNoneOfTheOthersChanges(t *testing.T) {
	const (
		setup      = "20261122004000.000000Z#000000#000#000000"
		laterSetup = "20261122005900.000000Z#000000#000#000000"
		newOwn     = "20261122005900.000000Z#000000#002#000000"
		justNow    = "20261122005950.000000Z#000000#001#000000"
		yesterday  = "20261121004857.000000Z#000000#002#000000"
	)

	refreshing := serverWithCSNs("b", laterSetup)
	refreshing.Last.Links = []replicationLink{{Provider: "ldap://a:389/", Connected: true, Phase: "Refresh"}}

	tests := map[string]struct {
		a, b  *serverState
		fails bool
	}{
		"rebuilt beside a master that has replicated":     {serverWithCSNs("a", csn1, csn2), serverWithCSNs("b", laterSetup), true},
		"rebuilt beside the only master that has written": {serverWithCSNs("a", setup, csn1), serverWithCSNs("b", laterSetup), true},
		"rebuilt with its old ID":                         {serverWithCSNs("a", csn1, csn2), serverWithCSNs("b", newOwn), true},
		"never joined, while the other was written to":    {serverWithCSNs("a", csn1), serverWithCSNs("b", yesterday), true},
		"joined, and never written to":                    {serverWithCSNs("a", csn1), serverWithCSNs("b", csn1), false},
		"a new pair with only their own setups":           {serverWithCSNs("a", csn1), serverWithCSNs("b", csn2), false},
		"a new pair of copies":                            {serverWithCSNs("a", setup, csn1), serverWithCSNs("b", setup), false},
		"a new pair just after its first write":           {serverWithCSNs("a", justNow), serverWithCSNs("b", setup), false},
		"in its initial refresh":                          {serverWithCSNs("a", csn1, csn2), refreshing, false},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			state := stateWithInventory(t, test.a, test.b)
			require.Nil(t, state.findUnsharedMaster(test.a))

			finding := state.judgeCSN(test.b, state.newestCSNsAtFirstRead())
			require.Equal(t, test.fails, finding.Status == checks.Fail, finding.Message)
		})
	}
}
