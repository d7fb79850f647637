package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

const (
	// maxBody bounds an answer, in bytes; Patroni's and HAProxy's are a few kilobytes.
	maxBody = 1 << 20
	// maxFailovers bounds the history that is kept; Patroni keeps 1000.
	maxFailovers = 20
	// settle is how long a replica that seems to be behind gets before it is asked
	// again: one look cannot show whether it makes progress.
	settle = time.Second
	// rounds bounds how often a member is asked while the leader changes.
	rounds = 10
	// maxLag is Patroni's maximum_lag_on_failover (patroni.config.yaml).
	maxLag = 1 << 20
	// maxListed bounds each list of an answer, and maxText each text in one: a cluster
	// has a handful of members.
	maxListed = 100
	maxText   = 1 << 10
)

// An answer is all that Patroni on one node reports.
type answer struct {
	// Contact is how the attempt to get the status ended where it failed. The status
	// comes from PostgreSQL: when that hangs, the rest may still arrive.
	Contact peer.Contact `json:"contact,omitzero"`
	// Database is how PostgreSQL itself was reached, without a login; asked only
	// where Patroni did not report its status.
	Database peer.Contact               `json:"database,omitzero"`
	Status   *status                    `json:"status,omitempty"`  // of itself: GET /patroni
	Later    *status                    `json:"later,omitempty"`   // the same again, where something was in motion
	Cluster  *topology                  `json:"cluster,omitempty"` // of all members: GET /cluster
	History  [][]any                    `json:"history,omitempty"` // [timeline, LSN, reason, time, new leader], oldest first: GET /history
	Config   map[string]json.RawMessage `json:"config,omitempty"`  // of the whole cluster, what is judged of it: GET /config
	// Date is the time by the member's own clock when it reported its status.
	Date time.Time `json:"date,omitzero"`
	// ClusterUnseen and HistoryUnseen are why a member that reported its status did
	// not report the rest.
	ClusterUnseen *checks.ProbeError `json:"cluster_unseen,omitempty"`
	HistoryUnseen *checks.ProbeError `json:"history_unseen,omitempty"`
}

// A status is what a member reports of itself. Patroni 2 and 3 call the leader
// "master", 4 "primary".
type status struct {
	State         string   `json:"state"`
	Role          string   `json:"role"`
	Started       string   `json:"postmaster_start_time,omitempty"` // "2026-11-21 22:05:33.368684+00:00"
	ServerVersion int      `json:"server_version,omitempty"`        // 160004
	Timeline      int      `json:"timeline,omitempty"`
	XLog          xlog     `json:"xlog"`
	Replication   []sender `json:"replication,omitempty"`
	Unlocked      bool     `json:"cluster_unlocked,omitempty"`
	Failsafe      bool     `json:"failsafe_mode_is_active,omitempty"`
	Pause         bool     `json:"pause,omitempty"`
	DCSLastSeen   int64    `json:"dcs_last_seen,omitempty"` // seconds since 1970
	System        string   `json:"database_system_identifier,omitempty"`
	NoWatchdog    bool     `json:"watchdog_failed,omitempty"`
	Restart       bool     `json:"pending_restart,omitempty"`
	// Scheduled is the restart that someone asked for.
	Scheduled *struct {
		Schedule string `json:"schedule"`
	} `json:"scheduled_restart,omitempty"`
	Tags    tags `json:"tags,omitzero"`
	Patroni struct {
		Version string `json:"version"`
		Scope   string `json:"scope"`
		Name    string `json:"name,omitempty"` // not in every version
	} `json:"patroni"`
}

// The states of a PostgreSQL that accepts connections; streaming is also that of a
// replica's connection to the leader. Unasked is that of one that runs but did not
// tell Patroni what it is.
const (
	running   = "running"
	streaming = "streaming"
	unasked   = "unknown"
	copying   = "creating replica"
)

// changing are the states of a member that is on its way to another one
// (https://github.com/patroni/patroni/blob/v4.0.4/patroni/postgresql/misc.py).
var changing = []string{copying, "starting", "restarting", "stopping", "initializing new cluster", "in archive recovery", unasked}

// standbyLeader is the role of the leader of a cluster that only follows another.
const standbyLeader = "standby_leader"

// leads says whether the member leads, according to itself.
func (s status) leads() bool { return s.State == running && s.led() }

// led says whether the member led when its PostgreSQL was last asked.
func (s status) led() bool {
	return slices.Contains([]string{"primary", "master", standbyLeader}, s.Role)
}

