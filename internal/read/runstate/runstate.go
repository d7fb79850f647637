// Package runstate decides whether a program is stopped, starting, running or crashing. [Node.StatusOf] is the one place
// for that, so that all modules agree.
//
// systemd's own state is not enough. A unit in a crash loop is "activating" and "active" in turn, a healthy nginx fails ten
// times at each boot while it waits for configd, and a MariaDB that repairs its tables is "active" long before it listens.
package runstate

import (
	"path"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/errorlines"
)

// A State is what a program is doing. Observations store the values.
type State string

// The states.
const (
	// Stopped is a program that is in none of the other states.
	Stopped State = "stopped"
	// Starting is a program whose unit is queued, starting or stopping, or that waits for a limited time; see [Reason].
	Starting State = "starting"
	// Running is a program that neither starts nor crashes, and whose unit is active or whose process zmcontrol has started.
	Running State = "running"
	// Crashing is a program that has failed, has died at its start, repeats one error, or is in a restart loop.
	Crashing State = "crashing"
)

// A Reason tells the cases of a state apart.
type Reason int

// The reasons.
const (
	Ordinary     Reason = iota
	Waiting             // Its start is queued behind other units.
	Stopping            // It counts as starting, because systemctl does not show whether this is half of a restart.
	Retried             // Its attempts fail because something that it needs is starting.
	Recovering          // It is a database that repairs its files after a crash.
	AfterFailure        // It has run before, and has failed once or twice.
	RepeatsError        // Its start logs the same error again and again.
	FailedStart         // Its last start has failed, and systemd is trying again.
	Failed              // Its last run has failed, and there is no new one.
	RestartLoop         // systemd keeps restarting it.
	LeftLoop            // It has lately come out of a restart loop.
	JustStarted         // It has run for less than the gracePeriod.
)

// A Status is a state with its reason.
type Status struct {
	State  State
	Reason Reason
}

const (
	// A unit is in a restart loop if it has crashed at least LoopThreshold times, most recently less than SteadyUptime ago.
	// Most Carbonio units wait 3 to 15 seconds before a restart.
	LoopThreshold = 3
	// SteadyUptime is how long a unit must have been active for its earlier failures not to matter.
	SteadyUptime = 10 * time.Minute

	// gracePeriod is how long an active unit may take to listen and to pass its checks, which Consul runs every five seconds.
	gracePeriod = time.Minute
	// Margin allows for the journal's whole seconds, and for a failure that takes longer on a busy machine.
	// A unit that kept restarting runs again once it has been up for twice the longest of its last [LoopThreshold] runs, plus Margin.
	Margin = 3 * time.Second
)

// A Node holds what is known about the programs of one machine. The keys of its maps are units without ".service".
type Node struct {
	// At is when the Units were read.
	At time.Time
	// ProbedFor is for how long before that the programs were being probed. One that became active meanwhile was starting.
	ProbedFor time.Duration
	Units     []systemd.UnitDetails
	Histories map[string]History
	// Zmcontrol holds whether the programs that zmcontrol starts have a process, as far as that is known.
	Zmcontrol map[string]bool
	// IsRefusing holds the programs that have just refused a connection.
	IsRefusing map[string]bool
	// IsUnready holds the programs that have just failed to serve any one of their ports.
	IsUnready map[string]bool
}

// Unit returns what systemd reports about a program, or the zero value.
func (n Node) Unit(program *programs.Program) systemd.UnitDetails {
	i := slices.IndexFunc(n.Units, func(unit systemd.UnitDetails) bool { return strings.TrimSuffix(unit.Name, ".service") == program.Unit })
	if i < 0 {
		return systemd.UnitDetails{}
	}
	return n.Units[i]
}

