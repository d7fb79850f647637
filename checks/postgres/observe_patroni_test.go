package postgres

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/pipe"
	"carbonio-check/platform"
)

const (
	leaderStatusJSON = `{"state": "running", "role": "primary", "server_version": 160004, "xlog": {"location": 67108864}, "timeline": 3,
 "replication": [{"application_name": "svc2.example.com", "state": "streaming"}], "dcs_last_seen": 1795298746,
 "database_system_identifier": "77", "patroni": {"version": "4.0.4", "scope": "carbonio-psql-cluster", "name": "svc1.example.com"}}`
	clusterJSON = `{"members": [{"name": "svc1.example.com", "role": "leader", "state": "running", "api_url": "http://127.0.0.1:8008/patroni", "host": "10.0.0.1", "port": 5432, "timeline": 3},
 {"name": "svc2.example.com", "role": "replica", "state": "streaming", "timeline": 3, "lag": 0}], "scope": "carbonio-psql-cluster"}`
	historyJSON = `[[1, 100, "no recovery target specified", "2026-11-21T22:06:20.643260+00:00",` +
		` "svc2.example.com"], [2, 200, "no recovery target specified"]]`
)

// servePatroni starts a fake Patroni and returns its address. It responds with 503 to paths that have no answer.
func servePatroni(t *testing.T, responses map[string]string) string {
	t.Helper()

	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if responses[r.URL.Path] == "" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_, _ = io.WriteString(w, responses[r.URL.Path])
	}))
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

func observePatroniAt(t *testing.T, ctx context.Context, address string) (patroniData, error) {
	t.Helper()

	data, err := observePatroni(ctx, checks.Host{Network: checkstest.FakeNetwork{DialFunc: dialExceptPostgres}},
		patroniTarget{Name: "svc1.example.com", Node: "svc1.example.com", Address: address})
	raw, failed := json.Marshal(data)
	require.NoError(t, failed)

	var a patroniData
	require.NoError(t, json.Unmarshal(raw, &a))

	return a, err
}

// dialExceptPostgres refuses port 5432, so that the tests never reach a real PostgreSQL on this machine.
func dialExceptPostgres(ctx context.Context, network, address string) (net.Conn, error) {
	if strings.HasSuffix(address, ":5432") {
		return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	}
	return (&net.Dialer{}).DialContext(ctx, network, address)
}

// A manualDeadlineContext expires only when the test calls expire, however busy the machine is.
type manualDeadlineContext struct {
	context.Context
	over   chan struct{}
	expire func()
}

func withManualDeadline(ctx context.Context) manualDeadlineContext {
	expired := make(chan struct{})
	return manualDeadlineContext{ctx, expired, sync.OnceFunc(func() { close(expired) })}
}

func (e manualDeadlineContext) Done() <-chan struct{} { return e.over }

func (e manualDeadlineContext) Err() error {
	select {
	case <-e.over:
		return context.DeadlineExceeded
	default:
		return nil
	}
}

