package zookeeper

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/pipe"
	"carbonio-check/platform"
)

type serverTarget = checks.Target[checks.NoParams]

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

// The zxid changes all the time, so it must not count as a change in the evidence.
func TestZxidIsAnAmount(t *testing.T) {
	evidenceFor := func(zxid string) checks.Text {
		testCase := checkstest.ReadCase(t, Module, "healthy")
		for i, o := range testCase.Seen {
			testCase.Seen[i].Data = []byte(strings.ReplaceAll(string(o.Data), "4294967302", zxid))
		}

		findings, _ := judgeEnsemble(testCase.Scope, checks.NewObservations(testCase.Seen))
		i := slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Check == transactionLagCheck })
		return findings[i].Evidence["seen"]
	}

	one := evidenceFor("4294967302")
	next := evidenceFor("4294969302")
	require.NotEqual(t, one.String(), next.String())
	require.Equal(t, one.WithoutAmounts(), next.WithoutAmounts())
}

func TestTargets(t *testing.T) {
	scope := checks.Scope{
		Vantages: []checks.Vantage{{Node: "svc1.example.com", Release: platform.Release25_6}},
		Topology: platform.Topology{Nodes: []platform.Node{
			{
				Name:       "svc1.example.com",
				Address:    netip.MustParseAddr("10.0.0.11"),
				Components: []platform.Component{platform.ComponentZooKeeper},
			},
			{Name: "svc2.example.com", Components: []platform.Component{platform.ComponentZooKeeper}},
			{Name: "mbox1.example.com", Components: []platform.Component{platform.ComponentMailstore}},
		}},
	}

	got, err := serverTargets(scope, checks.Host{})
	require.NoError(t, err)
	require.Equal(t, []serverTarget{
		{Name: "svc1.example.com", Node: "svc1.example.com", Address: "10.0.0.11:2181"},
		{Name: "svc2.example.com", Node: "svc2.example.com"},
	}, got)

	_, err = observeServer(t.Context(), checks.Host{}, got[1])
	require.ErrorIs(t, err, checks.ErrNoAddress)

	scope.Vantages[0].Release = platform.Release25_9
	got, err = serverTargets(scope, checks.Host{})
	require.NoError(t, err)
	require.Empty(t, got)
}

const (
	followerReply = "Zookeeper version: 3.8.4-9316c2a7a97e1666d8f4593f34dd6fc36ecc436c, built on 2024-02-12 22:16 UTC\n" +
		"Latency min/avg/max: 0/0.5/12\n" +
		"Received: 4\n" +
		"Sent: 3\n" +
		"Connections: 1\n" +
		"Outstanding: 0\n" +
		"Zxid: 0x2000000a1\n" +
		"Mode: follower\n" +
		"Node count: 139\n"
	leaderReply = "Zookeeper version: 3.8.4\n" +
		"Zxid: 0x2000000a1\n" +
		"Mode: leader\n" +
		"Node count: 139\n" +
		"Proposal sizes last/min/max: 32/32/105\n"
	idleReply           = "This ZooKeeper instance is not currently serving requests\n"
	notWhitelistedReply = "srvr is not executed because it is not in the whitelist.\n"
)

// newFakeServerHost returns a host that reaches one fake ZooKeeper server. handleClient serves the client port, and
// the AdminServer returns the documents, which are keyed by command.
func newFakeServerHost(t *testing.T, handleClient func(net.Conn), documents map[string]string) checks.Host {
	t.Helper()

	admin := pipe.HTTPServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, ok := documents[strings.TrimPrefix(r.URL.Path, "/commands/")]
		switch {
		case !ok:
			http.Redirect(w, r, "/commands/dump", http.StatusFound)
		case body == "endless":
			for err := error(nil); err == nil; {
				_, err = w.Write([]byte(`{"session_id_to_ephemeral_paths": {}}`))
			}

		default:
			io.WriteString(w, body)
		}
	}))

	return checks.Host{
		Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			serve := map[string]func(net.Conn){
				"10.0.0.11:2181":  handleClient,
				"10.0.0.11:18080": admin,
			}[address]

			if serve == nil {
				return nil, fmt.Errorf("nobody may dial %s", address)
			}

			return pipe.Dialer(serve)(ctx, network, address)
		}},
	}
}

