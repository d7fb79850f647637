package report

import (
	"slices"
	"strings"

	"carbonio-check/checks"
)

// NodeRenames maps the earlier names of nodes to their current names.
type NodeRenames map[string]string

// DetectRenames returns the earlier nodes that have changed from a short name to a fully qualified one, or back.
// The same node may report either form, depending on its hostname, /etc/hosts and DNS.
func DetectRenames(earlier, current []string) NodeRenames {
	renames := NodeRenames{}
	for _, earlierName := range earlier {
		if slices.Contains(current, earlierName) {
			continue
		}

		earlierLabel, _, wasQualified := strings.Cut(earlierName, ".")
		for _, currentName := range current {
			label, _, isQualified := strings.Cut(currentName, ".")
			if label == earlierLabel && isQualified != wasQualified {
				renames[earlierName] = currentName
				break
			}
		}
	}
	return renames
}

// Node returns the current name of a node.
func (r NodeRenames) Node(name string) string {
	if currentName, ok := r[name]; ok {
		return currentName
	}
	return name
}

// Target returns the target with the current name of its node.
func (r NodeRenames) Target(target string) string {
	parsed := checks.ParseTargetName(target)
	parsed.Node = r.Node(parsed.Node)
	return parsed.String()
}

// Result returns the result with the current node names in its Vantage and Target fields. If a name changes, the
// result's fingerprint (a hash of its message and evidence) is cleared. Otherwise the old name in the evidence would
// make the problem look changed.
func (r NodeRenames) Result(result Result) Result {
	vantage, target := r.Node(result.Vantage), r.Target(result.Target)
	if vantage != result.Vantage || target != result.Target {
		result.Vantage = vantage
		result.Target = target
		result.node = r.Node(result.node)
		result.Fingerprint = ""
	}
	return result
}
