package main

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/demo/demotest"
)

// The demo is reported as a platform is, and the exit code is its verdict.
func TestDemo(t *testing.T) { shown(t, "demo --broken", 1, `(?ms)^NOT READY.*TO FIX`) }

func TestSlowDemos(t *testing.T) {
	assert.NotContains(t, shown(t, "demo", exitOK, `(?m)^READY`), "TO FIX")
	shown(t, "demo --installed --release 26.6 --broken", 1, `(?ms)installed  Carbonio 26\.6 .*^NOT READY.*kafka\.brokers.*TO FIX`)
}

// shown runs a command line in a bubble, and returns what it printed.
func shown(t *testing.T, words string, want exit, pattern string) string {
	t.Helper()
	var out, complaints strings.Builder
	var code exit
	demotest.Bubble(t, func(t *testing.T) {
		root := newRoot(catalogue(t))
		root.SetArgs(strings.Fields(words))
		root.SetOut(&out)
		root.SetErr(&complaints)
		if err := root.ExecuteContext(t.Context()); err != nil {
			require.True(t, errors.As(err, &code), err)
		}
	})
	assert.Equal(t, want, code, words)
	assert.Regexp(t, pattern, out.String(), words)
	assert.Empty(t, complaints.String(), words)
	return out.String()
}
