package kafka

// This file queries a broker for package discovery, which finds a platform's nodes without an inventory.

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"carbonio-check/checks"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A Membership is what one broker knows about the members of its cluster.
type Membership struct {
	// Config holds the requested keys of the broker's configuration. It is empty if the broker does not reveal them.
	Config map[string]string
	// LiveHosts holds the advertised host of each running broker, by ID.
	LiveHosts map[int32]string
	// LivePorts holds their advertised ports.
	LivePorts map[int32]int32
	// AssignedIDs lists the brokers to which a partition is assigned, whether they run or not.
	AssignedIDs []int32
}

// ReadMembership asks the broker on a node for the members of its cluster, and for some keys of its configuration.
func ReadMembership(
	ctx context.Context, network checks.Network, node platform.Node, configKeys ...string,
) (Membership, error) {
	if !node.Address.IsValid() {
		return Membership{}, checks.ErrNoAddress
	}

	conn, err := network.Dial(ctx, "tcp", remote.Kafka.Address(node))
	if err != nil {
		return Membership{}, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	client, err := newBrokerClient(conn)
	if err != nil {
		return Membership{}, err
	}
	metadata, err := fetchMetadata(client)
	if err != nil {
		return Membership{}, err
	}

	membership := Membership{LiveHosts: map[int32]string{}, LivePorts: map[int32]int32{}}
	for _, broker := range metadata.LiveBrokers {
		membership.LiveHosts[broker.ID] = broker.Host
		membership.LivePorts[broker.ID] = broker.Port
	}
	for _, topic := range metadata.Topics {
		for _, partition := range topic.Partitions {
			membership.AssignedIDs = append(membership.AssignedIDs, partition.Replicas...)
		}
	}
	membership.AssignedIDs = xslices.SortedUnique(membership.AssignedIDs)

	// The request names every broker, and the broker answers only for itself. The error is ignored, because an
	// authorizer may hide the configuration, and the metadata is useful without it.
	ids := xslices.Map(slices.Sorted(maps.Keys(membership.LiveHosts)), func(id int32) string { return strconv.Itoa(int(id)) })
	configs, _ := requestConfigs(client, kmsg.ConfigResourceTypeBroker, ids, configKeys)()
	for _, id := range ids {
		if config, found := configs[id]; found {
			membership.Config = config
		}
	}
	return membership, nil
}
