package report

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/words/multiline"
)

func TestValuesAreFoldedOnlyIfTheModuleAsksForIt(t *testing.T) {
	finding := checks.Finding{Check: &checks.Check{ID: "queue.size"}}.Got("%s, %q, %v, %*d\n%s\n%s",
		"a\r\nb", "c\nd", errors.New("e\nf"), 2, 7,
		checks.TextLines{checks.Textf("%s", checks.Amount("g\nh")), checks.Textf("i")},
		multiline.Join([]string{"j\nk", "l"}))
	shown := func(module checks.Module) string { return newResult(finding, &module).Evidence[evidenceGot] }

	assert.Equal(t, "a b, \"c\\nd\", e f,  7\ng h\ni\nj k\nl", shown(checks.Module{FoldsValues: true}))
	assert.Equal(t, "a\nb, \"c\\nd\", e\nf,  7\ng\nh\ni\nj k\nl", shown(checks.Module{}))
}
