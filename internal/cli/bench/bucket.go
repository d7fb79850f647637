package bench

import (
	"context"
	"path/filepath"

	"carbonio-check/checks"
	"carbonio-check/checks/s3"
	"carbonio-check/internal/cli/bucketflags"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/internal/probe/s3host"
	"carbonio-check/machine"
	"carbonio-check/platform"
	"carbonio-check/s3bench/store"
)

// BucketOptions are the flags that select the bucket.
type BucketOptions struct {
	ConfigPaths []string
	Flags       bucketflags.Flags
	// CleanCommand is the command line that removes leftover objects from this bucket. Messages suggest it.
	CleanCommand string
}

// selectBucket returns the bucket that the options name, and the configuration.
func selectBucket(suite checks.Suite, opts BucketOptions) (platform.Bucket, config.Config, error) {
	loaded, err := config.Load(suite, opts.ConfigPaths...)
	if err != nil {
		return platform.Bucket{}, loaded, err
	}

	bucket, err := opts.Flags.Select(loaded, opts.ConfigPaths...)
	return bucket, loaded, err
}

// A bucketAccess is a bucket, and the host from which its keys are read and its requests are sent.
type bucketAccess struct {
	bucket platform.Bucket
	host   checks.Host
}

// newBucketAccess returns the access to the bucket. The keys come from the fleet request if there is one,
// and otherwise from this machine.
func newBucketAccess(
	ctx context.Context, bucket platform.Bucket, loaded config.Config, request *fleetproto.Request,
) (bucketAccess, error) {
	host, err := machine.Local("/", 0)
	if err != nil {
		return bucketAccess{}, err
	}

	host.Secret = loaded.ReadSecret
	if request != nil {
		host.Secret = request.LookupSecret
	}

	if bucket.CAFile != "" {
		if bucket.CAFile, err = filepath.Abs(bucket.CAFile); err != nil {
			return bucketAccess{}, err
		}
	}
	return bucketAccess{bucket: s3host.WithWorkingStyle(ctx, host.Network.Lookup, bucket), host: host}, nil
}

func (a bucketAccess) open() (*store.Store, error) { return s3.OpenBucket(a.host, a.bucket) }
