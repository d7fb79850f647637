package postgres

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/words/amount"
)

// judgeWork returns the findings on whether one server accepts writes, archives its WAL, and has no blocked sessions.
func (c clusterState) judgeWork(result loginResult, data sqlSessionData) []checks.Finding {
	return []checks.Finding{
		c.judgeWrites(result, data),
		judgeArchive(c.scope, result, data),
		judgeLocks(c.scope, result, data),
	}
}

// skipForOldObservation returns the finding for an observation that has no workData.
func skipForOldObservation(check *checks.Check, result loginResult, target string) checks.Finding {
	return check.Skip(result, target, "the data was collected by an older version of carbonio-check, which does not have this check")
}

// reportFailedQuery returns the finding for a check whose query failed.
func reportFailedQuery(check *checks.Check, result loginResult, target string, outcome queryOutcome) checks.Finding {
	if outcome.Denied {
		return check.Skip(result, target, "the PostgreSQL user needs the role pg_monitor for this check")
	}
	return check.CouldNotCheck(result, target, "%s", outcome.QueryError)
}

// judgeWrites checks that neither the server nor one of Carbonio's databases is read-only, and that commits finish.
func (c clusterState) judgeWrites(result loginResult, data sqlSessionData) checks.Finding {
	node := result.Target.Node
	switch {
	case data.Work == nil:
		return skipForOldObservation(writesCheck, result, node)
	case data.Work.Writes.hasFailed():
		return reportFailedQuery(writesCheck, result, node, data.Work.Writes.queryOutcome)
	case data.InRecovery:
		return c.judgeServerInRecovery(result, data.Work.Writes)
	case data.ReadOnly:
		finding := writesCheck.Fail(result, node,
			"PostgreSQL on %s is refusing writes because default_transaction_read_only is on", node).
			Got("read-only").
			Want("a server that accepts writes").
			WithRemedy(allowWritesRemedy(node))
		if leader, _ := c.soleLeader(); leader.Node() == node {
			return finding.CausedBy(leaderCheck.Ref(clusterTarget))
		}
		return finding.AsOutage()
	case data.hasExhaustedIDs():
		return writesCheck.Fail(result, node, "PostgreSQL on %s is refusing writes to avoid transaction ID wraparound", node).
			WithRemedy(wraparoundCheck.Remedy).
			CausedBy(wraparoundCheck.Ref(clusterTarget))
	}

	var readOnly []string
	for _, database := range data.Work.Writes.Databases {
		if database.ReadOnly && isUsedByCarbonio(database.Name) && !remote.HasTypedServers(c.scope) {
			readOnly = append(readOnly, database.Name)
		}
	}
	if len(readOnly) == 0 {
		return c.judgeCommits(result, data.replication())
	}

	slices.Sort(readOnly)
	return writesCheck.Fail(result, node,
		"PostgreSQL on %s is refusing writes to %s because default_transaction_read_only is on", node, listNames(readOnly)).
		Got("read-only").
		Want("databases that accept writes").
		WithRemedy(allowDatabaseWritesRemedy(node, readOnly)).
		AsOutage()
}

// isUsedByCarbonio reports whether the database has the name of one that a Carbonio service uses. Other databases, such
// as a copy, may be read-only on purpose.
func isUsedByCarbonio(database string) bool {
	return slices.Contains(carbonioDatabases, database) ||
		strings.HasPrefix(database, "carbonio-") && strings.HasSuffix(database, "-db")
}

