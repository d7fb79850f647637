package platform

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
)

// A Bucket is an S3 bucket that Carbonio uses or will use. It holds references to the keys, never the keys themselves.
type Bucket struct {
	// Endpoint is the URL of the S3 server, such as "https://s3.example.com:9000".
	Endpoint string `yaml:"endpoint" json:"endpoint"`
	Bucket   string `yaml:"bucket" json:"bucket"`
	Region   string `yaml:"region" json:"region,omitempty"`

	// PathStyle selects URLs of the form endpoint/bucket/key instead of bucket.endpoint/key.
	PathStyle bool `yaml:"path_style" json:"path_style,omitempty"`

	// CAFile is a PEM file of CA certificates to trust in addition to those of the system.
	CAFile string `yaml:"ca_file" json:"ca_file,omitempty"`

	AccessKey SecretRef `yaml:"access_key" json:"access_key"`
	SecretKey SecretRef `yaml:"secret_key" json:"secret_key"`

	// IsFromFlags is set if the command line describes the bucket, so that messages name flags instead of settings.
	IsFromFlags bool `yaml:"-" json:"is_from_flags,omitempty"`
	// LacksOwnHostname is set if the program has turned PathStyle on, because bucket.endpoint did not resolve.
	LacksOwnHostname bool `yaml:"-" json:"lacks_own_hostname,omitempty"`
}

// String returns the name of the bucket for messages, such as "carbonio-ha at s3.example.com:9000".
func (b Bucket) String() string {
	_, host, _ := strings.Cut(b.Endpoint, "://")
	return b.Bucket + " at " + strings.TrimSuffix(host, "/")
}

// Validate returns an error if the bucket's configuration is incomplete or malformed.
// The error never quotes the endpoint, which may contain credentials by mistake.
func (b Bucket) Validate() error {
	if err := b.validateEndpoint(); err != nil {
		return err
	}

	if b.Bucket == "" && b.IsFromFlags {
		return errors.New("--bucket is missing: expected the name of an existing bucket")
	}
	if b.Bucket == "" {
		return errors.New("bucket is missing: expected the name of an existing bucket")
	}
	if strings.ContainsAny(b.Bucket, "/ \t\r\n?#") {
		return fmt.Errorf("bucket %q is not a valid bucket name", b.Bucket)
	}

	if err := b.AccessKey.Validate(); err != nil {
		return fmt.Errorf("access_key: %w", err)
	}
	if err := b.SecretKey.Validate(); err != nil {
		return fmt.Errorf("secret_key: %w", err)
	}
	return nil
}

// validateEndpoint returns an error unless the endpoint is an HTTP or HTTPS URL with nothing but a host and a port.
func (b Bucket) validateEndpoint() error {
	name, placeForKeys, placeForBucket := "endpoint", "access_key and secret_key", "the bucket key"
	if b.IsFromFlags {
		name, placeForKeys, placeForBucket = "--endpoint", "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY", "--bucket"
	}

	parsed, err := url.Parse(b.Endpoint)
	switch {
	case b.Endpoint == "":
		return fmt.Errorf("%s is missing: expected a URL such as https://s3.example.com:9000", name)
	case strings.Contains(b.Endpoint, "@"):
		return fmt.Errorf("%s contains credentials; remove them and use %s instead", name, placeForKeys)
	case err != nil || parsed.Scheme != "http" && parsed.Scheme != "https" || parsed.Hostname() == "":
		return fmt.Errorf("%s is not a URL such as https://s3.example.com:9000", name)
	case strings.Trim(parsed.Path, "/") != "" || parsed.RawQuery != "" || parsed.Fragment != "":
		return fmt.Errorf("%s may contain only a scheme, host and port; put the bucket name in %s", name, placeForBucket)
	}
	return nil
}
