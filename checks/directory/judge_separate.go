package directory

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
)

// reportSeparation returns the failure for a server that does not hold the same directory as the others.
func (d directoryState) reportSeparation(s separation) checks.Finding {
	node, source := s.server.Name, s.source().Name

	var finding checks.Finding
	switch {
	case s.isUnused():
		finding = csnCheck.Fail(d, node,
			"%s holds a separate directory without user accounts; the accounts are on %s", node, formatNodes(s.others))
	case s.hasOtherDirectoryID() && s.server.hasUserAccounts() && s.source().hasUserAccounts():
		finding = csnCheck.Fail(d, node, "%s and %s hold separate directories, and both have user accounts", node, source)
	case s.hasOtherDirectoryID():
		finding = csnCheck.Fail(d, node, "%s and %s hold separate directories", node, source)
	case !s.source().hasKnownRole():
		finding = csnCheck.Fail(d, node, "%s has none of the changes from %s, so it cannot replace that server", node, source)
	default:
		finding = csnCheck.Fail(d, node, "%s has none of the changes from %s, so it cannot replace that master", node, source)
	}

	return finding.
		Got("%s", checks.TextLines{s.server.describeDirectory(), s.source().describeDirectory()}).
		Want("copies of one directory").
		WithRemedy(d.separationRemedy(s)).
		CausedBy(outOfSpaceCauses(node)...)
}

// describeDirectory returns what is known about the server's data, such as "svc1: 217 entries, 95 user accounts".
func (s *serverState) describeDirectory() checks.Text {
	var facts []checks.Text
	if s.Last.Entries != nil {
		facts = append(facts, checks.Textf("%s", formatEntryCount(int(s.approximateEntryCount()))))
	}

	switch {
	case s.Accounts == nil:
	case s.Accounts.IsCut:
		facts = append(facts, checks.Textf("user accounts: at least %d", s.Accounts.Users))
	default:
		facts = append(facts, checks.Textf("user accounts: %d", s.Accounts.Users))
	}

	switch {
	case s.directoryID() != "":
		facts = append(facts, checks.Textf("the entryUUID %s for %s", s.directoryID(), s.topDN()))
	case len(s.Last.CSNs) > 0:
		facts = append(facts, checks.Textf("the contextCSN %s", checks.Amount(strings.Join(s.Last.CSNs, " "))))
	default:
		facts = append(facts, checks.Textf("no contextCSN"))
	}
	return checks.Textf("%s has %s", s.Name, checks.JoinTexts(facts, " and "))
}

// replicationChecks lists the checks that a separation upsets, and whose own fixes assume a single directory.
var replicationChecks = []*checks.Check{
	serverIDCheck, syncAgreementsCheck, csnCheck, entryCountCheck, contentsCheck, replicationLinksCheck,
	replicationToolsCheck, canaryCheck,
}

// attributeToSeparations makes a separation the cause of the probing node's other problems with replication. They also
// get its remedy, because they are shown if directory.csn is skipped or waived.
func (d directoryState) attributeToSeparations(findings []checks.Finding) {
	if len(d.separations) == 0 {
		return
	}

	for i, finding := range findings {
		cause, isOnSeparateServer := d.separationOf(finding.Target)
		if !isOnSeparateServer {
			cause = d.separations[0]
		}

		isUpset := slices.Contains(replicationChecks, finding.Check)
		isProblem := finding.Status == checks.Fail || finding.Status == checks.Warn
		isCause := isOnSeparateServer && finding.Check == csnCheck
		if finding.Vantage != d.Vantage || !isUpset || !isProblem || isCause {
			continue
		}

		finding.MayBeConsequence = true
		finding.Remedy = nil
		findings[i] = finding.CausedBy(csnCheck.Ref(cause.server.Name)).WithRemedy(d.separationRemedy(cause))
	}
}