// judgeServerInRecovery returns the finding of postgres.writes for a replica, which is a fault only without a cluster.
func (c clusterState) judgeServerInRecovery(result loginResult, writes writesData) checks.Finding {
	node := result.Target.Node
	if !c.isOnlyServer() {
		// A failover ends the outage of a leader that completed no writes.
		skip := writesCheck.Skip(result, node, "%s is a replica, so it is read-only", node)
		skip.Marks.Add(mark.EndsProblem)
		return skip
	}

	if writes.ReceivesWAL {
		return writesCheck.Warn(result, node, "%s is the only known database node, but it is a replica of another server", node).
			WithRemedy(checks.Fixf("Add the other database nodes to postgresServers in the inventory."))
	}
	return writesCheck.Fail(result, node, "PostgreSQL on %s is refusing writes because it is in recovery mode", node).
		Got("in recovery").
		Want("a server that accepts writes").
		WithRemedy(showServerLogRemedy(node, false).
			Then(checks.Fixf("If the recovery is complete and no other server accepts writes, promote this server."))).
		AsOutage()
}

func allowWritesRemedy(node string) checks.Remedy {
	return checks.Fixf("Allow writes again, unless they were turned off on purpose.").
		RunOn(node, "%s", psql("-c 'ALTER SYSTEM RESET default_transaction_read_only' -c 'SELECT pg_reload_conf()'")).
		Then(checks.Fixf("If default_transaction_read_only is still on, find out where it is set.").
			InspectOn(node, "%s", psql("-c 'SELECT setting, source, sourcefile FROM pg_settings WHERE name = $$default_transaction_read_only$$'")))
}

// allowDatabaseWritesRemedy returns the commands that reset the setting on each database, and show where else it is set.
func allowDatabaseWritesRemedy(node string, databases []string) checks.Remedy {
	remedy := checks.Fixf("Allow writes again, unless they were turned off on purpose.")
	for _, database := range databases {
		remedy = remedy.RunOn(node, "%s", psql(`-c 'ALTER DATABASE "%s" RESET default_transaction_read_only'`, database))
	}
	return remedy.Then(checks.Fixf("Check that no role has the same setting, and then restart the services that use the database.").
		InspectOn(node, "%s", psql(`-c '\drds'`)))
}

// oldestDatabase returns the database whose transaction IDs are oldest. It is empty if the ages are unknown.
func (d sqlSessionData) oldestDatabase() databaseWriteState {
	if d.Work == nil || len(d.Work.Writes.Databases) == 0 {
		return databaseWriteState{}
	}
	return slices.MaxFunc(d.Work.Writes.Databases, func(a, b databaseWriteState) int { return cmp.Compare(a.age(), b.age()) })
}

// age returns the greater of the database's two ages, which have the same limit.
func (d databaseWriteState) age() int { return max(d.TransactionAge, d.MultixactAge) }

// maxTransactionAge returns the age at which the server stops assigning IDs. That is 3 million IDs before the
// wraparound, or 1 million before PostgreSQL 14 (https://www.postgresql.org/docs/16/routine-vacuuming.html).
func (d sqlSessionData) maxTransactionAge() int {
	const wraparoundAge = 1<<31 - 1
	if majorVersion(d.Version) < 14 {
		return wraparoundAge - 1_000_000
	}
	return wraparoundAge - 3_000_000
}

// hasExhaustedIDs reports whether the server refuses writes because it has no transaction IDs left.
func (d sqlSessionData) hasExhaustedIDs() bool {
	return d.oldestDatabase().TransactionAge >= d.maxTransactionAge()
}

