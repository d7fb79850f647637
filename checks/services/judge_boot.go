package services

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// judgeStartAtBoot returns a failure if anything that runs now would not start after a reboot.
// If usesInitScript is set, the mail services start only if the init script runs.
func (n *nodeServices) judgeStartAtBoot(usesInitScript bool) checks.Finding {
	data, ok := n.units.Data()
	if !ok {
		return startAtBootCheck.UnknownFromProbe(n.units, n.Node)
	}

	active := xslices.Filter(data.Units, n.isRunningSystemdDaemon)
	var notAtBoot []string
	for _, unit := range active {
		if !data.startsAtBoot(unit.Name) && !n.isSwitchedOff(unit.Name) {
			notAtBoot = append(notAtBoot, unit.Name)
		}
	}

	affected := slices.Clone(notAtBoot)
	var gotLines []string
	var initScriptRemedy checks.Remedy
	if usesInitScript {
		gotLines, initScriptRemedy = data.initScriptFaults()
		if len(gotLines) > 0 {
			affected = slices.Insert(affected, 0, "the mail services")
		}
	}
	if len(notAtBoot) > 0 {
		gotLines = append(gotLines, "no systemd target that starts "+english.List(notAtBoot)+" at boot")
	}

	switch {
	case len(affected) > 0:
		finding := startAtBootCheck.Fail(n.units, n.Node,
			"%s will not start after a reboot of %s", summarizeUnits(affected), n.Node).
			Got("%s", multiline.Join(gotLines)).
			Want("every service to start at boot").
			WithRemedy(data.startAtBootRemedy(notAtBoot).Then(initScriptRemedy))
		if len(affected) == 1 && len(notAtBoot) == 1 {
			return headline.Unit(notAtBoot[0]).Mark(finding, "won't start at boot", "now starts at boot")
		}
		return finding
	case len(active) == 0:
		return startAtBootCheck.Skip(n.units, n.Node, "no Carbonio units are running under systemd on %s", n.Node)
	case usesInitScript && data.Init == "":
		return startAtBootCheck.Pass(n.units, n.Node,
			"the running Carbonio units on %s start at boot, but the init script was not checked", n.Node)
	}
	return startAtBootCheck.Pass(n.units, n.Node,
		"all running Carbonio units on %s start at boot (%d checked)", n.Node, len(active))
}

// isRunningSystemdDaemon reports whether a long-running unit is active, and systemd is responsible for starting it.
func (n *nodeServices) isRunningSystemdDaemon(unit systemd.UnitDetails) bool {
	isStartedByZmcontrol := programs.ByUnit(unit.Name).IsRunByZmcontrol(n.OS)
	return unit.Active == "active" && unit.Type != "oneshot" && unit.Name != programs.InitScriptUnit && !isStartedByZmcontrol
}

// startAtBootRemedy returns the commands that make the units start at boot.
func (d unitsData) startAtBootRemedy(units []string) checks.Remedy {
	var allToEnable, allMasked []string
	for _, unit := range units {
		toEnable, masked := d.findUnitToEnable(unit)
		if len(masked) == 0 {
			allToEnable = append(allToEnable, toEnable)
		}
		allMasked = append(allMasked, masked...)
	}

	var remedy checks.Remedy
	if len(allToEnable) > 0 {
		remedy = checks.Fixf("Enable the units that must start at boot.")
	}
	for _, unit := range xslices.SortedUnique(allToEnable) {
		remedy = remedy.Automate(fix.EnableUnit{Unit: unit})
	}

	if len(allMasked) > 0 {
		remedy = remedy.Then(unmaskRemedy(xslices.SortedUnique(allMasked)))
	}
	return remedy
}

// startsAtBoot reports whether systemd starts the unit at boot. It follows WantedBy and RequiredBy from the unit up to
// a systemd target of the operating system, such as multi-user.target.
// "systemctl is-enabled" cannot answer this question. Carbonio's packages link their services to Carbonio's systemd
// targets, and systemd calls such a service "disabled" although it starts at boot.
func (d unitsData) startsAtBoot(name string) bool { return d.leadsToSystemTarget(name, len(d.Units)) }

// leadsToSystemTarget reports whether a systemd target of the operating system, such as multi-user.target, pulls in the
// named unit. The target may do so through a chain of at most maxSteps Carbonio units, none of which is masked.
func (d unitsData) leadsToSystemTarget(name string, maxSteps int) bool {
	unit, isCarbonioUnit := d.findUnit(name)
	if !isCarbonioUnit {
		// The unit belongs to the operating system.
		// Its targets, such as multi-user.target and timers.target, start at boot.
		return strings.HasSuffix(name, ".target")
	}
	if maxSteps <= 0 || unit.Load == "masked" {
		return false
	}

	return slices.ContainsFunc(unit.By, func(wantedBy string) bool {
		return wantedBy != name && d.leadsToSystemTarget(wantedBy, maxSteps-1)
	})
}

// findUnitToEnable returns the systemd unit that must be enabled so that the named unit starts at boot.
// It climbs from the named unit to a Carbonio unit that wants it, and so on, and returns the last unit that it reaches.
// It never climbs above a systemd target of the mail services, because zmcontrol tests whether those targets are
// enabled.
//
// It also returns the masked units on the way. While there is one, enabling either fails or has no effect.
func (d unitsData) findUnitToEnable(name string) (toEnable string, masked []string) {
	chain := []string{name}
	for !slices.Contains(programs.MailTargets, name) {
		// Units may want each other in a cycle, so none is visited twice.
		parents := xslices.Filter(d.Units, func(parent systemd.UnitDetails) bool {
			return !slices.Contains(chain, parent.Name) && d.isWantedBy(name, parent.Name)
		})
		if len(parents) == 0 {
			break
		}

		firstUnmasked := slices.IndexFunc(parents, func(parent systemd.UnitDetails) bool { return !d.isMasked(parent.Name) })
		name = parents[max(firstUnmasked, 0)].Name
		chain = append(chain, name)
	}
	return name, xslices.Filter(chain, d.isMasked)
}

// isWantedBy reports whether parent wants or requires the named unit.
func (d unitsData) isWantedBy(name, parent string) bool {
	return slices.ContainsFunc(d.Units, func(unit systemd.UnitDetails) bool {
		return unit.Name == name && slices.Contains(unit.By, parent)
	})
}

// summarizeUnits names one or two units, and counts more, which would push the verb out of a line.
func summarizeUnits(units []string) string {
	if len(units) <= 2 {
		return english.List(units)
	}
	return units[0] + " and " + english.Count(len(units)-1, "other service")
}
