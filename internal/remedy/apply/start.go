package apply

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
)

// awaitConfigdCommand is needed because configd's unit is active up to a minute before it listens. The request is that of
// configdctl.sh in carbonio-core-utils.
var awaitConfigdCommand = shell.Commandf("timeout 180 sh -c 'until echo STATUS | nc -w 5 localhost 7171; do sleep 2; done'")

// StartCommand returns the chain that starts the programs, each after those that it needs.
func StartCommand(system checks.OS, stopped []*programs.Program) shell.Command {
	var commands []shell.Command

	waiting := xslices.Filter(stopped, func(program *programs.Program) bool { return !program.IsRunByZmcontrol(system) })
	if len(waiting) < len(stopped) {
		// It knows the order, and leaves out what LDAP disables.
		commands = append(commands, fix.AsZextras("zmcontrol start"))
	}

	for len(waiting) > 0 {
		mustWait := func(program *programs.Program) bool { return needsOneOf(program, waiting) }
		ready := slices.DeleteFunc(slices.Clone(waiting), mustWait)
		waiting = xslices.Filter(waiting, mustWait)

		if slices.ContainsFunc(ready, func(program *programs.Program) bool { return program.AsksConfigd }) {
			commands = xslices.AppendMissing(commands, awaitConfigdCommand)
		}
		units := xslices.Map(ready, func(program *programs.Program) string { return program.Unit })
		commands = append(commands, shell.Commandf("systemctl start %s", units))
	}
	return safecmd.Chain(commands...)
}

// needsOneOf compares units, because the table lacks most sidecars.
func needsOneOf(program *programs.Program, others []*programs.Program) bool {
	return slices.ContainsFunc(program.Needs(), func(need *programs.Program) bool {
		return slices.ContainsFunc(others, func(other *programs.Program) bool { return other.Unit == need.Unit })
	})
}
