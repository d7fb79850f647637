package store

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/minio/minio-go/v7"

	"carbonio-check/platform"
)

// Error is why a request failed: the server's word, or the way to it. It never
// holds a credential, whatever the server replied.
type Error struct {
	Op      string // "put", "list", …
	Code    string // the server's: "AccessDenied"; empty when no server answered in S3's manner
	Message string
	Status  int       // of HTTP; 0 when nothing answered
	Server  time.Time // the server's clock, zero when unknown
	Region  string    // the bucket's, where the server corrects us
	Alien   bool      // what answered does not speak S3
	cause   error
}

// Error gives "put: Access Denied (AccessDenied, HTTP 403)".
func (e *Error) Error() string {
	var details []string
	if e.Code != "" && e.Code != e.Message {
		details = append(details, e.Code)
	}
	if e.Status != 0 {
		details = append(details, fmt.Sprintf("HTTP %d", e.Status))
	}
	s := e.Op + ": " + e.Message
	if len(details) > 0 {
		s += " (" + strings.Join(details, ", ") + ")"
	}
	return s
}

// Unwrap is the error of the network, of TLS or of the context, if it was one.
func (e *Error) Unwrap() error { return e.cause }

// throttles are the codes by which servers ask to be asked less often. MinIO's
// SlowDownRead and SlowDownWrite are not among them: they mean that its quorum is lost
// (https://github.com/minio/minio/blob/master/cmd/api-errors.go).
var throttles = []string{
	"SlowDown", "TooManyRequests", "RequestLimitExceeded", "Throttling", "ThrottlingException", "RequestThrottled",
	"ErrTooManyRequest", "ErrRequestBytesExceed", // SeaweedFS's
}

// Throttled: the server asks to be asked less often.
func (e *Error) Throttled() bool {
	return e.Status == http.StatusTooManyRequests || slices.Contains(throttles, e.Code)
}

// Failed: the server says that it could not do what it would otherwise do.
func (e *Error) Failed() bool {
	return ServerFault(e.Status, e.Code) && !e.Throttled() && !e.Full()
}

// ServerFault says whether an answer blames the server. What fails after the status was sent has
// 200, and the error in the body
// (https://docs.aws.amazon.com/AmazonS3/latest/API/API_CompleteMultipartUpload.html).
func ServerFault(status int, code string) bool {
	if status == http.StatusOK {
		return code == "InternalError" || code == "ServiceUnavailable"
	}
	return status >= http.StatusInternalServerError && status != http.StatusNotImplemented
}

// Full: there is no room, or none that we may use.
func (e *Error) Full() bool {
	return e.Status == http.StatusInsufficientStorage || strings.Contains(e.Meaning(), "QuotaExceeded") ||
		e.Code == "XMinioStorageFull"
}

// Lost: the connection ended before the answer did.
func (e *Error) Lost() bool {
	_, ok := errors.AsType[lostError](e.cause)
	return ok
}

// lacking: the bucket does not have what was asked for, or the server does not implement
// it, and so no bucket has it. A proxy that refuses the request says nothing of either.
func (e *Error) lacking() bool {
	return !e.Alien && (e.Status == http.StatusNotImplemented || e.Status == http.StatusMethodNotAllowed ||
		slices.Contains([]string{"NotImplemented", "MethodNotAllowed", "ObjectLockConfigurationNotFoundError", "NoSuchLifecycleConfiguration"}, e.Code))
}

// Meaning is the code that S3, or others, have for what the server said. Garage has general codes
// for quotas, and for keys and times that it rejects: only its message tells them from a missing permission
// (https://docs.rs/crate/garage_api_common/2.5.0/source/signature/payload.rs).
func (e *Error) Meaning() string {
	switch said := e.Code + " " + e.Message; {
	case said == "AccessDenied Forbidden: Invalid signature":
		return "SignatureDoesNotMatch"
	case strings.HasPrefix(said, "AccessDenied Forbidden: No such key: "):
		return "InvalidAccessKeyId"
	case strings.HasPrefix(said, "AccessDenied Forbidden: Access key ") && strings.HasSuffix(said, " has expired"):
		return "ExpiredToken"
	case strings.HasPrefix(said, "AccessDenied Forbidden: Object quota is reached"), strings.HasPrefix(said, "AccessDenied Forbidden: Bucket size quota is reached"):
		return "QuotaExceeded"
	case strings.HasPrefix(said, "InvalidAccessKeyId Your account is disabled"): // MinIO's
		return "AccountProblem"
	case said == "InvalidRequest Bad request: Date is too old":
		return "RequestTimeTooSkewed"
	}
	return e.Code
}

