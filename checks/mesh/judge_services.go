package mesh

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/haproxy"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

const (
	sidecarSuffix = "-sidecar-proxy"
	// patroniServiceName is the Consul service that Patroni registers, named after Patroni's setting "scope". Its
	// health check tests whether a PostgreSQL node still has the role (leader or replica) with which it last
	// registered.
	patroniServiceName = "carbonio-psql-cluster"

	listUnitsCommand = "systemctl list-units --all 'carbonio-*'"
)

// serviceInstance is a Consul service on one node. If the service name is empty, it stands for the node itself.
type serviceInstance struct{ service, node string }

func (i serviceInstance) String() string {
	if i.service == "" {
		return i.node
	}
	return i.service + " on " + i.node
}

// judgeServices returns a finding for each service instance that has a failing health check or lacks its sidecar.
// If there is none, it returns one finding for the whole mesh.
func (s meshState) judgeServices() []checks.Finding {
	health := s.Services.Value
	if health.Count == 0 {
		return []checks.Finding{s.unknownForFailedRequest(serviceHealthCheck, s.Services.Err)}
	}

	failing := map[serviceInstance][]healthCheck{}
	for _, check := range health.Failing {
		instance := serviceInstance{service: check.ServiceName, node: s.nodeOfMember(check.Node)}
		failing[instance] = append(failing[instance], check)
	}

	var findings []checks.Finding
	byName := func(a, b serviceInstance) int { return cmp.Compare(a.String(), b.String()) }
	for _, instance := range slices.SortedStableFunc(maps.Keys(failing), byName) {
		switch failures := s.withoutPassed(ownFailures(instance, failing)); {
		case len(failures) == 0, len(s.withoutPassed(failing[instance])) == 0:
		case xslices.All(failures, s.isDue):
			findings = append(findings, serviceHealthCheck.Skip(s, instance.String(),
				"%s was just registered, and Consul runs its first health check within a minute", instance))
		case xslices.All(failures, s.isPending):
			finding := serviceHealthCheck.Unknown(s, instance.String(),
				"the Consul health check for %s has not run yet; try again in a minute", instance)
			finding.Units = instance.units()
			findings = append(findings, finding)
		case xslices.All(failures, healthCheck.repeatsNodeMaintenance) && len(failing[serviceInstance{node: instance.node}]) == 0:
			findings = append(findings, serviceHealthCheck.Skip(s, instance.String(),
				"maintenance mode has ended, and Consul updates the health check of %s within a minute", instance))
		case s.isDisabledVirusScanner(instance, failing[instance]):
			findings = append(findings, serviceHealthCheck.Skip(s, instance.String(),
				"the virus scanner is not enabled on %s", instance.node))
		default:
			finding := s.judgeFailingInstance(instance, s.withoutPassed(failing[instance]))
			if fault.Unhealthy.IsShownBy(&finding) && s.hasStandby(instance, failing) {
				finding.Marks.Add(mark.HasStandby)
			}
			findings = append(findings, finding)
		}
	}
	findings = append(findings, s.judgeMissingSidecars()...)

	// An empty service list may mean that Consul silently hid everything, as it does for a request without any token
	// (maskResultsFilteredByACLs in its agent/consul/rpc.go). Reading Consul's autopilot report requires a valid token,
	// so the empty list is trusted only if the probe could read that report.
	if len(health.NodesByService) == 0 && s.Autopilot.Value == nil {
		hidden := serviceHealthCheck.Unknown(s, wholeMeshTargetName,
			"the Consul agent lists no service health checks, possibly because its token is not allowed to read them").
			Got("%s, and none for services", checks.CountOf(health.Count, "node health check"))
		return append(findings, hidden)
	}

	if len(findings) > 0 {
		return findings
	}
	return []checks.Finding{
		serviceHealthCheck.Pass(s, wholeMeshTargetName, "no Consul health check is critical (%d checked)", health.Count).
			Got("%s passing for %s",
				checks.CountOf(health.Count, "check"), checks.CountOf(len(health.NodesByService), "service")),
	}
}