// judgeWraparound checks the age of the oldest transaction ID. Replicas have the same IDs as their leader, so the
// finding is about the whole cluster.
func judgeWraparound(scope checks.Scope, result loginResult, data sqlSessionData) checks.Finding {
	switch {
	case data.Work == nil:
		return skipForOldObservation(wraparoundCheck, result, clusterTarget)
	case data.Work.Writes.hasFailed():
		return reportFailedQuery(wraparoundCheck, result, clusterTarget, data.Work.Writes.queryOutcome)
	}

	oldest := data.oldestDatabase()
	age, limit := formatTransactions(oldest.age()), formatTransactions(data.maxTransactionAge())
	warnAge := wraparoundWarnSetting.Value(scope) * 1_000_000

	const approaching = "PostgreSQL is approaching transaction ID wraparound (%s IDs used; writes stop at %s)"
	var finding checks.Finding
	switch {
	case data.hasExhaustedIDs():
		finding = wraparoundCheck.Fail(result, clusterTarget,
			"PostgreSQL has reached the wraparound limit of %s transactions and is refusing writes", limit).
			AsOutage()
	case oldest.age() >= wraparoundFailSetting.Value(scope)*1_000_000:
		finding = wraparoundCheck.Fail(result, clusterTarget, approaching, age, limit)
	case oldest.age() >= warnAge:
		finding = wraparoundCheck.Warn(result, clusterTarget, approaching, age, limit)
	default:
		return wraparoundCheck.Pass(result, clusterTarget,
			"PostgreSQL is not close to transaction ID wraparound (%s of %s IDs used)", age, limit).
			WithMeasurement(transactionAgeMetric, float64(oldest.age()))
	}

	return finding.
		Got("transaction ID age %d and multixact ID age %d in the database %s", oldest.TransactionAge, oldest.MultixactAge, oldest.Name).
		Want("less than %s", formatTransactions(warnAge)).
		WithMeasurement(transactionAgeMetric, float64(oldest.age()))
}

// wraparoundRemedy follows the order in PostgreSQL's documentation. It does not use VACUUM FREEZE, which takes longer.
var wraparoundRemedy = checks.Fixf(
	"On the node that accepts writes, list the old prepared transactions, sessions and replication slots, and find out who "+
		"owns them. End only those that nobody needs. A rollback discards changes, and a replica cannot catch up without its slot.").
	Inspect("%s\n%s\n%s",
		psql("-c 'SELECT gid, database, age(transaction) FROM pg_prepared_xacts'"),
		psql("-c 'SELECT pid, usename, state, xact_start FROM pg_stat_activity ORDER BY xact_start LIMIT 5'"),
		psql("-c 'SELECT slot_name, age(xmin), age(catalog_xmin) FROM pg_replication_slots'")).
	Then(checks.Fixf("Then vacuum all databases.").Run("%s", fix.AsUser(postgresUser, "vacuumdb --all")))

// judgeArchive checks that finished WAL segments do not pile up in front of the archiver.
func judgeArchive(scope checks.Scope, result loginResult, data sqlSessionData) checks.Finding {
	node := result.Target.Node
	if data.Work == nil {
		return skipForOldObservation(archiveCheck, result, node)
	}

	archive := data.Work.Archive
	switch {
	case archive == nil:
		return archiveCheck.Skip(result, node, "this check needs PostgreSQL 12 or later")
	case archive.hasFailed():
		return reportFailedQuery(archiveCheck, result, node, archive.queryOutcome)
	case !archive.Enabled:
		return archiveCheck.Skip(result, node, "PostgreSQL on %s does not archive its WAL", node)
	case archive.WaitingSegments == 0:
		return archiveCheck.Pass(result, node, "no WAL segment on %s is waiting to be archived", node)
	}

	maxWait := time.Duration(archiveWaitSetting.Value(scope))
	maxBytes := int64(slotRetainedWALSetting.Value(scope)) << 20
	oldestWait := toDuration(archive.OldestWaitSeconds)
	segments := checks.CountOf(archive.WaitingSegments, "segment")

	// The statistics show no failure if the command hangs, is empty, or does not exist.
	isStalled := archive.IdleSeconds < 0 || toDuration(archive.IdleSeconds) >= maxWait

	var finding checks.Finding
	switch {
	case archive.Failing && (oldestWait >= maxWait || archive.WaitingBytes > maxBytes):
		finding = archiveCheck.Warn(result, node,
			"WAL archiving on %s is failing, and the backlog has grown to %s (%s)", node, segments, amount.BinarySize(archive.WaitingBytes))
	case isStalled && oldestWait >= maxWait:
		finding = archiveCheck.Warn(result, node,
			"WAL archiving on %s has stalled, and the backlog has grown to %s (%s)", node, segments, amount.BinarySize(archive.WaitingBytes))
	case archive.Failing:
		return archiveCheck.Pass(result, node,
			"the last attempt to archive WAL on %s failed, but the backlog is only %v old", node, amount.Age(oldestWait))
	default:
		return archiveCheck.Pass(result, node, "WAL archiving on %s has a backlog of %s but reports no errors", node, segments)
	}

	return finding.
		Got("the oldest segment has waited for %v", oldestWait).
		Want("less than %v", maxWait).
		WithRemedy(archiveCheck.Remedy.OnNode(node).Then(showServerLogRemedy(node, isPatroniCluster(scope))))
}

