//go:build !linux

package asuser

import "errors"

// run returns an error, because only Linux has IDs for each thread.
func (identity) run(func()) error { return errors.ErrUnsupported }
