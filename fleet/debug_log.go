package fleet

import (
	"context"
	"log/slog"
	"os/exec"
	"slices"
	"time"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// redactedValue replaces the value of an Ansible option in the debug log.
const redactedValue = "[redacted]"

// optionNamePattern captures the name of a long or short option, and the value that is attached to it, if any.
var optionNamePattern = lazyregexp.New(`(?s)^(--[a-z][a-z-]*(?:=|$)|-[A-Za-z])(.*)$`)

// logPlaybookStart writes a debug record with the command line of ansible-playbook. It leaves out the values in
// [Play.Ansible], because options such as --extra-vars can hold passwords. The request for the nodes is in a file,
// so it is not part of the command line.
func (p Play) logPlaybookStart(ctx context.Context, cmd *exec.Cmd) {
	ownArgs := cmd.Args[1 : len(cmd.Args)-len(p.Ansible)]
	args := slices.Concat(ownArgs, xslices.Map(p.Ansible, withoutOptionValue))
	slog.DebugContext(ctx, "playbook started", "program", cmd.Path, "args", args)
}

// logPlaybookEnd writes a debug record for an ansible-playbook that has ended.
// The exit status is -1 if the program did not start or was killed.
func logPlaybookEnd(ctx context.Context, cmd *exec.Cmd, started time.Time) {
	slog.DebugContext(ctx, "playbook ended", "duration", time.Since(started), "exit_status", cmd.ProcessState.ExitCode())
}

// withoutOptionValue returns a command-line argument with everything but the name of an option redacted.
func withoutOptionValue(arg string) string {
	match := optionNamePattern.FindStringSubmatch(arg)
	if match == nil {
		return redactedValue
	}

	name, value := match[1], match[2]
	if value == "" {
		return name
	}
	return name + redactedValue
}