// isPending reports whether the check's own agent has not run it yet.
func (s meshState) isPending(check healthCheck) bool {
	_, isPending := s.summary.pendingChecks[check.key()]
	return isPending
}

// withoutPassed returns the checks without those that have passed their first run since. Their own agent still lists
// them, because other nodes may have seen them before that.
func (s meshState) withoutPassed(failing []healthCheck) []healthCheck {
	return xslices.Filter(failing, func(check healthCheck) bool { return s.summary.pendingChecks[check.key()] != firstRunPassed })
}

// isDue reports whether the check's own agent is about to run it for the first time.
func (s meshState) isDue(check healthCheck) bool {
	return s.summary.pendingChecks[check.key()] == firstRunDue
}

// ownFailures returns the failing checks of an instance. A sidecar's alias check is replaced by the failing checks of
// the service that it mirrors, if there are any.
func ownFailures(instance serviceInstance, failing map[serviceInstance][]healthCheck) []healthCheck {
	service := serviceInstance{service: strings.TrimSuffix(instance.service, sidecarSuffix), node: instance.node}

	var failures []healthCheck
	for _, check := range failing[instance] {
		if check.isSidecarAlias() && len(failing[service]) > 0 {
			failures = append(failures, failing[service]...)
		} else {
			failures = append(failures, check)
		}
	}
	return failures
}

// isDisabledVirusScanner reports whether the checks fail only because LDAP disables the virus scanner on the node.
// The scanner's mesh definition stays in that case.
func (s meshState) isDisabledVirusScanner(instance serviceInstance, failing []healthCheck) bool {
	scanner := programs.ClamAV.ConsulService()
	isScanner := instance.service == scanner ||
		instance.service == scanner+sidecarSuffix && xslices.All(failing, healthCheck.isSidecarAlias)

	enabled := s.enabledServicesByNode[instance.node]
	return isScanner && len(enabled) > 0 && !slices.Contains(enabled, "antivirus")
}

