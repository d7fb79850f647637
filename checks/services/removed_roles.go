package services

// This file reports a role whose package is gone although LDAP still enables it, as after an upgrade in which apt has
// resolved a conflict by removing the package.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// servicesByRole holds what users lose with a role. The loss of LDAP shows in the checks of its clients.
var servicesByRole = map[platform.Component][]userservice.Service{
	platform.ComponentMTA:       userservice.All,
	platform.ComponentProxy:     {userservice.Webmail, userservice.MailClients},
	platform.ComponentMailstore: {userservice.IncomingMail, userservice.Webmail, userservice.MailClients},
}

// findRemovedRoles returns, by node, the roles that LDAP gives to a node that lacks their packages. A discovery on another
// node shows LDAP's roles too.
func findRemovedRoles(scope checks.Scope, observations checks.Observations) map[string][]programs.Role {
	enabledByNode := findEnabledServices(observations)

	removed := map[string][]programs.Role{}
	for result := range packagesProbe.Results(observations) {
		if !result.Proof().IsComplete() {
			continue
		}

		node := result.Vantage
		data, _ := result.Data()
		enabled, _ := enabledByNode[node].Data()
		removed[node] = xslices.Filter(programs.Roles, func(role programs.Role) bool {
			isEnabled := slices.Contains(enabled, role.Main().LDAPServices[0]) ||
				scope.Topology.Discovery != nil && scope.Node(node).Has(role.Component)
			return isEnabled && !slices.ContainsFunc(packagesOf(role), data.hasAnyEditionOf)
		})
	}
	return removed
}

// hasLostRoleOf reports whether the service belongs to a role whose package was removed.
func (n *nodeServices) hasLostRoleOf(service serviceStatus) bool {
	return slices.ContainsFunc(n.removedRoles, func(role programs.Role) bool { return slices.Contains(role.Programs, service.Program) })
}

func packagesOf(role programs.Role) []string {
	i := slices.IndexFunc(platform.Components, func(info platform.ComponentInfo) bool { return info.Component == role.Component })
	return platform.Components[i].Packages
}

// judgeRemovedRole returns the failure that explains all that is wrong with the role's programs.
func (nodes servicesByNode) judgeRemovedRole(scope checks.Scope, result packagesResult, role programs.Role) checks.Finding {
	node, title, packageName := result.Vantage, role.Component.Title(), packagesOf(role)[0]

	finding := packagesCheck.Fail(result, checks.ServiceTarget(title, node),
		"LDAP lists %s as %s, but %s is not installed on that node", node, title, packageName).
		Got("not installed").
		Want("%s", packageName).
		WithRemedy(reinstallRemedy(scope.Vantage(node).OS, role)).
		CausedBy(checks.InstallationRef(node))
	finding = headline.Mark(finding, packageName+" is not installed", packageName+" is installed now")
	finding = fault.NoPackage.Of(string(role.Component), node).Mark(finding)
	finding.ExplainsUnits = true
	finding.Marks.Add(mark.FixStartsUnits)

	// The removal stops the role's target, and so these two, which are part of every target.
	stopped := append([]*programs.Program{programs.Configd, programs.Stats}, role.Programs...)
	if role.Sidecar != nil {
		stopped = append(stopped, role.Sidecar)
	}
	for _, program := range stopped {
		if service, _ := nodes.findService(program.Unit, node); service.state == runStateRunning {
			continue
		}

		// A unit whose file is gone has no finding of its own.
		finding = fault.NoPackage.Of(program.Unit, node).Mark(finding).WithAliases(program.Ref(node))
		finding.Units = append(finding.Units, program.Unit)
	}

	// The program has a package of its own, so it may still run.
	main, _ := nodes.findService(role.Main().Unit, node)
	mayRun := nodes[node] == nil || main.state == runStateRunning

	for _, service := range servicesByRole[role.Component] {
		effect := service.Broken("%s is not installed", packageName)
		if mayRun {
			effect = effect.InDoubt()
		}
		finding = finding.Shows(effect.Through(role.Component, node))
	}
	for _, port := range platform.Ports {
		if !mayRun && programs.ByPort(port) == role.Main() {
			finding = fault.MarkStopped(finding, node, port.Number)
		}
	}
	return finding
}

// reinstallRemedy follows the scripts of the roles' packages, which enable the units, but start nothing.
func reinstallRemedy(system checks.OS, role programs.Role) checks.Remedy {
	packageName := packagesOf(role)[0]
	install := shell.PerOS(shell.Commandf("apt install %s", packageName), shell.Commandf("dnf install %s", packageName))

	start := shell.Commandf("systemctl start %s", role.Target)
	if system.UsesZmcontrol() {
		start = fix.AsZextras("zmcontrol start")
	}
	if role.Sidecar != nil {
		start = shell.Lines(start, role.Sidecar.Command(system, programs.Start))
	}

	return checks.Fixf("Install %s again, unless it was removed on purpose. Do not confirm if that would remove or upgrade other "+
		"packages of Carbonio.", packageName).
		RunHere("%s", install).
		Then(
			apply.PendingSetups,
			checks.Fixf("Then start its services.").RunHere("%s", start),
			checks.Fixf(`If the role has moved to another node, run only "carbonio prov ms $(zmhostname) -zimbraServiceEnabled %s" as the user zextras.`,
				role.Main().LDAPServices[0]))
}
