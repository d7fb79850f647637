package postgres

import (
	"encoding/json"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/internal/x/xslices"
)

// A memberStatus is a Patroni member's description of itself, from GET /patroni.
type memberStatus struct {
	State string `json:"state"`
	Role  string `json:"role"`
	// StartTime is when PostgreSQL started, such as "2026-11-21 22:05:33.368684+00:00".
	StartTime string `json:"postmaster_start_time,omitempty"`
	// ServerVersion is PostgreSQL's server_version_num, such as 160004 for 16.4.
	ServerVersion int          `json:"server_version,omitempty"`
	Timeline      int          `json:"timeline,omitempty"`
	WAL           walPositions `json:"xlog"`
	Replication   []walSender  `json:"replication,omitempty"`
	// ReplicationState is "streaming" or "in archive recovery" on a replica that receives WAL. Patroni reports it since version 3.0.4.
	ReplicationState string `json:"replication_state,omitempty"`
	// Unlocked is set if the member knows of no holder of the leader lock.
	Unlocked       bool `json:"cluster_unlocked,omitempty"`
	FailsafeActive bool `json:"failsafe_mode_is_active,omitempty"`
	Paused         bool `json:"pause,omitempty"`
	// DCSLastSeen is the Unix time, in seconds, at which the member last reached the distributed configuration store
	// (DCS), which in Carbonio is Consul.
	DCSLastSeen      int64             `json:"dcs_last_seen,omitempty"`
	SystemID         string            `json:"database_system_identifier,omitempty"`
	WatchdogFailed   bool              `json:"watchdog_failed,omitempty"`
	RestartPending   bool              `json:"pending_restart,omitempty"`
	ScheduledRestart *scheduledRestart `json:"scheduled_restart,omitempty"`
	Tags             failoverTags      `json:"tags,omitzero"`
	Patroni          struct {
		Version string `json:"version"`
		Scope   string `json:"scope"`
		Name    string `json:"name,omitempty"` // Older Patroni versions do not report the member's name.
	} `json:"patroni"`
}

type scheduledRestart struct {
	Schedule string `json:"schedule"`
}

const (
	stateRunning = "running"
	// stateStreaming is the state of a replica that receives WAL, and also of the leader's connection to that replica.
	stateStreaming = "streaming"
	// stateUnknown means that PostgreSQL runs, but did not respond to Patroni's status query.
	stateUnknown         = "unknown"
	stateCreatingReplica = "creating replica"
)

// transitionalStates lists the states that a Patroni member passes through on its way to another state
// (https://github.com/patroni/patroni/blob/v4.0.4/patroni/postgresql/misc.py).
var transitionalStates = []string{
	stateCreatingReplica, "starting", "restarting", "stopping",
	"initializing new cluster", "in archive recovery", stateUnknown,
}

// maxIdentifierBytes is the length to which PostgreSQL truncates names.
const maxIdentifierBytes = 63

// roleStandbyLeader is the role of the leader in a standby cluster, which replicates from another cluster.
const roleStandbyLeader = "standby_leader"

// rolePromoted is listed since Patroni 5 for a member that holds the leader lock, but is still in recovery
// (cluster_as_json in https://github.com/patroni/patroni/blob/v5.0.0/patroni/utils.py).
const rolePromoted = "promoted"

func (s memberStatus) isInTransition() bool { return slices.Contains(transitionalStates, s.State) }

// isDown reports whether PostgreSQL is neither running nor changing its state.
func (s memberStatus) isDown() bool {
	return s.State != stateRunning && s.State != stateStreaming && !s.isInTransition()
}

// hasLeaderRole reports whether the member was the leader when Patroni last queried PostgreSQL.
// Patroni 2 and 3 call that role "master", and Patroni 4 calls it "primary".
func (s memberStatus) hasLeaderRole() bool {
	return slices.Contains([]string{"primary", "master", roleStandbyLeader}, s.Role)
}

func (s memberStatus) isRunningLeader() bool { return s.State == stateRunning && s.hasLeaderRole() }

