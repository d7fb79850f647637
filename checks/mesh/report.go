package mesh

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// agentReport holds the replies of one node's Consul agent.
type agentReport struct {
	// Contact is the outcome of a failed connection.
	// It is set only if the agent does not listen or does not respond, and all other fields are then empty.
	Contact peer.Contact `json:"contact,omitzero"`
	// Leader is the leader's Raft address, such as "172.16.0.12:8300", or "" if there is no leader.
	Leader   apiReply[string]         `json:"leader,omitzero"`
	Peers    apiReply[[]string]       `json:"peers,omitzero"`
	Members  apiReply[[]gossipMember] `json:"members,omitzero"`
	Services apiReply[serviceHealth]  `json:"services,omitzero"`
	// Autopilot is the server health that Consul's autopilot reports.
	// It is empty if the request was skipped for lack of an administration token or a leader.
	Autopilot apiReply[*autopilotHealth] `json:"autopilot,omitzero"`
	Token     tokenSource                `json:"token,omitzero"`
	// AgentTokenUnknown is set if the mesh does not know the agent's own default token.
	AgentTokenUnknown bool `json:"disowned,omitempty"`
}

// apiReply is the value that one request to the agent returned, or the error with which it failed.
type apiReply[T any] struct {
	Value T                 `json:"value,omitempty"`
	Err   checks.ProbeError `json:"unseen,omitzero"`
	// HTTPStatus is set if the agent responded with an error.
	HTTPStatus int `json:"http_status,omitempty"`
	// IsRPCError is set if the agent forwarded the request to a server, and that call failed.
	IsRPCError bool `json:"is_rpc_error,omitempty"`
}

// failedReply returns the reply for a request that failed.
func failedReply[T any](err error) apiReply[T] {
	reply := apiReply[T]{Err: classifyAgentError(err)}
	if agentErr, ok := errors.AsType[*agentError](err); ok {
		reply.HTTPStatus = agentErr.Status
		reply.IsRPCError = agentErr.IsRPCError
	}
	return reply
}

// UnmarshalJSON decodes a reply. Releases up to 0.4.0 stored an HTTP error only as text, such as "HTTP 500: rpc error",
// so the fields that describe it are restored from that text.
func (r *apiReply[T]) UnmarshalJSON(data []byte) error {
	type reply apiReply[T] // a copy of the type without UnmarshalJSON, to avoid endless recursion
	if err := json.Unmarshal(data, (*reply)(r)); err != nil || r.HTTPStatus != 0 {
		return err
	}

	if _, err := fmt.Sscanf(r.Err.Words, "HTTP %d", &r.HTTPStatus); err == nil {
		_, body, _ := strings.Cut(r.Err.Words, ": ")
		r.IsRPCError = newAgentError(r.HTTPStatus, body).IsRPCError
	}
	return nil
}

func (r apiReply[T]) succeeded() bool { return r.Err == checks.ProbeError{} }

// gossipMember is an agent in Consul's gossip pool.
type gossipMember struct {
	Name   string     `json:"Name"` // Name has the form "server-svc1-example-com".
	Addr   string     `json:"Addr"`
	Status int        `json:"Status"`
	Tags   memberTags `json:"Tags"`
}

type memberTags struct {
	Role string `json:"role"` // Role is "consul" for a server and "node" for a client agent.
}

// These are the values of gossipMember.Status.
const (
	memberStatusAlive   = 1
	memberStatusLeaving = 2
	memberStatusLeft    = 3
	memberStatusFailed  = 4
)

func (m gossipMember) isServer() bool { return m.Tags.Role == "consul" }

// autopilotHealth is Consul's own assessment of its servers.
type autopilotHealth struct {
	Healthy          bool         `json:"Healthy"`
	FailureTolerance int          `json:"FailureTolerance"`
	Servers          []raftServer `json:"Servers"`
}