func timeoutContext(t *testing.T, d time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

func TestObserveMember(t *testing.T) {
	data, err := observePatroniAt(t, timeoutContext(t, 5*time.Second),
		servePatroni(t, map[string]string{
			"/patroni": leaderStatusJSON,
			"/cluster": clusterJSON,
			"/history": historyJSON,
		}))
	require.NoError(t, err)
	require.Equal(t, "primary", data.Status.Role)
	require.True(t, data.Status.isRunningLeader())
	require.Equal(t, []walSender{{Name: "svc2.example.com", State: "streaming"}}, data.Status.Replication)
	require.Len(t, data.Cluster.Members, 2)
	require.False(t, data.Date.IsZero())
	require.Equal(t, []failoverEvent{
		{1, time.Date(2026, 11, 21, 22, 6, 20, 643260000, time.UTC), "svc2.example.com"}, {endedTimeline: 2},
	}, withUTCTimes(parseFailovers(data.History)))
}

func withUTCTimes(events []failoverEvent) []failoverEvent {
	for i := range events {
		if !events[i].at.IsZero() {
			events[i].at = events[i].at.UTC()
		}
	}
	return events
}

// The role names of Patroni 2, 3 and 4 are all understood.
func TestRoles(t *testing.T) {
	tests := map[string]bool{
		"master":         true,
		"primary":        true,
		"standby_leader": true,
		"replica":        false,
		"sync_standby":   false,
		"quorum_standby": false,
	}

	for role, wantLeader := range tests {
		require.Equal(t, wantLeader, memberStatus{State: "running", Role: role}.isRunningLeader(), role)
		require.False(t, memberStatus{State: "stopped", Role: role}.isRunningLeader(), role)
	}

	var v clusterListing
	require.NoError(t,
		json.Unmarshal([]byte(
			`{"members": [{"lag": "unknown"}, {"lag": -7}, {"lag": 1e308}, {"lag": 21832320}, {"lag": null}, {}]}`,
		), &v))
	require.Equal(t, []listedMember{{Lag: -1}, {Lag: -1}, {Lag: -1}, {Lag: 21832320}, {Lag: -1}, {}}, v.Members)
}

// An unusable response is recorded as a probe error, and not as a node that does not respond.
func TestObserveBadly(t *testing.T) {
	healthy := map[string]string{"/patroni": leaderStatusJSON, "/cluster": clusterJSON, "/history": historyJSON}
	withResponse := func(path, body string) map[string]string {
		changed := maps.Clone(healthy)
		changed[path] = body
		return changed
	}

	const notJSON = "it is not the expected JSON"

	tests := map[string]struct {
		responses                map[string]string
		status, cluster, history string // These are the expected errors of the three requests.
	}{
		"10 MiB": {
			responses: withResponse("/cluster", `{"members": [`+strings.Repeat(`{"name": "x"},`, 10<<20/14)+`{}]}`),
			status:    "",
			cluster:   "/cluster: the response is larger than 1048576 bytes",
			history:   "",
		},
		"10 MiB of status": {
			responses: withResponse("/patroni",
				`{"replication": [`+strings.Repeat(`{"state": "x"},`, 10<<20/15)+`{}]}`),
			status:  "/patroni: the response is larger than 1048576 bytes",
			cluster: "",
			history: "",
		},
		"200 members": {
			responses: withResponse("/cluster", `{"members": [`+strings.Repeat(`{},`, 200)+`{}]}`),
			status:    "",
			cluster:   "/cluster: the response lists more than 100 members",
			history:   "",
		},
		"200 replicas": {
			responses: withResponse("/patroni",
				`{"state": "running", "role": "master", "replication": [`+strings.Repeat(`{},`, 200)+`{}]}`),
			status:  "/patroni: the response is not from Patroni",
			cluster: "",
			history: "",
		},
		"tags of 100 KB": {
			responses: withResponse("/cluster",
				`{"members": [{"tags": {"nofailover": [`+strings.Repeat(`{},`, 30_000)+`{}]}}]}`),
			status:  "",
			cluster: "/cluster: the response is not from Patroni",
			history: "",
		},
		"a state of 100 KB": {
			responses: withResponse("/patroni", `{"state": "`+strings.Repeat("x", 100_000)+`", "role": "master"}`),
			status:    "/patroni: the response is not from Patroni",
			cluster:   "",
			history:   "",
		},
		"300,000 members": {
			responses: withResponse("/cluster", `{"members": [`+strings.Repeat(`{},`, 300_000)+`{}]}`),
			status:    "",
			cluster:   "/cluster: the response contains more than 200000 values",
			history:   "",
		},
		"no JSON": {
			responses: withResponse("/patroni", "<html>"),
			status:    "/patroni: " + notJSON,
			cluster:   "",
			history:   "",
		},
		"another's JSON": {
			responses: withResponse("/patroni", `{"status": "ok"}`),
			status:    "/patroni: the response is not from Patroni",
			cluster:   "",
			history:   "",
		},
		"null": {responses: withResponse("/patroni", "null"), status: "/patroni: " + notJSON, cluster: "", history: ""},
		"timeline of 1e308": {
			responses: withResponse("/patroni", `{"state": "running", "role": "replica", "timeline": 1e308}`),
			status:    "/patroni: " + notJSON,
			cluster:   "",
			history:   "",
		},
		"members no list": {
			responses: withResponse("/cluster", `{"members": "svc1"}`),
			status:    "",
			cluster:   "/cluster: " + notJSON,
			history:   "",
		},
		"cluster null": {
			responses: withResponse("/cluster", "null"),
			status:    "",
			cluster:   "/cluster: " + notJSON,
			history:   "",
		},
		"history of no events": {
			responses: withResponse("/history", `{"a": 1}`),
			status:    "",
			cluster:   "",
			history:   "/history: " + notJSON,
		},
		"store lost": {
			responses: withResponse("/cluster", ""),
			status:    "",
			cluster:   "/cluster: HTTP status 503",
			history:   "",
		},
		"no Patroni": {responses: map[string]string{}, status: "/patroni: HTTP status 503", cluster: "", history: ""},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			data, err := observePatroniAt(t, timeoutContext(t, 5*time.Second), servePatroni(t, test.responses))
			require.Empty(t, data.Contact)

			if test.status != "" {
				require.EqualError(t, err, test.status)
				require.Nil(t, data.Status)
				return
			}
			require.NoError(t, err)
			require.Equal(t, test.cluster == "", data.Cluster != nil)

			probeErrors := map[string]*checks.ProbeError{
				"cluster " + test.cluster: data.ClusterError,
				"history " + test.history: data.HistoryError,
			}

			for want, got := range probeErrors {
				_, want, _ = strings.Cut(want, " ")
				if want == "" {
					require.Nil(t, got)
					continue
				}
				require.Equal(t, &checks.ProbeError{Code: checks.CodeOther, Words: want}, got)
			}
		})
	}
}

