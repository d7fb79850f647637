package postgres

// This file holds the remedies that make a member follow the leader. Carbonio sets use_pg_rewind, so Patroni discards
// the commits that a former leader has not replicated as soon as it manages that member again.

import (
	"cmp"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/remedy/safecmd"
)

// otherDatabaseAdvice is for a member whose database has another origin than the leader's.
var otherDatabaseAdvice = checks.Fixf("Do not reinitialize any node yet, because an empty node may have become the leader. " +
	"Back up the data of every database node, and find out which one holds Carbonio's databases.")

// rejoinsWithoutLoss reports whether Patroni is known to discard nothing on the member. That holds for a running
// replica, and for the only leader.
func (c clusterState) rejoinsWithoutLoss(member clusterMember) bool {
	if c.isLeader(member) == cluster.Yes {
		return c.groupByLeadership().ExactlyOne() == cluster.Yes
	}

	reportsReplica := member.hasStatus() && !member.isPostgresDown() && !member.latestStatus().hasLeaderRole()
	return reportsReplica || member.hasSQLData() && member.sql.InRecovery || c.replicationState(member) == stateStreaming
}

func (c clusterState) nodeRejoinsWithoutLoss(node string) bool {
	return c.hasMemberWith(func(member clusterMember) bool { return member.Node() == node && c.rejoinsWithoutLoss(member) })
}

// leaderDataDir returns the data directory of the leader's major version, which all members share.
func (c clusterState) leaderDataDir() shell.Command {
	reference, _ := c.soleLeader()
	known := c.filterMembers(func(m clusterMember) bool { return m.latestStatus().ServerVersion > 0 })
	if reference.lacksStatus() && len(known) > 0 {
		reference = known[0]
	}
	return dataDir(reference.majorVersionOrSupported())
}

// startPatroniRemedy returns the summary followed by start, the command that starts Patroni. If the node may be a former
// leader, the command runs only if the data directory is a replica's.
func (c clusterState) startPatroniRemedy(summary checks.Remedy, node string, start shell.Command) checks.Remedy {
	if c.nodeRejoinsWithoutLoss(node) {
		return summary.RunOn(node, "%s", start)
	}

	// A replica that started first would take over, although the last leader may have newer commits.
	leaders := c.groupByLeadership()
	if len(leaders.Yes) == 0 && len(leaders.Unseen) == 0 && len(leaders.No) > 0 {
		return checks.Fixf("The cluster has no leader, so start Patroni on the most recent leader first. On each other node, back up %s "+
			"before you start Patroni, because Patroni discards commits that the leader lacks.", c.leaderDataDir())
	}

	isReplica := safecmd.Require(shell.Commandf("test -e %s/standby.signal", c.leaderDataDir()), "this node was not a replica").
		ByHand(safecmd.StopIf("the node lacks the file %s/standby.signal, which marks a replica", c.leaderDataDir()))
	return summary.RunOn(node, "%s", shell.Join(" &&\n", isReplica, start)).
		Then(checks.Fixf("The command above is only for a replica. On a former leader, back up %s before you start "+
			"Patroni manually, because Patroni discards the commits that the new leader lacks.", c.leaderDataDir()))
}

// resumeFailoverRemedy returns the commands that end the pause. If a member could lose commits, and its files cannot simply
// be copied, it returns the check's advice.
func (c clusterState) resumeFailoverRemedy() checks.Remedy {
	resume := patronictl("resume --wait")
	atRisk := c.filterMembers(func(member clusterMember) bool { return !c.rejoinsWithoutLoss(member) })
	if len(atRisk) == 0 {
		return checks.Fixf("On a database node, resume automatic failover unless maintenance is still in progress.").Run("%s", resume)
	}

	leader, hasLeader := c.soleLeader()
	if !hasLeader || len(atRisk) > 1 || !atRisk[0].isPostgresDown() {
		return failoverPausedCheck.Remedy
	}
	stopped := atRisk[0].Node()
	return checks.Fixf("When the maintenance is over, resume automatic failover. Patroni then starts PostgreSQL on %s, and discards any commits that "+
		"the leader %s lacks. So the data is first copied to root's home directory, which needs room for it.", stopped, leader.Node()).
		RunOn(stopped, "%s", safecmd.Commented(copyDataCommand(leader), resume))
}

// copyDataCommand returns the command that backs up a member's data directory, which has the same path as the leader's.
func copyDataCommand(leader clusterMember) shell.Command {
	return shell.Commandf("cp -a %s/ ~/postgres-$(date +%%s)", dataDir(leader.majorVersionOrSupported()))
}

// rejoinReplicaRemedy returns the remedy for a replica that does not follow its leader.
func (c clusterState) rejoinReplicaRemedy(replica clusterMember) checks.Remedy {
	node := replica.Node()
	diagnose := showJournalRemedy(node)
	if replica.isPostgresDown() {
		diagnose = showJournalAndDiskRemedy(node)
	}

	if c.isFromOtherCluster(replica) {
		return diagnose.Then(otherDatabaseAdvice)
	}
	if advice, isRefused := c.refusedLoginRemedy(replica); isRefused {
		return advice
	}

	// An entry in the member list is too little evidence for replacing data.
	leader, hasLeader := c.soleLeader()
	if !hasLeader || leader.isOutOfReach() || replica.isOutOfReach() {
		return diagnose
	}
	return diagnose.Then(checks.Fixf("If the replica cannot catch up, it needs a new copy. That works only if the leader accepts its "+
		"login (password and pg_hba.conf)."), reinitRemedy(leader, replica)).Or(diagnose)
}

