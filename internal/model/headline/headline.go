// Package headline gives a finding a more specific [checks.Headline] than that of its check.
//
// A headline reaches mail headers and chat channels, so it never quotes a file or a server. A judge passes only its own
// words, numbers and dates as text, and anything else as a [Name]:
//
//	finding = headline.Mark(finding, "the license has expired", "the license is valid")
//	finding = headline.Unit(unit).Mark(finding, "is stopped", "runs again")
package headline

import (
	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
)

// MaxLength is the length of the longest valid problem or repair. A phone shows only about 35 characters of it.
const MaxLength = 60

// textPattern matches words of harmless characters with single spaces between them. A colon may only end a word, which
// rules out URLs.
var textPattern = lazyregexp.New(`^[\w/][\w/.,'%-]*(:? [\w/.,'%-]+)*$`)

// IsValid reports whether text can be the problem or the repair of a headline. It cannot tell whose words they are, only
// that they are neither markup, a mail address, a mention nor a URL.
func IsValid(text string) bool { return len(text) <= MaxLength && textPattern.MatchString(text) }

// Mark returns the finding with a headline of its own. It returns the finding unchanged if either part is not valid.
func Mark(finding checks.Finding, problem, repair string) checks.Finding {
	if IsValid(problem) && IsValid(repair) {
		finding.Marks.SetHeadline(checks.Headline{Problem: problem, Repair: repair})
	}
	return finding
}

// DayLayout is the layout of a date in a headline, such as "5 Jan".
const DayLayout = "2 Jan"

// MarkSilentNode returns the finding with the headline for a node that does not respond. Several checks can find that. The
// words also fit after the names of several nodes.
func MarkSilentNode(finding checks.Finding) checks.Finding {
	return Mark(finding, "not responding", "responding again")
}

// MarkIsolatedNode returns the finding with the headline for a running node that reaches no other.
func MarkIsolatedNode(finding checks.Finding) checks.Finding {
	return Mark(finding, "the node reaches no other node", "the node reaches the others again")
}
