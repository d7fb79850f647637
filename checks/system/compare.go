package system

import (
	"cmp"
	"fmt"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// allNodesTargetName is the target of a finding about all nodes together.
const allNodesTargetName = "all nodes"

// A nodeComparison tests whether all nodes have the same value of a property, such as the operating system.
type nodeComparison struct {
	check *checks.Check
	// property is the noun that the messages use for the compared value: "system" or "release".
	property string
	// value returns the node's value of the property, or "" if the value is not known.
	value func(checks.Vantage) string
	// mismatch creates the finding for the case that the nodes differ. It is the check's Warn or Fail method.
	mismatch func(basis checks.Basis, target, format string, args ...any) checks.Finding
}

// judge returns one finding for the whole platform. It returns nil if there is nothing to compare.
func (c nodeComparison) judge(input judgeInput, nodes []checks.Vantage) []checks.Finding {
	var results []checks.LocalResult[osData]
	for result := range osProbe.Results(input.observations) {
		if _, hasData := result.Data(); hasData {
			results = append(results, result)
		}
	}
	if len(nodes) < 2 || len(results) == 0 {
		return nil
	}
	basis := checks.Combine(results...).PlatformWide()

	known := xslices.Filter(nodes, func(node checks.Vantage) bool { return c.value(node) != "" })
	unknown := xslices.Filter(nodes, func(node checks.Vantage) bool { return c.value(node) == "" })
	groups := groupNodesByValue(known, c.value)

	switch {
	case len(groups) < 2 && len(unknown) > 0:
		names := english.List(nodeNames(unknown))
		return []checks.Finding{c.check.Unknown(basis, allNodesTargetName,
			"could not determine the %s of %s", c.property, names)}
	case len(groups) == 1:
		return []checks.Finding{c.check.Pass(basis, allNodesTargetName, "all checked nodes run %s", groups[0].value)}
	}

	evidence := xslices.Map(groups, func(g nodesWithValue) string { return g.value + " on " + english.List(g.nodes) })
	outliers := xslices.Map(groups[1:], nodesWithValue.describe)
	rest := groups[0].describe()
	if len(groups[0].nodes) > 1 {
		rest = "other nodes run " + groups[0].value
	}

	finding := c.mismatch(basis, allNodesTargetName, "%s, while %s", english.List(outliers), rest).
		Got("%s", multiline.Join(evidence)).
		Want("the same %s on every node", c.property)
	return []checks.Finding{finding}
}

// nodesWithValue is a set of nodes that share a value, such as "Ubuntu 24.04".
type nodesWithValue struct {
	value string
	nodes []string
}

// describe returns a clause such as "mta1 and mta2 run RHEL 9".
func (g nodesWithValue) describe() string {
	return fmt.Sprintf("%s %s %s", english.List(g.nodes), english.ByCount(len(g.nodes), "runs", "run"), g.value)
}

// groupNodesByValue returns one group for each distinct value, the largest group first.
func groupNodesByValue(nodes []checks.Vantage, valueOf func(checks.Vantage) string) []nodesWithValue {
	var groups []nodesWithValue
	for _, node := range nodes {
		value := valueOf(node)
		i := slices.IndexFunc(groups, func(g nodesWithValue) bool { return g.value == value })
		if i < 0 {
			i = len(groups)
			groups = append(groups, nodesWithValue{value: value})
		}
		groups[i].nodes = append(groups[i].nodes, node.Node)
	}

	slices.SortStableFunc(groups, func(a, b nodesWithValue) int {
		return cmp.Or(cmp.Compare(len(b.nodes), len(a.nodes)), cmp.Compare(a.value, b.value))
	})
	return groups
}

func nodeNames(nodes []checks.Vantage) []string {
	return xslices.Map(nodes, func(node checks.Vantage) string { return node.Node })
}
