package checks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"syscall"

	"carbonio-check/internal/words/errortext"
)

// A ProbeError is the reason why a probe collected no data, or only part of it. The zero value means no error.
// Unlike a Go error, it can be stored in an observation.
type ProbeError struct {
	Code ErrorCode `json:"code"`
	// Words holds the details: the text of the Go error, or of a server's refusal.
	Words string `json:"words,omitempty"`
	// Sample describes an answer that the probe did not understand; see [UnexpectedAnswerError].
	Sample string `json:"sample,omitempty"`
	// TimersWereLate is set if [CodeOverloaded] stands for this machine's load, and not for a lack of descriptors or memory.
	TimersWereLate bool `json:",omitempty"`
}

// An UnexpectedAnswerError reports that a program's output does not have the form that a probe needs.
type UnexpectedAnswerError struct {
	// Reason names the command and what is wrong with its output.
	Reason string
	// Sample holds the command, its exit status and the shape of its output, without values or secrets.
	// A maintainer can write a test from it.
	Sample string
}

func (e *UnexpectedAnswerError) Error() string { return e.Reason }

// A codedError is an error for which a module has an [ErrorCode] of its own.
type codedError interface {
	error
	ProbeErrorCode() ErrorCode
}

// An ErrorCode classifies a [ProbeError]. Observations store the values, so they must not change.
type ErrorCode string

// The error codes of probes.
const (
	CodeNoAddress          ErrorCode = "no-address"  // the target node has no known address
	CodeTimeout            ErrorCode = "timeout"     // the probe reached its own deadline
	CodeRunDeadline        ErrorCode = "deadline"    // the whole run reached its deadline
	CodeInterrupted        ErrorCode = "interrupted" // the user interrupted the run
	CodePermissionDenied   ErrorCode = "denied"      // the probe needs more privileges
	CodeOverloaded         ErrorCode = "starved"     // this machine was too busy, or ran out of file descriptors
	CodeHostUnresponsive   ErrorCode = "host-silent" // not tried, because earlier probes of the address all timed out
	CodeTooLarge           ErrorCode = "too-large"   // the data exceeds the size limit of an observation
	CodeObservationMissing ErrorCode = "missing"     // the observations file is truncated or was modified
	CodePlanningFailed     ErrorCode = "unplanned"   // the probe's targets could not be listed
	CodeDefect             ErrorCode = "defective"   // a bug of ours, or an observation that cannot be decoded
	CodeNotInEdition       ErrorCode = "absent"      // the installed edition lacks the feature, which is no fault
	CodeOther              ErrorCode = "error"       // any other error; the ProbeError holds its text
)

// String returns the reason as reports show it.
func (e ProbeError) String() string {
	switch e.Code {
	case CodeNoAddress:
		return ErrNoAddress.Error()
	case CodeTimeout:
		return "no response within " + cmp.Or(e.Words, "the timeout")
	case CodeRunDeadline:
		return "the run reached its deadline"
	case CodeInterrupted:
		return "the run was interrupted"
	case CodeOverloaded:
		return errortext.Clause(strings.TrimSuffix("this machine was too busy: "+e.Words, ": "))
	case CodeHostUnresponsive:
		return "this address did not respond to earlier tests"
	}
	return cmp.Or(e.Words, string(e.Code))
}

// An errorClause is a [ProbeError] that prints as a clause, such as "access to /etc/fstab was denied".
type errorClause struct {
	ProbeError
	// clause is worded once, because that tries dozens of patterns, and a message is formatted many times.
	clause string
}

func newErrorClause(err ProbeError) errorClause {
	return errorClause{ProbeError: err, clause: errortext.Clause(err.String())}
}

func (e errorClause) String() string { return e.clause }

// wordErrorAsClause converts an argument of a message to an errorClause if it is a probe error.
func wordErrorAsClause(arg any) any {
	switch arg := arg.(type) {
	case ProbeError:
		return newErrorClause(arg)
	case *ProbeError:
		if arg != nil {
			return newErrorClause(*arg)
		}
	}
	return arg
}

