package services

// This file decides which services the fix of another problem may start. Any other must not be folded under that problem.

import (
	"carbonio-check/internal/model/programs"
)

// isHeldBack reports whether a person has masked or disabled the service, and so must decide whether it runs.
func (s serviceStatus) isHeldBack() bool {
	return s.problem == problemMasked || s.problem == problemDisabled
}

// needsStart reports whether a service that is down may be started, and neither systemd nor its target's fix will do that.
func (n *nodeServices) needsStart(service serviceStatus) bool {
	if service.isFromZmcontrol() {
		return service.IsMailService()
	}

	data, _ := n.units.Data()
	unit, _ := data.findUnit(service.unitFile)
	hasEnded := unit.Active == "inactive" || unit.Active == "failed"
	return hasEnded && unit.Type != "oneshot" && service.stoppedTarget == "" && !service.isHeldBack() && data.startsAtBoot(unit.Name)
}

// startsAfter reports whether the fix for a program that a service needs can bring the service back too. For a disabled
// one, that fix must enable a target that both share.
func (n *nodeServices) startsAfter(service serviceStatus, need *programs.Program) bool {
	if service.problem != problemDisabled {
		return !service.isHeldBack()
	}

	data, _ := n.units.Data()
	own, _ := data.findUnitToEnable(service.unitFile)
	ofNeed, _ := data.findUnitToEnable(need.UnitFile())
	i := indexOfUnit(n.services, need.Unit)
	return own == ofNeed && i >= 0 && n.services[i].problem == problemDisabled
}

// startsWithAll reports whether the fix for services that are down together starts one of them.
func (n *nodeServices) startsWithAll(service serviceStatus, down []serviceStatus) bool {
	data, _ := n.units.Data()
	return !service.isHeldBack() || len(data.findDisabledTargets(down)) > 0
}
