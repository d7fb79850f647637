package services

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/apply"
)

// judgeMeshRegistration returns a finding for each defined service that is not registered in Consul or lacks its
// sidecar. If there is none, it returns one finding for the node.
func judgeMeshRegistration(result checks.ProbeResult[[]meshServiceDefinition, meshRegistrationData]) []checks.Finding {
	node := result.Vantage
	data, _ := result.Data()

	switch {
	case !result.Proof().IsComplete():
		// The agent waits for the servers to check the token.
		finding := meshRegistrationCheck.UnknownFromProbe(result, node)
		return []checks.Finding{finding.CausedBy(checks.MeshAgentRef(node), checks.MeshLeaderRef("mesh"))}
	case data.State == peer.Refused:
		finding := meshRegistrationCheck.Unknown(result, node, "the Consul agent on %s is not running", node)
		return []checks.Finding{finding.CausedBy(checks.MeshAgentRef(node))}
	case data.Hidden:
		return []checks.Finding{meshRegistrationCheck.Unknown(result, node,
			"the Consul agent on %s is hiding some services because the token is not allowed to read them", node).
			CausedBy(checks.MeshAgentRef(node))}
	}

	var findings []checks.Finding
	for _, service := range result.Target.Ask {
		switch {
		case !slices.Contains(data.Services, service.Name):
			findings = append(findings, judgeUnregisteredService(result, node, service))
		case service.Sidecar && !slices.Contains(data.Sidecars, service.Name):
			finding := meshRegistrationCheck.Fail(result, checks.ServiceTarget(service.Name, node),
				"%s on %s is registered in Consul without its sidecar, so other services cannot connect to it",
				service.Name, node).
				Got("no sidecar").
				Want("%s-sidecar-proxy", service.Name).
				CausedBy(fault.PendingSetups.On(node).Ref())
			finding = headline.Unit(programs.ByConsulService(service.Name).Unit).Mark(finding, "has no Consul sidecar", "has its sidecar again")
			finding.Units = []string{programs.SidecarOf(service.Name).Unit}
			findings = append(findings, finding)
		}
	}

	if len(findings) > 0 {
		return findings
	}
	return []checks.Finding{meshRegistrationCheck.Pass(result, node,
		"all services installed on %s are registered in Consul (%d checked)", node, len(result.Target.Ask))}
}

// judgeUnregisteredService returns the finding for a service that Consul does not know. A service without a sidecar
// is a Prometheus exporter, and gets only a warning.
func judgeUnregisteredService(basis checks.Basis, node string, service meshServiceDefinition) checks.Finding {
	newFinding, consequence := meshRegistrationCheck.Fail, "other services cannot find it"
	if !service.Sidecar {
		newFinding, consequence = meshRegistrationCheck.Warn, "Prometheus cannot find it"
	}

	showSetupLogs := checks.Fixf("If the service is still missing, look for a failed setup script.").
		InspectHere("ls %s /etc/zextras/pending-setups.d", pendingSetupsLogDir)
	finding := newFinding(basis, checks.ServiceTarget(service.Name, node),
		"%s on %s is installed but is not registered in Consul, so %s", service.Name, node, consequence).
		Got("not registered").
		Want("registered in Consul").
		WithRemedy(apply.PendingSetups.Then(showSetupLogs)).
		CausedBy(fault.PendingSetups.On(node).Ref())
	if service.Sidecar {
		// A sidecar cannot start without the registration.
		finding.Units = []string{programs.SidecarOf(service.Name).Unit}
		finding.ExplainsUnits = true
	}
	return headline.Unit(programs.ByConsulService(service.Name).Unit).Mark(finding, "is not in Consul", "is back in Consul")
}
