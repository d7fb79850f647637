package runner

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"carbonio-check/checks"
	"carbonio-check/internal/model/remote"
	"carbonio-check/platform"
)

// maxSuggestions keeps the error for an unknown name short.
const maxSuggestions = 4

// everydayWords lists the words and commands that administrators use for a subject.
var everydayWords = map[string][]string{
	AllChecksKeyword: {"check", "checks", "status", "doctor", "diagnose", "run", "validate", "verify"},

	"access":      {"nginx", "webmail", "imap", "pop3", "login"},
	"certificate": {"ssl", "openssl", "pem", "certs"},
	"clock":       {"time", "date", "timedatectl", "chrony", "chronyc", "timesyncd"},
	"directory":   {"openldap", "slapd"},
	"dns":         {"dig", "nslookup", "resolvectl"},
	"mail":        {"postfix", "mta", "amavis", "mailq", "postqueue"},
	"network":     {"ping", "reachability", "connectivity", "tracepath", "traceroute", "trace", "mtr"},
	"repository":  {"repos", "repositories", "apt", "dnf", "yum"},
	"s3":          {"minio"},
	"services":    {"zmcontrol", "systemctl", "systemd"},
	"storage":     {"df", "fstab", "volumes"},
}

// unknownNameError returns the error for a name that is none of the known ones, with what the user may have meant.
// The valid names before it are in earlier.
func unknownNameError(suite checks.Suite, name string, known, earlier []string) error {
	noun, listCommand := "subject", "help subjects"
	if strings.Contains(name, ".") {
		noun, listCommand = "check", "list"
	}
	message := fmt.Sprintf("unknown %s %q", noun, name)

	suggestions := suggestNames(suite, name, known)
	if command := suggestRemoteRun(earlier, name); command != "" && (len(suggestions) == 0 || looksLikeServers(name)) {
		return fmt.Errorf("%s; to name a server, write %q", message, command)
	}
	if len(suggestions) > 0 && suggestions[0] == AllChecksKeyword {
		suggestions = []string{`"carbonio-check all"`}
	}
	if phase := checks.Phase(strings.ToLower(name)); phase == checks.Preinstall || phase == checks.Health {
		suggestions = slices.Insert(suggestions, 0, fmt.Sprintf(`"carbonio-check all --phase %s"`, phase))
	}

	switch count := len(suggestions); {
	case count == 0 && looksLikeHost(name):
		message += fmt.Sprintf(`; if that is a node, write "-i %s,"`, name)
	case count == 0:
		message += "; see carbonio-check " + listCommand
	case count > maxSuggestions:
		message += ": did you mean " + joinAlternatives(suggestions[:maxSuggestions]) + "? For more, see carbonio-check list"
	default:
		message += ": did you mean " + joinAlternatives(suggestions) + "?"
	}
	return errors.New(message)
}

// looksLikeHost reports whether a name has more dots than a check's ID, and could be a hostname or an address.
func looksLikeHost(name string) bool {
	_, err := netip.ParseAddr(name)
	return strings.Count(name, ".") > 1 && (err == nil || platform.IsValidFQDN(name))
}

// looksLikeServers reports whether a word is more like a server, a list of servers or a URL than like a misspelled name.
func looksLikeServers(word string) bool {
	isNumbered := strings.TrimRight(word, "0123456789") != word
	return looksLikeHost(word) || isNumbered || strings.ContainsAny(word, ",:")
}

// suggestRemoteRun returns the command that checks the last of the subjects on the given servers, or "" if there is none.
func suggestRemoteRun(subjects []string, servers string) string {
	if len(subjects) == 0 {
		return ""
	}

	subject := subjects[len(subjects)-1]
	for _, cluster := range remote.Clusters {
		if cluster.Subject == subject {
			cluster.ExampleServers = servers
			return cluster.Example()
		}
	}
	return remote.ExampleFor(subject)
}

// findMeantName returns the known name that a word stands for, abbreviates or misspells, or "".
func findMeantName(word string, known []string) string {
	const minAbbreviation = 3

	lower := strings.ToLower(word)
	for _, name := range known {
		isAbbreviation := len(lower) >= minAbbreviation && strings.HasPrefix(name, lower) && !strings.Contains(name, ".")
		if isAbbreviation || slices.Contains(everydayWords[name], lower) {
			return name
		}
	}
	return platform.NearestWord(word, slices.Concat(known, slices.Sorted(maps.Keys(subjectByAlias))))
}

// suggestNames returns the known name that is probably meant, followed by the checks that have the word in their ID.
// If there is no such name, the checks with the word in their title follow. In "mail.spf", the word is "spf".
func suggestNames(suite checks.Suite, name string, known []string) []string {
	nearest := findMeantName(name, known)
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
