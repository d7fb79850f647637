// This file keeps the names of earlier releases working. Nothing in the project uses them.

package packages

import (
	"context"

	"carbonio-check/checks"
	"carbonio-check/internal/read/releasesig"
)

// Deprecated: Use [InstalledNames].
func Installed(ctx context.Context, host checks.Host) ([]string, error) {
	return InstalledNames(ctx, host)
}

// Deprecated: Use [DownloadAndVerifyReleaseFiles].
func DownloadReleaseFiles(ctx context.Context, host checks.Host) ([]Download, error) {
	return DownloadAndVerifyReleaseFiles(ctx, host, func(context.Context, releasesig.AptRelease) *releasesig.Result { return nil })
}

// Deprecated: Use [JoinNames].
func Names(all []Package) string { return JoinNames(all) }

// Deprecated: Use [IsCarbonioName].
func OfCarbonio(name string) bool { return IsCarbonioName(name) }

// Deprecated: Use [RemoveOldKernelsRemedy].
func RemoveKernels(os checks.OS) checks.Remedy { return RemoveOldKernelsRemedy(os) }

// Deprecated: Use [FormatStates].
func States(all []Package) string { return FormatStates(all) }

// Deprecated: Use [LockHolder].
type Holder = LockHolder

// Deprecated: Use [LockHolders].
func Locked(host checks.Host) ([]LockHolder, error) { return LockHolders(host) }

// Deprecated: Use [RepositoryOrigin].
type Origin = RepositoryOrigin

// Deprecated: Use [RepositoryOrigins].
func Origins(host checks.Host) ([]RepositoryOrigin, error) { return RepositoryOrigins(host) }

// Deprecated: Use [HeldOrIncomplete].
func Unusual(host checks.Host) ([]Package, error) { return HeldOrIncomplete(host) }

// Deprecated: Use [Package.IsFullyInstalled].
func (p Package) Whole() bool { return p.IsFullyInstalled() }
