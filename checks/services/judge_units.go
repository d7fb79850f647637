package services

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// judgeUnits returns a finding for each service that is down or in transition. If there is none, it returns a pass.
func (n *nodeServices) judgeUnits() []checks.Finding {
	if _, ok := n.units.Data(); !ok {
		return []checks.Finding{unitsCheck.UnknownFromProbe(n.units, n.Node)}
	}

	down := n.servicesInState(runStateDown)
	running := n.servicesInState(runStateRunning)

	var findings []checks.Finding
	downTogether := n.servicesInNodeWideStop(down, running)
	if len(downTogether) > 0 {
		findings = append(findings, n.judgeNodeWideStop(downTogether, running))
	}
	for _, service := range down {
		finding := n.judgeDownService(service)
		if indexOfUnit(downTogether, service.Unit) >= 0 && n.startsWithAll(service, downTogether) {
			finding = finding.CausedBy(unitsCheck.Ref(n.Node))
			if service.quotesOutput {
				finding.ErrorLines = nil // The entry would show them, but one JVM does not stop all services.
			}
		} else if n.isOutage(service) {
			finding = finding.AsWaivableOutage()
		}

		// The stop of a minor service is only a warning, but it explains the failure of its port.
		isStoppedAlone := len(downTogether) == 0 && service.stoppedTarget == "" && !service.hasFailed() && !n.hasLostRoleOf(service)
		finding.ExplainsUnits = finding.ExplainsUnits || service.IsMinor && isStoppedAlone
		findings = append(findings, finding)
	}

	for _, service := range n.servicesInState(runStateInTransition) {
		findings = append(findings, n.judgeTransition(service))
	}

	for _, service := range running {
		if service.recoveredFor > 0 {
			findings = append(findings, n.judgeRecoveredService(service))
		}
	}

	if len(findings) == 0 && n.mayLackServices {
		findings = append(findings, unitsCheck.UnknownFromProbe(n.enabled, n.Node).CausedBy(address.LDAP(n.Node)))
	}

	// Add a finding for the whole node if no service has a problem, or if a probe was incomplete. After an incomplete
	// probe, Pass does not return a pass. It returns a finding with the status "unknown" and the reason.
	if len(findings) == 0 || !n.provenance().IsComplete() {
		findings = append(findings, unitsCheck.Pass(n.provenance(), n.Node,
			"all required Carbonio services on %s are running (%s)", n.Node, checks.CountOf(len(running), "unit")))
	}

	for _, service := range running {
		if service.justStarted {
			findings = append(findings, withJustStartedHeadline(n.judgeJustStarted(service), service.Unit))
		}
	}

	n.markCrashes(&findings[0])
	n.markUptimes(&findings[0])
	return findings
}

// judgeRecoveredService returns the warning for a service that is running again after a restart loop.
func (n *nodeServices) judgeRecoveredService(service serviceStatus) checks.Finding {
	data, _ := n.units.Data()
	unit, _ := data.findUnit(service.unitFile)

	remedy := checks.Fixf("If you have corrected the cause, nothing more is needed, and this warning ends within ten minutes. "+
		"Otherwise read in the log why the service failed.").
		InspectHere("journalctl -u %s -n 200", service.Unit)
	finding := unitsCheck.Warn(n.provenance().AcceptPartial(), checks.ServiceTarget(service.Unit, n.Node),
		"%s on %s has been running again for %s, after systemd restarted it %s",
		service.Unit, n.Node, amount.Age(unit.For), formatOccurrences(unit.Restarts)).
		Got("%s", service.reportedState).
		Want("a service that runs without failures").
		WithRemedy(remedy)
	finding.ErrorLines = service.errorLines.Shown()
	return withRecoveryHeadline(finding, service.Unit)
}

// mayWorkAgain reports whether a service runs, and counts as down only for its restarts. In a unit's first seconds, or if its
// port is taken, the program that responds may be a process that somebody has started by hand.
func (n *nodeServices) mayWorkAgain(service serviceStatus) bool {
	data, _ := n.units.Data()
	unit, _ := data.findUnit(service.unitFile)

	isUp := unit.Active == "active" && unit.For > runstate.Margin
	return isUp && service.problem == problemRestartLoop && len(n.heldPorts(service)) == 0
}

// reviseIfWorking returns what replaces the failure of such a service if another check finds the program at work. The failure stays
// if the journal shows runs about as long as this one, unless the restart in its fix could harm a cluster.
func (n *nodeServices) reviseIfWorking(failure checks.Finding, service serviceStatus) mark.Revision {
	if n.failures[service.Unit].LongestUptime != nil && !programs.IsClusterMember(service.Unit) {
		return mark.Revision{IfWorking: service.Unit, Finding: failure}
	}
	return mark.Revision{IfWorking: service.Unit, Finding: n.judgeRecoveredService(service)}
}

// markCrashes gives a finding on the node the errors of the running services that have just crashed. Only other checks
// can tell whether those services work.
func (n *nodeServices) markCrashes(finding *checks.Finding) {
	linesByUnit := map[string][]string{}
	for _, service := range n.servicesInState(runStateRunning) {
		if lines := service.crashLines.Shown(); len(lines) > 0 {
			linesByUnit[service.Unit] = lines
		}
	}

	if len(linesByUnit) > 0 {
		finding.Marks.SetCrashLines(linesByUnit)
	}
}

