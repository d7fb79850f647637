package postgres

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5/pgconn"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

const (
	// minArchiveListingVersion is PostgreSQL 12, the first release that has pg_ls_archive_statusdir.
	minArchiveListingVersion = 120000
	// minLockWaitVersion is PostgreSQL 14, the first release that records since when a session waits for a lock.
	minLockWaitVersion = 140000

	sqlStateInsufficientPrivilege = "42501"
)

// A queryOutcome says why a query returned no data. It is empty if the query succeeded.
type queryOutcome struct {
	// Denied is set if the user of the login may not run the query.
	Denied     bool              `json:"denied,omitempty"`
	QueryError checks.ProbeError `json:"unseen,omitzero"`
}

func newQueryOutcome(err error) queryOutcome {
	if pgErr, ok := errors.AsType[*pgconn.PgError](err); ok && pgErr.Code == sqlStateInsufficientPrivilege {
		return queryOutcome{Denied: true}
	}
	return queryOutcome{QueryError: checks.ClassifyError(err)}
}

func (o queryOutcome) hasFailed() bool { return o != queryOutcome{} }

// workData shows whether a server does its work. Each part has its own query, so that one failure loses only that part.
type workData struct {
	Writes writesData `json:"writes"`
	Limits limitData  `json:"limits,omitzero"`
	// Archive, Locks and Replication are nil if the server is too old for their queries.
	Archive     *archiveData     `json:"archive,omitempty"`
	Locks       *lockData        `json:"locks,omitempty"`
	Replication *replicationData `json:"replication,omitempty"`
}

// writesData holds the reasons for which a server may refuse writes.
type writesData struct {
	queryOutcome
	Databases []databaseWriteState `json:"databases,omitempty"`
	// ReceivesWAL is set if the server replicates from another one.
	ReceivesWAL bool `json:"receives_wal,omitempty"`
}

type databaseWriteState struct {
	Name string `json:"name"`
	// TransactionAge and MultixactAge count the IDs that were used since the oldest one that is not frozen.
	TransactionAge int `json:"xid_age"`
	MultixactAge   int `json:"mxid_age,omitempty"`
	// ReadOnly is set if ALTER DATABASE or ALTER ROLE makes the sessions of the database's owner read-only.
	ReadOnly bool `json:"read_only,omitempty"`
}

// writesQuery reads the age of each database, oldest first, and whether it is read-only for its owner.
//
// A setting for a role in one database overrides one for the role, which overrides one for the database
// (https://www.postgresql.org/docs/16/sql-alterrole.html). The connection limit -2 marks a database whose DROP was
// interrupted, and whose age PostgreSQL ignores.
const writesQuery = `SELECT datname, age(datfrozenxid), mxid_age(datminmxid),
 (SELECT split_part(setting, '=', 2)::boolean FROM pg_db_role_setting, unnest(setconfig) setting
  WHERE setdatabase IN (0, d.oid) AND setrole IN (0, d.datdba) AND setting LIKE 'default_transaction_read_only=%'
  ORDER BY setrole = 0, setdatabase = 0 LIMIT 1),
 EXISTS (SELECT FROM pg_stat_wal_receiver)
FROM pg_database d WHERE datconnlimit <> -2 ORDER BY 2 DESC, 1 LIMIT 100`

// archiveData describes the archiver, which copies each finished WAL segment elsewhere.
type archiveData struct {
	queryOutcome
	// Enabled is set if this server is meant to archive. If it is not, the other fields are empty.
	Enabled bool `json:"enabled,omitempty"`
	// Failing is set if the last attempt failed.
	Failing         bool  `json:"failing,omitempty"`
	WaitingSegments int   `json:"waiting,omitempty"`
	WaitingBytes    int64 `json:"waiting_bytes,omitempty"`
	// OldestWaitSeconds is how long the oldest segment has waited.
	OldestWaitSeconds int `json:"oldest_seconds,omitempty"`
	// IdleSeconds is the time since the last success, or -1 if there was none.
	IdleSeconds int `json:"idle_seconds,omitempty"`
}

// archiveEnabledQuery needs no privilege, unlike archiveQuery. A replica archives only in the mode "always".
const archiveEnabledQuery = `SELECT current_setting('archive_mode') = 'always'
 OR current_setting('archive_mode') = 'on' AND NOT pg_is_in_recovery()`

// archiveQuery reads the archiver's last results, and the segments that wait for it.
const archiveQuery = `SELECT last_failed_time > coalesce(last_archived_time, '-infinity'),
 segments, segments * pg_size_bytes(current_setting('wal_segment_size')),
 greatest(0, extract(epoch FROM now() - oldest))::bigint,
 CASE WHEN last_archived_time IS NOT NULL THEN greatest(0, extract(epoch FROM now() - last_archived_time))::bigint END
FROM pg_stat_archiver,
 (SELECT count(*) segments, min(modification) oldest FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready') waiting`

// lockData describes the sessions that wait for a lock.
type lockData struct {
	queryOutcome
	WaitingSessions    int `json:"waiting,omitempty"`
	LongestWaitSeconds int `json:"longest_seconds,omitempty"`
	// Blocker is the session that the longest waiter waits for. It is empty if a prepared transaction holds the lock,
	// or if the waiter is the process that replays WAL, for which pg_blocking_pids returns nothing.
	Blocker blockingSession `json:"blocker,omitzero"`
	// Prepared is the oldest prepared transaction that holds a requested lock. It is read only if Blocker is empty.
	Prepared preparedTransaction `json:"prepared,omitzero"`
}

