// This file inspects responses before the S3 library sees them, because the library guesses. It turns any 404 into
// NoSuchBucket, any 403 into AccessDenied, and any HTML page into an empty listing. Here, an error is taken from the
// server's own XML or else from the HTTP status, and a response that is not S3 is reported as such.

package store

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"fmt"
	"html"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/probe/s3host"
	"carbonio-check/internal/x/lazyregexp"
)

// inspectResponse records a response whose body is not object data, and prepares it for the library.
// It returns an error if the library must not see the response, for example because it does not come from an S3 server.
func (t *s3CallRecord) inspectResponse(req *http.Request, resp *http.Response, body []byte) error {
	// S3 defines an XML body only for responses to GET and POST. A server may have no content for any but a listing.
	field := requestedField(req)
	expectsXML := (req.Method == http.MethodGet || req.Method == http.MethodPost) &&
		(resp.StatusCode != http.StatusNoContent || field == listingField)

	root := parseXMLRoot(body)
	isError := resp.StatusCode >= http.StatusMultipleChoices || root.Local == "Error"

	switch {
	case isError:
		t.serverError = parseErrorResponse(resp, body)
	case root.Local == "ListAllMyBucketsResult":
		// Such a server would take the first part of each key for the name of a bucket, and may create that bucket.
		t.serverError = &Error{
			Message: s3host.ErrIgnored.Error(),
			Status:  resp.StatusCode,
			Alien:   true,
			cause:   s3host.ErrIgnored,
		}
	case expectsXML && !isS3Root(root) && !hasXMLField(body, field):
		t.serverError = &Error{
			Message: "expected an S3 response, but received " + describeNonS3Body(body),
			Status:  resp.StatusCode,
			Alien:   true,
		}
	}

	// If the server cannot report its region, pretend that it reported the default region.
	// Should that be wrong, the server will say so in its response to the next request.
	if t.serverError != nil && req.URL.Query().Has("location") && t.serverError.isRegionLookupUnsupported() {
		t.serverError = nil
		resp.StatusCode, resp.Status = http.StatusOK, "200 OK"
		body = []byte("<LocationConstraint/>")
	}

	t.lastBody = body
	if t.serverError == nil {
		t.successfulResponses++
	}

	resp.Body = io.NopCloser(bytes.NewReader(normalizeListingTimes(body)))
	resp.ContentLength = int64(len(body))

	// The library would take an error with the status 200 for an empty result.
	if t.serverError != nil && (t.serverError.Alien || resp.StatusCode < http.StatusMultipleChoices) {
		return t.serverError
	}
	return nil
}

// s3RootElements lists the XML root elements of the S3 responses that this package receives.
var s3RootElements = []string{
	"ListBucketResult", "ListVersionsResult", "ListMultipartUploadsResult", "LocationConstraint",
	"VersioningConfiguration", "ObjectLockConfiguration", "LifecycleConfiguration", "InitiateMultipartUploadResult",
	"CompleteMultipartUploadResult", "DeleteResult",
}

const s3XMLNamespace = "http://s3.amazonaws.com/doc/2006-03-01/"

// parseXMLRoot returns the name of the root element, or the zero value if body is not XML.
func parseXMLRoot(body []byte) xml.Name {
	decoder := xml.NewDecoder(bytes.NewReader(body))
	for {
		token, err := decoder.Token()
		if err != nil {
			return xml.Name{}
		}
		if root, ok := token.(xml.StartElement); ok {
			return root.Name
		}
	}
}

// isS3Root reports whether the root element alone shows that a response is from S3, which may then have no fields.
func isS3Root(root xml.Name) bool {
	return root.Space == s3XMLNamespace || slices.Contains(s3RootElements, root.Local)
}

// listingField is a field of every listing, even of an empty one.
const listingField = "IsTruncated"

// requestedField returns the field that shows a response to be the answer to req, whatever its root element is called.
// For example, "rclone serve s3" starts an upload with InitiateMultipartUpload, outside S3's XML namespace.
func requestedField(req *http.Request) string {
	query := req.URL.Query()

	switch {
	case query.Has("uploads") && req.Method == http.MethodPost:
		return "UploadId"
	case query.Has("uploadId"):
		return "ETag"
	case query.Has("delete"):
		return "Deleted"
	case query.Has("versioning"):
		return "Status"
	case query.Has("object-lock"):
		return "ObjectLockEnabled"
	case query.Has("lifecycle"):
		return "Rule"
	}
	return listingField
}

// hasXMLField reports whether the root element of body has a child with the given name.
func hasXMLField(body []byte, name string) bool {
	type element struct{ XMLName xml.Name }
	var document struct {
		Children []element `xml:",any"`
	}

	err := xml.Unmarshal(body, &document)
	return err == nil && slices.ContainsFunc(document.Children, func(child element) bool { return child.XMLName.Local == name })
}

