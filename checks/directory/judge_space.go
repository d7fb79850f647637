package directory

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/x/xslices"
)

// maxPagesPerChange is the most database pages that one change may need.
const maxPagesPerChange = 16

// isMainDatabase reports whether this is the database that holds Carbonio's entries. The other one is the access log.
func (u databaseUsage) isMainDatabase() bool { return u.Suffix == "" }

// isAccessLog reports whether one of the server's databases is Carbonio's access log.
func (s *serverState) isAccessLog(database databaseUsage) bool {
	return s.Suffix == "" && !database.isMainDatabase()
}

func (u databaseUsage) displayName() string {
	if u.isMainDatabase() {
		return "the main LDAP database"
	}
	return "the LDAP database " + u.Suffix
}

// availablePages returns the pages that slapd can still use. slapd cannot yet reuse the pages that its last few changes
// freed, so those do not count.
func (u databaseUsage) availablePages() int64 {
	neverUsed := max(u.Max-u.Used, 0)
	reusable := max(u.Free-4*maxPagesPerChange, 0)
	return min(neverUsed+reusable, u.Max)
}

// usedPercent returns the percentage of the database's maximum size that is not available.
func (u databaseUsage) usedPercent() float64 {
	if u.Max <= 0 {
		return 0
	}
	return 100 * (1 - float64(u.availablePages())/float64(u.Max))
}

// isFullerThan reports whether this database has a smaller share of its space left than the other database.
func (u databaseUsage) isFullerThan(other databaseUsage) bool {
	return u.availablePages()*other.Max < other.availablePages()*u.Max
}

// isDatabaseFull reports whether the database has no room for another change, or has reached the configured usage at
// which the space check fails.
func (d directoryState) isDatabaseFull(database databaseUsage) bool {
	if database.Max <= 0 {
		return false
	}
	return database.availablePages() < maxPagesPerChange || database.usedPercent() >= databaseUsageFailSetting.Value(d.scope)
}

// judgeDatabaseSpace checks that the fullest of a server's databases still has room.
func (d directoryState) judgeDatabaseSpace(server *serverState) checks.Finding {
	if !server.hasMonitorData() {
		return d.unknownForServer(databaseSpaceCheck, server, server.LoginError, server.Last.MonitorError)
	}
	if len(server.Last.Databases) == 0 {
		return d.unknownForServer(databaseSpaceCheck, server,
			newProbeError("cn=monitor does not report any database size"))
	}

	var evidence checks.TextLines
	fullest := server.Last.Databases[0]
	for _, database := range server.Last.Databases {
		evidence = append(evidence,
			checks.Textf("%s uses %.0f%% of its %d pages", database.displayName(), database.usedPercent(), database.Max))
		if database.isFullerThan(fullest) {
			fullest = database
		}
	}

	node := server.Name
	warnPercent := databaseUsageWarnSetting.Value(d.scope)
	var finding checks.Finding
	switch {
	case d.isDatabaseFull(fullest) && server.isAccessLog(fullest):
		finding = databaseSpaceCheck.Fail(d, node,
			"%s on %s is full, so changes made there are not reaching the other servers", fullest.displayName(), node)
		finding = headline.Mark(finding, "an LDAP database is full", "LDAP has free space again")
	case d.isDatabaseFull(fullest):
		finding = databaseSpaceCheck.Fail(d, node,
			"%s on %s is full, so it cannot store any changes", fullest.displayName(), node)
		finding = headline.Mark(finding, "an LDAP database is full", "LDAP has free space again")
	case fullest.usedPercent() >= warnPercent:
		finding = databaseSpaceCheck.Warn(d, node,
			"%s on %s is %.0f%% full", fullest.displayName(), node, fullest.usedPercent())
	default:
		return databaseSpaceCheck.Pass(d, node, "the fullest LDAP database on %s is %.0f%% full", node, fullest.usedPercent()).Got("%s", evidence)
	}

	return finding.
		Got("%s", evidence).
		Want("less than %g%%", warnPercent).
		WithRemedy(d.databaseSpaceRemedy(server, fullest))
}

// hasFullAccessLog reports whether the server cannot pass on the changes that it accepts.
func (d directoryState) hasFullAccessLog(server *serverState) bool {
	known := d.stateWithReadableConfig(server)
	return known.Last != nil && slices.ContainsFunc(known.Last.Databases, func(database databaseUsage) bool {
		return known.isAccessLog(database) && d.isDatabaseFull(database)
	})
}

// databaseSpaceRemedy returns the steps that enlarge a database. If a full access log has already kept changes from
// another server, they go on to copy the entries.
func (d directoryState) databaseSpaceRemedy(server *serverState, database databaseUsage) checks.Remedy {
	node := server.Name
	showDisk := checks.Fixf("Check that the disk has enough space for a larger database.").InspectOn(node, "df -h /opt/zextras/data/ldap")
	double := doubleDatabaseSizeCommand(database)

	lacksChanges := func(other *serverState) bool {
		return other.hasReadableCSNs() && slices.ContainsFunc(d.findGaps(other, d.parseCSNs(server.First.CSNs)), csnGap.isStuck)
	}
	if d.hasFullAccessLog(server) && (slices.ContainsFunc(d.Members, lacksChanges) || len(d.differingMasters()) > 0) {
		others := xslices.Filter(d.respondingServers(), func(other *serverState) bool { return other != server })
		enlarge := checks.Fixf("Export this server too, and double the database's maximum size."+rootPasswordHint).
			RunOn(node, "%s &&\n%s", exportEntriesCommand, double)
		return exportEntriesRemedy(others).
			Then(showDisk, enlarge, d.copyUnloggedChangesRemedy(node, shell.Sentencef("that has succeeded")))
	}

	enlarge := checks.Fixf("Double the database's maximum size."+rootPasswordHint).RunOn(node, "%s", double)
	return showDisk.Then(enlarge, checks.Fixf(
		"Run the checks again, because changes made while the database was full may be missing on other servers.").
		InspectOn(node, "carbonio-check directory"))
}

// doubleDatabaseSizeCommand returns the command that doubles the maximum size of a database.
func doubleDatabaseSizeCommand(database databaseUsage) shell.Command {
	const pageBytes = 4096

	dn := accessLogDatabaseDN
	if database.isMainDatabase() {
		dn = mainDatabaseDN
	}

	return modifyConfigCommand(replaceAttributeLDIF(dn, "olcDbMaxSize", 2*pageBytes*database.Max))
}

// outOfSpaceCauses returns the findings which show that a server cannot store changes: a full disk or a full database.
func outOfSpaceCauses(node string) []checks.FindingRef {
	return []checks.FindingRef{databaseSpaceCheck.Ref(node), checks.DataDiskRef(checks.LDAPData, node)}
}
