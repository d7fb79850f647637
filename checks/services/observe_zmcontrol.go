package services

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// zmcontrolService is one service in the output of "zmcontrol status".
type zmcontrolService struct {
	Name    string `json:"name"` // Name is zmcontrol's name for the service, such as "config service".
	Running bool   `json:"runs,omitempty"`
	// Detail is a line that the service's own control script printed, if the service is stopped.
	Detail string `json:"words,omitempty"`
	lastWords
}

// program returns the program that the line below a stopped row names, or else the row's own. A row such as "mta"
// stands for several programs, and lists each that is down as "SCRIPT is not running".
func (s zmcontrolService) program() *programs.Program {
	own := programs.ByZmcontrolName(s.Name)
	if _, isHopeless := runstate.FindStartError(own.Unit, s.ErrorLines); isHopeless {
		return own // With a wrong password, zmstorectl takes a running MariaDB for stopped.
	}

	script, _, _ := strings.Cut(s.Detail, " ")
	return cmp.Or(programs.ByScript(script), own)
}

// hasZmcontrol reports whether zmcontrol starts the mail services of the local node.
func hasZmcontrol(scope checks.Scope, host checks.Host) (bool, error) {
	exists, err := host.Exists(zmcontrolPath)
	return exists && scope.Self().OS.UsesZmcontrol(), err
}

// zmcontrolTargets returns the local node if only zmcontrol can tell the state of its services. The command starts JVMs, so
// it is run only if processes are hidden, or for the modules of Carbonio Advanced.
func zmcontrolTargets(scope checks.Scope, host checks.Host) ([]targetWithoutParams, error) {
	self := scope.Self()
	mayHaveAdvanced := scope.Node(self.Node).Has(platform.ComponentMailstore) && self.Edition != checks.EditionCommunity

	if has, err := hasZmcontrol(scope, host); !has || !mayHaveAdvanced && runstate.SeesAllProcesses(host) {
		return nil, err
	}
	return checks.ThisNode(scope, host)
}

// areAllServicesRunning reports whether zmcontrol lists every service as running. Any other result is doubtful on an
// overloaded host, because zmcontrol also reports a service as stopped if it responds too slowly.
func areAllServicesRunning(services []zmcontrolService) bool {
	return xslices.All(services, func(service zmcontrolService) bool { return service.Running })
}

// observeZmcontrol runs "zmcontrol status" and returns the services that it lists.
func observeZmcontrol(ctx context.Context, host checks.Host, _ targetWithoutParams) ([]zmcontrolService, error) {
	output, err := host.Zextras(ctx, "zmcontrol", "status")
	exit, exited := errors.AsType[*checks.ExitError](err)
	if err != nil && !exited {
		return nil, err
	}

	services := parseZmcontrolStatus(output)
	for i, service := range services {
		if service.Running {
			continue
		}

		services[i].lastWords = readHopelessStart(ctx, host, programs.ByZmcontrolName(service.Name))
		if len(services[i].ErrorLines) == 0 {
			services[i].lastWords = readLastWords(ctx, host, service.program())
		}
	}

	switch {
	case strings.Contains(output, "\nTimeout after "):
		return services, errors.New("zmcontrol status timed out: " + lastLine(output))
	case len(services) > 0:
		return services, nil // The exit status is ignored, because it is 1 whenever a service is stopped.
	case exited && exit.Stderr != "":
		return nil, err
	}
	return nil, fmt.Errorf("zmcontrol status returned no services: %s", lastLine(output))
}

// lastLine returns the last non-empty line of a command's output, truncated for a message.
func lastLine(output string) string {
	output = strings.TrimSpace(output)
	return checks.TruncateErrorDetail(output[strings.LastIndexByte(output, '\n')+1:])
}

// zmcontrolStatusPattern matches a line such as "\tmta   Running". configd, the successor of zmcontrol, appends
// details such as "(pid 3265, since …)".
var zmcontrolStatusPattern = lazyregexp.New(`^\t(\S.*?) +(Running|Stopped)(?: +\(.*\))?\s*$`)

const (
	// advancedName is the name under which the probe lists Carbonio Advanced. In configd's output it is also the heading
	// of the modules.
	advancedName = "Carbonio Advanced"
	// advancedDownText is a part of the line that both zmcontrol and configd print if Carbonio Advanced does not respond.
	advancedDownText = "Carbonio Advanced is not running"
)

// parseZmcontrolStatus returns the services in the output of "zmcontrol status". It adds Carbonio Advanced if that is
// down although the mailbox runs.
//
// The modules of Carbonio Advanced are left out, because one that is not licensed or not used is stopped on a healthy
// node. zmcontrol prints them in another form than services, and configd prints them after a heading.
func parseZmcontrolStatus(output string) []zmcontrolService {
	rows, _, _ := strings.Cut(output, "\n\t"+advancedName+"\n")
	services := parseZmcontrolRows(rows)

	isMailboxRunning := slices.ContainsFunc(services, func(s zmcontrolService) bool { return s.Name == "mailbox" && s.Running })
	if isMailboxRunning && strings.Contains(output, advancedDownText) {
		services = append(services, zmcontrolService{Name: advancedName, Detail: advancedDownText})
	}
	return services
}

// parseZmcontrolRows returns a service for each row. A stopped service is followed by lines from its own control script,
// which are indented by two tabs. If those name several programs, the row is repeated for each.
func parseZmcontrolRows(output string) []zmcontrolService {
	var services []zmcontrolService
	for line := range strings.Lines(output) {
		line = strings.TrimRight(line, "\r\n")
		if match := zmcontrolStatusPattern.FindStringSubmatch(line); match != nil {
			services = append(services, zmcontrolService{Name: match[1], Running: match[2] == "Running"})
			continue
		}

		detail, isDetail := strings.CutPrefix(line, "\t\t")
		if !isDetail || len(services) == 0 {
			continue
		}

		last := &services[len(services)-1]
		next := zmcontrolService{Name: last.Name, Detail: checks.TruncateErrorDetail(strings.TrimSpace(detail))}
		switch {
		case last.Running:
		case last.Detail == "":
			*last = next
		case next.program().Unit != last.program().Unit:
			services = append(services, next)
		}
	}
	return services
}
