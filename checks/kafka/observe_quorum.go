package kafka

// This file observes the KRaft quorum: through a broker, and on the controllers' own ports if that gives no answer.

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/read/kraftvoters"
	"carbonio-check/internal/x/xslices"
)

// requestQuorum requests the state of the KRaft quorum, and returns a function that reads the response into b.
//
// Send no other request after this one: the broker forwards it to the active controller, and answers nothing further
// while there is no controller. The returned function waits until its context ends, which leaves room for an election,
// for the new controller to hear from the voters, and for a new fetch from each separate controller.
func (b *brokerData) requestQuorum(client *brokerClient) (receive func(context.Context)) {
	request := kmsg.NewPtrDescribeQuorumRequest()
	request.Topics = []kmsg.DescribeQuorumRequestTopic{{
		Topic:      kraftMetadataTopic,
		Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{Partition: 0}},
	}}

	var firstResponseMs int64
	send := func() (read func() error) {
		response := kmsg.NewPtrDescribeQuorumResponse()
		wait := client.send(request, response)
		return func() error {
			err := wait()
			if err == nil {
				b.Quorum, err = parseQuorumResponse(response)
				b.setVoterEndpoints(listedVoters(response))
			}
			if firstResponseMs == 0 && b.Quorum != nil {
				firstResponseMs = b.Quorum.nowMs()
			}
			return err
		}
	}
	readFirstResponse := send()

	return func(ctx context.Context) {
		defer context.AfterFunc(ctx, func() { client.conn.Close() })()

		err := readFirstResponse()
		for (kerr.IsRetriable(err) || b.hasJustElectedLeader() || b.awaitsControllerFetch(firstResponseMs)) && checks.WaitBeforeRetry(ctx) {
			// Send the request again.
			// If the deadline cuts this retry short, the result of the previous attempt is kept.
			readRetry := send()
			if retryErr := readRetry(); ctx.Err() == nil {
				err = retryErr
			}
		}

		timedOut := err != nil && ctx.Err() != nil
		b.ControllerUnreachable = kerr.IsRetriable(err) || timedOut
		b.QuorumError = toProbeError(err)
	}
}

// parseQuorumResponse returns the quorum from a response, which holds exactly one partition unless it is an error.
func parseQuorumResponse(response *kmsg.DescribeQuorumResponse) (*metadataQuorum, error) {
	var quorum *metadataQuorum
	err := kerr.ErrorForCode(response.ErrorCode)

	for _, topic := range response.Topics {
		for _, partition := range topic.Partitions {
			if len(partition.CurrentVoters)+len(partition.Observers) > maxMetadataEntries {
				return nil, unusableResponseError(fmt.Sprintf("it lists more than %d voters", maxMetadataEntries))
			}
			err = cmp.Or(err, kerr.ErrorForCode(partition.ErrorCode))

			quorum = &metadataQuorum{
				Leader:    partition.LeaderID,
				Epoch:     partition.LeaderEpoch,
				Voters:    toSortedVoters(partition.CurrentVoters),
				Observers: toSortedVoters(partition.Observers),
			}
		}
	}

	if err != nil {
		return nil, err
	}
	if quorum == nil {
		return nil, unusableResponseError("the response is empty")
	}
	return quorum, nil
}

func toSortedVoters(replicas []kmsg.DescribeQuorumResponseTopicPartitionReplicaState) []quorumVoter {
	var voters []quorumVoter
	for _, replica := range replicas {
		voters = append(voters, quorumVoter{
			ID:             replica.ReplicaID,
			LogEndOffset:   replica.LogEndOffset,
			LastFetchMs:    replica.LastFetchTimestamp,
			LastCaughtUpMs: replica.LastCaughtUpTimestamp,
		})
	}
	slices.SortStableFunc(voters, func(a, b quorumVoter) int { return cmp.Compare(a.ID, b.ID) })
	return voters
}

// setConfiguredVoters stores the voters that the broker's configuration names. A dynamic quorum is configured only with
// addresses. They stand in for the voters until the quorum describes itself, unless they may be those of brokers.
func (b *brokerData) setConfiguredVoters(votersSetting, bootstrapSetting string) {
	voters := kraftvoters.Parse(votersSetting)
	if len(voters) == 0 && !b.isVoter() {
		for i, address := range strings.Split(bootstrapSetting, ",") {
			voters = append(voters, kraftvoters.NewVoter(int32(-2-i), address))
		}
	}
	b.setVoterEndpoints(voters)
}

// setVoterEndpoints stores the voters that have a valid host. It changes nothing if there is none.
func (b *brokerData) setVoterEndpoints(voters []kraftvoters.Voter) {
	var endpoints []voterEndpoint
	for _, voter := range voters[:min(len(voters), remote.MaxServers)] {
		if host := remote.NormalizeHost(voter.Host); host != "" {
			endpoints = append(endpoints, voterEndpoint{ID: voter.ID, Host: host, Port: voter.Port})
		}
	}

	if len(endpoints) > 0 {
		b.VoterEndpoints = endpoints
	}
}

