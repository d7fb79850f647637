package services

import (
	"net/netip"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/firewall"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

type logResult = checks.ProbeResult[logSource, []logSignatureMatch]

// A logJudge evaluates logs together with the present state of their services.
type logJudge struct {
	scope checks.Scope
	nodes servicesByNode
	// hangingUp holds the units that close connections without a response.
	hangingUp map[checks.FindingRef]bool
}

// judgeLogs returns the findings on all logs. A fault that several logs of a node show is reported once.
func (nodes servicesByNode) judgeLogs(scope checks.Scope, observations checks.Observations) []checks.Finding {
	judge := logJudge{scope: scope, nodes: nodes, hangingUp: map[checks.FindingRef]bool{}}
	for _, result := range portResults(observations) {
		if reply, _ := result.Data(); reply.State == peer.HungUp && result.Target.Ask.Unit != "" {
			judge.hangingUp[checks.UnitRef(result.Target.Ask.Unit, result.Vantage)] = true
		}
	}

	var findings []checks.Finding
	for result := range logProbe.Results(observations) {
		for _, finding := range judge.judgeLog(result) {
			isReported := slices.ContainsFunc(findings, func(earlier checks.Finding) bool {
				return earlier.Vantage == finding.Vantage && earlier.Target == finding.Target
			})
			if !isReported {
				finding.Marks.AddSuccesses(judge.listStarted(result))
				findings = append(findings, finding)
			}
		}
	}
	return findings
}

// listStarted returns the running services that a fault in the log would keep from starting.
func (j logJudge) listStarted(result logResult) mark.Attempts {
	started := mark.Attempts{}
	for _, signature := range logSignatures {
		if signature.log != result.Target.Ask {
			continue
		}
		if service, isObserved := j.nodes.findService(signature.stops, result.Vantage); isObserved && service.state == runStateRunning {
			started[signature.stops] = result.At
		}
	}
	return started
}

// judgeLog returns a warning for each known fault message that was found in a log, or a pass if there is none.
func (j logJudge) judgeLog(result logResult) []checks.Finding {
	logName, node := result.Target.Name, result.Vantage
	target := checks.ServiceTarget(logName, node)
	if !result.Proof().IsComplete() {
		return []checks.Finding{logsCheck.UnknownFromProbe(result, target)}
	}

	matches, _ := result.Data()
	var findings []checks.Finding
	for _, match := range matches {
		if finding, ok := j.judgeExhaustedResource(result, match); ok {
			findings = append(findings, finding)
		} else if match.Pattern == repeatedErrorsPattern {
			findings = append(findings, judgeRepeatedErrors(result, match))
		} else if match.Pattern != "" {
			findings = append(findings, j.judgeSignature(result, match))
		}
	}

	if len(findings) > 0 {
		return findings
	}

	if i := slices.IndexFunc(matches, func(match logSignatureMatch) bool { return match.Covered != nil }); i >= 0 {
		var reason string
		if omission := matches[i].Omission; omission != "" {
			reason = " because " + omission.Describe()
		}
		return []checks.Finding{logsCheck.Pass(result, target,
			"%s on %s shows no known errors in the last %s; older entries were not read%s",
			result.Target.Ask.describe(), node, amount.Age(*matches[i].Covered), reason)}
	}
	return []checks.Finding{logsCheck.Pass(result, target,
		"the latest entries in %s on %s contain no known errors", result.Target.Ask.describe(), node)}
}

// judgeSignature returns the warning for a known fault message, or a skip if the fault is over.
func (j logJudge) judgeSignature(result logResult, match logSignatureMatch) checks.Finding {
	node := result.Vantage
	signature, isKnown := findSignature(result.Target.Ask, match.Pattern)
	if !isKnown {
		signature = retiredSignature(result.Target.Ask)
	}

	service, isObserved := j.nodes.findService(signature.stops, node)
	isStateKnown := isObserved || signature.stops == programs.Patroni.Unit // See countLaterRuns.
	hasStartedSince := isStateKnown && match.LaterStarts > 0 && !service.hasFailed() && service.state != runStateInTransition
	isOwnJournal := signature.stops != "" && signature.stops == result.Target.Ask.Unit
	outdated := logsCheck.Skip(result, match.Pattern, "%s on %s has since been started without this error", signature.stops, node)
	if isOwnJournal && (hasStartedSince || match.LaterFailures > 0) {
		return outdated
	}

	if !isKnown && service.hasFailed() && len(service.errorLines.Shown()) > 0 {
		return logsCheck.Skip(result, match.Pattern, "the failure of %s on %s shows its errors", signature.stops, node)
	}

	finding := logsCheck.Warn(result, match.Pattern,
		"the log on %s shows that %s (logged %s)", node, signature.meaning, formatOccurrences(match.Count)).
		Got("%s", checks.Amount(match.LastLine)).
		WithEvidence("log", "%s", result.Target.Name).
		Want("no such error in the log").
		WithSources(signature.source).
		WithRemedy(signature.remedy)
	finding = headline.Unit(result.Target.Ask.Unit).Mark(finding, "has logged a serious error", "no longer logs the error")
	finding = headline.Mark(finding, signature.event, logsCheck.Headline.Repair)

	switch {
	case signature.stops != "" && (!isObserved || service.state != runStateRunning):
		finding = withObstacleHeadline(finding, signature.stops, signature.obstacle)
		finding.Units, finding.ExplainsUnits = []string{signature.stops}, true
	case j.hangingUp[checks.UnitRef(signature.makesHangUp, node)]:
		finding.Units, finding.ExplainsUnits = []string{signature.makesHangUp}, true
	}

	switch {
	case signature.stops != "" && isObserved:
		finding.Marks.AddFailures(mark.Attempts{signature.stops: result.At})
	case result.Target.Ask.File != pendingSetupsLogDir: // That log does not age, and the next run replaces it.
		finding.Marks.Add(mark.Event)
	}

	if isOwnJournal {
		outdated.Marks.AddSuccesses(mark.Attempts{signature.stops: result.At})
		finding.Marks.SetRevision(mark.Revision{IfWorking: signature.stops, Finding: outdated})
	}
	if signature.failsWebmail {
		finding = finding.Shows(userservice.Webmail.NotSeen("%s; try one in a browser", signature.event).Through(platform.ComponentProxy, node))
	}
	if signature.hasForeignData {
		finding = finding.WithRemedy(foreignDataRemedy(match.DataDir))
	}
	if signature.pattern == lostBrokerTokenSignature.pattern {
		finding = finding.CausedBy(fault.PendingSetups.On(node).Ref())
	}
	if signature.closedDir != "" {
		targets := []permissions.Target{match.ClosedDir.Or(signature.closedDir)}
		change := permissions.Change{Targets: targets, Owner: "zextras", Group: "zextras", IsRecursive: true}
		finding = finding.WithRemedy(change.Remedy(signature.remedy))
	}
	if signature.blockedPort != (firewall.PortRange{}) {
		finding = finding.WithRemedy(openPortRemedy(j.scope, node, signature.blockedPort).Then(signature.remedy))
		badLinks := xslices.Map(j.scope.Topology.Nodes, func(n platform.Node) checks.FindingRef { return fault.BadLink.On(n.Name).Ref() })
		finding = finding.CausedBy(badLinks...)
	}
	if signature.needsDatabase {
		finding = finding.CausedBy(address.PostgreSQL(node))
	}
	if signature.needsLDAP {
		finding = finding.CausedBy(address.LDAP(node))
		finding.MayBeConsequence = true
	}
	if signature.needsDataDisk {
		finding = finding.CausedBy(dataDiskRefs(signature.log.Unit, node)...)
		finding.MayBeConsequence = true
	}
	return finding
}

// judgeExhaustedResource returns the warning for a resource that a service has run out of.
// It returns false if the match is about something else.
func (j logJudge) judgeExhaustedResource(result logResult, match logSignatureMatch) (checks.Finding, bool) {
	log, isKnown := findServiceLog(result.Target.Ask)
	if !isKnown {
		return checks.Finding{}, false
	}
	node := result.Vantage

	var (
		name   string
		remedy checks.Remedy
		causes []checks.FindingRef
	)
	switch resource(match.Pattern) {
	case heapResource:
		name = "Java heap space"
		remedy = checks.Fixf("Increase the heap size of %s, or find out what is using its memory.", log.unit)
		if log.unit == programs.Mailbox.Unit {
			remedy = remedy.InspectHere("%s", fix.AsZextras("zmlocalconfig mailboxd_java_heap_size"))
		}
		remedy = remedy.InspectHere("free -m")
	case diskSpaceResource:
		name = "disk space"
		remedy = checks.Fixf("Find the file system that has run out of space or inodes, and delete files that you no longer need.").
			InspectHere("df -h\ndf -i")
		causes = dataDiskRefs(log.unit, node)
	case openFilesResource:
		name = "file descriptors"
		remedy = unitFileLimitRemedy(log.unit + ".service")
		if programs.ByUnit(log.unit).IsRunByZmcontrol(j.scope.Vantage(node).OS) {
			remedy = zextrasFileLimitRemedy
		}
	default:
		return checks.Finding{}, false
	}

	target := checks.ServiceTarget(name+" for "+log.unit, node)
	finding := logsCheck.Warn(result, target,
		"%s on %s ran out of %s in the last hour (logged %s)", log.unit, node, name, formatOccurrences(match.Count)).
		Got("%s", checks.Amount(match.LastLine)).
		WithEvidence("log", "%s", result.Target.Name).
		CausedBy(causes...).
		WithRemedy(remedy)
	finding.MayBeConsequence = len(causes) > 0
	finding = headline.Unit(log.unit).Mark(finding, "ran out of "+name, "no longer runs out of "+name)
	finding.Units = []string{log.unit}
	finding.Marks.Add(mark.Event)

	service, _ := j.nodes.findService(log.unit, node)
	finding.ExplainsUnits = service.state == runStateDown && service.mayHaveCrashed() || j.hangingUp[checks.UnitRef(log.unit, node)]
	return finding, true
}

// describe returns the name of a log for a message.
func (s logSource) describe() string {
	if s.File != "" {
		return s.File
	}
	return "the " + s.Unit + " journal"
}

// openPortRemedy returns the advice to open a port of a node to the other nodes.
func openPortRemedy(scope checks.Scope, node string, port firewall.PortRange) checks.Remedy {
	others := xslices.Filter(scope.Topology.Nodes, func(other platform.Node) bool { return other.Name != node })

	return firewall.OpenPorts{
		Address: scope.Node(node).Address,
		Sources: xslices.Map(others, func(other platform.Node) netip.Addr { return other.Address }),
		Ports:   []firewall.PortRange{port},
	}.Remedy()
}

// formatOccurrences returns "once", "twice", or a text such as "3 times".
func formatOccurrences(count int) checks.Amount { return checks.Amount(english.Times(count)) }
