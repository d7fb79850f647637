package report

import (
	"strings"

	"carbonio-check/internal/x/xslices"
)

// A nodeNameSet is a set of full node names.
type nodeNameSet map[string]bool

func newNodeNameSet(names []string) nodeNameSet {
	set := nodeNameSet{}
	for _, name := range names {
		set[name] = true
	}
	return set
}

// namedIn returns the nodes whose names occur as words in the text, or nil.
func (s nodeNameSet) namedIn(text string) []string {
	var words []string
	for word := range strings.FieldsFuncSeq(text, func(c rune) bool { return strings.ContainsRune(" \n;,()", c) }) {
		// A colon is part of the name of a member that shares its host, or has an IPv6 address.
		if name := strings.TrimSuffix(word, ":"); s[name] {
			words = append(words, name)
		} else {
			words = append(words, strings.Split(word, ":")...)
		}
	}
	return xslices.Filter(words, func(word string) bool { return s[word] })
}
