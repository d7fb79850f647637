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
	words := strings.FieldsFunc(text, func(c rune) bool { return strings.ContainsRune(" \n:;,()", c) })
	return xslices.Filter(words, func(word string) bool { return s[word] })
}