// markUptimes gives a finding on the node the uptimes of its active units. The targets and the init script are among them,
// so the programs that zmcontrol starts count too.
func (n *nodeServices) markUptimes(finding *checks.Finding) {
	data, _ := n.units.Data()

	uptimes := map[string]time.Duration{}
	for _, unit := range data.Units {
		if unit.For > 0 {
			uptimes[strings.TrimSuffix(unit.Name, ".service")] = unit.For
		}
	}
	finding.Marks.SetUptimes(uptimes)
}

// servicesInNodeWideStop returns the stopped services that should be reported together instead of one by one. That
// applies if all services of the node are down, or if all of its essential mail services are down. In any other case it
// returns nil.
func (n *nodeServices) servicesInNodeWideStop(down, running []serviceStatus) []serviceStatus {
	if !n.provenance().IsComplete() {
		return nil
	}
	if own := withoutHAProxy(down); len(withoutHAProxy(running)) == 0 && len(own) > 1 {
		return own
	}

	essential := xslices.Filter(n.services, serviceStatus.isEssential)
	allEssentialDown := xslices.All(essential, func(service serviceStatus) bool { return service.state == runStateDown })
	if len(essential) < 2 || !allEssentialDown {
		return nil
	}
	return xslices.Filter(down, func(service serviceStatus) bool {
		return service.isEssential() || service.IsRunByZmcontrol(n.OS) || slices.Contains(programs.MailTargets, service.Unit)
	})
}

// judgeNodeWideStop returns the one failure that explains all the services that are down together.
func (n *nodeServices) judgeNodeWideStop(down, running []serviceStatus) checks.Finding {
	format := "no mail services are running on %s (%d are down)"
	if len(withoutHAProxy(running)) == 0 {
		format = "no Carbonio services are running on %s (%d units are down)"
	}

	units := xslices.Map(down, unitOf)
	finding := unitsCheck.Fail(n.provenance().AcceptPartial(), n.Node, format, n.Node, len(down)).
		Got("%s", strings.Join(units, ", ")).
		Want("all services to be running").
		WithRemedy(n.startAllRemedy(down))
	finding.Units = xslices.Map(xslices.Filter(down, func(service serviceStatus) bool { return n.startsWithAll(service, down) }), unitOf)
	finding.Marks.Add(mark.FixStartsUnits)
	if data, _ := n.units.Data(); len(data.findDisabledTargets(down)) > 0 {
		// The same fix starts the minor services.
		for _, service := range xslices.Filter(n.services, serviceStatus.IsMailService) {
			finding.Units = xslices.AppendMissing(finding.Units, service.Unit)
		}
		finding = finding.WithAliases(disabledTargetsRef(n.Node))
	}
	if slices.ContainsFunc(down, serviceStatus.isFromZmcontrol) {
		finding = n.withAliasesForUnlisted(finding, programs.MailServices)
	}
	finding = withNodeWideHeadline(finding, running)

	if failed, ok := n.findFirstFailure(down); ok {
		finding = finding.WithEvidence("failed", "%s%s", failed.Unit, describeHeldPorts(n.heldPorts(failed))).
			WithRemedy(n.startRemedy(failed).Then(n.startAllRemedy(down)))
		finding.ErrorLines = failed.errorLines.Shown()
	}

	if slices.ContainsFunc(down, n.isOutage) {
		finding = finding.AsWaivableOutage()
	}
	for _, service := range xslices.Filter(down, serviceStatus.mayHaveCrashed) {
		finding = finding.CausedBy(dataDiskRefs(service.Unit, n.Node)...)
	}
	return finding.CausedBy(checks.InstallationRef(n.Node))
}

// findFirstFailure returns the service that a start of all would fail on first. The others may be down only because
// they need it, as all of them need LDAP.
func (n *nodeServices) findFirstFailure(down []serviceStatus) (serviceStatus, bool) {
	for _, known := range programs.All {
		if i := indexOfUnit(down, known.Unit); i >= 0 && down[i].isEssential() && n.wouldFailAgain(down[i]) {
			return down[i], true
		}
	}
	return serviceStatus{}, false
}

