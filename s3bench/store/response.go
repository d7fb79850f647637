package store

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"fmt"
	"html"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"
)

// The library guesses: it makes NoSuchBucket of any 404, AccessDenied of any 403, and
// an empty listing of any HTML page. So what a server really said is read here, before
// the library sees it.

// receive looks at an answer that is no object, and hands it on to the library.
func (t *trip) receive(req *http.Request, resp *http.Response, body []byte) error {
	// Only an answer to GET and POST has a body that S3 defines.
	defined := req.Method == http.MethodGet || req.Method == http.MethodPost
	switch {
	case resp.StatusCode >= http.StatusMultipleChoices:
		t.refusal = refusal(resp, body)
		t.refusal.Server = t.server
	case defined && resp.StatusCode != http.StatusNoContent && !spoken(body):
		t.refusal = &Error{Message: "the response is not S3's, but " + nature(body), Status: resp.StatusCode, Alien: true, Server: t.server}
	}
	if t.refusal != nil && req.URL.Query().Has("location") && t.refusal.unanswered() {
		// The region of a server that does not tell it is the one that everybody assumes;
		// if it is another, the next request is told so.
		t.refusal = nil
		resp.StatusCode, resp.Status, body = http.StatusOK, "200 OK", []byte("<LocationConstraint/>")
	}
	if t.body = body; t.refusal == nil {
		t.pages++
	}
	resp.Body, resp.ContentLength = io.NopCloser(bytes.NewReader(withTimes(body))), int64(len(body))
	if t.refusal != nil && t.refusal.Alien {
		return t.refusal
	}
	return nil
}

// roots are the elements that S3's answers consist of. Some servers have other names for
// them, in its namespace.
var roots = []string{
	"ListBucketResult", "ListVersionsResult", "ListMultipartUploadsResult", "LocationConstraint", "VersioningConfiguration",
	"ObjectLockConfiguration", "LifecycleConfiguration", "InitiateMultipartUploadResult", "CompleteMultipartUploadResult",
	"DeleteResult", "Error",
}

const namespace = "http://s3.amazonaws.com/doc/2006-03-01/"

// spoken says whether the outermost element is one of S3's.
func spoken(body []byte) bool {
	d := xml.NewDecoder(bytes.NewReader(body))
	for {
		token, err := d.Token()
		if err != nil {
			return false
		}
		if e, ok := token.(xml.StartElement); ok {
			return e.Name.Space == namespace || slices.Contains(roots, e.Name.Local)
		}
	}
}

var titleForm = regexp.MustCompile(`(?is)<title[^>]*>\s*(.*?)\s*</title>`)

// nature says what a body is that S3 would not send.
func nature(body []byte) string {
	text := strings.ToLower(string(bytes.TrimSpace(body[:min(len(body), maxMessage)])))
	switch m := titleForm.FindSubmatch(body); {
	case m != nil:
		return `an HTML page titled "` + html.UnescapeString(string(m[1])) + `"`
	case text == "":
		return "empty"
	case strings.HasPrefix(text, "<!doctype html"), strings.HasPrefix(text, "<html"):
		return "an HTML page"
	case strings.HasPrefix(text, "{"), strings.HasPrefix(text, "["):
		return "JSON"
	}
	return "something else"
}

// refusal is what a server said when it refused: its code and message where it
// speaks S3, else the words of HTTP. A HEAD is answered without a body.
func refusal(resp *http.Response, body []byte) *Error {
	var said struct {
		XMLName               xml.Name
		Code, Message, Region string
	}
	e := &Error{Status: resp.StatusCode}
	switch err := xml.Unmarshal(body, &said); {
	case err == nil && said.XMLName.Local == "Error" && said.Code != "":
		e.Code, e.Message, e.Region = said.Code, said.Message, said.Region
	case len(bytes.TrimSpace(body)) > 0:
		e.Alien = true
		if m := titleForm.FindSubmatch(body); m != nil {
			e.Message = html.UnescapeString(string(m[1]))
		} else if !bytes.HasPrefix(bytes.TrimSpace(body), []byte("<")) {
			e.Message, _, _ = strings.Cut(string(bytes.TrimSpace(body)), "\n")
		}
	}
	// MinIO names the error of a HEAD in its header.
	e.Code = cmp.Or(resp.Header.Get("X-Minio-Error-Code"), e.Code)
	e.Message = cmp.Or(e.Message, strings.Trim(resp.Header.Get("X-Minio-Error-Desc"), `"`), e.Code, http.StatusText(resp.StatusCode))
	e.Region = cmp.Or(strings.TrimSpace(e.Region), resp.Header.Get("X-Amz-Bucket-Region"))
	return e
}

// unanswered says of a refused request for the region that the server does not
// know this request, and not that it rejects us.
func (e *Error) unanswered() bool {
	if e.Alien {
		return true
	}
	switch e.Status {
	case http.StatusBadRequest, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusNotImplemented:
		return slices.Contains([]string{"", "NotImplemented", "MethodNotAllowed", "NotSupported", "UnsupportedOperation", "InvalidArgument", "InvalidRequest", "NoSuchKey"}, e.Code)
	}
	return false
}

var timeElement = regexp.MustCompile(`<(LastModified|Initiated)>([^<]*)</`)

// withTimes puts a time that the library can read where a listing has another, or
// none: one odd date would cost the whole listing.
func withTimes(body []byte) []byte {
	first := timeElement.FindSubmatch(body)
	if first == nil {
		return body
	}
	if _, err := time.Parse(time.RFC3339, string(first[2])); err == nil {
		return body // and so are the others
	}
	return timeElement.ReplaceAllFunc(body, func(element []byte) []byte {
		m := timeElement.FindSubmatch(element)
		at := time.Unix(0, 0)
		for _, form := range []string{time.RFC3339, "2006-01-02T15:04:05", "2006-01-02 15:04:05", http.TimeFormat} {
			if t, err := time.Parse(form, string(m[2])); err == nil {
				at = t
				break
			}
		}
		return fmt.Appendf(nil, "<%s>%s</", m[1], at.UTC().Format(time.RFC3339))
	})
}
