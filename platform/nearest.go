package platform

import "strings"

// NearestWord returns the known word that a mistyped word most likely stands for, ignoring case.
// It returns "" if every known word differs in more than a third of the letters. One typo is always allowed.
func NearestWord(word string, known []string) string {
	nearest := ""
	distanceToBeat := max(1, len(word)/3) + 1

	for _, candidate := range known {
		distance := editDistance(strings.ToLower(word), strings.ToLower(candidate))
		if distance < distanceToBeat {
			nearest, distanceToBeat = candidate, distance
		}
	}
	return nearest
}

// editDistance returns the number of insertions, deletions, replacements and swaps of adjacent letters
// that turn a into b. This is the optimal string alignment distance.
func editDistance(a, b string) int {
	// distances[i][j] is the edit distance between a[:i] and b[:j].
	distances := make([][]int, len(a)+1)
	for i := range distances {
		distances[i] = make([]int, len(b)+1)
		distances[i][0] = i
	}
	for j := range distances[0] {
		distances[0][j] = j
	}

	for i := 1; i <= len(a); i++ {
		for j := 1; j <= len(b); j++ {
			replaceCost := 1
			if a[i-1] == b[j-1] {
				replaceCost = 0
			}
			distances[i][j] = min(distances[i-1][j]+1, distances[i][j-1]+1, distances[i-1][j-1]+replaceCost)

			isSwap := i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1]
			if isSwap {
				distances[i][j] = min(distances[i][j], distances[i-2][j-2]+1)
			}
		}
	}
	return distances[len(a)][len(b)]
}
