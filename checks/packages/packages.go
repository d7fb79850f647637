// Package packages lists which packages a machine has installed.
package packages

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// dpkgStatus is dpkg's list: some megabytes on a real server.
const dpkgStatus = "var/lib/dpkg/status"

const (
	maxStatus = 64 << 20
	maxLine   = 1 << 20
)

// A Package is one that dpkg holds, in its own words (dpkg-query(1)), or rpm.
type Package struct {
	Name    string `json:"name"`
	Version string `json:"version,omitempty"`
	Want    string `json:"want,omitempty"` // "install", "hold", "deinstall", …; rpm does not say
	State   string `json:"state"`          // "installed", or where it stopped: "half-configured", "unpacked", …
}

const installed = "installed"

// IsFullyInstalled says whether the installation of the package came to its end. Triggers that wait
// run with the next installation, whatever that is of.
func (p Package) IsFullyInstalled() bool {
	return p.State == installed || strings.HasPrefix(p.State, "triggers-")
}

// JoinNames are those of packages: "nginx, perl".
func JoinNames(all []Package) string {
	var out []string
	for _, p := range all {
		out = append(out, p.Name)
	}
	return strings.Join(out, ", ")
}

// FormatStates are the lines "nginx: half-configured".
func FormatStates(all []Package) string {
	var out []string
	for _, p := range all {
		out = append(out, p.Name+": "+p.State)
	}
	return strings.Join(out, "\n")
}

// IsCarbonioName says whether a package, or a unit of systemd, of that name is one of
// Carbonio's own. That of this program is not.
func IsCarbonioName(name string) bool {
	return strings.HasPrefix(name, "carbonio") && name != "carbonio-check" || strings.HasPrefix(name, "service-discover")
}

// InstalledNames lists the names of the packages that dpkg, else rpm, holds, sorted.
// A removed package with only its configuration left is not among them.
func InstalledNames(ctx context.Context, host checks.Host) ([]string, error) {
	all, err := List(ctx, host)
	var names []string
	for _, p := range all {
		names = append(names, p.Name)
	}
	return slices.Compact(names), err
}

// List lists the packages that dpkg, else rpm, holds, sorted by name.
func List(ctx context.Context, host checks.Host) ([]Package, error) {
	all, err := fromDpkg(host.Files)
	if errors.Is(err, fs.ErrNotExist) {
		var out string
		out, err = host.Run(ctx, "rpm", "-qa", "--qf", `%{NAME} %{VERSION}-%{RELEASE}\n`)
		for line := range strings.Lines(out) {
			if f := strings.Fields(line); len(f) == 2 {
				all = append(all, Package{Name: f[0], Version: f[1], State: installed})
			}
		}
	}
	if err == nil && len(all) == 0 {
		err = errors.New("neither dpkg nor rpm lists any")
	}
	if err != nil {
		return nil, fmt.Errorf("installed packages: %w", err)
	}
	slices.SortStableFunc(all, func(a, b Package) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Version, b.Version)) })
	return all, nil
}

// HeldOrIncomplete lists the packages that are held, or not whole. rpm knows neither.
func HeldOrIncomplete(host checks.Host) ([]Package, error) {
	all, err := fromDpkg(host.Files)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return slices.DeleteFunc(all, func(p Package) bool { return p.IsFullyInstalled() && p.Want != "hold" }), err
}

func fromDpkg(files fs.FS) ([]Package, error) {
	info, err := fs.Stat(files, dpkgStatus)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("/%s is not a regular file", dpkgStatus)
	}
	if info.Size() > maxStatus {
		return nil, fmt.Errorf("/%s is larger than %d bytes", dpkgStatus, maxStatus)
	}
	f, err := files.Open(dpkgStatus)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return readStatus(io.LimitReader(f, maxStatus))
}

// readStatus reads the paragraphs of deb-control(5): of each the lines
// "Package: NAME" and, after it, "Status: WANT FLAG STATE" (dpkg-query(1)) and the version.
// A removed package is left out, with its configuration or without.
func readStatus(r io.Reader) ([]Package, error) {
	var all []Package
	var name string // of the paragraph
	lines := bufio.NewScanner(r)
	lines.Buffer(make([]byte, 64<<10), maxLine)
	for lines.Scan() { // of a megabyte, at each start: nothing is copied that is not kept
		key, value, _ := bytes.Cut(lines.Bytes(), []byte(": "))
		switch string(key) {
		case "":
			name = ""
		case "Package":
			name = string(value)
		case "Status":
			f := strings.Fields(string(value))
			if name != "" && len(f) == 3 && f[2] != "not-installed" && f[2] != "config-files" { // its files are there, configured or not
				all = append(all, Package{Name: name, Want: f[0], State: f[2]})
				continue
			}
			name = ""
		case "Version":
			if len(all) > 0 && all[len(all)-1].Name == name {
				all[len(all)-1].Version = string(value)
			}
		}
	}
	return all, lines.Err()
}