// StatusOf returns the state of a program. One about which nothing is known is stopped. The order of the cases matters.
func (n Node) StatusOf(program *programs.Program) Status {
	unit, history := n.Unit(program), n.Histories[program.Unit]
	_, isKnownToZmcontrol := n.Zmcontrol[program.Unit]
	hasNoProcess := unit.Active == "" || unit.Active == "inactive" || unit.Active == "failed"

	switch {
	case history.IsRecovering:
		return Status{Starting, Recovering}
	case isKnownToZmcontrol:
		return n.statusUnderZmcontrol(program)
	case program.IsMailService() && hasNoProcess && n.isInitScriptStarting():
		return Status{Starting, Waiting}

	case hasNoProcess && unit.Queued:
		return Status{Starting, Waiting}
	case unit.Active == "failed":
		return Status{Crashing, Failed}
	case hasNoProcess:
		return Status{Stopped, Ordinary}
	case IsInTransition(unit):
		return n.statusInTransition(program)
	}
	return n.statusWhileActive(program)
}

// IsWarmingUp reports whether a program is starting, or has been running for less than the period.
func (n Node) IsWarmingUp(program *programs.Program, period time.Duration) bool {
	return n.wasStarting(program, n.At, period)
}

// CrashLines returns the errors that ended a program's previous run, for as long as its new run may end in the same way.
func (n Node) CrashLines(program *programs.Program) errorlines.Lines {
	unit, history := n.Unit(program), n.Histories[program.Unit]
	isOver := unit.For >= gracePeriod && history.isOutlivedBy(unit)
	if crashes, _ := n.countCrashes(program); crashes == 0 || history.IsRepeated || isOver {
		return nil
	}
	return history.ErrorLines
}

func (n Node) statusInTransition(program *programs.Program) Status {
	unit, history := n.Unit(program), n.Histories[program.Unit]
	isStopping := unit.Active == "deactivating"
	crashes, hasWaited := n.countCrashes(program)

	switch {
	case isStopping && unit.Result == "success":
		return Status{Starting, Stopping}
	case hasWaited && !history.IsRepeated:
		return Status{Starting, Retried}
	case crashes >= LoopThreshold:
		return Status{Crashing, RestartLoop}
	case AwaitsRestart(unit.Unit):
		return Status{Crashing, Failed}
	case history.IsRepeated && history.StopsStart:
		return Status{Crashing, RepeatsError}
	case history.IsRepeated:
		return Status{Starting, RepeatsError}
	case history.StopsStart:
		return Status{Crashing, FailedStart}
	case isStopping:
		return Status{Starting, Stopping}
	case crashes > 0:
		return Status{Starting, AfterFailure}
	}
	return Status{Starting, Ordinary}
}

func (n Node) statusWhileActive(program *programs.Program) Status {
	unit, history := n.Unit(program), n.Histories[program.Unit]
	if unit.For == 0 || unit.For >= SteadyUptime || path.Ext(unit.Name) != ".service" {
		return Status{Running, Ordinary}
	}

	crashes, _ := n.countCrashes(program)
	mayFailAtEachStart := history.StopsStart || len(history.Failures) == 0
	// systemd calls a unit of these types active as soon as its program runs.
	isActiveEarly := unit.Type == "simple" || unit.Type == "exec"

	switch {
	case crashes >= LoopThreshold && history.isOutlivedBy(unit):
		return Status{Running, LeftLoop}
	case crashes >= LoopThreshold:
		return Status{Crashing, RestartLoop}
	case crashes > 0 && mayFailAtEachStart && unit.For <= Margin:
		return Status{Crashing, FailedStart}
	case crashes == 0 && unit.For < n.ProbedFor:
		return Status{Starting, Ordinary}
	case unit.For >= gracePeriod:
		return Status{Running, Ordinary}
	case isActiveEarly && crashes == 0 && n.IsRefusing[program.Unit]:
		return Status{Starting, Ordinary}
	}
	return Status{Running, JustStarted}
}

// IsInTransition reports whether systemd is starting or stopping a unit, with whatever prospect.
func IsInTransition(unit systemd.UnitDetails) bool {
	return unit.Active == "activating" || unit.Active == "deactivating"
}

// AwaitsRestart reports whether a unit has ended by itself, and systemd is pausing before the next attempt.
func AwaitsRestart(unit systemd.Unit) bool { return strings.HasPrefix(unit.Sub, "auto-restart") }

// OfUnit returns the state of a unit about which nothing else is known.
func OfUnit(unit systemd.UnitDetails) State {
	return Node{Units: []systemd.UnitDetails{unit}}.StatusOf(programs.ByUnit(unit.Name)).State
}
