package diagnosis

import (
	"cmp"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
)

// sortFindings sorts the findings by check in catalogue order, then by target and probing node.
func (d *diagnosis) sortFindings() {
	positions := map[*checks.Check]int{}
	for i, check := range d.Suite.Checks() {
		positions[check] = i
	}

	d.graph.Sort(func(a, b *graph.Vertex) int {
		if a.Check != b.Check {
			return cmp.Compare(positions[a.Check], positions[b.Check])
		}
		return cmp.Or(compareNatural(a.Target, b.Target), cmp.Compare(a.Vantage, b.Vantage))
	})
}

// compareNatural compares two names with runs of digits taken as numbers, so that mbox2 sorts before mbox10.
func compareNatural(a, b string) int {
	for a != "" && b != "" {
		if !isDigit(a[0]) || !isDigit(b[0]) {
			if a[0] != b[0] {
				return cmp.Compare(a[0], b[0])
			}
			a, b = a[1:], b[1:]
			continue
		}

		digitsA, digitsB := leadingDigits(a), leadingDigits(b)
		numberA, _ := strconv.ParseUint(digitsA, 10, 64)
		numberB, _ := strconv.ParseUint(digitsB, 10, 64)
		if order := cmp.Or(cmp.Compare(numberA, numberB), cmp.Compare(len(digitsA), len(digitsB))); order != 0 {
			return order
		}
		a, b = a[len(digitsA):], b[len(digitsB):]
	}
	return cmp.Compare(len(a), len(b))
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// leadingDigits returns the digits at the start of text, but no more than fit into a uint64.
func leadingDigits(text string) string {
	const maxDigits = 18

	end := 0
	for end < min(len(text), maxDigits) && isDigit(text[end]) {
		end++
	}
	return text[:end]
}
