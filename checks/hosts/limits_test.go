package hosts

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

func TestFormatLimits(t *testing.T) {
	assert.Equal(t, "1, 2, 3, 4", formatList([]int{1, 2, 3, 4}))
	assert.Equal(t, "1, 2, 3, 4, and 1 more", formatList([]int{1, 2, 3, 4, 5}))

	longest := strings.Repeat("a", maxQuotedTextBytes)
	assert.Equal(t, longest, truncateText(longest))
	assert.Equal(t, longest+"…", truncateText(longest+"a"))
	assert.True(t, isPlainEntry(longest))
	assert.False(t, isPlainEntry(longest+"a"))
}

func TestFindingsOfOneCheckAreLimited(t *testing.T) {
	syntaxTargets := func(badLines int) []string {
		findings := judgeAndValidate(t, coreObservations(t, validHosts+strings.Repeat("note\n", badLines)))
		findings = xslices.Filter(findings, func(f checks.Finding) bool { return f.Check == syntaxCheck })
		return xslices.Map(findings, func(f checks.Finding) string { return f.Target })
	}

	assert.NotContains(t, syntaxTargets(maxFindingsPerCheck), "/etc/hosts (others)")
	assert.Contains(t, syntaxTargets(maxFindingsPerCheck+1), "/etc/hosts (others)")
}

func TestAFixIsLimited(t *testing.T) {
	remedy := func(surplusLines int) string {
		return rootCauses(t, localLine+nodeLines+strings.Repeat("127.0.1.1 localhost\n", surplusLines))[0].Remedy.String()
	}

	assert.Contains(t, remedy(maxChangedLines), "sed")
	assert.NotContains(t, remedy(maxChangedLines+1), "sed")
}