// leaderPosition returns the end of the WAL that a leader can send, or 0 if that is unknown. The leader of a standby cluster
// writes none, and passes on what it has received.
func (s memberStatus) leaderPosition() int64 {
	if s.Role == roleStandbyLeader {
		return max(s.WAL.Written, s.WAL.Received, s.WAL.Replayed)
	}
	return s.WAL.Written
}

// replicationStateOf returns the state of this member's connection to the named replica, or "" if there is none.
func (s memberStatus) replicationStateOf(replicaName string) string {
	state := ""
	for _, sender := range s.Replication {
		if isApplicationNameOf(sender.Name, replicaName) && state != stateStreaming {
			state = sender.State
		}
	}
	return state
}

// isApplicationNameOf reports whether a replication connection with the application name belongs to the member.
// PostgreSQL truncates application names to the maximum length of an identifier.
func isApplicationNameOf(applicationName, memberName string) bool {
	return strings.EqualFold(applicationName, memberName[:min(len(memberName), maxIdentifierBytes)])
}

// hasOtherSystemID reports whether both members report a database system identifier, and the identifiers differ.
func (s memberStatus) hasOtherSystemID(reference memberStatus) bool {
	return reference.SystemID != "" && s.SystemID != "" && s.SystemID != reference.SystemID
}

// isFromOtherClusterThan reports whether the member's cluster or database differs from that of the reference member.
func (s memberStatus) isFromOtherClusterThan(reference memberStatus) bool {
	return s.Patroni.Scope != reference.Patroni.Scope || s.hasOtherSystemID(reference)
}

// walPositions holds WAL positions in bytes. A leader reports Written, and a replica reports Received and Replayed.
type walPositions struct {
	Written      int64 `json:"location,omitempty"`
	Received     int64 `json:"received_location,omitempty"`
	Replayed     int64 `json:"replayed_location,omitempty"`
	ReplayPaused bool  `json:"paused,omitempty"`
}

// end returns the end of the WAL that a replica has. It has received none since its start if it replays from an archive.
func (w walPositions) end() int64 { return max(w.Received, w.Replayed) }

// A walSender is a server's connection to one of its replicas.
type walSender struct {
	// Name is the replica's member name in Patroni.
	Name  string `json:"application_name"`
	State string `json:"state"`
	// SyncState is "async", "potential", "sync" or "quorum".
	SyncState string `json:"sync_state,omitempty"`
}

// A clusterListing is the cluster as one member reads it from Consul. It is the response to GET /cluster.
type clusterListing struct {
	Members    []listedMember       `json:"members"`
	Paused     bool                 `json:"pause,omitempty"`
	Switchover *scheduledSwitchover `json:"scheduled_switchover,omitempty"`
}

// lockHolder returns the name of the member that holds the leader lock, or "" if no member does.
func (l clusterListing) lockHolder() string {
	if i := slices.IndexFunc(l.Members, listedMember.isLeader); i >= 0 {
		return l.Members[i].Name
	}
	return ""
}

func (l clusterListing) sortedMemberNames() []string {
	names := xslices.Map(l.Members, func(member listedMember) string { return member.Name })
	slices.Sort(names)
	return names
}

// A scheduledSwitchover is a planned change of the leader.
type scheduledSwitchover struct {
	At   string `json:"at"`
	From string `json:"from,omitempty"`
	To   string `json:"to,omitempty"`
}

// A listedMember is one member's entry in Patroni's list of the cluster.
type listedMember struct {
	Name string `json:"name"`
	// Role is a value such as "leader", "replica", "sync_standby" or "standby_leader".
	Role  string `json:"role"`
	State string `json:"state"`
	Host  string `json:"host,omitempty"`
	// APIURL is where the other members query this member. In Carbonio it is on loopback. Probes must not follow it.
	APIURL string       `json:"api_url,omitempty"`
	Lag    lagBytes     `json:"lag,omitempty"`
	Tags   failoverTags `json:"tags,omitzero"`

	// Only a remote run uses the remaining fields. Port is PostgreSQL's, and ReplayLag needs Patroni 4.1.
	Port             int               `json:"port,omitempty"`
	Timeline         int               `json:"timeline,omitempty"`
	ReplayLag        lagBytes          `json:"replay_lag,omitempty"`
	PendingRestart   bool              `json:"pending_restart,omitempty"`
	ScheduledRestart *scheduledRestart `json:"scheduled_restart,omitempty"`
}

