package directory

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/go-ldap/ldap/v3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/paste"
)

const (
	oldDirectoryID = "5b0c7a52-9367-103f-8a3d-c1f6e2d94b07"
	newDirectoryID = "0f3a11c4-7d20-1041-9b55-6b1de0a47c12"
)

// changingCommand matches the commands that change an LDAP server.
var changingCommand = regexp.MustCompile(`\b(stop|restart|mv|rm|zmslapadd|ldapmodify|zmldapenable\S+)\b`)

// usedMaster returns a master with accounts, which replicates from the providers.
func usedMaster(node, id string, providers ...string) *serverState {
	server := serverWithEntries(node, 217, new(true))
	server.Last.DirectoryID = oldDirectoryID
	server.Accounts = &accountCount{All: 100, Users: 95, IsCut: true}
	server.Config = &replicationConfig{ServerIDs: []string{id}, MultiMaster: true}
	for _, provider := range providers {
		addAgreement(server, provider)
	}
	return server
}

// rebuiltServer returns a server as the installer leaves it, after the given changes.
func rebuiltServer(node string, changes ...func(*serverState)) *serverState {
	server := serverWithCSNs(node, "20261122005900.000000Z#000000#000#000000")
	server.Last.Entries = new(int64(13))
	server.Last.DirectoryID = newDirectoryID
	server.Accounts = &accountCount{All: 5}
	server.Config = &replicationConfig{}
	for _, change := range changes {
		change(server)
	}
	return server
}

func addAgreement(server *serverState, provider string) {
	url := "ldap://" + provider + ":389/"
	rid := "10" + string(rune('0'+len(server.Config.Agreements)))
	server.Config.Agreements = append(server.Config.Agreements, syncAgreement{RID: rid, Provider: url})
	server.Last.Links = append(server.Last.Links, replicationLink{Provider: url})
}

