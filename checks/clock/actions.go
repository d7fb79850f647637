package clock

// ansible.builtin has no module for timedatectl, and systemd-timedated does not notice a change of its files. So these
// actions run timedatectl, after a task that only previews the change. The preview gives --diff its output, and tells
// whether the command is needed.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/safecmd"
)

// startTimeService starts a time service, and enables it at boot. The zero value starts the one that systemd prefers.
type startTimeService struct {
	// Package is installed first, unless it is empty.
	Package string
	Unit    string
	// IsMasked is set if the unit must be unmasked first. Somebody has masked it, so that is no task.
	IsMasked bool
}

// Command implements [checks.Action]. It is a single line, so that it can be commented out.
func (a startTimeService) Command() shell.Command {
	if a.Unit == "" {
		return shell.Commandf("timedatectl set-ntp true")
	}

	var prepare shell.Command
	switch {
	case a.Package != "":
		prepare = fix.InstallPackage{Name: a.Package}.Command()
	case a.IsMasked:
		prepare = shell.Commandf("systemctl unmask %s", a.Unit)
	}
	return shell.Join(" && ", prepare, fix.EnableUnit{Unit: a.Unit, Now: true}.Command())
}

// Automation implements [checks.AutomatableAction].
func (a startTimeService) Automation() checks.Automation {
	if a.IsMasked {
		return checks.Automation{}
	}

	var tasks []checks.Task
	var isDone shell.Command
	if a.Package != "" {
		tasks = fix.InstallPackage{Name: a.Package}.Automation().Tasks
	}

	if a.Unit != "" {
		enable := fix.EnableUnit{Unit: a.Unit, Now: true}.Automation()
		tasks, isDone = slices.Concat(tasks, enable.Tasks), enable.DoneTest
	} else {
		query := checks.Task{
			Name:   "Check whether a time service is enabled",
			Module: "ansible.builtin.command",
			Args:   map[string]checks.TaskValue{"cmd": checks.TaskText("timedatectl show --property NTP --value")},
			Keywords: map[string]checks.TaskValue{
				"check_mode":   checks.TaskFlag(false),
				"register":     checks.TaskText("preview"),
				"changed_when": checks.TaskExpression("preview.stdout != 'yes'"),
			},
		}
		tasks = []checks.Task{query, timedatectlTask("Start the time service", "set-ntp", "true"), safecmd.VerifyRunning(timeServiceUnits()...)}
		isDone = safecmd.Chain(
			shell.Commandf("timedatectl show --property NTP --value | grep -qx yes"),
			safecmd.IsRunning(timeServiceUnits()...),
		)
	}
	return checks.Automation{Tasks: tasks, DoneTest: isDone, OnlyBeforeInstallation: true}
}

// timeServiceUnits returns the units of all supported time services, of which timedatectl starts one.
func timeServiceUnits() []string {
	var units []string
	for _, service := range timeServicesByPrecedence {
		units = append(units, service.units...)
	}
	return units
}

// setTimeZone sets the system's time zone.
type setTimeZone struct{ Zone string }

// Command implements [checks.Action].
func (a setTimeZone) Command() shell.Command {
	return shell.Commandf("timedatectl set-timezone %s", a.Zone)
}

// Automation implements [checks.AutomatableAction]. On an installed node, a new zone would move every scheduled job.
func (a setTimeZone) Automation() checks.Automation {
	zoneFile := zoneDir + a.Zone
	query := checks.Task{
		Name:   "Check the time zone",
		Module: "ansible.builtin.command",
		Args:   map[string]checks.TaskValue{"argv": checks.TaskList{"test", "/etc/localtime", "-ef", zoneFile}},
		Keywords: map[string]checks.TaskValue{
			"check_mode":   checks.TaskFlag(false),
			"register":     checks.TaskText("preview"),
			"changed_when": checks.TaskExpression("preview.rc != 0"),
			"failed_when":  checks.TaskFlag(false),
		},
	}
	return checks.Automation{
		Tasks:                  []checks.Task{query, timedatectlTask("Set the time zone", "set-timezone", a.Zone)},
		DoneTest:               shell.Commandf("test /etc/localtime -ef %s", zoneFile),
		OnlyBeforeInstallation: true,
	}
}

