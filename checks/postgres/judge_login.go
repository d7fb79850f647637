package postgres

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/xslices"
)

// carbonioDatabases lists the databases that Carbonio creates. Each must be owned by the user of the same name.
var carbonioDatabases = []string{
	"abq", "activesync", "auth", "carbonio-docs-connector-db", "carbonio-files-db",
	"carbonio_adm", "core", "ha", "powerstore",
}

// judgeLogins returns the findings that are based on the PostgreSQL logins from one probing node.
// All nodes hold the same databases, so the database owners are judged only on the first node that accepted the login.
func (c clusterState) judgeLogins(vantage string, observations checks.Observations) []checks.Finding {
	var findings, unknownOwners []checks.Finding
	ownersJudged := false

	for result := range loginProbe.Results(observations) {
		if result.Vantage != vantage {
			continue
		}

		data, _ := result.Data()
		if data.Version <= 0 {
			login := c.judgeFailedLogin(result, data)
			findings = append(findings,
				login,
				findingAfterFailedLogin(replicationSlotsCheck, result, login),
				findingAfterFailedLogin(collationCheck, result, login),
			)
			unknownOwners = append(unknownOwners, findingAfterFailedLogin(databaseOwnersCheck, result, login))
			continue
		}

		findings = append(findings,
			c.markOutageIfNeeded(judgeConnections(c.scope, result, data)),
			judgeReplicationSlots(c.scope, result, data),
			judgeCollation(result, data),
		)
		if !ownersJudged {
			findings = append(findings, judgeDatabaseOwners(result, data)...)
			ownersJudged = true
		}
	}

	if !ownersJudged {
		findings = append(findings, unknownOwners...)
	}
	return findings
}

// judgeFailedLogin returns the finding of the check postgres.connections for a node on which the login did not succeed.
func (c clusterState) judgeFailedLogin(result loginResult, data sqlSessionData) checks.Finding {
	node := result.Target.Node
	notAcceptingYet := data.Contact.State == peer.Refused || data.Refusal.Code == sqlStateCannotConnectNow
	if notAcceptingYet && c.isReplicaStarting(node) {
		return connectionsCheck.Skip(result, node, "PostgreSQL on %s is not running yet", node)
	}

	// The check postgres.server warns about a local server that is starting.
	if data.Refusal.Code == sqlStateCannotConnectNow && result.Vantage == node && !isPatroniCluster(c.scope) {
		return connectionsCheck.Skip(result, node, "PostgreSQL on %s is not running yet", node)
	}
	return c.markOutageIfNeeded(c.explainFailedLogin(result, data))
}

// markOutageIfNeeded marks a failure on a node as an outage if that node is the leader, or the only database node.
func (c clusterState) markOutageIfNeeded(finding checks.Finding) checks.Finding {
	leader, hasLeader := c.soleLeader()
	isOnlyServer := knowsAllDatabaseNodes(c.scope) && !isPatroniCluster(c.scope)

	if isOnlyServer || hasLeader && leader.Node() == finding.Target {
		return finding.AsOutage()
	}
	return finding
}

// findingAfterFailedLogin returns the finding for a check that needs a PostgreSQL session, after the login failed. The
// finding is normally unknown. If the login was skipped or deliberately not sent, the finding is a skip, so that the
// report does not repeat the reason for every such check.
func findingAfterFailedLogin(check *checks.Check, result loginResult, login checks.Finding) checks.Finding {
	node := result.Target.Node

	finding := check.Unknown(result, node, "%s", login.Message)
	if data, _ := result.Data(); data.UnverifiedReason != "" || login.Status == checks.Skip {
		finding = check.Skip(result, node, "%s", login.Message)
	}
	return finding.CausedBy(connectionsCheck.Ref(node)).CausedBy(login.Needs...)
}

