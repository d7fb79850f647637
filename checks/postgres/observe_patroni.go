package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/probe/responsetime"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/internal/x/xtime"
	"carbonio-check/platform"
)

const (
	// maxRecordedFailovers limits the failover history that the probe records. Patroni keeps 1000 entries.
	maxRecordedFailovers = 20
	// maxResponseListLength limits each list in a server's response. A real cluster has only a few members.
	maxResponseListLength = 100
	// maxResponseStringBytes limits the length of a string in Patroni's responses.
	maxResponseStringBytes = 1 << 10

	// requeryDelay is the pause before a probe repeats a query, for example to see whether a lagging replica advances.
	requeryDelay = time.Second
	// admissionTimeout limits the wait for PostgreSQL's first reply to a new connection.
	admissionTimeout = 500 * time.Millisecond
	// hangTimeout does the same for a server that has missed admissionTimeout.
	hangTimeout = 3 * time.Second
	// maxElectionRequeries limits how often a member is queried again while the leader changes.
	maxElectionRequeries = 10

	// playbookMaxLagBytes is the value of maximum_lag_on_failover in the playbook's patroni.config.yaml.
	playbookMaxLagBytes = 1 << 20
)

// recordedPatroniConfigKeys lists the keys of Patroni's cluster-wide configuration that the checks need.
var recordedPatroniConfigKeys = []string{
	"ttl", "loop_wait", "retry_timeout", "maximum_lag_on_failover",
	"synchronous_mode", "synchronous_mode_strict", "failsafe_mode",
}

// patroniParams holds what the probe needs to know about the cluster, such as where a replica finds its leader.
type patroniParams struct {
	// Member is set only with --servers. It is empty for a server that Patroni does not list.
	Member *platform.PatroniMember `json:"member,omitempty"`

	isRemote bool
	// mayLackPatroni is set if no Patroni has answered the discovery, and the server was typed with the default port.
	mayLackPatroni bool
	members        []checks.Target[patroniParams]
	replayLagLimit int64
}

type patroniTarget = checks.Target[patroniParams]

// patroniData is everything that Patroni on one node reports.
type patroniData struct {
	// Contact is the connection failure of the status request, if there was one.
	// Patroni gets its status from PostgreSQL, so the other requests may still succeed when PostgreSQL hangs.
	Contact peer.Contact `json:"contact,omitzero"`
	// PostgresContact records whether PostgreSQL itself responds. If Patroni returned a status, it is set only for a hang.
	PostgresContact peer.Contact `json:"database,omitzero"`
	// RequiredCredential is what the API demands, such as "a login". Only a remote run sets it.
	RequiredCredential string `json:"required_credential,omitempty"`

	// IsPostgresPort is set if a remote run has found PostgreSQL on the port that should be Patroni's.
	IsPostgresPort bool `json:",omitempty"`
	// HasPatroniOnDefaultPort is set with IsPostgresPort if a Patroni responds on the default port of that host.
	HasPatroniOnDefaultPort bool `json:",omitempty"`

	// IsFull is set if the member leads, and its PostgreSQL refused new connections repeatedly because it has too many.
	IsFull bool `json:"full,omitempty"`

	Status *memberStatus `json:"status,omitempty"`
	// LaterStatus is the member's status from the last repeated request.
	// The probe repeats the request only if the cluster was changing or the member was behind.
	LaterStatus *memberStatus   `json:"later,omitempty"`
	Cluster     *clusterListing `json:"cluster,omitempty"`
	// LaterWALEnd is the end of a replica's WAL at a second look, which it gets if it lacked some of the leader's.
	LaterWALEnd int64 `json:"later_wal_end,omitempty"`

	// LeaderPosition is the position with which a streaming replica's last status is compared. It is nil for other
	// members, if the leader did not respond, and in observations of 0.4.0 and earlier.
	LeaderPosition *leaderPosition `json:",omitempty"`
	// History is the end of the response to GET /history. See parseFailovers for its format.
	History [][]any `json:"history,omitempty"`
	// Config holds the cluster-wide settings that the checks need, from GET /config. It is nil if the request failed.
	Config map[string]json.RawMessage `json:"config,omitempty"`
	// Date is the time on the member's own clock when it returned its status.
	Date time.Time `json:"date,omitzero"`
	// ResponseTimes is empty if Patroni did not respond, and in observations of 0.4.0 and earlier.
	ResponseTimes responsetime.Samples `json:"response_times,omitempty"`

	// ClusterError and HistoryError are the reasons why a member that returned its status did not return the member
	// list or the failover history.
	ClusterError *checks.ProbeError `json:"cluster_unseen,omitempty"`
	HistoryError *checks.ProbeError `json:"history_unseen,omitempty"`
}

