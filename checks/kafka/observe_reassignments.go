package kafka

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"carbonio-check/checks"
)

// fetchReassignments asks which replicas are being added to partitions, and records them in b. If that fails, b stays
// unchanged. With ZooKeeper, only the controller answers.
//
// It uses a separate connection, because a broker without a controller answers nothing further on the same one.
func (b *brokerData) fetchReassignments(ctx context.Context, network checks.Network, address string) {
	ctx, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()

	// A request that names no topics returns all of them.
	response := kmsg.NewPtrListPartitionReassignmentsResponse()
	err := withNewClient(ctx, network, address, func(client *brokerClient) error {
		return client.roundTrip(kmsg.NewPtrListPartitionReassignmentsRequest(), response)
	})
	if err != nil || kerr.ErrorForCode(response.ErrorCode) != nil {
		return
	}

	adding := map[partitionID][]int32{}
	entries := 0
	for _, topic := range response.Topics {
		for _, partition := range topic.Partitions {
			adding[partitionID{topic.Topic, partition.Partition}] = partition.AddingReplicas
			entries += len(partition.AddingReplicas)
		}
	}
	if entries > maxMetadataEntries {
		return
	}

	b.KnowsReassignments = true
	for _, topic := range b.Topics {
		for i, partition := range topic.Partitions {
			topic.Partitions[i].Adding = adding[partitionID{topic.Name, partition.ID}]
		}
	}
}