// judgeLocks checks that no session has waited for a lock for a long time.
func judgeLocks(scope checks.Scope, result loginResult, data sqlSessionData) checks.Finding {
	node := result.Target.Node
	if data.Work == nil {
		return skipForOldObservation(locksCheck, result, node)
	}

	locks := data.Work.Locks
	maxWait := time.Duration(lockWaitSetting.Value(scope))
	switch {
	case locks == nil:
		return locksCheck.Skip(result, node, "this check needs PostgreSQL 14 or later")
	case locks.hasFailed():
		return reportFailedQuery(locksCheck, result, node, locks.queryOutcome)
	case toDuration(locks.LongestWaitSeconds) < maxWait:
		return locksCheck.Pass(result, node,
			"no database session on %s has been waiting for a lock for %v or longer", node, amount.Period(maxWait))
	case data.InRecovery && locks.Blocker.PID == 0:
		return locksCheck.Skip(result, node, "WAL replay on %s is waiting for a query, and postgres.replicas checks the replay delay", node)
	}

	remedy := locksCheck.Remedy.OnNode(node)
	if locks.Prepared.Database != "" {
		remedy = endPreparedTransactionRemedy(node)
	}
	return locksCheck.Warn(result, node, "PostgreSQL locks on %s have been blocking %s for up to %v",
		node, checks.CountOf(locks.WaitingSessions, "session"), amount.Age(toDuration(locks.LongestWaitSeconds))).
		Got("%s", locks.describeBlocker()).
		Want("a wait of less than %v", maxWait).
		WithRemedy(remedy)
}

// endPreparedTransactionRemedy prints the rollback as a comment, because it discards the transaction's changes.
func endPreparedTransactionRemedy(node string) checks.Remedy {
	return checks.Fixf("List the prepared transactions. They have no session, and they keep their locks even after a restart.").
		InspectOn(node, "%s", psql("-c 'TABLE pg_prepared_xacts'")).
		Then(checks.Fixf("If no application will finish the transaction, replace DATABASE and GID in this command with the transaction's values, and run it. The command "+
			"discards the transaction's changes.").
			RunOn(node, "# %s", psql("-d DATABASE -c 'ROLLBACK PREPARED $$GID$$'")))
}

// describeBlocker returns a line of evidence about the session that the others wait for.
func (l lockData) describeBlocker() checks.Text {
	if prepared := l.Prepared; prepared.Database != "" {
		return checks.Textf("blocked by the prepared transaction %s (user %s, database %s)", prepared.GID, prepared.User, prepared.Database)
	}

	blocker := l.Blocker
	if blocker.PID == 0 {
		return checks.Textf("the holder of the lock could not be identified")
	}
	return checks.Textf("blocked by process %d (user %s, database %s, state %s)",
		blocker.PID, cmp.Or(blocker.User, "none"), cmp.Or(blocker.Database, "none"), cmp.Or(blocker.State, "unknown"))
}

// withLockWaits returns a finding about connections with the sessions that wait for a lock as evidence, if there are
// any. Blocked sessions keep their connections, and their clients open more.
func withLockWaits(finding checks.Finding, data sqlSessionData) checks.Finding {
	if finding.Status == checks.Pass || data.Work == nil || data.Work.Locks == nil || data.Work.Locks.WaitingSessions == 0 {
		return finding
	}

	locks := data.Work.Locks
	return finding.WithEvidence("waiting for a lock", "%s; %s", checks.CountOf(locks.WaitingSessions, "session"), locks.describeBlocker())
}