// raftServer is one server in autopilot's report.
type raftServer struct {
	Address    string `json:"Address"`
	SerfStatus string `json:"SerfStatus,omitempty"`
	Voter      bool   `json:"Voter"`
	Healthy    bool   `json:"Healthy"`
	// LastIndex is the last entry of the server's Raft log, or 0 if it is unknown.
	LastIndex int64 `json:"LastIndex,omitempty"`
	// StableSince is the time at which Healthy last changed.
	StableSince time.Time `json:"StableSince,omitzero"`
	// Joining is set if the server's health changed so recently (within maxVoterPromotionDelay) that it may still be
	// waiting for its vote. The probe computes it; Consul does not send it.
	Joining bool `json:"joining,omitempty"`
}

// serfStatusAlive is the SerfStatus of a server that is alive in the gossip pool.
const serfStatusAlive = "alive"

// maxVoterPromotionDelay is how long a server may be without a vote after it has rejoined. Autopilot grants the vote
// once the server has been stable for ten seconds (ServerStabilizationTime), and checks this every two seconds.
const maxVoterPromotionDelay = 30 * time.Second

// isSettling reports whether autopilot's report is about to change. Autopilot has no health data for about two
// seconds after an election, and a server that has just rejoined has no vote yet.
func (h *autopilotHealth) isSettling() bool {
	if h == nil {
		return false
	}
	return len(h.Servers) == 0 || slices.ContainsFunc(h.Servers, func(server raftServer) bool {
		return server.SerfStatus == serfStatusAlive && !server.Healthy || server.Joining && !server.Voter
	})
}

// lacksHealthData reports whether autopilot lists no server as healthy, not even the leader.
// This means that a new leader has not polled the servers yet.
func (h *autopilotHealth) lacksHealthData() bool {
	return len(h.Servers) != 1 && !slices.ContainsFunc(h.Servers, func(server raftServer) bool { return server.Healthy })
}

// serviceHealth summarizes all health checks in the mesh.
type serviceHealth struct {
	// Count is the number of health checks, passing or not.
	Count   int           `json:"count"`
	Failing []healthCheck `json:"bad,omitempty"`
	// NodesByService maps each Consul service to the names of the members that run it.
	NodesByService map[string][]string `json:"runs,omitempty"`
}

// healthCheck is one Consul health check.
type healthCheck struct {
	Node    string `json:"Node"`
	CheckID string `json:"CheckID"`
	Name    string `json:"Name"`
	Status  string `json:"Status"`
	// Type is the kind of check, such as "tcp", "http" or "ttl". It is empty in observations from 0.3.0.
	Type   string `json:"Type,omitempty"`
	Output string `json:"Output,omitempty"`
	// ServiceName is empty for a health check of the node itself.
	ServiceName string `json:"ServiceName,omitempty"`
	// Notes is the reason that was given for maintenance mode. It is empty unless this check marks maintenance mode.
	Notes string `json:"Notes,omitempty"`
	// Pending is set if the check belongs to the probing node, and has not run since its agent was started.
	// The probe computes it; Consul does not send it.
	Pending bool `json:"pending,omitempty"`
	// FirstRun is what the probe has learned since about a pending check. It is empty in observations up to 0.5.0.
	FirstRun firstRun `json:",omitempty"`
}

// mayBePending reports whether the check is critical, and of a kind whose agent can tell whether it has run yet.
// A TCP, HTTP or alias check that has run always has an output there.
func (c healthCheck) mayBePending() bool {
	return c.Status == "critical" && (c.Type == "tcp" || c.Type == "http" || c.Type == "alias")
}

// healthCheckKey identifies a health check in the mesh.
type healthCheckKey struct{ member, checkID string }

func (c healthCheck) key() healthCheckKey { return healthCheckKey{member: c.Node, checkID: c.CheckID} }

// serviceInMaintenance reports whether this is the check that Consul adds in maintenance mode, and returns the ID of
// the affected service. The ID is empty if the whole node is in maintenance mode.
func (c healthCheck) serviceInMaintenance() (serviceID string, inMaintenance bool) {
	if c.CheckID == "_node_maintenance" {
		return "", true
	}
	return strings.CutPrefix(c.CheckID, "_service_maintenance:")
}
