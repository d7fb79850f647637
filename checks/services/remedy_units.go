package services

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/xslices"
)

var zmcontrolStartRemedy = checks.Fixf("If they were not stopped on purpose, start the mail services. "+
	"The command leaves those alone that are running.").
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
	return remedy.Then(checks.Fixf("If they were not stopped on purpose, start Carbonio's units.").RunHere("systemctl start %s", units))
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
// They are no tasks of the playbook, because a unit that has not failed was stopped by somebody, perhaps on purpose.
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
		return checks.Fixf("If %s was not disabled on purpose, start it, now and at boot.", toEnable).
			Do(fix.EnableUnit{Unit: toEnable, Now: true})

	case problemStopped:
		showLog := checks.Fixf("Read the log of %s, to learn why it was stopped.", unit).RunHere("journalctl -u %s -n 50", unit)
		return showLog.Repeatable().Then(checks.Fixf("If %s was not stopped on purpose, start it.", unit).Do(start))
	}

	findCause := checks.Fixf("Find out why %s fails, and restart it when the cause is removed.", unit).
		RunHere("systemctl status %s\njournalctl -u %[1]s -n 50", unit).
		Repeatable()
	return n.occupiedPortsRemedy(service).Then(findCause)
}

// occupiedPortsRemedy returns the commands that show which programs respond on the ports of a failed service.
// It returns no remedy if none responds, or if the service is running between two failures and may respond itself.
func (n *nodeServices) occupiedPortsRemedy(service serviceStatus) checks.Remedy {
	data, _ := n.units.Data()
	unit, _ := data.findUnit(service.unitFile)
	ports := n.respondingPortsByUnit[checks.UnitRef(service.unit, n.Node)]
	if len(ports) == 0 || unit.Active == "active" {
		return nil
	}

	remedy := checks.Fixf("Something responds on a port of %s although it is down. Find out whether another program has taken the port.",
		service.unit)
	for _, port := range ports {
		remedy = remedy.RunHere("ss -ltnp 'sport = :%d'", port)
	}
	return remedy.Repeatable()
}

// unmaskRemedy returns the command that unmasks units. It is never automated, because only a person masks a unit.
func unmaskRemedy(units []string) checks.Remedy {
	return checks.Fixf("If the reason for masking no longer applies, unmask %s.", units).
		RunHere("systemctl unmask %s", units)
}
