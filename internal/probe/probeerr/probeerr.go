// Package probeerr builds the errors that a probe stores in its data, beside the parts that it could collect.
package probeerr

import "carbonio-check/checks"

// Optional returns the classified error, or nil if err is nil.
func Optional(err error) *checks.ProbeError {
	if err == nil {
		return nil
	}
	return new(checks.ClassifyError(err))
}
