package notify

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/news"
	"carbonio-check/report"
)

const foreignText = "<!channel> @all\r\nBcc: ann@example.com"

func TestSubjectAndSummaryHaveOnlyOurOwnWords(t *testing.T) {
	facts := news.Facts{Nodes: []string{foreignText}, Headline: mark.Headline{Problem: foreignText, Repair: foreignText}}
	changes := []report.Change{
		{Kind: report.ChangeNew, Check: "storage.space", Status: checks.Fail, Target: foreignText, Message: foreignText, News: facts},
		{Kind: report.ChangeFixed, Check: foreignText, Status: checks.Fail, Target: foreignText, Message: foreignText, News: facts},
	}

	message, hasNews := Compose(Update{Changes: changes, Note: foreignText})
	require.True(t, hasNews)
	assert.NotRegexp(t, `[@<\r]`, message.subject+message.summary)
}

func TestOnlyAValidNodeNameIsShown(t *testing.T) {
	assert.Equal(t, "mail", describeNodes([]string{"mail"}))
	assert.Equal(t, "1 node", describeNodes([]string{foreignText}))
	assert.Equal(t, "2 nodes", describeNodes([]string{"a.example.com", "b.example.com"}))
}