func TestRedirectsAndAPIURLAreNotFollowed(t *testing.T) {
	var followed atomic.Bool
	trap := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { followed.Store(true) }))
	defer trap.Close()

	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/cluster" {
			_, _ = io.WriteString(w, strings.ReplaceAll(clusterJSON, "http://127.0.0.1:8008", trap.URL))
			return
		}
		http.Redirect(w, r, trap.URL, http.StatusFound)
	}))

	defer s.Close()
	a, err := observePatroniAt(t, timeoutContext(t, 5*time.Second), s.Listener.Addr().String())
	require.ErrorContains(t, err, "/patroni: HTTP status 302")
	require.NotNil(t, a.Cluster)
	require.False(t, followed.Load())
}

func TestSilence(t *testing.T) {
	ctx := withManualDeadline(t.Context())

	hanging := checkstest.Serve(t, func(conn net.Conn) {
		if r, err := http.ReadRequest(bufio.NewReader(conn)); err == nil && r.URL.Path == "/patroni" {
			ctx.expire()
		}
		_, _ = conn.Read(make([]byte, 1)) // Block until the client closes the connection.
	})

	data, err := observePatroniAt(t, ctx, hanging)
	require.NoError(t, err)
	require.Equal(t, patroniData{Contact: peer.Contact{State: peer.AcceptsButSilent}}, data)

	closed, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	closed.Close()

	data, err = observePatroniAt(t, timeoutContext(t, 5*time.Second), closed.Addr().String())
	require.NoError(t, err)
	require.Equal(t, patroniData{
		Contact:         peer.Contact{State: peer.Refused},
		PostgresContact: peer.Contact{State: peer.Refused},
	}, data)

	data, err = observePatroniAt(t, timeoutContext(t, 5*time.Second), checkstest.Serve(t, func(net.Conn) {}))
	require.NoError(t, err)
	require.Equal(t, patroniData{
		Contact:         peer.Contact{State: peer.HungUp},
		PostgresContact: peer.Contact{State: peer.Refused},
	}, data)

	data, err = observePatroniAt(t, timeoutContext(t, 5*time.Second),
		checkstest.Serve(t, func(c net.Conn) { _, _ = io.WriteString(c, "220 smtp.example.com\r\n") }))
	require.ErrorContains(t, err, "/patroni: ")
	require.Equal(t, patroniData{PostgresContact: peer.Contact{State: peer.Refused}}, data)

	_, err = observePatroniAt(t, timeoutContext(t, time.Second), "")
	require.ErrorIs(t, err, checks.ErrNoAddress)

	canceled, cancel := context.WithCancel(t.Context())
	cancel()

	data, err = observePatroniAt(t, canceled, hanging)
	require.ErrorIs(t, err, context.Canceled)
	require.Empty(t, data)
}