// reinitRemedy returns the step that replaces a replica's data. It is a comment, because nothing shows that the leader has
// all of that data. It works only on the replica itself, because Carbonio's members advertise a loopback address.
func reinitRemedy(leader, replica clusterMember) checks.Remedy {
	return checks.Fixf("Replace the data of %s with that of the leader %s. The old data may hold commits that the leader lacks, "+
		"so it is first copied to root's home directory, which needs room for it.", replica.Node(), leader.Node()).
		RunOn(replica.Node(), "%s", safecmd.Commented(
			copyDataCommand(leader),
			patronictl("reinit --force %s %s", replica.clusterName(), cmp.Or(replica.patroniName, replica.Node()))))
}

// refusedLoginRemedy returns the remedy for a running replica that has logged that the leader refuses its
// login, and whether that is so. A new copy would not help, because it needs the same login.
func (c clusterState) refusedLoginRemedy(replica clusterMember) (checks.Remedy, bool) {
	node := replica.Node()
	leader, hasLeader := c.soleLeader()
	if !hasLeader || replica.isPostgresDown() {
		return nil, false
	}

	switch logged := c.instances[node].lastConnectionError(); {
	case strings.Contains(logged, "authentication failed"), strings.Contains(logged, "no password supplied"):
		return c.replicationPasswordRemedy(leader).Then(replicationRoleRemedy(leader)), true
	case strings.Contains(logged, "not permitted to log in"), strings.Contains(logged, "to start WAL sender"):
		return replicationRoleRemedy(leader), true
	case strings.Contains(logged, "pg_hba.conf"):
		return checks.Fixf("Allow replication from %s in pg_hba.conf on the leader. If %s has a list postgresql.pg_hba, "+
			"change that list, because Patroni then writes the file.", node, patroniConfigPath).
			InspectOn(leader.Node(), "%s", psql("-c 'TABLE pg_hba_file_rules'")).
			Then(checks.Fixf("Then reload Patroni and PostgreSQL.").
				RunOn(leader.Node(), "%s", safecmd.Chain(programs.Patroni.Reload, psql("-c 'SELECT pg_reload_conf()'")))), true
	}
	return nil, false
}

// replicationPasswordRemedy returns the fix for a rejected password. It covers the leader's file too, which counts after
// the next failover.
func (c clusterState) replicationPasswordRemedy(leader clusterMember) checks.Remedy {
	edit := checks.Fixf("On every database node, put the replication password that the leader %s expects into %s, under "+
		"postgresql.authentication.replication. Then reload Patroni.", leader.Node(), patroniConfigPath)

	return cluster.RunOnMembers(edit, c.Members, programs.Patroni.Reload).
		Then(checks.Fixf("If nobody knows that password, give the role the one in those files. The command prompts for it.").
			RunOn(leader.Node(), "%s", safecmd.Commented(psql(`-c '\password carbonio_postgres_replica'`))))
}

// replicationRoleRemedy returns the fix for a role that has lost a right. PostgreSQL reports an expired password to the
// client as a wrong one.
func replicationRoleRemedy(leader clusterMember) checks.Remedy {
	return checks.Fixf("Check that the role may log in and replicate, and that its password has not expired.").
		InspectOn(leader.Node(), "%s", psql(`-c '\du carbonio_postgres_replica'`)).
		Then(checks.Fixf("If the role is restricted by mistake, lift that.").
			RunOn(leader.Node(), "%s", safecmd.Commented(psql(`-c "ALTER ROLE carbonio_postgres_replica LOGIN REPLICATION VALID UNTIL 'infinity'"`))))
}

// reconcileForkRemedy returns the remedy for a replica that began the same timeline as its leader. Each may hold commits
// that the other lacks, so the remedy dumps both and names no winner.
//
// Patroni rewrites the failover history only if it is missing, so the old one would keep naming the replica as the origin
// of the timeline. Its deletion is a comment, because the history is the only evidence of the fork.
func (c clusterState) reconcileForkRemedy(leader, replica clusterMember) checks.Remedy {
	dump := fix.AsUser(postgresUser, `pg_dumpall > "$(mktemp ~/postgres-XXXXXX.sql)"`).
		ByHand(shell.Commandf("(umask 077; %s)", fix.AsUser(postgresUser, "pg_dumpall > ~/postgres-$(date +%%s).sql")))
	deleteHistory := shell.Commandf(
		`CONSUL_HTTP_TOKEN=$(awk '$1 == "token:" {print $2}' %s | tr -d '"') consul kv delete service/%s/history`,
		patroniConfigPath, replica.clusterName())

	resetHistory := checks.Fixf("Once %s has been reinitialized, uncomment and run this command. It deletes the incorrect "+
		"failover history, and the leader creates a new one.", replica.Node()).
		RunOn(replica.Node(), "# %s", deleteHistory)
	if remote.HasTypedServers(c.scope) {
		resetHistory = checks.Fixf("Once %s has been reinitialized, delete the cluster's key named history from the DCS.", replica.Node())
	}

	return checks.Fixf("Dump the databases of both nodes to root's home directory, because each may hold rows that the other lacks.").
		RunOn(leader.Node(), "%s", dump).
		RunOn(replica.Node(), "%s", dump).
		Then(
			checks.Fixf("Compare the dumps, and add the missing rows on the leader before you go on."),
			reinitRemedy(leader, replica),
			resetHistory)
}
