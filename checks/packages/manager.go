package packages

import (
	"context"

	"carbonio-check/checks"
)

// A Manager answers questions about a machine's package manager. apt and dnf both answer all of them, so an empty
// answer always means "none" and never "not supported". No method writes a file, a log or a cache.
type Manager interface {
	// Held returns the installed packages that an upgrade would leave at their present version.
	// Their field Want is "hold".
	Held(ctx context.Context) ([]Package, error)
	// Blocked returns those of the named packages that the package manager is configured not to install.
	Blocked(names []string) ([]Block, error)
	// Incomplete returns the packages whose installation or upgrade was interrupted.
	Incomplete(ctx context.Context) ([]Package, error)
	// Repositories returns the distinct enabled repositories.
	Repositories(ctx context.Context) ([]Repository, error)
	// NeedsReboot reports whether updates have been installed that take effect only at the next boot.
	NeedsReboot(ctx context.Context) (bool, error)
}

// ManagerOf returns apt if the machine has dpkg's database, and otherwise dnf.
func ManagerOf(host checks.Host) Manager {
	// After an error, apt's methods report why the database cannot be read.
	if hasDpkg, err := host.Exists(dpkgStatusPath); hasDpkg || err != nil {
		return aptManager{host}
	}
	return dnfManager{host}
}
