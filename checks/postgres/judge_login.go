package postgres

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// carbonioDatabases lists the databases that Carbonio creates. Each must be owned by the user of the same name.
var carbonioDatabases = []string{
	"abq", "activesync", "auth", "carbonio-docs-connector-db", "carbonio-files-db",
	"carbonio_adm", "core", "ha", "powerstore",
}

// judgeLogins returns the findings that are based on the PostgreSQL logins from one probing node.
// All nodes hold the same databases, so those are judged only once, preferably on a node that accepts writes.
func (c clusterState) judgeLogins(vantage string, observations checks.Observations) []checks.Finding {
	var findings, unknownDatabases []checks.Finding
	var sessions []loginResult

	for result := range loginProbe.Results(observations) {
		if result.Vantage != vantage {
			continue
		}

		data, _ := result.Data()
		if data.Version <= 0 {
			login := c.judgeFailedLogin(result, data)
			findings = append(findings, login)
			for _, check := range []*checks.Check{replicationSlotsCheck, collationCheck, writesCheck, archiveCheck, locksCheck} {
				findings = append(findings, findingAfterFailedLogin(check, result, login))
			}
			for _, check := range []*checks.Check{databaseOwnersCheck, wraparoundCheck} {
				unknownDatabases = append(unknownDatabases, findingAfterFailedLogin(check, result, login))
			}
			continue
		}

		sessions = append(sessions, result)
		connections := judgeConnections(c.scope, result, data)
		if !remote.HasTypedServers(c.scope) {
			connections = judgeConnectionLimits(connections, result, data)
		}
		findings = append(findings,
			c.markOutageIfNeeded(withLockWaits(connections, data)),
			c.judgeReplicationSlots(result, data),
			judgeCollation(result, data),
		)
		findings = append(findings, c.judgeWork(result, data)...)
	}

	if len(sessions) == 0 {
		return append(findings, unknownDatabases...)
	}

	isPrimary := func(result loginResult) bool {
		data, _ := result.Data()
		return !data.InRecovery
	}
	result := sessions[max(0, slices.IndexFunc(sessions, isPrimary))]
	data, _ := result.Data()
	findings = append(findings, c.judgeDatabaseOwners(result, data)...)
	return append(findings, judgeWraparound(c.scope, result, data))
}

// judgeFailedLogin returns the finding of the check postgres.connections for a node on which the login did not succeed.
func (c clusterState) judgeFailedLogin(result loginResult, data sqlSessionData) checks.Finding {
	if skip, ok := c.skipRemoteLogin(result, data); ok {
		return skip
	}

	node := result.Target.Node
	notAcceptingYet := data.Contact.State == peer.Refused || data.Refusal.Code == sqlStateCannotConnectNow
	if notAcceptingYet && c.isReplicaStarting(node) {
		return connectionsCheck.Skip(result, node, "PostgreSQL on %s is not running yet", node)
	}

	// The check postgres.server warns about a local server that is starting.
	if data.Refusal.Code == sqlStateCannotConnectNow && result.Vantage == node && !isPatroniCluster(c.scope) {
		return connectionsCheck.Skip(result, node, "PostgreSQL on %s is not running yet", node)
	}

	finding := c.markOutageIfNeeded(c.explainFailedLogin(result, data))
	if finding.Status == checks.Unknown && c.hasMemberWith(func(m clusterMember) bool { return m.Node() == node && m.isPostgresHanging() }) {
		return finding.CausedBy(leaderCheck.Ref(clusterTarget), replicasCheck.Ref(node))
	}
	return finding
}

// markOutageIfNeeded marks a failure on a node as an outage if that node is the leader, or the only database node.
func (c clusterState) markOutageIfNeeded(finding checks.Finding) checks.Finding {
	leader, hasLeader := c.soleLeader()
	if c.isOnlyServer() || hasLeader && leader.Node() == finding.Target {
		return finding.AsOutage()
	}
	return finding
}

// isOnlyServer reports whether the platform is known to have only one database node.
func (c clusterState) isOnlyServer() bool {
	return knowsAllDatabaseNodes(c.scope) && !isPatroniCluster(c.scope)
}

