package bench

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/s3"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/machine"
	"carbonio-check/platform"
	"carbonio-check/s3bench/store"
)

// BucketOptions are the flags that select the bucket.
type BucketOptions struct {
	ConfigPath string
	// Bucket holds the values of --bucket, --endpoint and the related flags. Without an endpoint,
	// only the bucket's name is used, to choose among the buckets of the configuration.
	Bucket platform.Bucket
	// AccessKeyPath is the file with the access key. If it is empty, the key is read from AWS_ACCESS_KEY_ID.
	AccessKeyPath string
	// SecretKeyPath is the file with the secret key. If it is empty, the key is read from AWS_SECRET_ACCESS_KEY.
	SecretKeyPath string
	// CleanCommand is the command line that removes leftover objects from this bucket. Messages suggest it.
	CleanCommand string
}

// selectBucket returns the bucket that the options name, and the configuration.
func selectBucket(suite checks.Suite, opts BucketOptions) (platform.Bucket, config.Config, error) {
	loaded, err := config.Load(suite, opts.ConfigPath)
	if err != nil {
		return platform.Bucket{}, loaded, err
	}

	if opts.Bucket.Endpoint == "" {
		bucket, err := findConfiguredBucket(s3.BucketsSetting.Value(loaded.Scope()), opts)
		return bucket, loaded, err
	}

	bucket := opts.Bucket
	bucket.AccessKey = fileOrEnvSecret(opts.AccessKeyPath, "AWS_ACCESS_KEY_ID")
	bucket.SecretKey = fileOrEnvSecret(opts.SecretKeyPath, "AWS_SECRET_ACCESS_KEY")
	return bucket, loaded, bucket.Validate()
}

// findConfiguredBucket returns the one configured bucket that matches --bucket. Without that flag, all buckets match.
func findConfiguredBucket(configured []platform.Bucket, opts BucketOptions) (platform.Bucket, error) {
	wanted := opts.Bucket.Bucket
	matches := xslices.Filter(configured, func(b platform.Bucket) bool { return wanted == "" || b.Bucket == wanted })
	names := strings.Join(xslices.Map(configured, func(b platform.Bucket) string { return b.Bucket }), ", ")

	switch {
	case len(configured) == 0:
		return platform.Bucket{}, errors.New(
			"no bucket is selected; use -c with a configuration that has an s3 list, or use --endpoint and --bucket")
	case len(matches) == 0:
		return platform.Bucket{}, fmt.Errorf("bucket %s is not configured; %s lists only %s", wanted, opts.ConfigPath, names)
	case len(matches) > 1:
		return platform.Bucket{}, fmt.Errorf("%s has %d matching buckets; choose one with --bucket or --endpoint: %s",
			opts.ConfigPath, len(matches), names)
	}
	return matches[0], nil
}

// fileOrEnvSecret returns a reference to the file at path, or to the environment variable if path is empty.
func fileOrEnvSecret(path, variable string) platform.SecretRef {
	if path != "" {
		return platform.SecretRef{File: path}
	}
	return platform.SecretRef{Env: variable}
}

// A bucketAccess is a bucket, and the host from which its keys are read and its requests are sent.
type bucketAccess struct {
	bucket platform.Bucket
	host   checks.Host
}

// newBucketAccess returns the access to the bucket. The keys come from the fleet request if there is one,
// and otherwise from this machine.
func newBucketAccess(bucket platform.Bucket, loaded config.Config, request *fleetproto.Request) (bucketAccess, error) {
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
	return bucketAccess{bucket: bucket, host: host}, nil
}

func (a bucketAccess) open() (*store.Store, error) { return s3.OpenBucket(a.host, a.bucket) }
