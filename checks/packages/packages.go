// Package packages reads the state of a machine's package manager for probes: the installed packages, the processes
// that hold its lock, and the servers of Carbonio's repositories. [Manager] has the questions on which apt and dnf
// differ most.
//
// On Debian and Ubuntu it parses dpkg's status file. Elsewhere it runs rpm and parses dnf's configuration.
package packages

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// A Package is an entry in the database of dpkg or rpm. Its fields Want and State use the terms of dpkg-query(1).
type Package struct {
	Name    string `json:"name"`
	Version string `json:"version,omitempty"`
	// Want is dpkg's selection state, such as "install", "hold" or "deinstall".
	// For rpm it is "hold" or empty.
	Want string `json:"want,omitempty"`
	// State is "installed", or the step at which the installation stopped, such as "half-configured" or "unpacked".
	State string `json:"state"`
	// HeldBy is the option or plugin of dnf that holds the package, and HeldIn is the file that says so.
	HeldBy string `json:"held_by,omitempty"`
	HeldIn string `json:"held_in,omitempty"`
}

// StateDuplicate is the state of an rpm package that is installed in two versions.
const StateDuplicate = "duplicate"

const (
	stateInstalled = "installed"
	wantHold       = "hold"
)

// IsFullyInstalled reports whether the package's installation has finished.
// Pending triggers do not count, because dpkg runs them with the next installation of any package.
func (p Package) IsFullyInstalled() bool {
	return p.State == stateInstalled || strings.HasPrefix(p.State, "triggers-")
}

// IsOnlyInJournal reports whether the package was installed by a run of dpkg that was interrupted later. "dpkg -l" shows
// it as installed, but apt refuses to work until that run is finished.
func (p Package) IsOnlyInJournal() bool { return p.State == stateUnrecorded }

func packageName(p Package) string { return p.Name }

// FormatStates returns a line such as "nginx: half-configured" for each package.
func FormatStates(packages []Package) string {
	lines := xslices.Map(packages, func(p Package) string { return p.Name + ": " + p.State })
	return string(multiline.Join(lines))
}

// IsCarbonioName reports whether a package or systemd unit of this name is part of Carbonio.
// The package and the units of carbonio-check itself are not.
func IsCarbonioName(name string) bool {
	return strings.HasPrefix(name, "carbonio") && !strings.HasPrefix(name, "carbonio-check") ||
		strings.HasPrefix(name, "service-discover")
}

var databaseNamePattern = lazyregexp.New(`^(postgresql(-|\d)|patroni)`)

// IsDatabaseName reports whether a package of this name is part of PostgreSQL or Patroni.
func IsDatabaseName(name string) bool { return databaseNamePattern.MatchString(name) }

// InstalledNames returns the distinct names of the packages in [List].
func InstalledNames(ctx context.Context, host checks.Host) ([]string, error) {
	packages, err := List(ctx, host)
	return slices.Compact(xslices.Map(packages, packageName)), err
}

// List returns the packages of dpkg, or else of rpm, sorted by name.
// It leaves out removed packages of which only the configuration files are left.
func List(ctx context.Context, host checks.Host) ([]Package, error) {
	packages, err := readDpkgStatus(host.Files)
	if errors.Is(err, fs.ErrNotExist) {
		packages, err = queryRPM(ctx, host)
	}
	if err == nil && len(packages) == 0 {
		err = errors.New("neither dpkg nor rpm lists any packages")
	}
	if err != nil {
		return nil, fmt.Errorf("could not list the installed packages: %w", err)
	}

	slices.SortStableFunc(packages, func(a, b Package) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Version, b.Version))
	})
	return packages, nil
}

func queryRPM(ctx context.Context, host checks.Host) ([]Package, error) {
	output, err := host.Run(ctx, "rpm", "-qa", "--qf", `%{NAME} %{VERSION}-%{RELEASE}\n`)

	var packages []Package
	for line := range strings.Lines(output) {
		if fields := strings.Fields(line); len(fields) == 2 {
			packages = append(packages, Package{Name: fields[0], Version: fields[1], State: stateInstalled})
		}
	}
	return packages, err
}

// HeldOrIncomplete returns dpkg's packages that are on hold or not fully installed.
// It returns none on systems without dpkg; [Manager] answers for all systems.
func HeldOrIncomplete(host checks.Host) ([]Package, error) {
	packages, err := readDpkgState(host.Files)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return slices.DeleteFunc(packages, func(p Package) bool { return p.IsFullyInstalled() && p.Want != wantHold }), err
}