func TestSeparateDirectories(t *testing.T) {
	joined := func(id string) func(*serverState) {
		return func(s *serverState) {
			s.Config = &replicationConfig{ServerIDs: []string{id}, MultiMaster: true}
			addAgreement(s, "a")
		}
	}
	asReplica := func(s *serverState) { s.Replica = true }
	withoutDirectoryID := func(s *serverState) { s.Last.DirectoryID, s.Accounts = "", nil }
	replicaWithData := usedMaster("b", "2", "a")
	replicaWithData.Replica = true
	soleMaster := usedMaster("a", "1")
	soleMaster.Config = &replicationConfig{}

	const unused = "b holds a separate directory without user accounts; the accounts are on a"
	tests := map[string]struct {
		members []*serverState
		message string
		// changes is the end of the commands that change the reported server. It is empty if none may be changed.
		changes string
	}{
		"the second master was rebuilt": {
			[]*serverState{usedMaster("a", "1", "b"), rebuiltServer("b")},
			unused, "zmldapenable-mmr -s 4 -r 100 -m ldap://a:389/'",
		},
		"the first master was rebuilt": {
			[]*serverState{rebuiltServer("b"), usedMaster("a", "2", "b")},
			unused, "zmldapenable-mmr -s 3 -r 100 -m ldap://a:389/'",
		},
		"it has no contextCSN": {
			[]*serverState{usedMaster("a", "1", "b"), rebuiltServer("b", func(s *serverState) { s.First.CSNs, s.Last.CSNs = nil, nil })},
			unused, "-m ldap://a:389/'",
		},
		"it has an ID and an agreement": {
			[]*serverState{usedMaster("a", "1", "b"), rebuiltServer("b", joined("2"))},
			unused, "systemctl start carbonio-openldap",
		},
		"it has the other master's ID": {
			[]*serverState{usedMaster("a", "1", "b"), rebuiltServer("b", joined("1"))},
			unused, "",
		},
		"it also replicates from an unknown server": {
			[]*serverState{usedMaster("a", "1", "b"), rebuiltServer("b", joined("2"), func(s *serverState) { addAgreement(s, "x") })},
			unused, "",
		},
		"one of three masters": {
			[]*serverState{usedMaster("a", "1", "b", "c"), rebuiltServer("b"), usedMaster("c", "3", "a", "b")},
			unused + " and c", "-s 5 -r 100 -m ldap://a:389/' &&\nsu - zextras -c '/opt/zextras/libexec/zmldapenable-mmr -r 101 -m ldap://c:389/'",
		},
		"a replica with an agreement": {
			[]*serverState{soleMaster, rebuiltServer("b", asReplica, func(s *serverState) { addAgreement(s, "a") })},
			unused, "systemctl start carbonio-openldap",
		},
		"a replica without an agreement": {
			[]*serverState{soleMaster, rebuiltServer("b", asReplica)},
			unused, "",
		},
		"only the replica has the data": {
			[]*serverState{rebuiltServer("a"), replicaWithData},
			"a holds a separate directory without user accounts; the accounts are on b", "",
		},
		"the master with the data never replicated": {
			[]*serverState{soleMaster, rebuiltServer("b")},
			unused, "",
		},
		"both have accounts": {
			[]*serverState{usedMaster("a", "1", "b"), rebuiltServer("b", func(s *serverState) { s.Accounts.Users = 1 })},
			"b and a hold separate directories, and both have user accounts", "",
		},
		"the accounts were not counted": {
			[]*serverState{usedMaster("a", "1", "b"), rebuiltServer("b", func(s *serverState) { s.Accounts = nil })},
			"b and a hold separate directories", "",
		},
		"the entries were not counted": {
			[]*serverState{usedMaster("a", "1", "b"), rebuiltServer("b", func(s *serverState) { s.Last.Entries = nil })},
			"b and a hold separate directories", "",
		},
		"the login may not see every account": {
			[]*serverState{usedMaster("a", "1", "b"), rebuiltServer("b", func(s *serverState) { s.User = "uid=reader" })},
			"b and a hold separate directories", "",
		},
		"the one without accounts is larger": {
			[]*serverState{usedMaster("a", "1", "b"), rebuiltServer("b", func(s *serverState) { *s.Last.Entries = 300 })},
			"b and a hold separate directories", "",
		},
		"observed by 0.4.0": {
			[]*serverState{usedMaster("a", "1", "b"), rebuiltServer("b", withoutDirectoryID)},
			"b has none of the changes from a, so it cannot replace that master", "",
		},
		"emptied, but not joined": {
			[]*serverState{usedMaster("a", "1", "b"), rebuiltServer("b", withoutDirectoryID, func(s *serverState) {
				s.First.CSNs, s.Last.CSNs, s.Last.Entries, s.StoresRootEntry = nil, nil, new(int64(0)), new(false)
			})},
			"b has none of the changes from a, so it cannot replace that master", "-s 4 -r 100 -m ldap://a:389/'",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			state := stateWithInventory(t, test.members...)
			findings, _ := state.judgeAllChecks()
			state.attributeToSeparations(findings)
			node, _, _ := strings.Cut(test.message, " ")

			var messages []string
			for _, finding := range findings {
				if finding.Status != checks.Fail {
					continue
				}
				assert.False(t, finding.Stopped, "LDAP still works: %s", finding.Message)

				var changes string
				for _, step := range finding.Remedy {
					if changingCommand.MatchString(paste.Unwrap(step.Run)) {
						assert.Equal(t, node, step.Node, step.Run)
						changes += paste.Unwrap(step.Run)
					}
				}
				assert.True(t, strings.HasSuffix(changes, test.changes) && (changes == "") == (test.changes == ""), changes)

				if finding.Check == csnCheck && finding.Target == node {
					messages = append(messages, finding.Message.String())
				} else {
					assert.Contains(t, finding.Needs, csnCheck.Ref(node), finding.Message)
				}
			}
			assert.Equal(t, []string{test.message}, messages)
		})
	}
}