// findingAfterFailedLogin returns the finding for a check that needs a PostgreSQL session, after the login failed. The
// finding is normally unknown. If the login was skipped or deliberately not sent, the finding is a skip, so that the
// report does not repeat the reason for every such check.
func findingAfterFailedLogin(check *checks.Check, result loginResult, login checks.Finding) checks.Finding {
	node := result.Target.Node

	finding := check.Unknown(result, node, "%s", login.Message)
	finding.Reason = login.Reason
	if login.Reason.String() == "" {
		// A report counts the checks that have only the same reason to give, instead of repeating it.
		finding.Reason = login.Message
	}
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
			CausedBy(memberListAgreementCheck.Ref(node), address.Port(node, postgresPort))
	case data.SocketError != "":
		return connectionsCheck.Skip(result, node,
			"logins.postgres is not configured, and the user postgres cannot log in through the socket: %s", data.SocketError)
	case data.Contact.State != "" && remote.IsRun(c.scope) && !isPatroniCluster(c.scope):
		return connectionsCheck.Unknown(result, node, "from this machine, PostgreSQL on %s %s", node, data.Contact).
			WithRemedy(checks.Fixf("Run the check on %s, because a single server may accept only local connections.", node))
	case data.Contact.State != "":
		return connectionsCheck.Unknown(result, node, "PostgreSQL on %s %s", node, data.Contact).
			CausedBy(memberListAgreementCheck.Ref(node), replicasCheck.Ref(node), address.Port(node, postgresPort))
	case data.UnverifiedReason != "":
		remedy := checks.Fixf(
			"Install a TLS certificate for PostgreSQL. Alternatively, if you trust the network, add %s to the setting "+
				"logins.postgres_unverified.", remote.HostOf(node))
		if remote.HasTypedServers(c.scope) {
			remedy = remedy.Then(checks.Fixf("If the server has a certificate from a private CA, give that CA with --ca-file."))
		}
		// Observations of 0.8.0 and earlier have the placeholder.
		return connectionsCheck.Unknown(result, node,
			"the login was not sent to %s because the server's identity could not be verified: %s",
			node, strings.TrimPrefix(data.UnverifiedReason, placeholderAddress)).
			WithRemedy(remedy)
	case refusal.Code == sqlStateTooManyConnections:
		finding := connectionsCheck.Fail(result, node,
			"PostgreSQL on %s is refusing logins because it has too many connections", node).
			Got("%s", refusal.Message).
			Want("free connections").
			WithRemedy(noFreeConnectionRemedy(node))
		return headline.Mark(finding, "PostgreSQL is out of connections", "PostgreSQL has connections again")
	case refusal.Code == sqlStateCannotConnectNow:
		warning := connectionsCheck.Warn(result, node, "PostgreSQL on %s is temporarily not accepting logins", node).
			Got("%s", refusal.Message).
			Want("a server that accepts logins").
			WithRemedy(showLog)
		warning = headline.Mark(warning, "PostgreSQL refuses logins for now", "PostgreSQL accepts logins again")
		return addTransitionCauses(warning, node)
	case refusal.namesHBA():
		// The file may keep out only this login, and rightly so. postgres.haproxy tests Carbonio's own roles.
		client := "this node"
		if remote.IsRun(c.scope) {
			client = remote.VantageName
		}
		remedy := checks.Fixf("The password was not tested. On %s, admit this user from %s in pg_hba.conf, or run "+
			"carbonio-check on that node.", node, client).
			InspectOn(node, "%s", psql("-c 'SHOW hba_file' -c 'TABLE pg_hba_file_rules'"))
		finding := connectionsCheck.Unknown(result, node, "pg_hba.conf on %s does not allow the user in logins.postgres", node)
		if remote.HasTypedServers(c.scope) {
			finding.Message = checks.Textf("pg_hba.conf on %s does not allow the user %s", node, result.Target.Ask.User)
		}
		return finding.
			Got("%s", refusal.Message).
			WithRemedy(remedy).
			CausedBy(haproxyCheck.Ref(failoverPathTarget(result.Vantage, node)))
	case refusal.isAuthFailure() && remote.HasTypedServers(c.scope):
		return connectionsCheck.Unknown(result, node, "PostgreSQL on %s rejected the credentials of %s", node, result.Target.Ask.User).
			Got("%s", refusal.Message).
			WithRemedy(checks.Fixf("Check the PostgreSQL role of --user, and the password in the file of --password-file."))
	case refusal.isAuthFailure():
		return connectionsCheck.Unknown(result, node,
			"PostgreSQL on %s rejected the credentials in logins.postgres", node).
			Got("%s", refusal.Message)
	}
	finding := connectionsCheck.Fail(result, node, "PostgreSQL on %s is refusing logins", node).
		Got("%s: %s", refusal.Code, refusal.Message).
		Want("a server that accepts logins").
		WithRemedy(showLog).
		CausedBy(dataDiskRef(node))
	return headline.Mark(finding, "PostgreSQL refuses logins", "PostgreSQL accepts logins again")
}

