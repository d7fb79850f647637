// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package machine

import (
	"context"
	"os"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Deprecated: Use [FilesOnlyHost].
func Files(root string) (checks.Host, error) { return FilesOnlyHost(root) }

// Deprecated: Use [ReadSecret].
func Secret(ref platform.SecretRef) (string, error) { return ReadSecret(ref) }

// Deprecated: Use [ReadRelease].
func Release(host checks.Host) (platform.Release, string, error) { return ReadRelease(host) }

// Deprecated: Use [InstalledComponents].
func Installed(ctx context.Context, host checks.Host) ([]platform.Component, error) {
	return InstalledComponents(ctx, host)
}

// Protected is like [VerifyProtected], but also trusts the caller of sudo if the file is the caller's own.
//
// Deprecated: Use [VerifyProtected].
func Protected(file string, users ...string) error {
	if info, err := os.Stat(file); err == nil && OwnerUID(info) == SudoCallerUID() {
		users = append([]string{SudoCallerUID()}, users...)
	}
	return VerifyProtected(file, users...)
}
