package services

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/checks/systemd"
)

// running is what systemd says of the units of Carbonio.
type running struct {
	Units []systemd.UnitDetails `json:"units"`
	// Meshed are the services that the node's packages register in the mesh: their units
	// are needed.
	Meshed []string `json:"meshed,omitempty"`
	// Init is the state of the init script; empty where there is no zmcontrol, and before 0.3.0.
	Init initState `json:"init,omitempty"`
}

// unitDirs hold units, those of packages last.
var unitDirs = []string{"etc/systemd/system", "usr/lib/systemd/system", "lib/systemd/system"}

// mostUnits bounds how many are asked for: a single server has some seventy.
const mostUnits = 500

// observeUnits asks for every unit of Carbonio that there is a file of: a pattern would
// find only those that are loaded, and leave out what is disabled and stopped.
func observeUnits(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (running, error) {
	var names []string
	for _, dir := range unitDirs {
		entries, err := fs.ReadDir(host.Files, dir)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return running{}, err
		}
		for _, e := range entries {
			if ofCarbonio(e.Name()) {
				names = append(names, e.Name())
			}
		}
	}
	script, err := observeInit(host)
	if err != nil {
		return running{}, err
	}
	if script == initLinked || script == initUnlinked {
		names = append(names, initUnit)
	}
	slices.Sort(names)
	if names = slices.Compact(names); len(names) == 0 {
		return running{}, errors.New("there is no unit of Carbonio below /usr/lib/systemd/system")
	}
	all, err := systemd.ShowDetails(ctx, host, names[:min(len(names), mostUnits)]...)
	if err != nil {
		return running{Units: all}, err
	}
	defined, err := readDefinitions(host)
	out := running{Units: all, Init: script}
	for _, d := range defined {
		out.Meshed = append(out.Meshed, d.Name)
	}
	return out, err
}

// ofCarbonio says whether a file is a unit of Carbonio that can be asked for by its name.
func ofCarbonio(name string) bool {
	kinds := []string{".service", ".target", ".timer", ".path", ".socket"}
	return packages.IsCarbonioName(strings.TrimSuffix(name, path.Ext(name))) &&
		slices.Contains(kinds, path.Ext(name)) && !strings.Contains(name, "@") && checks.IsShellSafe(name)
}

// A controlled is a service of zmcontrol.
type controlled struct {
	Name  string `json:"name"` // "mailbox", "config service"
	Runs  bool   `json:"runs,omitempty"`
	Words string `json:"words,omitempty"` // what the service's own tool says, if it is stopped
}

// controlTargets is this node where zmcontrol starts its services.
func controlTargets(scope checks.Scope, host checks.Host) ([]checks.Target[checks.NoParams], error) {
	there, err := host.Exists(zmcontrol)
	if !there || !scope.Self().OS.UsesZmcontrol() || err != nil {
		return nil, err
	}
	return thisNode(scope, host)
}

// allRun: zmcontrol calls a service stopped that did not respond to it in time.
func allRun(all []controlled) bool {
	return !slices.ContainsFunc(all, func(c controlled) bool { return !c.Runs })
}

func observeControl(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) ([]controlled, error) {
	text, err := host.Zextras(ctx, "zmcontrol", "status")
	found := parseControl(text)
	exit, exited := errors.AsType[*checks.ExitError](err)
	switch {
	case err != nil && !exited:
		return nil, err
	case strings.Contains(text, "\nTimeout after "):
		return found, errors.New("zmcontrol status gave up: " + lastLine(text))
	case len(found) > 0: // it exits with 1 when one of them is stopped
		return found, nil
	case exited && exit.Stderr != "":
		return nil, err
	}
	return nil, fmt.Errorf("zmcontrol status lists no service: %s", lastLine(text))
}

func lastLine(text string) string {
	text = strings.TrimSpace(text)
	return checks.TruncateDetail(text[strings.LastIndexByte(text, '\n')+1:])
}

// configd, which succeeds zmcontrol, adds "(pid 3265, since …)".
var statusLine = regexp.MustCompile(`^\t(\S.*?) +(Running|Stopped)(?: +\(.*\))?\s*$`)

// parseControl reads the lines "NAME Running" of zmcontrol status. Below one that is
// stopped its own tool says more, further to the right.
func parseControl(text string) []controlled {
	var out []controlled
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\r\n")
		if m := statusLine.FindStringSubmatch(line); m != nil {
			out = append(out, controlled{Name: m[1], Runs: m[2] == "Running"})
		} else if more, ok := strings.CutPrefix(line, "\t\t"); ok && len(out) > 0 && !out[len(out)-1].Runs && out[len(out)-1].Words == "" {
			out[len(out)-1].Words = checks.TruncateDetail(strings.TrimSpace(more))
		}
	}
	return out
}

// An inventory is what is installed of Carbonio.
type inventory struct {
	Packages []packages.Package `json:"packages"`
}

func observePackages(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (inventory, error) {
	all, err := packages.List(ctx, host)
	return inventory{slices.DeleteFunc(all, func(p packages.Package) bool {
		return !packages.IsCarbonioName(p.Name)
	})}, err
}