type preparedTransaction struct {
	GID      string `json:"gid"`
	User     string `json:"user,omitempty"`
	Database string `json:"database"`
}

type blockingSession struct {
	PID      int    `json:"pid"`
	User     string `json:"user,omitempty"`
	Database string `json:"database,omitempty"`
	// State is a value such as "idle in transaction". It is empty if the user of the login may not read it.
	State string `json:"state,omitempty"`
}

// lockQuery returns one row if any session waits for a lock. It never reads the text of a query, which may hold users'
// data. It ignores advisory locks, because an application may wait for one for as long as it likes. The function
// pg_blocking_pids briefly stops the lock manager, so it is called only for the session that has waited longest.
const lockQuery = `SELECT sessions, greatest(0, extract(epoch FROM now() - waitstart))::bigint,
 blocker.pid, usename, datname, state
FROM (SELECT pid, waitstart, count(*) OVER () sessions FROM pg_locks
 WHERE NOT granted AND locktype <> 'advisory' AND waitstart IS NOT NULL ORDER BY waitstart LIMIT 1) waiter
LEFT JOIN LATERAL (SELECT pid, usename, datname, state FROM unnest(pg_blocking_pids(waiter.pid)) pid
 JOIN pg_stat_activity USING (pid) ORDER BY xact_start LIMIT 1) blocker ON true`

// preparedBlockerQuery returns the oldest prepared transaction that has locked an object for which a session waits.
// The locks of a prepared transaction have no process ID, and one of them is on its own transaction ID.
const preparedBlockerQuery = `SELECT gid, owner, p.database FROM pg_prepared_xacts p
JOIN pg_locks own ON own.pid IS NULL AND own.transactionid = p.transaction
JOIN pg_locks held ON held.pid IS NULL AND held.virtualtransaction = own.virtualtransaction
JOIN pg_locks wanted ON NOT wanted.granted AND wanted.locktype = held.locktype AND wanted.locktype <> 'advisory'
 AND (wanted.database, wanted.relation, wanted.transactionid, wanted.objid)
 IS NOT DISTINCT FROM (held.database, held.relation, held.transactionid, held.objid)
ORDER BY prepared LIMIT 1`

// queryWork runs the queries that a server of the given version supports.
func queryWork(ctx context.Context, conn *pgconn.PgConn, version int) *workData {
	data := &workData{Writes: queryWrites(ctx, conn)}
	if version >= minArchiveListingVersion {
		data.Archive = queryArchive(ctx, conn)
	}
	if version >= minLockWaitVersion {
		data.Locks = queryLocks(ctx, conn)
	}
	if version >= minReplayLagVersion {
		data.Replication = queryReplication(ctx, conn)
	}
	data.Limits = queryLimits(ctx, conn)
	return data
}

func queryWrites(ctx context.Context, conn *pgconn.PgConn) writesData {
	rows, err := queryRows(ctx, conn, writesQuery, 5)
	if err == nil && len(rows) == 0 {
		err = errUnexpectedResults
	}
	if err != nil {
		return writesData{queryOutcome: newQueryOutcome(err)}
	}

	databases := xslices.Map(rows, func(row [][]byte) databaseWriteState {
		// On a replica an age can be slightly negative, because IDs that wrote no WAL are unknown there.
		return databaseWriteState{
			Name:           string(row[0]),
			TransactionAge: max(0, parseCount(row[1])),
			MultixactAge:   max(0, parseCount(row[2])),
			ReadOnly:       isTrue(row[3]),
		}
	})
	return writesData{Databases: databases, ReceivesWAL: isTrue(rows[0][4])}
}

func queryArchive(ctx context.Context, conn *pgconn.PgConn) *archiveData {
	row, err := queryOneRow(ctx, conn, archiveEnabledQuery, 1)
	if err == nil && !isTrue(row[0]) {
		return &archiveData{}
	}
	if err == nil {
		row, err = queryOneRow(ctx, conn, archiveQuery, 5)
	}
	if err != nil {
		return &archiveData{queryOutcome: newQueryOutcome(err)}
	}

	return &archiveData{
		Enabled:           true,
		Failing:           isTrue(row[0]),
		WaitingSegments:   parseCount(row[1]),
		WaitingBytes:      int64(parseCount(row[2])),
		OldestWaitSeconds: parseCount(row[3]),
		IdleSeconds:       parseCount(row[4]),
	}
}

func queryLocks(ctx context.Context, conn *pgconn.PgConn) *lockData {
	rows, err := queryRows(ctx, conn, lockQuery, 6)
	if err != nil {
		return &lockData{queryOutcome: newQueryOutcome(err)}
	}
	if len(rows) == 0 {
		return &lockData{}
	}

	row := rows[0]
	data := &lockData{WaitingSessions: parseCount(row[0]), LongestWaitSeconds: parseCount(row[1])}
	if pid := parseCount(row[2]); pid > 0 {
		data.Blocker = blockingSession{PID: pid, User: string(row[3]), Database: string(row[4]), State: string(row[5])}
	} else if row, err := queryOneRow(ctx, conn, preparedBlockerQuery, 3); err == nil {
		data.Prepared = preparedTransaction{GID: string(row[0]), User: string(row[1]), Database: string(row[2])}
	}
	return data
}
