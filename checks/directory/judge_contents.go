package directory

import (
	"fmt"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/remoteview"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

type contentsResult = checks.ProbeResult[contentsParams, contentsComparison]

const notCompared = "only the latest changes were compared, not the entries, because "

// judgeContents checks that all masters hold the same version of every entry. An incomplete comparison is skipped,
// because it is normal for a very large or very busy directory, and directory.csn reports a master that is behind.
func judgeContents(scope checks.Scope, result contentsResult, states []directoryState) checks.Finding {
	comparison, ok := result.Data()
	if !ok {
		return contentsCheck.UnknownFromProbe(result, directoryTarget)
	}
	if _, failed := comparison.findMaster(masterContents.hasLoginError); failed {
		return judgeFailedLogins(result, comparison, states)
	}

	minAge := result.Target.Ask.MinAge
	cutShort, isCutShort := comparison.findMaster(masterContents.hasReadError)

	switch {
	case comparison.Differing > 0:
		return reportDifferingEntries(scope, result, comparison, states)
	case result.Target.Ask.IsRemote && len(result.Target.Ask.Servers) == 1:
		return unknownServerList(scope, contentsCheck, result, directoryTarget)
	case comparison.HasUnknownRoles:
		return contentsCheck.CouldNotCheck(result, directoryTarget, "only cn=config shows which servers are masters")
	case result.Target.Ask.IsRemote && len(comparison.Masters) < 2:
		return skipContents(result, "needs two masters", "the comparison needs two masters of one directory")
	case isCutShort:
		return skipContents(result, "not read to the end", notCompared+"reading %s stopped after %s: %s",
			cutShort.Name, formatEntryCount(cutShort.Scanned), cutShort.ReadError)
	case comparison.Recreated > 0:
		return contentsCheck.Warn(result, directoryTarget,
			"some entries were created separately on each master, so their contents may differ").
			Got("%d entryUUIDs whose DN has a different entryUUID on another master", comparison.Recreated).
			Want("the same entryUUID on every master").
			WithRemedy(exportEntriesRemedy(newServerStates(result.Target.Ask.Servers)).
				Then(checks.Fixf("Compare the exports. If the entries differ only in entryUUID, no data was lost.")))
	case comparison.Unsettled || comparison.NotReread > 0:
		return skipContents(result, "changes are pending", notCompared+"some changes have not reached every master yet")
	case comparison.Compared == 0 && comparison.Recent == 0:
		return contentsCheck.Unknown(result, directoryTarget, "this login cannot read any LDAP entry")
	case comparison.Compared == 0:
		return skipContents(result, describeRecency(minAge), notCompared+"all of them were changed in the last %s",
			amount.Period(minAge))
	}

	pass := contentsCheck.Pass(result, directoryTarget, "%s masters have the same version of %s",
		checks.Amount(english.All(len(comparison.Masters))), formatEntryCount(comparison.Compared))
	if comparison.Recent > 0 && result.Target.Ask.IsRemote {
		pass = remoteview.NotChecked(pass, "some LDAP entries", describeRecency(minAge))
	}
	return withRecentEntries(pass, comparison, minAge)
}

// skipContents returns the finding for a comparison that was left out. A remote run names it in the line "not checked",
// with the short reason.
func skipContents(result contentsResult, shortReason, format string, args ...any) checks.Finding {
	skip := contentsCheck.Skip(result, directoryTarget, format, args...)
	if !result.Target.Ask.IsRemote {
		return skip
	}
	return remoteview.NotChecked(skip, "comparison of LDAP entries", shortReason)
}

func describeRecency(minAge time.Duration) string {
	return fmt.Sprintf("changed in the last %s", amount.Period(minAge))
}

// judgeFailedLogins returns the finding for a comparison that did not begin. Only directory.reachable decides whether
// a server responds, because the runner repeats its probe after an overload, and does not repeat the comparison.
func judgeFailedLogins(result contentsResult, comparison contentsComparison, states []directoryState) checks.Finding {
	isResponding := func(master masterContents) cluster.Tristate {
		for _, state := range states {
			for _, server := range state.Members {
				if state.Vantage == result.Vantage && server.Name == master.Name {
					return server.isResponding()
				}
			}
		}
		return cluster.Unknown
	}

	master, found := comparison.findMaster(func(master masterContents) bool {
		return master.hasLoginError() && (!master.hasLoginTimeout() || isResponding(master) != cluster.Yes)
	})
	if !found {
		master, _ = comparison.findMaster(masterContents.hasLoginError)
		return skipContents(result, "the login was too slow",
			notCompared+"the time for the login on %s ran out; that server responds, so a node may be busy", master.Name)
	}

	reason := master.LoginError
	if master.hasLoginTimeout() && isResponding(master) == cluster.Unknown {
		reason = newProbeError("the time for the login ran out")
	}
	return contentsCheck.Unknown(result, directoryTarget,
		"the LDAP entries on %s could not be read because %s", master.Name, reason).
		CausedBy(reachableCheck.Ref(master.Name))
}

// reportDifferingEntries returns the failure for entries that are missing or outdated on some master.
func reportDifferingEntries(scope checks.Scope, result contentsResult, comparison contentsComparison, states []directoryState) checks.Finding {
	count := formatEntryCount(comparison.Differing)
	if _, isCutShort := comparison.findMaster(masterContents.hasReadError); isCutShort || comparison.NotReread > 0 {
		count = "at least " + count
	}

	evidence := checks.TextLines(xslices.Map(comparison.Masters, func(master masterContents) checks.Text {
		return checks.Textf("%s has %d missing and %d outdated entries", master.Name, master.Missing, master.Outdated)
	}))

	var listDifferences, copyFullest checks.Remedy
	if masters := newServerStates(result.Target.Ask.Servers); len(masters) > 0 {
		listDifferences = listDifferencesRemedy(masters[0], masters[1:])
	}
	isComplete := func(master masterContents) bool { return master.Missing+master.Outdated == 0 }
	if fullest, exists := comparison.findMaster(isComplete); exists && len(states) > 0 {
		copyFullest = states[0].copyIfRightRemedy(fullest.Name)
	}
	remedy := differingEntriesRemedy(newServerStates(listLDAPServers(scope.Topology)), listDifferences, copyFullest)

	finding := contentsCheck.Fail(result, directoryTarget,
		"the LDAP masters differ in %s, although replication appears to be up to date", count).
		Got("%s", evidence).
		Want("the same entries on every master").
		WithRemedy(remedy).
		CausedBy(entryCountCheck.Ref(directoryTarget), futureCSNCheck.Ref(directoryTarget))
	for _, master := range comparison.Masters {
		finding = finding.CausedBy(serverIDCheck.Ref(master.Name)).CausedBy(outOfSpaceCauses(master.Name)...)
	}
	return withRecentEntries(finding, comparison, result.Target.Ask.MinAge)
}

// withRecentEntries adds to the finding how many entries were too recent to be compared.
func withRecentEntries(finding checks.Finding, comparison contentsComparison, minAge time.Duration) checks.Finding {
	if comparison.Recent == 0 {
		return finding
	}
	return finding.WithEvidence("not compared", "%s changed in the last %s", formatEntryCount(comparison.Recent),
		amount.Period(minAge))
}

// formatEntryCount returns "1 entry" or "3 entries".
func formatEntryCount(count int) checks.Amount {
	if count == 1 {
		return "1 entry"
	}
	return checks.Amount(fmt.Sprintf("%d entries", count))
}
