package postgres

import (
	"context"

	"github.com/jackc/pgx/v5/pgconn"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
)

// minCollationTrackingVersion is PostgreSQL 15, the first release that records the collation version of a database.
const minCollationTrackingVersion = 150000

// collationMismatchQuery finds the databases for which PostgreSQL logs a collation warning at each login.
// It never returns a database in the C locale, which has no collation version.
const collationMismatchQuery = "SELECT datname, datcollversion, pg_database_collation_actual_version(oid) FROM pg_database " +
	"WHERE datallowconn AND datcollversion <> pg_database_collation_actual_version(oid) ORDER BY datname LIMIT 100"

// collationData is the result of collationMismatchQuery.
type collationData struct {
	Mismatches []collationMismatch `json:"mismatches,omitempty"`
	QueryError checks.ProbeError   `json:"unseen,omitzero"`
}

// A collationMismatch is a database whose recorded collation version differs from the operating system's.
type collationMismatch struct {
	Database string `json:"database"`
	Recorded string `json:"recorded"`
	Actual   string `json:"actual"`
}

// queryCollations returns the databases with a collation mismatch. Its query is not part of serverStateQuery, because
// it can fail: the SQL function pg_database_collation_actual_version does not exist in older PostgreSQL versions, and
// returns an error if a locale is missing.
func queryCollations(ctx context.Context, conn *pgconn.PgConn) *collationData {
	rows, err := queryRows(ctx, conn, collationMismatchQuery, 3)
	if err != nil {
		return &collationData{QueryError: checks.ClassifyError(err)}
	}

	data := &collationData{}
	for _, row := range rows {
		data.Mismatches = append(data.Mismatches, collationMismatch{
			Database: string(row[0]),
			Recorded: string(row[1]),
			Actual:   string(row[2]),
		})
	}
	return data
}

// judgeCollation checks that no database on the server has a collation version mismatch.
func judgeCollation(result loginResult, data sqlSessionData) checks.Finding {
	node := result.Target.Node
	switch {
	case data.Version < minCollationTrackingVersion:
		return collationCheck.Skip(result, node,
			"PostgreSQL records collation versions only in version 15 and later")
	case data.Collations == nil:
		return collationCheck.Unknown(result, node, "the collation versions on %s were not collected", node)
	case data.Collations.QueryError != checks.ProbeError{}:
		return collationCheck.CouldNotCheck(result, node, "%s", data.Collations.QueryError)
	case len(data.Collations.Mismatches) == 0:
		return collationCheck.Pass(result, node, "no database on %s has a collation version mismatch", node)
	}

	var databases []string
	var evidence checks.TextLines
	for _, mismatch := range data.Collations.Mismatches {
		databases = append(databases, mismatch.Database)
		evidence = append(evidence,
			checks.Textf("%s: built with version %s, but the system has %s", mismatch.Database, mismatch.Recorded, mismatch.Actual))
	}

	finding := collationCheck.Warn(result, node,
		"PostgreSQL on %s has a collation version mismatch in %s", node, listNames(databases)).
		Got("%s", evidence).
		Want("the same version")
	if data.InRecovery {
		return finding.WithRemedy(checks.Fixf(
			"Install the same operating system release on all database nodes, and then rebuild the indexes on the leader. The " +
				"replicas receive the rebuilt indexes through replication."))
	}
	return finding.WithRemedy(reindexRemedy(node, databases))
}

// reindexRemedy returns the commands that rebuild each database's indexes and, only if that succeeds, record the new
// collation version. They use PGDATABASE because psql -d would treat a name containing "=" as a connection string.
func reindexRemedy(node string, databases []string) checks.Remedy {
	remedy := checks.Fixf("Rebuild the indexes in a maintenance window, because reindexing locks each table in turn.")
	for _, database := range databases {
		remedy = remedy.RunOn(node, "%s", fix.AsUser(postgresUser,
			`env PGDATABASE=%s psql -v ON_ERROR_STOP=1 -c 'REINDEX DATABASE "%[1]s"' -c 'ALTER DATABASE "%[1]s" REFRESH COLLATION VERSION'`,
			database))
	}
	return remedy
}
