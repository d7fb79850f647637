package directory

// This file decides whether a fix may replace the entries of one master with those of another.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
)

// copyMasterRemedy returns the commented step that makes one of two masters a copy of the source, if a person finds the
// condition to be true. It returns nil unless the copy is known to be safe. Both masters must be exported before it.
//
// With more servers, all others must be empty before the first of them starts, so they need the manual's procedure.
func (d directoryState) copyMasterRemedy(source string, condition shell.Command) checks.Remedy {
	masters := xslices.Map(d.masters(), d.stateWithReadableConfig)
	i := slices.IndexFunc(masters, func(master *serverState) bool { return master.Name == source })
	if i < 0 || len(masters) != 2 || len(d.Members) != 2 || !d.knowsAllServers {
		return nil
	}

	server := masters[1-i]
	canRefill := d.isListeningTo(server, source) && !slices.ContainsFunc(server.Last.Databases, d.isDatabaseFull)
	if !canRefill || !d.holdsEveryChange(masters[i], server) {
		return nil
	}

	return checks.Fixf("If %s, make %s copy the other master, which has every change. Change no account meanwhile.", condition, server.Name).
		RunOn(server.Name, "%s", safecmd.Commented(exportEntriesCommand, d.startEmptyCommand(server)))
}

// copyIfRightRemedy is like copyMasterRemedy, for masters that differ for no known reason.
func (d directoryState) copyIfRightRemedy(source string) checks.Remedy {
	remedy := d.copyMasterRemedy(source, shell.Sentencef("the entries of %s are right", source))
	if remedy == nil {
		return nil
	}
	return remedy.Then(checks.Fixf("Otherwise follow %s.", repairProcedure))
}

// copyUnloggedChangesRemedy is like copyMasterRemedy, for changes that are missing from the source's access log. It
// refers to the manual if the copy is not known to be safe.
func (d directoryState) copyUnloggedChangesRemedy(source string, condition shell.Command) checks.Remedy {
	copyMaster := d.copyMasterRemedy(source, condition)
	if copyMaster == nil {
		return checks.Fixf("If %s, follow %s, because the missing changes are not sent later.", condition, repairProcedure)
	}

	// The source turns away a server that is ahead of its access log, with error 53, until it has logged another change.
	logChange := checks.Fixf("After the copy, rewrite one value to resume replication."+rootPasswordHint).
		RunOn(source, "%s", safecmd.Commented(shell.Commandf(
			`printf '%%s\n' 'dn: cn=zimbra' 'changetype: modify' 'replace: cn' 'cn: zimbra' |`+"\n  %s", socketClientCommand("ldapmodify"))))
	return copyMaster.Then(logChange)
}

// isListeningTo reports whether the server was connected to the named provider, and waiting for its changes, both at the
// first and at the last read.
func (d directoryState) isListeningTo(server *serverState, provider string) bool {
	isListening := func(link replicationLink) bool {
		other := d.serverAtURL(link.Provider)
		return link.isInPersistPhase() && other != nil && other.Name == provider
	}
	return server.First != nil && slices.ContainsFunc(server.First.Links, isListening) && slices.ContainsFunc(server.Last.Links, isListening)
}

// holdsEveryChange reports whether the source is proven to have all that the other master has. That takes both the CSNs
// and the entries. A later change hides a lost one from the CSNs, and a deletion leaves no entry to compare.
func (d directoryState) holdsEveryChange(source, other *serverState) bool {
	if !source.hasReadableCSNs() || !other.hasReadableCSNs() || len(d.findGaps(source, d.latestCSNs(other))) > 0 {
		return false
	}

	complete := xslices.Filter(d.comparisons, contentsComparison.hasReadAllMasters)
	return len(complete) > 0 && xslices.All(complete, func(c contentsComparison) bool { return c.hasNewestEntries(source.Name) })
}

func (c contentsComparison) hasReadAllMasters() bool {
	return len(c.Masters) > 1 && xslices.All(c.Masters, func(master masterContents) bool {
		return master.Scanned > 0 && !master.hasReadError()
	})
}

// hasNewestEntries reports whether the named master has every entry of the others, and none in an older version.
func (c contentsComparison) hasNewestEntries(node string) bool {
	master, found := c.findMaster(func(master masterContents) bool { return master.Name == node })
	if master.Behind != nil {
		return *master.Behind == 0
	}

	// Older observations have only the confirmed differences, and the number of entries.
	_, hasFuller := c.findMaster(func(other masterContents) bool { return other.Scanned > master.Scanned })
	return found && !hasFuller && !c.Unsettled && c.NotReread+c.Recreated+master.Missing+master.Outdated == 0
}
