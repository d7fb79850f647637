package kafka

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/probe/responsetime"
)

// brokerParams holds the inventory's settings for one broker.
type brokerParams struct {
	// ID is the inventory's broker_id, or empty if the inventory has none.
	ID string `json:"id,omitempty"`
	// mayBeAlias is set for a typed server that the cluster lists under another name, if at all.
	mayBeAlias bool
	// isTyped is set for a server that the user has named with --servers.
	isTyped bool
}

// brokerData is one broker's description of itself and of its cluster.
type brokerData struct {
	// Contact is the connection failure, such as a refusal or a timeout, if the broker returned no metadata.
	// The fields from ClusterID on are then empty.
	Contact peer.Contact `json:"contact,omitzero"`
	// RequiredSecurity is ["TLS"], or "SASL" followed by the mechanisms, if the port rejects plain connections.
	RequiredSecurity []string `json:"requires,omitempty"`
	// IsController is set if the port is the listener of a KRaft controller.
	IsController bool `json:"is_controller,omitempty"`
	// IsTooLarge is set if the cluster's metadata exceeds the probe's limits.
	IsTooLarge bool `json:"is_too_large,omitempty"`
	// ResponseTimes is empty if the broker did not respond, and in observations of 0.4.0 and earlier.
	ResponseTimes responsetime.Samples `json:"response_times,omitempty"`

	// ClusterID identifies the broker's cluster. It is empty if the broker returned no metadata.
	ClusterID string `json:"cluster,omitempty"`
	// ID is the broker's own ID, or -1 if that is unknown.
	ID int32 `json:"id,omitempty"`
	// Roles is the value of process.roles, which is set only with KRaft.
	Roles string `json:"roles,omitempty"`
	// Listeners holds the broker's own settings for its listeners. They tell two brokers with one ID from two addresses of
	// one broker. They are kept only for a typed server.
	Listeners string `json:"listeners,omitempty"`
	// LiveBrokers holds the brokers that this broker considers alive.
	LiveBrokers []brokerEndpoint `json:"brokers,omitempty"`
	// FencedBrokers holds the brokers that are registered but not alive. Kafka lists them since 4.0, and KnowsFencedBrokers
	// is then set.
	FencedBrokers      []brokerEndpoint `json:"fenced_brokers,omitempty"`
	KnowsFencedBrokers bool             `json:"knows_fenced_brokers,omitempty"`
	// Controller is the controller's ID in a cluster that uses ZooKeeper. With KRaft it is the ID of a random broker
	// (see Kafka's KRaftMetadataCache), and the real controller is the leader in Quorum.
	Controller int32 `json:"controller,omitempty"`
	// Topics is sorted by name.
	Topics []topicMetadata `json:"topics,omitempty"`
	// KnowsReassignments is set if the broker listed the partitions that are being moved. The probe asks only if a
	// replica is out of sync.
	KnowsReassignments bool `json:"reassignments_listed,omitempty"`

	// HasAuthorizer is set if authorizer.class.name is configured.
	// An authorizer silently omits the topics that a client may not see.
	HasAuthorizer bool `json:"authorizer,omitempty"`
	// HiddenPartitions counts the partitions in the broker's log directories whose topics the broker did not list.
	HiddenPartitions int `json:"hidden,omitempty"`
	// OfflineLogDirs holds the log directories that the broker can no longer use.
	OfflineLogDirs []string           `json:"offline,omitempty"`
	LogDirsError   *checks.ProbeError `json:"dirs_unseen,omitempty"`
	// LogDirSpace is empty before Kafka 3.3.
	LogDirSpace []logDirSpace `json:"space,omitempty"`

	// TopicDefaults holds the broker's configuration for new topics, as the broker formats it.
	TopicDefaults map[string]string `json:"defaults,omitempty"`
	// SessionTimeoutMs is how long the cluster goes on listing a dead broker, or 0 if that is unknown.
	SessionTimeoutMs int32 `json:"session_timeout,omitempty"`
	// ConfigError is the reason why the configuration or the broker's own ID is unknown.
	ConfigError *checks.ProbeError `json:"config_unseen,omitempty"`

	Quorum      *metadataQuorum    `json:"quorum,omitempty"`
	QuorumError *checks.ProbeError `json:"quorum_unseen,omitempty"`
	// ControllerUnreachable is set if the broker forwarded the quorum request to the controller and got no response.
	ControllerUnreachable bool `json:"lost,omitempty"`
	// VoterEndpoints is empty in observations of 0.8.0 and earlier.
	VoterEndpoints []voterEndpoint `json:"voter_endpoints,omitempty"`

	// ResolvedAddresses holds the addresses that the broker's advertised name has on the probing node.
	ResolvedAddresses []string           `json:"resolved,omitempty"`
	ResolveError      *checks.ProbeError `json:"unresolved,omitempty"`
}

// A brokerEndpoint is the address that the cluster advertises for a live broker.
type brokerEndpoint struct {
	ID   int32  `json:"id"`
	Host string `json:"host"`
	Port int32  `json:"port"`
}

// A voterEndpoint is the address at which the brokers reach a KRaft voter.
type voterEndpoint struct {
	// ID is below -1 for a controller that the broker's configuration lists without an ID.
	ID   int32  `json:"id"`
	Host string `json:"host"`
	Port int32  `json:"port"`
	// Addresses holds what Host resolves to on the probing node. It is empty for a voter that is a registered broker.
	Addresses []netip.Addr `json:"addresses,omitempty"`
	// Contact is the result of a request to the first address. The probe sends one only if no controller has answered.
	Contact peer.Contact `json:"contact,omitzero"`
}

