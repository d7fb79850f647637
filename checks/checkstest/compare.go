package checkstest

import (
	"os"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/diff"
	"github.com/stretchr/testify/require"
)

// Golden fails the test if got differs from the content of a file. With -update it writes the file instead.
func Golden(t testing.TB, file, got string) {
	t.Helper()
	if *updateFlag {
		require.NoError(t, os.WriteFile(file, []byte(got), 0o644))
		return
	}

	want, err := os.ReadFile(file)
	require.NoError(t, err, "run the test with -update, and read what it wrote")
	requireSameText(t, file, string(want), got)
}

// AssertSameItems reports the items that are missing from got, and the unexpected ones. The order does not matter.
// The lines of heading precede the report.
func AssertSameItems(t testing.TB, want, got []string, heading ...string) {
	t.Helper()

	var differences []string
	for _, item := range multisetDifference(got, want) {
		differences = append(differences, "too much: "+item)
	}
	for _, item := range multisetDifference(want, got) {
		differences = append(differences, "missing: "+item)
	}

	if len(differences) > 0 {
		t.Error(strings.Join(append(heading, differences...), "\n"))
	}
}

// multisetDifference returns the items of a that have no counterpart in b. Each item of b cancels one equal item of a.
func multisetDifference(a, b []string) []string {
	unmatched := map[string]int{}
	for _, item := range b {
		unmatched[item]++
	}

	var rest []string
	for _, item := range a {
		if unmatched[item] > 0 {
			unmatched[item]--
		} else {
			rest = append(rest, item)
		}
	}
	return rest
}

// requireSameText fails the test with a line diff if got differs from want, which was read from file.
func requireSameText(t testing.TB, file, want, got string) {
	t.Helper()
	if want != got {
		t.Fatalf("%s", diff.Diff(file, []byte(want), "now", []byte(got)))
	}
}
