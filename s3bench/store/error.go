package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7"
)

// An Error describes a failed request: either the server's error response or a failure to reach the server.
// It never contains a credential, even if the server's response did.
type Error struct {
	Op      string // Op names the operation that failed, such as "put" or "list".
	Code    string // Code is the S3 error code, such as "AccessDenied". It is empty if the server sent none.
	Message string
	Status  int    // Status is the HTTP status code, or 0 if there was no response.
	Region  string // Region is the bucket's actual region, if the server reported one with the error.
	Alien   bool   // Alien is true if the response is not from an S3 server, for example a proxy's error page.
	cause   error
}

// Error returns a message such as "put: Access Denied (AccessDenied, HTTP 403)".
func (e *Error) Error() string {
	var details []string
	if e.Code != "" && e.Code != e.Message {
		details = append(details, e.Code)
	}
	if e.Status != 0 {
		details = append(details, fmt.Sprintf("HTTP %d", e.Status))
	}

	message := e.Op + ": " + e.Message
	if len(details) > 0 {
		message += " (" + strings.Join(details, ", ") + ")"
	}
	return message
}

// Unwrap returns the underlying network, TLS or context error, if there is one.
func (e *Error) Unwrap() error { return e.cause }

// throttlingCodes lists the error codes with which servers ask for a lower request rate.
// MinIO's SlowDownRead and SlowDownWrite are left out, because they mean that MinIO has lost its quorum
// (https://github.com/minio/minio/blob/master/cmd/api-errors.go).
var throttlingCodes = []string{
	"SlowDown", "TooManyRequests", "RequestLimitExceeded", "Throttling", "ThrottlingException", "RequestThrottled",
	"ErrTooManyRequest", "ErrRequestBytesExceed", // These two codes are specific to SeaweedFS.
}

// IsThrottled reports whether the server asked for a lower request rate.
func (e *Error) IsThrottled() bool {
	return e.Status == http.StatusTooManyRequests || slices.Contains(throttlingCodes, e.Code)
}

// IsServerFailure reports whether the server failed internally. Throttling and a full storage do not count.
func (e *Error) IsServerFailure() bool {
	return IsServerFault(e.Status, e.Code) && !e.IsThrottled() && !e.IsStorageFull()
}

// IsServerFault reports whether an HTTP status and an S3 error code put the blame on the server.
// The status can be 200, because a request that fails after the status was sent has its error in the body
// (https://docs.aws.amazon.com/AmazonS3/latest/API/API_CompleteMultipartUpload.html).
func IsServerFault(status int, code string) bool {
	if status == http.StatusOK {
		return code == "InternalError" || code == "ServiceUnavailable"
	}
	return status >= http.StatusInternalServerError && status != http.StatusNotImplemented
}

// IsStorageFull reports whether the storage is out of space or the user's quota is exhausted.
func (e *Error) IsStorageFull() bool {
	return e.Status == http.StatusInsufficientStorage ||
		strings.Contains(e.CanonicalCode(), "QuotaExceeded") ||
		e.Code == "XMinioStorageFull"
}

// IsConnectionLost reports whether the connection ended before the response was complete.
func (e *Error) IsConnectionLost() bool {
	_, ok := errors.AsType[connectionLostError](e.cause)
	return ok
}

// missingBucketConfigCodes lists the error codes which mean that a bucket does not have the requested configuration.
var missingBucketConfigCodes = []string{
	"NotImplemented", "MethodNotAllowed", "ObjectLockConfigurationNotFoundError", "NoSuchLifecycleConfiguration",
}

// isBucketConfigMissing reports whether the bucket lacks the requested configuration, such as lifecycle rules, or the
// server does not implement that feature. It returns false for an error from a proxy, which says nothing about the
// bucket.
func (e *Error) isBucketConfigMissing() bool {
	if e.Alien {
		return false
	}
	return e.Status == http.StatusNotImplemented ||
		e.Status == http.StatusMethodNotAllowed ||
		slices.Contains(missingBucketConfigCodes, e.Code)
}

