package checkstest

import (
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// applyEdits returns the sections of a small case after the edits, one a line.
func applyEdits(edits string) (string, error) {
	editor := caseEditor{sections: []txtar.File{
		{Name: "a disk /", Data: []byte(`{"data":{"free":1}}`)},
		{Name: "b disk /", Data: []byte(`{"data":[1,2]}`)},
	}}

	for edit := range strings.SplitSeq(edits, "; ") {
		if err := editor.apply(edit); err != nil {
			return "", err
		}
	}

	var lines []string
	for _, section := range editor.sections {
		lines = append(lines, string(section.Data))
	}

	return strings.Join(lines, " "), nil
}

func TestVariantEdits(t *testing.T) {
	tests := map[string]string{
		`in a disk /; set data/free 2`:        `{"data":{"free":2}} {"data":[1,2]}`,
		`in a disk /; set data/~1opt/- "x y"`: `{"data":{"/opt":["x y"],"free":1}} {"data":[1,2]}`,
		`in a disk /; delete data/free`:       `{"data":{}} {"data":[1,2]}`,
		`in b disk /; delete data/0`:          `{"data":{"free":1}} {"data":[2]}`,
		`in b disk /; set data/1 3`:           `{"data":{"free":1}} {"data":[1,3]}`,
		`in * disk /; set . {}`:               `{} {}`,
		`in a *; drop`:                        `{"data":[1,2]}`,
		`in c disk /; set took 1`:             `{"data":{"free":1}} {"data":[1,2]} {"took":1}`,
	}

	for edits, want := range tests {
		got, err := applyEdits(edits)
		require.NoError(t, err, edits)
		assert.Equal(t, want, got, edits)
	}
}

func TestVariantEditsThatMissAreErrors(t *testing.T) {
	tests := map[string]string{
		`set data 1`:                    "select a section",
		`in c *`:                        "no section matches",
		`in a disk /; delete data/used`: `no key "used"`,
		`in b disk /; set data/2 1`:     "not an index",
		`in a disk /; set data free`:    "not JSON",
		`in a disk /; add data 1`:       "want in, set, delete or drop",
	}

	for edits, want := range tests {
		_, err := applyEdits(edits)
		assert.ErrorContains(t, err, want, edits)
	}
}

func TestDiffOutcomesShowsOnlyChanges(t *testing.T) {
	before := []string{"pass a\n  same\n", "pass b\n  1 disk\n  same\n", "pass c\n  fine\n"}
	after := []string{"pass a\n  same\n", "pass b\n  2 disks\n  same\n", "fail c\n  full\n"}

	assert.Equal(t, "  pass b\n-   1 disk\n+   2 disks\n- pass c\n+ fail c\n+   full", diffRenderedFindings(before, after))
	assert.Equal(t, "no change", diffRenderedFindings(before, before))
}
