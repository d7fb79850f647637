package clock

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestAClockIsNoMoreAccurateThanItsMeasurement(t *testing.T) {
	for measured, want := range map[measuredOffset]string{
		{offset: 0, uncertainty: 0}:                                         "accurate to 0.1ms",
		{offset: 10 * time.Microsecond, uncertainty: 20 * time.Microsecond}: "accurate to 0.1ms",
		{offset: 0, uncertainty: 20 * time.Millisecond}:                     "accurate to 20ms",
		{offset: 5 * time.Millisecond, uncertainty: 20 * time.Millisecond}:  "accurate to 25ms",
		{offset: 30 * time.Millisecond, uncertainty: 20 * time.Millisecond}: "30ms slow",
	} {
		assert.Equal(t, want, string(measured.describe()))
	}
}