// streams is the state of the replication to a replica of that name; empty when
// nothing is sent to it. PostgreSQL cuts names to the length of its identifiers.
func (s status) streams(name string) (state string) {
	for _, r := range s.Replication {
		if strings.EqualFold(r.Name, name[:min(len(name), 63)]) && state != streaming {
			state = r.State
		}
	}
	return state
}

// xlog holds positions in bytes: one for a leader, two for a replica.
type xlog struct {
	Location int64 `json:"location,omitempty"`
	Received int64 `json:"received_location,omitempty"`
	Replayed int64 `json:"replayed_location,omitempty"`
	Paused   bool  `json:"paused,omitempty"`
}

// A sender is a replica that a server streams to, by its name in Patroni.
type sender struct {
	Name  string `json:"application_name"`
	State string `json:"state"`
	Sync  string `json:"sync_state,omitempty"` // "async", "potential", "sync", "quorum"
}

// A topology is the cluster as a member finds it in the store.
type topology struct {
	Members   []entry     `json:"members"`
	Pause     bool        `json:"pause,omitempty"`
	Scheduled *switchover `json:"scheduled_switchover,omitempty"`
}

// A switchover is a change of the leader that someone asked for.
type switchover struct {
	At   string `json:"at"`
	From string `json:"from,omitempty"`
	To   string `json:"to,omitempty"`
}

// An entry is a member of a topology. Its api_url is where the other members ask it: with
// Carbonio that is loopback, and nothing here must follow it.
type entry struct {
	Name  string `json:"name"`
	Role  string `json:"role"` // "leader", "replica", "sync_standby", "standby_leader", …
	State string `json:"state"`
	Host  string `json:"host,omitempty"`
	API   string `json:"api_url,omitempty"`
	Lag   lag    `json:"lag,omitempty"`
	Tags  tags   `json:"tags,omitzero"`
}

func (e entry) leads() bool { return e.Role == "leader" || e.Role == standbyLeader }

// synchronous says whether every commit waits for the member, or for one like it.
func (e entry) synchronous() bool { return e.Role == "sync_standby" || e.Role == "quorum_standby" }

// Tags are those that decide who may take over, as they are in JSON: Patroni takes what
// YAML makes of them.
type tags struct {
	NoFailover json.RawMessage `json:"nofailover,omitempty"`
	Priority   json.RawMessage `json:"failover_priority,omitempty"`
}

// nofailover says whether the tags keep the member from taking over. A priority of
// 0 does the same, unless nofailover is given as well
// (https://github.com/patroni/patroni/blob/v4.0.4/patroni/tags.py).
func (t tags) nofailover() bool {
	if given := string(t.NoFailover); given != "" {
		return given != "false" && given != "null"
	}
	priority, given := numeric(t.Priority)
	return given && priority <= 0
}

func (t tags) tooLong() bool { return max(len(t.NoFailover), len(t.Priority)) > maxText }

// numeric reads a number, which YAML may have made a text of.
func numeric(raw json.RawMessage) (float64, bool) {
	n, err := strconv.ParseFloat(strings.Trim(string(raw), `"`), 64)
	return n, err == nil
}

// leader is the name of the member that holds the leader lock; empty without one.
func (t topology) leader() string {
	if i := slices.IndexFunc(t.Members, entry.leads); i >= 0 {
		return t.Members[i].Name
	}
	return ""
}

func (t topology) names() []string {
	names := make([]string, len(t.Members))
	for i, e := range t.Members {
		names[i] = e.Name
	}
	slices.Sort(names)
	return names
}

// A lag is a number of bytes, as last measured by the members.
type lag int64

// unknownLag is the lag of a member that is not running: the word "unknown".
const unknownLag lag = -1

// UnmarshalJSON accepts anything: what is not a number of bytes is unknown.
func (l *lag) UnmarshalJSON(b []byte) error {
	n, err := strconv.ParseInt(string(b), 10, 64)
	if *l = lag(n); err != nil || n < 0 {
		*l = unknownLag
	}
	return nil
}

