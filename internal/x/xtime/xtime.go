// Package xtime holds small helpers for durations.
package xtime

import (
	"context"
	"strings"
	"time"
)

// Sleep waits for the duration and returns true. If ctx ends first, it returns false at once.
func Sleep(ctx context.Context, duration time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(duration):
		return true
	}
}

// Format returns the duration in Go's notation, but without trailing zero units: "168h" and not "168h0m0s".
func Format(duration time.Duration) string {
	return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(duration.String())
}
