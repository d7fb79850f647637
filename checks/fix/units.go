package fix

import (
	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/safecmd"
)

// systemdModule is the name that works with every ansible-core. The name systemd_service exists only since 2.15.
const systemdModule = "ansible.builtin.systemd"

// EnableUnit makes a systemd unit start at boot.
type EnableUnit struct {
	Unit string
	// Now starts the unit too.
	Now bool
}

// Command implements [checks.Action].
func (a EnableUnit) Command() shell.Command {
	if a.Now {
		return shell.Commandf("systemctl enable --now %s", a.Unit)
	}
	return shell.Commandf("systemctl enable %s", a.Unit)
}

// Automation implements [checks.AutomatableAction].
func (a EnableUnit) Automation() checks.Automation {
	task := checks.Task{
		Name:   "Enable the unit",
		Module: systemdModule,
		Args:   map[string]checks.TaskValue{"name": checks.TaskText(a.Unit), "enabled": checks.TaskFlag(true)},
	}

	// The exit status alone would also accept a unit that is enabled only until the next boot.
	isEnabled := shell.Commandf("systemctl is-enabled %s | grep -qx enabled", a.Unit)
	if !a.Now {
		return checks.Automation{Tasks: []checks.Task{task}, DoneTest: isEnabled}
	}

	task.Name = "Enable and start the unit"
	task.Args["state"] = checks.TaskText("started")
	return checks.Automation{
		Tasks:    []checks.Task{task, safecmd.VerifyRunning(a.Unit)},
		DoneTest: safecmd.Chain(isEnabled, safecmd.IsRunning(a.Unit)),
	}
}

// StartUnit starts a systemd unit, unless it is running.
type StartUnit struct{ Unit string }

// Command implements [checks.Action].
func (a StartUnit) Command() shell.Command { return shell.Commandf("systemctl start %s", a.Unit) }

// Automation implements [checks.AutomatableAction].
func (a StartUnit) Automation() checks.Automation {
	start := checks.Task{
		Name:   "Start the unit",
		Module: systemdModule,
		Args:   map[string]checks.TaskValue{"name": checks.TaskText(a.Unit), "state": checks.TaskText("started")},
	}
	return checks.Automation{Tasks: []checks.Task{start, safecmd.VerifyRunning(a.Unit)}, DoneTest: safecmd.IsRunning(a.Unit)}
}

// DisableUnit stops a systemd unit, and keeps it from starting at boot.
type DisableUnit struct{ Unit string }

// Command implements [checks.Action].
func (a DisableUnit) Command() shell.Command {
	return shell.Commandf("systemctl disable --now %s", a.Unit)
}

// ReloadSystemd makes systemd read its units and /etc/fstab again.
type ReloadSystemd struct{}

// Command implements [checks.Action].
func (ReloadSystemd) Command() shell.Command { return shell.Commandf("systemctl daemon-reload") }

// Automation implements [checks.AutomatableAction].
func (ReloadSystemd) Automation() checks.Automation {
	return checks.Automation{Tasks: []checks.Task{{
		Name:   "Reload systemd's configuration",
		Module: systemdModule,
		Args:   map[string]checks.TaskValue{"daemon_reload": checks.TaskFlag(true)},
	}}}
}
