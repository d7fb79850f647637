package directory

// This file adapts the findings of the usual judges to a remote run. What such a run cannot be expected to see is listed
// as not checked. Everything else that is unknown becomes one entry, which says what is needed.

import (
	"fmt"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/remoteview"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// loginTopics names, for the line "not checked", what each check that needs a login examines.
var loginTopics = map[*checks.Check]string{
	serverIDCheck:         "LDAP settings",
	syncAgreementsCheck:   "LDAP settings",
	writableCheck:         "LDAP settings",
	databaseSpaceCheck:    "LDAP data",
	entryCountCheck:       "LDAP data",
	contentsCheck:         "LDAP data",
	replicationLinksCheck: "LDAP links",
}

// nodeTopics names, for the line "not checked", what a check's verdict rests on, but only the node can show.
var nodeTopics = map[*checks.Check]string{
	futureCSNCheck:        "clocks",
	databaseSpaceCheck:    "disks",
	failureToleranceCheck: "disks",
}

// withNodeTopic returns the finding with its item of nodeTopics, unless it already has an item for the line "not checked".
func withNodeTopic(finding checks.Finding) checks.Finding {
	if topic, exists := nodeTopics[finding.Check]; exists && finding.Marks.Reminder() == nil {
		return remoteview.NotChecked(finding, topic, remoteview.OnlyOnNode)
	}
	return finding
}

// A remoteRun is the state of the servers as this machine has seen it.
type remoteRun struct {
	directorySnapshot
	scope  checks.Scope
	basis  checks.Basis
	params serversParams
	// hasSeparations is set if the servers hold more than one directory.
	hasSeparations bool
	// diverged names the servers that lack changes of a server which lacks theirs.
	diverged []string
}

// remoteState returns what the main probe has seen. That probe does not run if only directory.contents or
// directory.canary is selected, so their probes record their own connections.
func remoteState(scope checks.Scope, observations checks.Observations, states []directoryState) remoteRun {
	run := remoteRun{scope: scope}
	if len(states) > 0 {
		run.directorySnapshot, run.basis, run.params = states[0].directorySnapshot, states[0], states[0].Target.Ask
		run.hasSeparations = len(states[0].separations) > 0
		run.diverged = cluster.NodeNames(xslices.Filter(run.responding(), func(server *serverState) bool {
			return states[0].findDivergedServer(server) != nil
		}))
		return run
	}

	for result := range contentsProbe.Results(observations) {
		comparison, _ := result.Data()
		run.Members, run.basis, run.params = comparison.Connections, result, result.Target.Ask.serversParams
	}
	for result := range canaryProbe.Results(observations) {
		if writes, _ := result.Data(); len(writes) > 0 {
			run.Members, run.basis, run.params = writes[0].Connections, result, result.Target.Ask
		}
	}

	run.Members = slices.DeleteFunc(run.Members, func(server *serverState) bool { return server == nil })
	run.fillMissingFields()
	run.interpretForRemoteRun()
	return run
}

// adaptToRemoteRun returns the findings and clusters to report.
func (r remoteRun) adaptToRemoteRun(findings []checks.Finding, clusters []checks.Cluster) ([]checks.Finding, []checks.Cluster) {
	if len(r.Members) == 0 {
		return findings, clusters
	}
	findings = xslices.Filter(findings, func(finding checks.Finding) bool { return finding.Check.NeedsNode == "" })

	if len(r.responding()) == 0 {
		judged := xslices.Filter(allChecks, func(check *checks.Check) bool {
			return slices.ContainsFunc(findings, func(finding checks.Finding) bool { return finding.Check == check })
		})
		cause := remoteview.NoAnswer(reachableCheck, r.basis, remote.LDAP, xslices.Map(r.Members, (*serverState).silence))
		if withLDAPS := r.withOnlyLDAPS(); len(withLDAPS) > 0 {
			cause = cause.WithRemedy(avoidLDAPSRemedy(withLDAPS[0]))
		}
		return remoteview.Unreadable(r.scope, cause, directoryTarget, judged), nil
	}

	findings = xslices.Map(findings, r.withRemoteRemedy)
	findings = xslices.Map(findings, r.withIndirectCauses)
	findings = r.groupStoppedReplication(findings, syncAgreementsCheck)
	findings = r.groupStoppedReplication(findings, csnCheck)
	findings = r.groupStoppedReplication(findings, replicationLinksCheck)

	// If the user has selected only what cannot be seen, the answer is what is needed to see it.
	if slices.ContainsFunc(findings, r.isVerdict) {
		findings = xslices.Map(findings, r.skipIfOutOfView)
	}
	findings = xslices.Map(r.blameSilentServers(findings), withNodeTopic)

	if cause, found := r.findObstacle(xslices.Filter(findings, r.isOpenQuestion)); found {
		return remoteview.GroupUnknown(r.scope, cause, findings), clusters
	}
	if i := slices.IndexFunc(findings, r.isVerdict); i >= 0 {
		findings[i].Notes = append(findings[i].Notes, r.notes()...)
	}
	return findings, clusters
}

func (r remoteRun) responding() []*serverState {
	return cluster.Poll(r.Members, (*serverState).isResponding).Yes
}

func (r remoteRun) vouchedFor() []*serverState {
	return xslices.Filter(r.Members, func(server *serverState) bool { return server.isVouchedFor })
}

func (r remoteRun) withOnlyLDAPS() []*serverState {
	return xslices.Filter(r.Members, func(server *serverState) bool { return server.speaksOnlyLDAPS() && !server.isVouchedFor })
}

func (r remoteRun) hasLogin() bool { return r.params.Login.User != "" }

// failedLogins returns the responding servers on which the configured login was refused or withheld.
func (r remoteRun) failedLogins() []*serverState {
	return xslices.Filter(r.responding(), func(server *serverState) bool { return r.hasLogin() && server.User == "" })
}

// unreadable returns the responding servers whose replication state is unknown.
func (r remoteRun) unreadable() []*serverState {
	return xslices.Filter(r.responding(), func(server *serverState) bool { return len(r.Members) > 1 && !server.hasReadableCSNs() })
}

func (r remoteRun) isLoneTypedServer() bool { return len(r.Members) == 1 && r.Members[0].isTyped() }

func (r remoteRun) isVerdict(finding checks.Finding) bool {
	return r.scope.IsSelected(finding.Check.ID) && finding.Status != checks.Unknown && finding.Status != checks.Skip
}

func (r remoteRun) isOpenQuestion(finding checks.Finding) bool {
	return r.scope.IsSelected(finding.Check.ID) && finding.Status == checks.Unknown
}

// skipIfOutOfView returns a skip in place of a finding that is unknown only for lack of a login, of its rights, or of a
// path from this machine. The user has asked for the canary, so that stays unknown.
func (r remoteRun) skipIfOutOfView(finding checks.Finding) checks.Finding {
	if finding.Status != checks.Unknown || finding.Check == canaryCheck || finding.Defect || len(r.failedLogins()) > 0 {
		return finding
	}
	skip := func(name, reason string) checks.Finding {
		return remoteview.NotChecked(finding.Check.Skip(r.basis, finding.Target, "not checked (%s)", reason), name, reason)
	}

	topic, needsLogin := loginTopics[finding.Check]
	isDenied := finding.ErrorCode == checks.CodePermissionDenied
	// A server may show its links to anybody, so no login would help while it is silent.
	isOfSilentLinks := finding.Check == replicationLinksCheck && !slices.Contains(cluster.NodeNames(r.responding()), finding.Target)

	switch {
	case needsLogin && !r.hasLogin() && !isOfSilentLinks:
		return skip(topic, "no "+remote.LDAP.LoginOption(r.scope))
	case len(r.responding())+len(r.vouchedFor()) < len(r.Members) && !isDenied, r.isLoneTypedServer(), len(r.unreadable()) > 0,
		finding.ErrorCode == checks.CodeTimeout, slices.ContainsFunc(r.responding(), (*serverState).hasFailedQuery):
		return finding
	case len(r.vouchedFor()) > 0 && !isDenied:
		return skip("LDAP replication to "+formatNodes(r.vouchedFor()), "out of reach")
	case needsLogin:
		return skip(topic, "not visible to this login")
	}
	return finding
}

// hasFailedQuery reports whether cn=config or cn=monitor is unknown for another reason than the login's rights.
func (s *serverState) hasFailedQuery() bool {
	hasFailed := func(err checks.ProbeError) bool {
		return isProbeErrorSet(err) && err.Code != checks.CodePermissionDenied
	}
	return s.User != "" && (hasFailed(s.ConfigError) || hasFailed(s.Last.MonitorError))
}

// blameSilentServers makes each silent server the cause of what is unknown. If directory.reachable is not selected, the
// first check that misses the server reports it.
func (r remoteRun) blameSilentServers(findings []checks.Finding) []checks.Finding {
	first := slices.IndexFunc(findings, r.isOpenQuestion)
	if first < 0 {
		return findings
	}
	reporter := reachableCheck
	if !r.scope.IsSelected(reporter.ID) {
		reporter = findings[first].Check
	}

	for _, server := range cluster.Poll(r.Members, (*serverState).isResponding).No {
		findings = slices.DeleteFunc(findings, func(f checks.Finding) bool { return f.Check == reporter && f.Target == server.Name })
		for i, finding := range findings {
			isOfAllServers := finding.Status == checks.Unknown && finding.Target == directoryTarget
			if isOfAllServers || finding.Target == server.Name || slices.Contains(finding.Needs, reachableCheck.Ref(server.Name)) {
				findings[i] = finding.CausedBy(reporter.Ref(server.Name))
			}
		}
		findings = append(findings, reportSilence(reporter, r.basis, server))
	}
	return findings
}

// withIndirectCauses returns the finding with the faults of replication that can explain it from further away. A server
// lacks the changes that its provider has not received, and one that has never received any has no state to read.
func (r remoteRun) withIndirectCauses(finding checks.Finding) checks.Finding {
	var suspects []*serverState
	switch i := slices.Index(cluster.NodeNames(r.Members), finding.Target); {
	case finding.Status == checks.Unknown:
		suspects = r.unreadable()
	case finding.Check == csnCheck && i >= 0 && !r.hasSeparations:
		if suspects = r.providersOf(r.Members[i]); slices.Contains(suspects, nil) {
			suspects = r.Members
		}
	}

	finding = cluster.CausedByMembers(finding, replicationLinksCheck, suspects)
	return cluster.CausedByMembers(finding, syncAgreementsCheck, suspects)
}

// groupStoppedReplication returns the findings with one entry for the check's failures, if several servers have one.
func (r remoteRun) groupStoppedReplication(findings []checks.Finding, check *checks.Check) []checks.Finding {
	isMember := func(finding checks.Finding) bool { return finding.Check == check && finding.Status == checks.Fail }
	members := xslices.Filter(findings, isMember)
	if len(members) < 2 || r.hasSeparations {
		return findings
	}

	var nodes []string
	var evidence checks.TextLines
	remedy := checks.Fixf("Read the replication log on each of these servers.")
	for _, member := range members {
		nodes = append(nodes, member.Target)
		if missing, isKnown := member.Evidence[missingChangesKey]; isKnown {
			evidence = append(evidence, checks.Textf("%s is missing %s", member.Target, missing))
		} else {
			evidence = append(evidence, member.Message)
		}
	}
	for _, host := range xslices.SortedUnique(xslices.Map(nodes, remote.HostOf)) {
		remedy = remedy.InspectOn(host, "%s", showSyncreplLogCommand)
	}
	remedy = remedy.Then(exportFirstAdvice)
	if check == syncAgreementsCheck {
		remedy = members[0].Remedy
	}

	group := check.Fail(r.basis, directoryTarget, "LDAP replication to %s is failing", english.List(nodes)).
		Got("%s", evidence).
		WithRemedy(remedy).
		AsGroup()
	group.Marks.SetHeadline(members[0].Marks.Headline())
	if len(r.diverged) > 0 && len(cluster.Difference(r.diverged, nodes)) == 0 {
		group.Message = checks.Textf("%s, and the masters have diverged", group.Message)
		group = markDiverged(group)
	}

	for i, finding := range findings {
		if isMember(finding) {
			findings[i] = finding.InGroup(group)
		}
	}
	return append(findings, group)
}

// findObstacle returns the first thing that is needed to answer the open questions, and whether it is known.
func (r remoteRun) findObstacle(open []checks.Finding) (checks.Finding, bool) {
	if len(open) == 0 {
		return checks.Finding{}, false
	}

	unknown := func(format string, args ...any) checks.Finding {
		return csnCheck.Unknown(r.basis, remoteview.GroupTarget, format, args...)
	}
	withLDAPS, failed, unreadable, vouchedFor := r.withOnlyLDAPS(), r.failedLogins(), r.unreadable(), r.vouchedFor()
	unconfirmed := xslices.Filter(r.Members, func(server *serverState) bool { return server.isLinkedTo && !server.isVouchedFor })
	comparesServers := slices.ContainsFunc(open, func(f checks.Finding) bool { return f.Check != writableCheck && f.Check != databaseSpaceCheck })
	withLogin := xslices.Filter(open, func(f checks.Finding) bool { return f.Check == canaryCheck || loginTopics[f.Check] != "" })

	switch {
	case len(withLDAPS) > 0:
		return unknown("the state of LDAP on %s is unknown, because it %s", withLDAPS[0].Name, withLDAPS[0].describeLDAPS()).
			WithRemedy(avoidLDAPSRemedy(withLDAPS[0])), true

	case len(unconfirmed) > 0:
		return unknown("the state of LDAP on %s is unknown, because this machine cannot reach it", formatNodes(unconfirmed)).
			Got("%s; another server is still connected to it, but a connection can outlast a power cut", unconfirmed[0].silence()).
			WithRemedy(silenceRemedy(unconfirmed[0])), true

	case len(failed) > 0:
		return unknown("the LDAP login could not be used on %s", formatNodes(failed)).
			Got("%s", describeEach(failed, func(server *serverState) string { return server.LoginError.String() })).
			WithRemedy(r.failedLoginRemedy(failed[0])), true

	case r.isLoneTypedServer() && comparesServers:
		return unknown("LDAP replication cannot be checked, because --servers names only %s", r.Members[0].nameWithAliases()).
			WithRemedy(nameAllServersRemedy(r.Members[0])), true

	case len(unreadable) > 0:
		return unknown("the LDAP replication state of %s cannot be read", formatNodes(unreadable)).
			Got("%s", describeEach(unreadable, (*serverState).describeUnreadableCSNs)).
			WithRemedy(r.unreadableCSNsRemedy(unreadable)), true

	case len(vouchedFor) > 0:
		return unknown("this check needs a response from %s, which only this machine cannot reach", formatNodes(vouchedFor)).
			WithRemedy(checks.Fixf("Run the check on a machine that reaches every LDAP server.")), true

	case len(withLogin) > 0 && !r.hasLogin():
		check := withLogin[0].Check
		return check.Unknown(r.basis, remoteview.GroupTarget, "%s needs an LDAP login", check.ID).WithRemedy(r.addLoginRemedy()), true

	case len(withLogin) == len(open) && len(r.responding()) == len(r.Members):
		check := open[0].Check
		return check.Unknown(r.basis, remoteview.GroupTarget, "%s has no result with the login %s", check.ID, r.params.Login.User).
			Got("%s", open[0].Message).
			WithRemedy(checks.Fixf("Check that this user has the rights for this, and repeat the check.")), true
	}
	return checks.Finding{}, false
}

func describeEach(servers []*serverState, describe func(*serverState) string) checks.TextLines {
	return xslices.Map(servers, func(server *serverState) checks.Text { return checks.Textf("%s: %s", server.Name, describe(server)) })
}

func (s *serverState) describeUnreadableCSNs() string {
	if s.User == "" && s.Last.CSNError.Code == checks.CodePermissionDenied {
		return "contextCSN is not visible without a login"
	}
	return s.Last.CSNError.String()
}

func (s *serverState) nameWithAliases() string {
	if len(s.Aliases) == 0 {
		return s.Name
	}
	return "one slapd as " + english.List(append([]string{s.Name}, s.Aliases...))
}

// notes returns what the reader of a verdict should know about its basis.
func (r remoteRun) notes() []string {
	var notes, untyped []string
	for _, server := range r.failedLogins() {
		notes = append(notes, fmt.Sprintf("%s was read without a login (%s)", server.Name, server.LoginError))
	}

	for _, server := range xslices.Filter(r.Members, (*serverState).isTyped) {
		if len(server.Aliases) > 0 {
			notes = append(notes, "--servers names "+server.nameWithAliases())
		}
		if server.HasOtherSuffixes {
			notes = xslices.AppendMissing(notes, "of the replicated LDAP suffixes, only "+server.Suffix+" was checked")
		}
		untyped = append(untyped, server.providerURLs()...)
	}

	untyped = slices.DeleteFunc(untyped, func(ldapURL string) bool { return r.serverAtURL(ldapURL) != nil })
	if names := providerNames(untyped); len(names) > 0 {
		notes = append(notes, "LDAP replicates from "+english.List(names)+", which --servers does not list, or lists under another name")
	}
	return notes
}
