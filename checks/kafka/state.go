package kafka

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A Kafka cluster elects its controller in one of these modes.
const (
	modeKRaft     = "KRaft"
	modeZooKeeper = "ZooKeeper"
)

// noControllerLabel stands in for the controller's node name when a broker reports that there is no controller.
const noControllerLabel = "no controller"

type brokerResult = checks.ProbeResult[brokerParams, brokerData]

// A brokerState is a Kafka broker of the platform, together with the data that the probe collected from it.
type brokerState struct {
	brokerResult
	brokerData
	// isKnownOnlyByID is set in a remote run for a broker that was not probed. It has a name such as "broker 3", unless
	// the cluster lists it as fenced.
	isKnownOnlyByID bool
}

func newBrokerState(result brokerResult) brokerState {
	data, _ := result.Data()
	return brokerState{brokerResult: result, brokerData: data}
}

// Node returns the name of the node that the broker runs on.
func (b brokerState) Node() string { return b.Target.Node }

// hasResponded reports whether the broker returned its metadata.
func (b brokerState) hasResponded() bool { return b.ClusterID != "" }

// isDown reports whether the probe's connection failed or gave no usable response. It returns false if the probe could
// not run at all, or has met its own limit, because the broker's state is then unknown.
func (b brokerState) isDown() bool { return b.Contact != peer.Contact{} && !b.IsTooLarge }

// runsKafka reports whether the port has answered as Kafka does, with or without metadata.
func (b brokerState) runsKafka() bool {
	return b.hasResponded() || len(b.RequiredSecurity) > 0 || b.Contact.State == peer.Open
}

func (b brokerState) hasHost() bool { return !b.isKnownOnlyByID }

// isOnHost reports whether the broker was queried under the name, or at one of the addresses.
func (b brokerState) isOnHost(host string, addresses ...netip.Addr) bool {
	queried, err := netip.ParseAddrPort(b.Target.Address)
	return strings.EqualFold(remote.HostOf(b.Node()), host) ||
		err == nil && (queried.Addr().String() == host || slices.Contains(addresses, queried.Addr()))
}

// port returns the port on which the broker was queried.
func (b brokerState) port() int {
	if address, err := netip.ParseAddrPort(b.Target.Address); err == nil {
		return int(address.Port())
	}
	return brokerPort
}

// server returns the name and the port under which the broker was queried.
func (b brokerState) server() remote.Server {
	return remote.Server{Host: remote.HostOf(b.Node()), Port: b.port()}
}

func (b brokerState) isFullyObserved() bool { return b.Proof().IsComplete() }

// electionMode returns modeKRaft or modeZooKeeper, or "" if the broker's configuration is unknown.
func (b brokerState) electionMode() string {
	switch {
	case b.usesKRaft():
		return modeKRaft
	case b.ID < 0:
		return ""
	}
	return modeZooKeeper
}

// A clusterState is the Kafka cluster as observed from one node.
type clusterState struct {
	// localBrokers holds what the brokers' nodes have found out about themselves.
	localBrokers map[string]localBrokerData
	cluster.View[brokerState]
	scope checks.Scope

	// responding holds the brokers that responded with the most common cluster ID.
	responding []brokerState
	// foreign holds the brokers that responded with any other cluster ID.
	foreign []brokerState
	// lost holds the brokers that do not work, as far as the probing node can tell.
	lost []brokerState
	// unmatched holds the servers that a remote run does not count as members; see matchMembersToCluster.
	unmatched []brokerState

	// mode is modeKRaft or modeZooKeeper, or empty if the mode is unknown.
	mode string
	// quorum is the reported KRaft quorum with the highest epoch, or nil if no broker reported one.
	quorum *metadataQuorum
	// quorumSeenAt is the start of the probe that has reported the quorum.
	quorumSeenAt time.Time
	// controllerUnreachable is set if at least one broker got no response from the KRaft controllers.
	controllerUnreachable bool
	// voterEndpoints holds the voters' addresses, as far as a broker has named them.
	voterEndpoints []voterEndpoint
	// separateControllers holds the IDs of the voters that are no brokers.
	separateControllers []int32
	// isQuorumLost is set if no controller responds and most voters are down.
	isQuorumLost bool

	// fenced holds the brokers that the cluster has registered, but does not list as alive.
	fenced []brokerEndpoint

	// nodeByID names the brokers and the separate controllers.
	nodeByID map[int32]string
	// partitions holds every partition that a broker listed, sorted by topic and number.
	partitions []partitionState
}

