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
	// FencedHosts and FencedPorts hold the same for the registered brokers that do not run. Kafka lists them since 4.0.
	FencedHosts map[int32]string
	FencedPorts map[int32]int32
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

	var membership Membership
	membership.LiveHosts, membership.LivePorts = splitEndpoints(metadata.LiveBrokers)
	for _, topic := range metadata.Topics {
		for _, partition := range topic.Partitions {
			membership.AssignedIDs = append(membership.AssignedIDs, partition.Replicas...)
		}
	}
	membership.AssignedIDs = xslices.SortedUnique(membership.AssignedIDs)

	// The request names every broker, and the broker answers only for itself. The error is ignored, because an
	// authorizer may hide the configuration, and the metadata is useful without it.
	ids := xslices.Map(slices.Sorted(maps.Keys(membership.LiveHosts)), func(id int32) string { return strconv.Itoa(int(id)) })
	waitForConfigs := requestConfigs(client, kmsg.ConfigResourceTypeBroker, ids, configKeys)
	receiveFencedBrokers := metadata.requestFencedBrokers(client)

	configs, _ := waitForConfigs()
	for _, id := range ids {
		if config, found := configs[id]; found {
			membership.Config = config
		}
	}

	receiveFencedBrokers()
	membership.FencedHosts, membership.FencedPorts = splitEndpoints(metadata.FencedBrokers)
	return membership, nil
}

// splitEndpoints returns the hosts and the ports by broker ID.
func splitEndpoints(endpoints []brokerEndpoint) (hosts map[int32]string, ports map[int32]int32) {
	hosts, ports = map[int32]string{}, map[int32]int32{}
	for _, endpoint := range endpoints {
		hosts[endpoint.ID], ports[endpoint.ID] = endpoint.Host, endpoint.Port
	}
	return hosts, ports
}
