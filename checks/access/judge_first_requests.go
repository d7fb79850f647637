package access

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/model/webpage"
	"carbonio-check/platform"
)

// This file judges what the login page and the web client request before they show anything.

func (r webResponse) lacksAnswerTo(request webpage.Request) bool {
	return r.isFailure() || !r.IsRestricted && request.IsFault(r.Status)
}

// judgeFirstRequest returns the warning for a request that has failed. Its path was only read in the vendor's sources, so webmail
// is broken only if a unit or Consul shows a fault of the service too.
func (j webmailJudge) judgeFirstRequest(request webpage.Request, response webResponse) checks.Finding {
	if request.Server == programs.Mailbox && j.isMailboxStarting {
		return j.skipWhileStarting("the mailbox")
	}

	result := "returns " + response.formatStatus()
	if response.Status == 0 {
		result = "gets no response"
	}
	finding := webmailCheck.Warn(j.result, j.node, "%s may not work because the request for %s %s", request.Page, request.Path, result).
		Want("HTTP 200").
		WithRemedy(firstRequestRemedy(request))
	finding = headline.Mark(finding, "a webmail page may not work", "webmail's pages load again")
	finding.ErrorLines = response.ErrorLines.Shown()

	evidence := request.Page + " cannot load " + request.Path
	effect := j.through(userservice.Webmail.NotSeen("%s; try it in a browser", evidence))
	if request.Server != nil {
		effect.IfConfirmed = evidence
		finding = finding.CausedBy(j.listMeshCauses(request)...)
		finding.MayBeConsequence = true
	}
	return finding.Shows(effect)
}

// listMeshCauses returns the findings on the request's service on any node, and on the way to it.
func (j webmailJudge) listMeshCauses(request webpage.Request) []checks.FindingRef {
	service := request.ConsulService

	var causes []checks.FindingRef
	for _, node := range platform.NodeNames(j.scope.Topology.Nodes) {
		causes = append(causes,
			request.Server.Ref(node),
			programs.SidecarOf(service).Ref(node),
			fault.OwnHealthRef(service, node),
			fault.Ref(checkid.MeshServices, checks.ServiceTarget(service, node)),
			fault.Ref(checkid.MeshServices, checks.ServiceTarget(service+"-sidecar-proxy", node)), // Only it shows a node's maintenance mode.
		)
	}
	return append(causes, programs.ProxySidecar.Ref(j.node), programs.Consul.Ref(j.node), checks.MeshAgentRef(j.node), checks.MeshLeaderRef("mesh"))
}

func firstRequestRemedy(request webpage.Request) checks.Remedy {
	if request.Server == nil {
		return checks.Fixf("Open webmail in a browser. If it stays empty, check that this file exists, and reinstall the package "+
			"carbonio-shell-ui if not.").
			InspectHere("namei -l %s", webRoot+strings.TrimPrefix(request.Path, "/static"))
	}
	return checks.Fixf("Open webmail in a browser. If it shows an error, check that the service %s is installed and running, and that "+
		"the proxy's sidecar reaches it.", request.ConsulService).
		InspectHere("journalctl -u %s -u %s -n 30", request.Server.Unit, programs.ProxySidecar.Unit)
}