// setHardwareClockToUTC rewrites the hardware clock in UTC. The system clock does not change.
type setHardwareClockToUTC struct{}

// Writes implements [checks.FileAction].
func (setHardwareClockToUTC) Writes() []string { return []string{"/etc/adjtime"} }

// Command implements [checks.Action].
func (setHardwareClockToUTC) Command() shell.Command {
	return shell.Commandf("timedatectl set-local-rtc 0")
}

// Automation implements [checks.AutomatableAction].
func (setHardwareClockToUTC) Automation() checks.Automation {
	edit := checks.Task{
		Name:   "Preview the hardware clock's new mode",
		Module: "ansible.builtin.lineinfile",
		Args: map[string]checks.TaskValue{
			"path":  checks.TaskText("/etc/adjtime"),
			"line":  checks.TaskText("LOCAL"),
			"state": checks.TaskText("absent"),
		},
	}
	return checks.Automation{
		Tasks:           []checks.Task{asPreview(edit), timedatectlTask("Set the hardware clock to UTC", "set-local-rtc", "0")},
		Edits:           []checks.Edit{{Path: "/etc/adjtime", Old: "LOCAL", New: "UTC"}},
		HasPlainCommand: true,
		DoneTest:        shell.Commandf("! grep -qsx LOCAL /etc/adjtime"),
	}
}

// asPreview returns the task in a form that reports its change, but never makes it.
func asPreview(task checks.Task) checks.Task {
	task.Keywords = map[string]checks.TaskValue{"check_mode": checks.TaskFlag(true), "register": checks.TaskText("preview")}
	return task
}

// timedatectlTask returns a task that runs timedatectl if the preview before it has reported a change.
func timedatectlTask(name, verb, value string) checks.Task {
	return checks.Task{
		Name:   name,
		Module: "ansible.builtin.command",
		Args:   map[string]checks.TaskValue{"argv": checks.TaskList{"timedatectl", verb, value}},
		Keywords: map[string]checks.TaskValue{
			"when":         checks.TaskExpression("preview is changed"),
			"changed_when": checks.TaskFlag(true),
		},
	}
}

// insertTimeSection inserts the header [Time] above the time servers that stand outside that section.
type insertTimeSection struct{ Path string }

// Writes implements [checks.FileAction].
func (a insertTimeSection) Writes() []string { return []string{a.Path} }

// insertTimeSectionScript keeps the last header in sed's hold space.
const insertTimeSectionScript = `/^\s*\[/h; /^\s*(NTP|FallbackNTP|Servers)\s*=/{x; /^\s*\[Time\]\s*$/!{s/.*/[Time]/p}; x}`

// Command implements [checks.Action].
func (a insertTimeSection) Command() shell.Command {
	command := safecmd.Edit(a.Path, "sed -E -i --follow-symlinks %s %s", shell.Quote(insertTimeSectionScript), a.Path)
	return fixtext.AsEdits(command, a.Automation().Edits...)
}

// Automation implements [checks.AutomatableAction].
func (a insertTimeSection) Automation() checks.Automation {
	const (
		otherSection = `(?:\A|^[ \t]*\[(?!Time\]).*\n)(?:(?![ \t]*\[).*\n)*?`
		serverLine   = `[ \t]*(?:NTP|FallbackNTP|Servers)[ \t]*=`
	)

	return checks.Automation{
		Tasks: []checks.Task{
			fix.ReplaceTask("Insert the section header", a.Path, "("+otherSection+")("+serverLine+")", `\g<1>[Time]\n\g<2>`),
		},
		Preconditions: []checks.Precondition{{Path: a.Path, Pattern: "^" + serverLine, Expected: "it lists time servers"}},
		Edits:         []checks.Edit{{Path: a.Path, New: "[Time]"}},
		DoneTest:      safecmd.IsUnchangedBySed(a.Path, insertTimeSectionScript),
	}
}
