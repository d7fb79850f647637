package subjects_test

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

// weakWordings are the classes of messages that administrators find hard to read.
var weakWordings = map[string]*regexp.Regexp{
	"has a chain of colons": regexp.MustCompile(`: .*: `),
	"has a library's raw error": regexp.MustCompile(
		`\b(open|read|stat|statfs|lookup|dial \w+) \S+: |x509:|context deadline|: file does not exist|\bEOF\b|rpc error|[A-Z]_[A-Z]+: `),
	"has an error that internal/words/errortext has no rule for": regexp.MustCompile(`an (unknown )?error occurred`),
	"uses a word that only this program's authors know": regexp.MustCompile(
		`\b(observations?|the look|vantages?|probe[ds]?|timers|Isr)\b`),
	"has a duration in Go's notation": regexp.MustCompile(`\dm0s\b`),
	"hedges":                          regexp.MustCompile(`partly or completely`),
	"counts two things as many":       regexp.MustCompile(`\ball 2 `),
	"is no sentence":                  regexp.MustCompile(`^\S*$|%!`),
}

func TestSlowRecordedMessagesAreNormalEnglish(t *testing.T) {
	// Another program's words may have any form, as long as they are marked as a quotation.
	quotation := regexp.MustCompile(`"[^"]*"`)

	suite := programSuite(t)
	for _, module := range suite.Modules() {
		for _, finding := range judgeAllCases(t, suite, module) {
			// The reasons for skips are keys in JSON reports, so they cannot be reworded.
			if finding.Status == checks.Skip {
				continue
			}

			ownWords := quotation.ReplaceAllString(finding.Message.String(), `""`)
			for fault, pattern := range weakWordings {
				if pattern.MatchString(ownWords) {
					t.Errorf("%s %s: %s", finding.Check.ID, fault, finding.Message)
				}
			}
		}
	}
}

func TestSlowNoProblemFindsWhatItExpects(t *testing.T) {
	suite := programSuite(t)
	for _, module := range suite.Modules() {
		for _, finding := range judgeAllCases(t, suite, module) {
			found, expected := finding.Evidence["seen"].String(), finding.Evidence["want"].String()
			if expected == "" || finding.Status != checks.Fail && finding.Status != checks.Warn {
				continue
			}

			assert.NotEqual(t, expected, found, "%s: %s", finding.Check.ID, finding.Message)
			assert.NotEqual(t, "active ("+expected+")", found, "%s: %s", finding.Check.ID, finding.Message)
		}
	}
}