// apiPort returns the port in the member's api_url, or 0 if that has none.
func (m listedMember) apiPort() int {
	api, err := url.Parse(m.APIURL)
	if err != nil {
		return 0
	}
	port, err := strconv.ParseUint(api.Port(), 10, 16)
	if err != nil {
		return 0
	}
	return int(port)
}

// isLeader reports whether the member holds the leader lock.
func (m listedMember) isLeader() bool {
	return m.Role == "leader" || m.Role == roleStandbyLeader || m.Role == rolePromoted
}

// isSynchronousStandby reports whether commits wait for this member, or for a quorum that includes it.
func (m listedMember) isSynchronousStandby() bool {
	return m.Role == "sync_standby" || m.Role == "quorum_standby"
}

// failoverTags holds the Patroni tags that decide whether a member may be promoted, and whom it follows.
// The values stay raw JSON, because Patroni passes on any type that it finds in its YAML file.
type failoverTags struct {
	NoFailover json.RawMessage `json:"nofailover,omitempty"`
	Priority   json.RawMessage `json:"failover_priority,omitempty"`
	// Replicatefrom names the replica from which this one streams.
	Replicatefrom json.RawMessage `json:"replicatefrom,omitempty"`
}

// forbidsPromotion reports whether the tags exclude the member from a failover. The tag nofailover decides if it is
// present. Otherwise a failover_priority of 0 excludes the member
// (https://github.com/patroni/patroni/blob/v4.0.4/patroni/tags.py).
func (t failoverTags) forbidsPromotion() bool {
	if value := string(t.NoFailover); value != "" {
		return value != "false" && value != "null"
	}

	priority, ok := parseJSONNumber(t.Priority)
	return ok && priority <= 0
}

func (t failoverTags) isOversized() bool {
	return max(len(t.NoFailover), len(t.Priority), len(t.Replicatefrom)) > maxResponseStringBytes
}

// parseJSONNumber returns the number in raw and whether there is one. It also accepts a number in quotes.
func parseJSONNumber(raw json.RawMessage) (float64, bool) {
	number, err := strconv.ParseFloat(strings.Trim(string(raw), `"`), 64)
	return number, err == nil
}

// lagBytes is a replica's lag in bytes, as the members last measured it.
type lagBytes int64

// unknownLag stands for the lag "unknown", which Patroni lists for a member that is not running.
const unknownLag lagBytes = -1

// UnmarshalJSON accepts any JSON value. Everything except a non-negative integer becomes unknownLag.
func (l *lagBytes) UnmarshalJSON(text []byte) error {
	*l = unknownLag
	if n, err := strconv.ParseInt(string(text), 10, 64); err == nil && n >= 0 {
		*l = lagBytes(n)
	}
	return nil
}

// A failoverEvent is the end of a timeline. Old entries in Patroni's history have no time and no leader.
type failoverEvent struct {
	endedTimeline int
	at            time.Time
	newLeader     string
}

// newTimeline returns the number of the timeline that the failover began.
func (e failoverEvent) newTimeline() int { return e.endedTimeline + 1 }

// parseFailovers returns the valid entries of Patroni's history, oldest first.
// Each entry is an array of the timeline, the LSN, the reason, the time and the new leader.
func parseFailovers(history [][]any) []failoverEvent {
	var events []failoverEvent
	for _, entry := range history {
		var fields [5]any
		copy(fields[:], entry)

		timeline, ok := fields[0].(float64)
		if !ok || timeline < 1 || timeline > 1<<31 {
			continue
		}

		event := failoverEvent{endedTimeline: int(timeline)}
		timestamp, _ := fields[3].(string)
		event.at, _ = time.Parse(time.RFC3339, timestamp)
		event.newLeader, _ = fields[4].(string)
		events = append(events, event)
	}
	return events
}
