package safecmd

// This file has the playbook's task that follows the start of a service.

import (
	"carbonio-check/checks"
	"carbonio-check/checks/shell"
)

// IsRunning returns a test that succeeds if one of the units is running.
func IsRunning(units ...string) shell.Command {
	return shell.Commandf("systemctl is-active --quiet %s", units)
}

// VerifyRunning returns a task that fails unless one of the units is active within about ten seconds. The start itself
// proves nothing, because timedatectl and some kinds of units report success before the service has read its
// configuration. The task is skipped in check mode, in which nothing was started.
func VerifyRunning(units ...string) checks.Task {
	return checks.Task{
		Name:   "Verify that the service is running",
		Module: "ansible.builtin.command",
		Args:   map[string]checks.TaskValue{"argv": append(checks.TaskList{"systemctl", "is-active"}, units...)},
		Keywords: map[string]checks.TaskValue{
			"when":         checks.TaskExpression("not ansible_check_mode"),
			"register":     checks.TaskText("service_state"),
			"until":        checks.TaskExpression("service_state.rc == 0"),
			"retries":      checks.TaskText("5"),
			"delay":        checks.TaskText("2"),
			"changed_when": checks.TaskFlag(false),
		},
	}
}
