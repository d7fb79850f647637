package impact

// This file decides from the findings whether one job works on one node. What a node finds about itself outranks what
// the others infer.

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
)

// A jobOnNode is a job as one node does it.
type jobOnNode struct {
	job
	node  string
	model *Model
}

func (j jobOnNode) addEvidence() {
	j.addOwnFindings()
	j.addSilence()
	if !j.model.evidence.hasCheckedItself[j.node] {
		j.addFindingsOfOthers()
	}
	j.addFailedConnections()

	if len(j.ports) > 0 && j.wasSeen() {
		for _, service := range slices.Concat(j.breaks, j.mayAffect) {
			j.model.lane(service, j.role).byNode[j.node].wasSeen = true
		}
	}
}

// wasSeen reports whether the program was found running.
func (j jobOnNode) wasSeen() bool {
	e := j.model.evidence
	return j.hasOpenPort() || e.passed[fault.Ref(checks.ServicesUnitsID, j.node)] ||
		e.isHealthyInConsul[mark.Instance{Service: j.ConsulService(), Node: j.node}] ||
		j.program == slapd && e.passed[checks.LDAPReachableRef(j.node)]
}

// hasOpenPort reports whether any node has connected to any port of the program.
func (j jobOnNode) hasOpenPort() bool {
	e := j.model.evidence
	return slices.ContainsFunc(j.portsOfProgram(), func(port int) bool {
		return e.passed[checks.LocalPortRef(j.node, port)] || e.passed[checks.PortRef(j.node, port, "tcp")]
	})
}

func (j jobOnNode) portsOfProgram() []int {
	var ports []int
	for _, other := range jobs {
		if other.program == j.program {
			ports = append(ports, other.ports...)
		}
	}
	return xslices.SortedUnique(ports)
}

// addOwnFindings adds what the node has found out about itself.
func (j jobOnNode) addOwnFindings() {
	e := j.model.evidence
	ports := j.ports
	responds := slices.ContainsFunc(ports, func(port int) bool { return e.passed[checks.LocalPortRef(j.node, port)] })
	if e.worksThrough[serviceOnNode{j.provenBy, j.node}] || len(ports) == 0 && e.wasUsed[j.Ref(j.node)] {
		responds = true
		ports = nil
	}

	for _, unit := range e.problems.Find(j.Ref(j.node), checks.Fail, checks.Unknown) {
		switch {
		case unit.Status == checks.Unknown:
			j.doubt(unit, j.name+" is starting or stopping")
		case responds && !unit.Marks.Has(mark.HasLostItsPort):
			// The program may be between two crashes, or have been started by hand.
			j.doubt(unit, j.name+" responds, but its unit has a problem")
		case len(j.ports) == 0:
			j.prove(unit, failing, j.name+" is down")
		default:
			j.prove(unit, closed, j.name+" is down")
		}
	}

	for _, number := range ports {
		for _, port := range e.problems.Find(checks.LocalPortRef(j.node, number), checks.Fail, checks.Unknown) {
			// The finding on a moved port has the default number only as an alias.
			actual := cmp.Or(strings.TrimSuffix(checks.ParseTargetName(port.Target).Port, "/tcp"), strconv.Itoa(number))
			problem := j.name + " does not respond on port " + actual
			if port.Marks.Has(mark.TakesConnections) {
				// The port may well respond, with a refusal or in another protocol.
				problem = j.name + " does not serve clients on port " + actual
			}

			switch {
			case port.Status == checks.Fail && responds:
				j.prove(port, impaired, problem)
			case port.Status == checks.Fail && port.Marks.Has(mark.TakesConnections):
				j.prove(port, failing, problem)
			case port.Status == checks.Fail:
				j.prove(port, closed, problem)
			case !responds && !e.passed[checks.PortRef(j.node, number, "tcp")]:
				j.doubt(port, "the test of port "+actual+" is inconclusive")
			}
		}
	}

	socket := fault.Ref(checkid.MailSockets, checks.ServiceTarget(j.Program.Name, j.node))
	for _, failure := range slices.Concat(e.failures(socket), e.failures(fault.OwnHealthRef(j.ConsulService(), j.node))) {
		j.doubt(failure, j.name+" fails a test")
	}

	if j.usesDisk {
		for _, disk := range e.failures(checks.DataDiskRef(j.Data, j.node)) {
			j.doubt(disk, "the disk of "+j.name+" is full, read-only, missing or broken")
		}
	}
	if j.program == slapd {
		for _, server := range e.failures(checks.LDAPReachableRef(j.node)) {
			if isBetweenNodes := server.Peer != ""; !isBetweenNodes || !e.passed[checks.LDAPReachableRef(j.node)] {
				j.doubt(server, j.describeLDAPFailure(server))
			}
		}
	}
}

// describeLDAPFailure returns what was seen by a failure that stands for the node's LDAP server. Some have tried no
// connection, and others have found a fault in one that works, such as an expired certificate.
func (j jobOnNode) describeLDAPFailure(failure *checks.Finding) string {
	switch {
	case slices.Contains(failure.Aliases, checks.ServerNameRef(j.node)):
		return "the hostname differs from that of the installation"
	case failure.Peer != "", fault.Stopped.IsShownBy(failure), fault.Hung.IsShownBy(failure), fault.Slow.IsShownBy(failure):
		return "a connection to LDAP has failed"
	}
	return j.name + " fails a test"
}

