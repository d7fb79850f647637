package packages

import (
	"context"
	"errors"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// aptManager is the [Manager] of Debian and Ubuntu.
type aptManager struct{ host checks.Host }

func (m aptManager) Held(context.Context) ([]Package, error) {
	packages, err := readDpkgStatus(m.host.Files)
	return xslices.Filter(packages, func(p Package) bool { return p.Want == wantHold }), err
}

// Incomplete returns the packages that are not fully installed. It includes those that are only in dpkg's journal if they
// are the only sign that dpkg was interrupted.
func (m aptManager) Incomplete(context.Context) ([]Package, error) {
	packages, err := readDpkgState(m.host.Files)

	incomplete := slices.DeleteFunc(packages, Package.IsFullyInstalled)
	if xslices.All(incomplete, Package.IsOnlyInJournal) {
		return incomplete, err
	}
	return slices.DeleteFunc(incomplete, Package.IsOnlyInJournal), err
}

// NeedsReboot looks for the file that Ubuntu's packages create if they need a reboot.
func (m aptManager) NeedsReboot(context.Context) (bool, error) {
	return m.host.Exists("run/reboot-required")
}

// Repositories returns those whose package lists apt has fetched.
func (m aptManager) Repositories(ctx context.Context) ([]Repository, error) {
	output, err := m.host.Run(ctx,
		"apt-get", "indextargets", "--format", "$(REPO_URI)|$(ORIGIN)|$(SOURCESENTRY)", "Created-By: Packages")

	var repositories []Repository
	isListed := map[[2]string]bool{}
	for line := range strings.Lines(output) {
		fields := strings.Split(strings.TrimSpace(line), "|")
		if len(fields) != 3 {
			continue
		}

		url := platform.Redact(fields[0])
		file, _, _ := strings.Cut(fields[2], ":") // The number of the line follows.
		if key := [2]string{url + "|" + fields[1], file}; !isListed[key] {
			isListed[key] = true
			repositories = append(repositories, Repository{Name: url, Origin: fields[1], File: file})
		}
	}

	if err == nil && len(repositories) == 0 {
		err = errors.New("the package manager lists no repositories, probably because its package lists were never downloaded")
	}
	return repositories, err
}
