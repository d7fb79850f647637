package lazyregexp_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/internal/x/lazyregexp"
)

// The tests of all other packages rely on this to find their invalid expressions.
func TestInvalidExpressionPanicsAtOnceInTests(t *testing.T) {
	assert.Panics(t, func() { lazyregexp.New(`(`) })
}
