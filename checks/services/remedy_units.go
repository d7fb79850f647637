package services

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/x/xslices"
)

var zmcontrolStartRemedy = checks.Fixf("Start the mail services, unless they were stopped on purpose. The command "+
	"does not affect running services.").
	RunHere("%s", fix.AsZextras("zmcontrol start"))

// startAllRemedy returns the commands that start services which are down together.
func (n *nodeServices) startAllRemedy(down []serviceStatus) checks.Remedy {
	var remedy checks.Remedy
	if slices.ContainsFunc(down, serviceStatus.isFromZmcontrol) {
		remedy = zmcontrolStartRemedy
	}

	data, _ := n.units.Data()
	startable := xslices.Filter(down, func(service serviceStatus) bool { return n.startsWithAll(service, down) })
	units := xslices.Filter(xslices.Map(startable, func(service serviceStatus) string { return service.unitFile }), data.canStart)
	if len(units) == 0 {
		return remedy
	}

	// Postfix starts at once, but amavis only when configd listens. Mail that arrives between the two makes Postfix avoid amavis.
	var reload checks.Remedy
	if slices.Contains(units, programs.Postfix.UnitFile()) {
		reload = checks.Fixf("When all have started, reload Postfix, which otherwise waits five minutes for a filter that was late.").
			RunHere("%s", programs.Postfix.Reload)
	}

	// carbonio.target starts only the targets that are enabled.
	if targets := data.findDisabledTargets(down); len(targets) > 0 {
		return checks.Fixf("Enable and start Carbonio's systemd targets, unless they were disabled on purpose.").
			RunHere("systemctl enable --now %s", targets).
			Then(reload)
	}

	// Where zmcontrol starts the mail services, carbonio.target would start them a second time.
	if data.canStart("carbonio.target") && !n.OS.UsesZmcontrol() {
		units = xslices.Filter([]string{"service-discover.target", "carbonio.target"}, data.canStart)
	}
	return remedy.Then(checks.Fixf("Start Carbonio's units, unless they were stopped on purpose.").RunHere("systemctl start %s", units), reload)
}

// findDisabledTargets returns the mail targets that must be enabled to start the services, or nil if that is not enough.
func (d unitsData) findDisabledTargets(down []serviceStatus) []string {
	var targets []string
	for _, service := range down {
		target, masked := d.findUnitToEnable(service.unitFile)
		if service.problem != problemDisabled || len(masked) > 0 || !slices.Contains(programs.MailTargets, target) {
			return nil
		}
		targets = append(targets, target)
	}
	return xslices.SortedUnique(targets)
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
	unit := service.Unit
	data, _ := n.units.Data()

	if service.problem == problemAdvancedDown {
		return checks.Fixf("Find out why Carbonio Advanced has not started. It takes a few minutes to start after " +
			"a mailbox restart.").
			InspectHere(grepModuleErrorsCommand)
	}
	if known, isKnown := findKnownError(unit, service.errorLines); isKnown {
		if service.isFromZmcontrol() {
			return known.remedy.Then(checks.Fixf("Then restart the mailbox.").RunHere("%s", service.Command(n.OS, programs.Restart)))
		}
		return known.remedy.Then(n.restartRemedy(service))
	}
	if service.isFromZmcontrol() && unit != programs.Consul.Unit {
		return n.zmcontrolRemedy(service)
	}

	start := fix.StartUnit{Unit: unit}
	switch {
	case service.problem == problemMasked:
		return unmaskRemedy([]string{unit}).Do(start)
	case service.problem == problemNoMeshToken:
		return apply.PendingSetups.Do(start)

	case service.problem == problemDisabled:
		toEnable, masked := data.findUnitToEnable(service.unitFile)
		if len(masked) > 0 {
			return unmaskRemedy(masked)
		}
		return n.occupiedPortsRemedy(service).Then(checks.Fixf("Enable and start %s, unless it was disabled on purpose.", toEnable).
			Do(fix.EnableUnit{Unit: toEnable, Now: true}))

	case len(n.heldPorts(service)) > 0:
		return n.occupiedPortsRemedy(service).Then(n.restartRemedy(service))

	case !n.wouldFailAgain(service):
		showLog := checks.Fixf("Read the log of %s to see why it was stopped.", unit).InspectHere("journalctl -u %s -n 50", unit)
		return showLog.Then(checks.Fixf("Start %s, unless it was stopped on purpose.", unit).Do(start))
	}

	correct := checks.Fixf("Read the log of %s to see why it failed, and correct the cause.", unit).
		InspectHere("journalctl -u %s -n 50", unit)
	for _, file := range programs.ByUnit(unit).Logs {
		if file.Tag == "" {
			correct = correct.InspectHere("tail -n 50 %s", file.Path)
		}
	}
	return n.occupiedPortsRemedy(service).Then(correct, service.templateRemedy(), service.deniedFileRemedy(), n.restartRemedy(service))
}

// zmcontrolRemedy returns the steps that start a service which zmcontrol runs. They are the same for programs that were
// simply stopped, so that those share an entry.
func (n *nodeServices) zmcontrolRemedy(service serviceStatus) checks.Remedy {
	// zmcontrol does not record whether a program has failed, and a JVM or MariaDB may do so without a fatal line.
	mayHaveFailed := n.wouldFailAgain(service) || service.Output != "" || service.Program == programs.MariaDB

	files := []string{programs.MailLog}
	if own := logFilesOf(service.Program); mayHaveFailed && len(own) > 0 {
		files = own
	}
	showLogs := shell.Commandf("tail -n 50 %s", files)
	if data, _ := n.units.Data(); data.HasRunTemplates {
		showLogs = shell.Lines(showLogs, shell.Commandf("journalctl -u 'carbonio-run-*' -n 50"))
	}

	known := n.occupiedPortsRemedy(service).Then(service.deniedFileRemedy())
	if len(known) > 0 || !mayHaveFailed {
		return known.Then(service.templateRemedy(), zmcontrolStartRemedy).InspectHere("%s", showLogs)
	}
	return checks.Fixf("Look for an error in the log of %s, and correct the cause if it is still current.", service.Unit).
		InspectHere("%s", showLogs).
		Then(service.templateRemedy(), zmcontrolStartRemedy)
}

// logFilesOf returns the files in which a program may have left the reason for its end.
func logFilesOf(program *programs.Program) []string {
	files := xslices.Map(program.Logs, func(log programs.Log) string { return log.Path })
	if program.Output == "" {
		return files
	}
	return xslices.AppendMissing(files, program.Output)
}

// templateRemedy returns the sentence that leads from a generated file in the service's errors to its template, or nil.
func (s serviceStatus) templateRemedy() checks.Remedy {
	if file, isNamed := s.FindGeneratedFile(strings.Join(s.errorLines.Shown(), "\n")); isNamed {
		return apply.InTemplate(file)
	}
	return nil
}

// restartRemedy returns the step that follows the correction of a unit that has failed under systemd.
func (n *nodeServices) restartRemedy(service serviceStatus) checks.Remedy {
	advice := checks.Fixf("Then restart the service.")
	if n.mayWorkAgain(service) {
		advice = checks.Fixf("Then restart the service, unless it already works again.")
	}
	return advice.RunHere("%s", programs.RecoverUnitCommand(service.Unit))
}

// unmaskRemedy returns the command that unmasks units. It is never automated, because only a person masks a unit.
func unmaskRemedy(units []string) checks.Remedy {
	return checks.Fixf("Unmask %s, unless it was masked on purpose.", units).
		RunHere("systemctl unmask %s", units)
}
