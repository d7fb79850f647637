package services

// This file observes the mail services where zmcontrol runs them.

import (
	"context"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/platform"
)

const (
	// milterOptionsPath tells zmmtactl whether to start the milter (mtactl.sh in carbonio-core-utils).
	milterOptionsPath = "/opt/zextras/conf/mta_milter_options"
	// lastWordsPeriod is long, because nothing restarts a program that zmcontrol runs.
	lastWordsPeriod = 12 * time.Hour
)

type processesData struct {
	// Running holds the units of the mail services that have a process.
	Running []string `json:",omitempty"`
	// LastWords holds, by unit, those of the other programs of the node's roles.
	LastWords map[string]lastWords `json:",omitempty"`
	// MailboxStart holds the error that a running mailbox repeats, if its start cannot get past it.
	MailboxStart    lastWords `json:",omitzero"`
	IsMilterEnabled bool      `json:",omitempty"`
}

// lastWords are the lines that may tell why a program does not run.
type lastWords struct {
	ErrorLines errorlines.Lines `json:"error_lines,omitempty"`
	// IsOutput is set if the lines are the end of a JVM's output, and not fatal lines of a log.
	IsOutput bool `json:",omitempty"`
	// BusyPorts are those that the lines report to be in use. Unlike the lines, they are never hidden.
	BusyPorts []int `json:",omitempty"`
}

// processesTargets returns the local node with its components, if zmcontrol starts its services.
func processesTargets(scope checks.Scope, host checks.Host) ([]checks.Target[[]platform.Component], error) {
	if has, err := hasZmcontrol(scope, host); !has {
		return nil, err
	}

	node := scope.Self().Node
	return []checks.Target[[]platform.Component]{{Name: node, Node: node, Ask: scope.Node(node).Components}}, nil
}

func observeProcesses(ctx context.Context, host checks.Host, target checks.Target[[]platform.Component]) (processesData, error) {
	running, err := runstate.FindRunning(ctx, host)
	if err != nil {
		return processesData{}, err
	}

	options, _ := host.ReadFile(milterOptionsPath) // Without the file, the milter is not started.
	data := processesData{
		LastWords:       map[string]lastWords{},
		IsMilterEnabled: slices.Contains(strings.Fields(options), "zimbraMilterServerEnabled=TRUE"),
	}

	// The logs must not make the probe miss its deadline.
	ctx, cancel := checks.WithTimeFraction(ctx, 0.8)
	defer cancel()

	for _, program := range programs.MailServices {
		if slices.Contains(running, program) {
			data.Running = append(data.Running, program.Unit)
		} else if program.BelongsOn(platform.Node{Components: target.Ask}) {
			data.LastWords[program.Unit] = readLastWords(ctx, host, program)
		}
	}
	if slices.Contains(running, programs.Mailbox) {
		data.MailboxStart = readHopelessStart(ctx, host, programs.Mailbox)
	}
	return data, nil
}

// readHopelessStart returns the error that a program is repeating, if that is known to keep it from ever serving.
func readHopelessStart(ctx context.Context, host checks.Host, program *programs.Program) lastWords {
	lines, _ := errorlines.Repeated(ctx, host, errorlines.Source{Files: program.Logs})
	if _, isHopeless := runstate.FindStartError(program.Unit, lines); !isHopeless {
		return lastWords{}
	}
	return lastWords{ErrorLines: lines}
}

// readLastWords returns the end of a JVM's output, unless its log has later fatal lines. Other programs have only such lines.
func readLastWords(ctx context.Context, host checks.Host, program *programs.Program) lastWords {
	var output errorlines.Lines
	period := lastWordsPeriod
	if program.Output != "" {
		var written time.Time
		output, written = errorlines.EndOfOutput(ctx, host, program.Output)
		period = min(period, time.Since(written))
	}

	logs := slices.DeleteFunc(slices.Clone(program.Logs), func(log programs.Log) bool { return log.Path == program.Output })
	if fatal := errorlines.RecentFatal(ctx, host, errorlines.Source{Files: logs}, period); len(fatal) > 0 {
		return lastWords{ErrorLines: fatal, BusyPorts: fatal.BusyPorts()}
	}
	return lastWords{ErrorLines: output, IsOutput: len(output) > 0}
}
