package runner

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// maxSuggestions keeps the error for an unknown name short.
const maxSuggestions = 4

// unknownNameError returns the error for a name that is none of the known ones, with what the user may have meant.
func unknownNameError(suite checks.Suite, name string, known []string) error {
	noun, listCommand := "subject", "help subjects"
	if strings.Contains(name, ".") {
		noun, listCommand = "check", "list"
	}
	message := fmt.Sprintf("unknown %s %q", noun, name)

	suggestions := suggestNames(suite, name, known)
	if phase := checks.Phase(strings.ToLower(name)); phase == checks.Preinstall || phase == checks.Health {
		suggestions = slices.Insert(suggestions, 0, fmt.Sprintf(`"carbonio-check all --phase %s"`, phase))
	}

	switch count := len(suggestions); {
	case count == 0:
		message += "; see carbonio-check " + listCommand
	case count > maxSuggestions:
		message += ": did you mean " + joinAlternatives(suggestions[:maxSuggestions]) + "? For more, see carbonio-check list"
	default:
		message += ": did you mean " + joinAlternatives(suggestions) + "?"
	}
	return errors.New(message)
}

// suggestNames returns the known name with a similar spelling, followed by the checks that have the word in their ID.
// If no spelling is similar, the checks with the word in their title follow. In "mail.spf", the word is "spf".
func suggestNames(suite checks.Suite, name string, known []string) []string {
	nearest := platform.NearestWord(name, slices.Concat(known, slices.Sorted(maps.Keys(subjectByAlias))))
	word := name[strings.LastIndex(name, ".")+1:]

	var byID, byTitle []string
	for _, check := range suite.Checks() {
		_, ownName, _ := strings.Cut(check.ID, ".")
		switch {
		case check.ID == nearest:
		case containsWords(ownName, word):
			byID = append(byID, check.ID)
		case containsWords(check.Title, word):
			byTitle = append(byTitle, check.ID)
		}
	}

	if nearest != "" {
		return slices.Insert(byID, 0, nearest)
	}
	return slices.Concat(byID, byTitle)
}

// containsWords reports whether the text has the words of the phrase, ignoring case, punctuation and a plural "s".
func containsWords(text, phrase string) bool {
	normalize := func(s string) string {
		words := strings.FieldsFunc(strings.ToLower(s), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
		return strings.ReplaceAll(" "+strings.Join(words, " ")+" ", "s ", " ")
	}

	phrase = normalize(phrase)
	return strings.TrimSpace(phrase) != "" && strings.Contains(normalize(text), phrase)
}

// joinAlternatives returns a text such as "a, b or c".
func joinAlternatives(names []string) string {
	last := len(names) - 1
	if last == 0 {
		return names[0]
	}
	return strings.Join(names[:last], ", ") + " or " + names[last]
}
