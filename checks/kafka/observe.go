package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/probe/responsetime"
	"carbonio-check/internal/read/kraftvoters"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// maxMetadataEntries limits the brokers, topics, partitions, replicas or voters that are kept from one response. The
// limit on a response's size in bytes is not enough, because it allows over ten times as many. A real Carbonio platform
// has a few hundred.
const maxMetadataEntries = 100_000

// maxPartitions is about how many partitions with three replicas in sync fit into maxMetadataEntries.
const maxPartitions = 14_000

// maxLogDirs limits the log directories whose free space is kept. Carbonio has one.
const maxLogDirs = 100

// brokerTargets lists what the Kafka probe examines: one item for each broker of the platform.
func brokerTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[brokerParams], error) {
	idByNode := scope.Topology.BrokerIDs()

	var targets []checks.Target[brokerParams]
	for _, node := range scope.Topology.NodesWith(platform.ComponentKafka) {
		targets = append(targets, checks.Target[brokerParams]{
			Name:    node.Name,
			Node:    node.Name,
			Address: remote.Kafka.Address(node),
			Ask: brokerParams{
				ID:         idByNode[node.Name],
				mayBeAlias: remote.IsTyped(node) && idByNode[node.Name] == "",
				isTyped:    remote.IsTyped(node),
			},
		})
	}
	return targets, nil
}

// observeBroker returns one broker's description of itself and its cluster, and how quickly it responds.
func observeBroker(ctx context.Context, host checks.Host, target checks.Target[brokerParams]) (brokerData, error) {
	if target.Address == "" {
		return brokerData{}, checks.ErrNoAddress
	}

	// Stop before the probe's deadline, so that there is time to record that the broker did not respond.
	// That also leaves time for the name lookup, which must not fail only because the broker was slow.
	brokerCtx, cancel := checks.WithTimeFraction(ctx, 0.9)
	defer cancel()

	meter := responsetime.Start(brokerCtx, host.Network, func(ctx context.Context, network checks.Network) error {
		return requestVersions(ctx, network, target.Address)
	})
	data, err := queryBroker(brokerCtx, host.Network, target, meter)
	data.ResponseTimes = meter.Finish()
	if err != nil || data.ClusterID == "" {
		return data, err
	}

	lookupCtx, cancelLookup := checks.WithTimeFraction(ctx, 0.9)
	defer cancelLookup()
	data.resolveAdvertisedName(lookupCtx, host.Network, target)
	data.resolveVoters(lookupCtx, host.Network)

	if errors.Is(ctx.Err(), context.Canceled) {
		return data, ctx.Err()
	}
	return data, nil
}