// net/http returns an unexported error if the server closes the connection before the request is written.
func TestHungUpEarly(t *testing.T) {
	early := errors.New("http: server closed idle connection")
	client := newHTTPClient(checkstest.FakeNetwork{}, "10.0.0.1:8008")
	client.accepted.Store(true)

	contact, err := client.classifyFailure(t.Context(), early)
	require.NoError(t, err)
	require.Equal(t, peer.Contact{State: peer.HungUp}, contact)

	client.received.Store(true) // A server that sent data did not simply hang up.
	contact, err = client.classifyFailure(t.Context(), early)
	require.Equal(t, early, err)
	require.Empty(t, contact)
}

func TestDialErrorsAreClassified(t *testing.T) {
	router := netip.MustParseAddr("10.0.0.254")

	tests := []struct {
		dial func() error
		want peer.Contact
	}{
		{want: peer.Contact{State: peer.NoResponse}},
		{
			dial: func() error { return &net.OpError{Op: "dial", Err: syscall.EHOSTUNREACH} },
			want: peer.Contact{State: peer.Unreachable, Words: "no route to host"},
		},
		{
			dial: func() error {
				return &checks.RejectedError{By: router, Reason: "port unreachable", Err: syscall.ECONNREFUSED}
			},
			want: peer.Contact{State: peer.Rejected, By: router, Words: "port unreachable"},
		},
		{
			dial: func() error { return &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED} },
			want: peer.Contact{State: peer.Refused},
		},
		// A local limit is no fault of the node.
		{dial: func() error { return &net.OpError{Op: "dial", Err: syscall.EMFILE} }, want: peer.Contact{}},
		{dial: func() error { return errors.New("a proxy of sorts") }, want: peer.Contact{}},
	}

	for _, test := range tests {
		var ctx context.Context

		host := checks.Host{
			Network: checkstest.FakeNetwork{DialFunc: func(dialling context.Context, _, _ string) (net.Conn, error) {
				if test.dial != nil {
					return nil, test.dial()
				}
				ctx.(manualDeadlineContext).expire() // The dial times out.
				<-dialling.Done()
				return nil, dialling.Err()
			}},
			Secret: func(platform.SecretRef) (string, error) { return "hunter2", nil },
		}

		ctx = withManualDeadline(t.Context())
		a, err := observePatroni(ctx, host, patroniTarget{Address: "10.0.0.1:8008"})
		require.Equal(t, test.want, a.Contact)
		require.Equal(t, test.want == peer.Contact{}, err != nil, "%v", err)

		ctx = withManualDeadline(t.Context())
		data, err := observeLogin(ctx, host, checks.Target[loginParams]{Address: "10.0.0.1:5432"})
		require.Equal(t, sqlSessionData{Contact: test.want}, data)
		require.Equal(t, test.want == peer.Contact{}, err != nil, "%v", err)
	}
}

