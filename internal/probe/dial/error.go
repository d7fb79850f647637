package dial

import "carbonio-check/checks"

// OptionalError returns the classified error, or nil if err is nil. A probe stores it in its data, beside the parts
// that it could collect.
func OptionalError(err error) *checks.ProbeError {
	if err == nil {
		return nil
	}
	return new(checks.ClassifyError(err))
}
