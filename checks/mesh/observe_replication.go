package mesh

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	// stallDuration is how long a server must stay at one index behind the leader to count as stalled.
	// A leader waits for up to 10.24 seconds before it sends entries again to a server that was down
	// (maxFailureScale in replication.go of hashicorp/raft), so a healthy server may stand still for that long.
	stallDuration = 13 * time.Second
	// minStallRefreshes is how often autopilot must have polled a server anew while it stood still.
	// A server that has missed as many polls is unreachable.
	// Autopilot polls every two seconds, and repeats its old figures if a server does not reply in time.
	minStallRefreshes = 3
)

// replicationReport shows which Consul servers do not store the leader's log entries.
type replicationReport struct {
	// Voters is the number of live servers with a vote, including the leader.
	Voters  int             `json:"voters"`
	Stalled []stalledServer `json:"stalled,omitempty"`
}

// A stalledServer stayed at one Raft index behind the leader's for stallDuration.
type stalledServer struct {
	Address     string `json:"address"`
	Index       uint64 `json:"index"`
	LeaderIndex uint64 `json:"leader_index"`
	// Unreachable is set if the server did not respond to autopilot's polls. Index is then the last known index.
	Unreachable bool `json:"unreachable,omitempty"`
}

// raftProgress is the part of autopilot's report that shows how far each server's Raft log reaches.
type raftProgress struct{ Servers []serverProgress }

type serverProgress struct {
	Address    string
	SerfStatus string
	Leader     bool
	Voter      bool
	LastIndex  uint64
	// LastContact is the time since the server heard from the leader, with nanosecond precision.
	// It changes whenever autopilot has polled the server.
	LastContact string
}

// leaderIndex returns the index of the leader's last log entry, or 0 if the report has no leader.
func (p raftProgress) leaderIndex() uint64 {
	for _, server := range p.Servers {
		if server.Leader {
			return server.LastIndex
		}
	}
	return 0
}

func (p raftProgress) liveVoters() []serverProgress {
	return xslices.Filter(p.Servers, func(server serverProgress) bool {
		return server.Voter && server.SerfStatus == serfStatusAlive
	})
}

// isNewerThan reports whether autopilot has polled the servers since the previous report.
func (p raftProgress) isNewerThan(previous raftProgress) bool {
	return slices.ContainsFunc(p.Servers, func(server serverProgress) bool {
		return !slices.Contains(previous.Servers, server)
	})
}

// A laggingServer was behind the leader in autopilot's first report, and has not moved since.
type laggingServer struct {
	serverProgress
	// lag is the number of entries that the server was missing in the first report.
	lag uint64
	// refreshes counts how often autopilot has polled the server since the first report.
	refreshes int
}

// replicationTargets returns the local Consul agent, if there are several servers and the node has the token that
// autopilot's report needs.
func replicationTargets(scope checks.Scope, host checks.Host) ([]checks.Target[agentParams], error) {
	targets, err := agentTargets(scope, host)
	hasOneServer := scope.Topology.KnowsAllNodesWith(platform.ComponentMesh) &&
		len(scope.Topology.NodesWith(platform.ComponentMesh)) == 1

	return slices.DeleteFunc(targets, func(target checks.Target[agentParams]) bool {
		return hasOneServer || target.Ask == agentParams{}
	}), err
}

// observeReplication returns the servers that stand still behind the leader. Autopilot itself calls such a server
// healthy until it is 250 entries behind, which takes long on a quiet platform.
func observeReplication(
	ctx context.Context, host checks.Host, target checks.Target[agentParams],
) (replicationReport, error) {
	client := newConsulClient(host)
	defer client.Close()

	var err error
	if client.token, _, err = readAdminToken(ctx, host, target.Ask); err != nil {
		return replicationReport{}, err
	}

	// Without a leader, the request for autopilot's report would take seconds to fail.
	var leader string
	if err := client.getWithoutToken(ctx, leaderAPIPath, &leader); err != nil {
		return replicationReport{}, err
	}
	if leader == "" {
		return replicationReport{}, errors.New("there is no Consul leader")
	}
	return watchLaggingServers(ctx, client)
}