func TestOneDirectoryIsNoSeparation(t *testing.T) {
	soleMaster := usedMaster("a", "1")
	soleMaster.Config = &replicationConfig{}
	replica := usedMaster("b", "2", "a")
	replica.Replica = true

	refreshing := serverWithCSNs("b")
	refreshing.Config = &replicationConfig{}
	refreshing.Last.Links = []replicationLink{{Provider: "ldap://a:389/", Connected: true, Phase: "Refresh"}}

	for name, members := range map[string][]*serverState{
		"two masters":                       {usedMaster("a", "1", "b"), usedMaster("b", "2", "a")},
		"a master without an ID, a replica": {soleMaster, replica},
		"the initial refresh":               {usedMaster("a", "1", "b"), refreshing},
		"the other master is down":          {usedMaster("a", "1", "b"), downServer("b", false)},
	} {
		assert.Empty(t, stateWithInventory(t, members...).separations, name)
	}
}

// Each master could log in only to its own server.
func TestSeparationCombinesProbingNodes(t *testing.T) {
	state := stateWithInventory(t, usedMaster("a", "1", "b"), serverWithCSNs("b", csn1, csn2))
	state.serversFromAllVantages = append(state.serversFromAllVantages, rebuiltServer("b"))

	separations := state.findSeparations()
	require.Len(t, separations, 1)
	assert.True(t, separations[0].isUnused())
}

// The servers share a server ID but no change, as if the other one had been installed anew with its old ID.
func TestNoAgreementWithAPossibleStranger(t *testing.T) {
	stranger := serverWithCSNs("b", "20261122005900.000000Z#000000#002#000000")
	state := stateWithInventory(t, usedMaster("a", "1"), stranger)

	finding := state.judgeAgreements(state.Members[0])
	require.Equal(t, checks.Fail, finding.Status)
	assert.NotRegexp(t, changingCommand, finding.Remedy.String())
}

func TestRebuiltServerIsStoppedWithTheToolThatStartedIt(t *testing.T) {
	for system, stop := range map[checks.OS]string{
		{ID: "ubuntu", Version: "22.04"}: "'ldap stop'",
		{ID: "rocky", Version: "8.10"}:   "'ldap stop'",
		{ID: "ubuntu", Version: "24.04"}: "systemctl stop",
		{ID: "rhel", Version: "9.4"}:     "systemctl stop",
	} {
		state := stateWithInventory(t, usedMaster("a", "1", "b"), rebuiltServer("b"))
		state.scope.Vantages = []checks.Vantage{{Node: state.Vantage, OS: system}}
		assert.Contains(t, state.separationRemedy(state.separations[0]).String(), stop)
	}
}

func TestInstallerAccounts(t *testing.T) {
	account := func(uid, flag string) *ldap.Entry {
		return ldap.NewEntry("", map[string][]string{"uid": {uid}, flag: {"TRUE"}})
	}

	assert.True(t, isInstallerAccount(account("zextras", "zimbraIsAdminAccount")))
	assert.True(t, isInstallerAccount(account("spam.x1", "zimbraIsSystemAccount")))
	assert.True(t, isInstallerAccount(account("galsync.x1", "zimbraIsSystemResource")))
	assert.False(t, isInstallerAccount(account("anna", "zimbraIsAdminAccount")))
	assert.False(t, isInstallerAccount(account("admin", "zimbraHideInGal")))
}

// Commands that can make a server lose entries run only after an export on the same server has succeeded.
func TestRemediesExportFirst(t *testing.T) {
	losesEntries := regexp.MustCompile(`\b(mv|rm|zmslapadd|slapmodify|olcServerID|zmldapenable\S+)\b`)

	for _, testCase := range checkstest.ReadCases(t, Module, "testdata") {
		findings, _ := judgeDirectory(testCase.Scope, checks.NewObservations(testCase.Seen))
		for _, finding := range findings {
			for _, step := range finding.Remedy {
				if at := losesEntries.FindStringIndex(step.Run); at != nil {
					assert.Regexp(t, `zmslapcat .* &&\n`, step.Run[:at[0]], step.Run)
					assert.NotContains(t, step.Run, "zmslapadd")
				}
			}
		}
	}
}

func TestRepairProcedureExists(t *testing.T) {
	heading, page, _ := strings.Cut(repairProcedure.String(), " in docs/")
	text, err := os.ReadFile("../../docs/" + page)
	require.NoError(t, err)
	assert.Contains(t, string(text), "\n## "+strings.Trim(heading, `"`)+"\n")
}