// explainFailedLogin returns a finding whose status and message depend on how the login failed.
func (c clusterState) explainFailedLogin(result loginResult, data sqlSessionData) checks.Finding {
	node := result.Target.Node
	refusal := data.Refusal
	_, hasData := result.Data()
	showLog := showServerLogRemedy(node, isPatroniCluster(c.scope))

	switch {
	case !hasData:
		return connectionsCheck.UnknownFromProbe(result, node).
			CausedBy(memberListAgreementCheck.Ref(node), checks.PortRef(node, postgresPort, "tcp"), serverCheck.Ref(node))
	case data.SocketError != "":
		return connectionsCheck.Skip(result, node,
			"logins.postgres is not configured, and the user postgres cannot log in through the socket: %s", data.SocketError)
	case data.Contact.State != "":
		return connectionsCheck.Unknown(result, node, "PostgreSQL on %s %s", node, data.Contact).
			CausedBy(memberListAgreementCheck.Ref(node), replicasCheck.Ref(node), checks.PortRef(node, postgresPort, "tcp")).
			CausedBy(serverCheck.Ref(node))
	case data.UnverifiedReason != "":
		return connectionsCheck.Unknown(result, node,
			"the login was not sent to %s, whose identity could not be verified: %s", node, data.UnverifiedReason).
			WithRemedy(checks.Fixf(
				"Give PostgreSQL a certificate. Or, if the network can be trusted, name the node in logins.postgres_unverified."))
	case refusal.Code == sqlStateTooManyConnections:
		return connectionsCheck.Fail(result, node, "PostgreSQL on %s refuses logins: too many connections", node).
			Got("%s", refusal.Message).
			Want("free connections").
			WithRemedy(noFreeConnectionRemedy(node))
	case refusal.Code == sqlStateCannotConnectNow:
		return connectionsCheck.Warn(result, node, "PostgreSQL on %s does not accept logins at the moment", node).
			Got("%s", refusal.Message).
			Want("logins").
			WithRemedy(showLog)
	case refusal.isAuthFailure():
		return connectionsCheck.Unknown(result, node,
			"PostgreSQL on %s does not accept the login that the configuration names", node).
			Got("%s", refusal.Message)
	}
	return connectionsCheck.Fail(result, node, "PostgreSQL on %s refuses logins", node).
		Got("%s: %s", refusal.Code, refusal.Message).
		Want("logins").
		WithRemedy(showLog)
}

// judgeConnections checks that a server has connections to spare.
func judgeConnections(scope checks.Scope, result loginResult, data sqlSessionData) checks.Finding {
	node := result.Target.Node
	// Older versions of carbonio-check did not record the connections.
	if data.MaxConnections == 0 {
		return connectionsCheck.Unknown(result, node, "%s was not asked for its connections", node)
	}

	usage := checks.Textf("%d of %d connections", data.Connections, data.MaxConnections)

	// The probe's own session is counted too. It may have got one of the connections that are reserved for superusers.
	if data.ReservedConnections > 0 && data.Connections > data.MaxConnections-data.ReservedConnections {
		return connectionsCheck.Fail(result, node, "PostgreSQL on %s refuses logins: too many connections", node).
			Got("%s; the last %d are only for superusers", usage, data.ReservedConnections).
			Want("free connections").
			WithRemedy(connectionsCheck.Remedy.OnNode(node).Repeatable())
	}

	maxPercent := connectionUsageSetting.Value(scope)
	if data.Connections*100 > data.MaxConnections*maxPercent {
		return connectionsCheck.Warn(result, node, "PostgreSQL on %s uses %s", node, usage).
			Got("%s", usage).
			Want("at most %d %%", maxPercent).
			WithRemedy(connectionsCheck.Remedy.OnNode(node).Repeatable())
	}
	return connectionsCheck.Pass(result, node, "PostgreSQL on %s accepts logins and uses %s", node, usage)
}

