package checks_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

func TestFormatSetting(t *testing.T) {
	tests := map[string]any{
		"1000000": 1e6,
		"2.5":     2.5,
		"576":     576,
		"90d":     platform.Duration(2160 * time.Hour),
	}

	for want, value := range tests {
		assert.Equal(t, want, checks.FormatSetting(value))
	}

	for _, want := range []string{"0s", "500ms", "30s", "10m", "1m30s", "1h30m", "24h", "36h"} {
		d, _ := time.ParseDuration(want)
		assert.Equal(t, want, checks.FormatSetting(platform.Duration(d)))
	}
}
