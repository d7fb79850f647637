package english

import "strings"

// ShortenNodeNames maps each node name to the part before its first dot.
// It returns nil if that part is the same for two nodes.
func ShortenNodeNames(nodes []string) map[string]string {
	shortNames := map[string]string{}
	isTaken := map[string]bool{}
	for _, node := range nodes {
		if shortNames[node] != "" {
			continue
		}

		label, _, _ := strings.Cut(node, ".")
		if isTaken[label] {
			return nil
		}
		isTaken[label] = true
		shortNames[node] = label
	}
	return shortNames
}