// An interrupted probe returns an error, but keeps the data that it had already read.
func TestInterrupted(t *testing.T) {
	for after := 50 * time.Millisecond; ; after *= 2 { // Retry until the delay is long enough for this machine.
		ctx, cancel := context.WithCancel(t.Context())

		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/patroni" {
				_, _ = io.WriteString(w, leaderStatusJSON)
				return
			}
			time.AfterFunc(after, cancel)
			<-r.Context().Done()
		}))

		data, err := observePatroniAt(t, ctx, s.Listener.Addr().String())
		cancel()
		s.Close()

		require.ErrorIs(t, err, context.Canceled)

		if data.Status != nil {
			return
		}

		require.Less(t, after, time.Minute)
	}
}

// A member's own status is recorded even if its requests to the DCS hang.
func TestStoreHangs(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		server := pipe.HTTPServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/patroni" {
				<-r.Context().Done()
				return
			}
			_, _ = io.WriteString(w, leaderStatusJSON)
		}))

		ctx := timeoutContext(t, time.Second)

		data, err := observePatroniInMemory(ctx, server)
		require.NoError(t, err)
		require.NoError(t, ctx.Err(), "the probe must not wait for its deadline")
		require.NotNil(t, data.Status)
		require.Nil(t, data.Cluster)
		require.Equal(t, &checks.ProbeError{Code: checks.CodeTimeout}, data.ClusterError)
		require.Equal(t, &checks.ProbeError{Code: checks.CodeTimeout}, data.HistoryError)
	})
}

func observePatroniInMemory(ctx context.Context, server func(net.Conn)) (patroniData, error) {
	target := patroniTarget{Name: "svc1.example.com", Node: "svc1.example.com", Address: "10.0.0.11:8008"}
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		if address != target.Address {
			return nil, syscall.ECONNREFUSED
		}
		return pipe.Dialer(server)(ctx, network, address)
	}
	return observePatroni(ctx, checks.Host{Network: checkstest.FakeNetwork{DialFunc: dial}}, target)
}

// If PostgreSQL hangs, Patroni still lists the cluster but does not return its own status.
func TestStatusHangs(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		server := pipe.HTTPServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/patroni" {
				<-r.Context().Done()
				return
			}
			_, _ = io.WriteString(w, map[string]string{"/cluster": clusterJSON, "/history": historyJSON}[r.URL.Path])
		}))

		a, err := observePatroniInMemory(timeoutContext(t, time.Second), server)
		require.NoError(t, err)
		require.Equal(t, peer.Contact{State: peer.AcceptsButSilent}, a.Contact)
		require.NotNil(t, a.Cluster)
	})
}

func TestLaggingReplicaIsQueriedTwice(t *testing.T) {
	var requests atomic.Int64

	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/patroni" {
			_, _ = io.WriteString(w, "[]")
			return
		}

		replayed := 2<<20 - 1 + requests.Add(1)
		fmt.Fprintf(w,
			`{"state": "running", "role": "replica", "xlog": {"received_location": %d, "replayed_location": %d}}`,
			4<<20, replayed)
	}))

	defer s.Close()
	a, _ := observePatroniAt(t, timeoutContext(t, 5*time.Second), s.Listener.Addr().String())
	require.EqualValues(t, 2<<20, a.Status.WAL.Replayed)
	require.EqualValues(t, 2<<20+1, a.LaterStatus.WAL.Replayed)
	require.EqualValues(t, 2, requests.Load())
}

// A leader that does not yet stream to a running replica is queried a second time.
func TestReplicaJoins(t *testing.T) {
	var requests atomic.Int64

	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/cluster":
			_, _ = io.WriteString(w,
				`{"members": [{"name": "svc1", "role": "leader", "state": "running"},`+
					` {"name": "svc2", "role": "replica", "state": "running"}]}`)

		case r.URL.Path != "/patroni":
			_, _ = io.WriteString(w, "[]")
		case requests.Add(1) == 1:
			_, _ = io.WriteString(w, `{"state": "running", "role": "master", "xlog": {"location": 1}}`)

		default:
			_, _ = io.WriteString(w,
				`{"state": "running", "role": "master", "xlog": {"location": 1},`+
					` "replication": [{"application_name": "svc2", "state": "streaming"}]}`)
		}
	}))

	defer s.Close()
	data, err := observePatroniAt(t, timeoutContext(t, 5*time.Second), s.Listener.Addr().String())
	require.NoError(t, err)
	require.Empty(t, data.Status.Replication)
	require.NotNil(t, data.LaterStatus)
	require.Equal(t, "svc2", data.LaterStatus.Replication[0].Name)
	require.EqualValues(t, 2, requests.Load())
}