// latestStatus returns the last status that the member reported, or an empty status if it reported none.
func (d patroniData) latestStatus() memberStatus {
	return *cmp.Or(d.LaterStatus, d.Status, &memberStatus{})
}

// numericSetting returns a number from Patroni's configuration. It reports false if the member returned no valid one.
func (d patroniData) numericSetting(key string) (int64, bool) {
	value, ok := parseJSONNumber(d.Config[key])
	return int64(value), ok && value >= 0 && value < 1<<53
}

// findListedMember looks up the given node in the member list that this Patroni returned. It returns the zero value if
// the node is not listed. It first searches by node name, because Carbonio's Ansible playbook names each member after
// its node. It then searches by host, on a shared host also by port, and last by the node's short name.
func (d patroniData) findListedMember(target patroniTarget) listedMember {
	if d.Cluster == nil {
		return listedMember{}
	}
	members := d.Cluster.Members

	name := target.Node
	if target.Ask.Member != nil {
		name = cmp.Or(target.Ask.Member.Name, name)
	}

	if i := slices.IndexFunc(members, func(m listedMember) bool { return strings.EqualFold(m.Name, name) }); i >= 0 {
		return members[i]
	}

	host, port, _ := net.SplitHostPort(target.Address)
	found := xslices.Filter(members, func(m listedMember) bool {
		return m.Host != "" && (m.Host == host || strings.EqualFold(m.Host, target.Node))
	})
	if len(found) > 1 || sharesHost(target.Node) {
		found = xslices.Filter(found, func(m listedMember) bool { return strconv.Itoa(m.apiPort()) == port })
	}
	if shortName, _, _ := strings.Cut(target.Node, "."); len(found) == 0 && target.Ask.Member == nil {
		found = xslices.Filter(members, func(m listedMember) bool { return strings.EqualFold(m.Name, shortName) })
	}
	if len(found) == 0 {
		return listedMember{}
	}
	return found[0]
}

// isElecting reports whether the member's own status and the member list in Consul still disagree about the leader.
// That is normal for a few seconds when the leader changes.
func (d patroniData) isElecting(self patroniTarget) bool {
	status := d.latestStatus()
	if d.Cluster == nil || status.FailsafeActive {
		return false
	}
	if status.Unlocked || d.Cluster.lockHolder() == "" {
		return true
	}

	listing := d.findListedMember(self)
	return listing.Name != "" && listing.isLeader() != status.isRunningLeader()
}

// seemsToLag reports whether replication looks unhealthy in the member's first status. A replica looks unhealthy if it
// lags too much. A leader looks unhealthy if a running replica is not connected to it, although that is normal just
// after the replica joins.
func (d patroniData) seemsToLag(self patroniTarget) bool {
	status := d.Status
	if status.State != stateRunning {
		return false
	}

	if status.isRunningLeader() {
		return d.Cluster != nil && slices.ContainsFunc(d.Cluster.Members, func(m listedMember) bool {
			isRunningReplica := !m.isLeader() && (m.State == stateRunning || m.State == stateStreaming)
			return isRunningReplica && status.replicationStateOf(m.Name) == ""
		})
	}

	replayLag := status.WAL.Received - status.WAL.Replayed
	return replayLag > playbookMaxLagBytes || d.findListedMember(self).Lag > playbookMaxLagBytes
}

// observePatroni queries Patroni's REST API on one node, first without TLS and, if Patroni hangs up, with it.
func observePatroni(ctx context.Context, host checks.Host, target patroniTarget) (patroniData, error) {
	if target.Address == "" {
		return patroniData{}, checks.ErrNoAddress
	}

	ctx, cancel := checks.WithTimeFraction(ctx, 0.9)
	defer cancel()

	data, err := queryPatroni(ctx, host.Network, host.Network, target)
	if data.Contact.State == peer.HungUp {
		overTLS := &tlsNetwork{Network: host.Network}
		tlsData, tlsErr := queryPatroni(ctx, overTLS, host.Network, target)

		switch {
		case tlsData.Status != nil, tlsData.RequiredCredential != "":
			data, err = tlsData, tlsErr
		case overTLS.wantsCertificate.Load() && target.Ask.isRemote:
			return patroniData{RequiredCredential: "a TLS client certificate"}, nil
		case overTLS.wantsCertificate.Load():
			return patroniData{}, errors.New("the Patroni API requires a TLS client certificate")
		case target.Ask.isRemote && isPostgresPort(ctx, host.Network, target.Address):
			return describePostgresPort(ctx, host.Network, target.Address), nil
		}
	}

	if address := postgresAddress(target); address != "" && !target.Ask.mayLackPatroni && data.latestStatus().State == stateRunning {
		data.testAdmission(ctx, host.Network, address)
	}
	return data, err
}

