package observe

import (
	"context"
	"errors"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/s3"
	"carbonio-check/internal/cli/bucketflags"
	"carbonio-check/internal/probe/s3host"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

var errUnusedBucketFlags = errors.New("--endpoint, --bucket, --ca-file and the other S3 flags need a check that tests this bucket, " +
	"as in carbonio-check s3 --endpoint URL --bucket NAME; for a cluster, --ca-file needs --servers, " +
	"and other runs take a private CA from the variable SSL_CERT_FILE")

// validateBucketFlags returns a usage error if the bucket's flags are invalid, or if no selected check would use them.
func (o Options) validateBucketFlags(selection runner.Selection) error {
	// The checks without a setting test Carbonio's own buckets.
	usesBucket := func(check *checks.Check) bool { return check.Wants != nil && selection.IsRequested(check.ID) }
	if o.Bucket != (bucketflags.Flags{}) && !slices.ContainsFunc(s3.Module.Checks, usesBucket) {
		return errUnusedBucketFlags
	}

	if err := o.Bucket.Validate(); err != nil {
		return err
	}
	return nil
}

// checksOnlyEndpoint reports whether the run is about the bucket at --endpoint, and about no node.
func (b scopeBuilder) checksOnlyEndpoint() bool {
	return b.opts.Bucket.Endpoint != "" && b.selection.HasOnlyModules(s3.Module.Name) &&
		!b.opts.HasInventory() && b.opts.allowsRemoteRun()
}

// chooseBucketStyle gives the bucket at --endpoint the addressing style in which this machine can reach it.
func chooseBucketStyle(ctx context.Context, scope checks.Scope, host checks.Host) {
	if buckets := s3.BucketsSetting.Value(scope); len(buckets) == 1 && buckets[0].IsFromFlags {
		s3.BucketsSetting.Set(scope.Settings, []platform.Bucket{s3host.WithWorkingStyle(ctx, host.Network.Lookup, buckets[0])})
	}
}
