package report

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/words/multiline"
)

func TestValuesAreFoldedButListsKeepTheirLines(t *testing.T) {
	finding := checks.Finding{Check: &checks.Check{ID: "queue.size"}}.Got("%s, %q, %v, %*d\n%s\n%s",
		"a\r\nb", "c\nd", errors.New("e\nf"), 2, 7,
		checks.TextLines{checks.Textf("%s", checks.Amount("g\nh")), checks.Textf("i")},
		multiline.Join([]string{"j\nk", "l"}))

	assert.Equal(t, "a b, \"c\\nd\", e f,  7\ng h\ni\nj k\nl", newResult(finding, &checks.Module{}).Evidence[evidenceGot])
}
