package directory

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

func TestServersThatWereNotReachedAreNotRestarted(t *testing.T) {
	for _, state := range []peer.ContactState{peer.Unreachable, peer.NoResponse, peer.Rejected} {
		a := downServer("a", false)
		b := downServer("b", false)
		a.LDAP.Contact.State = state
		b.LDAP.Contact.State = state

		f, _ := stateWithInventory(t, a, b).judgeFailureTolerance()
		require.Contains(t, f.Remedy.String(), "systemctl status")
		require.NotContains(t, f.Remedy.String(), "restart")
	}
}

func TestDeadProviderIsOneCause(t *testing.T) {
	dead := syncAgreement{RID: "100", Provider: "ldap://gone:389/"}
	for _, agreements := range [][]syncAgreement{{dead}, {dead, {RID: "101", Provider: "ldap://b:389/"}}} {
		a := serverWithCSNs("a", csn1)
		a.Config = &replicationConfig{MultiMaster: true, Agreements: agreements}
		a.Last.Links = []replicationLink{{Provider: dead.Provider}}
		v := stateWithInventory(t, a, serverWithCSNs("b", csn1))
		require.Equal(t, checks.Fail, v.judgeAgreements(v.Members[0]).Status)
		require.Contains(t, v.judgeLinksInMonitor(v.Members[0]).Needs, syncAgreementsCheck.Ref("a"))
	}
}

// The names of the servers and of the test entry come from another node's observations.
func TestObservedNamesAreNotCommands(t *testing.T) {
	const name = "b'; touch PLANTED; '"

	consumer := serverWithCSNs("a", csn1)
	consumer.Config = &replicationConfig{MultiMaster: true}
	state := stateWithInventory(t, consumer, serverWithCSNs(name, csn1))
	agreements := state.judgeAgreements(state.Members[0])
	assert.Equal(t, checks.Fail, agreements.Status)
	assert.NotContains(t, agreements.Remedy.String(), "PLANTED")

	leftBehind := func(node, dn string) string {
		write := canaryWrite{Node: node, DN: dn, CleanupError: newProbeError("busy")}
		return judgeCanaryWrite(canaryResult{}, write).Remedy.String()
	}
	assert.Contains(t, leftBehind("a", "cn=carbonio-check-x,cn=zimbra"), "ldapdelete")
	assert.NotContains(t, leftBehind(name, "cn=carbonio-check-x,cn=zimbra"), "PLANTED")
	assert.NotContains(t, leftBehind("a", "uid=zimbra,cn=admins,cn=zimbra"), "ldapdelete")
}
