package directory

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

func TestServersThatWereNotReachedAreNotRestarted(t *testing.T) {
	for _, state := range []peer.ContactState{peer.Unreachable, peer.NoResponse, peer.Rejected} {
		a, b := down("a", false), down("b", false)
		a.LDAP.Contact.State, b.LDAP.Contact.State = state, state
		f, _ := seeing(t, a, b).judgeTolerance()
		require.Contains(t, f.Remedy.String(), "systemctl status")
		require.NotContains(t, f.Remedy.String(), "restart")
	}
}

func TestDeadProviderIsOneCause(t *testing.T) {
	dead := agreement{RID: "100", Provider: "ldap://gone:389/"}
	for _, all := range [][]agreement{{dead}, {dead, {RID: "101", Provider: "ldap://b:389/"}}} {
		a := member3("a", csn1)
		a.Config, a.Last.Links = &config{Multi: true, Agreements: all}, []link{{Provider: dead.Provider}}
		v := seeing(t, a, member3("b", csn1))
		require.Equal(t, checks.Fail, v.judgeAgreements(v.Members[0]).Status)
		require.Contains(t, v.judgeMonitor(v.Members[0]).Needs, agreements.Ref("a"))
	}
}

// The only master keeps running, and the replica is stopped by what started it.
func TestPoorReplicaIsStoppedAlone(t *testing.T) {
	for os, stop := range map[checks.OS]string{
		{ID: "ubuntu", Version: "22.04"}: "'ldap stop'", {ID: "rocky", Version: "8.10"}: "'ldap stop'",
		{ID: "ubuntu", Version: "24.04"}: "systemctl stop", {ID: "rhel", Version: "9.4"}: "systemctl stop",
	} {
		replica := counted("b", 7, new(true))
		replica.Replica = true
		v := seeing(t, counted("a", 9, new(true)), replica)
		v.scope.Vantages = []checks.Vantage{{Node: v.Vantage, OS: os}}
		remedy := v.judgeEntries().Remedy
		require.Contains(t, remedy.String(), stop)
		for _, step := range remedy {
			if step.Node == "a" {
				require.NotContains(t, step.Run, stop)
			}
		}
	}
}
