// Package support tells what a Carbonio release supports, and where our knowledge of that ends.
//
// The tables of package platform describe the releases up to [platform.Newest]. A later release may support newer
// software and drop packages, so those tables prove nothing against it. What was too old for the newest known release
// is still too old.
package support

import (
	"carbonio-check/checks"
	"carbonio-check/platform"
)

// PostgresVersion is the major version of PostgreSQL that the known releases install.
const PostgresVersion = 16

// IsBeyondKnown reports whether a release is later than the newest one that carbonio-check knows. A patch of that one
// is not.
func IsBeyondKnown(release platform.Release) bool { return platform.Newest.Before(release.Series()) }

// RulesOf returns the release whose rules apply to the given one. A message that states a rule must name the result.
func RulesOf(release platform.Release) platform.Release {
	if IsBeyondKnown(release) {
		return platform.Newest
	}
	return release
}

// ReleaseOn returns the Carbonio release that a node's system and PostgreSQL must suit. A node that cannot state its
// release, such as one with only Kafka, assumes a known one. That is wrong if the other nodes have a later release.
func ReleaseOn(scope checks.Scope, node string) platform.Release {
	own := scope.Vantage(node)
	if own.HasKnownRelease() {
		return own.Release
	}

	for _, other := range scope.Vantages {
		if IsBeyondKnown(other.Release) {
			return other.Release
		}
	}
	return own.Release
}

// MayUsePostgres reports whether a release may be meant for a major version of PostgreSQL that is too new for all
// known releases.
func MayUsePostgres(release platform.Release, major int) bool {
	return major > PostgresVersion && IsBeyondKnown(release)
}

// HasConnectorCommands reports whether a release manages buckets with "carbonio powerstore s3Connector". Such a release
// has neither "core listBuckets" nor "core testS3Connection", and the only type of its volumes in a bucket is S3.
// The source is the changelog of zextras/tech-doc: 202610-2088, 202610-2089 and 202610-2095.
func HasConnectorCommands(release platform.Release) bool {
	return !release.Before(platform.Release26_9)
}

// NeedsPackage reports whether a release is known to need a package that an earlier release, or the same, has added.
func NeedsPackage(release platform.Release, added platform.AddedPackage) bool {
	hasEnded := !added.Until.IsZero() && !release.Before(added.Until)
	return !hasEnded && !IsBeyondKnown(release)
}
