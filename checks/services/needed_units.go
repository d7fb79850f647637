package services

import (
	"context"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/probe/provisioning"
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

// observeEnabledServices returns the values of zimbraServiceEnabled in the node's LDAP entry.
func observeEnabledServices(ctx context.Context, host checks.Host, _ targetWithoutParams) ([]string, error) {
	snapshot, err := provisioning.Read(ctx, host)
	if err != nil {
		return nil, err
	}
	return snapshot.Server.Values(provisioning.ServiceEnabled), nil
}

// isSwitchedOff reports whether the node does not need a unit, whatever state the unit is in. That is so if LDAP
// disables its service, or if it is a sidecar whose service has no mesh definition.
// A source that could not be read switches nothing off.
func (n *nodeServices) isSwitchedOff(unit string) bool {
	service := programs.ByUnit(unit)

	if service.IsSidecar() {
		data, _ := n.units.Data()
		return n.units.Proof().IsComplete() && !slices.Contains(data.MeshServices, programs.WithoutSidecar(service.Unit))
	}

	isEnabled := func(name string) bool { return slices.Contains(n.enabledServices, name) }
	return len(n.enabledServices) > 0 && len(service.LDAPServices) > 0 &&
		!slices.ContainsFunc(service.LDAPServices, isEnabled)
}