// CanonicalCode returns the code that Amazon S3 or most other servers would use for this error.
//
// Garage uses generic codes for an exceeded quota, a rejected key and a skewed clock, so only its message tells
// them from a missing permission (https://docs.rs/crate/garage_api_common/2.5.0/source/signature/payload.rs).
func (e *Error) CanonicalCode() string {
	reply := e.Code + " " + e.Message

	switch {
	case reply == "AccessDenied Forbidden: Invalid signature":
		return "SignatureDoesNotMatch"
	case strings.HasPrefix(reply, "AccessDenied Forbidden: No such key: "):
		return "InvalidAccessKeyId"
	case strings.HasPrefix(reply, "AccessDenied Forbidden: Access key ") && strings.HasSuffix(reply, " has expired"):
		return "ExpiredToken"
	case strings.HasPrefix(reply, "AccessDenied Forbidden: Object quota is reached"),
		strings.HasPrefix(reply, "AccessDenied Forbidden: Bucket size quota is reached"):
		return "QuotaExceeded"
	case strings.HasPrefix(reply, "InvalidAccessKeyId Your account is disabled"): // MinIO sends this message.
		return "AccountProblem"
	case reply == "InvalidRequest Bad request: Date is too old":
		return "RequestTimeTooSkewed"
	}
	return e.Code
}

// ErrorCode returns the S3 error code in err, or "" if there is none.
func ErrorCode(err error) string {
	if storeErr, ok := errors.AsType[*Error](err); ok {
		return storeErr.Code
	}
	return ""
}

// isNotFound reports whether err has one of the given S3 codes, or is a bare 404 without any code.
func isNotFound(err error, codes ...string) bool {
	storeErr, ok := errors.AsType[*Error](err)
	if !ok {
		return false
	}

	isBare404 := storeErr.Code == "" && storeErr.Status == http.StatusNotFound && !storeErr.Alien
	return isBare404 || slices.Contains(codes, storeErr.Code)
}

// isWriteRejected reports whether the server clearly refused a write, so that nothing should have been stored. If the
// server stored the object anyway, Namespace.Clean still finds the object when it lists the bucket.
func isWriteRejected(err error) bool {
	storeErr, ok := errors.AsType[*Error](err)
	if !ok {
		return false
	}

	isClientError := storeErr.Status >= 400 && storeErr.Status < 500
	return isClientError || storeErr.IsThrottled() || storeErr.IsStorageFull()
}

// lacksDefiniteReply reports whether a request got no definite reply, because the server was unreachable, failed
// or throttled it.
func lacksDefiniteReply(err error) bool {
	storeErr, ok := errors.AsType[*Error](err)
	return ok && (storeErr.Status == 0 || storeErr.IsServerFailure() || storeErr.IsThrottled())
}

// wrapError converts an error from the S3 library into an *Error without credentials. It returns nil for nil.
// The server's own error, as recorded in trace, takes precedence over the library's interpretation of it.
func (s *Store) wrapError(op string, trace *s3CallRecord, err error) error {
	if err == nil {
		return nil
	}
	if alreadyWrapped, ok := errors.AsType[*Error](err); ok && alreadyWrapped != trace.serverError {
		return alreadyWrapped
	}

	wrapped := &Error{}
	if trace.serverError != nil {
		*wrapped = *trace.serverError
	} else if response, ok := errors.AsType[minio.ErrorResponse](err); ok {
		wrapped.Code = response.Code
		wrapped.Message = cmp.Or(response.Message, response.Code)
		wrapped.Status = response.StatusCode
		wrapped.Region = response.Region
	} else {
		wrapped.Message, wrapped.cause = s.describeTransportError(trace, err)
	}

	wrapped.Op = op
	wrapped.Code = s.Scrub(wrapped.Code)
	wrapped.Message = s.Scrub(wrapped.Message)
	wrapped.Region = s.Scrub(wrapped.Region)
	return wrapped
}

// describeTransportError returns the message and the underlying error (cause) for a failure such as a timeout, where
// the server sent no error response. If the error's text is unsafe to display, for example because it contains a
// credential, cause is nil. Otherwise a caller could read the unsafe text through cause.
func (s *Store) describeTransportError(trace *s3CallRecord, err error) (message string, cause error) {
	// The URL is dropped from the error, because it tells the user nothing new.
	if urlErr, ok := errors.AsType[*url.Error](err); ok {
		err = urlErr.Err
	}

	timedOut := errors.Is(err, context.DeadlineExceeded)
	switch {
	case timedOut && trace.successfulResponses > 1:
		message = "the listing did not end within the time limit"
	case timedOut:
		message = "the server did not respond in time"
	default:
		message = err.Error()
	}

	if s.Scrub(message) != message {
		return message, nil
	}
	return message, err
}