// watchLaggingServers reads autopilot's report until every server that is behind has moved, or for stallDuration.
// It returns at once if no server is behind.
func watchLaggingServers(ctx context.Context, client consulClient) (replicationReport, error) {
	first, err := fetchRaftProgress(ctx, client)
	if err != nil {
		return replicationReport{}, err
	}

	var lagging []laggingServer
	for _, server := range first.liveVoters() {
		// The index is 0 until autopilot has polled the server for the first time.
		if server.LastIndex > 0 && server.LastIndex < first.leaderIndex() {
			lagging = append(lagging, laggingServer{serverProgress: server, lag: first.leaderIndex() - server.LastIndex})
		}
	}

	latest := first
	polls := 0
	for start := time.Now(); len(lagging) > 0 && time.Since(start) < stallDuration; {
		if polls == 0 {
			if lagging = dropServersWithNormalLag(ctx, client, lagging, first.leaderIndex()); len(lagging) == 0 {
				break
			}
		}
		if !checks.WaitBeforeRetry(ctx) {
			return replicationReport{}, ctx.Err()
		}

		previous := latest
		if latest, err = fetchRaftProgress(ctx, client); err != nil {
			return replicationReport{}, err
		}
		if latest.isNewerThan(previous) {
			polls++
		}
		lagging = dropServersThatMoved(lagging, latest)
	}

	report := replicationReport{Voters: len(latest.liveVoters())}
	for _, server := range lagging {
		isUnreachable := server.refreshes < minStallRefreshes
		if isUnreachable && polls-server.refreshes < minStallRefreshes {
			return replicationReport{}, errors.New("Consul's autopilot has no current data about the server at " + server.Address)
		}
		report.Stalled = append(report.Stalled, stalledServer{
			Address:     server.Address,
			Index:       server.LastIndex,
			LeaderIndex: latest.leaderIndex(),
			Unreachable: isUnreachable,
		})
	}
	return report, nil
}

// fetchRaftProgress returns autopilot's report. It waits for the first one after an election.
func fetchRaftProgress(ctx context.Context, client consulClient) (raftProgress, error) {
	retryCtx, cancel := checks.WithTimeFraction(ctx, 0.2)
	defer cancel()

	for {
		var progress raftProgress
		err := client.getAsAdmin(ctx, autopilotAPIPath, &progress)
		switch {
		case err != nil:
			return raftProgress{}, err
		case len(progress.Servers) > maxServers:
			return raftProgress{}, errors.New(tooManyEntriesError(len(progress.Servers), maxServers).Words)
		case progress.leaderIndex() > 0:
			return progress, nil
		case !checks.WaitBeforeRetry(retryCtx):
			return raftProgress{}, errors.New("the leader's Raft index is missing from Consul's autopilot report")
		}
	}
}

// dropServersWithNormalLag spares a busy cluster the wait for autopilot's next poll. Followers in such a cluster are
// always a few entries behind. If more entries than that were written since the poll, the lag was less than one poll
// interval. reportedIndex is the leader's index at the time of the poll, which must be autopilot's latest.
func dropServersWithNormalLag(
	ctx context.Context, client consulClient, lagging []laggingServer, reportedIndex uint64,
) []laggingServer {
	localIndex := fetchLocalRaftIndex(ctx, client)
	return slices.DeleteFunc(lagging, func(server laggingServer) bool { return localIndex > reportedIndex+server.lag })
}

// fetchLocalRaftIndex returns the index of the local server's last log entry. It returns 0 if the agent is not a server,
// or if the token may not read the agent's state.
func fetchLocalRaftIndex(ctx context.Context, client consulClient) uint64 {
	type agentSelf struct {
		Stats struct{ Raft map[string]string }
	}

	self := fetchValue[agentSelf](ctx, client.getAsAdmin, "/v1/agent/self").Value
	index, _ := strconv.ParseUint(self.Stats.Raft["last_log_index"], 10, 64)
	return index
}

// dropServersThatMoved returns the servers that are still live voters at the same index behind the leader.
func dropServersThatMoved(lagging []laggingServer, latest raftProgress) []laggingServer {
	var remaining []laggingServer
	for _, server := range lagging {
		for _, current := range latest.liveVoters() {
			hasNotMoved := current.Address == server.Address && current.LastIndex == server.LastIndex
			if !hasNotMoved || current.LastIndex >= latest.leaderIndex() {
				continue
			}

			if current.LastContact != server.LastContact {
				server.refreshes++
			}
			server.serverProgress = current
			remaining = append(remaining, server)
			break
		}
	}
	return remaining
}