// listedVoters returns the voters' addresses, which the response has since Kafka 3.9.
func listedVoters(response *kmsg.DescribeQuorumResponse) []kraftvoters.Voter {
	var voters []kraftvoters.Voter
	for _, node := range response.Nodes {
		if len(node.Listeners) > 0 {
			voters = append(voters, kraftvoters.Voter{ID: node.NodeID, Host: node.Listeners[0].Host, Port: int32(node.Listeners[0].Port)})
		}
	}
	slices.SortStableFunc(voters, func(a, b kraftvoters.Voter) int { return cmp.Compare(a.ID, b.ID) })
	return voters
}

// retryQuorum requests the quorum again, on a new connection. A broker does not tell a late controller from a missing
// one, so the voters that are no brokers are contacted meanwhile.
func (b *brokerData) retryQuorum(ctx context.Context, network checks.Network, brokerAddress string) {
	ctx, cancel := checks.WithTimeFraction(ctx, 0.7)
	defer cancel()

	retried := brokerData{ID: b.ID, LiveBrokers: b.LiveBrokers, FencedBrokers: b.FencedBrokers}
	var retry sync.WaitGroup
	retry.Go(func() {
		// The error is ignored, because b already has that of the first request.
		_ = withNewClient(ctx, network, brokerAddress, func(client *brokerClient) error {
			retried.requestQuorum(client)(ctx)
			return nil
		})
		if retried.Quorum != nil {
			cancel()
		}
	})

	b.forEachUnlistedVoter(func(voter *voterEndpoint) {
		voter.resolve(ctx, network)
		voter.contact(ctx, network, brokerAddress)
	})
	refusing := xslices.Filter(b.VoterEndpoints, func(voter voterEndpoint) bool { return voter.Contact.State == peer.Refused })
	if 2*len(refusing) > len(b.VoterEndpoints) {
		cancel()
	}
	retry.Wait()

	if retried.Quorum != nil {
		b.Quorum, b.QuorumError, b.ControllerUnreachable = retried.Quorum, nil, false
		if len(retried.VoterEndpoints) > 0 {
			b.VoterEndpoints = retried.VoterEndpoints
		}
	}
}

// resolveVoters looks up the voters that are no brokers, so that the judge recognizes them under any name.
func (b *brokerData) resolveVoters(ctx context.Context, network checks.Network) {
	b.forEachUnlistedVoter(func(voter *voterEndpoint) { voter.resolve(ctx, network) })
}

// forEachUnlistedVoter calls visit concurrently for the voters that the broker does not list as brokers.
func (b *brokerData) forEachUnlistedVoter(visit func(*voterEndpoint)) {
	var visits sync.WaitGroup
	for voter := range xslices.Pointers(b.VoterEndpoints) {
		if !b.knowsAsBroker(voter.ID) {
			visits.Go(func() { visit(voter) })
		}
	}
	visits.Wait()
}

// resolve sets the voter's addresses, with IPv4 first, unless they are known. A failed lookup leaves them empty.
func (v *voterEndpoint) resolve(ctx context.Context, network checks.Network) {
	if address, err := netip.ParseAddr(v.Host); err == nil {
		v.Addresses = []netip.Addr{address}
	}
	if len(v.Addresses) == 0 {
		addresses, _ := network.Lookup(ctx, v.Host)
		v.Addresses = slices.SortedFunc(slices.Values(xslices.Map(addresses, netip.Addr.Unmap)), netip.Addr.Compare)
	}
}

// contact records whether the voter's port answers. It leaves out a loopback address that a broker on another machine
// has named, because that leads to this machine.
func (v *voterEndpoint) contact(ctx context.Context, network checks.Network, brokerAddress string) {
	broker, err := netip.ParseAddrPort(brokerAddress)
	if err != nil || len(v.Addresses) == 0 || isLocalhost(v.Addresses[0].String()) && !broker.Addr().IsLoopback() {
		return
	}

	// A failure of this machine leaves the contact empty, which means unknown.
	conn, err := network.Dial(ctx, "tcp", netip.AddrPortFrom(v.Addresses[0], uint16(v.Port)).String())
	if err != nil {
		v.Contact, _ = peer.ClassifyDialError(ctx, err)
		return
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	// Any reaction shows that the controller runs. One that requires TLS sends an alert, or hangs up.
	v.Contact = peer.Contact{State: peer.Open}
	if _, err := newBrokerClient(conn); err != nil && ctx.Err() != nil {
		v.Contact, _ = peer.ClassifyIOError(ctx, err)
	}
}
