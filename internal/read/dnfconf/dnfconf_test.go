package dnfconf

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// The tests of package repository cover Parse, also with its fuzz target.

func TestUnquote(t *testing.T) {
	for value, want := range map[string]string{`"a"`: `a`, `'a'`: `a`, `"a'`: `"a'`, `"`: `"`, `aba`: `aba`} {
		assert.Equal(t, want, Unquote(value), value)
	}
}
