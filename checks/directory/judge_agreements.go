package directory

import (
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// judgeAgreements checks that a master replicates from every other master, and a replica from at least one.
func (d directoryState) judgeAgreements(server *serverState) checks.Finding {
	if d.isOnlyMaster(server) {
		return d.skipAsOnlyServerOfKind(syncAgreementsCheck, server,
			"master, so it does not replicate from another server")
	}
	if server.Config == nil {
		return d.unknownForServer(syncAgreementsCheck, server, server.ConfigError)
	}

	evidence := checks.TextLines(xslices.Map(server.Config.Agreements, func(agreement syncAgreement) checks.Text {
		return checks.Textf("an agreement to replicate from %s (rid %s)", agreement.Provider, agreement.RID)
	}))
	return d.compareAgreementsWithMasters(server).Got("%s", evidence)
}

// compareAgreementsWithMasters returns a finding on whether a server replicates from the expected masters.
// The caller adds the evidence.
func (d directoryState) compareAgreementsWithMasters(server *serverState) checks.Finding {
	node := server.Name
	config := server.Config

	masters := d.otherMasters(server)
	providers := xslices.Filter(masters, func(master *serverState) bool { return d.hasAgreementWith(server, master) })
	missing := xslices.Filter(masters, func(master *serverState) bool { return !d.hasAgreementWith(server, master) })
	unexpected := xslices.Filter(config.Agreements, func(agreement syncAgreement) bool {
		return !slices.Contains(masters, d.serverAtURL(agreement.Provider))
	})
	duplicateRID := config.findDuplicateRID()

	// Typed servers may form a chain or a ring, and may have providers that were not typed.
	if server.isTyped() {
		missing = xslices.Filter(d.knownMasters(), func(master *serverState) bool { return !d.mayReceiveChanges(server, master) })
		unexpected = nil
	}

	// If not all servers are known, an unexpected agreement may point to a valid master that was not probed.
	mayHaveUnknownMaster := len(unexpected) > 0 && !d.knowsAllServers

	switch {
	case server.Replica && len(providers) == 0 && mayHaveUnknownMaster:
		return unknownServerList(d.scope, syncAgreementsCheck, d, node)
	case server.Replica && len(providers) == 0 && !server.isTyped():
		return syncAgreementsCheck.Fail(d, node, "LDAP on %s does not replicate from any master", node).
			Want("a replication agreement with a master").
			WithRemedy(d.startReplicationRemedy(server, masters))
	case server.isMaster() && len(missing) > 0:
		return syncAgreementsCheck.Fail(d, node, "LDAP on %s does not replicate from %s", node, formatNodes(missing)).
			Want("a replication agreement with every other master").
			WithRemedy(d.startReplicationRemedy(server, missing).Then(deleteAgreementsAdvice(unexpected)))
	case duplicateRID != "":
		remedy := checks.Fixf("Give one of the two replication agreements an unused replica ID (rid).").
			RunOn(node, "%s", changeAgreementCommand("-u", duplicateRID, shell.Commandf("-r %d", config.unusedRIDs(1)[0])))
		finding := syncAgreementsCheck.Fail(d, node, "%s has two LDAP replication agreements with the same replica ID (rid %s)", node, duplicateRID).
			Want("a unique rid for each agreement").
			WithRemedy(remedy)
		return headline.Mark(finding, "two LDAP links share one ID", "LDAP's link IDs are unique now")
	case server.isMaster() && !config.MultiMaster:
		remedy := modifyConfigRemedy(checks.Fixf(
			"Allow %s to accept changes."+rootPasswordHint, node),
			node, replaceAttributeLDIF(mainDatabaseDN, "olcMirrorMode", "TRUE"))
		finding := syncAgreementsCheck.Fail(d, node,
			"LDAP on %s is rejecting changes because olcMirrorMode is not set", node).
			Want("olcMirrorMode: TRUE").
			WithRemedy(remedy)
		return headline.Mark(finding, "LDAP rejects all changes", "LDAP accepts changes again")
	case server.isTyped():
		return syncAgreementsCheck.Pass(d, node, "LDAP on %s is set to replicate from %s", node, english.List(server.otherProviders()))
	case mayHaveUnknownMaster:
		return unknownServerList(d.scope, syncAgreementsCheck, d, node)
	case len(unexpected) > 0:
		return d.reportUnexpectedAgreements(server, unexpected)
	}
	return syncAgreementsCheck.Pass(d, node, "LDAP on %s replicates from %s", node, formatNodes(providers))
}

// reportUnexpectedAgreements returns a warning that the server is configured to replicate from servers that are not
// other masters of the platform. If a replication connection to a server outside the platform is down, the finding is a
// failure instead. The report then shows this failure as the cause of the broken connection.
func (d directoryState) reportUnexpectedAgreements(server *serverState, unexpected []syncAgreement) checks.Finding {
	providers := xslices.Map(unexpected, func(agreement syncAgreement) string { return agreement.Provider })
	remedy := checks.Fixf("List the replication agreements on %s.", server.Name).
		InspectOn(server.Name, "%s", fix.AsZextras("%s -q", zmldapmmrtoolPath)).
		Then(deleteAgreementsAdvice(unexpected))

	verdict := syncAgreementsCheck.Warn
	isBrokenExternalLink := func(link replicationLink) bool { return !link.Connected && d.serverAtURL(link.Provider) == nil }
	if slices.ContainsFunc(server.Last.Links, isBrokenExternalLink) {
		verdict = syncAgreementsCheck.Fail
	}

	finding := verdict(d, server.Name, "LDAP on %s replicates from %s, which %s not among the other masters",
		server.Name, english.List(providers), english.ByCount(len(providers), "is", "are")).
		WithRemedy(remedy)
	return headline.Mark(finding, "LDAP copies from a non-master", "LDAP now copies only from masters")
}

// deleteAgreementsAdvice returns how to delete agreements. It is only advice, because a provider may be a master that the
// inventory lacks.
func deleteAgreementsAdvice(agreements []syncAgreement) checks.Remedy {
	var remedy checks.Remedy
	for _, agreement := range agreements {
		advice := checks.Fixf(
			"Unless %s is one of the other masters, delete its replication agreement. This stops replication from that server:\n%s",
			agreement.Provider, changeAgreementCommand("-d", agreement.RID, shell.Command{}))
		remedy = remedy.Then(advice.Or(nil))
	}
	return remedy
}

// findDuplicateRID returns a replication ID (rid) that two agreements share, or "" if there is none.
func (c replicationConfig) findDuplicateRID() string {
	isUsed := map[string]bool{}
	for _, agreement := range c.Agreements {
		if isUsed[agreement.RID] {
			return agreement.RID
		}
		isUsed[agreement.RID] = true
	}
	return ""
}

// unusedRIDs returns the requested number of replication IDs that no agreement uses.
// Like Carbonio's tool zmldapenable-mmr, it starts at 100.
func (c replicationConfig) unusedRIDs(count int) []int {
	var rids []int
	for rid := 100; len(rids) < count; rid++ {
		if !slices.ContainsFunc(c.Agreements, func(a syncAgreement) bool { return a.RID == strconv.Itoa(rid) }) {
			rids = append(rids, rid)
		}
	}
	return rids
}

// startReplicationRemedy returns the commands that make a server replicate from the masters. Replication can delete the
// entries that only this server has, so they export both sides first. The remedy is only advice if one of the masters
// may hold another directory.
func (d directoryState) startReplicationRemedy(server *serverState, masters []*serverState) checks.Remedy {
	node := server.Name
	if !xslices.All(masters, func(master *serverState) bool { return d.canReplicateSafely(server, master) }) {
		return exportEntriesRemedy(append([]*serverState{server}, masters...)).Then(
			checks.Fixf("If cn=zimbra has the same entryUUID in all exports, set up the replication as Carbonio's manual "+
				"describes. Otherwise replication would overwrite entries, so follow %s.", repairProcedure))
	}

	exportMasters := exportEntriesRemedy(masters)
	if server.Replica {
		// zmldapenablereplica refuses to run as any user but root.
		return exportMasters.Then(checks.Fixf("Export the entries of %s, and make it a replica of the master that its local configuration names.", node).
			RunOn(node, "%s &&\n/opt/zextras/libexec/zmldapenablereplica", exportEntriesCommand))
	}
	return exportMasters.Then(checks.Fixf("Export the entries of %s, and add a replication agreement with %s.", node, cluster.NodeNames(masters)).
		RunOn(node, "%s &&\n%s", exportEntriesCommand, safecmd.Chain(server.Config.addAgreementCommands(masters, shell.Command{})...)))
}

// addAgreementCommands returns the commands that add an agreement with each of the masters. Only the first gets
// idOption, because zmldapenable-mmr refuses to set a server ID twice.
func (c replicationConfig) addAgreementCommands(masters []*serverState, idOption shell.Command) []shell.Command {
	var commands []shell.Command
	for i, rid := range c.unusedRIDs(len(masters)) {
		options := shell.Join(" ", idOption, shell.Commandf("-r %d -m ldap://%s:389/", rid, masters[i].Name))
		commands = append(commands, fix.AsZextras("/opt/zextras/libexec/zmldapenable-mmr %s", options))
		idOption = shell.Command{}
	}
	return commands
}

// changeAgreementCommand returns the zmldapmmrtool command that applies an operation, such as "-d", to the agreement
// with the given rid. The rid comes from a server, so the command is refused unless it is a number.
func changeAgreementCommand(operation shell.Format, rid string, options shell.Command) shell.Command {
	if _, err := strconv.ParseUint(rid, 10, 16); err != nil {
		return shell.Refused
	}

	command := shell.Commandf("%s %s -o %s", zmldapmmrtoolPath, shell.Commandf(operation), rid)
	return fix.AsZextras("%s", shell.Join(" ", command, options))
}