// queryBroker sends the probe's requests, over a single connection if all is well. It notifies the meter of the first response.
func queryBroker(
	ctx context.Context, network checks.Network, target checks.Target[brokerParams], meter *responsetime.Meter,
) (brokerData, error) {
	conn, err := meter.Network().Dial(ctx, "tcp", target.Address)
	if err != nil {
		contact, err := peer.ClassifyDialError(ctx, err)
		return brokerData{Contact: contact}, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	client, err := newBrokerClient(conn)
	if err != nil {
		return diagnoseFailedMetadataRequest(ctx, network, target.Address, err)
	}
	meter.Responded(1)
	if client.isController {
		return brokerData{Contact: peer.Contact{State: peer.Open}, IsController: true}, nil
	}

	data, err := fetchMetadataUntilInSync(ctx, network, client, target)
	if err != nil {
		return diagnoseFailedMetadataRequest(ctx, network, target.Address, err)
	}

	data.fetchConfigLogDirsAndQuorum(ctx, client, target.Ask)
	if data.ControllerUnreachable {
		data.retryQuorum(ctx, network, target.Address)
	}
	return data, nil
}

// requestVersions sends ApiVersions, the cheapest request, over a new connection.
func requestVersions(ctx context.Context, network checks.Network, address string) error {
	return withNewClient(ctx, network, address, func(*brokerClient) error { return nil })
}

// withNewClient calls use with a client on a new connection, which is closed when ctx ends.
func withNewClient(ctx context.Context, network checks.Network, address string, use func(*brokerClient) error) error {
	conn, err := network.Dial(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	client, err := newBrokerClient(conn)
	if err != nil {
		return err
	}
	return use(client)
}

// diagnoseFailedMetadataRequest returns the data for a broker that accepted the connection but returned no metadata.
func diagnoseFailedMetadataRequest(
	ctx context.Context, network checks.Network, address string, err error,
) (brokerData, error) {
	_, isKafkaError := errors.AsType[*kerr.Error](err)
	_, isUnusable := errors.AsType[unusableResponseError](err)
	if isKafkaError || isUnusable {
		return brokerData{Contact: peer.Contact{State: peer.Open, Words: err.Error()}, IsTooLarge: errors.Is(err, errTooLarge)}, nil
	}

	contact := peer.Contact{State: peer.WrongProtocol, Words: "Kafka broker: " + err.Error()}
	if !errors.Is(err, errWrongProtocol) {
		contact, err = peer.ClassifyIOError(ctx, err)
		if err != nil || contact.State == peer.AcceptsButSilent {
			return brokerData{Contact: contact}, err
		}
	}
	return brokerData{Contact: contact, RequiredSecurity: detectRequiredSecurity(ctx, network, address)}, nil
}

// fetchMetadataUntilInSync repeats fetchMetadata until the broker lists itself and all live replicas have caught up.
// Replicas are out of sync for about two seconds after a restart. The repetitions may use most of the probe's time
// limit, because the probe's later requests take only milliseconds.
func fetchMetadataUntilInSync(
	ctx context.Context, network checks.Network, client *brokerClient, target checks.Target[brokerParams],
) (brokerData, error) {
	ctx, cancel := checks.WithTimeFraction(ctx, 0.6)
	defer cancel()

	for {
		data, err := fetchMetadata(client)
		if err != nil {
			return data, err
		}
		if data.hasRecoveringPartitions() && client.supports(kmsg.ListPartitionReassignments) {
			data.fetchReassignments(ctx, network, target.Address)
		}

		isListed := target.Ask.mayBeAlias || data.advertisedEndpoint(target) != nil
		settled := isListed && !data.hasRecoveringPartitions()
		if settled || !checks.WaitBeforeRetry(ctx) {
			return data, nil
		}
	}
}

// fetchMetadata returns the cluster ID, the live brokers and all topics.
func fetchMetadata(client *brokerClient) (brokerData, error) {
	// A request that names no topics returns all of them.
	response := kmsg.NewPtrMetadataResponse()
	if err := client.roundTrip(kmsg.NewPtrMetadataRequest(), response); err != nil {
		return brokerData{}, err
	}
	if n := countMetadataEntries(response); n > maxMetadataEntries {
		return brokerData{}, fmt.Errorf("%w: it lists %d brokers, partitions and replicas, but the limit is %d", errTooLarge, n, maxMetadataEntries)
	}
	if response.ClusterID == nil || *response.ClusterID == "" {
		return brokerData{}, unusableResponseError("it does not report a cluster ID")
	}

	data := brokerData{
		ClusterID:  *response.ClusterID,
		ID:         -1,
		Controller: response.ControllerID,
		Topics:     xslices.Map(response.Topics, newTopicMetadata),
	}
	for _, broker := range response.Brokers {
		endpoint := brokerEndpoint{ID: broker.NodeID, Host: broker.Host, Port: broker.Port}
		data.LiveBrokers = append(data.LiveBrokers, endpoint)
	}

	slices.SortStableFunc(data.LiveBrokers, func(a, b brokerEndpoint) int { return cmp.Compare(a.ID, b.ID) })
	slices.SortStableFunc(data.Topics, func(a, b topicMetadata) int { return cmp.Compare(a.Name, b.Name) })
	return data, nil
}

func newTopicMetadata(response kmsg.MetadataResponseTopic) topicMetadata {
	// The topic name is never null in the protocol version that the client uses.
	topic := topicMetadata{Name: *response.Topic}
	for _, partition := range response.Partitions {
		topic.Partitions = append(topic.Partitions, partitionMetadata{
			ID:       partition.Partition,
			Leader:   partition.Leader,
			Replicas: partition.Replicas,
			ISR:      partition.ISR,
		})
	}

	slices.SortStableFunc(topic.Partitions, func(a, b partitionMetadata) int { return cmp.Compare(a.ID, b.ID) })
	return topic
}

func countMetadataEntries(response *kmsg.MetadataResponse) int {
	count := len(response.Brokers) + len(response.Topics)
	for _, topic := range response.Topics {
		for _, partition := range topic.Partitions {
			count += 1 + len(partition.Replicas) + len(partition.ISR)
		}
	}
	return count
}

// fetchConfigLogDirsAndQuorum adds the configuration, the log directories, the fenced brokers and the quorum to b.
// It sends all requests before it reads the first response, which saves round trips.
func (b *brokerData) fetchConfigLogDirsAndQuorum(ctx context.Context, client *brokerClient, params brokerParams) {
	receiveBrokerConfig := b.requestBrokerConfig(client, params)
	receiveLogDirs := b.requestLogDirs(client)

	// Only brokers with KRaft support DescribeQuorum, and only they can safely be queried for topic configuration.
	if !client.supports(kmsg.DescribeQuorum) {
		receiveBrokerConfig()
		receiveLogDirs()
		if b.usesKRaft() {
			b.QuorumError = toProbeError(newUnsupportedError(kmsg.DescribeQuorum))
		}
		return
	}

	receiveTopicConfigs := b.requestTopicConfigs(client)
	receiveFencedBrokers := b.requestFencedBrokers(client)
	receiveQuorum := b.requestQuorum(client)

	receiveBrokerConfig()
	receiveLogDirs()
	receiveTopicConfigs()
	receiveFencedBrokers()

	// Most of the other half of the time is for retryQuorum.
	quorumCtx, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()
	receiveQuorum(quorumCtx)

	// A broker that has used up the probe's time shows nothing about its controller.
	b.ControllerUnreachable = b.ControllerUnreachable && ctx.Err() == nil
}

// requestFencedBrokers requests the registered brokers. The returned function reads the fenced ones into b, which stays
// unchanged if the request fails.
func (b *brokerData) requestFencedBrokers(client *brokerClient) (receive func()) {
	request := kmsg.NewPtrDescribeClusterRequest()
	request.IncludeFencedBrokers = true
	response := kmsg.NewPtrDescribeClusterResponse()
	wait := client.send(request, response)

	return func() {
		if wait() != nil || response.ErrorCode != 0 || len(response.Brokers) > maxMetadataEntries {
			return
		}

		b.KnowsFencedBrokers = true
		for _, broker := range response.Brokers {
			if broker.IsFenced && len(b.FencedBrokers) < remote.MaxServers {
				b.FencedBrokers = append(b.FencedBrokers, brokerEndpoint{ID: broker.NodeID, Host: broker.Host, Port: broker.Port})
			}
		}
		slices.SortStableFunc(b.FencedBrokers, func(a, b brokerEndpoint) int { return cmp.Compare(a.ID, b.ID) })
	}
}

// toProbeError returns the reason why one of the probe's requests failed, or nil if err is nil.
func toProbeError(err error) *checks.ProbeError {
	probeErr := dial.OptionalError(err)
	if errors.Is(err, kerr.ClusterAuthorizationFailed) || errors.Is(err, kerr.TopicAuthorizationFailed) {
		probeErr.Code = checks.CodePermissionDenied
	}
	return probeErr
}

// configsByResource maps a broker ID or a topic name to its configuration keys and values.
type configsByResource map[string]map[string]string

// requestBrokerConfig requests the broker's configuration. The request must name the broker's ID, which is not known
// yet, so it names every ID that the broker may have. The broker rejects all IDs but its own, which reveals that ID.
// The returned function reads the response into b.
func (b *brokerData) requestBrokerConfig(client *brokerClient, params brokerParams) (receive func()) {
	ids := xslices.Map(b.LiveBrokers, func(endpoint brokerEndpoint) string { return strconv.Itoa(int(endpoint.ID)) })
	if params.ID != "" && !slices.Contains(ids, params.ID) {
		ids = append(ids, params.ID)
	}

	keys := []string{
		defaultReplicationConfigKey,
		minISRConfigKey,
		transactionReplicationConfigKey,
		transactionMinISRConfigKey,
		processRolesConfigKey,
		authorizerConfigKey,
		kraftvoters.ConfigKey,
		bootstrapControllersConfigKey,
		kraftSessionTimeoutConfigKey,
		zooKeeperSessionTimeoutConfigKey,
	}
	if params.isTyped {
		keys = append(keys, listenersConfigKey, advertisedListenersConfigKey)
	}

	wait := requestConfigs(client, kmsg.ConfigResourceTypeBroker, ids, keys)
	return func() { b.setBrokerConfig(wait()) }
}

// setBrokerConfig stores the broker's ID and configuration in b.
func (b *brokerData) setBrokerConfig(configs configsByResource, err error) {
	b.ConfigError = toProbeError(err)
	for name, config := range configs {
		if id, err := strconv.ParseInt(name, 10, 32); err == nil {
			b.ID = int32(id)
		}

		take := func(key string) string {
			defer delete(config, key)
			return config[key]
		}
		b.Roles = take(processRolesConfigKey)
		b.HasAuthorizer = take(authorizerConfigKey) != ""
		b.Listeners = strings.TrimSpace(take(listenersConfigKey) + " " + take(advertisedListenersConfigKey))
		b.setConfiguredVoters(take(kraftvoters.ConfigKey), take(bootstrapControllersConfigKey))
		b.setSessionTimeout(take(kraftSessionTimeoutConfigKey), take(zooKeeperSessionTimeoutConfigKey))
		b.TopicDefaults = config
	}

	if b.ID < 0 && b.ConfigError == nil {
		b.ConfigError = toProbeError(unusableResponseError("the cluster does not list its ID"))
	}
	if b.usesKRaft() {
		return
	}

	// Without KRaft the probe cannot read topic configuration, so it assumes that no topic overrides the default.
	for i, topic := range b.Topics {
		key := minISRConfigKey
		if topic.Name == transactionLogTopic {
			key = transactionMinISRConfigKey
		}
		b.Topics[i].MinISR, _ = strconv.Atoi(b.TopicDefaults[key]) // A parse error leaves 0, which means unknown.
	}
}

// setSessionTimeout stores the setting of the broker's mode. Before Kafka 4.0, a broker reports both.
func (b *brokerData) setSessionTimeout(kraftSetting, zooKeeperSetting string) {
	setting := zooKeeperSetting
	if b.usesKRaft() {
		setting = kraftSetting
	}

	if ms, err := strconv.ParseInt(setting, 10, 32); err == nil {
		b.SessionTimeoutMs = int32(ms)
	}
}

// requestTopicConfigs requests min.insync.replicas of every topic. The returned function reads the response into b.
//
// Call requestTopicConfigs only for brokers that use KRaft. A broker that has lost ZooKeeper blocks one of its eight
// threads on each such request, until it responds to no client at all (observed with Kafka 3.1.1).
func (b *brokerData) requestTopicConfigs(client *brokerClient) (receive func()) {
	names := xslices.Map(b.Topics, func(topic topicMetadata) string { return topic.Name })
	wait := requestConfigs(client, kmsg.ConfigResourceTypeTopic, names, []string{minISRConfigKey})

	return func() {
		configs, err := wait()
		b.ConfigError = cmp.Or(toProbeError(err), b.ConfigError)
		for i, topic := range b.Topics {
			// A parse error leaves 0, which means unknown.
			b.Topics[i].MinISR, _ = strconv.Atoi(configs[topic.Name][minISRConfigKey])
		}
	}
}

// requestConfigs requests configuration keys of brokers or topics, and returns a function that waits for the values.
func requestConfigs(
	client *brokerClient, resourceType kmsg.ConfigResourceType, names, keys []string,
) (wait func() (configsByResource, error)) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	for _, name := range names {
		resource := kmsg.NewDescribeConfigsRequestResource()
		resource.ResourceType = resourceType
		resource.ResourceName = name
		resource.ConfigNames = keys
		request.Resources = append(request.Resources, resource)
	}
	response := kmsg.NewPtrDescribeConfigsResponse()
	waitForResponse := client.send(request, response)

	return func() (configsByResource, error) {
		err := waitForResponse()

		configs := configsByResource{}
		for _, resource := range response.Resources {
			if resourceErr := kerr.ErrorForCode(resource.ErrorCode); resourceErr != nil {
				// The error InvalidRequest is expected.
				// It means that the requested broker ID belongs to another broker.
				if !errors.Is(resourceErr, kerr.InvalidRequest) {
					err = resourceErr
				}
				continue
			}

			values := map[string]string{}
			for _, config := range resource.Configs {
				if config.Value != nil {
					values[config.Name] = *config.Value
				}
			}
			configs[resource.ResourceName] = values
		}
		return configs, err
	}
}

// requestLogDirs requests the contents of the broker's log directories.
//
// The returned function reads them into b. An authorizer silently omits topics from the metadata, but the broker lists
// its log directories in full (see Kafka's KafkaApis.handleDescribeLogDirsRequest). Comparing the log directories with
// the metadata shows whether any topic is hidden.
func (b *brokerData) requestLogDirs(client *brokerClient) (receive func()) {
	// A request that names no topics returns all of them.
	response := kmsg.NewPtrDescribeLogDirsResponse()
	wait := client.send(kmsg.NewPtrDescribeLogDirsRequest(), response)

	return func() {
		err := wait()
		if err == nil {
			err = kerr.ErrorForCode(response.ErrorCode)
		}

		for _, dir := range response.Dirs {
			dirErr := kerr.ErrorForCode(dir.ErrorCode)
			if errors.Is(dirErr, kerr.KafkaStorageError) {
				b.OfflineLogDirs = append(b.OfflineLogDirs, checks.TruncateErrorDetail(dir.Dir))
			} else if err == nil {
				err = dirErr
			}

			// Both sizes are -1 if the broker does not report them.
			if dirErr == nil && dir.TotalBytes > 0 && dir.UsableBytes >= 0 && len(b.LogDirSpace) < maxLogDirs {
				b.LogDirSpace = append(b.LogDirSpace, logDirSpace{
					Path:       checks.TruncateErrorDetail(dir.Dir),
					TotalBytes: dir.TotalBytes,
					FreeBytes:  dir.UsableBytes,
				})
			}

			for _, topic := range dir.Topics {
				if !b.listsTopic(topic.Topic) {
					b.HiddenPartitions += len(topic.Partitions)
				}
			}
		}

		// Before version 3 of the request, an unauthorized client receives an empty list instead of an error.
		if err == nil && len(response.Dirs) == 0 {
			err = kerr.ClusterAuthorizationFailed
		}
		b.LogDirsError = toProbeError(err)
	}
}

// resolveAdvertisedName resolves the name that the broker advertises to clients, and stores the addresses in b.
func (b *brokerData) resolveAdvertisedName(
	ctx context.Context, network checks.Network, target checks.Target[brokerParams],
) {
	endpoint := b.advertisedEndpoint(target)
	if endpoint == nil {
		return
	}

	addresses, err := network.Lookup(ctx, endpoint.Host)
	b.ResolveError = toProbeError(err)
	for _, address := range addresses {
		b.ResolvedAddresses = append(b.ResolvedAddresses, address.Unmap().String())
	}
}
