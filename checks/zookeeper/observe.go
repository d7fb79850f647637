package zookeeper

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/netip"
	"strconv"
	"strings"
	"sync"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/responsetime"
	"carbonio-check/platform"
)

// maxSrvrReplyBytes limits the reply to the command srvr. A normal reply has about 300 bytes.
const maxSrvrReplyBytes = 64 << 10

// A ZooKeeper server returns one of these messages instead of its state.
const (
	notServingMessage     = "This ZooKeeper instance is not currently serving requests"
	notWhitelistedMessage = "is not executed because it is not in the whitelist"
)

// A ZooKeeper server that is not a follower reports one of these modes.
const (
	modeLeader     = "leader"
	modeStandalone = "standalone"
	modeObserver   = "observer" // An observer follows the leader, but has no vote.
)

// serverData is the state that one ZooKeeper server reports.
type serverData struct {
	// Contact is the connection failure, such as a refusal or a timeout, if the server reported no state.
	// All other fields are then empty.
	Contact peer.Contact `json:"contact,omitzero"`
	// Withheld is set if the server runs, but its command whitelist does not allow reading its state.
	Withheld bool `json:"withheld,omitempty"`
	// Idle is set if the server runs, but serves no requests because it is not part of a majority.
	Idle bool `json:"idle,omitempty"`
	// Mode is "leader", "follower", "observer" or "standalone".
	Mode string `json:"mode,omitempty"`
	// Zxid is the ID of the server's last transaction: the epoch in the high 32 bits, and a counter in the low ones.
	Zxid    uint64 `json:"zxid,omitempty"`
	HasZxid bool   `json:"has_zxid,omitempty"`
	// Brokers holds the IDs of the registered Kafka brokers. Only the leader lists them.
	Brokers []string `json:"brokers,omitempty"`
	// BrokersError is the reason why the leader did not list the brokers.
	BrokersError string `json:"no_brokers,omitempty"`
	// Voters holds the hosts of the ensemble's voting members. Only the leader lists them.
	Voters []string `json:"voters,omitempty"`
	// ResponseTimes is empty if the client port did not respond, and in observations of 0.4.0 and earlier.
	ResponseTimes responsetime.Samples `json:"response_times,omitempty"`
}

// zxidEpoch returns the leadership term in which the server's last transaction was made.
func (s serverData) zxidEpoch() uint64 { return s.Zxid >> 32 }

// zxidCounter returns the position of the server's last transaction within its epoch.
func (s serverData) zxidCounter() uint64 { return s.Zxid & 0xffffffff }

// hasConnectionProblem reports whether the connection to the server failed or returned no usable reply.
func (s serverData) hasConnectionProblem() bool { return s.Contact != peer.Contact{} }

// serverTargets lists what the ZooKeeper probe examines: one item for each ZooKeeper server. The list is empty for
// Carbonio releases that no longer use ZooKeeper.
func serverTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
	if !scope.Self().Release.Before(platform.Release25_9) {
		return nil, nil
	}

	var targets []checks.Target[checks.NoParams]
	for _, node := range scope.Topology.NodesWith(platform.ComponentZooKeeper) {
		targets = append(targets, checks.Target[checks.NoParams]{
			Name:    node.Name,
			Node:    node.Name,
			Address: node.AddressWithPort(clientPort),
		})
	}
	return targets, nil
}

