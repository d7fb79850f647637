package store

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"carbonio-check/internal/probe/s3host"
)

// Config holds the location of a bucket and the credentials for it.
type Config struct {
	Endpoint  string // Endpoint is the URL of the server, such as "https://s3.example.com:9000".
	Bucket    string
	Region    string // If Region is empty, it is requested from the server.
	PathStyle bool   // PathStyle selects URLs of the form endpoint/bucket/key instead of bucket.endpoint/key.
	CAPEM     []byte // CAPEM holds CA certificates to trust in addition to those of the system.
	AccessKey string
	SecretKey string

	// Dial opens a TCP connection. If it is nil, a net.Dialer is used.
	// HTTP proxies are never used, because Carbonio's mailbox service does not use one either.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// A Store is a client for one S3 bucket.
type Store struct {
	client        minio.Core
	trailerClient minio.Core // trailerClient is like client, but can send a checksum in a trailer after the content.
	bucket        string
	endpoint      *url.URL
	transport     *responseInspectingTransport
	scrubber      secretScrubber

	// requiresSignedPayload becomes true once the server has rejected an unsigned payload and accepted a signed one.
	requiresSignedPayload atomic.Bool
}

// ObjectInfo is the server's description of one object, with the timing of the response.
type ObjectInfo struct {
	Size      int64
	VersionID string
	Server    time.Time // Server is the server's clock from the Date header, or zero if there was no such header.
	Answered  time.Time // Answered is the local time at which the response headers arrived.
}

// Open returns a client for the bucket. It does not use the network.
func Open(config Config) (*Store, error) {
	endpoint, err := parseEndpoint(config.Endpoint)
	if err != nil {
		return nil, err
	}
	if config.Bucket == "" {
		return nil, errors.New("the bucket has no name")
	}
	if config.AccessKey == "" || config.SecretKey == "" {
		return nil, errors.New("the access key or the secret key is empty")
	}

	transport, err := newResponseInspectingTransport(config)
	if err != nil {
		return nil, err
	}
	scrubber := newSecretScrubber(config.AccessKey, config.SecretKey)

	options := minio.Options{
		Creds:        credentials.NewStaticV4(config.AccessKey, config.SecretKey, ""),
		Secure:       endpoint.Scheme == "https",
		Transport:    transport,
		Region:       config.Region,
		BucketLookup: bucketLookupType(endpoint, config),
		MaxRetries:   1, // Each request is sent only once, because a retry would hide the failures we want to report.
	}
	client, clientErr := minio.NewCore(endpoint.Host, &options)

	options.TrailingHeaders = true
	trailerClient, trailerClientErr := minio.NewCore(endpoint.Host, &options)

	if err := errors.Join(clientErr, trailerClientErr); err != nil {
		return nil, fmt.Errorf("endpoint %s: %s", endpoint, scrubber.scrub(err.Error()))
	}

	// The library would replace each of Amazon's names with its dual-stack name, which a private endpoint or an
	// allow-list may not cover (https://github.com/minio/minio-go/issues/1766).
	isDualStack := strings.Contains(endpoint.Hostname(), "dualstack.")
	client.SetS3EnableDualstack(isDualStack)
	trailerClient.SetS3EnableDualstack(isDualStack)

	return &Store{
		client:        *client,
		trailerClient: *trailerClient,
		bucket:        config.Bucket,
		endpoint:      endpoint,
		transport:     transport,
		scrubber:      scrubber,
	}, nil
}

// parseEndpoint parses an HTTP or HTTPS URL that has nothing but a host and a port.
// Its errors never quote the URL, because it may contain credentials.
func parseEndpoint(endpoint string) (*url.URL, error) {
	parsed, err := url.Parse(endpoint)
	switch {
	case err != nil || parsed.Scheme != "https" && parsed.Scheme != "http" || parsed.Hostname() == "":
		return nil, errors.New("the endpoint is not a URL such as https://s3.example.com:9000")
	case parsed.User != nil:
		return nil, errors.New("the endpoint must not contain credentials; use access_key and secret_key")
	case strings.Trim(parsed.Path, "/") != "" || parsed.RawQuery != "" || parsed.Fragment != "":
		return nil, errors.New("the endpoint must not contain a path; set the bucket separately")
	}
	return &url.URL{Scheme: parsed.Scheme, Host: parsed.Host}, nil
}

// bucketLookupType returns whether the bucket name goes into the URL's path or into its host name.
func bucketLookupType(endpoint *url.URL, config Config) minio.BucketLookupType {
	if s3host.Of(endpoint.Hostname(), config.Bucket, config.PathStyle) == endpoint.Hostname() {
		return minio.BucketLookupPath
	}
	return minio.BucketLookupDNS
}

// Close closes the idle connections.
func (s *Store) Close() { s.transport.pool.closeIdle() }

// LostConnections returns the number of connections that broke during a request,
// including requests that were then repeated.
func (s *Store) LostConnections() int64 { return s.transport.pool.lostCount.Load() }

// Endpoint returns the URL of the server.
func (s *Store) Endpoint() string { return s.endpoint.String() }

// Bucket returns the name of the bucket.
func (s *Store) Bucket() string { return s.bucket }

// PayloadProtection returns a description of how uploaded data is protected: "unsigned over TLS",
// "unsigned over plain HTTP" or, if the server rejects the latter, "signed in chunks".
func (s *Store) PayloadProtection() string {
	switch {
	case s.endpoint.Scheme == "https":
		return "unsigned over TLS"
	case s.requiresSignedPayload.Load():
		return "signed in chunks"
	}
	return "unsigned over plain HTTP"
}

// VerifyAccess returns an error if the bucket does not exist or cannot be listed.
// It lists one key instead of sending HEAD, which needs the same permission but gives no reason when it fails.
func (s *Store) VerifyAccess(ctx context.Context) error {
	_, err := s.List(ctx, RootPrefix, 1)
	return err
}

// Versioning returns the bucket's versioning status: "Enabled", "Suspended", or "" if it was never enabled.
func (s *Store) Versioning(ctx context.Context) (string, error) {
	var configuration struct{ Status string }
	err := s.readBucketConfig(ctx, "versioning", &configuration, func(ctx context.Context) error {
		_, err := s.client.GetBucketVersioning(ctx, s.bucket)
		return err
	})
	return s.Scrub(configuration.Status), err
}

// HasObjectLock reports whether the bucket has object lock, which may make written objects impossible to delete.
func (s *Store) HasObjectLock(ctx context.Context) (bool, error) {
	var configuration struct{ ObjectLockEnabled string }
	err := s.readBucketConfig(ctx, "object lock", &configuration, func(ctx context.Context) error {
		_, _, _, _, err := s.client.GetObjectLockConfig(ctx, s.bucket)
		return err
	})
	return configuration.ObjectLockEnabled == "Enabled", err
}

// readBucketConfig calls request and decodes the server's XML response into target. If the bucket has no such
// configuration, target is left unchanged. The request is repeated once if the connection is lost.
//
// The library's own decoding is bypassed, because it insists on one name for the root element and does not know
// every lifecycle action.
func (s *Store) readBucketConfig(ctx context.Context, op string, target any, request requestFunc) error {
	tracedCtx, trace := startCallRecord(ctx)
	err := s.wrapError(op, trace, request(tracedCtx))
	if storeErr, ok := errors.AsType[*Error](err); ok && storeErr.IsConnectionLost() {
		tracedCtx, trace = startCallRecord(ctx)
		err = s.wrapError(op, trace, request(tracedCtx))
	}

	if storeErr, ok := errors.AsType[*Error](err); ok && storeErr.isBucketConfigMissing() {
		return nil
	}

	// If the server sent a successful response, err can only come from the S3 library's decoding of the XML. That error
	// is ignored, because this function decodes the XML itself.
	hasSuccessfulResponse := trace.serverError == nil && trace.lastBody != nil
	if err != nil && !hasSuccessfulResponse {
		return err
	}

	// An empty body, as in a 204 response, means that the bucket has no such configuration.
	if len(trace.lastBody) == 0 {
		return nil
	}
	return s.wrapError(op, trace, xml.Unmarshal(trace.lastBody, target))
}

// Get returns the bytes of an object from firstByte to lastByte, inclusive. A lastByte of -1 means the end of the
// object. The body is streamed, and the caller must close it.
func (s *Store) Get(ctx context.Context, key string, firstByte, lastByte int64) (io.ReadCloser, ObjectInfo, error) {
	var options minio.GetObjectOptions
	if firstByte > 0 || lastByte >= 0 {
		rangeEnd := ""
		if lastByte >= 0 {
			rangeEnd = strconv.FormatInt(lastByte, 10)
		}
		options.Set("Range", fmt.Sprintf("bytes=%d-%s", firstByte, rangeEnd))
	}

	return s.getObject(ctx, key, options)
}

func (s *Store) getObject(
	ctx context.Context,
	key string,
	options minio.GetObjectOptions,
) (io.ReadCloser, ObjectInfo, error) {
	ctx, trace := startCallRecord(ctx)
	trace.streamsBody = true

	body, object, _, err := s.client.GetObject(ctx, s.bucket, key, options)
	if err != nil {
		return nil, ObjectInfo{}, s.wrapError("get", trace, err)
	}

	info := trace.objectInfo(object.Size, object.VersionID)
	return &objectBody{ReadCloser: body, store: s, trace: trace}, info, nil
}

// An objectBody is the content of a downloaded object. It converts read errors into *Error.
type objectBody struct {
	io.ReadCloser
	store *Store
	trace *s3CallRecord
}

func (b *objectBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = b.store.wrapError("get", b.trace, err)
	}
	return n, err
}

// Head returns the metadata of an object without downloading its content.
func (s *Store) Head(ctx context.Context, key string) (ObjectInfo, error) {
	ctx, trace := startCallRecord(ctx)

	object, err := s.client.StatObject(ctx, s.bucket, key, minio.StatObjectOptions{})
	if err != nil {
		return ObjectInfo{}, s.wrapError("head", trace, err)
	}
	return trace.objectInfo(object.Size, object.VersionID), nil
}