// judgeFailingInstance returns one finding for all the failing health checks of a service instance.
func (s meshState) judgeFailingInstance(instance serviceInstance, failing []healthCheck) checks.Finding {
	slices.SortStableFunc(failing, func(a, b healthCheck) int { return cmp.Compare(a.CheckID, b.CheckID) })
	for _, check := range failing {
		if serviceID, inMaintenance := check.serviceInMaintenance(); inMaintenance {
			finding := serviceHealthCheck.Fail(s, instance.String(), "%s is in maintenance mode in Consul", instance).
				Got("%s", cmp.Or(check.Notes, check.Output, "no reason given")).
				Want("passing").
				WithRemedy(endMaintenanceRemedy(instance.node, serviceID))
			return headline.Mark(finding, "Consul's maintenance mode is on", "Consul's maintenance mode is off")
		}
	}

	newFinding, status := serviceHealthCheck.Warn, failing[0].Status
	if slices.ContainsFunc(failing, func(check healthCheck) bool { return check.Status == "critical" }) {
		newFinding, status = serviceHealthCheck.Fail, "critical"
	}

	lines := xslices.Map(failing, func(check healthCheck) string {
		line := fmt.Sprintf(`"%s" is in a %s state`, cmp.Or(check.Name, check.CheckID), check.Status)
		if output := strings.TrimSpace(check.Output); output != "" {
			line += ": " + output
		}
		return line
	})
	unit := programs.ByConsulService(instance.service).Unit
	finding := newFinding(s, instance.String(), "%s on %s has a Consul health check in a %s state", instance.programName(), instance.node, status).
		Got("%s", multiline.Join(lines)).
		Want("passing").
		CausedBy(membersCheck.Ref(instance.node)).
		CausedBy(checks.UnitRef(unit, instance.node)).
		WithRemedy(s.inspectInstanceRemedy(instance))
	finding = fault.Unhealthy.Of(unit, instance.node).Mark(finding)
	finding.Units = instance.units()
	finding = instance.withHeadline(finding)

	if instance.service != "" {
		finding = finding.CausedBy(fault.OwnHealthRef(instance.service, instance.node))
	}

	// A renamed machine is in Consul under its old name, which belongs to no node.
	if _, isKnown := s.scope.Topology.Node(instance.node); !isKnown && len(s.scope.Topology.Nodes) == 1 {
		finding = finding.CausedBy(checks.ServerNameRef(s.Vantage))
	}
	if unit == programs.Mailbox.Unit {
		const mailboxHTTPPort = 8080
		finding = finding.CausedBy(address.Program(instance.node, mailboxHTTPPort))
	}
	if instance.isDatabase() {
		finding = finding.CausedBy(address.Program(instance.node, haproxy.PostgresPort), checks.PostgresLeaderRef())
	}
	if instance.service == patroniServiceName {
		// Patroni returns 503 for a few seconds during every failover, so this is only a warning.
		if strings.Contains(failing[0].Output, ": 503 ") {
			finding = serviceHealthCheck.Warn(s, instance.String(),
				"PostgreSQL on %s is not working in the role that Patroni registered in Consul for %s", instance.node, instance.service).
				Got("%s", lines[0]).
				Want("passing").
				WithRemedy(finding.Remedy)
			finding.MayBeConsequence = true

			// A Patroni that cannot use Consul steps down, and cannot register its new role. On a full disk, it keeps
			// restarting PostgreSQL.
			finding = finding.CausedBy(
				fault.Ref(checkid.PostgresUnlocked, instance.node), checks.DataDiskRef(checks.PostgresData, instance.node))
		}
		finding = fault.Unhealthy.Of(string(checks.PostgresData), instance.node).Mark(finding).
			CausedBy(checks.PatroniRefs(instance.node)...).
			CausedBy(fault.StoppedPatroni.On(instance.node).Ref())
	}

	service, isSidecar := strings.CutSuffix(instance.service, sidecarSuffix)
	if isSidecar && xslices.All(failing, healthCheck.isSidecarAlias) {
		finding = finding.CausedBy(
			serviceHealthCheck.Ref(serviceInstance{service: service, node: instance.node}.String()),
			serviceHealthCheck.Ref(instance.node))
	} else if status != "critical" {
		finding.Marks.Add(mark.HeadsItsEffects) // An alias check repeats a warning too.
	}
	return markSilentPorts(finding, instance.node, failing)
}

// localTimeoutPattern matches the output of an HTTP or TCP check that got no response from a port of its own node.
var localTimeoutPattern = lazyregexp.New(
	`^(?:Get "https?://|dial tcp )(?:127\.0\.0\.1|localhost):(\d+)\S*: (?:context deadline exceeded|i/o timeout)`)

// markSilentPorts returns the finding, marked with the ports on which the checks have timed out.
func markSilentPorts(finding checks.Finding, node string, failing []healthCheck) checks.Finding {
	for _, check := range failing {
		if match := localTimeoutPattern.FindStringSubmatch(check.Output); match != nil {
			finding = fault.SilentToConsul.Of(match[1], node).Mark(finding)
		}
	}
	return finding
}

// endMaintenanceRemedy returns the command that ends maintenance mode for a service, or for the whole node if
// serviceID is empty.
func endMaintenanceRemedy(node, serviceID string) checks.Remedy {
	advice := checks.Fixf("End maintenance mode if the work is finished.")
	if serviceID == "" {
		return advice.RunOn(node, "consul maint -disable")
	}
	return advice.RunOn(node, "consul maint -disable -service=%s", serviceID).
		Or(checks.Fixf("List the services that are in maintenance mode.").InspectOn(node, "consul maint"))
}

// isSidecarAlias reports whether this is a sidecar's alias check, which fails whenever a check of its service or node does.
func (c healthCheck) isSidecarAlias() bool {
	return strings.HasPrefix(c.Name, "Connect Sidecar Aliasing")
}

// repeatsNodeMaintenance reports whether this is an alias check that last found its node in maintenance mode.
func (c healthCheck) repeatsNodeMaintenance() bool {
	return c.isSidecarAlias() && strings.HasPrefix(c.Output, `Aliased check "Node Maintenance Mode"`)
}

