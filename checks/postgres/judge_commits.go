package postgres

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/words/amount"
)

// maxCommitWait is how long a commit may wait for a standby. It is also enough for Patroni to replace a lost one.
const maxCommitWait = time.Minute

// isWaitingForMissingStandby reports whether commits hang until an administrator acts or a standby returns.
// In non-strict synchronous mode, Patroni itself stops requiring a lost standby after a few seconds.
func (c clusterState) isWaitingForMissingStandby(replication replicationData) bool {
	recoversSoon := c.isSynchronous() && !c.isStrictlySynchronous() && !replication.hasSlowCommit()
	return replication.isMissingStandbys() && !recoversSoon
}

// judgeCommits returns the finding of postgres.writes for a server that is not read-only.
func (c clusterState) judgeCommits(result loginResult, replication replicationData) checks.Finding {
	node := result.Target.Node

	var finding checks.Finding
	switch {
	case replication.hasFailed():
		return reportFailedQuery(writesCheck, result, node, replication.queryOutcome)
	case c.isWaitingForMissingStandby(replication):
		finding = writesCheck.Fail(result, node,
			"PostgreSQL commits on %s are hanging because synchronous_standby_names requires a standby that is not connected",
			node).
			AsOutage()
	case replication.isMissingStandbys():
		finding = writesCheck.Warn(result, node, "PostgreSQL commits on %s are waiting until Patroni replaces a lost synchronous standby", node)
	case replication.hasSlowCommit():
		finding = writesCheck.Warn(result, node, "PostgreSQL commits on %s have been waiting for a synchronous standby for up to %v",
			node, amount.Period(toDuration(replication.OldestCommitSeconds)))
	case remote.HasTypedServers(c.scope):
		return writesCheck.Pass(result, node, "PostgreSQL on %s is in read-write mode", node)
	default:
		return writesCheck.Pass(result, node, "PostgreSQL on %s and its Carbonio databases are in read-write mode", node)
	}

	if c.isSynchronous() {
		finding = finding.CausedBy(replicasCheck.Ref(clusterTarget))
	}
	return finding.
		Got("%s connected, %s waiting",
			checks.CountOf(replication.SynchronousStandbys, "synchronous replica"), checks.CountOf(replication.WaitingCommits, "commit")).
		Want("%s and no long wait", checks.CountOf(replication.RequiredStandbys, "synchronous replica")).
		WithRemedy(restoreStandbyRemedy(node))
}

func restoreStandbyRemedy(node string) checks.Remedy {
	const showSetting = "SELECT setting, sourcefile FROM pg_settings WHERE name = $$synchronous_standby_names$$"
	const showStandbys = "SELECT application_name, state, sync_state, replay_lag FROM pg_stat_replication"

	return checks.Fixf("Compare the list of required standbys with the list of connected standbys.").
		InspectOn(node, "%s", psql("-c '"+showSetting+"' -c '"+showStandbys+"'")).
		Then(checks.Fixf("Repair the standby. If it no longer exists, remove it from the setting and reload PostgreSQL. " +
			"If Patroni manages the setting, change it in Patroni's configuration."))
}