var htmlTitlePattern = lazyregexp.New(`(?is)<title[^>]*>\s*(.*?)\s*</title>`)

// describeNonS3Body returns a phrase such as "an HTML page" for a response body that S3 would not send.
func describeNonS3Body(body []byte) string {
	if match := htmlTitlePattern.FindSubmatch(body); match != nil {
		return `an HTML page titled "` + html.UnescapeString(string(match[1])) + `"`
	}

	head := strings.ToLower(string(bytes.TrimSpace(body[:min(len(body), maxDisplayedTextBytes)])))
	switch {
	case head == "":
		return "an empty body"
	case strings.HasPrefix(head, "<!doctype html"), strings.HasPrefix(head, "<html"):
		return "an HTML page"
	case strings.HasPrefix(head, "{"), strings.HasPrefix(head, "["):
		return "JSON"
	}
	return "an unknown format"
}

// parseErrorResponse returns the error in a response that reports one. It uses the S3 code and message
// if there are any, and otherwise the HTTP status text. An empty body is normal for HEAD, so it does not set Alien.
func parseErrorResponse(resp *http.Response, body []byte) *Error {
	var document struct {
		XMLName               xml.Name
		Code, Message, Region string
	}
	err := xml.Unmarshal(body, &document)

	serverErr := &Error{Status: resp.StatusCode}
	if err == nil && document.XMLName.Local == "Error" && document.Code != "" {
		serverErr.Code = document.Code
		serverErr.Message = document.Message
		serverErr.Region = document.Region
	} else if len(bytes.TrimSpace(body)) > 0 {
		serverErr.Alien = true
		serverErr.Message = extractNonS3Message(body)
	}

	// MinIO reports the error for a HEAD request in response headers.
	serverErr.Code = cmp.Or(resp.Header.Get("X-Minio-Error-Code"), serverErr.Code)
	minioMessage := strings.Trim(resp.Header.Get("X-Minio-Error-Desc"), `"`)

	serverErr.Message = cmp.Or(serverErr.Message, minioMessage, serverErr.Code, http.StatusText(resp.StatusCode))
	serverErr.Region = cmp.Or(strings.TrimSpace(serverErr.Region), resp.Header.Get("X-Amz-Bucket-Region"))
	return serverErr
}

// extractNonS3Message returns the title of an HTML error page or the first line of a plain-text error.
// It returns "" for any other markup.
func extractNonS3Message(body []byte) string {
	if match := htmlTitlePattern.FindSubmatch(body); match != nil {
		return html.UnescapeString(string(match[1]))
	}

	trimmed := bytes.TrimSpace(body)
	if bytes.HasPrefix(trimmed, []byte("<")) {
		return ""
	}
	firstLine, _, _ := strings.Cut(string(trimmed), "\n")
	return firstLine
}

// unsupportedRegionLookupCodes lists the error codes from servers that do not implement GetBucketLocation.
var unsupportedRegionLookupCodes = []string{
	"", "NotImplemented", "MethodNotAllowed", "NotSupported", "UnsupportedOperation", "InvalidArgument",
	"InvalidRequest", "NoSuchKey",
}

// isRegionLookupUnsupported reports whether an error for a GetBucketLocation request means that the server does
// not know that request, rather than that it rejects our credentials.
func (e *Error) isRegionLookupUnsupported() bool {
	if e.Alien {
		return true
	}

	switch e.Status {
	case http.StatusBadRequest, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusNotImplemented:
		return slices.Contains(unsupportedRegionLookupCodes, e.Code)
	}
	return false
}

var xmlTimestampPattern = lazyregexp.New(`<(LastModified|Initiated)>([^<]*)</`)

// normalizeListingTimes returns a listing with all timestamps in RFC 3339 format.
// Otherwise a single unusual or empty timestamp would make the library reject the whole listing.
func normalizeListingTimes(body []byte) []byte {
	first := xmlTimestampPattern.FindSubmatch(body)
	if first == nil {
		return body
	}

	// A server uses one format throughout, so it is enough to test the first timestamp.
	if _, err := time.Parse(time.RFC3339, string(first[2])); err == nil {
		return body
	}

	return xmlTimestampPattern.ReplaceAllFunc(body, func(element []byte) []byte {
		match := xmlTimestampPattern.FindSubmatch(element)
		timestamp := parseListingTime(string(match[2]))
		return fmt.Appendf(nil, "<%s>%s</", match[1], timestamp.UTC().Format(time.RFC3339))
	})
}

// parseListingTime parses a timestamp in any format that servers use. It returns the Unix epoch if none fits.
func parseListingTime(value string) time.Time {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", "2006-01-02 15:04:05", http.TimeFormat} {
		if timestamp, err := time.Parse(layout, value); err == nil {
			return timestamp
		}
	}
	return time.Unix(0, 0)
}
