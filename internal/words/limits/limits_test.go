package limits_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/limits"
)

func TestSentence(t *testing.T) {
	for want, value := range map[string]any{
		"999":        999,
		"1,000":      1000,
		"12,003,040": 12_003_040,
		"90 seconds": 90 * time.Second,
		"16 MiB":     amount.BinarySize(16 << 20),
	} {
		assert.Equal(t, "At most "+want+".", limits.Sentence("At most %s.", value))
	}
}
