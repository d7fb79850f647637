package xtime_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/internal/x/xtime"
)

func TestSleepEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()

		assert.True(t, xtime.Sleep(ctx, 2*time.Second))
		assert.Equal(t, 2*time.Second, time.Since(start))

		assert.False(t, xtime.Sleep(ctx, 2*time.Second))
		assert.Equal(t, 3*time.Second, time.Since(start))
	})
}
