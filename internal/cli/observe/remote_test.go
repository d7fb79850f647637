package observe

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/machine"
	"carbonio-check/platform"
)

// buildScopeOn returns the scope of a run on a machine with the given hostname and no files. Only the names of two
// tunnels resolve there.
func buildScopeOn(t *testing.T, hostname string, opts Options, names ...string) (checks.Scope, error) {
	t.Helper()
	env := newTestEnv(t)
	env.NewHost = func(string, time.Duration) (checks.Host, error) {
		host, err := machine.FilesOnlyHost(t.TempDir())
		host.Files = checkstest.FakeFiles(map[string]string{"etc/hostname": hostname})
		host.Network = checkstest.FakeNetwork{LookupFunc: func(_ context.Context, name string) ([]netip.Addr, error) {
			if name == "tunnel1.example.com" || name == "tunnel2.example.com" {
				return []netip.Addr{netip.MustParseAddr("127.0.0.2")}, nil
			}
			return nil, errors.New("no such host")
		}}
		return host, err
	}

	selection, err := SelectChecks(env.Suite, names, nil)
	require.NoError(t, err)
	scope, _, err := BuildScope(t.Context(), env, opts, selection)
	return scope, err
}

func saveFile(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func TestOnlyClustersRunOutsideTheInventory(t *testing.T) {
	opts := Options{InventoryPaths: []string{saveFile(t, "[kafka]\nsvc1.example.com\n")}, Phase: checks.Health}

	scope, err := buildScopeOn(t, "runner", opts, "kafka", "postgres.leader", "ldap")
	require.NoError(t, err)
	assert.True(t, scope.Self().IsRemote)

	scope, err = buildScopeOn(t, "svc1", opts, "kafka")
	require.NoError(t, err)
	assert.False(t, scope.Self().IsRemote)

	for _, names := range [][]string{{"all"}, {"kafka", "consul"}} {
		_, err = buildScopeOn(t, "runner", opts, names...)
		require.ErrorContains(t, err, "runner, is not in")
	}

	opts.NodeName = "svc9"
	_, err = buildScopeOn(t, "runner", opts, "kafka")
	require.ErrorContains(t, err, "no such node")
}

func TestRemoteRunReachesAnInventoryThroughTunnels(t *testing.T) {
	inventory := saveFile(t, "[kafka]\ntunnel1.example.com\n[masterDirectoryServers]\ntunnel1.example.com\ntunnel2.example.com\n")
	opts := Options{InventoryPaths: []string{inventory}}

	scope, err := buildScopeOn(t, "runner", opts, "kafka")
	require.NoError(t, err)
	assert.Equal(t, "127.0.0.2", scope.Node("tunnel1.example.com").Address.String())

	_, err = buildScopeOn(t, "runner", opts, "kafka", "ldap")
	require.ErrorContains(t, err, "tunnel1.example.com and tunnel2.example.com both have the address 127.0.0.2")
}

func TestRemoteRunTakesLoginsOnlyFromANamedFile(t *testing.T) {
	path := saveFile(t, "policy: {kafka_free: 5}\nlogins: {directory: {user: cn=config, password: {env: PASSWORD}}}\n")

	for _, isNamed := range []bool{true, false} {
		scope, err := buildScopeOn(t, "runner", Options{Servers: []string{"ldap1"}, ConfigPaths: []string{path}, NamesConfig: isNamed}, "ldap")
		require.NoError(t, err)

		_, hasLogin := scope.Settings["logins.directory"]
		assert.Equal(t, isNamed, hasLogin)
		assert.Equal(t, isNamed, len(scope.Notes) == 0, "a note names the logins that are left out")
		assert.Contains(t, scope.Settings, "policy.kafka_free")
	}
}

func TestTwoNamesOfOneServerCountOnce(t *testing.T) {
	opts := Options{Servers: []string{"tunnel1.example.com,tunnel2.example.com,tunnel1.example.com:390,tunnel2.example.com:391"}}

	scope, err := buildScopeOn(t, "runner", opts, "ldap")

	require.NoError(t, err)
	assert.Equal(t, []string{"tunnel1.example.com:389", "tunnel1.example.com:390", "tunnel2.example.com"}, platform.NodeNames(scope.Topology.Nodes))
	assert.Equal(t, []string{"tunnel2.example.com:389 is another name for one of the other servers, which counts once"}, scope.Notes)
}

func TestALoadBalancerIsSaidToStandForAMember(t *testing.T) {
	typed := []platform.DiscoverySource{platform.DiscoveredOnCommandLine}
	topology := platform.Topology{
		Nodes: []platform.Node{{Name: "lb.example.com", ListedIn: typed}, {Name: "db1.example.com", ListedIn: typed}, {Name: "pg3"}},
		Discovery: &platform.Discovery{PatroniMembers: map[string]platform.PatroniMember{
			"db1.example.com": {Name: "pg1", PostgresPort: 5432},
			"lb.example.com":  {Name: "pg2"},
			"pg3":             {Name: "pg3"},
		}},
	}

	assert.Equal(t, []string{`lb.example.com stands for the member "pg2", which Patroni lists at another address`}, noteDetours(topology))
}
