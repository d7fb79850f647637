package secrets

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"sync"
	"unicode"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	// minUnambiguousBytes is the length below which a secret might also occur in ordinary data.
	minUnambiguousBytes = 8
	// minFragmentBytes is the length of the shortest part of a secret that is removed where a text was cut.
	minFragmentBytes = 4
	// minCutTextBytes is the length from which a text may have been cut to a limit, even if no mark shows that.
	minCutTextBytes = 60
	// minSecretPathBytes is the length below which the path of a URL holds no token, and may also be a file's.
	minSecretPathBytes = 16
)

// A Set holds the credentials that a run knows, and removes them from text.
// The zero value is an empty set. It is safe for concurrent use.
type Set struct {
	mu          sync.Mutex
	secrets     []string
	publicNames []string
	matcher     *matcher // nil if the set has changed since it was last used
}

// Add adds a secret, along with its [Encodings]. Of a URL, such as a webhook's, it also adds the path with and without the
// query, because HTTP clients and servers log these apart from the host.
func (s *Set) Add(secret string) {
	s.add(secret)

	if address, err := url.Parse(secret); err == nil && address.Host != "" {
		for _, part := range []string{address.RequestURI(), address.EscapedPath()} {
			if len(part) >= minSecretPathBytes {
				s.add(part)
			}
		}
	}
}

func (s *Set) add(secret string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if secret != "" && !slices.Contains(s.secrets, secret) {
		s.secrets = append(s.secrets, secret)
		s.matcher = nil
	}
}

// KeepNames declares the names of nodes and other targets. They stay intact even if a password is a part of one.
func (s *Set) KeepNames(names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.publicNames = names
	s.matcher = nil
}

// RedactData returns a value that a judge may compare, such as a name or a path, without the secrets that cannot be
// mistaken for ordinary data, and without anything that has the syntax of a secret.
//
// A password such as "carbonio" is also a part of many host names, and an altered host name would be judged wrongly.
// Only [Set.RedactText] removes such a password.
func (s *Set) RedactData(value string) string {
	m := s.currentMatcher()
	mayBeCutMessage := len(value) >= minCutTextBytes && strings.Contains(value, " ")

	// The known secrets go first, because platform.Redact takes a space or a semicolon for the end of a password.
	value = m.unambiguous.Replace(value)
	if mayBeCutMessage {
		value = m.removeFragments(value, true)
	}
	return platform.Redact(value)
}

// RedactText returns the free text of another program without any secret of the set, and without anything that has
// the syntax of a secret. If the text was cut inside a secret, the remaining part is removed too.
func (s *Set) RedactText(text string) string {
	return platform.Redact(s.currentMatcher().removeFromText(text))
}

func (s *Set) currentMatcher() *matcher {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.matcher == nil {
		s.matcher = newMatcher(s.secrets, s.publicNames)
	}
	return s.matcher
}

// A matcher finds a fixed list of secrets in all their encodings.
type matcher struct {
	// unambiguous replaces the forms that are long and are not words.
	unambiguous *strings.Replacer
	// nonWords replaces the forms of any length that are not words.
	nonWords *strings.Replacer
	// words are the forms that have only letters, or are a part of a public name.
	words []string
	// fragments has a rule for each form.
	fragments []fragmentRule
}

// A fragmentRule gives the length of the shortest part of a form that is removed at a cut.
type fragmentRule struct {
	form     string
	minBytes int
}

func newMatcher(secrets, publicNames []string) *matcher {
	var forms []string
	for _, secret := range secrets {
		forms = append(forms, Encodings(secret)...)
	}

	// The longest form goes first, because a shorter one may be a part of it.
	forms = xslices.SortedUnique(forms)
	slices.SortStableFunc(forms, func(a, b string) int { return cmp.Compare(len(b), len(a)) })

	var m matcher
	var unambiguous, nonWords []string
	for _, form := range forms {
		isEncoded := !slices.Contains(secrets, form)
		if isEncoded {
			m.fragments = append(m.fragments, fragmentRule{form, minUnambiguousBytes})
		} else {
			m.fragments = append(m.fragments, fragmentRule{form, minFragmentBytes})
		}

		if !isEncoded && isWord(form, publicNames) {
			m.words = append(m.words, form)
			continue
		}
		nonWords = append(nonWords, form, platform.RedactionMarker)
		if len(form) >= minUnambiguousBytes {
			unambiguous = append(unambiguous, form, platform.RedactionMarker)
		}
	}

	m.unambiguous = strings.NewReplacer(unambiguous...)
	m.nonWords = strings.NewReplacer(nonWords...)
	return &m
}

