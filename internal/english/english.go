// Package english formats counts and lists for messages.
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