// judgeDownService returns the failure or warning for one service that should run but does not.
func (n *nodeServices) judgeDownService(service serviceStatus) checks.Finding {
	newFinding := unitsCheck.Fail
	if service.onlyWarns {
		newFinding = unitsCheck.Warn
	}

	held := n.heldPorts(service)
	details := service.restartHistory
	if len(held) > 0 {
		details = checks.Textf("%s", describeHeldPorts(held))
	}

	forwardedPorts := n.portsForwardedBy(service)
	if len(forwardedPorts) > 0 {
		details = checks.Textf("%s, so the node's services cannot reach %s", details, describeForwarded(forwardedPorts))
	}

	problem := checks.Textf("%s%s", service.problem, details)
	known, hasKnownError := findKnownError(service.Unit, service.errorLines)
	if hasKnownError {
		problem = checks.Textf("cannot start because %s", known.meaning)
	}

	finding := newFinding(n.provenance().AcceptPartial(), checks.ServiceTarget(service.Unit, n.Node),
		"%s on %s %s", service.Unit, n.Node, problem).
		Got("%s", service.reportedState).
		Want("running").
		WithRemedy(n.startRemedy(service))
	if service.problem == problemRestartLoop {
		// Between two crashes, systemd reports the unit as running.
		finding = finding.Got("%s, after repeated failures", service.reportedState).Want("a service that runs without failures")
	}

	switch {
	case hasKnownError:
		finding = withObstacleHeadline(finding, service.Unit, known.obstacle)
	case len(held) > 0:
		finding = withObstacleHeadline(finding, service.Unit, fmt.Sprintf("port %d is taken", held[0].number))
	default:
		finding = service.withHeadline(finding)
	}

	finding = fault.MarkStopped(finding, n.Node, forwardedPorts...)
	finding.Units = []string{service.Unit}
	finding.ExplainsUnits = len(held) > 0 || hasKnownError
	finding.ErrorLines = service.errorLines.Shown()
	if slices.ContainsFunc(held, func(port occupiedPort) bool { return isHeldByOtherProgram(service.Program, port) }) {
		finding.Marks.Add(mark.HasLostItsPort)
	}
	if n.needsStart(service) {
		finding.Marks.Add(mark.NeedsStart)
	}

	if service.mayHaveCrashed() {
		finding = n.addCrashEvidence(finding, service).CausedBy(dataDiskRefs(service.Unit, n.Node)...)
		finding.MayBeConsequence = len(finding.Needs) > 0
	}

	if service.isFromZmcontrol() {
		finding = n.withZmcontrolGroup(finding, service.Program)
	}
	finding = n.addCauses(finding, service)

	// What follows from a stop comes last, so that the revision lacks it.
	if n.mayWorkAgain(service) {
		finding.Marks.SetRevision(n.reviseIfWorking(finding, service))
	}
	if service.Impact != "" {
		finding = finding.WithEvidence("stops", "%s", service.Impact)
	}
	return finding
}

// addCauses returns the finding on a service that is down, with the problems that would explain it.
func (n *nodeServices) addCauses(finding checks.Finding, service serviceStatus) checks.Finding {
	if len(n.removedRoles) > 0 {
		finding = finding.CausedBy(fault.NoPackage.Of(service.Unit, n.Node).Ref())
	}
	if service.mayHaveCrashed() && service.UsesHostname {
		finding = finding.CausedBy(checks.ServerNameRef(n.Node))
	}

	// slapd binds to the address of the node's name, and exits if no interface has it.
	if service.Program == programs.LDAP && service.hasFailed() {
		finding = finding.CausedBy(n.addressCauses...)
	}
	if service.Requires != nil && n.startsAfter(service, service.Requires) {
		finding = finding.CausedBy(service.Requires.Ref(n.Node))
	}
	if service.Program == programs.Mailbox && service.hasFailed() && !finding.ExplainsUnits {
		finding = finding.CausedBy(address.LDAP(n.Node))
	}
	// Its unit tests LDAP's port first (carbonio-configd.service in carbonio-core).
	if service.Program == programs.Configd && service.mayHaveCrashed() {
		finding = finding.CausedBy(address.LDAP(n.Node))
	}
	if service.stoppedTarget != "" && !service.isHeldBack() {
		finding = finding.CausedBy(checks.UnitRef(service.stoppedTarget, n.Node))
	}
	if service.IsSidecar() && n.startsAfter(service, programs.Consul) || service.NeedsConsul() && service.hasFailed() {
		finding = finding.CausedBy(programs.Consul.Ref(n.Node))
	}
	if service.Program == programs.Consul && service.problem == problemRestartLoop {
		finding = finding.CausedBy(checks.MeshLDAPRef(n.Node))
	}

	if service.problem == problemNoMeshToken {
		finding = finding.CausedBy(fault.PendingSetups.On(n.Node).Ref())
	} else if service.NeedsConsul() && service.hasFailed() && !finding.ExplainsUnits {
		finding = finding.CausedBy(fault.PendingSetups.Of(programs.WithoutSidecar(service.Unit), n.Node).Ref())
	}

	// An upgrade stops the services, and they must not be started until it has been finished.
	if !finding.ExplainsUnits {
		finding = finding.CausedBy(checks.InstallationRef(n.Node))
	}
	return finding
}

// addCrashEvidence returns the finding with the programs that listen on the service's ports, and its stored errors.
func (n *nodeServices) addCrashEvidence(finding checks.Finding, service serviceStatus) checks.Finding {
	var holders []string
	for _, port := range n.occupiedPorts(service) {
		if port.program != "" {
			holders = append(holders, fmt.Sprintf("%s is listening on port %d", port.program, port.number))
		}
	}
	if len(holders) > 0 {
		finding = finding.WithEvidence("ports", "%s", multiline.Join(holders))
	}

	return n.storedErrors.addTo(finding, service.Unit)
}
