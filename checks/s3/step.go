package s3

import (
	"errors"
	"net/http"
	"slices"

	"carbonio-check/internal/probe/s3host"
	"carbonio-check/s3bench/store"
)

// These constants name the steps of the bucket probe. Each step tests one type of S3 request.
const (
	stepList            = "list"
	stepPut             = "put"
	stepGet             = "get"
	stepHead            = "head"
	stepGetRanges       = "get ranges"
	stepListAfterPut    = "list what was written"
	stepCreateUpload    = "create multipart upload"
	stepUploadPart      = "upload part"
	stepAbortUpload     = "abort multipart upload"
	stepCompleteUpload  = "complete multipart upload"
	stepHeaderChecksum  = "put with a checksum in the header"
	stepTrailerChecksum = "put with a checksum in the trailer"
	stepDeleteMany      = "delete several objects at once"
	stepDelete          = "delete"
	stepHeadAfterDelete = "head what was deleted"
	stepListAfterDelete = "list what was deleted"
)

// requiredSteps lists the S3 requests that Carbonio sends, each with the action that a bucket policy must allow.
// The actions are the minimal permissions in the Carbonio manual ("Storages"), plus the permission to abort an upload.
// The action is empty if the request needs only a permission that is already listed for another request.
var requiredSteps = []struct{ step, action string }{
	{stepList, "s3:ListBucket"},
	{stepPut, "s3:PutObject"},
	{stepGet, "s3:GetObject"},
	{stepHead, "s3:GetObject"},
	{stepGetRanges, ""},
	{stepListAfterPut, ""},
	{stepDelete, "s3:DeleteObject"},
	{stepCreateUpload, "s3:PutObject"},
	{stepUploadPart, "s3:PutObject"},
	{stepAbortUpload, "s3:AbortMultipartUpload"},
	{stepCompleteUpload, "s3:PutObject"},
}

// optionalSteps lists the requests that Amazon's SDK may send, by default or on demand.
// It is not documented whether Carbonio's use of the SDK sends them.
var optionalSteps = []string{stepHeaderChecksum, stepTrailerChecksum, stepDeleteMany}

// writeSteps lists the steps that send an object's content.
var writeSteps = []string{stepPut, stepUploadPart, stepCompleteUpload, stepHeaderChecksum, stepTrailerChecksum}

// readBackSteps lists the required steps that read an object which the probe has just written.
var readBackSteps = []string{stepGet, stepHead, stepGetRanges, stepCompleteUpload}

func isOptionalSDKRequest(name string) bool { return slices.Contains(optionalSteps, name) }

// These are S3 error codes.
const (
	codeRequestTimeTooSkewed = "RequestTimeTooSkewed"
	codeSignatureMismatch    = "SignatureDoesNotMatch"
	codeNoSuchBucket         = "NoSuchBucket"
	codeInvalidBucketName    = "InvalidBucketName"
	codeNoSuchKey            = "NoSuchKey"
	codeNoSuchUpload         = "NoSuchUpload"
)

// badCredentialsReasons maps each S3 error code that rejects the credentials to an explanation.
var badCredentialsReasons = map[string]string{
	"InvalidAccessKeyId":  "the access key is unknown",
	"InvalidAccessKey":    "the access key is unknown",
	codeSignatureMismatch: "the secret key does not match the access key",
	"InvalidToken":        "the keys are not valid for this endpoint",
	"ExpiredToken":        "the keys have expired",
	"AccountProblem":      accountBlockedReason,
	// Ceph sends UserSuspended, and MinIO sends InvalidTokenId.
	"UserSuspended":  accountBlockedReason,
	"InvalidTokenId": "the keys are temporary and need a session token",
}

const accountBlockedReason = "the account is blocked"

// wrongRegionCodes lists the S3 error codes with which servers reject a request for the wrong region.
var wrongRegionCodes = []string{
	"AuthorizationHeaderMalformed", "PermanentRedirect", "TemporaryRedirect",
	"IllegalLocationConstraintException", "AuthorizationQueryParametersError", "InvalidRegion",
}

// A stepOutcome is the outcome of one step of the bucket probe.
type stepOutcome struct {
	Name  string `json:"name"`
	Error string `json:"error,omitempty"`
	// Request is nil unless Error comes from a request.
	Request *requestError `json:"request,omitempty"`
	// Code is the S3 error code, such as "AccessDenied".
	Code string `json:"code,omitempty"`
	// Status is the HTTP status of an error response. It is 0 on success, and if there was no response.
	Status int `json:"status,omitempty"`
	// Region is the bucket's real region, if the error response names it.
	Region string `json:"region,omitempty"`
	// NotS3 is set if the response did not come from an S3 API.
	NotS3     bool `json:"alien,omitempty"`
	Throttled bool `json:"throttled,omitempty"`
	// IgnoredHostname is set if the server did not take the bucket's name from the hostname.
	IgnoredHostname bool `json:"ignored_hostname,omitempty"`
	// Full is set if the storage has no space left or the bucket is over its quota.
	Full bool `json:"full,omitempty"`
	// Mismatch describes how the response differs from the data that was written.
	Mismatch string `json:"wrong,omitempty"`
}