// Code is the server's code of an error, or empty.
func Code(err error) string {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Code
	}
	return ""
}

const maxMessage = 512

// fail makes an error of the library ours.
func (s *Store) fail(op string, t *trip, err error) error {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[*Error](err); ok && e != t.refusal {
		return e
	}
	e := &Error{Op: op, Server: t.server}
	if t.refusal != nil {
		*e = *t.refusal
		e.Op = op
	} else if r, ok := errors.AsType[minio.ErrorResponse](err); ok {
		e.Code, e.Message, e.Status, e.Region = r.Code, cmp.Or(r.Message, r.Code), r.StatusCode, r.Region
	} else {
		if u, ok := errors.AsType[*url.Error](err); ok {
			err = u.Err // the URL says nothing new
		}
		e.Message = err.Error()
		switch late := errors.Is(err, context.DeadlineExceeded); {
		case late && t.pages > 1:
			e.Message = "the server listed more and more, until the time was up"
		case late:
			e.Message = "the server did not respond in time"
		}
		if s.Scrub(e.Message) == e.Message {
			e.cause = err
		}
	}
	for _, field := range []*string{&e.Code, &e.Message, &e.Region} {
		*field = s.Scrub(*field)
	}
	return e
}

// printable is a server's word as it can be shown on a terminal: no escapes, no
// other writing direction, no more of it than anybody reads.
func printable(text string) string {
	text = strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(text, "?"))
	if len(text) > maxMessage {
		text = strings.ToValidUTF8(text[:maxMessage], "")
	}
	return text
}

// A scrubber takes known secrets out of texts.
type scrubber struct{ forms []string }

// newScrubber knows the secrets as they are, and as URLs, XML, base64 and hex
// write them. The longest form goes first, for one may contain another.
func newScrubber(secrets ...string) scrubber {
	var forms []string
	for _, secret := range secrets {
		if secret == "" {
			continue
		}
		forms = append(forms, secret, url.QueryEscape(secret), url.PathEscape(secret), html.EscapeString(secret),
			strings.ReplaceAll(secret, "/", `\/`), lowerEscapes(url.QueryEscape(secret)), lowerEscapes(url.PathEscape(secret)),
			hex.EncodeToString([]byte(secret)), strings.ToUpper(hex.EncodeToString([]byte(secret))))
		for shift := range 3 {
			forms = append(forms, inBase64(base64.StdEncoding, secret, shift), inBase64(base64.URLEncoding, secret, shift))
		}
	}
	forms = slices.DeleteFunc(forms, func(f string) bool { return f == "" })
	slices.SortStableFunc(forms, func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) })
	return scrubber{slices.Compact(forms)}
}

// inBase64 is what stands in base64 of any text that holds the secret at an
// offset of shift bytes modulo three, without the letters it shares with others.
func inBase64(e *base64.Encoding, secret string, shift int) string {
	text := e.EncodeToString([]byte(strings.Repeat("\x00", shift) + secret))
	from := (shift*8 + 5) / 6
	to := (shift + len(secret)) * 8 / 6
	if to-from < 4 {
		return "" // too short to recognise
	}
	return text[from:to]
}

// lowerEscapes turns "%2F" into "%2f".
func lowerEscapes(s string) string {
	b := []byte(s)
	for i := 0; i+2 < len(b); i++ {
		if b[i] == '%' {
			copy(b[i+1:i+3], strings.ToLower(string(b[i+1:i+3])))
		}
	}
	return string(b)
}

func (s scrubber) scrub(text string) string {
	for _, f := range s.forms {
		text = strings.ReplaceAll(text, f, platform.Redacted)
	}
	return text
}
