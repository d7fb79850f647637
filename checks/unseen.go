package checks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"syscall"
)

// ProbeError is why a look saw nothing, or not all of it.
type ProbeError struct {
	Code ErrorCode `json:"code"`
	// Words are those of an error, or of whoever refused.
	Words string `json:"words,omitempty"`
}

// ErrorCode is the kind of reason.
type ErrorCode string

// The codes.
const (
	CodeNoAddress          ErrorCode = "no-address"  // no address of the node is known
	CodeTimeout            ErrorCode = "timeout"     // the deadline of this look had passed
	CodeRunDeadline        ErrorCode = "deadline"    // the run reached its deadline
	CodeInterrupted        ErrorCode = "interrupted" // the user ended the run
	CodePermissionDenied   ErrorCode = "denied"      // we lack a privilege
	CodeOverloaded         ErrorCode = "starved"     // this machine was too busy, or had no descriptors left
	CodeHostUnresponsive   ErrorCode = "host-silent" // nothing at this address had responded before
	CodeTooLarge           ErrorCode = "too-large"   // what was seen is larger than an observation may be
	CodeObservationMissing ErrorCode = "missing"     // the file that should hold it is cut or altered
	CodePlanningFailed     ErrorCode = "unplanned"   // not even its targets could be listed
	CodeDefect             ErrorCode = "defective"   // a defect of ours, or an altered file
	CodeNotInEdition       ErrorCode = "absent"      // the edition that is installed does not have it: no fault
	CodeOther              ErrorCode = "error"       // anything else: Words say what
)

// String is the reason in words.
func (u ProbeError) String() string {
	switch u.Code {
	case CodeNoAddress:
		return ErrNoAddress.Error()
	case CodeTimeout:
		return "no response within " + cmp.Or(u.Words, "the time-out")
	case CodeRunDeadline:
		return "the run reached its deadline"
	case CodeInterrupted:
		return "the run was interrupted"
	case CodeOverloaded:
		return "this machine was too busy: " + cmp.Or(u.Words, "its own timers were late")
	case CodeHostUnresponsive:
		return "not tried: earlier probes of this address got no response"
	}
	return cmp.Or(u.Words, string(u.Code))
}

// ErrNotInEdition is the error of a look at what the installed edition does not have. The
// check is skipped.
var ErrNotInEdition = errors.New("not available in the Community Edition")

// ErrNoAddress is the error of a look at a node without a known address.
var ErrNoAddress = errors.New("no address was found in the inventory, /etc/hosts or DNS")

// mostWords bounds the words of a reason, in bytes: they may be a server's.
const mostWords = 1 << 10

// ClassifyError is the reason for the error of a look; zero without an error.
func ClassifyError(err error) ProbeError {
	why := reason(err)
	why.Words = TruncateDetail(why.Words)
	return why
}

// TruncateDetail is no more of a text than a reason may hold.
func TruncateDetail(text string) string {
	if len(text) <= mostWords {
		return text
	}
	return strings.ToValidUTF8(text[:mostWords], "") + "…"
}

func reason(err error) ProbeError {
	switch {
	case err == nil:
		return ProbeError{}
	case errors.Is(err, ErrNotInEdition):
		return ProbeError{CodeNotInEdition, ErrNotInEdition.Error()}
	case errors.Is(err, ErrNoAddress):
		return ProbeError{Code: CodeNoAddress}
	case errors.Is(err, context.Canceled):
		return ProbeError{Code: CodeInterrupted}
	case errors.Is(err, context.DeadlineExceeded):
		return ProbeError{Code: CodeTimeout}
	case IsResourceExhausted(err):
		return ProbeError{CodeOverloaded, rooted(err)}
	case errors.Is(err, fs.ErrPermission):
		return ProbeError{CodePermissionDenied, rooted(err)}
	}
	return ProbeError{CodeOther, rooted(err)}
}

// rooted is an error in words. The paths of a [fs.FS] have no leading slash, and readers
// look for the file where it is.
func rooted(err error) string {
	var p *fs.PathError
	if errors.As(err, &p) && fs.ValidPath(p.Path) {
		return strings.Replace(err.Error(), p.Path, "/"+p.Path, 1)
	}
	return err.Error()
}

// IsResourceExhausted says whether an error is a lack of descriptors, ports or memory on this
// machine: never the fault of what was looked at.
func IsResourceExhausted(err error) bool {
	for _, errno := range []syscall.Errno{syscall.EMFILE, syscall.ENFILE, syscall.ENOBUFS, syscall.ENOMEM, syscall.EADDRNOTAVAIL, syscall.EAGAIN} {
		if errors.Is(err, errno) {
			return true
		}
	}
	return false
}

// DefectMessage describes a fault of this program.
func DefectMessage(format string, args ...any) string {
	return "a defect in carbonio-check, please report it: " + fmt.Sprintf(format, args...)
}