// ErrNotInEdition is returned by a probe of a feature that the installed edition lacks. The check is then skipped.
var ErrNotInEdition = errors.New("not available in the Community Edition")

// ErrNoAddress is returned by a probe of a node that has no known address.
var ErrNoAddress = errors.New("no address was found in the inventory, /etc/hosts or DNS")

// maxErrorDetailBytes limits the details of a ProbeError, in bytes, because they may come from a server.
const maxErrorDetailBytes = 1 << 10

// ClassifyError converts the error of a probe to a ProbeError. It returns the zero value for nil.
func ClassifyError(err error) ProbeError {
	if unexpected, ok := errors.AsType[*UnexpectedAnswerError](err); ok {
		return ProbeError{Code: CodeOther, Words: errorDetail(err), Sample: unexpected.Sample}
	}
	if coded, ok := errors.AsType[codedError](err); ok {
		return ProbeError{Code: coded.ProbeErrorCode(), Words: errorDetail(err)}
	}

	switch {
	case err == nil:
		return ProbeError{}
	case errors.Is(err, ErrNotInEdition):
		return ProbeError{Code: CodeNotInEdition, Words: ErrNotInEdition.Error()}
	case errors.Is(err, ErrNoAddress):
		return ProbeError{Code: CodeNoAddress}
	case errors.Is(err, context.Canceled):
		return ProbeError{Code: CodeInterrupted}
	case errors.Is(err, context.DeadlineExceeded):
		return ProbeError{Code: CodeTimeout}
	case IsResourceExhausted(err):
		return ProbeError{Code: CodeOverloaded, Words: errorDetail(err)}
	case errors.Is(err, fs.ErrPermission):
		return ProbeError{Code: CodePermissionDenied, Words: errorDetail(err)}
	}
	return ProbeError{Code: CodeOther, Words: errorDetail(err)}
}

// errorDetail returns the truncated text of err. It restores the leading slash that the paths of an [fs.FS] lack.
func errorDetail(err error) string {
	detail := err.Error()
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok && fs.ValidPath(pathErr.Path) {
		detail = strings.Replace(detail, pathErr.Path, "/"+pathErr.Path, 1)
	}
	return TruncateErrorDetail(detail)
}

// TruncateErrorDetail returns text shortened to the size that a [ProbeError] may hold.
func TruncateErrorDetail(text string) string {
	if len(text) <= maxErrorDetailBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxErrorDetailBytes], "") + "…"
}

// resourceExhaustionErrnos are the errors of a machine that has run out of file descriptors, memory or local ports.
var resourceExhaustionErrnos = []syscall.Errno{
	syscall.EMFILE, syscall.ENFILE, syscall.ENOBUFS, syscall.ENOMEM, syscall.EADDRNOTAVAIL, syscall.EAGAIN,
}

// IsResourceExhausted reports whether err means that this machine has run out of file descriptors, memory or
// local ports. Such an error must never be blamed on the target.
func IsResourceExhausted(err error) bool {
	return slices.ContainsFunc(resourceExhaustionErrnos, func(errno syscall.Errno) bool { return errors.Is(err, errno) })
}

// DefectMessage returns the message for a bug in this program. It asks the user to report the bug.
func DefectMessage(format string, args ...any) string {
	return "a defect in carbonio-check, please report it: " + fmt.Sprintf(format, args...)
}

// upgradedCode returns the code that a probe gives the error today. Releases up to 0.4.0 stored the error
// carbonio.ErrAppserverDown with [CodeOther], so only its text identifies it in their observations.
func (e ProbeError) upgradedCode() ErrorCode {
	if e.Code == CodeOther && strings.Contains(e.Words, "carbonio-appserver does not respond to the carbonio command") {
		return "appserver-down"
	}
	return e.Code
}
