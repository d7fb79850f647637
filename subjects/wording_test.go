package subjects_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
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

// quotation matches another program's words, which may have any form as long as they are marked as a quotation.
var quotation = regexp.MustCompile(`"[^"]*"`)

func TestSlowRecordedMessagesAreNormalEnglish(t *testing.T) {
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
	for _, problem := range recordedProblems(t, checks.Fail, checks.Warn) {
		found, expected := problem.Evidence["seen"].String(), problem.Evidence["want"].String()
		if expected == "" {
			continue
		}

		assert.NotEqual(t, expected, found, "%s: %s", problem.Check.ID, problem.Message)
		assert.NotEqual(t, "active ("+expected+")", found, "%s: %s", problem.Check.ID, problem.Message)
	}
}

// Reports put nothing before a message but its node, so the message must be a whole sentence.
func TestSlowProblemsAreWholeSentences(t *testing.T) {
	faults := map[string]*regexp.Regexp{
		"is glued together with a colon": regexp.MustCompile(`: `),
		"needs its target to be understood": regexp.MustCompile(
			`^(a line in|on line \d+,|the (repository |key )?(file|entry|key) (is|has|does|contains|specifies)) |\bthis (file|address)\b`),
	}

	for _, problem := range recordedProblems(t, checks.Fail, checks.Warn, checks.Unknown) {
		// The message of a custom check is the output of the administrator's command. That about an unverified
		// PostgreSQL server is also the reason for a skip, so it cannot be reworded.
		if problem.Check.ID == "site.command" || strings.HasPrefix(problem.Message.String(), "the login was not sent") {
			continue
		}

		ownWords := quotation.ReplaceAllString(problem.Message.String(), `""`)
		for fault, pattern := range faults {
			assert.NotRegexp(t, pattern, ownWords, "%s %s", problem.Check.ID, fault)
		}
	}
}

func TestSlowNoProblemNamesAHostTwice(t *testing.T) {
	host := regexp.MustCompile(`[\w.-]+\.example\.\w+`)
	// In a list of what stops, this is the name of a service.
	mailboxes := regexp.MustCompile(`access to the mailboxes on \S+`)

	for _, problem := range recordedProblems(t, checks.Fail, checks.Warn) {
		ownWords := quotation.ReplaceAllString(problem.Message.String(), `""`)
		names := host.FindAllString(mailboxes.ReplaceAllString(ownWords, ""), -1)
		assert.ElementsMatch(t, xslices.SortedUnique(names), names, "%s: %s", problem.Check.ID, problem.Message)
	}
}

// Reports print this evidence after the words "found" and "expected", unless the message already has it.
func TestSlowEvidenceCanFollowItsLabel(t *testing.T) {
	startsWithVerbOrLabel := regexp.MustCompile(
		`^((is|does|accepts|refuses|begins) |(refused|open|free|silent)$|(\S+ -\w|at|blocked|closed|open|responding|unreachable): )`)

	for _, problem := range recordedProblems(t, checks.Fail, checks.Warn) {
		for _, key := range []string{"seen", "want"} {
			if text := problem.Evidence[key].String(); !strings.Contains(problem.Message.String(), text) {
				assert.NotRegexp(t, startsWithVerbOrLabel, text, "%s: %s", problem.Check.ID, problem.Message)
			}
		}
	}
}

// recordedProblems returns the findings of all recorded cases that have one of the statuses.
func recordedProblems(t *testing.T, statuses ...checks.Status) []checks.Finding {
	t.Helper()
	suite := programSuite(t)

	var findings []checks.Finding
	for _, module := range suite.Modules() {
		findings = append(findings, judgeAllCases(t, suite, module)...)
	}
	return xslices.Filter(findings, func(f checks.Finding) bool { return slices.Contains(statuses, f.Status) })
}
