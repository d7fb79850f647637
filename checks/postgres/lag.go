package postgres

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/x/xtime"
)

const (
	// maxLagRequeries is how many more times a replica is compared with its leader before its lag counts.
	maxLagRequeries = 2
	// leaderPositionTimeout keeps a silent leader from using up the time of a replica's probe.
	leaderPositionTimeout = time.Second

	// maxReceiveWait is how long a replica that lacks WAL may receive none. A healthy leader sends it within
	// milliseconds, but a bulk load can hold up the replica's disk.
	maxReceiveWait = 3 * time.Second
)

// lagLimits holds the numbers of WAL bytes by which a replica may be behind.
type lagLimits struct {
	// failover is Patroni's maximum_lag_on_failover.
	failover int64
	// replay is the value of replicaLagSetting.
	replay int64
}

func replayLagLimit(scope checks.Scope) int64 { return int64(replicaLagSetting.Value(scope)) << 20 }

// A lagReading compares a replica with its leader. The probe and the judge share it, so that the probe waits only if the
// judge would report a problem.
type lagReading struct {
	limits  lagLimits
	written int64
	wal     walPositions
	// listed is Patroni's own figure, measured from the position that the leader last stored in Consul.
	listed lagBytes
	// standsStill is set if the replica replayed nothing between its first and its last status.
	standsStill bool
	// hasReceivedMore says whether the replica's WAL grew after its first status. It is unknown without a second look.
	hasReceivedMore cluster.Tristate
}

// compareWithLeader returns the lag of the member's last status behind the leader's WAL position.
func (d patroniData) compareWithLeader(self patroniTarget, written int64, limits lagLimits) lagReading {
	return lagReading{
		limits:      limits,
		written:     written,
		wal:         d.latestStatus().WAL,
		listed:      d.findListedMember(self).Lag,
		standsStill: d.Status != nil && d.LaterStatus != nil && d.LaterStatus.WAL.Replayed == d.Status.WAL.Replayed,

		hasReceivedMore: d.hasReceivedMore(),
	}
}

func (d patroniData) hasReceivedMore() cluster.Tristate {
	if d.Status == nil || d.LaterStatus == nil && d.LaterWALEnd == 0 {
		return cluster.Unknown
	}
	return cluster.FromBool(max(d.LaterWALEnd, d.latestStatus().WAL.end()) > d.Status.WAL.end())
}

// lacksWAL reports whether the leader has written WAL that has not reached the replica.
func (r lagReading) lacksWAL() bool { return r.written > r.wal.end() }

// receivesNothing reports whether the replica is cut off from its leader, however small its lag is so far. Both ends
// call the connection "streaming" until wal_sender_timeout has passed.
func (r lagReading) receivesNothing() bool { return r.lacksWAL() && r.hasReceivedMore == cluster.No }

// unreplayed returns the number of WAL bytes that the replica has not replayed.
func (r lagReading) unreplayed() int64 { return max(0, r.written-r.wal.Replayed) }

func (r lagReading) isStuck() bool { return r.standsStill && r.unreplayed() > r.limits.failover }

func (r lagReading) isBehind() bool {
	return r.unreplayed() > max(r.limits.failover, r.limits.replay) || r.preventsFailover()
}

// preventsFailover reports whether the replica is too far behind for Patroni to promote it. Patroni's figure must
// confirm the difference between the WAL positions, because a busy leader keeps writing between the probe's requests.
func (r lagReading) preventsFailover() bool {
	return r.written-r.wal.end() > r.limits.failover && r.isListedAsBehind()
}

func (r lagReading) isListedAsBehind() bool {
	return r.listed == unknownLag || int64(r.listed) > r.limits.failover
}

// A leaderPosition is how much WAL a leader had written.
type leaderPosition struct {
	Node    string
	Written int64
}