// newStepOutcome returns the outcome of a step that ended with err, which may be nil.
func newStepOutcome(name string, err error) stepOutcome {
	outcome := stepOutcome{Name: name}
	if err == nil {
		return outcome
	}

	outcome.Error = err.Error()
	outcome.Request = newRequestError(err)
	if storeErr, ok := errors.AsType[*store.Error](err); ok {
		outcome.Code = storeErr.CanonicalCode()
		outcome.Status = storeErr.Status
		outcome.Region = storeErr.Region
		outcome.NotS3 = storeErr.Alien
		outcome.IgnoredHostname = errors.Is(err, s3host.ErrIgnored)
		outcome.Throttled = storeErr.IsThrottled()
		outcome.Full = storeErr.IsStorageFull()
	}
	return outcome
}

func (s stepOutcome) succeeded() bool { return s.Error == "" }

// errorClause returns the step's error as a clause.
func (s stepOutcome) errorClause() string { return wordError(s.Error, s.Request) }

// errorWithoutOperation returns the step's error for a line that names the step already, or "".
func (s stepOutcome) errorWithoutOperation() string {
	if request := s.Request.orParsed(s.Error); request != nil {
		return request.withoutOperation(s.Error)
	}
	return s.Error
}

// isAccessDenied reports whether a policy does not allow the step's action.
func (s stepOutcome) isAccessDenied() bool {
	return s.Code == "AccessDenied" || s.Code == "" && s.Status == http.StatusForbidden && !s.NotS3
}

// isServerError reports whether the server failed for an internal reason, other than throttling or lack of space.
func (s stepOutcome) isServerError() bool {
	return store.IsServerFault(s.Status, s.Code) && !s.Throttled && !s.Full
}

// lacksS3Answer reports whether the response to a listing shows that the server has no S3 API. A 404 does so unless it
// has an error code, as for a missing bucket. Throttling and a server error may come from a proxy in front of S3.
func (s stepOutcome) lacksS3Answer() bool {
	isBare404 := s.Status == http.StatusNotFound && s.Code == ""
	return (s.NotS3 || isBare404) && !s.isServerError() && !s.Throttled
}

// isBodylessHead reports whether the step was a HEAD request, whose response has a status but no error code.
// In such a response, throttling cannot be distinguished from a server error.
func (s stepOutcome) isBodylessHead() bool {
	return s.Code == "" && (s.Name == stepHead || s.Name == stepHeadAfterDelete)
}

// isConfigError reports whether the request was rejected for its credentials, region, time or bucket name.
// Such an error affects every request alike.
func (s stepOutcome) isConfigError() bool {
	return badCredentialsReasons[s.Code] != "" || slices.Contains(wrongRegionCodes, s.Code) ||
		s.Code == codeRequestTimeTooSkewed || s.lacksBucket()
}

// lacksBucket reports whether the server has no bucket of this name, or allows none.
func (s stepOutcome) lacksBucket() bool {
	return s.Code == codeNoSuchBucket || s.Code == codeInvalidBucketName
}

// isUnsupported reports whether the server, or a proxy in front of it, refuses this type of request from any client.
func (s stepOutcome) isUnsupported() bool {
	hasOtherCause := s.isAccessDenied() || s.isServerError() || s.isConfigError() || s.isNotFound() ||
		s.Code == codeNoSuchUpload || s.Throttled || s.Full
	return s.Status != 0 && !s.succeeded() && !hasOtherCause
}

// allowsFurtherSteps reports whether other requests might succeed, given this outcome of the first request.
func (s stepOutcome) allowsFurtherSteps() bool {
	if s.succeeded() || s.isAccessDenied() || s.Throttled {
		return true
	}
	return !s.NotS3 && (s.isUnsupported() || s.isServerError() && s.Code != "")
}

// isNotFound reports whether the object does not exist. For a HEAD request, only the HTTP status shows this.
func (s stepOutcome) isNotFound() bool {
	return s.Code == codeNoSuchKey || s.Code == "" && s.Status == http.StatusNotFound && !s.NotS3
}

// provesSignatureAccepted reports whether the server processed the request, and therefore accepted its signature.
func (s stepOutcome) provesSignatureAccepted() bool {
	return s.succeeded() || s.Code == codeNoSuchKey || s.Code == codeNoSuchBucket
}

// describeStaleRead describes how the response failed to reflect an earlier write or deletion.
// It returns "" if the response was up to date.
func (s stepOutcome) describeStaleRead() string {
	switch {
	case s.Code == codeNoSuchUpload:
		return "a new multipart upload was not found"
	case s.isNotFound() && slices.Contains(readBackSteps, s.Name):
		return "a new object was not found"
	case s.Name == stepListAfterPut, s.Name == stepListAfterDelete, s.Name == stepHeadAfterDelete:
		return s.Mismatch
	}
	return ""
}
