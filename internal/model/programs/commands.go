package programs

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/x/xslices"
)

// An Action is a verb that both systemctl and the control scripts accept.
type Action string

// The actions.
const (
	Start   Action = "start"
	Stop    Action = "stop"
	Restart Action = "restart"
	Status  Action = "status"
)

// Command returns the command for an action on a node with the given system. Where zmcontrol runs the program, systemctl
// would not stop that process, and must not start a second one.
func (p *Program) Command(system checks.OS, action Action) shell.Command {
	if p.IsRunByZmcontrol(system) {
		return fix.AsZextras("%s", p.scriptCommand(action))
	}
	return shell.Commandf("systemctl %s %s", string(action), p.Unit)
}

func (p *Program) scriptCommand(action Action) shell.Command {
	plain := shell.Commandf("%s %s", p.script, string(action))
	if action == Restart {
		return cmp.Or(p.restartByScript, plain)
	}
	return plain
}

// RecoverCommand returns the command that starts the program again after failures.
func (p *Program) RecoverCommand(system checks.OS) shell.Command {
	if p.IsRunByZmcontrol(system) {
		return p.Command(system, Restart)
	}
	return RecoverUnitCommand(p.Unit)
}

// RecoverUnitCommand is like [Program.RecoverCommand] for a unit that systemd is known to run. A restart between two of
// systemd's own attempts keeps their number, so without the reset the next run would report a restart loop.
func RecoverUnitCommand(unit string) shell.Command {
	return shell.Commandf("systemctl restart %s &&\nsystemctl reset-failed %[1]s", unit)
}

// RestartRemedy returns the step that restarts the program on the probing node, or nil if its unit is unknown.
func (p *Program) RestartRemedy(system checks.OS) checks.Remedy {
	switch {
	case p.Unit == "":
		return nil
	case p == MariaDB:
		return checks.Fixf("If its log shows a crash recovery, wait for that. Otherwise restart %s.", p.Name).RunHere("%s", p.Command(system, Restart))
	}

	// A sentence refuses a name with an apostrophe.
	return checks.Fixf("Restart %s.", p.Name).Or(checks.Fixf("Restart %s.", p.Unit)).RunHere("%s", p.Command(system, Restart))
}

// ReloadCommand returns the mildest command that makes the program use its changed files. It does not start one that
// may be switched off.
func (p *Program) ReloadCommand(system checks.OS) shell.Command {
	switch {
	case !p.IsOptional && !p.isFilter:
		return cmp.Or(p.Reload, p.Command(system, Restart))
	case p.IsRunByZmcontrol(system):
		status, restart := p.scriptCommand(Status), p.scriptCommand(Restart)
		return fix.AsZextras("if %s; then %s; fi", status, restart).ByHand(fix.AsZextras("%s && %s; true", status, restart))
	}

	// Before systemd 254, "try-restart" may fail on a masked unit (systemd issue 16521). A pattern leaves that unit out.
	return shell.Commandf("systemctl try-restart %s", shell.PerOS(shell.Commandf("%s", p.Unit), shell.Quote(p.Unit+".*")))
}

// RewriteCommand returns the command with which configd writes the settings in LDAP to the programs' files. It overwrites
// manual changes, and reloads nothing. It is empty if the programs have no such files.
func RewriteCommand(programs ...*Program) shell.Command {
	sections := slices.Concat(xslices.Map(programs, func(p *Program) []string { return p.configSections })...)
	if len(sections) == 0 {
		return shell.Command{}
	}
	return fix.AsZextras("/opt/zextras/libexec/configrewrite %s", sections)
}

// LogCommand returns the command that prints the end of the program's log.
func (p *Program) LogCommand(system checks.OS) shell.Command {
	switch {
	case p == Mailbox, p == Nginx:
		return shell.Commandf("tail -n 50 %s", p.Logs[0].Path)
	case p.IsRunByZmcontrol(system):
		return shell.Commandf("tail -n 50 " + MailLog)
	}
	return shell.Commandf("journalctl -u %s -n 50", p.Unit)
}
