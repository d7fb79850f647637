package directory

import (
	"context"
	"crypto/tls"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/fakeldap"
	"carbonio-check/internal/model/member"
	"carbonio-check/internal/model/remote"
	"carbonio-check/platform"
)

// newTypedPair returns a run with --servers on a machine that has Carbonio's CA and passwords, and the two servers.
func newTypedPair(t *testing.T) (env *testPlatform, first, second *fakeServer) {
	t.Helper()
	env = newTestPlatform(t)
	env.scope.Vantages = []checks.Vantage{{Node: remote.VantageName, Phase: checks.Health, IsRemote: true}}
	env.scope.Topology.Inventory = nil
	for i := range env.scope.Topology.Nodes {
		node := &env.scope.Topology.Nodes[i]
		node.Port = 3890
		node.ListedIn = []platform.DiscoverySource{platform.DiscoveredOnCommandLine}
	}

	first, second = env.healthyServer(t, 0, nil), env.healthyServer(t, 1, nil)
	env.servers["10.0.0.1:3890"] = first.serveConn
	env.servers["10.0.0.2:3890"] = second.serveConn
	return env, first, second
}

func TestRemoteRunNeedsNeitherTLSNorLocalConfig(t *testing.T) {
	for name, config := range map[string]*tls.Config{
		"no TLS":              nil,
		"failed handshake":    {},
		"expired certificate": newTestCA(t).issue(t, time.Now().AddDate(0, -2, 0), time.Now().AddDate(0, -1, 0), "other", "other"),
	} {
		t.Run(name, func(t *testing.T) {
			env, first, second := newTypedPair(t)
			second.tls = config

			snapshot, findings := env.observeAndJudge(t, generousTimeout)
			require.Empty(t, problemStatuses(findings), checkstest.RenderFindings(findings))
			require.Zero(t, first.logins)
			require.Nil(t, snapshot.TLSPolicy)
		})
	}
}

func TestTypedConsumerOfMasterWithoutIDFallsBehind(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		env, first, second := newTypedPair(t)
		first.csns = func(int) []string { return []string{"20261122005000.000000Z#000000#000#000000"} }
		second.csns = func(int) []string { return []string{"20261122004000.000000Z#000000#000#000000"} }

		_, findings := env.observeAndJudge(t, generousTimeout)
		require.Equal(t, map[string]checks.Status{"csn " + secondMaster: checks.Fail}, problemStatuses(findings))
	})
}

func TestHiddenCSNsPassNoComparison(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		env, _, second := newTypedPair(t)
		second.csns = func(int) []string { return nil }

		_, findings := env.observeAndJudge(t, generousTimeout)
		require.Equal(t, checks.Unknown, problemStatuses(findings)["csn "+firstMaster])
		require.Equal(t, checks.Unknown, problemStatuses(findings)["tolerance "+directoryTarget])
	})
}

func TestLinksOfStoppedServerDoNotLackALogin(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		env, _, _ := newTypedPair(t)
		delete(env.servers, "10.0.0.2:3890")

		_, findings := env.observeAndJudge(t, generousTimeout)
		require.Equal(t, checks.Unknown, problemStatuses(findings)["monitor "+secondMaster], checkstest.RenderFindings(findings))
	})
}

func TestServerWithLDAPSIsNotDown(t *testing.T) {
	serveLDAPS := func(server *fakeServer) func(net.Conn) {
		return fakeldap.Options{TLS: server.tls, Immediate: true}.ServeConn
	}
	serveOnlyTLS := func(server *fakeServer) func(net.Conn) {
		return func(conn net.Conn) { _ = tls.Server(conn, server.tls).HandshakeContext(context.Background()) }
	}

	for name, test := range map[string]struct {
		typedPort int
		address   string
		serve     func(*fakeServer) func(net.Conn)
		want      checks.Status
	}{
		"typed port":               {6360, "10.0.0.2:6360", serveLDAPS, checks.Unknown},
		"usual port":               {389, "10.0.0.2:636", serveLDAPS, checks.Unknown},
		"proxy of a stopped slapd": {389, "10.0.0.2:636", serveOnlyTLS, checks.Fail},
		"another slapd's port":     {3891, "10.0.0.2:636", serveLDAPS, checks.Fail},
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Run(t, func(t *testing.T) {
				env, _, second := newTypedPair(t)
				env.scope.Topology.Nodes[1].Port = test.typedPort
				env.servers[test.address] = test.serve(second)

				_, findings := env.observeAndJudge(t, generousTimeout)
				require.Equal(t, test.want, problemStatuses(findings)["reachable "+secondMaster], checkstest.RenderFindings(findings))
			})
		})
	}
}

func TestLinkToSilentServer(t *testing.T) {
	const earlier, later = "20261122010000Z", "20261122010003Z"
	reading := func(lastContact string) *replicationReading {
		link := replicationLink{Provider: "ldap://10.0.0.2", Connected: true, Phase: "Persist", LastContact: lastContact}
		return &replicationReading{CSNs: []string{csn1}, Links: []replicationLink{link}}
	}

	for name, test := range map[string]struct {
		contact     peer.Contact
		typedPort   uint16
		lastContact string
		want        checks.Status
		presence    member.Presence
	}{
		"link that only stands":     {peer.Contact{State: peer.NoResponse}, 0, earlier, checks.Unknown, member.Silent},
		"new contact":               {peer.Contact{State: peer.NoResponse}, 0, later, checks.Skip, member.Up},
		"new contact, typed server": {peer.Contact{State: peer.NoResponse}, ldapPort, later, checks.Unknown, member.Silent},
		"rejected by a firewall":    {peer.Contact{State: peer.Refused}, 0, earlier, checks.Unknown, member.Silent},
		"hung server":               {peer.Contact{State: peer.AcceptsButSilent}, 0, later, checks.Fail, member.Silent},
	} {
		t.Run(name, func(t *testing.T) {
			witness := &serverState{Name: "a", First: reading(earlier), Last: reading(test.lastContact)}
			server := &serverState{Name: "b", Address: netip.MustParseAddr("10.0.0.2"), Port: test.typedPort}
			server.LDAP.Contact = test.contact
			state := stateWithInventory(t, witness, server)
			state.interpretForRemoteRun()

			require.Equal(t, test.want, state.judgeReachableRemotely(state.Members[1]).Status)
			require.Equal(t, test.presence, state.statusOf(state.Members[1]).Presence)
		})
	}
}

func TestRemoteRunNamesWhatItHasNotChecked(t *testing.T) {
	recorded := checkstest.ReadCase(t, Module, "consumer_without_syncprov")
	findings, _ := judgeDirectory(recorded.Scope, checks.NewObservations(recorded.Seen))

	var names []string
	for _, finding := range findings {
		if reminder := finding.Marks.Reminder(); reminder != nil {
			names = append(names, reminder.Name)
		}
	}
	require.Subset(t, names, []string{"clocks", "disks", "comparison of LDAP entries"})
}
