package s3

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
	"carbonio-check/s3bench/store"
)

// OpenBucket fetches the bucket's credentials and returns a client for it. Its errors never contain the credentials.
func OpenBucket(host checks.Host, bucket platform.Bucket) (*store.Store, error) {
	if host.Secret == nil {
		return nil, errors.New("credentials are not available in this run")
	}
	accessKey, err := host.Secret(bucket.AccessKey)
	if err != nil {
		return nil, explainMissingKey(bucket, "access_key", bucket.AccessKey, err)
	}
	secretKey, err := host.Secret(bucket.SecretKey)
	if err != nil {
		return nil, explainMissingKey(bucket, "secret_key", bucket.SecretKey, err)
	}

	caPEM, err := readCAFile(host, bucket)
	if err != nil {
		return nil, err
	}

	return store.Open(store.Config{
		Endpoint:  bucket.Endpoint,
		Bucket:    bucket.Bucket,
		Region:    bucket.Region,
		PathStyle: bucket.PathStyle,
		CAPEM:     caPEM,
		AccessKey: strings.TrimFunc(accessKey, text.IsInvisible),
		SecretKey: strings.TrimFunc(secretKey, text.IsInvisible),
		Dial:      host.Network.Dial,
	})
}

// sessionTokenVariable holds the third part of temporary keys. The token is never sent, because Carbonio takes only two.
const sessionTokenVariable = "AWS_SESSION_TOKEN"

func hasSessionToken(host checks.Host) bool {
	_, err := host.Secret(platform.SecretRef{Env: sessionTokenVariable})
	return err == nil
}

// explainMissingKey returns the error for a key that could not be read, with where the user gives that key.
func explainMissingKey(bucket platform.Bucket, setting string, key platform.SecretRef, err error) error {
	switch {
	case !bucket.IsFromFlags:
		return fmt.Errorf("%s: %w", setting, err)
	case key.File != "":
		return err
	}
	return fmt.Errorf("%w; export AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use --access-key-file and --secret-key-file", err)
}

// readCAFile returns the content of the bucket's ca_file, or nil if none is configured.
func readCAFile(host checks.Host, bucket platform.Bucket) ([]byte, error) {
	if bucket.CAFile == "" {
		return nil, nil
	}

	content, err := host.ReadFile(bucket.CAFile)
	if err != nil {
		// Unwrap a PathError, because the path in its text lacks the leading slash.
		// The error message below names the path as it was configured.
		if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
			err = pathErr.Err
		}
		return nil, byOrigin(bucket,
			fmt.Errorf("ca_file %s: %w", bucket.CAFile, err),
			fmt.Errorf("--ca-file %s is not readable: %w", bucket.CAFile, err))
	}
	return []byte(text.DecodeToUTF8(content)), nil
}