// buildClusterStates returns one state for each node that ran the probe.
func buildClusterStates(scope checks.Scope, observations checks.Observations) []clusterState {
	views := cluster.ViewsByVantage(observations, brokerProbe, newBrokerState)
	return xslices.Map(views, func(view cluster.View[brokerState]) clusterState { return newClusterState(scope, view) })
}

func newClusterState(scope checks.Scope, view cluster.View[brokerState]) clusterState {
	c := clusterState{View: view, scope: scope}
	c.responding, c.foreign = splitByClusterID(view.Members)
	if remote.HasTypedServers(scope) {
		c.Members = c.withoutAliases()
		c.responding, c.foreign = splitByClusterID(c.Members)
		c.acceptOwnIDs()
	}

	for _, broker := range c.responding {
		c.mode = cmp.Or(c.mode, broker.electionMode())
		c.controllerUnreachable = c.controllerUnreachable || broker.ControllerUnreachable
		if broker.Quorum != nil && (c.quorum == nil || broker.Quorum.Epoch > c.quorum.Epoch) {
			c.quorum, c.quorumSeenAt = broker.Quorum, broker.At
		}
	}

	// If no broker reports its mode, the Carbonio release decides.
	if c.mode == "" && !scope.Release.Before(platform.Release25_9) {
		c.mode = modeKRaft
	}

	// The order of these assignments matters, because each may read the fields that were set before it.
	c.fenced = c.collectFencedBrokers()
	c.voterEndpoints = c.collectVoterEndpoints()
	c.separateControllers = xslices.Filter(c.voterIDs(), c.isSeparateController)
	c.Members = slices.DeleteFunc(slices.Clone(c.Members), c.isControllerOnly)

	c.nodeByID = c.mapIDsToNodes()
	c.matchFencedBrokers()
	if remote.IsRun(scope) {
		c.matchMembersToCluster()
	}
	c.nameFencedReplicaHolders()
	c.nameSeparateControllers()

	c.isQuorumLost = c.quorum == nil && c.controllerUnreachable && c.areMostVotersDown()
	c.lost = xslices.Filter(c.Members, func(broker brokerState) bool {
		return c.isAlive(broker) == cluster.No || broker.isDown() && !c.isSilent(broker) && c.quorum == nil
	})
	c.partitions = c.collectPartitions()
	return c
}

// splitByClusterID returns the responding brokers with the most common cluster ID, and those with any other.
// If two IDs are equally common, the first broker's ID wins.
func splitByClusterID(brokers []brokerState) (majority, foreign []brokerState) {
	responding := xslices.Filter(brokers, brokerState.hasResponded)
	for _, broker := range responding {
		peers := xslices.Filter(responding, func(other brokerState) bool { return other.ClusterID == broker.ClusterID })
		if len(peers) > len(majority) {
			majority = peers
		}
	}

	foreign = xslices.Filter(responding, func(b brokerState) bool { return b.ClusterID != majority[0].ClusterID })
	return majority, foreign
}

// mapIDsToNodes returns the node name for each broker ID. The best source is the ID that a broker reports for itself.
// The next best is the ID in the inventory. The last resort is the host name that the cluster advertises for the ID.
func (c clusterState) mapIDsToNodes() map[int32]string {
	nodeByID := map[int32]string{}
	claims := map[int32]int{}
	for _, broker := range c.responding {
		claims[broker.ID]++
		for _, endpoint := range broker.LiveBrokers {
			nodeByID[endpoint.ID] = endpoint.Host
		}
	}

	for _, broker := range c.Members {
		reportsID := broker.hasResponded() && broker.ID >= 0 && !c.isInOtherCluster(broker)
		if id, err := strconv.ParseInt(broker.Target.Ask.ID, 10, 32); err == nil && !reportsID {
			nodeByID[int32(id)] = broker.Node()
		}
	}

	// If two brokers claim the same ID, map the ID to the broker whose address the cluster advertises for it.
	for _, broker := range c.responding {
		if claims[broker.ID] == 1 {
			nodeByID[broker.ID] = broker.Node()
		}
	}
	return nodeByID
}

// nodeName returns the node of a broker ID, or "broker 7" if the node is unknown.
func (c clusterState) nodeName(id int32) string {
	return cmp.Or(c.nodeByID[id], fmt.Sprintf("broker %d", id))
}

