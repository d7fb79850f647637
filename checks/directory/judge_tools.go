package directory

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

type replicationToolsResult = checks.ProbeResult[toolsParams, replicationToolsData]

// A finding about one of Carbonio's replication tools shows the tool's name in place of a node name.
const (
	replchkTarget = "zmreplchk"
	mmrToolTarget = "zmldapmmrtool"
)

// judgeReplicationTools returns a finding for zmreplchk and, if the platform has several masters, one for zmldapmmrtool.
func judgeReplicationTools(scope checks.Scope, result replicationToolsResult, isServerListComplete bool) []checks.Finding {
	data, hasData := result.Data()
	expected := directorySnapshot{Members: newServerStates(listLDAPServers(scope.Topology))}
	replicates := len(data.Replchk.Parsed) > 0 || len(data.MMRTool.Parsed.Agreements) > 0

	switch {
	case len(expected.Members) < 2 && isServerListComplete && knowsAllServers(scope, replicates):
		return []checks.Finding{replicationToolsCheck.Skip(result, replchkTarget,
			"the platform has only one LDAP server, so nothing is replicated")}
	case !hasData:
		return []checks.Finding{replicationToolsCheck.UnknownFromProbe(result, replchkTarget)}
	case len(expected.Members) < 2:
		return []checks.Finding{unknownServerList(scope, replicationToolsCheck, result, replchkTarget)}
	}

	findings := []checks.Finding{judgeReplchk(result, data, expected)}
	if len(expected.masters()) >= 2 {
		findings = append(findings, judgeMMRTool(result, data.MMRTool, expected))
	}
	return findings
}

// judgeReplchk checks that Carbonio's tool zmreplchk lists every expected master, and reports every server as in sync.
func judgeReplchk(result replicationToolsResult, data replicationToolsData, expected directorySnapshot) checks.Finding {
	output := data.Replchk
	if isProbeErrorSet(output.RunError) {
		return replicationToolsCheck.Unknown(result, replchkTarget, "zmreplchk could not be run because %s", output.RunError)
	}
	if output.FailureMessage != "" {
		return replicationToolsCheck.Fail(result, replchkTarget, "zmreplchk could not query the servers").
			Got("%s", output.FailureMessage)
	}

	statuses := output.Parsed
	evidence := checks.TextLines(xslices.Map(statuses, func(s replchkStatus) checks.Text {
		return checks.Textf("%s: %s Code: %s Status: %s", s.Role, s.URL, strconv.Itoa(s.Code), s.statusText())
	}))

	for _, server := range expected.Members {
		i := slices.IndexFunc(statuses, func(s replchkStatus) bool { return server.matchesHost(ldapURLHost(s.URL)) })

		// If ldap_master_url names only one master, zmreplchk prints no master at all.
		if i < 0 && server.isMaster() && len(expected.masters()) > 1 {
			return replicationToolsCheck.Fail(result, replchkTarget,
				"zmreplchk does not list the master %s", server.Name).
				Got("%s", evidence).
				Want("every master in ldap_master_url")
		}
		if i >= 0 && statuses[i].isNonReplicatingMaster() {
			return replicationToolsCheck.Fail(result, replchkTarget,
				"zmreplchk reports that %s is not a replicating master", server.Name).
				Got("%s", evidence).
				Want("a ServerID and CSNs").
				CausedBy(serverIDCheck.Ref(server.Name))
		}
	}

	if len(statuses) == 0 {
		return replicationToolsCheck.Unknown(result, replchkTarget, "the output of zmreplchk is in an unknown format")
	}
	return judgeReplchkCodes(result, data, expected).Got("%s", evidence)
}

// judgeReplchkCodes returns the verdict on the status codes that zmreplchk printed. "Out of sync" is not a failure if
// zmreplchk printed the same change sequence numbers for all servers. Nor is it a failure if zmreplchk was run several
// times, and the server received changes between the runs.
func judgeReplchkCodes(
	result replicationToolsResult, data replicationToolsData, expected directorySnapshot,
) checks.Finding {
	csnsAgree := expected.haveSameCSNs(data.Replchk.Parsed)

	var failing, catchingUp []replchkStatus
	for _, status := range data.Replchk.Parsed {
		switch {
		case status.Code == replchkCodeInSync, status.isOutOfSync() && csnsAgree:
			continue
		case status.isOutOfSync() && status.hasAdvancedSince(data.FirstReplchk):
			catchingUp = append(catchingUp, status)
		default:
			failing = append(failing, status)
		}
	}

	if len(failing) > 0 {
		finding := replicationToolsCheck.Fail(result, replchkTarget,
			"zmreplchk reports a problem with %s (%s)", ldapURLHost(failing[0].URL), failing[0].statusText()).
			Want("Code: 0 Status: In Sync")
		for _, status := range failing {
			if server := expected.serverAtURL(status.URL); server != nil {
				finding = finding.CausedBy(reachableCheck.Ref(server.Name), csnCheck.Ref(server.Name))
			}
		}
		return finding
	}

	// A server that is catching up passes here. The check directory.csn judges whether it lacks too much.
	if len(catchingUp) > 0 {
		return replicationToolsCheck.Pass(result, replchkTarget,
			"zmreplchk reports that %s is behind but is receiving changes", ldapURLHost(catchingUp[0].URL))
	}
	return replicationToolsCheck.Pass(result, replchkTarget, "zmreplchk reports that all servers are in sync")
}