// judgeConnections checks that a server has connections to spare.
func judgeConnections(scope checks.Scope, result loginResult, data sqlSessionData) checks.Finding {
	node := result.Target.Node
	// Older versions of carbonio-check did not record the connections.
	if data.MaxConnections == 0 {
		return connectionsCheck.Unknown(result, node, "the PostgreSQL connection count on %s was not collected", node)
	}

	usage := checks.Textf("%d of %d connections", data.Connections, data.MaxConnections)

	// The probe's own session is counted too. It may have got one of the connections that are reserved for superusers.
	if data.ReservedConnections > 0 && data.Connections > data.MaxConnections-data.ReservedConnections {
		finding := connectionsCheck.Fail(result, node,
			"PostgreSQL on %s is refusing logins because it has too many connections", node).
			Got("%s; the last %d are reserved for privileged users", usage, data.ReservedConnections).
			Want("free connections").
			WithRemedy(connectionsCheck.Remedy.OnNode(node))
		return headline.Mark(finding, "PostgreSQL is out of connections", "PostgreSQL has connections again")
	}

	maxPercent := connectionUsageSetting.Value(scope)
	if data.Connections*100 > data.MaxConnections*maxPercent {
		return connectionsCheck.Warn(result, node, "PostgreSQL on %s is using %s (over %d%%)", node, usage, maxPercent).
			Got("%s", usage).
			Want("at most %d%%", maxPercent).
			WithRemedy(connectionsCheck.Remedy.OnNode(node))
	}
	return connectionsCheck.Pass(result, node, "PostgreSQL on %s is accepting logins and using %s", node, usage)
}

// judgeReplicationSlots returns one finding for a server's replication slots, based on the worst of them.
// An inactive slot alone is no problem, because its replica may be restarting.
func (c clusterState) judgeReplicationSlots(result loginResult, data sqlSessionData) checks.Finding {
	node := result.Target.Node
	// Older versions of carbonio-check recorded neither the connections nor the slots.
	if data.MaxConnections == 0 {
		return replicationSlotsCheck.Unknown(result, node, "the replication slots on %s were not collected", node)
	}

	maxRetainedBytes := int64(slotRetainedWALSetting.Value(c.scope)) << 20
	var lost, abandoned []string
	var retainedBytes int64
	for _, slot := range data.Slots {
		switch {
		case data.InRecovery && !slot.Active && slot.WALStatus != "lost" && c.isSlotOfMember(slot.Name):
			// Patroni 4 keeps a copy of each member's slot on the replicas, and advances it every few seconds. The
			// original is judged on the leader.
		case slot.WALStatus == "lost" || slot.WALStatus == "unreserved":
			lost = append(lost, slot.Name)
		case !slot.Active && slot.RetainedBytes > maxRetainedBytes:
			abandoned = append(abandoned, slot.Name)
			retainedBytes = max(retainedBytes, slot.RetainedBytes)
		}
	}
	evidence := describeSlots(data.Slots)

	switch {
	case len(lost) > 0:
		remedy := checks.Fixf("Find the replica or backup server that uses the slot. If the slot is lost, that server needs a "+
			"new copy of the leader's data. Keep its old copy until the new one is complete.").
			InspectOn(node, "%s", psql("-c 'SELECT slot_name, active, wal_status FROM pg_replication_slots'"))
		return replicationSlotsCheck.Fail(result, node,
			"PostgreSQL on %s has removed, or is about to remove, WAL that a replica needs for the %s %s",
			node, english.ByCount(len(lost), "slot", "slots"), listNames(lost)).
			Got("%s", evidence).
			Want(`the WAL status "reserved"`).
			WithRemedy(remedy)
	case len(abandoned) > 0:
		warning := replicationSlotsCheck.Warn(result, node,
			"%s is retaining over %s of WAL for the unused replication %s %s",
			node, amount.BinarySize(maxRetainedBytes), english.ByCount(len(abandoned), "slot", "slots"), listNames(abandoned)).
			Got("%s", evidence).
			Want("at most %s", amount.BinarySize(maxRetainedBytes)).
			WithRemedy(replicationSlotsCheck.Remedy.OnNode(node).Then(c.dropSlotsRemedy(node, abandoned)))
		warning.Marks.Add(mark.HeadsItsEffects)
		warning.Marks.SetOccupiedBytes(uint64(max(retainedBytes, 0)))
		return fault.RetainsWAL.On(node).Mark(warning)
	}
	return replicationSlotsCheck.Pass(result, node,
		"no unused replication slot on %s is retaining too much WAL (%s checked)",
		node, checks.CountOf(len(data.Slots), "slot")).
		Got("%s", evidence)
}

