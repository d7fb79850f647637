// Package bucketflags turns --endpoint, --bucket and the related flags into a bucket, for s3bench and the subject s3.
package bucketflags

import (
	"errors"
	"fmt"
	"strings"

	"carbonio-check/checks/s3"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// Flags describe a bucket, or choose a configured one. Without an endpoint, only the name is used.
type Flags struct {
	Name      string
	Endpoint  string
	Region    string
	PathStyle bool
	CAFile    string
	// AccessKeyPath is the file with the access key. If it is empty, the key is read from AWS_ACCESS_KEY_ID.
	AccessKeyPath string
	// SecretKeyPath is the file with the secret key. If it is empty, the key is read from AWS_SECRET_ACCESS_KEY.
	SecretKeyPath string
}

// Validate returns an error if the flags name an endpoint, but describe no valid bucket there.
func (f Flags) Validate() error {
	if f.Endpoint == "" {
		return nil
	}
	return f.describedBucket().Validate()
}

// Select returns the one bucket that the flags describe or choose. A bucket with --endpoint takes nothing from the
// configuration, so configured keys never reach that endpoint. The paths of the configuration are for error messages.
func (f Flags) Select(loaded config.Config, configPaths ...string) (platform.Bucket, error) {
	if f.Endpoint != "" {
		return f.describedBucket(), f.Validate()
	}
	return f.findConfigured(s3.BucketsSetting.Value(loaded.Scope()), strings.Join(configPaths, " with "))
}

// ApplyTo replaces the configured buckets with the selected one. Without --endpoint and --bucket, it keeps them all.
func (f Flags) ApplyTo(loaded *config.Config, configPaths []string) error {
	if f.Endpoint == "" && f != (Flags{Name: f.Name}) {
		loaded.Notes = append(loaded.Notes,
			"--region, --path-style, --ca-file, --access-key-file and --secret-key-file are ignored without --endpoint")
	}
	if f.Endpoint == "" && f.Name == "" {
		return nil
	}

	bucket, err := f.Select(*loaded, configPaths...)
	if err != nil {
		return err
	}
	if bucket.IsFromFlags {
		return loaded.SetFromFlags(s3.BucketsSetting, []platform.Bucket{bucket})
	}

	// The owner of the configuration file still limits which keys may be read.
	s3.BucketsSetting.Set(loaded.Settings, []platform.Bucket{bucket})
	return nil
}

func (f Flags) describedBucket() platform.Bucket {
	return platform.Bucket{
		Endpoint:    f.Endpoint,
		Bucket:      f.Name,
		Region:      f.Region,
		PathStyle:   f.PathStyle,
		CAFile:      f.CAFile,
		AccessKey:   fileOrEnvSecret(f.AccessKeyPath, "AWS_ACCESS_KEY_ID"),
		SecretKey:   fileOrEnvSecret(f.SecretKeyPath, "AWS_SECRET_ACCESS_KEY"),
		IsFromFlags: true,
	}
}

// uuidPattern matches the ID by which Carbonio, and so its manual, names an S3 connector.
var uuidPattern = lazyregexp.New(`^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$`)

// connectorIDMessage answers a connector's ID in --bucket. It names both commands, because the release is not known here.
const connectorIDMessage = `--bucket takes a bucket's name, but this looks like the ID of one of Carbonio's S3 connectors.
To test that connector, run this as root on a mailstore with Carbonio 26.9 or later:
  su - zextras -c 'carbonio powerstore s3Connector test %[1]s'
Before 26.9, run:
  su - zextras -c 'carbonio core testS3Connection %[1]s'
On that node, "carbonio-check s3" without --bucket tests Carbonio's connectors too`

// findConfigured returns the one configured bucket that matches --bucket. Without that flag, all buckets match.
func (f Flags) findConfigured(configured []platform.Bucket, configName string) (platform.Bucket, error) {
	matches := xslices.Filter(configured, func(b platform.Bucket) bool { return f.Name == "" || b.Bucket == f.Name })
	names := strings.Join(xslices.Map(configured, func(b platform.Bucket) string { return b.Bucket }), ", ")

	switch {
	case len(matches) == 0 && uuidPattern.MatchString(f.Name):
		return platform.Bucket{}, fmt.Errorf(connectorIDMessage, f.Name)
	case len(configured) == 0:
		return platform.Bucket{}, errors.New(
			"no bucket is selected; use -c with a configuration that has an s3 list, or use --endpoint and --bucket")
	case len(matches) == 0:
		return platform.Bucket{}, fmt.Errorf("bucket %s is not configured; %s lists only %s", f.Name, configName, names)
	case len(matches) > 1:
		return platform.Bucket{}, fmt.Errorf("%s has %d matching buckets; choose one with --bucket or --endpoint: %s",
			configName, len(matches), names)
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
