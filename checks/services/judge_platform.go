package services

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// judgeServiceManager returns a finding on whether the mail services are managed by the right tool, systemd or
// zmcontrol. Carbonio's scripts leave the services to systemd as soon as one of the mail services' systemd targets is
// enabled (see Carbonio's Systemd.pm).
func (n *nodeServices) judgeServiceManager() checks.Finding {
	data, ok := n.units.Data()
	if !ok {
		return serviceManagerCheck.UnknownFromProbe(n.units, n.Node)
	}

	var targets, enabledTargets, activeServices []string
	for _, unit := range data.Units {
		if slices.Contains(programs.MailTargets, unit.Name) {
			targets = append(targets, unit.Name)
			if unit.File == "enabled" {
				enabledTargets = append(enabledTargets, unit.Name)
			}
		}

		// A configd that starts the other services in template units may have a unit of its own on every system.
		mayHaveUnit := data.HasRunTemplates && unit.Name == programs.Configd.UnitFile()
		isActive := runstate.OfUnit(unit) != runstate.Stopped && unit.Active != "failed"
		if programs.ByUnit(unit.Name).IsMailService() && isActive && !mayHaveUnit {
			activeServices = append(activeServices, unit.Name)
		}
	}

	switch {
	case n.OS.UsesZmcontrol():
		return n.judgeZmcontrolNode(enabledTargets, activeServices)
	case n.OS.ID == "":
		return serviceManagerCheck.Unknown(n.units, n.Node,
			"the operating system of %s is unknown, so it is unclear whether systemd or zmcontrol should start its "+
				"mail services", n.Node)
	case len(targets) == 0:
		return serviceManagerCheck.Skip(n.units, n.Node, "%s has no mail services", n.Node)
	case len(enabledTargets) == 0:
		return serviceManagerCheck.Fail(n.units, n.Node,
			"none of Carbonio's systemd targets is enabled on %s, so zmcontrol would start a second copy of the services", n.Node).
			Got("%s disabled in systemd", english.List(targets)).
			Want("enabled systemd targets").
			WithRemedy(data.enableTargetsRemedy(targets)).
			CausedBy(startAtBootCheck.Ref(n.Node), disabledTargetsRef(n.Node))
	}
	return serviceManagerCheck.Pass(n.units, n.Node, "systemd starts the mail services on %s", n.Node)
}

// disabledTargetsRef names the failure of a node whose mail services are all down because their targets are disabled.
func disabledTargetsRef(node string) checks.FindingRef {
	return checks.UnitRef("disabled targets", node)
}

// enableTargetsRemedy returns the command that enables the targets, or that unmasks them if any is masked.
func (d unitsData) enableTargetsRemedy(targets []string) checks.Remedy {
	if masked := xslices.Filter(targets, d.isMasked); len(masked) > 0 {
		return unmaskRemedy(masked)
	}
	return checks.Fixf("Enable the systemd targets for the mail services.").RunHere("systemctl enable %s", targets)
}

// judgeZmcontrolNode returns a failure if systemd manages any mail service on a system that uses zmcontrol.
func (n *nodeServices) judgeZmcontrolNode(enabledTargets, activeServices []string) checks.Finding {
	system := cmp.Or(n.OS.Pretty, strings.TrimSpace(n.OS.ID+" "+n.OS.Version), "this system")

	if len(enabledTargets) > 0 {
		remedy := checks.Fixf("Disable Carbonio's systemd targets, so that only zmcontrol starts the mail services.").
			RunHere("systemctl disable %s", enabledTargets)
		return serviceManagerCheck.Fail(n.units, n.Node,
			"zmcontrol manages the services on %s, but %s %s also enabled in systemd",
			n.Node, english.List(enabledTargets), english.ByCount(len(enabledTargets), "is", "are")).
			Got("%s enabled in systemd on %s", english.List(enabledTargets), system).
			Want("only zmcontrol to start the mail services").
			WithRemedy(remedy)
	}

	if len(activeServices) > 0 {
		services := strings.Join(activeServices, ", ")
		remedy := checks.Fixf("Stop the units and start the services with zmcontrol. This interrupts the services, "+
			"so do it when usage is low.").
			RunHere("systemctl stop %s &&\n%s", activeServices, fix.AsZextras("zmcontrol start"))
		return serviceManagerCheck.Fail(n.units, n.Node,
			"zmcontrol manages the services on %s, but %s %s started with systemctl",
			n.Node, english.List(activeServices), english.ByCount(len(activeServices), "was", "were")).
			Got("%s running under systemd on %s", services, system).
			Want("only zmcontrol to start the mail services").
			WithRemedy(remedy)
	}

	return serviceManagerCheck.Pass(n.units, n.Node,
		"the mail services on %s are started only by zmcontrol", n.Node)
}