// testAdmission records whether the PostgreSQL next to a Patroni hangs, or refuses every client because it has too many.
// Both show before PostgreSQL asks for a password, so no login is needed. One attempt is not enough, because a busy
// server may be slow, and the other probes of this run may hold the last connections for a moment.
func (d *patroniData) testAdmission(ctx context.Context, network checks.Network, address string) {
	connect := func(timeout time.Duration) serverData {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		reply, _ := startLogin(ctx, network, address)
		return reply
	}

	// The first attempt is short, because a firewall may drop it: not every node needs the database.
	switch reply := connect(admissionTimeout); {
	case reply.Contact.State == peer.AcceptsButSilent:
		if contact := connect(hangTimeout).Contact; contact.State == peer.AcceptsButSilent {
			d.PostgresContact = contact
		}
	case reply.Refusal.Code == sqlStateTooManyConnections && d.latestStatus().hasLeaderRole():
		d.IsFull = xtime.Sleep(ctx, requeryDelay) && connect(admissionTimeout).Refusal.Code == sqlStateTooManyConnections
	}
}

// queryPatroni sends all requests at once, so that one that hangs on Consul cannot hide the member's own status.
// It reaches Patroni through apiNetwork, and PostgreSQL through network.
func queryPatroni(ctx context.Context, apiNetwork, network checks.Network, target patroniTarget) (patroniData, error) {
	meter := responsetime.Start(ctx, apiNetwork, func(ctx context.Context, network checks.Network) error {
		client := newHTTPClient(network, target.Address)
		defer client.Close()

		_, _, err := client.fetchStatus(ctx)
		return err
	})

	// The status request has a client of its own, so that classifyFailure sees only that request's connection.
	statusClient := newHTTPClient(meter.Network(), target.Address)
	defer statusClient.Close()
	dcsClient := newHTTPClient(apiNetwork, target.Address)
	defer dcsClient.Close()

	var (
		data                              patroniData
		postgresContact                   peer.Contact
		statusErr, clusterErr, historyErr error
		requests                          sync.WaitGroup
	)
	gotStatus := make(chan bool, 1)
	requests.Go(func() {
		data.Status, data.Date, statusErr = statusClient.fetchStatus(ctx)
		gotStatus <- statusErr == nil
		if statusErr != nil {
			data.Contact, statusErr = statusClient.classifyFailure(ctx, statusErr)
			return
		}
		meter.Responded(1)
	})
	requests.Go(func() {
		postgresContact = pingPostgresIfPatroniSilent(ctx, gotStatus, network, postgresAddress(target))
	})
	requests.Go(func() { data.Cluster, clusterErr = dcsClient.fetchCluster(ctx) })
	requests.Go(func() { data.History, _, historyErr = fetchJSON[[][]any](ctx, dcsClient, "/history") })
	requests.Go(func() { data.Config = dcsClient.fetchConfig(ctx) })
	requests.Wait()

	data.History = data.History[max(0, len(data.History)-maxRecordedFailovers):]
	if data.Status == nil {
		meter.Finish()
		if target.Ask.isRemote && statusErr != nil && statusClient.received.Load() && ctx.Err() == nil {
			return classifyUnusableResponse(statusErr), nil
		}
		data.PostgresContact = postgresContact
		return data, statusErr
	}

	data.ClusterError = dial.OptionalError(clusterErr)
	data.HistoryError = dial.OptionalError(historyErr)
	data.LeaderPosition = data.fetchLeaderPosition(ctx, apiNetwork, target)
	receiveDeadline := time.Now().Add(maxReceiveWait)
	data.requeryWhileChanging(ctx, statusClient, dcsClient, target)
	data.requeryWhileBehind(ctx, apiNetwork, statusClient, target)
	data.awaitNewWAL(ctx, statusClient, receiveDeadline)
	data.ResponseTimes = meter.Finish()

	if errors.Is(ctx.Err(), context.Canceled) {
		return data, ctx.Err()
	}
	return data, nil
}