// judgeReplicationSlots returns one finding for a server's replication slots, based on the worst of them.
// An inactive slot alone is no problem, because Patroni keeps inactive copies on replicas and advances them.
func judgeReplicationSlots(scope checks.Scope, result loginResult, data sqlSessionData) checks.Finding {
	node := result.Target.Node
	// Older versions of carbonio-check recorded neither the connections nor the slots.
	if data.MaxConnections == 0 {
		return replicationSlotsCheck.Unknown(result, node, "%s was not asked for its replication slots", node)
	}

	maxRetainedBytes := int64(slotRetainedWALSetting.Value(scope)) << 20
	var lost, abandoned []string
	for _, slot := range data.Slots {
		switch {
		case slot.WALStatus == "lost" || slot.WALStatus == "unreserved":
			lost = append(lost, slot.Name)
		case !slot.Active && slot.RetainedBytes > maxRetainedBytes:
			abandoned = append(abandoned, slot.Name)
		}
	}
	evidence := describeSlots(data.Slots)

	switch {
	case len(lost) > 0:
		remedy := checks.Fixf("Find the replica of the lost slot. It must be copied from the leader again.").
			RunOn(node, "%s", psql("-c 'SELECT slot_name, active, wal_status FROM pg_replication_slots'"))
		return replicationSlotsCheck.Fail(result, node,
			"WAL that a replica still needs is removed on %s, or will be: %s", node, formatNames(lost)).
			Got("%s", evidence).
			Want("reserved").
			WithRemedy(remedy.Repeatable())
	case len(abandoned) > 0:
		return replicationSlotsCheck.Warn(result, node,
			"a replication slot on %s keeps WAL that nobody fetches: %s", node, formatNames(abandoned)).
			Got("%s", evidence).
			Want("at most %s", formatSize(maxRetainedBytes)).
			WithRemedy(replicationSlotsCheck.Remedy.OnNode(node).Repeatable())
	}
	return replicationSlotsCheck.Pass(result, node,
		"no replication slot on %s keeps WAL that nobody fetches (slots: %d)", node, len(data.Slots)).
		Got("%s", evidence)
}

// describeSlots returns one line of evidence for each replication slot.
func describeSlots(slots []replicationSlot) checks.TextLines {
	if len(slots) == 0 {
		return checks.TextLines{checks.Textf("no slot")}
	}

	return xslices.Map(slots, func(slot replicationSlot) checks.Text {
		usage := "not used"
		if slot.Active {
			usage = "used"
		}

		line := checks.Textf("%s: %s, keeps %s", slot.Name, usage, formatSize(slot.RetainedBytes))
		if slot.WALStatus != "" {
			return checks.Textf("%s %s", line, slot.WALStatus)
		}
		return line
	})
}

// judgeDatabaseOwners returns a failure for each Carbonio database with the wrong owner, or else one finding for all of
// them.
func judgeDatabaseOwners(basis checks.Basis, data sqlSessionData) []checks.Finding {
	databases := xslices.Filter(data.Databases, func(d databaseOwnership) bool {
		return slices.Contains(carbonioDatabases, d.Name)
	})
	if len(databases) == 0 {
		remedy := checks.Fixf("Create the databases on a database connector, each with its own command, such as:\n" +
			"PGPASSWORD=… carbonio-files-db-bootstrap carbonio_adm 127.0.0.1")
		warning := databaseOwnersCheck.Warn(basis, clusterTarget, "PostgreSQL has no Carbonio database").
			Got("none").
			Want("%s", formatNames(carbonioDatabases)).
			WithRemedy(remedy)
		return []checks.Finding{warning}
	}

	misowned := xslices.Filter(databases, func(d databaseOwnership) bool { return d.Owner != d.Name })
	if len(misowned) == 0 {
		return []checks.Finding{databaseOwnersCheck.Pass(basis, clusterTarget,
			"all Carbonio databases (%d) are owned by the user of the same name", len(databases))}
	}

	return xslices.Map(misowned, func(database databaseOwnership) checks.Finding {
		remedy := checks.Fixf("On the database node that accepts writes, give the database to the user of the same name.").
			Run("%s", psql(`-c 'ALTER DATABASE "%s" OWNER TO "%[1]s"'`, database.Name))
		return databaseOwnersCheck.Fail(basis, database.Name,
			"the database %s is owned by %s", database.Name, database.Owner).
			Got("%s", database.Owner).
			Want("%s", database.Name).
			WithRemedy(remedy)
	})
}
