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

// observeEnabledServices returns the values of zimbraServiceEnabled in the node's LDAP entry.
func observeEnabledServices(ctx context.Context, host checks.Host, _ targetWithoutParams) ([]string, error) {
	snapshot, err := provisioning.Read(ctx, host)
	if err != nil {
		return nil, err
	}
	return snapshot.Server.Values(provisioning.ServiceEnabled), nil
}

// findEnabledServices returns that probe's results by node.
func findEnabledServices(observations checks.Observations) map[string]checks.LocalResult[[]string] {
	enabled := map[string]checks.LocalResult[[]string]{}
	for result := range enabledServicesProbe.Results(observations) {
		enabled[result.Vantage] = result
	}
	return enabled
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

	enabled, _ := n.enabled.Data()
	isEnabled := func(name string) bool { return slices.Contains(enabled, name) }
	return len(enabled) > 0 && len(service.LDAPServices) > 0 && !slices.ContainsFunc(service.LDAPServices, isEnabled)
}
