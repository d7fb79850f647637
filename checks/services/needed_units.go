package services

import (
	"context"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/systemd"
)

// This file decides which units are switched off on purpose. systemd cannot tell, because Carbonio's units still want
// a unit after the installer or the administrator has switched it off.

// enabledServicesTargets returns the local node, unless zmcontrol starts its mail services.
// zmcontrol lists only the services that LDAP enables.
func enabledServicesTargets(scope checks.Scope, host checks.Host) ([]targetWithoutParams, error) {
	if scope.Self().OS.UsesZmcontrol() {
		return nil, nil
	}
	return checks.ThisNode(scope, host)
}

// observeEnabledServices returns the values of zimbraServiceEnabled in the node's LDAP entry. The query starts a JVM,
// so the result is empty unless a unit that LDAP can switch off is down or would not start at boot.
func observeEnabledServices(ctx context.Context, host checks.Host, target targetWithoutParams) ([]string, error) {
	data, err := observeUnits(ctx, host, target)
	if err != nil {
		return nil, err
	}

	mayBeSwitchedOff := func(unit systemd.UnitDetails) bool {
		state, _ := data.classifyUnit(unit)
		isAtFault := state == runStateDown || state == runStateRunning && !data.startsAtBoot(unit.Name)
		return isAtFault && len(serviceForUnit(unit.Name).ldapServices) > 0
	}
	if !slices.ContainsFunc(data.Units, mayBeSwitchedOff) {
		return []string{}, nil
	}
	return carbonio.EnabledServices(ctx, host)
}

// isSwitchedOff reports whether the node does not need a unit, whatever state the unit is in. That is so if LDAP
// disables its service, or if it is a sidecar whose service has no mesh definition.
// A source that could not be read switches nothing off.
func (n *nodeServices) isSwitchedOff(unit string) bool {
	service := serviceForUnit(unit)

	if meshService, isSidecar := strings.CutSuffix(service.unit, "-sidecar"); isSidecar {
		data, _ := n.units.Data()
		return n.units.Proof().IsComplete() && !slices.Contains(data.MeshServices, meshService)
	}

	isEnabled := func(name string) bool { return slices.Contains(n.enabledServices, name) }
	return len(n.enabledServices) > 0 && len(service.ldapServices) > 0 &&
		!slices.ContainsFunc(service.ldapServices, isEnabled)
}
