// Package english formats counts, lists and names for messages.
package english

import (
	"fmt"
	"slices"
	"strings"
)

// Count returns the number with its noun, which must have a regular plural: "1 node", "3 nodes".
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// AndMore returns the phrase that stands for n omitted items: "and 3 more".
func AndMore(n int) string { return fmt.Sprintf("and %d more", n) }

// ListUpTo returns the first limit items, separated by commas, and counts the rest: "a, b and 3 more".
func ListUpTo(items []string, limit int) string {
	if len(items) <= limit {
		return strings.Join(items, ", ")
	}
	return strings.Join(items[:limit], ", ") + " " + AndMore(len(items)-limit)
}

// Truncate returns the first limit items, followed by one that counts the rest: ["a", "b", "and 3 more"].
// It is for lists that the caller joins itself, such as one item a line.
func Truncate(items []string, limit int) []string {
	if len(items) <= limit {
		return items
	}
	return append(slices.Clone(items[:limit]), AndMore(len(items)-limit))
}

// List returns the items as a sentence lists them: "a, b and c".
func List(items []string) string {
	last := len(items) - 1
	if last < 1 {
		return strings.Join(items, "")
	}
	return strings.Join(items[:last], ", ") + " and " + items[last]
}

// Named returns the items after their noun, which must have a regular plural: "port 25", "ports 25 and 587".
func Named(noun string, items []string) string {
	return noun + ByCount(len(items), " ", "s ") + List(items)
}

// ByCount returns the form that agrees with the number n, such as "is" or "are".
func ByCount(n int, singular, plural string) string {
	if n == 1 {
		return singular
	}
	return plural
}

// All returns the words for every one of n things: "both", "all 3".
func All(n int) string {
	if n == 2 {
		return "both"
	}
	return fmt.Sprintf("all %d", n)
}

// Times returns "once", "twice", or a text such as "3 times".
func Times(n int) string {
	switch n {
	case 1:
		return "once"
	case 2:
		return "twice"
	}
	return fmt.Sprintf("%d times", n)
}