// observeServer returns the state of one server. It sends srvr, the only command that ZooKeeper allows by default,
// and falls back to the AdminServer if that yields no state.
func observeServer(ctx context.Context, host checks.Host, target checks.Target[checks.NoParams]) (serverData, error) {
	address, err := netip.ParseAddrPort(target.Address)
	if err != nil {
		return serverData{}, checks.ErrNoAddress
	}

	// Stop before the probe's deadline, so that there is time to record that the server did not respond.
	ctx, cancel := checks.WithTimeFraction(ctx, 0.9)
	defer cancel()
	// The command srvr gets most of the time, so that a slow server is not taken for a hung one.
	// The rest is for the AdminServer.
	srvrCtx, cancelSrvr := checks.WithTimeFraction(ctx, 0.75)
	defer cancelSrvr()

	admin := newAdminClient(host.Network, address.Addr())
	defer admin.http.Close()

	// Only the leader lists the Kafka brokers and the voters, and it is not yet known whether this server is the
	// leader. Request both lists right away, because that is faster than waiting to learn the server's role.
	listCtx, cancelLists := context.WithCancel(ctx)
	defer cancelLists()
	var (
		brokerIDs, voters []string
		brokersErr        error
		lists             sync.WaitGroup
	)
	lists.Go(func() { brokerIDs, brokersErr = admin.fetchBrokerIDs(listCtx) })
	lists.Go(func() { voters = admin.fetchVoters(listCtx) })

	meter := responsetime.Start(ctx, host.Network, func(ctx context.Context, network checks.Network) error {
		_, err := querySrvr(ctx, network, target.Address)
		return cmp.Or(err, ctx.Err())
	})
	data, err := querySrvrAfterElection(srvrCtx, host.Network, target.Address, meter)
	if err == nil && data.Mode == "" && !data.Idle {
		if state, ok := admin.fetchState(ctx); ok {
			data = state
		}
	}

	isLeader := data.Mode == modeLeader || data.Mode == modeStandalone
	if !isLeader {
		cancelLists()
	}
	lists.Wait()
	data.ResponseTimes = meter.Finish()
	if err != nil {
		return serverData{}, err
	}

	if isLeader {
		data.Voters = voters
		data.Brokers = brokerIDs
		if brokersErr != nil {
			data.BrokersError = brokersErr.Error()
		}
	}

	if errors.Is(ctx.Err(), context.Canceled) {
		return data, ctx.Err()
	}
	return data, nil
}

// querySrvrAfterElection repeats querySrvr while the server has no leader and ctx allows.
// An election usually takes less than a second. It notifies the meter if the first request gets a response.
func querySrvrAfterElection(
	ctx context.Context, network checks.Network, address string, meter *responsetime.Meter,
) (serverData, error) {
	data, err := querySrvr(ctx, meter.Network(), address)
	if err == nil && !data.hasConnectionProblem() {
		meter.Responded(1)
	}

	// A server that loses its leader closes all connections, so one hang-up proves no fault.
	if err == nil && data.Contact.State == peer.HungUp && checks.WaitBeforeRetry(ctx) {
		data, err = querySrvr(ctx, network, address)
	}

	for err == nil && data.Idle && checks.WaitBeforeRetry(ctx) {
		data, err = querySrvr(ctx, network, address)
	}
	return data, err
}

// querySrvr sends the command srvr and returns the server's state, or a record of how the connection failed.
// The server marks the end of its reply by closing the connection.
func querySrvr(ctx context.Context, network checks.Network, address string) (serverData, error) {
	conn, err := network.Dial(ctx, "tcp", address)
	if err != nil {
		contact, err := peer.ClassifyDialError(ctx, err)
		return serverData{Contact: contact}, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	var reply []byte
	if _, err = io.WriteString(conn, "srvr"); err == nil {
		reply, err = io.ReadAll(io.LimitReader(conn, maxSrvrReplyBytes))
	}
	// A connection reset that follows a reply is harmless.
	if err != nil && len(reply) == 0 {
		contact, err := peer.ClassifyIOError(ctx, err)
		return serverData{Contact: contact}, err
	}

	return parseSrvrReply(string(reply)), nil
}

// parseSrvrReply returns the server state that a reply to the command srvr describes.
func parseSrvrReply(reply string) serverData {
	reply = strings.TrimSpace(reply)
	switch {
	case reply == "":
		return serverData{Contact: peer.Contact{State: peer.HungUp}}
	case strings.Contains(reply, notServingMessage):
		return serverData{Idle: true}
	case strings.Contains(reply, notWhitelistedMessage):
		return serverData{Withheld: true}
	}

	var data serverData
	for line := range strings.Lines(reply) {
		key, value, _ := strings.Cut(line, ":")
		value = strings.TrimSpace(value)
		switch key {
		case "Mode":
			data.Mode = value
		case "Zxid":
			zxid, err := strconv.ParseUint(value, 0, 64)
			data.Zxid, data.HasZxid = zxid, err == nil
		}
	}

	if data.Mode == "" {
		return serverData{Contact: peer.Contact{State: peer.WrongProtocol, Words: "ZooKeeper server"}}
	}
	return data
}
