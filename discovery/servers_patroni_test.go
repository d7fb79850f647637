package discovery_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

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

	tests := map[string]struct{ servers, leaderHost, ownName, want, wantErr string }{
		"an address":              {servers: "10.0.0.3", want: "10.0.0.3 10.0.0.3:8008 {pg3 5433}, " + others},
		"an alias":                {servers: "alias", want: "alias 10.0.0.3:8008 {pg3 5433}, " + others},
		"a tunnel":                {servers: "127.0.0.1", ownName: "pg3", want: "127.0.0.1 127.0.0.1:8008 {pg3 0}, " + others},
		"a tunnel to old Patroni": {servers: "127.0.0.1", want: "127.0.0.1 127.0.0.1:8008 {pg3 0}, " + others},
		"a lost member":           {servers: "10.0.0.4,alias", want: "10.0.0.4 10.0.0.4:8008 { 0}, alias 10.0.0.3:8008 {pg3 5433}, " + others},
		"no response":             {servers: "10.0.0.4", want: "10.0.0.4 10.0.0.4:8008 { 0}"},
		"one server twice":        {servers: "127.0.0.1,10.0.0.3", wantErr: "are the same server"},
		"a shared host":           {servers: "10.0.0.3", leaderHost: "10.0.0.2", wantErr: remote.ErrSharedHost.Error()},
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
			for _, address := range []string{"10.0.0.3:8008", "127.0.0.1:8008"} {
				p.serveHTTP(address, fmt.Sprintf(body, "2026-11-21 22:05:33.368684+00:00", test.ownName, cmp.Or(test.leaderHost, "10.0.0.1")))
			}
			servers, err := remote.ParseServers(remote.Patroni, test.servers)
			require.NoError(t, err)

			topology, err := discovery.FromServers(t.Context(), p.host().Network, servers)
			if test.wantErr != "" {
				require.ErrorContains(t, err, test.wantErr)
				return
			}
			require.NoError(t, err)

			nodes := xslices.Map(topology.Nodes, func(node platform.Node) string {
				return fmt.Sprintf("%s %s %v", node.Name, remote.Patroni.Address(node), topology.Discovery.PatroniMembers[node.Name])
			})
			require.Equal(t, test.want, strings.Join(nodes, ", "))
		})
	}
}
