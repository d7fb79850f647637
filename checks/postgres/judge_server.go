package postgres

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
)

// judgeServer checks that a database node's own PostgreSQL accepts connections.
func (c clusterState) judgeServer(result checks.ProbeResult[checks.NoParams, serverData]) checks.Finding {
	node := result.Target.Node
	data, ok := result.Data()

	switch {
	case !ok:
		return serverCheck.UnknownFromProbe(result, node)
	case data.acceptsLogins():
		return serverCheck.Pass(result, node, "PostgreSQL on %s is accepting connections", node)
	case c.isReplicaStarting(node):
		return serverCheck.Skip(result, node, "PostgreSQL on %s is not running yet", node)
	}

	usesPatroni := isPatroniCluster(c.scope) || slices.ContainsFunc(data.Units, isInstalledPatroni)
	showLog := showServerLogRemedy(node, usesPatroni)

	var finding checks.Finding
	switch data.Refusal.Code {
	case "":
		finding = serverCheck.Fail(result, node, "PostgreSQL on %s %s", node, data.Contact).
			Got("%s: %s", result.Target.Address, data.Contact).
			WithRemedy(serverCheck.Remedy.Then(showLog))
		if data.Contact.State == peer.Refused {
			finding = fault.MarkStopped(finding, node, postgresPort)
		}

		// A PostgreSQL that belongs to Patroni must not be started by systemd, so the units must be known.
		if data.Contact.State == peer.Refused && len(data.Units) > 0 && !usesPatroni {
			finding = finding.WithRemedy(startServerRemedy(node))
			if isServerEnabled(data.Units) {
				finding.Marks.Add(mark.NeedsOwnFix)
			}
		}
		if !usesPatroni {
			finding = c.instances[node].explainDownServer(node, finding)
		}
	case sqlStateCannotConnectNow:
		finding = serverCheck.Warn(result, node, "PostgreSQL on %s is starting or shutting down", node).
			Got("%s", data.Refusal.Message).
			WithRemedy(showLog)
		finding = addTransitionCauses(finding, node)
	case sqlStateTooManyConnections:
		finding = serverCheck.Fail(result, node, "PostgreSQL on %s has no free connections", node).
			Got("%s", data.Refusal.Message).
			WithRemedy(noFreeConnectionRemedy(node)).
			CausedBy(connectionsCheck.Ref(node))
	default:
		finding = serverCheck.Fail(result, node, "PostgreSQL on %s is refusing all clients", node).
			Got("%s: %s", data.Refusal.Code, data.Refusal.Message).
			WithRemedy(showLog).
			CausedBy(connectionsCheck.Ref(node))
	}
	finding = finding.Want("a server that accepts connections")

	isFull := data.Refusal.Code == sqlStateTooManyConnections
	if !isFull {
		finding = finding.CausedBy(dataDiskRef(node))
	}
	if !usesPatroni {
		finding.Units = []string{programs.PostgreSQL.Unit}
		return finding.AsOutage()
	}
	if isFull {
		return finding
	}
	// In a cluster, another member may do the work, and Patroni's checks know more about the reason.
	return finding.CausedBy(
		patroniUnitCheck.Ref(node),
		memberListAgreementCheck.Ref(node),
		replicasCheck.Ref(node),
		leaderCheck.Ref(clusterTarget),
	)
}

// isServerEnabled reports whether PostgreSQL's units start at boot. On Ubuntu, one unit starts that of each instance.
func isServerEnabled(units []systemd.Unit) bool {
	return slices.ContainsFunc(units, func(unit systemd.Unit) bool { return unit.File == "enabled" }) &&
		!slices.ContainsFunc(units, func(unit systemd.Unit) bool { return unit.Load == "masked" })
}
