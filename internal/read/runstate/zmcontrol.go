package runstate

// This file finds the state of the programs that zmcontrol starts, on systems where they have no units.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/symlinks"
	"carbonio-check/internal/x/xslices"
)

const carbonioDir = "/opt/zextras"

// InitScript is the program that runs zmcontrol at the boot.
var InitScript = programs.ByUnit(programs.InitScriptUnit)

func (n Node) statusUnderZmcontrol(program *programs.Program) Status {
	hasProcess, isBooting := n.Zmcontrol[program.Unit], n.isInitScriptStarting()

	switch {
	case !hasProcess && isBooting:
		return Status{Starting, Waiting}
	case !hasProcess:
		return Status{Stopped, Ordinary}
	case isBooting && n.IsUnready[program.Unit]:
		return Status{Starting, Ordinary}
	case isBooting, n.StatusOf(InitScript).Reason == JustStarted:
		return Status{Running, JustStarted}
	}
	return Status{Running, Ordinary}
}

func (n Node) isInitScriptStarting() bool {
	status := n.StatusOf(InitScript)
	return status.State == Starting && status.Reason != Stopping && !n.Histories[InitScript.Unit].IsOverdue
}

// IsInitScriptOverdue reports whether the init script is among the units, and has been starting for longer than MaxWait. The
// time of one that still waits for its turn counts from the boot.
func IsInitScriptOverdue(ctx context.Context, host checks.Host, units []systemd.UnitDetails) bool {
	unit := Node{Units: units}.Unit(InitScript)
	if unit.Active != "activating" && !unit.Queued {
		return false
	}

	output, _ := host.Run(ctx, "systemctl", "show", "--value", "--property=InactiveExitTimestampMonotonic", unit.Name)
	began, err := strconv.ParseInt(strings.TrimSpace(output), 10, 64)
	return err == nil && systemd.Uptime(host)-time.Duration(began)*time.Microsecond > MaxWait
}

// SeesAllProcesses reports whether the executables of other users' processes can be read. That takes CAP_SYS_PTRACE, without
// which /proc may also hide those processes.
func SeesAllProcesses(host checks.Host) bool {
	_, err := fs.ReadLink(host.Files, "proc/1/exe")
	return err == nil
}

// FindRunning returns the mail services that have a process, as the control scripts in carbonio-core-utils find them. It
// returns an error if it may have missed one.
func FindRunning(ctx context.Context, host checks.Host) ([]*programs.Program, error) {
	if !SeesAllProcesses(host) {
		return nil, fmt.Errorf("%w: the processes of other users are hidden", fs.ErrPermission)
	}
	processes, err := host.Machine.Processes(ctx)
	if err != nil {
		return nil, err
	}

	var running []*programs.Program
	for _, listed := range processes {
		executable, err := fs.ReadLink(host.Files, fmt.Sprintf("proc/%d/exe", listed.PID))
		candidate := process{listed, host, strings.TrimSuffix(executable, " (deleted)"), unlessEnded(err)}

		for _, program := range programs.MailServices {
			runs, err := candidate.runs(program)
			if err != nil {
				return nil, err
			}
			if runs {
				running = xslices.AppendMissing(running, program)
			}
		}
	}
	return running, ctx.Err()
}

// unlessEnded returns the error from a process's file, unless it only shows that the process has ended.
func unlessEnded(err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESRCH) {
		return nil
	}
	return err
}

// A process has no executable if it has ended, or belongs to the kernel.
type process struct {
	checks.Process
	host          checks.Host
	executable    string
	executableErr error
}

// runs reports whether the process is one of the program's. It returns an error if that may be so, but cannot be read.
func (p process) runs(program *programs.Program) (bool, error) {
	mayBePerl := p.executableErr != nil || strings.HasPrefix(path.Base(p.executable), "perl")

	switch {
	case program.PerlScript != "" && mayBePerl:
		arguments, err := p.readArguments()
		if !strings.HasPrefix(findScript(arguments), program.PerlScript) {
			return false, err
		}
		return true, p.executableErr
	case !slices.Contains(program.Processes, p.Name) || !p.hasCarboniosExecutable() && p.executableErr == nil:
		return false, nil
	case p.Name == "java":
		arguments, err := p.readArguments()
		return slices.Contains(arguments, program.JavaArgument), cmp.Or(err, p.executableErr)
	}
	return true, p.executableErr
}

// hasCarboniosExecutable allows for links, which the kernel has resolved.
func (p process) hasCarboniosExecutable() bool {
	isLinkedFrom := func(dir string) bool {
		return p.executable == symlinks.Resolve(p.host, path.Join(carbonioDir, "common", dir, p.Name))
	}
	return strings.HasPrefix(p.executable, symlinks.Resolve(p.host, carbonioDir)+"/") ||
		slices.ContainsFunc([]string{"bin", "sbin", "libexec"}, isLinkedFrom)
}

// readArguments returns the command line, which may hold passwords, and so must not leave this file.
func (p process) readArguments() ([]string, error) {
	commandLine, err := p.host.ReadFile(fmt.Sprintf("/proc/%d/cmdline", p.PID))
	return strings.Split(commandLine, "\x00"), unlessEnded(err)
}

// findScript returns the script that Perl runs, or the title with which that script has replaced the command line.
func findScript(arguments []string) string {
	for _, argument := range arguments {
		if !strings.HasPrefix(path.Base(argument), "perl") && !strings.HasPrefix(argument, "-") {
			return argument
		}
	}
	return ""
}
