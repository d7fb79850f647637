package store

import (
	"context"
	"errors"
	"net/http"
	"time"
)

// An s3CallRecord collects the details of one call into the S3 library that the library does not report.
// It travels to the transport in the request's context. One call can send several requests, such as a region
// lookup or the pages of a listing; unless noted otherwise, the fields describe the most recent one.
type s3CallRecord struct {
	// streamsBody is true if a successful response is object content, which is passed through at any size.
	streamsBody bool

	lastRequest    string    // lastRequest is the method and the URL of the most recent request.
	respondedAt    time.Time // respondedAt is the local time at which the response headers arrived.
	serverTime     time.Time // serverTime is the time in the response's Date header.
	versionID      string
	isDeleteMarker bool
	serverError    *Error // serverError is the error in the most recent response, or nil if it was successful.
	// lastBody is the body of the most recent response, unless that body was object content, which is streamed to the
	// caller.
	lastBody []byte

	// successfulResponses counts all responses of the call that were not errors.
	successfulResponses int
}

type callRecordContextKey struct{}

// startCallRecord returns a new s3CallRecord, and a context through which the transport fills it in.
func startCallRecord(ctx context.Context) (context.Context, *s3CallRecord) {
	trace := &s3CallRecord{}
	return context.WithValue(ctx, callRecordContextKey{}, trace), trace
}

// callRecordFromContext returns the s3CallRecord in ctx, or a throwaway one if there is none.
func callRecordFromContext(ctx context.Context) *s3CallRecord {
	if trace, ok := ctx.Value(callRecordContextKey{}).(*s3CallRecord); ok {
		return trace
	}
	return &s3CallRecord{}
}

// beginRequest records the start of a request. It returns an error if the request is identical to the previous request,
// and the previous request succeeded. That happens when a server keeps pointing to the same next page of a listing, so
// that the listing would never end.
func (t *s3CallRecord) beginRequest(req *http.Request) error {
	previousRequest := t.lastRequest
	t.lastRequest = req.Method + " " + req.URL.String()

	if t.lastRequest == previousRequest && t.serverError == nil && t.lastBody != nil {
		return errors.New(
			"the listing never ends, because the server keeps returning the same continuation marker",
		)
	}

	// Clear the previous response's error, which may come from the library's lookup of the bucket's region.
	t.serverError = nil
	t.lastBody = nil
	return nil
}

// hasAnswer reports whether the most recent response is no error, and has the XML field with the given name.
func (t *s3CallRecord) hasAnswer(field string) bool {
	return t.serverError == nil && hasXMLField(t.lastBody, field)
}

// recordHeaders records the arrival time and the relevant headers of a response.
func (t *s3CallRecord) recordHeaders(resp *http.Response) {
	t.respondedAt = time.Now()
	t.serverTime, _ = http.ParseTime(resp.Header.Get("Date"))
	t.versionID = resp.Header.Get("X-Amz-Version-Id")
	t.isDeleteMarker = resp.Header.Get("X-Amz-Delete-Marker") == "true"
}

// objectInfo returns the given object attributes together with the timing of the traced response.
func (t *s3CallRecord) objectInfo(size int64, versionID string) ObjectInfo {
	return ObjectInfo{
		Size:      size,
		VersionID: versionID,
		Server:    t.serverTime,
		Answered:  t.respondedAt,
	}
}
