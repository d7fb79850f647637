package services

// This file decides which failures of a node's services leave the users without mail.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/programs"
	"carbonio-check/platform"
)

// findIrreplaceableUnits returns the units of the node for which no other node can take over.
func findIrreplaceableUnits(scope checks.Scope, node string) []string {
	var units []string
	if soleserver.Is(scope, node, platform.ComponentMailstore) {
		units = append(units, programs.Mailbox.Unit, programs.MariaDB.Unit)
	}
	if soleserver.Is(scope, node, platform.ComponentMTA) {
		units = append(units, programs.Postfix.Unit)
	}
	if soleserver.Is(scope, node, platform.ComponentProxy) {
		units = append(units, programs.Nginx.Unit)
	}
	return units
}

// isOutage reports whether users have lost their mail service because the service is down.
// If the mailbox is down together with its database, that is one outage, which the database's finding reports.
func (n *nodeServices) isOutage(service serviceStatus) bool {
	isReportedByDatabase := service.Program == programs.Mailbox && n.isDown(programs.MariaDB.Unit)
	return slices.Contains(n.irreplaceableUnits, service.Unit) && !isReportedByDatabase
}

func (n *nodeServices) isDown(unit string) bool {
	return indexOfUnit(n.servicesInState(runStateDown), unit) >= 0
}

// isMailboxOutage reports whether the only mailbox service accepts no connection, although its unit is running.
// A late response is not enough, because the health check allows only about a second.
func (nodes servicesByNode) isMailboxOutage(result healthResult) bool {
	node := nodes[result.Vantage]
	reply, _ := result.Data()
	if node == nil || programs.ByConsulService(result.Target.Name).Unit != programs.Mailbox.Unit || reply.State != peer.Refused {
		return false
	}
	return slices.Contains(node.irreplaceableUnits, programs.Mailbox.Unit) && !node.isDown(programs.Mailbox.Unit) && !node.isDown(programs.MariaDB.Unit)
}
