package mesh

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
)

const (
	sidecarSuffix = "-sidecar-proxy"
	// patroniServiceName is the Consul service that Patroni registers, named after Patroni's setting "scope". Its
	// health check tests whether a PostgreSQL node still has the role (leader or replica) with which it last
	// registered.
	patroniServiceName = "carbonio-psql-cluster"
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
		findings = append(findings, s.judgeFailingInstance(instance, failing[instance]))
	}
	findings = append(findings, s.judgeMissingSidecars()...)

	// An empty service list may mean that Consul silently hid everything, as it does for a request without any token
	// (maskResultsFilteredByACLs in its agent/consul/rpc.go). Reading Consul's autopilot report requires a valid token,
	// so the empty list is trusted only if the probe could read that report.
	if len(health.NodesByService) == 0 && s.Autopilot.Value == nil {
		hidden := serviceHealthCheck.Unknown(s, wholeMeshTargetName,
			"the agent shows no check of any service: it may not be allowed to read them").
			Got("%s of nodes", formatCount(health.Count, "check"))
		return append(findings, hidden)
	}

	if len(findings) > 0 {
		return findings
	}
	return []checks.Finding{
		serviceHealthCheck.Pass(s, wholeMeshTargetName, "no health check is critical").
			Got("%s of %s are passing",
				formatCount(health.Count, "check"), formatCount(len(health.NodesByService), "service")),
	}
}

// judgeFailingInstance returns one finding for all the failing health checks of a service instance.
func (s meshState) judgeFailingInstance(instance serviceInstance, failing []healthCheck) checks.Finding {
	slices.SortStableFunc(failing, func(a, b healthCheck) int { return cmp.Compare(a.CheckID, b.CheckID) })
	for _, check := range failing {
		if serviceID, inMaintenance := check.serviceInMaintenance(); inMaintenance {
			return serviceHealthCheck.Fail(s, instance.String(), "%s is in maintenance mode", instance).
				Got("%s", cmp.Or(check.Notes, check.Output, "without a reason")).
				Want("passing").
				WithRemedy(endMaintenanceRemedy(instance.node, serviceID))
		}
	}

	newFinding, status := serviceHealthCheck.Warn, failing[0].Status
	if slices.ContainsFunc(failing, func(check healthCheck) bool { return check.Status == "critical" }) {
		newFinding, status = serviceHealthCheck.Fail, "critical"
	}

	lines := xslices.Map(failing, func(check healthCheck) string {
		return strings.TrimSpace(fmt.Sprintf("%s: %s %s", cmp.Or(check.Name, check.CheckID), check.Status, check.Output))
	})
	finding := newFinding(s, instance.String(), "a health check of %s is in state %s", instance, status).
		Got("%s", strings.Join(lines, "\n")).
		Want("passing").
		CausedBy(membersCheck.Ref(instance.node)).
		CausedBy(checks.UnitRef(checks.UnitOfMeshService(instance.service), instance.node)).
		WithRemedy(checks.RunOn(instance.node, "systemctl list-units 'carbonio-*'").Repeatable())

	if instance.service == patroniServiceName {
		// Patroni returns 503 for a few seconds during every failover, so this is only a warning.
		if strings.Contains(failing[0].Output, ": 503 ") {
			finding = serviceHealthCheck.Warn(s, instance.String(),
				"PostgreSQL on %s does not have the role with which Patroni last registered it", instance.node).
				Got("%s", lines[0]).
				Want("passing")
		}
		finding = finding.CausedBy(checks.PatroniRefs(instance.node)...)
	}

	service, isSidecar := strings.CutSuffix(instance.service, sidecarSuffix)
	if isSidecar && xslices.All(failing, healthCheck.isSidecarAlias) {
		finding = finding.CausedBy(serviceHealthCheck.Ref(serviceInstance{service: service, node: instance.node}.String()))
	}

	if unit := unitForService(instance.service); unit != "" {
		command := fmt.Sprintf("systemctl status %s\njournalctl -u %[1]s -n 50", unit)
		finding = finding.WithRemedy(checks.RunOn(instance.node, command).Repeatable())
	}
	return finding
}

// endMaintenanceRemedy returns the command that ends maintenance mode for a service, or for the whole node if
// serviceID is empty.
func endMaintenanceRemedy(node, serviceID string) checks.Remedy {
	switch {
	case serviceID == "":
		return checks.RunOn(node, "consul maint -disable")
	case checks.IsShellSafe(serviceID):
		return checks.RunOn(node, "consul maint -disable -service="+serviceID)
	}
	return checks.RunOn(node, "consul maint     # lists what is in maintenance mode").Repeatable()
}

// isSidecarAlias reports whether this is a sidecar's alias check, which fails whenever the service's check does.
func (c healthCheck) isSidecarAlias() bool {
	return strings.HasPrefix(c.Name, "Connect Sidecar Aliasing")
}

// unitOverridesByService maps a Consul service to its systemd unit, if the two names differ. On Ubuntu 22.04 and RHEL
// 8, zmcontrol manages Carbonio's services instead, and systemctl prints a note to that effect.
var unitOverridesByService = map[string]string{
	"carbonio-mailbox": "carbonio-appserver.target",
	"carbonio-mta":     "carbonio-mta.target",
	"carbonio-proxy":   "carbonio-proxy.target",
	patroniServiceName: "patroni.service",
}

// unitForService returns the systemd unit of a Consul service, or "" if the service is not Carbonio's.
// For an empty service name, which stands for the node itself, it returns the agent's unit.
func unitForService(service string) string {
	name, isSidecar := strings.CutSuffix(service, sidecarSuffix)
	switch {
	case service == "":
		return "service-discover"
	case !strings.HasPrefix(name, "carbonio-") || !checks.IsShellSafe(name):
		return ""
	case isSidecar:
		return name + "-sidecar.service"
	}
	return cmp.Or(unitOverridesByService[name], name+".service")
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
			finding := serviceHealthCheck.Warn(s, sidecar.String(),
				"%s has no sidecar on %s, but has one on other nodes", service, sidecar.node).
				Got("no sidecar").
				Want("%s%s", service, sidecarSuffix)
			if unit := unitForService(sidecar.service); unit != "" {
				finding = finding.WithRemedy(checks.RunOn(sidecar.node, "systemctl restart "+unit+"\npending-setups -a"))
			}
			findings = append(findings, finding)
		}
	}
	return findings
}