// replyToSrvr returns a connection handler that answers the command srvr with text.
func replyToSrvr(text string) func(net.Conn) {
	return func(c net.Conn) {
		command := make([]byte, 4)
		if _, err := io.ReadFull(c, command); err == nil && string(command) == "srvr" {
			io.WriteString(c, text)
		}
	}
}

func TestObserve(t *testing.T) {
	brokers := `{"expiry_time_to_session_ids": {"7986000": [72058114348613632]},
		"session_id_to_ephemeral_paths": {"72058114348613632": ["/brokers/ids/3"], "1": ["/controller", "/brokers/ids/1"]}, "command": "dump", "error": null}`

	tests := map[string]struct {
		port  func(net.Conn)
		admin map[string]string
		want  string
	}{
		"follower": {
			port: replyToSrvr(followerReply),
			want: `{"mode": "follower", "zxid": 8589934753, "has_zxid": true}`,
		},
		"leader": {
			port:  replyToSrvr(leaderReply),
			admin: map[string]string{"dump": brokers},
			want:  `{"mode": "leader", "zxid": 8589934753, "has_zxid": true, "brokers": ["1", "3"]}`,
		},
		"leader without an AdminServer": {
			port: replyToSrvr(leaderReply),
			want: `{"mode": "leader", "zxid": 8589934753, "has_zxid": true,
			"no_brokers": "the AdminServer responded with 302 Found"}`,
		},
		"endless document": {
			port:  replyToSrvr(leaderReply),
			admin: map[string]string{"dump": "endless"},
			want: `{"mode": "leader", "zxid": 8589934753, "has_zxid": true,
			"no_brokers": "the response is larger than 1048576 bytes"}`,
		},
		"sessions withheld": {
			port:  replyToSrvr(leaderReply),
			admin: map[string]string{"dump": `{"command": "dump", "error": "not now"}`},
			want:  `{"mode": "leader", "zxid": 8589934753, "has_zxid": true, "no_brokers": "the AdminServer refuses the command dump"}`,
		},
		"no majority": {port: replyToSrvr(idleReply), want: `{"idle": true}`},
		"not allowed": {port: replyToSrvr(notWhitelistedReply), want: `{"withheld": true}`},
		"allowed over HTTP": {
			port: replyToSrvr(notWhitelistedReply),
			admin: map[string]string{
				"monitor": `{"server_state": "follower", "version": "3.8.4", "quorum_size": 3, "error": null}`,
			},
			want: `{"mode": "follower"}`,
		},
		"idle over HTTP": {
			port: replyToSrvr(notWhitelistedReply),
			admin: map[string]string{
				"monitor": `{"command": "monitor", "error": "This ZooKeeper instance is not currently serving requests"}`,
			},
			want: `{"idle": true}`,
		},
		"hangs up": {port: func(net.Conn) {}, want: `{"contact": {"state": "hung-up"}}`},
		"junk": {
			port: replyToSrvr("\x00\xff\x1b[2J"),
			want: `{"contact": {"state": "stranger", "words": "ZooKeeper server"}}`,
		},
		"no number": {port: replyToSrvr("Zxid: 0xnothing\nMode: follower\n"), want: `{"mode": "follower"}`},
		"silent, but over HTTP": {
			port:  func(c net.Conn) { io.Copy(io.Discard, c) },
			admin: map[string]string{"monitor": `{"server_state": "leader", "version": "3.8.4"}`, "dump": brokers},
			want:  `{"mode": "leader", "brokers": ["1", "3"]}`,
		},
		"silent": {port: func(c net.Conn) { io.Copy(io.Discard, c) }, want: `{"contact": {"state": "mute"}}`},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			bubble.Run(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
				defer cancel()

				data, err := observeServer(ctx, newFakeServerHost(t, test.port, test.admin),
					serverTarget{Address: "10.0.0.11:2181"})
				require.NoError(t, err)
				require.NoError(t, ctx.Err(), "the probe must return before its deadline")

				data.ResponseTimes = nil
				text, err := json.Marshal(data)
				require.NoError(t, err)

				require.JSONEq(t, test.want, string(text))
			})
		})
	}
}

