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
	// unitFile is the name of the systemd unit with its suffix. It is empty if zmcontrol runs the service.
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
	// quotesOutput is set if the errorLines are only the end of a JVM's output, which shows no failure by itself.
	quotesOutput bool
	// busyPorts are those that a service under zmcontrol has reported to be in use.
	busyPorts []int
	// crashLines are the errorLines of a service that systemd has just restarted.
	crashLines errorlines.Lines
	// reportedState is the state in the words of systemd or zmcontrol.
	reportedState checks.Text
	// stoppedTarget is the systemd target that should start the service, if that target is stopped too.
	stoppedTarget string
	// onlyWarns is set if a stop of this service is reported as a warning instead of a failure.
	onlyWarns bool
}

// isFromZmcontrol reports whether the state is that of a program without a systemd unit.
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

// nodeServices holds the services of one node, merged from systemd and zmcontrol.
type nodeServices struct {
	checks.Vantage
	// roles is the node with its components.
	roles platform.Node
	units checks.LocalResult[unitsData]
	// processes and zmcontrol are nil unless the state of a mail service rests on them.
	processes *processesResult
	zmcontrol *zmcontrolResult
	// enabled holds the values of zimbraServiceEnabled.
	enabled checks.LocalResult[[]string]
	// mayLackServices is set if a program has no process, and only LDAP could tell whether it must run.
	mayLackServices bool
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
	// isUnready holds the units that have not served one of their ports.
	isUnready map[string]bool
	// firstContact is when the first of the node's ports or its processes were probed. It is zero if none was.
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

	processesByNode := map[string]*processesResult{}
	for result := range processesProbe.Results(observations) {
		processesByNode[result.Vantage] = &result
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
	unreadyByNode := findUnreadyUnits(observations)

	nodes := servicesByNode{}
	for result := range unitsProbe.Results(observations) {
		node := &nodeServices{
			Vantage:       scope.Vantage(result.Vantage),
			roles:         scope.Node(result.Vantage),
			units:         result,
			zmcontrol:     zmcontrolByNode[result.Vantage],
			processes:     processesByNode[result.Vantage],
			enabled:       enabledByNode[result.Vantage],
			removedRoles:  removedByNode[result.Vantage],
			addressCauses: fault.OwnAddressCauses(scope, result.Vantage),

			irreplaceableUnits:  findIrreplaceableUnits(scope, result.Vantage),
			occupiedPortsByUnit: occupiedPorts,
			failures:            failuresByNode[result.Vantage],
			crashes:             crashesByNode[result.Vantage],
			storedErrors:        errorsByNode[result.Vantage],
			isRefusing:          refusingByNode[result.Vantage],
			isUnready:           unreadyByNode[result.Vantage],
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

// collectServices fills in the field services from the systemd units, and adds those that zmcontrol runs.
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

	n.collectZmcontrolServices(states)
}

// provenance returns a record of the probes on which the states of this node's services rest.
func (n *nodeServices) provenance() checks.Provenance {
	proofs := []checks.Provenance{n.units.Proof()}
	if n.processes != nil {
		proofs = append(proofs, n.processes.Proof())
	}
	if n.zmcontrol != nil {
		proofs = append(proofs, n.zmcontrol.Proof())
	}
	return checks.Combine(proofs...)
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
	return service.hasFailed() || hasFailedLast || len(service.errorLines) > 0 && !service.quotesOutput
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