// observeMember asks Patroni on one node for everything at once: a store that hangs
// must not hide what the member reports of itself.
func observeMember(ctx context.Context, host checks.Host, t target) (answer, error) {
	if t.Address == "" {
		return answer{}, checks.ErrNoAddress
	}
	ctx, cancel := checks.WithTimeFraction(ctx, 0.9)
	defer cancel()
	c, rest := newClient(host.Network, t.Address), newClient(host.Network, t.Address)
	defer c.Close()
	defer rest.Close()
	var a answer
	var all sync.WaitGroup
	var err, clusterErr, historyErr error
	var database peer.Contact
	responded := make(chan bool, 1)
	all.Go(func() {
		a.Status, a.Date, err = c.status(ctx)
		if responded <- err == nil; err != nil {
			a.Contact, err = c.ended(ctx, err)
		}
	})
	all.Go(func() { database = observeDatabase(ctx, responded, host.Network, t.Address) })
	all.Go(func() { a.Cluster, clusterErr = rest.cluster(ctx) })
	all.Go(func() { a.History, _, historyErr = fetch[[][]any](ctx, rest, "/history") })
	all.Go(func() { a.Config = rest.config(ctx) })
	all.Wait()
	a.History = a.History[max(0, len(a.History)-maxFailovers):]
	if a.Status == nil {
		a.Database = database
		return a, err
	}
	for again := 0; again < rounds && a.electing(t) || again == 0 && a.behind(t); again++ {
		later, view := c.again(ctx, rest)
		if later == nil {
			break
		}
		if a.Later = later; view != nil {
			a.Cluster, clusterErr = view, nil
		}
	}
	a.ClusterUnseen, a.HistoryUnseen = reason(clusterErr), reason(historyErr)
	if errors.Is(ctx.Err(), context.Canceled) {
		return a, ctx.Err()
	}
	return a, nil
}

func reason(err error) *checks.ProbeError {
	if err == nil {
		return nil
	}
	why := checks.ClassifyError(err)
	return &why
}

// last is the latest status that a member reported; empty when it did not.
func (a answer) last() status { return *cmp.Or(a.Later, a.Status, &status{}) }

// electing says whether the member and the store do not agree yet on who leads, as
// for some seconds when the leader changes.
func (a answer) electing(t target) bool {
	s, own := a.last(), a.entry(t)
	switch {
	case a.Cluster == nil || s.Failsafe:
		return false
	case s.Unlocked || a.Cluster.leader() == "":
		return true
	}
	return own.Name != "" && own.leads() != s.leads()
}

// behind says whether a replica seems not to keep up, according to itself or to the
// cluster; or whether a leader does not stream to a replica that runs, as is so for
// some seconds when it joins.
func (a answer) behind(t target) bool {
	s := a.Status
	switch {
	case s.State != running:
		return false
	case s.leads():
		return a.Cluster != nil && slices.ContainsFunc(a.Cluster.Members, func(e entry) bool {
			return !e.leads() && (e.State == running || e.State == streaming) && s.streams(e.Name) == ""
		})
	case s.XLog.Received-s.XLog.Replayed > maxLag:
		return true
	}
	return a.entry(t).Lag > maxLag
}

// entry is the node in the topology, found by its name, which the playbooks take
// from the inventory, or else by its address; empty when it is not there.
func (a answer) entry(t target) entry {
	if a.Cluster == nil {
		return entry{}
	}
	host, _, _ := net.SplitHostPort(t.Address) // empty without an address
	i := slices.IndexFunc(a.Cluster.Members, func(e entry) bool { return strings.EqualFold(e.Name, t.Node) })
	if i < 0 && host != "" {
		i = slices.IndexFunc(a.Cluster.Members, func(e entry) bool { return e.Host == host })
	}
	if i < 0 {
		return entry{}
	}
	return a.Cluster.Members[i]
}

// A client asks an HTTP server, and knows how far its connections came: the error of
// a request alone does not show it.
type client struct {
	*peer.HTTPClient
	*dialer
	base string
}

// A dialer notes whether a connection was accepted, and whether anything was received.
type dialer struct {
	checks.Network
	accepted, received atomic.Bool
}

func (d *dialer) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	c, err := d.Network.Dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	d.accepted.Store(true)
	return &conn{c, d}, nil
}

type conn struct {
	net.Conn
	by *dialer
}

func (c *conn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.by.received.Store(true)
	}
	return n, err
}

func newClient(network checks.Network, address string) client {
	d := &dialer{Network: network}
	return client{peer.NewHTTPClient(d, maxBody, 0), d, "http://" + address}
}

// ended is how the only request of a client ended that failed. Where there was a
// response, only of no use, the error stays.
func (c client) ended(ctx context.Context, failed error) (peer.Contact, error) {
	if !c.accepted.Load() {
		return peer.ClassifyDialError(ctx, failed)
	}
	contact, err := peer.ClassifyIOError(ctx, failed)
	switch {
	case contact.State != peer.ConnectionBroken:
		return contact, err
	case !c.received.Load(): // net/http has errors of its own for this
		return peer.Contact{State: peer.HungUp}, nil
	}
	return peer.Contact{}, failed
}

