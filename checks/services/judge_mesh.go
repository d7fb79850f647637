package services

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// judgeMeshRegistration returns a finding for each defined service that is not registered in Consul or lacks its
// sidecar. If there is none, it returns one finding for the node.
func judgeMeshRegistration(result checks.ProbeResult[[]meshServiceDefinition, meshRegistrationData]) []checks.Finding {
	node := result.Vantage
	data, _ := result.Data()

	switch {
	case !result.Proof().IsComplete():
		return []checks.Finding{meshRegistrationCheck.UnknownFromProbe(result, node).CausedBy(checks.MeshAgentRef(node))}
	case data.State == peer.Refused:
		finding := meshRegistrationCheck.Unknown(result, node, "the mesh agent of %s is not running", node)
		return []checks.Finding{finding.CausedBy(checks.MeshAgentRef(node))}
	case data.Hidden:
		return []checks.Finding{meshRegistrationCheck.Unknown(result, node,
			"the mesh agent of %s does not show every service: its token may not read them", node)}
	}

	var findings []checks.Finding
	for _, service := range result.Target.Ask {
		switch {
		case !slices.Contains(data.Services, service.Name):
			findings = append(findings, judgeUnregisteredService(result, node, service))
		case service.Sidecar && !slices.Contains(data.Sidecars, service.Name):
			finding := meshRegistrationCheck.Fail(result, checks.ServiceTarget(service.Name, node),
				"%s on %s is registered in the mesh without its sidecar: no other service can connect to it",
				service.Name, node).
				Got("no sidecar").
				Want("%s-sidecar-proxy", service.Name)
			findings = append(findings, finding)
		}
	}

	if len(findings) > 0 {
		return findings
	}
	return []checks.Finding{meshRegistrationCheck.Pass(result, node,
		"all %d services that the packages of %s bring are registered in the mesh", len(result.Target.Ask), node)}
}

// judgeUnregisteredService returns the finding for a service that Consul does not know. A service without a sidecar
// is a Prometheus exporter, and gets only a warning.
func judgeUnregisteredService(basis checks.Basis, node string, service meshServiceDefinition) checks.Finding {
	newFinding, consequence := meshRegistrationCheck.Fail, "no other service finds it"
	if !service.Sidecar {
		newFinding, consequence = meshRegistrationCheck.Warn, "Prometheus does not find it"
	}

	showSetupLogs := checks.Fixf("If the service is still missing, look for a setup script that has failed.").
		RunHere("ls %s /etc/zextras/pending-setups.d", pendingSetupsLogDir)
	return newFinding(basis, checks.ServiceTarget(service.Name, node),
		"%s is installed on %s, but not registered in the mesh: %s", service.Name, node, consequence).
		Got("not registered").
		Want("registered").
		WithRemedy(pendingSetupsRemedy.Then(showSetupLogs.Repeatable()))
}