// requeryWhileChanging fetches the status and the cluster again: repeatedly during an election, and once if
// replication seems to lag. If time runs out or a request fails, the earlier data stays.
func (d *patroniData) requeryWhileChanging(
	ctx context.Context, statusClient, dcsClient httpClient, self patroniTarget,
) {
	for attempt := range maxElectionRequeries {
		isChanging := d.isElecting(self) || attempt == 0 && d.seemsToLag(self)
		if !isChanging || !xtime.Sleep(ctx, requeryDelay) {
			return
		}

		status, _, err := statusClient.fetchStatus(ctx)
		if err != nil {
			return
		}
		d.LaterStatus = status

		if listing, err := dcsClient.fetchCluster(ctx); err == nil {
			d.Cluster, d.ClusterError = listing, nil
		}
	}
}

// fetchStatus returns the member's status and the time on the member's clock.
// The time is zero if the response has no Date header.
func (c httpClient) fetchStatus(ctx context.Context) (*memberStatus, time.Time, error) {
	status, header, err := fetchJSON[*memberStatus](ctx, c, "/patroni")
	if err != nil {
		return nil, time.Time{}, err
	}

	isOversized := len(status.Replication) > maxResponseListLength || status.Tags.isOversized() ||
		max(len(status.State), len(status.Role), len(status.ReplicationState)) > maxResponseStringBytes
	if status.State == "" || status.Role == "" || isOversized {
		return nil, time.Time{}, errors.New("/patroni: the response is not from Patroni")
	}

	date, _ := http.ParseTime(header.Get("Date"))
	return status, date, nil
}

// fetchCluster returns the cluster as the member reads it from Consul, Patroni's distributed configuration store.
func (c httpClient) fetchCluster(ctx context.Context) (*clusterListing, error) {
	listing, _, err := fetchJSON[*clusterListing](ctx, c, "/cluster")
	if err != nil {
		return nil, err
	}

	if len(listing.Members) > maxResponseListLength {
		return nil, fmt.Errorf("/cluster: the response lists more than %d members", maxResponseListLength)
	}
	if slices.ContainsFunc(listing.Members, func(m listedMember) bool { return m.Tags.isOversized() }) {
		return nil, errors.New("/cluster: the response is not from Patroni")
	}
	return listing, nil
}

// fetchConfig returns the settings that the checks need from Patroni's cluster-wide configuration, or nil if the
// request fails. It drops all other keys, because they may hold anything, including secrets.
func (c httpClient) fetchConfig(ctx context.Context) map[string]json.RawMessage {
	config, _, _ := fetchJSON[map[string]json.RawMessage](ctx, c, "/config")

	maps.DeleteFunc(config, func(key string, value json.RawMessage) bool {
		isArrayObjectOrNull := strings.ContainsAny(string(value[:1]), "[{n")
		return !slices.Contains(recordedPatroniConfigKeys, key) || len(value) > maxResponseStringBytes || isArrayObjectOrNull
	})
	return config
}

// pingPostgresIfPatroniSilent tests whether PostgreSQL responds on a node whose Patroni does not, because such a
// PostgreSQL may still accept writes.
//
// The function first waits for Patroni, for up to half of the remaining time. If the channel gotStatus reports that
// Patroni responded, the function returns the zero value without connecting. Otherwise it sends PostgreSQL an
// SSLRequest, the only message that needs no login
// (https://www.postgresql.org/docs/16/protocol-flow.html#PROTOCOL-FLOW-SSL).
func pingPostgresIfPatroniSilent(
	ctx context.Context, gotStatus <-chan bool, network checks.Network, address string,
) peer.Contact {
	waitCtx, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()
	select {
	case ok := <-gotStatus:
		if ok {
			return peer.Contact{}
		}
	case <-waitCtx.Done():
	}

	return pingPostgres(ctx, network, address)
}

// pingPostgres returns the outcome of an SSLRequest, or the zero value if the address is empty.
func pingPostgres(ctx context.Context, network checks.Network, address string) peer.Contact {
	if address == "" || ctx.Err() != nil {
		return peer.Contact{}
	}
	conn, err := network.Dial(ctx, "tcp", address)
	if err != nil {
		// The discarded error describes a problem on the probing node, such as too many open files.
		// In that case contact is the zero value, which means that nothing is known about PostgreSQL.
		contact, _ := peer.ClassifyDialError(ctx, err)
		return contact
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	answer, err := requestTLS(conn)
	if err == nil && !strings.ContainsRune("SNE", rune(answer)) {
		return peer.Contact{State: peer.WrongProtocol, Words: "PostgreSQL server"}
	}
	contact, _ := peer.ClassifyIOError(ctx, err)
	return contact
}