type topicMetadata struct {
	Name string `json:"name"`
	// MinISR is the topic's min.insync.replicas, or 0 if that is unknown.
	MinISR     int                 `json:"min_isr,omitempty"`
	Partitions []partitionMetadata `json:"partitions"`
}

type partitionMetadata struct {
	ID       int32   `json:"id"`
	Leader   int32   `json:"leader"` // Leader is -1 if the partition has no leader.
	Replicas []int32 `json:"replicas"`
	ISR      []int32 `json:"isr"`
	// Adding holds the replicas that a reassignment is creating. They are also in Replicas.
	Adding []int32 `json:"adding,omitempty"`
}

// A partitionID identifies a partition within a cluster.
type partitionID struct {
	topic  string
	number int32
}

// A logDirSpace is the size and the free space of the file system that holds one log directory.
type logDirSpace struct {
	Path       string `json:"path"`
	TotalBytes int64  `json:"total"`
	FreeBytes  int64  `json:"free"`
}

// A metadataQuorum is the active controller's description of the KRaft quorum.
type metadataQuorum struct {
	Leader int32         `json:"leader"` // Leader is -1 if the quorum has no leader.
	Epoch  int32         `json:"epoch"`
	Voters []quorumVoter `json:"voters"`
	// Observers holds the brokers that fetch the metadata log without voting. It is empty in observations of 0.9.0 and earlier.
	Observers []quorumVoter `json:"observers,omitempty"`
}

// A quorumVoter is a KRaft controller or observer, which keeps a copy of the metadata log.
// Times are milliseconds on the leader's clock. Unknown values are -1.
type quorumVoter struct {
	ID             int32 `json:"id"`
	LogEndOffset   int64 `json:"end"`
	LastFetchMs    int64 `json:"fetched"`
	LastCaughtUpMs int64 `json:"caught_up"`
}

func (b brokerData) usesKRaft() bool { return b.Roles != "" }

// isVoter reports whether the broker is also a controller.
func (b brokerData) isVoter() bool { return strings.Contains(b.Roles, controllerRole) }

// hasID returns a function that reports whether an endpoint is that of the given broker.
func hasID(id int32) func(brokerEndpoint) bool {
	return func(endpoint brokerEndpoint) bool { return endpoint.ID == id }
}

// server returns the endpoint in the spelling of --servers. Its host is empty if it is invalid.
func (e brokerEndpoint) server() remote.Server {
	return remote.Server{Host: remote.NormalizeHost(e.Host), Port: int(e.Port)}
}

// listsBroker reports whether the broker considers the broker with the given ID alive.
func (b brokerData) listsBroker(id int32) bool {
	return slices.ContainsFunc(b.LiveBrokers, hasID(id))
}

// listsTopic reports whether the broker's metadata includes the topic.
func (b brokerData) listsTopic(name string) bool {
	_, found := slices.BinarySearchFunc(b.Topics, name, func(topic topicMetadata, name string) int {
		return cmp.Compare(topic.Name, name)
	})
	return found
}

// advertisedEndpoint returns the broker's own entry in its list of live brokers, or nil if there is none. It searches
// for the ID that the broker reported. If that ID is unknown, it searches for the ID in the inventory, and as a last
// resort for the host name.
func (b brokerData) advertisedEndpoint(target checks.Target[brokerParams]) *brokerEndpoint {
	i := slices.IndexFunc(b.LiveBrokers, func(endpoint brokerEndpoint) bool {
		switch {
		case b.ID >= 0:
			return endpoint.ID == b.ID
		case target.Ask.ID != "":
			return strconv.Itoa(int(endpoint.ID)) == target.Ask.ID
		}
		return strings.EqualFold(endpoint.Host, target.Node) || endpoint.server().String() == target.Node
	})
	if i < 0 {
		return nil
	}
	return &b.LiveBrokers[i]
}

// hasRecoveringPartitions reports whether a replica on a live broker is still catching up,
// or is about to become the leader of a partition that has none. It ignores replicas that a reassignment is creating.
func (b brokerData) hasRecoveringPartitions() bool {
	for _, topic := range b.Topics {
		for _, partition := range topic.Partitions {
			hasLeader := partition.Leader >= 0
			for _, id := range partition.Replicas {
				if !b.listsBroker(id) || slices.Contains(partition.Adding, id) {
					continue
				}
				inSync := slices.Contains(partition.ISR, id)
				if hasLeader && !inSync || !hasLeader && inSync {
					return true
				}
			}
		}
	}
	return false
}

// knowsAsBroker reports whether the ID is the broker's own, or that of a live or fenced broker.
func (b brokerData) knowsAsBroker(id int32) bool {
	return id == b.ID || b.listsBroker(id) || slices.ContainsFunc(b.FencedBrokers, hasID(id))
}

// awaitsControllerFetch reports whether a separate controller seems to keep up, but has given no sign since the leader's
// time sinceMs. Clients rarely reach such a controller, so only a new fetch shows that it has not just stopped.
func (b brokerData) awaitsControllerFetch(sinceMs int64) bool {
	return b.Quorum != nil && slices.ContainsFunc(b.Quorum.Voters, func(voter quorumVoter) bool {
		isFollower := voter.ID != b.Quorum.Leader && b.Quorum.isKeepingUp(voter)
		return isFollower && !b.knowsAsBroker(voter.ID) && voter.LastFetchMs <= sinceMs+fetchMargin.Milliseconds()
	})
}

// hasJustElectedLeader reports whether the quorum's leader is so new that a live voter has not fetched from it yet.
func (b brokerData) hasJustElectedLeader() bool {
	return b.Quorum != nil && slices.ContainsFunc(b.Quorum.Voters, func(voter quorumVoter) bool {
		return voter.LogEndOffset < 0 && voter.ID != b.Quorum.Leader && b.listsBroker(voter.ID)
	})
}
