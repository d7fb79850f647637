package services

// This file gives a state to each mail service on a node where zmcontrol runs them. The source is the list of processes.
// Where that is hidden, and in observations up to release 0.8.0, it is "zmcontrol status" together with the ports.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/probe/confine"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

type (
	processesResult = checks.ProbeResult[[]platform.Component, processesData]
	zmcontrolResult = checks.LocalResult[[]zmcontrolService]
)

// collectZmcontrolServices adds the services that zmcontrol runs, and drops the results on which no state rests.
func (n *nodeServices) collectZmcontrolServices(states runstate.Node) {
	var rows []serviceStatus
	if n.zmcontrol != nil {
		listed, _ := n.zmcontrol.Data()
		rows = slices.Concat(xslices.Map(listed, n.statusesOfRow)...)
	}
	isZmcontrolLeftOut := n.zmcontrol != nil && n.zmcontrol.ProbeError().Code == confine.CodeLeftOut

	switch {
	case n.processes != nil && n.processes.Proof().IsComplete():
		n.addProcesses(states)

		// zmcontrol adds only whether Carbonio Advanced is up in a running mailbox.
		rows = xslices.Filter(rows, func(row serviceStatus) bool { return !row.IsMailService() })
		if isZmcontrolLeftOut || indexOfUnit(n.servicesInState(runStateRunning), programs.Mailbox.Unit) < 0 {
			n.zmcontrol = nil
		}

	case n.processes == nil && isZmcontrolLeftOut:
		for _, program := range programs.MailServices {
			if n.hasNoOpenPort(program) && n.isKnownToBeEnabled(program) {
				rows, n.zmcontrol = append(rows, statusWithoutPorts(program)), nil
			}
		}

	case n.zmcontrol != nil:
		n.processes = nil
	}

	for _, row := range rows {
		n.addZmcontrolService(allowForStart(row, states))
	}
}

// addProcesses adds the programs that have a process, and those that lack one although they are expected to run.
func (n *nodeServices) addProcesses(states runstate.Node) {
	data, _ := n.processes.Data()
	for _, program := range programs.MailServices {
		service := allowForStart(data.statusOf(program), states)
		mayBeEnabled := n.mayHave(program) && !program.IsOptional
		switch {
		case slices.Contains(data.Running, program.Unit), n.isKnownToBeEnabled(program),
			mayBeEnabled && service.state == runStateInTransition:
			n.addZmcontrolService(service)
		case mayBeEnabled:
			n.mayLackServices = true
		}
	}
}

func (d processesData) statusOf(program *programs.Program) serviceStatus {
	switch {
	case !slices.Contains(d.Running, program.Unit):
		return stoppedStatus(program, checks.Textf("no process"), d.LastWords[program.Unit])
	case program == programs.Mailbox && len(d.MailboxStart.ErrorLines) > 0:
		stuck := stoppedStatus(program, checks.Textf("a process that is still starting"), d.MailboxStart)
		stuck.problem = problemRepeatsError
		return stuck
	}
	return serviceStatus{Program: program, state: runStateRunning}
}

// mayHave reports whether one of the node's roles brings a program, and LDAP is not known to disable it.
func (n *nodeServices) mayHave(program *programs.Program) bool {
	return program.BelongsOn(n.roles) && !n.isSwitchedOff(program.Unit)
}

// isKnownToBeEnabled reports whether zmcontrol would start the program. Without LDAP, that is known only of the programs
// that the node's roles cannot do without.
func (n *nodeServices) isKnownToBeEnabled(program *programs.Program) bool {
	enabled, _ := n.enabled.Data()

	switch {
	case program == programs.Milter && n.processes != nil:
		// The release with the template units has another milter, whose process is not known.
		data, _ := n.processes.Data()
		units, _ := n.units.Data()
		return data.IsMilterEnabled && !units.HasRunTemplates && n.isKnownToBeEnabled(programs.Postfix)
	case program.IsOptional:
		return false
	case len(enabled) > 0:
		return !n.isSwitchedOff(program.Unit)
	}
	return program.IsIndispensable() && program.BelongsOn(n.roles)
}

func stoppedStatus(program *programs.Program, reported checks.Text, words lastWords) serviceStatus {
	return serviceStatus{
		Program:       program,
		state:         runStateDown,
		problem:       problemStopped,
		reportedState: reported,
		onlyWarns:     program.IsMinor,
		errorLines:    words.ErrorLines,
		quotesOutput:  words.IsOutput,
		busyPorts:     words.BusyPorts,
	}
}

