package services

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/checks/shell"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/meshdef"
	"carbonio-check/internal/x/xslices"
)

// maxUnits limits how many units are queried. A single-server installation has about seventy.
const maxUnits = 500

// unitFileDirs are the directories of systemd unit files: first the administrator's, then those of packages.
var unitFileDirs = []string{"etc/systemd/system", "usr/lib/systemd/system", "lib/systemd/system"}

// unitsData is the state of Carbonio's systemd units on one node.
type unitsData struct {
	Units []systemd.UnitDetails `json:"units"`
	// MeshServices names the Consul services that the node's packages define. The systemd unit of each of these
	// services must be running.
	MeshServices []string `json:"meshed,omitempty"`
	// Init records whether Carbonio's init script exists and is linked into a runlevel.
	// It is empty if zmcontrol is not installed, and in observations from before carbonio-check 0.3.0.
	Init initScriptState `json:"init,omitempty"`
	// HasRunTemplates is set if configd runs the mail services in instances of template units, such as
	// carbonio-run-exec@nginx. It does so from 26.12 on systems that use zmcontrol, which reports their state.
	HasRunTemplates bool `json:"run_templates,omitempty"`
	// ForwardedPorts are the ports on which the node's programs connect to its HAProxy. Units then includes HAProxy's.
	ForwardedPorts []int `json:"forwarded_ports,omitempty"`
}

// findUnit returns the unit with the given name, and whether it exists.
func (d unitsData) findUnit(name string) (systemd.UnitDetails, bool) {
	i := slices.IndexFunc(d.Units, func(unit systemd.UnitDetails) bool { return unit.Name == name })
	if i < 0 {
		return systemd.UnitDetails{}, false
	}
	return d.Units[i], true
}

// observeUnits returns the state of every Carbonio unit that has a file. It queries the units by name, because a
// pattern matches only loaded units, and would miss those that are disabled and stopped.
func observeUnits(ctx context.Context, host checks.Host, _ targetWithoutParams) (unitsData, error) {
	files, err := listUnitFiles(host)
	if err != nil {
		return unitsData{}, err
	}
	names := xslices.Filter(files, isCarbonioUnitFile)

	initScript, err := observeInitScript(host)
	if err != nil {
		return unitsData{}, err
	}
	if initScript == initScriptLinked || initScript == initScriptUnlinked {
		names = append(names, programs.InitScriptUnit)
	}

	names = xslices.SortedUnique(names)
	if len(names) == 0 {
		return unitsData{}, errors.New("no Carbonio units were found in /usr/lib/systemd/system")
	}
	if len(names) > maxUnits {
		return unitsData{}, fmt.Errorf("there are more than %d Carbonio units", maxUnits)
	}

	definitions, definitionsErr := meshdef.Read(host)
	meshServices := xslices.Map(definitions, func(service meshdef.Service) string { return service.Name })

	forwardedPorts := findForwardedPorts(host, meshServices)
	if len(forwardedPorts) > 0 {
		names = xslices.SortedUnique(append(names, programs.HAProxy.UnitFile()))
	}

	units, err := systemd.ShowDetails(ctx, host, names...)
	if err != nil {
		return unitsData{Units: units, ForwardedPorts: forwardedPorts}, err
	}
	return unitsData{
		Units:           units,
		MeshServices:    meshServices,
		Init:            initScript,
		HasRunTemplates: slices.Contains(files, "carbonio-run-exec@.service"),
		ForwardedPorts:  forwardedPorts,
	}, definitionsErr
}

// listUnitFiles returns the names of all unit files. A name may occur more than once.
func listUnitFiles(host checks.Host) ([]string, error) {
	var names []string
	for _, dir := range unitFileDirs {
		entries, err := fs.ReadDir(host.Files, dir)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}

		for _, entry := range entries {
			names = append(names, entry.Name())
		}
	}
	return names, nil
}

// isCarbonioUnitFile reports whether a file is a Carbonio systemd unit.
// It rejects template units, because they cannot be queried by name.
func isCarbonioUnitFile(name string) bool {
	extension := path.Ext(name)
	return packages.IsCarbonioName(strings.TrimSuffix(name, extension)) &&
		slices.Contains([]string{".service", ".target", ".timer", ".path", ".socket"}, extension) &&
		!strings.Contains(name, "@") &&
		shell.IsPlain(name)
}

// hasUnitFile reports whether a service's unit file is installed.
// It returns an error if it finds none, but could not search every directory.
func hasUnitFile(host checks.Host, unit string) (bool, error) {
	var firstErr error
	for _, dir := range unitFileDirs {
		exists, err := host.Exists(path.Join(dir, unit+".service"))
		if exists {
			return true, nil
		}
		firstErr = cmp.Or(firstErr, err)
	}
	return false, firstErr
}

// lacksUnitFile reports whether a service's unit file is known to be missing.
func lacksUnitFile(host checks.Host, unit string) bool {
	exists, err := hasUnitFile(host, unit)
	return !exists && err == nil
}
