package services

import (
	"path"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/read/haproxy"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// serviceRunState classifies a service by whether it runs and whether it should.
type serviceRunState int

const (
	runStateNotNeeded    serviceRunState = iota // The service is not running and is not expected to run.
	runStateRunning                             // The service is active.
	runStateInTransition                        // The service is starting, stopping or waiting to start.
	runStateDown                                // The service should run, but does not.
)

// These phrases describe in messages why a service does not run. The judge also uses them as codes: a service's phrase
// decides which remedy and which root cause are reported.
const (
	problemMasked        = "is masked"
	problemFailed        = "has failed"
	problemRestartLoop   = "keeps failing"
	problemStopped       = "is stopped"
	problemDisabled      = "is not running and is not enabled at boot"
	problemNoMeshToken   = "did not start because it has no Consul token"
	problemWaiting       = "is waiting to start"
	problemStarting      = "is still starting"
	problemRetried       = "is still starting, and waits for a service that it needs"
	problemRecovering    = "is still starting, because MariaDB is recovering from a crash"
	problemStartingAgain = "is starting again after a failure"
	problemRepeatsError  = "has not finished starting, and keeps logging the same error"
	problemFailedStart   = "has failed to start, and systemd is trying again"
	problemAdvancedDown  = "is not running, although the mailbox service is"
)

// problemsByReason holds the phrases for a program that is starting or crashing.
var problemsByReason = map[runstate.Reason]string{
	runstate.Ordinary:     problemStarting,
	runstate.Waiting:      problemWaiting,
	runstate.Stopping:     "is stopping",
	runstate.Retried:      problemRetried,
	runstate.Recovering:   problemRecovering,
	runstate.AfterFailure: problemStartingAgain,
	runstate.RepeatsError: problemRepeatsError,
	runstate.FailedStart:  problemFailedStart,
	runstate.Failed:       problemFailed,
	runstate.RestartLoop:  problemRestartLoop,
}

// serviceStatus is the state of one service on a node, whether systemd or zmcontrol manages it.
type serviceStatus struct {
	*programs.Program
	state serviceRunState
	// unitFile is the name of the systemd unit with its suffix. It is empty if zmcontrol reported the state.
	unitFile string
	// problem completes the sentence "UNIT on NODE …" for a service that is down or in transition.
	problem string
	// restartHistory describes the restarts of a service in a restart loop.
	restartHistory checks.Text
	// recoveredFor is the uptime of a running service that has left a restart loop, or 0.
	recoveredFor time.Duration
	// justStarted is set if the service runs, but for so short a time that Consul may not have noticed.
	justStarted bool
	// errorLines are the errors with which the service has ended, or the error that it repeats while it starts.
	errorLines errorlines.Lines
	// crashLines are the errorLines of a service that systemd has just restarted.
	crashLines errorlines.Lines
	// reportedState is the state in the words of systemd or zmcontrol.
	reportedState checks.Text
	// stoppedTarget is the systemd target that should start the service, if that target is stopped too.
	stoppedTarget string
	// onlyWarns is set if a stop of this service is reported as a warning instead of a failure.
	onlyWarns bool
}

// isFromZmcontrol reports whether zmcontrol reported the state. The service may then have no systemd unit.
func (s serviceStatus) isFromZmcontrol() bool { return s.unitFile == "" }

// isEssential reports whether this is a mail service whose loss users notice at once.
func (s serviceStatus) isEssential() bool { return s.IsMailService() && !s.IsMinor && !s.IsOptional }

// hasFailed reports whether the service ended by itself, once or repeatedly, or is stuck in its start.
func (s serviceStatus) hasFailed() bool {
	return s.state == runStateDown &&
		slices.Contains([]string{problemFailed, problemRestartLoop, problemFailedStart, problemRepeatsError}, s.problem)
}

// mayHaveCrashed reports whether a service that is down may have ended by itself. zmcontrol does not distinguish that
// from a deliberate stop.
func (s serviceStatus) mayHaveCrashed() bool { return s.hasFailed() || s.isFromZmcontrol() }

func unitOf(service serviceStatus) string { return service.Unit }

// indexOfUnit returns the index of the service with the given unit, or -1.
func indexOfUnit(services []serviceStatus, unit string) int {
	return slices.IndexFunc(services, func(service serviceStatus) bool { return service.Unit == unit })
}

type zmcontrolResult = checks.LocalResult[[]zmcontrolService]

// nodeServices holds the services of one node, merged from systemd and zmcontrol.
type nodeServices struct {
	checks.Vantage
	units checks.LocalResult[unitsData]
	// zmcontrol is the result of "zmcontrol status". It is nil on a node where systemd starts every service.
	zmcontrol *zmcontrolResult
	// enabledServices holds the values of zimbraServiceEnabled. It is empty if LDAP was not read.
	enabledServices []string
	removedRoles    []programs.Role
	services        []serviceStatus
	// irreplaceableUnits are the units for which no other node can take over.
	irreplaceableUnits []string

	// addressCauses holds the finding that explains why nothing works at the node's address, if that address is in doubt.
	addressCauses []checks.FindingRef
	// occupiedPortsByUnit holds the ports on which a program listens, by the finding on the unit that should own them.
	occupiedPortsByUnit map[checks.FindingRef][]occupiedPort
	failures            failuresByUnit
	crashes             crashesByUnit
	storedErrors        errorsByUnit
	// isRefusing holds the units that do not listen yet, or no longer.
	isRefusing map[string]bool
	// firstContact is when the first of the node's ports was probed. It is zero if none was.
	firstContact time.Time
}

// servicesByNode maps the name of each probed node to its state.
type servicesByNode map[string]*nodeServices

// buildServicesByNode returns the state of each node whose units were probed.
func buildServicesByNode(scope checks.Scope, observations checks.Observations, errorsByNode map[string]errorsByUnit) servicesByNode {
	zmcontrolByNode := map[string]*zmcontrolResult{}
	for result := range zmcontrolProbe.Results(observations) {
		zmcontrolByNode[result.Vantage] = &result
	}

	enabledByNode := findEnabledServices(observations)
	removedByNode := findRemovedRoles(scope, observations)

	failuresByNode := map[string]failuresByUnit{}
	for result := range failuresProbe.Results(observations) {
		failuresByNode[result.Vantage], _ = result.Data()
	}

	crashesByNode := map[string]crashesByUnit{}
	for result := range crashesProbe.Results(observations) {
		crashesByNode[result.Vantage], _ = result.Data()
	}

	occupiedPorts := findOccupiedPorts(scope, observations)
	firstContacts := findFirstContacts(observations)
	refusingByNode := findRefusingUnits(observations)

	nodes := servicesByNode{}
	for result := range unitsProbe.Results(observations) {
		node := &nodeServices{
			Vantage:         scope.Vantage(result.Vantage),
			units:           result,
			zmcontrol:       zmcontrolByNode[result.Vantage],
			enabledServices: enabledByNode[result.Vantage],
			removedRoles:    removedByNode[result.Vantage],
			addressCauses:   fault.OwnAddressCauses(scope, result.Vantage),

			irreplaceableUnits:  findIrreplaceableUnits(scope, result.Vantage),
			occupiedPortsByUnit: occupiedPorts,
			failures:            failuresByNode[result.Vantage],
			crashes:             crashesByNode[result.Vantage],
			storedErrors:        errorsByNode[result.Vantage],
			isRefusing:          refusingByNode[result.Vantage],
			firstContact:        firstContacts[result.Vantage],
		}
		node.collectServices(scope)
		nodes[result.Vantage] = node
	}
	return nodes
}

// isInTransition reports whether ref refers to the finding on a unit that is starting or stopping.
// A failed request to such a service does not prove a fault.
func (nodes servicesByNode) isInTransition(ref checks.FindingRef) bool {
	for name, node := range nodes {
		for _, service := range node.services {
			if service.state == runStateInTransition && service.Ref(name) == ref {
				return true
			}
		}
	}
	return false
}

// collectServices fills in the field services from the systemd units and, if it ran, the result of zmcontrol.
func (n *nodeServices) collectServices(scope checks.Scope) {
	data, _ := n.units.Data()

	// Without a monitoring node, the Prometheus exporters need not run. On such a single server, the installer of
	// Carbonio 26.6 disables the exporters but leaves their Consul service definitions.
	if len(scope.Topology.NodesWith(platform.ComponentMonitoring)) == 0 {
		data.MeshServices = xslices.Filter(data.MeshServices, func(name string) bool {
			return !strings.HasPrefix(name, "carbonio-prometheus-")
		})
	}

	states := n.runStates()
	for _, unit := range data.Units {
		if unit.Name == programs.InitScriptUnit {
			continue // The init script's unit reflects the last boot, not the current state of the services.
		}

		isMailUnit := programs.ByUnit(unit.Name).IsMailService() || slices.Contains(programs.MailTargets, unit.Name)
		if isMailUnit && n.OS.UsesZmcontrol() {
			// On this node zmcontrol starts the mail services.
			// The check services.platform reports any conflict with systemd.
			continue
		}

		service := data.statusOfUnit(unit, states)
		if service.state != runStateRunning && n.isSwitchedOff(unit.Name) {
			service.state, service.problem = runStateNotNeeded, ""
		}
		n.services = append(n.services, service)
	}

	if n.zmcontrol != nil {
		listed, _ := n.zmcontrol.Data()
		n.mergeZmcontrolServices(listed, states)
	}
}

// mergeZmcontrolServices adds the services that zmcontrol lists to the node's services.
// If systemd lists a service too, zmcontrol's status replaces systemd's only if zmcontrol reports the service as down.
// The Consul agent always keeps the status from systemd, because systemd gives more details.
func (n *nodeServices) mergeZmcontrolServices(listed []zmcontrolService, states runstate.Node) {
	for _, entry := range listed {
		service := n.statusFromZmcontrol(entry)
		states.Zmcontrol = map[string]bool{service.Unit: service.state != runStateDown}
		if status := states.StatusOf(service.Program); status.State == runstate.Starting {
			service.state, service.problem = runStateInTransition, problemsByReason[status.Reason]
		}

		i := indexOfUnit(n.services, service.Unit)
		switch {
		case i < 0:
			n.services = append(n.services, service)
		case service.state == runStateDown && service.Program != programs.Consul:
			n.services[i] = service
		}
	}
}

// statusFromZmcontrol returns the status of a service that zmcontrol lists.
func (n *nodeServices) statusFromZmcontrol(entry zmcontrolService) serviceStatus {
	info := programs.ByZmcontrolName(entry.Name)

	// From 26.3 until 26.6, zmcontrol reports a running memcached as stopped (Carbonio issue CO-3808).
	isMisreported := entry.Name == "memcached" && !n.Release.Before(platform.Release26_3) &&
		n.Release.Before(platform.Release26_6)
	switch {
	case entry.Running, isMisreported:
		return serviceStatus{Program: info, state: runStateRunning}
	case info.IsOptional:
		return serviceStatus{Program: info, state: runStateNotNeeded}
	case entry.Name == advancedName:
		info.Impact = "logins, backups and mail storage"
		return serviceStatus{
			Program:       info,
			state:         runStateDown,
			problem:       problemAdvancedDown,
			reportedState: checks.Textf("%s", entry.Detail),
		}
	}

	reported := checks.Textf("%s: Stopped", entry.Name)
	if entry.Detail != "" {
		reported = checks.Textf("%s\n%s", reported, entry.Detail)
	}
	return serviceStatus{
		Program:       info,
		state:         runStateDown,
		problem:       problemStopped,
		reportedState: reported,
		onlyWarns:     info.IsMinor,
		errorLines:    entry.ErrorLines,
	}
}

// provenance returns a record of where the data on this node's services came from: the probe of the systemd units and,
// if it ran, the probe of zmcontrol.
func (n *nodeServices) provenance() checks.Provenance {
	if n.zmcontrol == nil {
		return n.units.Proof()
	}
	return checks.Combine(n.units.Proof(), n.zmcontrol.Proof())
}

// findService returns the status of a unit on a node, and whether it is known.
func (nodes servicesByNode) findService(unit, node string) (serviceStatus, bool) {
	if services := nodes[node]; services != nil {
		if i := indexOfUnit(services.services, unit); i >= 0 {
			return services.services[i], true
		}
	}
	return serviceStatus{}, false
}

// wouldFailAgain reports whether the last run of a service that is down was a failure, so that a start is no fix.
func (n *nodeServices) wouldFailAgain(service serviceStatus) bool {
	_, hasFailedLast := n.failures[service.Unit]
	return service.hasFailed() || hasFailedLast || len(service.errorLines) > 0
}

// servicesInState returns the node's services that are in the given state.
func (n *nodeServices) servicesInState(state serviceRunState) []serviceStatus {
	return xslices.Filter(n.services, func(service serviceStatus) bool { return service.state == state })
}

// statusOfUnit returns the status of the service behind a systemd unit.
func (d unitsData) statusOfUnit(unit systemd.UnitDetails, states runstate.Node) serviceStatus {
	service := serviceStatus{
		Program:       programs.ByUnit(unit.Name),
		unitFile:      unit.Name,
		reportedState: checks.Textf("%s (%s)", unit.Active, unit.Sub),
	}
	if unit.Result != "" && unit.Result != "success" {
		service.reportedState = checks.Textf("%s with the result %q", service.reportedState, unit.Result)
	}

	isServiceOrTarget := slices.Contains([]string{".service", ".target"}, path.Ext(unit.Name))
	service.onlyWarns = service.IsMinor || unit.Type == "oneshot" || !isServiceOrTarget

	status := states.StatusOf(service.Program)
	service.state, service.problem = d.classifyUnit(unit, status)
	service.errorLines = states.Histories[service.Unit].ErrorLines
	service.crashLines = states.CrashLines(service.Program)
	service.justStarted = status.Reason == runstate.JustStarted
	if status.Reason == runstate.LeftLoop {
		service.recoveredFor = unit.For
	}
	if service.problem == problemRestartLoop {
		service.restartHistory = formatRestartHistory(unit)
	}
	if service.state == runStateDown {
		service.stoppedTarget = d.findStoppedTarget(unit)
	}
	return service
}

// classifyUnit returns the state of a unit's service, and its problem if it has one. The order of the cases matters.
func (d unitsData) classifyUnit(unit systemd.UnitDetails, status runstate.Status) (serviceRunState, string) {
	info := programs.ByUnit(unit.Name)

	switch {
	case unit.Load == systemd.LoadStateNotFound, unit.Load == "masked" && !d.isServiceRequired(info):
		return runStateNotNeeded, ""
	case unit.Load == "masked":
		return runStateDown, problemMasked
	case status.State == runstate.Crashing:
		return runStateDown, problemsByReason[status.Reason]

	case unit.Type == "oneshot" && unit.Triggered && unit.Active != "active":
		// A service that a timer starts is "activating" for as long as it runs, which is normal.
		return runStateNotNeeded, ""
	case status.State == runstate.Starting:
		return runStateInTransition, problemsByReason[status.Reason]
	case status.State == runstate.Running:
		return runStateRunning, ""

	case info.IsOptional, unit.Type == "oneshot", unit.Triggered:
		return runStateNotNeeded, "" // The unit is not meant to run on every node, or not all the time.
	case unit.Skipped && info.IsSidecar():
		return runStateDown, problemNoMeshToken
	case d.startsAtBoot(unit.Name):
		return runStateDown, problemStopped
	case d.isServiceRequired(info):
		return runStateDown, problemDisabled
	}
	return runStateNotNeeded, ""
}

// isServiceRequired reports whether the node needs a service even if its unit is disabled. The node needs the mail
// services, the Consul agent, and each Consul service that its packages define, together with that service's sidecar.
func (d unitsData) isServiceRequired(service *programs.Program) bool {
	isDefinedInMesh := slices.ContainsFunc(d.MeshServices, func(name string) bool {
		return service.Unit == name || service.Unit == programs.SidecarOf(name).Unit
	})
	if service == programs.HAProxy {
		// A disabled HAProxy that is configured only for PostgreSQL may have been replaced by another program.
		return slices.Contains(d.ForwardedPorts, haproxy.LDAPPort)
	}
	return service.IsMailService() && !service.IsOptional || service == programs.Consul || isDefinedInMesh
}

// formatRestartHistory returns the end of the message for a unit in a restart loop: how often the unit restarted and,
// if known, when.
// The count and the time form one [checks.Amount], which is ignored when findings of two runs are compared. So the
// finding counts as the same whether or not the time was known.
func formatRestartHistory(unit systemd.UnitDetails) checks.Text {
	history := english.Times(unit.Restarts)
	if unit.For > 0 {
		history += ", most recently " + amount.Age(unit.For).String() + " ago"
	}
	return checks.Textf(", and systemd has restarted it %s", checks.Amount(history))
}

// findStoppedTarget returns an inactive systemd target that wants the unit and should have started at boot, or "".
func (d unitsData) findStoppedTarget(unit systemd.UnitDetails) string {
	for _, target := range slices.Backward(d.Units) {
		isStoppedTarget := strings.HasSuffix(target.Name, ".target") && target.Active == "inactive" && !target.Queued
		if isStoppedTarget && slices.Contains(unit.By, target.Name) && d.startsAtBoot(target.Name) {
			return target.Name
		}
	}
	return ""
}