// statusText returns the server's status as zmreplchk printed it, unless the server is out of sync. zmreplchk then prints
// the time between two changes as if it were a lag.
func (s replchkStatus) statusText() string {
	if s.isOutOfSync() {
		return "out of sync"
	}
	return s.Status
}

// isNonReplicatingMaster reports whether the server is a master without CSNs or without a server ID.
// zmreplchk prints "CSNs Retrieved" and the success code 0 for such a master.
func (s replchkStatus) isNonReplicatingMaster() bool {
	lacksServerID := strings.Trim(s.ServerID, "0") == ""
	return s.Role == "Master" && s.Code == replchkCodeInSync && (len(s.CSNs) == 0 || lacksServerID)
}

// hasAdvancedSince reports whether the server's CSNs differ from those in an earlier run of zmreplchk.
func (s replchkStatus) hasAdvancedSince(earlierRun []replchkStatus) bool {
	i := slices.IndexFunc(earlierRun, func(earlier replchkStatus) bool { return earlier.URL == s.URL })
	if i < 0 || len(s.CSNs) == 0 {
		return false
	}
	return !slices.Equal(slices.Sorted(slices.Values(earlierRun[i].CSNs)), slices.Sorted(slices.Values(s.CSNs)))
}

// haveSameCSNs reports whether zmreplchk printed the same CSNs for every server. The tool itself can miss that,
// because it compares the CSNs by position although servers return them in any order.
func (s directorySnapshot) haveSameCSNs(statuses []replchkStatus) bool {
	if len(statuses) == 0 || len(statuses[0].CSNs) == 0 {
		return false
	}

	first := s.parseCSNs(statuses[0].CSNs)
	return xslices.All(statuses, func(status replchkStatus) bool { return maps.Equal(s.parseCSNs(status.CSNs), first) })
}

// judgeMMRTool checks that zmldapmmrtool reports a server ID, and an agreement with every other expected master.
func judgeMMRTool(
	result replicationToolsResult, output toolOutput[mmrToolReport], expected directorySnapshot,
) checks.Finding {
	node := result.Vantage
	report := output.Parsed

	switch {
	case isProbeErrorSet(output.RunError):
		return replicationToolsCheck.Unknown(result, mmrToolTarget, "zmldapmmrtool could not be run because %s", output.RunError)
	case output.FailureMessage != "":
		return replicationToolsCheck.Fail(result, mmrToolTarget, "zmldapmmrtool could not read the configuration").
			Got("%s", output.FailureMessage)
	case report.Error != "":
		return replicationToolsCheck.Fail(result, mmrToolTarget,
			"zmldapmmrtool reports no multi-master configuration on this node").
			Got("%s", report.Error).
			Want("a Master Server ID and a replication agreement with every other master").
			CausedBy(serverIDCheck.Ref(node), syncAgreementsCheck.Ref(node))
	case report.ServerID == "":
		return replicationToolsCheck.Unknown(result, mmrToolTarget,
			"the output of zmldapmmrtool is in an unknown format")
	}

	evidence := checks.TextLines(xslices.Map(report.Agreements, func(a syncAgreement) checks.Text {
		return checks.Textf("rid: %s URI: %s TLS: %s", a.RID, a.Provider, a.TLS)
	}))
	missing := xslices.Filter(expected.masters(), func(master *serverState) bool {
		isWithMaster := func(a syncAgreement) bool { return master.matchesHost(ldapURLHost(a.Provider)) }
		return !master.matchesHost(node) && !slices.ContainsFunc(report.Agreements, isWithMaster)
	})

	if len(missing) > 0 {
		return replicationToolsCheck.Fail(result, mmrToolTarget,
			"zmldapmmrtool reports no replication agreement with %s", formatNodes(missing)).
			Got("%s", evidence).
			Want("a replication agreement with every other master").
			CausedBy(syncAgreementsCheck.Ref(node))
	}
	return replicationToolsCheck.Pass(result, mmrToolTarget,
		"zmldapmmrtool reports server ID %s and a replication agreement with every other master", report.ServerID).
		Got("%s", evidence)
}