// PostgreSQL may still run when Patroni does not respond, so the probe contacts it without a login.
func TestContactPostgres(t *testing.T) {
	tests := map[string]peer.Contact{
		"S": {State: peer.Open},
		"N": {State: peer.Open},
		"E": {State: peer.Open},
		"H": {State: peer.WrongProtocol, Words: "PostgreSQL server"},
		"":  {State: peer.HungUp},
	}

	for reply, want := range tests {
		address := checkstest.Serve(t, func(c net.Conn) {
			requests := make([]byte, 8)
			if _, err := io.ReadFull(c, requests); err == nil &&
				string(requests) == "\x00\x00\x00\x08\x04\xd2\x16\x2f" {
				_, _ = io.WriteString(c, reply)
			}
		})

		network := checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, network, address)
		}}

		responded := make(chan bool, 1)
		responded <- false
		require.Equal(t, want,
			pingPostgresIfPatroniSilent(timeoutContext(t, time.Minute), responded, network, "10.0.0.1:8008"), reply)

		responded <- true
		require.Empty(t,
			pingPostgresIfPatroniSilent(timeoutContext(t, time.Minute), responded, network, "10.0.0.1:8008"), reply)
	}
}

// During an election the probe repeats its queries until the member and the DCS agree.
func TestElection(t *testing.T) {
	var requests atomic.Int64

	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch elected := requests.Load() > 2; {
		case r.URL.Path == "/patroni" && !elected:
			requests.Add(1)
			_, _ = io.WriteString(w, `{"state": "running", "role": "replica", "cluster_unlocked": true}`)

		case r.URL.Path == "/patroni":
			_, _ = io.WriteString(w, `{"state": "running", "role": "primary"}`)
		case r.URL.Path == "/cluster":
			_, _ = io.WriteString(w, map[bool]string{false: `{"members": []}`, true: clusterJSON}[elected])
		default:
			_, _ = io.WriteString(w, "[]")
		}
	}))

	defer s.Close()
	data, err := observePatroniAt(t, timeoutContext(t, time.Minute), s.Listener.Addr().String())
	require.NoError(t, err)
	require.True(t, data.Status.Unlocked)
	require.True(t, data.latestStatus().isRunningLeader())
	require.Equal(t, "svc1.example.com", data.Cluster.lockHolder())
}

// Only the settings that the checks need are recorded, because the others may contain secrets.
func TestConfig(t *testing.T) {
	responses := map[string]string{"/patroni": leaderStatusJSON, "/cluster": clusterJSON, "/history": historyJSON}

	tests := map[string]map[string]json.RawMessage{
		`{"ttl": 30, "pause": null, "loop_wait": "10", "retry_timeout": null, "postgresql": {"parameters": {"primary_conninfo": "password=x"}}}`: {"ttl": json.RawMessage("30"), "loop_wait": json.RawMessage(`"10"`)},
		`{"ttl": {"a": [1]}, "synchronous_mode": "quorum"}`: {"synchronous_mode": json.RawMessage(`"quorum"`)},
		`{"ttl": "` + strings.Repeat("9", 5000) + `"}`:      nil,
		`[]`: nil,
		"":   nil,
	}

	for text, want := range tests {
		responses["/config"] = text
		data, err := observePatroniAt(t, timeoutContext(t, time.Minute), servePatroni(t, responses))
		require.NoError(t, err)
		require.Equal(t, want, data.Config, text)
	}
}
