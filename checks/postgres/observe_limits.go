package postgres

import (
	"context"

	"github.com/jackc/pgx/v5/pgconn"
)

// limitData lists Carbonio's roles and databases that accept no further connection.
type limitData struct {
	queryOutcome
	Reached []connectionLimit `json:"reached,omitempty"`
}

type connectionLimit struct {
	// Kind is "role" or "database".
	Kind string `json:"kind"`
	Name string `json:"name"`
	// Limit is 0 if no connection is allowed, which includes a database with ALLOW_CONNECTIONS false.
	Limit    int `json:"limit"`
	Sessions int `json:"sessions"`
}

// limitQuery returns the roles and databases whose connection limit is used up, not counting the probe's session.
// Limits do not apply to superusers, and a service logs in with the role that has the name of its database.
const limitQuery = `WITH clients AS (SELECT usesysid, datid FROM pg_stat_activity
 WHERE pid <> pg_backend_pid() AND coalesce(backend_type = 'client backend', datid IS NOT NULL AND usesysid IS NOT NULL))
SELECT * FROM (
 SELECT 'role' kind, rolname, rolconnlimit allowed, (SELECT count(*) FROM clients WHERE usesysid = r.oid) sessions
 FROM pg_roles r WHERE rolconnlimit >= 0 AND NOT rolsuper
 UNION ALL
 SELECT 'database', datname, CASE WHEN datallowconn THEN datconnlimit ELSE 0 END, (SELECT count(*) FROM clients WHERE datid = d.oid)
 FROM pg_database d WHERE NOT datallowconn
  OR datconnlimit >= 0 AND NOT EXISTS (SELECT FROM pg_roles WHERE rolname = datname AND rolsuper)
) limits WHERE sessions >= allowed ORDER BY 2, 1 LIMIT 100`

func queryLimits(ctx context.Context, conn *pgconn.PgConn) limitData {
	rows, err := queryRows(ctx, conn, limitQuery, 4)
	if err != nil {
		return limitData{queryOutcome: newQueryOutcome(err)}
	}

	var data limitData
	for _, row := range rows {
		if name := string(row[1]); isUsedByCarbonio(name) {
			data.Reached = append(data.Reached,
				connectionLimit{Kind: string(row[0]), Name: name, Limit: parseCount(row[2]), Sessions: parseCount(row[3])})
		}
	}
	return data
}
