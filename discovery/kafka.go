package discovery

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks/kafka"
	"carbonio-check/internal/read/kraftvoters"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	kafkaConfigPath     = "/opt/kafka/config/server.properties"
	zooKeeperConfigPath = "/opt/zookeeper/conf/zoo.cfg"

	kafkaRolesKey  = "process.roles"
	kafkaVotersKey = kraftvoters.ConfigKey

	// maxBrokers limits the nodes that one list of brokers adds. Carbonio has three.
	maxBrokers = 64
)

// properties holds the keys and values of a Java properties file.
type properties map[string]string

// kafkaReply is what one broker reports about its cluster.
type kafkaReply struct {
	kafka.Membership
	// err is the reason why no broker replied.
	err error
}

// readKafkaConfig returns the configuration of this node's broker. It adds the brokers and the ZooKeeper servers that
// this node's files name.
func (d *discoverer) readKafkaConfig(ctx context.Context) properties {
	config := parseProperties(d.readOptionalFile(platform.DiscoveredInKafka, kafkaConfigPath))
	d.addBrokers(ctx, config.brokersAmongVoters())

	id, err := strconv.ParseInt(cmp.Or(config["node.id"], config["broker.id"]), 10, 32)
	if err == nil && id >= 0 && config[kafkaRolesKey] != "controller" {
		d.addBrokers(ctx, map[int32]string{int32(id): d.request.Self})
	}

	// A zoo.cfg beside a broker with KRaft is left over from an earlier release.
	if config[kafkaRolesKey] == "" {
		ensemble := parseProperties(d.readOptionalFile(platform.DiscoveredInZooKeeper, zooKeeperConfigPath))
		if len(d.addMembers(ctx, platform.DiscoveredInZooKeeper, platform.ComponentZooKeeper, ensemble.zooKeepers())) > 0 {
			d.recordKnown(platform.ComponentZooKeeper)
		}
	}
	return config
}

// queryKafka asks the first broker that replies. A node without a broker could read the list of brokers only by
// starting a JVM, so it tries the service nodes, on which the manual puts Kafka beside the other clusters.
func (d *discoverer) queryKafka(ctx context.Context) kafkaReply {
	candidates := d.nodes.with(platform.ComponentKafka)
	serviceNodes := d.nodes.with(
		platform.ComponentZooKeeper, platform.ComponentMesh, platform.ComponentDirectory, platform.ComponentDatabase)
	for _, node := range serviceNodes {
		if !node.Has(platform.ComponentKafka) {
			candidates = append(candidates, node)
		}
	}

	membership, err := firstReply(ctx, candidates, func(ctx context.Context, node platform.Node) (kafka.Membership, error) {
		return kafka.ReadMembership(ctx, d.host.Network, node, kafkaRolesKey, kafkaVotersKey)
	})
	return kafkaReply{Membership: membership, err: err}
}

// concludeKafka adds the brokers that a broker reported, and decides whether they are all known.
func (d *discoverer) concludeKafka(ctx context.Context, config properties, reply kafkaReply) {
	if len(config) == 0 {
		config = reply.Config
		d.addBrokers(ctx, config.brokersAmongVoters())
	}
	d.addBrokers(ctx, reply.LiveHosts)

	fencedWithReplicas := maps.Clone(reply.FencedHosts)
	maps.DeleteFunc(fencedWithReplicas, func(id int32, _ string) bool { return !slices.Contains(reply.AssignedIDs, id) })
	d.addBrokers(ctx, fencedWithReplicas)

	if len(d.nodes.with(platform.ComponentKafka)) == 0 {
		return
	}

	if config[kafkaRolesKey] != "" {
		d.recordKnown(platform.ComponentZooKeeper) // With KRaft there is none.
	}

	unnamed := xslices.Filter(reply.AssignedIDs, func(id int32) bool { return !d.hasBrokerID(id) })
	switch {
	case len(unnamed) > 0:
		d.recordGap(platform.DiscoveredInKafka,
			"broker %d holds replicas but is not running, and its host is not in any configuration file", unnamed[0])
	case len(config.brokersAmongVoters()) > 0 || len(reply.AssignedIDs) > 0:
		d.recordKnown(platform.ComponentKafka)
	case reply.err != nil:
		d.recordGap(platform.DiscoveredInKafka, "the replica assignments cannot be read: %s", reply.err)
	default:
		d.recordGap(platform.DiscoveredInKafka, "the brokers cannot be determined from the voters or the replica assignments")
	}
}

// addBrokers adds the brokers whose IDs are new. A broker that is known by its ID keeps its node, even if it advertises
// a wrong host.
func (d *discoverer) addBrokers(ctx context.Context, hostByID map[int32]string) {
	if len(hostByID) == 0 {
		return
	}
	d.recordSource(platform.DiscoveredInKafka)

	ids := xslices.Filter(slices.Sorted(maps.Keys(hostByID)), func(id int32) bool { return !d.hasBrokerID(id) })
	ids = ids[:min(len(ids), maxBrokers)]
	refs := xslices.Map(ids, func(id int32) hostRef { return hostRef{host: hostByID[id]} })

	for i, name := range d.addMembers(ctx, platform.DiscoveredInKafka, platform.ComponentKafka, refs) {
		if _, hasID := d.result.BrokerIDs[name]; name != "" && !hasID {
			d.recordBrokerID(name, ids[i])
		}
	}
}

func (d *discoverer) recordBrokerID(node string, id int32) {
	if d.result.BrokerIDs == nil {
		d.result.BrokerIDs = map[string]string{}
	}
	d.result.BrokerIDs[node] = strconv.Itoa(int(id))
}

func (d *discoverer) hasBrokerID(id int32) bool {
	return slices.Contains(slices.Collect(maps.Values(d.result.BrokerIDs)), strconv.Itoa(int(id)))
}

// parseProperties reads lines of the form "key=value". Kafka and ZooKeeper use no other syntax in practice.
func parseProperties(content string) properties {
	parsed := properties{}
	for line := range strings.Lines(content) {
		key, value, found := strings.Cut(strings.TrimSpace(line), "=")
		if found && !strings.HasPrefix(key, "#") {
			parsed[strings.TrimSpace(key)] = strings.TrimSpace(value)
		}
	}
	return parsed
}

// brokersAmongVoters returns the hosts of the KRaft voters by ID, if the voters are brokers too, as in Carbonio.
func (p properties) brokersAmongVoters() map[int32]string {
	if roles := p[kafkaRolesKey]; !strings.Contains(roles, "broker") || !strings.Contains(roles, "controller") {
		return nil
	}

	hostByID := map[int32]string{}
	for _, voter := range kraftvoters.Parse(p[kafkaVotersKey]) {
		hostByID[voter.ID] = voter.Host // An empty host becomes a gap.
	}
	return hostByID
}

// zooKeepers returns the hosts in the entries of the form "server.1=svc1.example.com:2888:3888".
func (p properties) zooKeepers() []hostRef {
	var servers []hostRef
	for _, key := range slices.Sorted(maps.Keys(p)) {
		if strings.HasPrefix(key, "server.") {
			host, _, _ := strings.Cut(p[key], ":")
			servers = append(servers, hostRef{host: host})
		}
	}
	return servers
}
