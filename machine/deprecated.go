// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package machine

import (
	"context"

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

// Deprecated: Use [VerifyProtected].
func Protected(file string, users ...string) error { return VerifyProtected(file, users...) }
