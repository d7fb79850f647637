package postgres

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/x/xslices"
)

// judgeConnectionLimits returns the finding about the limits of Carbonio's roles and databases, or the finding about the
// whole server if that is at least as serious. Replicas have the leader's limits but no clients, so they are not judged.
func judgeConnectionLimits(server checks.Finding, result loginResult, data sqlSessionData) checks.Finding {
	if data.Work == nil || data.InRecovery || server.Status == checks.Fail {
		return server
	}

	node, limits := result.Target.Node, data.Work.Limits
	closed := xslices.Filter(limits.Reached, func(l connectionLimit) bool { return l.Limit == 0 })
	showLimits := psql("-c 'SELECT rolname, rolconnlimit FROM pg_roles' -c 'SELECT datname, datallowconn, datconnlimit FROM pg_database'")
	switch {
	case len(closed) > 0:
		finding := connectionsCheck.Fail(result, node, "PostgreSQL on %s allows no connections for %s", node, formatLimitNames(closed)).
			Got("a connection limit of 0, or ALLOW_CONNECTIONS false").
			Want("roles and databases that allow connections").
			WithRemedy(checks.Fixf("List the limits. Unless connections were turned off on purpose, allow them again with ALTER ROLE or ALTER DATABASE.").
				InspectOn(node, "%s", showLimits))
		return headline.Mark(finding, "PostgreSQL refuses logins", "PostgreSQL accepts logins again")
	case server.Status != checks.Pass:
		return server
	case limits.hasFailed():
		return reportFailedQuery(connectionsCheck, result, node, limits.queryOutcome)
	case len(limits.Reached) == 0:
		return server
	}

	var usage checks.TextLines
	for _, l := range limits.Reached[:min(len(limits.Reached), maxItemsInMessage)] {
		usage = append(usage, checks.Textf("%s %s: %s, limit %d", l.Kind, l.Name, checks.CountOf(l.Sessions, "connection"), l.Limit))
	}
	return connectionsCheck.Warn(result, node,
		"PostgreSQL on %s has reached the connection limit for %s and is refusing new logins",
		node, formatLimitNames(limits.Reached)).
		Got("%s", usage).
		Want("fewer connections than the limit").
		WithRemedy(connectionsCheck.Remedy.OnNode(node).
			Then(checks.Fixf("List the limits. Unless the service's connection pool is sized to its limit, raise the limit with ALTER ROLE or ALTER DATABASE.").
				InspectOn(node, "%s", showLimits)))
}

// formatLimitNames returns a list such as "the role core and the database ha".
func formatLimitNames(limits []connectionLimit) string {
	return listNames(xslices.Map(limits, func(l connectionLimit) string { return "the " + l.Kind + " " + l.Name }))
}
