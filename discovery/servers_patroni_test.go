package discovery_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/discovery"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

func TestPatroniMembersFromServers(t *testing.T) {
	// One body serves as the member list and as a replica's status.
	const body = `{"state": "running", "role": "replica", "postmaster_start_time": %q, "patroni": {"name": %q}, "members": [
		{"name": "pg1", "role": "leader", "api_url": "http://127.0.0.1:8008/patroni", "host": %q, "port": 5433},
		{"name": "pg2", "role": "replica", "api_url": "http://127.0.0.1:8008/patroni", "host": "10.0.0.2", "port": 5433},
		{"name": "pg3", "role": "replica", "api_url": "http://127.0.0.1:8008/patroni", "host": "10.0.0.3", "port": 5433}]}`
	const others = "pg1 10.0.0.1:8008 {pg1 5433}, pg2 10.0.0.2:8008 {pg2 5433}"

	tests := map[string]struct{ servers, leaderHost, ownName, want string }{
		"an address":               {servers: "10.0.0.3", want: "10.0.0.3 10.0.0.3:8008 {pg3 5433}, " + others},
		"an alias":                 {servers: "alias", want: "alias 10.0.0.3:8008 {pg3 5433}, " + others},
		"a tunnel":                 {servers: "127.0.0.1", ownName: "pg3", want: "127.0.0.1 127.0.0.1:8008 {pg3 0}, " + others},
		"a tunnel to old Patroni":  {servers: "127.0.0.1", want: "127.0.0.1 127.0.0.1:8008 {pg3 0}, " + others},
		"a lost member":            {servers: "10.0.0.4,alias", want: "10.0.0.4 10.0.0.4:8008 { 0}, alias 10.0.0.3:8008 {pg3 5433}, " + others},
		"no response":              {servers: "10.0.0.4", want: "10.0.0.4 10.0.0.4:8008 { 0}"},
		"one server twice":         {servers: "127.0.0.1,10.0.0.3", want: "10.0.0.3 10.0.0.3:8008 {pg3 5433}, " + others},
		"one server on two ports":  {servers: "10.0.0.3:8443,10.0.0.3", want: "10.0.0.3 10.0.0.3:8008 {pg3 5433}, " + others},
		"a tunnel on its own port": {servers: "127.0.0.1:18008", ownName: "pg3", want: "127.0.0.1 127.0.0.1:18008 {pg3 0}, " + others},
		"a proxy on each host": {
			servers: "10.0.0.3:8443",
			want:    "10.0.0.3 10.0.0.3:8443 {pg3 5433}, pg1 10.0.0.1:8443 {pg1 5433}, pg2 10.0.0.2:8443 {pg2 5433}",
		},
		"two members with one address and port": {
			servers:    "10.0.0.3",
			leaderHost: "10.0.0.2",
			want:       "10.0.0.3 10.0.0.3:8008 {pg3 5433}, pg1 10.0.0.2:8008 {pg1 5433}, pg2  {pg2 0}",
		},
		"a listed loopback address": {
			servers:    "alias",
			leaderHost: "127.0.0.1",
			want:       "alias 10.0.0.3:8008 {pg3 5433}, pg1  {pg1 0}, pg2 10.0.0.2:8008 {pg2 5433}",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			p := newFakePlatform(t, "")
			p.dns["alias"] = "10.0.0.3"
			for _, address := range []string{"10.0.0.3:8008", "10.0.0.3:8443", "127.0.0.1:8008", "127.0.0.1:18008"} {
				p.serveHTTP(address, fmt.Sprintf(body, "2026-11-21 22:05:33.368684+00:00", test.ownName, cmp.Or(test.leaderHost, "10.0.0.1")))
			}
			require.Equal(t, test.want, findPatroniMembers(t, p.host().Network, test.servers))
		})
	}
}

// The list is that of Patroni's quick start (postgres0.yml to postgres2.yml in its repository).
func TestPatroniMembersOnOneHost(t *testing.T) {
	const body = `{"state": "running", "role": %q, "postmaster_start_time": "2026-11-21 22:05:3%d+00:00", "members": [
		{"name": "postgresql0", "role": "leader", "api_url": "http://127.0.0.1:8008/patroni", "host": "127.0.0.1", "port": 5432},
		{"name": "postgresql1", "role": "replica", "api_url": "http://127.0.0.1:8009/patroni", "host": "127.0.0.1", "port": 5433},
		{"name": "postgresql2", "role": "replica", "api_url": "http://127.0.0.1:8010/patroni", "host": "127.0.0.1", "port": 5434}]}`
	const all = "HOST:8008 127.0.0.1:8008 {postgresql0 5432}, HOST:8009 127.0.0.1:8009 {postgresql1 5433}, HOST:8010 127.0.0.1:8010 {postgresql2 5434}"
	byAddress, byName := strings.ReplaceAll(all, "HOST", "127.0.0.1"), strings.ReplaceAll(all, "HOST", "db")

	for servers, want := range map[string]string{
		"127.0.0.1":      byAddress,
		"127.0.0.1:8010": byAddress,
		"127.0.0.1:8010,127.0.0.1:8009,127.0.0.1": byAddress,
		"db:8009":                 byName,
		"db:8008,db:8009,db:8010": byName,
		"db,127.0.0.1":            byName,
		"db,db:8011":              byName + ", db:8011 127.0.0.1:8011 { 0}",

		// From another machine, the listed addresses lead nowhere.
		"10.0.0.1:8010": "10.0.0.1 10.0.0.1:8010 {postgresql2 0}, postgresql0  {postgresql0 0}, postgresql1  {postgresql1 0}",
		"10.0.0.1:8009,10.0.0.1:8010": "10.0.0.1:8009 10.0.0.1:8009 {postgresql1 0}, 10.0.0.1:8010 10.0.0.1:8010 {postgresql2 0}, " +
			"postgresql0  {postgresql0 0}",
	} {
		t.Run(servers, func(t *testing.T) {
			p := newFakePlatform(t, "")
			p.dns["db"] = "127.0.0.1"
			for i, role := range []string{"master", "replica", "replica"} {
				p.serveHTTP(fmt.Sprint("127.0.0.1:", 8008+i), fmt.Sprintf(body, role, i))
				p.serveHTTP(fmt.Sprint("10.0.0.1:", 8008+i), fmt.Sprintf(body, role, i))
			}
			require.Equal(t, want, findPatroniMembers(t, p.host().Network, servers))
		})
	}
}

// findPatroniMembers returns the name, the address and the entry of each member that a value of --servers leads to.
func findPatroniMembers(t *testing.T, network checks.Network, list string) string {
	t.Helper()
	servers, err := remote.ParseServers(remote.Patroni, list)
	require.NoError(t, err)
	topology, err := discovery.FromServers(t.Context(), network, servers)
	require.NoError(t, err)

	return strings.Join(xslices.Map(topology.Nodes, func(node platform.Node) string {
		return fmt.Sprintf("%s %s %v", node.Name, remote.Patroni.Address(node), topology.Discovery.PatroniMembers[node.Name])
	}), ", ")
}