// maxWordBytes is the length above which letters alone are a generated password rather than a word.
const maxWordBytes = 20

// isWord reports whether a secret may also be an ordinary word or a part of a name.
func isWord(secret string, publicNames []string) bool {
	return hasOnlyLetters(secret) && len(secret) <= maxWordBytes ||
		slices.ContainsFunc(publicNames, func(name string) bool { return strings.Contains(name, secret) })
}

func hasOnlyLetters(text string) bool {
	return !strings.ContainsFunc(text, func(c rune) bool { return !unicode.IsLetter(c) })
}

func (m *matcher) removeFromText(text string) string {
	// A short text that ends in a word is complete. Judges compare such texts as "no route to host", which must stay
	// intact beside the password "host1234".
	mayBeCut := len(text) >= minCutTextBytes || !hasOnlyLetters(text[strings.LastIndex(text, " ")+1:])

	text = m.nonWords.Replace(text)
	for _, word := range m.words {
		text = removeWord(text, word)
	}
	return m.removeFragments(text, mayBeCut)
}

var (
	nameEndPattern   = lazyregexp.New(`[\pL\pN][./_-]?$`)
	nameStartPattern = lazyregexp.New(`^[./_-]?[\pL\pN]`)
)

// removeWord returns text without the word, except where it is a part of a longer word, a host name or a path.
// "/opt/[redacted]/conf" would be of no use to the reader, and would give the password away.
func removeWord(text, word string) string {
	pieces := strings.Split(text, word)

	var result strings.Builder
	for i, before := range pieces[:len(pieces)-1] {
		result.WriteString(before)
		if nameEndPattern.MatchString(before) || nameStartPattern.MatchString(pieces[i+1]) {
			result.WriteString(word)
		} else {
			result.WriteString(platform.RedactionMarker)
		}
	}
	return result.String() + pieces[len(pieces)-1]
}

// cutPattern matches the places at which a probe has left text out.
var cutPattern = lazyregexp.New(`…|\[redacted\]`)

// removeFragments returns text without the parts of secrets that touch a cut, such as "hunt" in "sent hunt…" for the
// secret "hunter2".
func (m *matcher) removeFragments(text string, isEndACut bool) string {
	cuts := cutPattern.FindAllString(text, -1)

	var result strings.Builder
	for i, piece := range cutPattern.Split(text, -1) {
		if i > 0 {
			result.WriteString(cuts[i-1])
			piece = m.removeLeadingFragment(piece)
		}
		if i < len(cuts) || isEndACut {
			piece = m.removeTrailingFragment(piece)
		}
		result.WriteString(piece)
	}
	return strings.ReplaceAll(result.String(), platform.RedactionMarker+platform.RedactionMarker, platform.RedactionMarker)
}

// removeLeadingFragment redacts the longest end of a secret at the start of text.
func (m *matcher) removeLeadingFragment(text string) string {
	length := m.longestFragment(func(form string, length int) bool {
		return strings.HasPrefix(text, form[len(form)-length:])
	})
	if length == 0 {
		return text
	}
	return platform.RedactionMarker + text[length:]
}

// removeTrailingFragment redacts the longest start of a secret at the end of text.
func (m *matcher) removeTrailingFragment(text string) string {
	length := m.longestFragment(func(form string, length int) bool { return strings.HasSuffix(text, form[:length]) })
	if length == 0 {
		return text
	}
	return text[:len(text)-length] + platform.RedactionMarker
}

// longestFragment returns the greatest length at which a part of any form matches, or 0 if none does.
func (m *matcher) longestFragment(matches func(form string, length int) bool) int {
	longest := 0
	for _, rule := range m.fragments {
		for length := len(rule.form) - 1; length >= max(rule.minBytes, longest+1); length-- {
			if matches(rule.form, length) {
				longest = length
			}
		}
	}
	return longest
}