// separationRemedy returns commands that change a server only if its own data is proven to be worthless. They never
// change the server that has the data.
func (d directoryState) separationRemedy(s separation) checks.Remedy {
	server, source := s.server, s.source()
	joinCommands, canJoin := d.joinCommands(s)
	exportBoth := exportEntriesRemedy([]*serverState{source, server})
	checkAgain := checks.Fixf("Run the checks again when the copy is complete, which can take a few minutes.")

	switch {
	case canJoin && server.isEmpty() && len(joinCommands) > 0:
		join := checks.Fixf("Let %s, which is empty, copy the directory from %s.", server.Name, source.Name).
			RunOn(server.Name, "%s", safecmd.Chain(joinCommands...))
		return exportBoth.Then(join, checkAgain)

	case canJoin && s.isUnused():
		commands := slices.Concat(d.emptyServerCommands(server), joinCommands)
		replace := checks.Fixf("Empty %s, so that it copies the directory from %s. Change nothing on %[2]s. The commands "+
			"export the unused directory, and keep its database files.",
			server.Name, source.Name).
			RunOn(server.Name, "%s", safecmd.Chain(commands...))
		return exportEntriesRemedy([]*serverState{source}).Then(replace, checkAgain)

	case s.isUnused():
		return exportBoth.Then(
			checks.Fixf("Keep the data of %s, and replace that of %s. Follow %s.", source.Name, server.Name, repairProcedure))
	}

	both := xslices.Filter(d.Members, func(m *serverState) bool { return m.Name == server.Name || m.Name == source.Name })
	return exportEntriesRemedy(both).Then(chooseServerAdvice)
}

// emptyServerCommands returns the commands that put a server's databases aside and start it without entries.
//
// They stop early unless the export shows the directory and the number of accounts that the probe saw. So they change
// nothing on another node, after an account was created, or when they are pasted a second time.
func (d directoryState) emptyServerCommands(server *serverState) []shell.Command {
	export := fix.AsZextras(`%s &&
  grep -Fx "entryUUID: %s" $dir/ldap.bak &&
  test $(grep -icx "objectClass: zimbraAccount" $dir/ldap.bak) = %d`,
		exportEntriesScript, server.directoryID(), server.Accounts.All)

	return []shell.Command{
		safecmd.Require(export, "the export has failed, or LDAP has changed since the check").
			ByHand(safecmd.StopIf("its LDAP has changed since the check"), exportEntriesCommand),
		safecmd.Require(shell.Commandf("test -f %s", mainDatabaseFile), "the database is not in its usual place").
			ByHand(shell.Commandf("ls -l %s", mainDatabaseFile)),
		d.startEmptyCommand(server),
	}
}

// joinCommands returns the commands with which an empty server copies the other directory, which are none if it already
// has its agreements. It returns false if that needs a decision or a change on another server.
func (d directoryState) joinCommands(s separation) ([]shell.Command, bool) {
	server := s.server
	providers := xslices.Filter(s.others, (*serverState).isMaster)
	if server.Config == nil || len(providers) == 0 || !d.knowsAllServers {
		return nil, false
	}

	agreementsWith := func(provider *serverState) []syncAgreement {
		return xslices.Filter(server.Config.Agreements, func(agreement syncAgreement) bool {
			return provider.isAtURL(agreement.Provider)
		})
	}
	missing := xslices.Filter(providers, func(provider *serverState) bool { return len(agreementsWith(provider)) == 0 })
	if len(server.Config.Agreements) != len(providers)-len(missing) {
		return nil, false // An agreement leads to some other server, whose entries would be copied too.
	}
	if server.Replica {
		return nil, len(server.Config.Agreements) > 0
	}

	idOption, hasUsableID := d.serverIDOption(server)
	isMultiMaster := func(provider *serverState) bool { return provider.hasValidServerID() && provider.Config.MultiMaster }
	if !hasUsableID || !xslices.All(providers, isMultiMaster) || len(missing) == 0 && !server.hasValidServerID() {
		return nil, false
	}
	return server.Config.addAgreementCommands(missing, idOption), true
}

// serverIDOption returns the option of zmldapenable-mmr that gives the master an ID, which is empty if it has one.
// It returns false if the master's ID is invalid, or may be that of another master.
func (d directoryState) serverIDOption(master *serverState) (shell.Command, bool) {
	for _, other := range d.masters() {
		other = d.stateWithReadableConfig(other)
		hasSameID := master.hasValidServerID() && slices.Contains(other.serverIDs(), master.serverIDs()[0])
		if other.Name != master.Name && (other.Config == nil || hasSameID) {
			return shell.Command{}, false
		}
	}

	if len(master.Config.ServerIDs) > 0 {
		return shell.Command{}, master.hasValidServerID()
	}
	return shell.Commandf("-s %d", d.unusedServerID(master)), true
}
