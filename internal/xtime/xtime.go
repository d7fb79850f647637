// Package xtime holds a sleep that a context can cut short.
package xtime

import (
	"context"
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
