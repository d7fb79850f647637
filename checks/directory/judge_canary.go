package directory

import (
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/probe/ldapclient"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

type canaryResult = checks.ProbeResult[serversParams, []canaryWrite]

// judgeCanary returns one finding for each master on which a test entry was to be written.
func judgeCanary(scope checks.Scope, result canaryResult, isServerListComplete bool) []checks.Finding {
	writes, _ := result.Data()
	if len(writes) == 0 && result.Target.Ask.IsRemote && !isProbeErrorSet(result.ProbeError()) {
		return []checks.Finding{canaryCheck.Unknown(result, directoryTarget, "none of the servers is a master, so no test entry was written")}
	}
	if len(writes) == 0 {
		return []checks.Finding{canaryCheck.UnknownFromProbe(result, directoryTarget)}
	}

	hasWriter := slices.ContainsFunc(writes, func(write canaryWrite) bool { return !ldapclient.RefusesAllWrites(write.ResultCode) })

	return xslices.Map(writes, func(write canaryWrite) checks.Finding {
		if hasWriter && write.MayBeReplica && ldapclient.RefusesAllWrites(write.ResultCode) {
			return canaryCheck.Skip(result, write.Node, "%s accepts no changes, and may be a replica", write.Node)
		}

		// judgeCanaryWrite skips the check if there is no other LDAP server to which the test entry could replicate.
		// If such servers may exist undetected, the skipped finding is changed to unknown.
		finding := judgeCanaryWrite(result, write)
		if finding.Status == checks.Skip && !isServerListComplete {
			return unknownServerList(scope, canaryCheck, result, write.Node)
		}
		return finding
	})
}

// judgeCanaryWrite checks that one test entry was written, arrived on every other server, and was deleted again.
func judgeCanaryWrite(result canaryResult, write canaryWrite) checks.Finding {
	node := write.Node
	switch {
	case isProbeErrorSet(write.CleanupError):
		return canaryCheck.Fail(result, node, "the test entry on %s could not be deleted", node).
			Got("%s", write.CleanupError).
			WithEvidence("entry", "%s", checks.Amount(write.DN)).
			WithRemedy(deleteCanaryRemedy(write))
	case isProbeErrorSet(result.ProbeError()):
		return canaryCheck.UnknownFromProbe(result, node)
	case ldapclient.RefusesAllWrites(write.ResultCode):
		return canaryCheck.Fail(result, node, "%s rejected the test entry", node).
			Got("%s", write.WriteError).
			Want("a successful write").
			CausedBy(writableCheck.Ref(node), syncAgreementsCheck.Ref(node)).
			CausedBy(outOfSpaceCauses(node)...)
	case isProbeErrorSet(write.WriteError):
		return canaryCheck.Unknown(result, node, "the test entry could not be written on %s because %s", node, write.WriteError)
	case len(write.Arrivals) == 0:
		return canaryCheck.Skip(result, node, "there is no other server to replicate to")
	}

	arrivals := cluster.Poll(write.Arrivals, canaryArrival.hasArrived)
	finding := judgeCanaryArrivals(result, write, arrivals)
	if len(arrivals.Yes) == 0 {
		return finding
	}

	delays := checks.TextLines(xslices.Map(arrivals.Yes, func(arrival canaryArrival) checks.Text {
		return checks.Textf("%s after %s", arrival.Name, arrival.roundedDelay())
	}))
	return finding.Got("%s", delays)
}

// canaryDNPattern matches the DN of a test entry.
var canaryDNPattern = lazyregexp.New(`^cn=` + canaryNamePrefix + `[a-z0-9]+,` + canaryParentDN + `$`)

// deleteCanaryRemedy returns the command that deletes a test entry that was left behind. The DN may come from another
// node's observations, so the command is given only for a DN that a test entry can have.
func deleteCanaryRemedy(write canaryWrite) checks.Remedy {
	advice := checks.Fixf("Delete the test entries below %s, whose names start with %s.",
		canaryParentDN, canaryNamePrefix)
	if !canaryDNPattern.MatchString(write.DN) {
		return advice
	}

	return checks.Fixf("Delete the test entry."+rootPasswordHint).
		RunOn(write.Node, "%s %s", socketClientCommand("ldapdelete"), write.DN).
		Or(advice)
}

// judgeCanaryArrivals returns the verdict on whether a test entry arrived on the other servers.
func judgeCanaryArrivals(
	result canaryResult, write canaryWrite, arrivals cluster.PollResult[canaryArrival],
) checks.Finding {
	node := write.Node
	missed := arrivals.No

	switch {
	case len(missed) > 0 && xslices.All(missed, func(a canaryArrival) bool { return a.ReceivedOthers }):
		finding := canaryCheck.Warn(result, node,
			"%s did not receive the LDAP test entry from %s within %s, but did receive other changes",
			formatNodes(missed), node, roundToTenthOfSecond(write.Waited))
		return cluster.CausedByMembers(finding, csnCheck, missed).
			WithRemedy(checks.Fixf("Repeat the test when LDAP is less busy.").Run("carbonio-check directory --canary"))

	case len(missed) > 0:
		finding := canaryCheck.Fail(result, node, "the LDAP test entry written on %s did not reach %s within %s",
			node, formatNodes(missed), roundToTenthOfSecond(write.Waited))
		finding = cluster.CausedByMembers(finding, syncAgreementsCheck, missed)
		finding = cluster.CausedByMembers(finding, replicationLinksCheck, missed)
		finding = finding.CausedBy(checks.DataDiskRef(checks.LDAPData, node))
		for _, arrival := range missed {
			finding = finding.CausedBy(checks.DataDiskRef(checks.LDAPData, arrival.Name))
		}
		remedy := checks.Fixf("Read the replication log on each server that did not receive the entry.")
		return finding.WithRemedy(cluster.RunOnMembers(remedy, missed, showSyncreplLogCommand).AsReadOnly())

	case len(arrivals.Unseen) > 0:
		first := arrivals.Unseen[0]
		finding := canaryCheck.Unknown(result, node,
			"could not check whether the test entry written on %s reached %s because %s", node, first.Name, first.QueryError)
		return cluster.CausedByMembers(finding, reachableCheck, arrivals.Unseen)
	}

	slowest := slices.Max(xslices.Map(arrivals.Yes, canaryArrival.roundedDelay))
	return canaryCheck.Pass(result, node, "the LDAP test entry written on %s reached every server within %s", node, slowest)
}

// findCanaryReceivers returns the names of the servers on which any test entry has arrived.
func findCanaryReceivers(observations checks.Observations) []string {
	var names []string
	for result := range canaryProbe.Results(observations) {
		writes, _ := result.Data()
		for _, write := range writes {
			names = append(names, cluster.NodeNames(cluster.Poll(write.Arrivals, canaryArrival.hasArrived).Yes)...)
		}
	}
	return names
}

func (a canaryArrival) hasArrived() cluster.Tristate {
	if isProbeErrorSet(a.QueryError) {
		return cluster.Unknown
	}
	return cluster.FromBool(a.Delay > 0)
}

func (a canaryArrival) roundedDelay() time.Duration { return a.Delay.Round(100 * time.Microsecond) }
