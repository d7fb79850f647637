package checkstest

import (
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/diff"
)

// AssertSameItems fails on what a list lacks and on what it has too much, whatever the order.
func AssertSameItems(t testing.TB, want, got []string, about ...string) {
	t.Helper()
	left := map[string]int{}
	for _, w := range want {
		left[w]++
	}
	var wrong []string
	for _, g := range got {
		if left[g]--; left[g] < 0 {
			wrong = append(wrong, "too much: "+g)
		}
	}
	for _, w := range want {
		if left[w] > 0 {
			left[w]--
			wrong = append(wrong, "missing: "+w)
		}
	}
	if len(wrong) > 0 {
		t.Error(strings.Join(append(about, wrong...), "\n"))
	}
}

// sameText fails with the lines in which a text differs from that of a file.
func sameText(t TestingT, file, want, got string) {
	t.Helper()
	if want != got {
		t.Errorf("%s", diff.Diff(file, []byte(want), "now", []byte(got)))
		t.FailNow()
	}
}
