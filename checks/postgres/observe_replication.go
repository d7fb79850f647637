package postgres

import (
	"context"

	"github.com/jackc/pgx/v5/pgconn"

	"carbonio-check/internal/x/xslices"
	"carbonio-check/internal/x/xtime"
)

// minReplayLagVersion is PostgreSQL 10, the first release that measures the lag of a standby as a time.
const minReplayLagVersion = 100000

// replicationData shows whether commits wait for a standby, and whether WAL waits to be replayed.
type replicationData struct {
	queryOutcome
	// RequiredStandbys is the number of standbys that must confirm a commit, according to synchronous_standby_names.
	// It is 0 on a replica, and if commits do not wait.
	RequiredStandbys int `json:"required,omitempty"`
	// SynchronousStandbys counts the connected standbys that can confirm a commit. It includes those whose state the
	// user of the login may not read.
	SynchronousStandbys int `json:"synchronous,omitempty"`
	// WaitingCommits counts the sessions that wait for a confirmation.
	WaitingCommits int `json:"waiting,omitempty"`
	// OldestCommitSeconds is the age of the oldest statement among them.
	OldestCommitSeconds int `json:"oldest_seconds,omitempty"`
	// ApplyDelaySeconds is recovery_min_apply_delay, by which a replica delays replay on purpose.
	ApplyDelaySeconds int `json:"apply_delay_seconds,omitempty"`
	// ReplayLags lists the standbys that have received WAL which they have not replayed.
	ReplayLags []replayLag `json:"replay_lags,omitempty"`
}

type replayLag struct {
	// Name is the standby's application name, which is its member name in Patroni.
	Name    string `json:"name"`
	Seconds int    `json:"seconds"`
}

// commitWaitQuery reads the fields of replicationData, apart from ReplayLags. A list of standbys without a leading
// number requires one of them (https://www.postgresql.org/docs/16/runtime-config-replication.html).
const commitWaitQuery = `SELECT CASE
  WHEN pg_is_in_recovery() OR names = '' OR sessions = 0 AND current_setting('synchronous_commit') IN ('off', 'local') THEN '0'
  ELSE coalesce(substring(names FROM '([0-9]+)[[:space:]]*[(]'), '1') END,
 (SELECT count(*) FROM pg_stat_replication WHERE sync_state IS NULL OR sync_state IN ('sync', 'quorum')),
 sessions, greatest(0, extract(epoch FROM now() - oldest))::bigint,
 (SELECT setting::bigint / 1000 FROM pg_settings WHERE name = 'recovery_min_apply_delay')
FROM current_setting('synchronous_standby_names') names,
 (SELECT count(*) sessions, min(query_start) oldest FROM pg_stat_activity WHERE wait_event = 'SyncRep') waiting`

// replayLagQuery reads how long ago this server wrote the WAL that each standby must replay next.
const replayLagQuery = `SELECT application_name, extract(epoch FROM replay_lag)::bigint FROM pg_stat_replication
WHERE replay_lsn < flush_lsn AND replay_lag IS NOT NULL ORDER BY 2 DESC LIMIT 100`

func (d replicationData) isMissingStandbys() bool { return d.SynchronousStandbys < d.RequiredStandbys }

func (d replicationData) hasSlowCommit() bool {
	return toDuration(d.OldestCommitSeconds) >= maxCommitWait
}

// queryReplication reads the state a second time if commits seem to hang. A standby may be reconnecting, and a long
// statement may have begun to wait only a moment ago.
func queryReplication(ctx context.Context, conn *pgconn.PgConn) *replicationData {
	data, err := sampleReplication(ctx, conn)
	if err == nil && (data.isMissingStandbys() || data.hasSlowCommit()) && xtime.Sleep(ctx, requeryDelay) {
		data, err = sampleReplication(ctx, conn)
	}
	if err != nil {
		return &replicationData{queryOutcome: newQueryOutcome(err)}
	}
	return &data
}

func sampleReplication(ctx context.Context, conn *pgconn.PgConn) (replicationData, error) {
	row, err := queryOneRow(ctx, conn, commitWaitQuery, 5)
	if err != nil {
		return replicationData{}, err
	}
	lags, err := queryRows(ctx, conn, replayLagQuery, 2)
	if err != nil {
		return replicationData{}, err
	}

	return replicationData{
		RequiredStandbys:    max(0, parseCount(row[0])),
		SynchronousStandbys: max(0, parseCount(row[1])),
		WaitingCommits:      max(0, parseCount(row[2])),
		OldestCommitSeconds: max(0, parseCount(row[3])),
		ApplyDelaySeconds:   max(0, parseCount(row[4])),
		ReplayLags: xslices.Map(lags, func(row [][]byte) replayLag {
			return replayLag{Name: string(row[0]), Seconds: max(0, parseCount(row[1]))}
		}),
	}, nil
}

// replication returns the server's replication state. It is empty if that is unknown.
func (d sqlSessionData) replication() replicationData {
	if d.Work == nil || d.Work.Replication == nil {
		return replicationData{}
	}
	return *d.Work.Replication
}