// isDatabase reports whether the instance stands for a PostgreSQL database, as carbonio-files-db does. Such a service
// has no unit. Its health check only connects to 127.0.0.1:5432 (package/carbonio-files-db.hcl in carbonio-files-db).
func (i serviceInstance) isDatabase() bool {
	return strings.HasPrefix(i.service, "carbonio-") && strings.HasSuffix(i.service, "-db")
}

// findUnit returns the unit that runs the instance, or "" if none is known. The name of an unknown service is no guide,
// because a unit may run several services, and the instance may be on a node whose units were not probed.
func (i serviceInstance) findUnit() string {
	unit := programs.ByConsulService(i.service).Unit

	switch {
	case i.service == patroniServiceName:
		return programs.Patroni.Unit
	case unit != i.service, strings.HasPrefix(unit, "carbonio-") && programs.ByUnit(unit).IsListed(), strings.HasPrefix(unit, "carbonio-prometheus"):
		return unit
	}
	return ""
}

// programName returns the name of the program that runs the instance, or else that of its service.
func (i serviceInstance) programName() string {
	return programs.ByUnit(cmp.Or(i.findUnit(), i.service)).Name
}

// units returns the value of [checks.Finding.Units] for a finding about the instance.
func (i serviceInstance) units() []string {
	if unit := i.findUnit(); unit != "" {
		return []string{unit}
	}
	return nil
}

// inspectInstanceRemedy returns the commands that show why the program behind a service instance does not work.
func (s meshState) inspectInstanceRemedy(instance serviceInstance) checks.Remedy {
	node := instance.node
	unit := instance.findUnit()
	system := cmp.Or(s.scope.Vantage(node).OS, s.scope.Vantage(s.Vantage).OS)

	switch {
	case instance.isDatabase():
		return checks.Fixf("Find out why neither PostgreSQL nor HAProxy accepts connections on port 5432.").
			InspectOn(node, "systemctl list-units --all 'postgresql*' 'patroni*' 'haproxy*'\nss -ltnp 'sport = :5432'")
	case instance.service != "" && !strings.HasPrefix(instance.service, "carbonio-"):
		return checks.Fixf("Check the program that registered the service %s on %s.", instance.service, node)
	case unit == "":
		return checks.Fixf("Find the unit that runs %s, and read its log.", instance.service).InspectOn(node, listUnitsCommand)
	case programs.ByUnit(unit).IsRunByZmcontrol(system):
		return checks.Fixf("Find out which mail service is stopped.").InspectOn(node, "%s", fix.AsZextras("zmcontrol status"))
	}
	return checks.Fixf("Find out why %s is not working.", unit).
		InspectOn(node, "systemctl status %s\njournalctl -u %[1]s -n 50", unit)
}

// judgeMissingSidecars returns a warning for each service instance that lacks a sidecar proxy although the same service
// has a sidecar on another node.
func (s meshState) judgeMissingSidecars() []checks.Finding {
	nodesByService := s.Services.Value.NodesByService

	var findings []checks.Finding
	for _, service := range slices.Sorted(maps.Keys(nodesByService)) {
		withSidecar := nodesByService[service+sidecarSuffix]
		for _, memberName := range slices.Sorted(slices.Values(nodesByService[service])) {
			if len(withSidecar) == 0 || slices.Contains(withSidecar, memberName) {
				continue
			}

			sidecar := serviceInstance{service: service + sidecarSuffix, node: s.nodeOfMember(memberName)}
			remedy := checks.Fixf("Run the pending setup scripts, which register the sidecar. The command prompts "+
				"for the cluster credential password.").
				RunOn(sidecar.node, "pending-setups -a")
			finding := serviceHealthCheck.Warn(s, sidecar.String(),
				"the sidecar proxy %s%s is missing on %s, although other nodes have it", service, sidecarSuffix, sidecar.node).
				Got("no sidecar").
				Want("%s%s", service, sidecarSuffix).
				WithRemedy(remedy).
				CausedBy(fault.PendingSetups.On(sidecar.node).Ref(), checks.PingRef(sidecar.node))
			findings = append(findings, finding)
		}
	}
	return findings
}
