package postgres

import (
	"fmt"
	"strings"

	"carbonio-check/checks"
)

// recordsCollation is the first version that keeps the version of a database's collation.
const recordsCollation = 150000

// mismatched finds the databases of which PostgreSQL warns at each login. One in the C locale has no version.
const mismatched = "SELECT datname, datcollversion, pg_database_collation_actual_version(oid) FROM pg_database " +
	"WHERE datallowconn AND datcollversion <> pg_database_collation_actual_version(oid) ORDER BY datname LIMIT 100"

// collations are the answer to that query.
type collations struct {
	Mismatches []mismatch        `json:"mismatches,omitempty"`
	Unseen     checks.ProbeError `json:"unseen,omitzero"`
}

type mismatch struct {
	Database string `json:"database"`
	Recorded string `json:"recorded"`
	Actual   string `json:"actual"`
}

func judgeCollation(s checks.ProbeResult[ask, server], said server) checks.Finding {
	name := s.Target.Node
	switch c := said.Collations; {
	case said.Version < recordsCollation:
		return collation.Skip(s, name, "before version 15 PostgreSQL does not record the version of a database's collation")
	case c == nil:
		return collation.Unknown(s, name, "%s was not asked for its collations", name)
	case c.Unseen != checks.ProbeError{}:
		return collation.CouldNotCheck(s, name, "%s", c.Unseen)
	case len(c.Mismatches) == 0:
		return collation.Pass(s, name, "no database on %s has a collation version mismatch", name)
	}
	var names []string
	var lines checks.TextLines
	for _, m := range said.Collations.Mismatches {
		names = append(names, m.Database)
		lines = append(lines, checks.Textf("%s: built with %s, the system has %s", m.Database, m.Recorded, m.Actual))
	}
	f := collation.Warn(s, name, "databases on %s have a collation version mismatch: %s", name, list(names)).Got("%s", lines).Want("the same version")
	if said.Recovery {
		return f.WithRemedy(checks.Advise("a replica has the indexes of the leader: give all database nodes the same operating system release, then rebuild them on the leader"))
	}
	return f.WithRemedy(reindex(name, names), names...)
}

// reindex records the new version only of a database whose indexes were rebuilt. With -d, psql
// would take a name with "=" in it for a connection string.
func reindex(node string, databases []string) checks.Remedy {
	var lines []string
	for _, d := range databases {
		lines = append(lines, fmt.Sprintf(`su - postgres -c 'PGDATABASE=%s psql -v ON_ERROR_STOP=1 -c "REINDEX DATABASE \"%[1]s\"" -c "ALTER DATABASE \"%[1]s\" REFRESH COLLATION VERSION"'`, d))
	}
	return checks.Advise("on the leader, in a maintenance window: each table is locked while its indexes are rebuilt").Then(checks.RunOn(node, strings.Join(lines, "\n")))
}
