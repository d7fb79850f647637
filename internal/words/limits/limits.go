// Package limits words the limits of checks for the catalogue, so that a text takes its numbers from the constants that
// enforce them.
package limits

import (
	"fmt"
	"strconv"
	"time"

	"carbonio-check/internal/words/amount"
)

// Sentence formats like [fmt.Sprintf], with the verb %s for every value. It writes an int as a count, such as "2,000",
// and a duration in words. Pass a size as an [amount.BinarySize].
func Sentence(format string, values ...any) string {
	worded := make([]any, len(values))
	for i, value := range values {
		switch value := value.(type) {
		case int:
			worded[i] = groupDigits(value)
		case time.Duration:
			worded[i] = amount.Period(value)
		default:
			worded[i] = value
		}
	}
	return fmt.Sprintf(format, worded...)
}

func groupDigits(count int) string {
	if count < 1000 {
		return strconv.Itoa(count)
	}
	return fmt.Sprintf("%s,%03d", groupDigits(count/1000), count%1000)
}
