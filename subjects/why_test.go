package subjects_test

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
)

// Reports print the first sentence of a check's Why under each of its problems, so it must be short.
func TestFirstSentenceOfWhyIsShort(t *testing.T) {
	const maxLength = 160

	for _, module := range programSuite(t).Modules() {
		for _, check := range module.Checks {
			sentence := check.Why
			if first, _, hasMore := strings.Cut(check.Why, ". "); hasMore {
				sentence = first + "."
			}
			assert.LessOrEqual(t, utf8.RuneCountInString(sentence), maxLength, "%s: %s", check.ID, sentence)
		}
	}
}