// The probe retries during an election, and then records the voters that the new leader lists.
func TestObserveElection(t *testing.T) {
	var requests atomic.Int32

	port := func(conn net.Conn) {
		if requests.Add(1) < 3 {
			replyToSrvr(idleReply)(conn)
		} else {
			replyToSrvr(leaderReply)(conn)
		}
	}

	data, err := observeServer(t.Context(), newFakeServerHost(t, port, map[string]string{
		"dump": `{"session_id_to_ephemeral_paths": {}}`,
		"voting_view": `{"current_config": {"1": {"server_addresses": ["svc1.example.com:2888"], "learnerType": "participant"},
			"2": {"server_addresses": ["[::1]:2888", "10.0.0.12:2888"]}, "3": {"server_addresses": ["svc3.example.com:2888"]}}, "error": null}`,
	}), serverTarget{Address: "10.0.0.11:2181"})
	require.NoError(t, err)
	require.EqualValues(t, 3+len(data.ResponseTimes[1:]), requests.Load())

	data.ResponseTimes = nil
	require.Equal(t, serverData{
		Mode:    modeLeader,
		Zxid:    0x2000000a1,
		HasZxid: true,
		Voters:  []string{"::1", "svc1.example.com", "svc3.example.com"},
	}, data)
}

func TestObserveServerThatHangsUpAsAnElectionBegins(t *testing.T) {
	var requests atomic.Int32
	port := func(conn net.Conn) {
		if requests.Add(1) == 1 {
			replyToSrvr("")(conn)
		} else {
			replyToSrvr(leaderReply)(conn)
		}
	}

	data, err := observeServer(t.Context(), newFakeServerHost(t, port, nil), serverTarget{Address: "10.0.0.11:2181"})
	require.NoError(t, err)
	require.Equal(t, modeLeader, data.Mode)
}

func TestRefusedConnectionIsRecorded(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, l.Close())

	data, err := observeServer(t.Context(), checks.Host{Network: checkstest.FakeNetwork{}},
		serverTarget{Address: l.Addr().String()})
	require.NoError(t, err)

	text, err := json.Marshal(data)
	require.NoError(t, err)
	require.JSONEq(t, `{"contact": {"state": "refused"}}`, string(text))
}

// An interrupted probe returns an error, so that the server is not blamed.
func TestInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	host := newFakeServerHost(t, func(c net.Conn) {
		cancel()
		io.Copy(io.Discard, c)
	}, nil)

	_, err := observeServer(ctx, host, serverTarget{Address: "10.0.0.11:2181"})
	require.ErrorIs(t, err, context.Canceled)
}

func TestClusters(t *testing.T) {
	nodes := []string{"svc1.example.com", "svc2.example.com", "svc3.example.com"}
	tests := map[string][]string{"healthy": nodes, "server_down": nodes[1:], "no_quorum": nodes[1:2], "standalone": nodes[1:]}

	for name, able := range tests {
		c := checkstest.ReadCase(t, Module, name)
		_, clusters := judgeEnsemble(c.Scope, checks.NewObservations(c.Seen))
		require.Len(t, clusters, 1)

		got := clusters[0]
		require.Equal(t, nodes, got.Members, name)
		require.Equal(t, able, got.Able, name)
		require.Equal(t, 2, got.Needs, name)
	}
}

// Without an inventory the size of the ensemble is unknown, so the judge returns no cluster.
func TestNoClusterWithoutInventory(t *testing.T) {
	for _, name := range []string{"no_inventory_follower", "no_inventory_leader", "no_inventory_standalone"} {
		c := checkstest.ReadCase(t, Module, name)
		_, clusters := judgeEnsemble(c.Scope, checks.NewObservations(c.Seen))
		require.Empty(t, clusters, name)
	}
}

func FuzzParse(f *testing.F) {
	seeds := []string{
		"",
		"Zookeeper version: 3.8.0-${mvngit.commit.id}, built on 2024-12-29 17:54 UTC\nZxid: 0x100000000\nMode: leader\n",
		notServingMessage,
		"srvr " + notWhitelistedMessage + ".",
		"Mode:",
		"Mode: follower\nZxid: -1\nZxid: 0xffffffffffffffffff",
	}

	for _, seed := range seeds {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, text string) {
		s := parseSrvrReply(text)
		outcomes := 0
		for _, isSet := range []bool{s.Contact != (peer.Contact{}), s.Withheld, s.Idle, s.Mode != ""} {
			if isSet {
				outcomes++
			}
		}

		require.Equal(t, 1, outcomes, "one verdict on every answer: %+v", s)
	})
}
