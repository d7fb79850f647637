package report

import (
	"cmp"

	"carbonio-check/checks"
)

// newsHeadline returns the words for a problem in the subject of a message.
func (r Result) newsHeadline() checks.Headline {
	return cmp.Or(r.declarations().Marks.Headline(), r.checkDefinition().Headline)
}
