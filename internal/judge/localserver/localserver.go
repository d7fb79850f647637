// Package localserver lets a module explain a cluster member that does not work by what the member's own node knows:
// whether the program runs, and what it has last logged.
package localserver

import (
	"context"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/platform"
)

// lastErrorPeriod is how old the last error of a running program may be. Such programs retry at least once a minute.
const lastErrorPeriod = 5 * time.Minute

// Data is what a node knows about one of its programs. It is the zero value if the node was not probed.
type Data struct {
	State runstate.State `json:",omitempty"`
	// IsNew is set if the program is starting, or has only just started.
	IsNew bool `json:",omitempty"`
	// ErrorLines hold the last error of a running program, or those with which it has failed.
	ErrorLines errorlines.Lines `json:"error_lines,omitempty"`
	// LastCrash is set if the program runs only because systemd has just restarted it.
	LastCrash Crash `json:",omitzero"`
}

// A Crash is the end of a program's previous run.
type Crash struct {
	ErrorLines errorlines.Lines `json:"error_lines,omitempty"`
}

// NewProbe returns the probe of a program on the nodes with one of the components, or on all nodes if none is given.
func NewProbe(program *programs.Program, components ...platform.Component) *checks.LocalProbe[Data] {
	return &checks.LocalProbe[Data]{
		Kind:     "local-server",
		Optional: true,
		Root:     checks.RootForJournal,
		Targets:  Targets(components...),
		Observe: func(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (Data, error) {
			return Observe(ctx, host, program)
		},
		Certain: checks.AlwaysConclusive[Data],
	}
}

// Targets returns the function that lists the local node for such a probe, if its files and programs are accessible.
func Targets(components ...platform.Component) func(checks.Scope, checks.Host) ([]checks.Target[checks.NoParams], error) {
	return func(scope checks.Scope, host checks.Host) ([]checks.Target[checks.NoParams], error) {
		if host.Files == nil || host.Run == nil || len(components) > 0 && !scope.Node(scope.Self().Node).Has(components...) {
			return nil, nil
		}
		return checks.ThisNode(scope, host)
	}
}

// Observe returns the state and the errors of a local program.
func Observe(ctx context.Context, host checks.Host, program *programs.Program) (Data, error) {
	node, err := runstate.Read(ctx, host, program)
	if err != nil {
		return Data{}, err
	}

	// zmcontrol starts a program without a unit.
	if program.IsMailService() && node.StatusOf(program).State == runstate.Stopped {
		node.Zmcontrol = map[string]bool{program.Unit: runstate.HasProcess(ctx, host, program)}
	}

	status := node.StatusOf(program)
	data := Data{State: status.State, IsNew: status.State == runstate.Starting || status.Reason == runstate.JustStarted}
	history, hasHistory := node.Histories[program.Unit]
	switch {
	case data.Runs():
		data.ErrorLines = errorlines.LastError(ctx, host, errorlines.SourceOf(program), lastErrorPeriod)
		data.LastCrash.ErrorLines = node.CrashLines(program)
	case data.State == runstate.Crashing && hasHistory:
		data.ErrorLines = history.ErrorLines
	case data.State == runstate.Crashing:
		data.ErrorLines, _ = errorlines.OfFailedRun(ctx, host, errorlines.SourceOf(program))
	}
	return data, nil
}

// ByNode returns the results of a probe from [NewProbe].
func ByNode(probe *checks.LocalProbe[Data], observations checks.Observations) map[string]Data {
	nodes := map[string]Data{}
	for result := range probe.Results(observations) {
		nodes[result.Vantage], _ = result.Data()
	}
	return nodes
}

// Runs reports whether the program is known to be running or starting, so that a start would change nothing.
func (d Data) Runs() bool { return d.State == runstate.Running || d.State == runstate.Starting }

// LinesToQuote returns the lines that best explain why the program does not work.
func (d Data) LinesToQuote() []string {
	if lines := d.LastCrash.ErrorLines.Shown(); len(lines) > 0 {
		return lines
	}
	return d.ErrorLines.Shown()
}

// RefusalRemedy returns the remedy for a program that runs on a node, but refuses connections to a port.
func RefusalRemedy(program *programs.Program, node checks.Vantage, port int) checks.Remedy {
	return checks.Fixf("Look for an error in the log of %s, and correct its cause. The program is running, so if there is none, "+
		"check whether it is still loading its data, where it listens, and whether a firewall rejects the port.", program.Name).
		InspectOn(node.Node, "%s\nss -ltnp 'sport = :%d'", program.LogCommand(node.OS), port)
}

// ReportStart returns the finding for a program that is too new to serve. It explains the failures of its clients.
func ReportStart(check *checks.Check, basis checks.Basis, program *programs.Program, node string) checks.Finding {
	finding := check.Unknown(basis, node, "%s on %s is still starting; check again in a minute", program.Name, node).
		CausedBy(program.Ref(node))

	finding.Units = []string{program.Unit}
	finding.Marks.Add(mark.InTransition)
	return headline.Unit(program.Unit).Mark(finding, "is still starting", "runs again")
}
