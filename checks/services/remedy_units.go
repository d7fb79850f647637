package services

import (
	"regexp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/xslices"
)

var zmcontrolStartRemedy = checks.Fixf("Start the mail services. The command leaves those alone that are running.").
	RunHere("%s", fix.AsZextras("zmcontrol start"))

// startAllRemedy returns the commands that start services which are down together.
func (n *nodeServices) startAllRemedy(down []serviceStatus) checks.Remedy {
	var remedy checks.Remedy
	if slices.ContainsFunc(down, serviceStatus.isFromZmcontrol) {
		remedy = zmcontrolStartRemedy
	}

	data, _ := n.units.Data()
	units := xslices.Filter(xslices.Map(down, func(service serviceStatus) string { return service.unitFile }), data.canStart)
	if len(units) == 0 {
		return remedy
	}

	// Where zmcontrol starts the mail services, carbonio.target would start them a second time.
	if data.canStart("carbonio.target") && !n.OS.UsesZmcontrol() {
		units = xslices.Filter([]string{"service-discover.target", "carbonio.target"}, data.canStart)
	}
	return remedy.Then(checks.Fixf("Start Carbonio's units.").RunHere("systemctl start %s", units))
}

// canStart reports whether the unit exists and is not masked.
func (d unitsData) canStart(name string) bool {
	unit, exists := d.findUnit(name)
	return exists && unit.Load != systemd.LoadStateNotFound && !d.isMasked(name)
}

func (d unitsData) isMasked(name string) bool {
	unit, _ := d.findUnit(name)
	return unit.Load == "masked"
}

// startRemedy returns the commands that start a service, with zmcontrol or systemd as the node requires.
func (n *nodeServices) startRemedy(service serviceStatus) checks.Remedy {
	unit := service.unit
	data, _ := n.units.Data()

	if service.problem == problemAdvancedDown {
		return checks.Fixf("Find out why Carbonio Advanced has not started. After a restart of the mailbox it takes minutes.").
			RunHere(grepModuleErrorsCommand).
			Repeatable()
	}
	if service.isFromZmcontrol() && unit != meshAgentUnit {
		if data.HasRunTemplates {
			return zmcontrolStartRemedy.RunHere("journalctl -u 'carbonio-run-*' -n 50")
		}
		return zmcontrolStartRemedy.RunHere("tail -n 50 " + mailLogPath)
	}

	start := fix.StartUnit{Unit: unit}
	switch service.problem {
	case problemMasked:
		return unmaskRemedy([]string{unit}).Do(start)
	case problemNoMeshToken:
		return pendingSetupsRemedy.Do(start)

	case problemDisabled:
		toEnable, masked := data.findUnitToEnable(service.unitFile)
		if len(masked) > 0 {
			return unmaskRemedy(masked)
		}
		advice := checks.Fixf("Start %s, now and at boot.", toEnable)
		return automateUnlessClustered(advice, fix.EnableUnit{Unit: toEnable, Now: true}, unit, toEnable)

	case problemStopped:
		showLog := checks.Fixf("Read its log, to learn why it was stopped.").RunHere("journalctl -u %s -n 50", unit)
		return automateUnlessClustered(checks.Fixf("Start %s.", unit), start, unit).Then(showLog.Repeatable())
	}

	return checks.Fixf("Find out why %s fails, and restart it when the cause is removed.", unit).
		RunHere("systemctl status %s\njournalctl -u %[1]s -n 50", unit).
		Repeatable()
}

// unmaskRemedy returns the command that unmasks units. It is never automated, because only a person masks a unit.
func unmaskRemedy(units []string) checks.Remedy {
	return checks.Fixf("Unmask %s, unless the reason for masking still applies.", units).
		RunHere("systemctl unmask %s", units)
}

// clusteredUnitPattern matches the systemd units that are unsafe to start without knowing the state of the other nodes.
// Such a unit is a cluster member, starts one, or runs a service that another node may have taken over.
var clusteredUnitPattern = regexp.MustCompile(
	`kafka|zookeeper|ldap|directory|patroni|postgres|-db|service-discover|appserver|mailbox|habeat|message-|memcached|^carbonio\.target`)

// automateUnlessClustered returns the advice with an action that starts the given units. The action is proposed for the
// playbook unless one of the units matches clusteredUnitPattern.
func automateUnlessClustered(advice checks.Remedy, action checks.AutomatableAction, units ...string) checks.Remedy {
	if slices.ContainsFunc(units, clusteredUnitPattern.MatchString) {
		return advice.Do(action)
	}
	return advice.Automate(action)
}
