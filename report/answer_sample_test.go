package report

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

// The terminal shows only some of the evidence of an unknown finding. The sample of an answer must be among it.
func TestAnswerSampleIsShownOnceAndUnwrapped(t *testing.T) {
	evidence := map[string]string{}
	for name, text := range (checks.Finding{}).WithAnswerSample("{}").Evidence {
		evidence[name] = text.String()
	}

	want := []detailRow{{label: "answer", text: "{}", isVerbatim: true}}
	assert.Equal(t, want, foundAndExpectedRows(evidence))
	assert.Equal(t, want, allEvidenceRows(evidence))
}
