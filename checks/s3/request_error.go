package s3

import (
	"errors"
	"strconv"
	"strings"

	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/s3bench/store"
)

// A requestError holds the parts of a [store.Error], as the server has sent them.
type requestError struct {
	Op      string `json:"op"`
	Message string `json:"message,omitempty"`
	Code    string `json:"code,omitempty"`
	Status  int    `json:"status,omitempty"`
}

// newRequestError returns nil unless err comes from a request, and has no further text.
func newRequestError(err error) *requestError {
	failed, ok := errors.AsType[*store.Error](err)
	if !ok || failed.Error() != err.Error() {
		return nil
	}
	return &requestError{Op: failed.Op, Message: failed.Message, Code: failed.Code, Status: failed.Status}
}

// storedErrorPattern matches the text of a [store.Error], which is all that releases up to 0.8.0 have stored.
var storedErrorPattern = lazyregexp.New(
	`^((?:list|put|get|head|delete|upload|create|abort|complete)[a-z ]*): (?:(?:(.*?) \()?(?:(\w+), )?HTTP (\d+)\)?|(.+))$`)

// orParsed returns e, or else the parts of an error that an earlier release has stored as text, or nil.
func (e *requestError) orParsed(text string) *requestError {
	if e != nil {
		return e
	}

	match := storedErrorPattern.FindStringSubmatch(text)
	if match == nil {
		return nil
	}
	status, _ := strconv.Atoi(match[4])
	return &requestError{Op: match[1], Message: match[2] + match[5], Code: match[3], Status: status}
}

// withoutOperation returns the text of the error without the name of its operation.
func (e *requestError) withoutOperation(text string) string {
	return strings.TrimPrefix(text, e.Op+": ")
}

// wordError returns an error as a clause, such as "a PUT request returned HTTP 403 (AccessDenied)". Its parts may be nil.
func wordError(text string, parts *requestError) string {
	e := parts.orParsed(text)
	if e == nil {
		return errortext.Clause(text)
	}

	request := "a " + strings.ToUpper(e.Op) + " request"
	if strings.Contains(e.Op, " ") {
		request = "the request " + errortext.Quote(e.Op)
	}
	if e.Status == 0 {
		return request + " failed (" + errortext.Detail(e.withoutOperation(text)) + ")"
	}

	clause := request + " returned HTTP " + strconv.Itoa(e.Status)
	switch message := strings.TrimSuffix(e.Message, "."); {
	case e.Code == "" && message == "":
		return clause
	case e.Code == "":
		return clause + " (" + errortext.Detail(message) + ")"
	case message == "", strings.EqualFold(strings.ReplaceAll(message, " ", ""), e.Code):
		return clause + " (" + e.Code + ")"
	default:
		return clause + " (" + e.Code + ", " + errortext.Quote(message) + ")"
	}
}