// unusedName returns a name for a server that is no member: its host, or HOST:PORT if the host is shared. It returns ""
// if the host is invalid, or if a broker has that name.
func (c clusterState) unusedName(server remote.Server, isHostShared bool) string {
	names := slices.Concat(cluster.NodeNames(c.Members), slices.Collect(maps.Values(c.nodeByID)))
	isOnHost := func(name string) bool { return strings.EqualFold(remote.HostOf(name), server.Host) }

	switch {
	case server.Host == "", slices.Contains(names, server.String()):
		return ""
	case isHostShared, slices.ContainsFunc(names, isOnHost):
		return server.String()
	}
	return server.Host
}

// sortedNodeNames returns the nodes of the broker IDs. The result is never nil.
func (c clusterState) sortedNodeNames(ids []int32) []string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = c.nodeName(id)
	}
	slices.Sort(names)
	return names
}

// Proof returns the provenance (which probes ran, where and when) for findings about the whole cluster. A verdict does
// not need every broker, so the provenance covers only the responding brokers whose probe completed. If there are none,
// it covers all responding brokers. If no broker responded, it covers all brokers.
func (c clusterState) Proof() checks.Provenance {
	if complete := xslices.Filter(c.responding, brokerState.isFullyObserved); len(complete) > 0 {
		return checks.Combine(complete...)
	}
	if len(c.responding) > 0 {
		return checks.Combine(c.responding...)
	}
	return checks.Combine(c.Members...)
}

// knowsAllBrokers reports whether every broker that should exist was probed, thanks to an inventory or a discovery.
func (c clusterState) knowsAllBrokers() bool {
	return c.scope.Topology.KnowsAllNodesWith(platform.ComponentKafka)
}

// expectedIDSource returns the origin of the IDs that the brokers should have.
func (c clusterState) expectedIDSource() string {
	if c.scope.Topology.Inventory == nil {
		return "the cluster's configuration"
	}
	return "broker_id in the inventory"
}

func (c clusterState) isMember(node string) bool {
	return slices.Contains(cluster.NodeNames(c.Members), node)
}

// isInOtherCluster reports whether the broker belongs to a different cluster than most brokers do.
func (c clusterState) isInOtherCluster(broker brokerState) bool {
	return slices.Contains(cluster.NodeNames(c.foreign), broker.Node())
}

// isAlive reports whether the broker responds and the other brokers list it as alive.
//
// A broker whose host the probing node cannot reach may still work. Such a broker counts as dead only if the KRaft
// controllers respond, and either no other broker lists it or their leader misses its fetches.
func (c clusterState) isAlive(broker brokerState) cluster.Tristate {
	// A broker that requires TLS or a login may work for clients that provide them.
	if len(broker.RequiredSecurity) > 0 {
		return cluster.Unknown
	}
	if c.isSilent(broker) {
		return c.isConfirmed(broker)
	}

	others := xslices.Filter(c.responding, func(other brokerState) bool { return other.Node() != broker.Node() })
	isThisBroker := func(endpoint brokerEndpoint) bool {
		return broker.hasResponded() && endpoint.ID == broker.ID ||
			broker.isDown() && c.nodeName(endpoint.ID) == broker.Node()
	}
	listedByOthers := slices.ContainsFunc(others, func(other brokerState) bool {
		return slices.ContainsFunc(other.LiveBrokers, isThisBroker)
	})

	knownDown := broker.isDown() &&
		(broker.Contact.ReachedHost() || c.quorum != nil && (!listedByOthers || c.isFetching(broker) == cluster.No))
	if knownDown || c.isInOtherCluster(broker) {
		return cluster.No
	}
	if !broker.hasResponded() || broker.ID < 0 || !broker.isFullyObserved() {
		return cluster.Unknown
	}

	sharesID := slices.ContainsFunc(others, func(other brokerState) bool { return other.ID == broker.ID })
	if sharesID && c.nodeName(broker.ID) != broker.Node() {
		return cluster.Unknown
	}
	return cluster.FromBool(listedByOthers || len(others) == 0)
}