// fetchLeaderPosition returns the position of the leader whose WAL the member receives. It returns nil if there is no
// such leader, or if it does not respond. The address comes from the topology, never from a server's response.
func (d patroniData) fetchLeaderPosition(ctx context.Context, network checks.Network, self patroniTarget) *leaderPosition {
	i := slices.IndexFunc(self.Ask.members, func(member patroniTarget) bool { return d.findListedMember(member).isLeader() })
	if own := d.latestStatus(); i < 0 || own.State != stateRunning || own.hasLeaderRole() {
		return nil
	}
	leader := self.Ask.members[i]

	ctx, cancel := context.WithTimeout(ctx, leaderPositionTimeout)
	defer cancel()
	client := newHTTPClient(network, leader.Address)
	defer client.Close()

	status, _, err := client.fetchStatus(ctx)
	if err != nil || status.leaderPosition() == 0 {
		return nil
	}
	if entry := d.findListedMember(self); status.replicationStateOf(entry.Name) == "" && entry.Tags.Replicatefrom == nil {
		return nil
	}
	return &leaderPosition{Node: leader.Node, Written: status.leaderPosition()}
}

// requeryWhileBehind compares a replica with its leader again, because a healthy replica falls behind for a moment
// during a bulk load. Each comparison starts from a new position of the leader. With the first one, a replica that is
// always a few seconds behind would seem to catch up. If time runs out or a request fails, the earlier data stays.
func (d *patroniData) requeryWhileBehind(ctx context.Context, network checks.Network, client httpClient, self patroniTarget) {
	if d.LeaderPosition == nil {
		return
	}

	limits := lagLimits{failover: playbookMaxLagBytes, replay: self.Ask.replayLagLimit}
	if configured, ok := d.numericSetting("maximum_lag_on_failover"); ok {
		limits.failover = configured
	}

	for range maxLagRequeries {
		lag := d.compareWithLeader(self, d.LeaderPosition.Written, limits)
		if !lag.isBehind() && !lag.isStuck() {
			return
		}

		position := d.fetchLeaderPosition(ctx, network, self)
		if position == nil || !xtime.Sleep(ctx, requeryDelay) {
			return
		}
		status, _, err := client.fetchStatus(ctx)
		if err != nil {
			return
		}
		d.LeaderPosition, d.LaterStatus = position, status
	}
}

// awaitNewWAL queries a replica that lacks WAL until it has received some, or until the deadline. Under load the first
// query usually shows that. If the probe's time runs out first, there has been no second look.
func (d *patroniData) awaitNewWAL(ctx context.Context, client httpClient, deadline time.Time) {
	if d.LeaderPosition == nil || d.LeaderPosition.Written <= d.latestStatus().WAL.end() || d.hasReceivedMore() == cluster.Yes {
		return
	}

	for {
		status, _, err := client.fetchStatus(ctx)
		if err != nil {
			return
		}
		if end := status.WAL.end(); end > d.Status.WAL.end() || !time.Now().Before(deadline) {
			d.LaterWALEnd = end
			return
		}
		if !checks.WaitBeforeRetry(ctx) {
			return
		}
	}
}

// isFullyComparedReplica reports whether a replica and its leader responded to every kind of request. Such a probe is
// slow because of its own pauses, so a busy machine is no reason to discard the lag that it found.
func (d patroniData) isFullyComparedReplica() bool {
	return d.LeaderPosition != nil && d.hasReceivedMore() != cluster.Unknown && d.latestStatus().State == stateRunning &&
		d.HistoryError == nil && d.Config != nil && d.PostgresContact.State == ""
}

// measureLag returns the replica's lag as its own probe last saw it. If that probe did not read this leader, it compares
// the replica's last status with the leader's first, so that writes between the requests do not count as lag.
func (c clusterState) measureLag(replica, leader clusterMember) lagReading {
	limits := lagLimits{failover: c.numericPatroniSetting("maximum_lag_on_failover"), replay: replayLagLimit(c.scope)}
	if hasOnlyListedLag(replica, leader) {
		return c.listedLag(replica, limits)
	}
	if position := replica.LeaderPosition; position != nil && position.Node == leader.Node() {
		return replica.compareWithLeader(replica.Target, position.Written, limits)
	}

	var written int64
	if leader.hasStatus() {
		written = leader.Status.leaderPosition()
	}
	lag := replica.compareWithLeader(replica.Target, written, limits)
	lag.listed = max(lag.listed, leader.findListedMember(replica.Target).Lag)
	return lag
}

// formatLSN returns a position in the WAL as PostgreSQL prints a pg_lsn, such as "2/4C000148".
func formatLSN(position int64) checks.Amount {
	return checks.Amount(fmt.Sprintf("%X/%X", position>>32, position&math.MaxUint32))
}