// allowForStart returns the service with its state during a boot, or during a recovery of MariaDB.
func allowForStart(service serviceStatus, states runstate.Node) serviceStatus {
	states.Zmcontrol = map[string]bool{service.Unit: service.state != runStateDown}
	status := states.StatusOf(service.Program)
	if status.State == runstate.Starting {
		// Whatever it has logged is from before this start.
		return serviceStatus{Program: service.Program, state: runStateInTransition, problem: problemsByReason[status.Reason]}
	}

	service.justStarted = status.Reason == runstate.JustStarted
	return service
}

// addZmcontrolService adds a service, which replaces an earlier status only if it is down. The Consul agent always keeps the
// status from systemd, which gives more details.
func (n *nodeServices) addZmcontrolService(service serviceStatus) {
	i := indexOfUnit(n.services, service.Unit)
	switch {
	case i < 0:
		n.services = append(n.services, service)
	case service.state == runStateDown && service.Program != programs.Consul:
		n.services[i] = service
	}
}

// statusesOfRow returns the states that a row of "zmcontrol status" shows.
func (n *nodeServices) statusesOfRow(row zmcontrolService) []serviceStatus {
	main, named := programs.ByZmcontrolName(row.Name), row.program()

	// From 26.3 until 26.6, zmcontrol reports a running memcached as stopped (Carbonio issue CO-3808).
	isMisreported := row.Name == "memcached" && !n.Release.Before(platform.Release26_3) &&
		n.Release.Before(platform.Release26_6)
	switch {
	case row.Running, isMisreported:
		return []serviceStatus{{Program: main, state: runStateRunning}}
	case main.IsOptional:
		return []serviceStatus{{Program: main, state: runStateNotNeeded}}
	case row.Name == advancedName:
		main.Impact = "logins, backups and mail storage"
		return []serviceStatus{{Program: main, state: runStateDown, problem: problemAdvancedDown, reportedState: checks.Textf("%s", row.Detail)}}
	}

	reported := checks.Textf("%s: Stopped", row.Name)
	if row.Detail != "" {
		reported = checks.Textf("%s\n%s", reported, row.Detail)
	}
	statuses := []serviceStatus{stoppedStatus(named, reported, row.lastWords)}

	// Releases up to 0.8.0 stored only the first line, so the row's own program may be down as well.
	if named.Unit != main.Unit && n.hasNoOpenPort(main) {
		statuses = append(statuses, statusWithoutPorts(main))
	}
	return statuses
}

// hasNoOpenPort reports whether a program refuses connections, and listens on none of its ports at any address.
func (n *nodeServices) hasNoOpenPort(program *programs.Program) bool {
	isHeldByOther := func(port occupiedPort) bool { return isHeldByOtherProgram(program, port) }
	return n.isRefusing[program.Unit] && xslices.All(n.occupiedPortsByUnit[program.Ref(n.Node)], isHeldByOther)
}

func statusWithoutPorts(program *programs.Program) serviceStatus {
	return stoppedStatus(program, checks.Textf("none of its ports is open"), lastWords{})
}

// withZmcontrolGroup relates the finding on a program that is stopped or starting to the others of its row in "zmcontrol status".
func (n *nodeServices) withZmcontrolGroup(finding checks.Finding, program *programs.Program) checks.Finding {
	for _, main := range programs.MailServices {
		if !slices.Contains(main.Members, program) {
			continue
		}

		if !main.DependsOn(program) {
			finding = finding.CausedBy(main.Ref(n.Node))
		}
	}

	// zmantivirusctl stops amavis too, and then no mail reaches the scanner.
	if program == programs.ClamAV {
		finding = finding.CausedBy(programs.Amavis.Ref(n.Node))
	}

	followers := xslices.Filter(program.Members, func(member *programs.Program) bool { return !program.DependsOn(member) })
	return n.withAliasesForUnlisted(finding, followers)
}

// withAliasesForUnlisted lets a finding explain the failures of the programs whose state is not known, but which its fix starts.
func (n *nodeServices) withAliasesForUnlisted(finding checks.Finding, started []*programs.Program) checks.Finding {
	for _, program := range started {
		if n.mayHave(program) && indexOfUnit(n.services, program.Unit) < 0 {
			finding = finding.WithAliases(program.Ref(n.Node))
		}
	}
	return finding
}