// isWorking reports whether the broker is alive and, if it is a KRaft voter, keeps up with the quorum's leader.
func (c clusterState) isWorking(broker brokerState) cluster.Tristate {
	alive := c.isAlive(broker)
	if alive == cluster.No || c.mode != modeKRaft {
		return alive
	}

	if c.quorum == nil && !c.isQuorumLost {
		return cluster.Unknown
	}
	if c.quorum == nil || c.quorum.Leader < 0 {
		if c.hasSeparateControllers() {
			return cluster.Unknown
		}

		// If the lost brokers alone explain why there is no leader, the others need no repair.
		if 2*len(c.lost) >= len(c.Members) && !slices.Contains(cluster.NodeNames(c.lost), broker.Node()) {
			return alive
		}
		return cluster.No
	}

	keepsUp := slices.ContainsFunc(c.quorum.Voters, func(voter quorumVoter) bool {
		return c.nodeName(voter.ID) == broker.Node() && c.quorum.isKeepingUp(voter)
	})
	if slices.Contains(c.voterNodes(), broker.Node()) && !keepsUp {
		return cluster.No
	}
	return alive
}

// mayHaveJustLostController reports whether the broker has waited for the controller in vain, although the quorum counts it.
// The quorum's description is older than that timeout.
func (c clusterState) mayHaveJustLostController(broker brokerState) bool {
	return c.quorum != nil && broker.ControllerUnreachable && c.isWorking(broker) == cluster.Yes
}

// isControllerLate reports whether no controller responds although the quorum may exist. The controller may be overloaded,
// or the brokers may be about to switch to a new one. If the old one hangs, they keep querying it for most of a minute.
func (c clusterState) isControllerLate() bool {
	return c.quorum == nil && c.controllerUnreachable && !c.isQuorumLost
}

func (c clusterState) doMostRespond() bool { return 2*len(c.responding) > len(c.Members) }

// voterNodes returns the sorted nodes of the KRaft voters. The result is empty if the quorum is unknown.
func (c clusterState) voterNodes() []string {
	if c.quorum == nil {
		return nil
	}
	return c.sortedNodeNames(c.voterIDs())
}

// reportedController returns the node that the broker reports as the controller.
// It returns noControllerLabel if the broker reports that there is none, and "" if the broker's opinion is unknown.
func (c clusterState) reportedController(broker brokerState) string {
	if !broker.hasResponded() || broker.electionMode() == "" {
		return ""
	}

	id := broker.Controller
	if broker.usesKRaft() {
		if broker.Quorum == nil {
			return ""
		}
		id = broker.Quorum.Leader
	}

	if id < 0 {
		return noControllerLabel
	}
	return c.nodeName(id)
}

// hasStaleMetadata reports whether the brokers have no controller, and so repeat the last state that they received.
func (c clusterState) hasStaleMetadata() bool {
	controllers, _ := collectValuesByBroker(c.responding, c.reportedController)
	return c.quorum == nil && c.controllerUnreachable || slices.Equal(controllers, []string{noControllerLabel})
}

// listsAllTopics reports whether the topic list is known to be complete.
//
// A broker that has an authorizer, or denies access to its configuration or quorum, may silently omit topics. The list
// is complete if at least one broker is free of these restrictions. The list is also complete if every broker's
// metadata includes all the partitions in that broker's log directories.
func (c clusterState) listsAllTopics() bool {
	isDenied := func(err *checks.ProbeError) bool { return err != nil && err.Code == checks.CodePermissionDenied }
	accessible := xslices.Filter(c.responding, func(b brokerState) bool {
		return !isDenied(b.ConfigError) && !isDenied(b.QuorumError)
	})
	if slices.ContainsFunc(accessible, func(b brokerState) bool { return !b.HasAuthorizer }) {
		return true
	}

	hidingNothing := xslices.Filter(accessible, func(b brokerState) bool {
		return b.LogDirsError == nil && b.HiddenPartitions == 0
	})
	return len(hidingNothing) == len(c.Members)
}

// collectValuesByBroker calls report for each broker. It returns the distinct values, sorted, and a line "node reports value"
// for each broker. Brokers with an empty value are left out.
func collectValuesByBroker(brokers []brokerState, report func(brokerState) string) (values, lines []string) {
	for _, broker := range brokers {
		if value := report(broker); value != "" {
			values = append(values, value)
			lines = append(lines, broker.Node()+" reports "+value)
		}
	}
	return xslices.SortedUnique(values), lines
}

// brokersOnNodes returns the brokers that run on one of the nodes.
func brokersOnNodes(brokers []brokerState, nodes []string) []brokerState {
	return xslices.Filter(brokers, func(broker brokerState) bool { return slices.Contains(nodes, broker.Node()) })
}