// isSlotOfMember reports whether Patroni manages the slot for one of its members. It derives the name of such a slot
// from the member's name (slot_name_from_member_name in patroni/dcs/__init__.py).
func (c clusterState) isSlotOfMember(slotName string) bool {
	toUnderscores := strings.NewReplacer(".", "_", "-", "_")
	return c.hasMemberWith(func(member clusterMember) bool {
		name := toUnderscores.Replace(strings.ToLower(member.patroniName))
		return name[:min(len(name), maxIdentifierBytes)] == slotName
	})
}

// describeSlots returns one line of evidence for each replication slot.
func describeSlots(slots []replicationSlot) checks.TextLines {
	if len(slots) == 0 {
		return checks.TextLines{checks.Textf("no slots")}
	}

	return xslices.Map(slots, func(slot replicationSlot) checks.Text {
		usage := "inactive"
		if slot.Active {
			usage = "active"
		}

		line := checks.Textf("the slot %s is %s and retains %s", slot.Name, usage, amount.BinarySize(slot.RetainedBytes))
		if slot.WALStatus != "" {
			return checks.Textf("%s, with the WAL status %q", line, slot.WALStatus)
		}
		return line
	})
}

// judgeDatabaseOwners returns a failure for each Carbonio database with the wrong owner, and one finding for those that
// are missing. If there are neither, it returns one pass.
func (c clusterState) judgeDatabaseOwners(basis loginResult, data sqlSessionData) []checks.Finding {
	if remote.HasTypedServers(c.scope) {
		return []checks.Finding{skipConvention(databaseOwnersCheck)}
	}

	databases := xslices.Filter(data.Databases, func(d databaseOwnership) bool {
		return slices.Contains(carbonioDatabases, d.Name)
	})

	findings := reportWrongOwners(basis, xslices.Filter(databases, func(d databaseOwnership) bool { return d.Owner != d.Name }))
	if finding, areMissing := c.judgeMissingDatabases(basis, data); areMissing {
		findings = append(findings, finding)
	}

	if len(findings) == 0 {
		return []checks.Finding{databaseOwnersCheck.Pass(basis, clusterTarget,
			"every Carbonio database is owned by the user of the same name (%s checked)", checks.CountOf(len(databases), "database"))}
	}
	return findings
}

func reportWrongOwners(basis loginResult, misowned []databaseOwnership) []checks.Finding {
	return xslices.Map(misowned, func(database databaseOwnership) checks.Finding {
		remedy := checks.Fixf("On the database node that accepts writes, change the database's owner to the user of the same name.").
			Run("%s", psql(`-c 'ALTER DATABASE "%s" OWNER TO "%[1]s"'`, database.Name))
		finding := databaseOwnersCheck.Fail(basis, database.Name,
			"the database %s is owned by %s instead of the user %[1]s", database.Name, database.Owner).
			Got("%s", database.Owner).
			Want("%s", database.Name).
			WithRemedy(remedy)
		return headline.Mark(finding, "a database has the wrong owner", "the database's owner is right now")
	})
}