// addSilence adds the failures to reach the node at all. Between two running nodes, only the connections fail.
func (j jobOnNode) addSilence() {
	e := j.model.evidence
	name := "the " + j.role.Name

	for _, state := range e.failures(fault.OutOfAction.On(j.node).Ref()) {
		j.add(Fault{Finding: state, Evidence: name + " does not respond", severity: closed})
	}

	for _, ping := range e.failures(checks.PingRef(j.node)) {
		switch {
		case ping.Vantage != j.node && e.isReachable(j.node):
		case j.role.hasOwnUsers && fault.BrokenPath.IsShownBy(ping) && len(j.model.placesOf(ping.Vantage, j.callers)) == 0:
			// The mailstore is running, and its users do not come through the probing node.
		case ping.Vantage == j.node:
			// The node has not tried to reach itself. It reaches no other, or has a wrong address.
			j.doubt(ping, name+" has a network problem")
		case e.isIsolated(ping.Vantage), e.hasOtherCause(ping):
			j.doubt(ping, name+" could not be reached")
		default:
			j.add(Fault{Finding: ping, Evidence: name + " does not respond", severity: closed})
		}
	}
}

// addFindingsOfOthers adds what shows from outside that the program is down.
func (j jobOnNode) addFindingsOfOthers() {
	e := j.model.evidence
	isOpen := j.hasOpenPort()
	for _, port := range j.portsOfProgram() {
		stopped := e.failures(fault.Stopped.OnPort(j.node, port).Ref())
		for _, failure := range slices.Concat(stopped, e.failures(checks.PortRef(j.node, port, "tcp"))) {
			if isRefusal := failure.Peer == "" && !failure.Sums; isRefusal && !isOpen && !e.isIsolated(failure.Vantage) {
				j.add(Fault{Finding: failure, Evidence: j.name + " refuses connections", severity: closed})
			}
		}
	}

	// The mailbox's health check also tests its database. Those of Postfix and nginx only connect to a port.
	for _, health := range e.failures(fault.Ref(checkid.MeshServices, checks.ServiceTarget(j.ConsulService(), j.node))) {
		unhealthy := Fault{Finding: health, Evidence: j.name + " fails its health check in Consul", severity: closed}
		if fault.Unhealthy.IsShownBy(health) && (!isOpen || j.role.hasOwnUsers) {
			j.add(unhealthy)
		}
	}
}

// addFailedConnections adds the failed connections of the job's callers, which are the users' own failures.
func (j jobOnNode) addFailedConnections() {
	e := j.model.evidence
	if len(j.callers) == 0 {
		return
	}

	var failures []*checks.Finding
	failedPorts := map[string]int{} // by probing node
	for _, port := range j.ports {
		for _, failure := range e.failures(checks.PortRef(j.node, port, "tcp")) {
			failures = append(failures, failure)
			failedPorts[failure.Vantage]++
		}
	}

	for _, failure := range failures {
		callers := j.model.placesOf(failure.Vantage, j.callers)
		evidence := failure.Vantage + " cannot connect to " + j.node

		switch {
		case len(callers) == 0:
		case e.isIsolated(failure.Vantage), failedPorts[failure.Vantage] < len(j.ports):
			if j.role.hasOwnUsers || !e.hasCheckedItself[j.node] {
				j.doubt(failure, evidence)
			}
		default:
			j.addCuts(callers, Fault{Finding: failure, Node: j.node, Evidence: evidence, severity: failing})
		}
	}
}

func (j jobOnNode) addCuts(callers []place, failure Fault) {
	for _, service := range j.breaks {
		l := j.model.lane(service, j.role)
		server := l.byNode[j.node]

		l.markTroubled(server)
		for _, caller := range callers {
			server.cuts = append(server.cuts, cut{caller, failure})
		}
	}
}

// prove adds a fault that the node has found in its own program.
func (j jobOnNode) prove(finding *checks.Finding, severity severity, evidence string) {
	j.add(Fault{Finding: finding, Evidence: evidence, isProven: true, severity: severity})
}

// add adds the fault to the services that the job breaks, and a doubt to those that it may affect.
func (j jobOnNode) add(fault Fault) {
	broken, doubted := j.breaks, j.mayAffect
	if j.isProvenByErrors && j.model.evidence.failsRequests[j.node] {
		broken, doubted = slices.Concat(broken, doubted), nil
	}

	fault.Node = j.node
	for _, service := range broken {
		j.model.lane(service, j.role).addFault(fault)
	}
	j.addDoubt(doubted, fault.Finding, fault.Evidence)
}

// doubt adds a doubt to all services that need the job.
func (j jobOnNode) doubt(finding *checks.Finding, evidence string) {
	j.addDoubt(slices.Concat(j.breaks, j.mayAffect), finding, evidence)
}

func (j jobOnNode) addDoubt(affected services, finding *checks.Finding, evidence string) {
	for _, service := range affected {
		j.model.lane(service, j.role).addFault(
			Fault{Finding: finding, Node: j.node, Evidence: userservice.AsDoubt(evidence), severity: doubtful})
	}
}