func (c client) get(ctx context.Context, path string) (peer.HTTPResponse, error) {
	a, err := c.Get(ctx, c.base+path, nil)
	if err == nil && a.Status != http.StatusOK {
		err = fmt.Errorf("HTTP status %d", a.Status)
	}
	return a, err
}

// fetch wants JSON. Its error names the path; the address is the target's.
func fetch[T any](ctx context.Context, c client, path string) (T, http.Header, error) {
	var v T
	a, err := c.get(ctx, path)
	switch {
	case err == nil && strings.TrimSpace(string(a.Body)) == "null": // which would be read without an error
		err = peer.ErrNotJSON
	case err == nil:
		err = a.DecodeJSON(&v)
	}
	if err != nil {
		return *new(T), nil, fmt.Errorf("%s: %w", path, err)
	}
	return v, a.Header, nil
}

func (c client) status(ctx context.Context) (*status, time.Time, error) {
	s, header, err := fetch[*status](ctx, c, "/patroni")
	if err != nil {
		return nil, time.Time{}, err
	}
	if s.State == "" || s.Role == "" || len(s.Replication) > maxListed || s.Tags.tooLong() || max(len(s.State), len(s.Role)) > maxText {
		return nil, time.Time{}, errors.New("/patroni: the response is not from Patroni")
	}
	date, _ := http.ParseTime(header.Get("Date")) // without it, how old dcs_last_seen is stays unknown
	return s, date, nil
}

func (c client) cluster(ctx context.Context) (*topology, error) {
	t, _, err := fetch[*topology](ctx, c, "/cluster")
	switch {
	case err == nil && len(t.Members) > maxListed:
		return nil, fmt.Errorf("/cluster: the response lists more than %d members", maxListed)
	case err == nil && slices.ContainsFunc(t.Members, func(e entry) bool { return e.Tags.tooLong() }):
		return nil, errors.New("/cluster: the response is not from Patroni")
	}
	return t, err
}

// judged are the settings of the whole cluster that are kept.
var judged = []string{
	"ttl", "loop_wait", "retry_timeout", "maximum_lag_on_failover",
	"synchronous_mode", "synchronous_mode_strict", "failsafe_mode",
}

// config keeps what is judged of the settings that all members share: there may be
// anything else beside it.
func (c client) config(ctx context.Context) map[string]json.RawMessage {
	all, _, _ := fetch[map[string]json.RawMessage](ctx, c, "/config") // unseen: nil
	maps.DeleteFunc(all, func(name string, v json.RawMessage) bool {
		return !slices.Contains(judged, name) || len(v) > maxText || strings.ContainsAny(string(v[:1]), "[{n") // no null either
	})
	return all
}

// settled waits until it is worth asking again; false when there is no time.
func settled(ctx context.Context) bool {
	select {
	case <-time.After(settle):
		return true
	case <-ctx.Done():
		return false
	}
}

// again asks a member for its status and its view of the cluster once more; nil when
// there is no time, or no response: what it reported before counts.
func (c client) again(ctx context.Context, rest client) (*status, *topology) {
	if !settled(ctx) {
		return nil, nil
	}
	later, _, err := c.status(ctx)
	if err != nil {
		return nil, nil
	}
	view, _ := rest.cluster(ctx)
	return later, view
}

// observeDatabase is how PostgreSQL beside a Patroni that does not respond was
// reached. It is asked whether it encrypts, the one question before a login
// (https://www.postgresql.org/docs/16/protocol-flow.html#PROTOCOL-FLOW-SSL).
func observeDatabase(ctx context.Context, responded <-chan bool, network checks.Network, patroni string) peer.Contact {
	half, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()
	select {
	case ok := <-responded:
		if ok {
			return peer.Contact{}
		}
	case <-half.Done():
	}
	node, _, err := net.SplitHostPort(patroni)
	if err != nil || ctx.Err() != nil {
		return peer.Contact{}
	}
	conn, err := network.Dial(ctx, "tcp", at(node, portPostgres))
	contact, _ := peer.ClassifyDialError(ctx, err) // of our own weakness: nothing is said
	if err != nil {
		return contact
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	said := make([]byte, 1)
	_, err = conn.Write([]byte{0, 0, 0, 8, 4, 210, 22, 47})
	if err == nil {
		_, err = io.ReadFull(conn, said)
	}
	contact, _ = peer.ClassifyIOError(ctx, err)
	if err == nil && !strings.Contains("SNE", string(said)) {
		contact = peer.Contact{State: peer.WrongProtocol, Words: "PostgreSQL server"}
	}
	return contact
}
