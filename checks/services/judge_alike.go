package services

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	maxSettingsInMessage  = 3
	maxSettingsInEvidence = 20

	// hiddenValuePlaceholder is printed in messages instead of a setting's value if that value cannot be displayed.
	hiddenValuePlaceholder = "one value"
)

type configurationResult = checks.ProbeResult[platform.Component, configDigests]

// judgeConfigurations returns a finding for each component that runs on several nodes, such as the MTA, on whether
// those nodes are configured alike.
func judgeConfigurations(scope checks.Scope, observations checks.Observations) []checks.Finding {
	var findings []checks.Finding
	for _, role := range redundantComponents {
		var results []configurationResult
		for result := range configurationProbe.Results(observations) {
			if result.Target.Ask == role.component {
				results = append(results, result)
			}
		}

		if len(results) > 0 {
			findings = append(findings, role.judgeConfigConsistency(scope, results))
		}
	}
	return findings
}

func (r redundantComponent) findingTarget() string { return "all " + r.pluralName }

// judgeConfigConsistency returns the finding on whether the nodes that run this component are configured alike.
func (r redundantComponent) judgeConfigConsistency(scope checks.Scope, results []configurationResult) checks.Finding {
	target := r.findingTarget()
	basis := checks.Combine(results...).PlatformWide()
	complete := xslices.Filter(results, func(result configurationResult) bool { return result.Proof().IsComplete() })
	if len(complete) == 0 {
		return configConsistencyCheck.UnknownFromProbe(basis, target)
	}

	if differences := findSettingDifferences(complete); len(differences) > 0 {
		releases := map[platform.Release]bool{}
		for _, result := range complete {
			releases[scope.Vantage(result.Vantage).Release] = true
		}
		if len(releases) > 1 {
			return configConsistencyCheck.Skip(basis, target,
				"the %s run different Carbonio releases, so their configurations cannot be compared", r.pluralName)
		}
		return r.judgeSettingDifferences(scope, complete, differences)
	}

	if len(scope.Vantages) < 2 {
		return configConsistencyCheck.Skip(checks.Unobserved(""), target, "only one node was checked, so there is nothing to compare")
	}
	if finding, ok := r.judgeUnprobedNodes(scope, results); ok {
		return finding
	}
	if len(complete) == 1 {
		return configConsistencyCheck.Skip(basis, target,
			"there are no other %s to compare %s with", pernode.Qualify(scope, r.pluralName), complete[0].Vantage)
	}
	return configConsistencyCheck.Pass(basis, target,
		"%s %s have the same configuration", checks.Amount(english.All(len(complete))), pernode.Qualify(scope, r.pluralName))
}

// judgeUnprobedNodes returns an unknown finding and true if the configuration of any of the component's nodes is
// missing. It ignores nodes that are still joining the platform, because they have no configuration yet,
// and nodes that --limit has left out.
func (r redundantComponent) judgeUnprobedNodes(scope checks.Scope, results []configurationResult) (checks.Finding, bool) {
	var names, reasons []string
	var causes []checks.FindingRef
	for _, node := range scope.Topology.NodesWith(r.component) {
		i := slices.IndexFunc(results, func(result configurationResult) bool { return result.Vantage == node.Name })
		if scope.IsJoining(node.Name) || i < 0 && pernode.IsExcluded(scope, node.Name) || i >= 0 && results[i].Proof().IsComplete() {
			continue
		}

		if i >= 0 {
			reasons = append(reasons, node.Name+": "+results[i].ProbeError().String())
		} else {
			reasons = append(reasons, node.Name+": not checked")
		}
		names = append(names, node.Name)
		causes = append(causes, address.SSH(node.Name))
	}

	finding := configConsistencyCheck.Unknown(checks.Combine(results...).PlatformWide(), r.findingTarget(),
		"the %s could not be compared because the configuration of %s is unavailable",
		r.pluralName, english.List(names)).
		WithEvidence("unseen", "%s", multiline.Join(reasons)).
		CausedBy(causes...)
	return finding, len(names) > 0
}

// judgeSettingDifferences returns the warning for settings that differ. If a majority of the nodes agrees on every
// setting, the warning names the nodes that deviate.
func (r redundantComponent) judgeSettingDifferences(
	scope checks.Scope, results []configurationResult, differences []settingDifference,
) checks.Finding {
	var names, gotLines, wantLines, outliers []string
	hasMajority := true
	for _, difference := range differences {
		names = append(names, difference.name)
		gotLines = append(gotLines, difference.formatAllValues())
		wantLines = append(wantLines, difference.formatMajorityValue())

		for _, group := range difference.groups[1:] {
			outliers = append(outliers, group.nodes...)
		}
		hasMajority = hasMajority && 2*len(difference.groups[0].nodes) > len(results)
	}
	outliers = xslices.SortedUnique(outliers)

	nodes := xslices.Map(results, func(result configurationResult) string { return result.Vantage })
	basis := checks.Combine(results...).PlatformWide()
	settings := english.List(names)
	if len(names) > maxSettingsInMessage {
		settings = english.ListUpTo(names, maxSettingsInMessage)
	}
	got := multiline.Join(english.Truncate(gotLines, maxSettingsInEvidence))

	if !hasMajority || len(outliers) == len(results) {
		return configConsistencyCheck.Warn(basis, r.findingTarget(),
			"%s have different values for %s", english.List(nodes), settings).
			Got("%s", got).
			Want("the same values on all of these nodes").
			WithRemedy(r.reconfigureRemedy(scope, names, nodes[0], nodes[1], nodes))
	}

	reference := nodes[slices.IndexFunc(nodes, func(node string) bool { return !slices.Contains(outliers, node) })]
	return configConsistencyCheck.Warn(basis, r.findingTarget(),
		"%s %s from the other %s in the %s %s",
		english.List(outliers), english.ByCount(len(outliers), "differs", "differ"), r.pluralName,
		english.ByCount(len(names), "setting", "settings"), settings).
		Got("%s", got).
		Want("%s", multiline.Join(english.Truncate(wantLines, maxSettingsInEvidence))).
		WithRemedy(r.reconfigureRemedy(scope, names, reference, outliers[0], outliers))
}

// reconfigureRemedy returns commands that compare the nodes named by reference and outlier, and that rewrite the
// component's configuration on each of nodesToFix.
func (r redundantComponent) reconfigureRemedy(scope checks.Scope, settings []string, reference, outlier string, nodesToFix []string) checks.Remedy {
	if r.findSources == nil {
		return checks.Fixf("Correct the settings in %s on %s. Then restart the service on each node that you changed. A restart ends the active sessions.",
			r.configPath, nodesToFix)
	}

	showServer := func(node string) shell.Command { return fix.AsZextras("carbonio prov -l gs %s", node) }
	compare := checks.Fixf("Compare the server entries in LDAP, and correct any unintended differences.").
		InspectOn(outlier, "diff <(%s) <(%s)", showServer(reference), showServer(outlier))

	var rewrite checks.Remedy
	for _, node := range nodesToFix {
		rewrite = rewrite.Then(apply.On(scope, node).Load(r.findSources(settings...)...).OnNode(node))
	}
	return compare.Then(rewrite)
}

// settingDifference is a setting whose value is not the same on all nodes of one component.
type settingDifference struct {
	name string
	// groups holds the nodes that share each value of the setting, with the most common value first.
	groups []nodesWithValue
}

// nodesWithValue is the set of nodes on which a setting has one particular value.
type nodesWithValue struct {
	digest string
	// value is the setting's value on these nodes. It is empty if the value may not be displayed.
	value string
	nodes []string
}

// findSettingDifferences returns the settings that differ between the nodes, sorted by name.
func findSettingDifferences(results []configurationResult) []settingDifference {
	names := map[string]bool{}
	for _, result := range results {
		config, _ := result.Data()
		for name := range config {
			names[name] = true
		}
	}

	var differences []settingDifference
	for _, name := range slices.Sorted(maps.Keys(names)) {
		// Group the nodes twice, and use the grouping that has fewer groups. The first grouping compares the exact
		// values, which suits a setting such as a list of all nodes. The second grouping masks each node's own name,
		// which suits a setting that contains the local host name.
		groups := groupNodesByValue(results, name, func(s settingDigest) string { return s.Digest })
		neutral := groupNodesByValue(results, name, func(s settingDigest) string { return cmp.Or(s.Neutral, s.Digest) })
		if len(neutral) < len(groups) {
			groups = neutral
		}

		if len(groups) > 1 {
			differences = append(differences, settingDifference{name: name, groups: groups})
		}
	}
	return differences
}

// groupNodesByValue returns the nodes grouped by the digest of one setting, with the largest group first.
func groupNodesByValue(results []configurationResult, name string, digestOf func(settingDigest) string) []nodesWithValue {
	var groups []nodesWithValue
	for _, result := range results {
		config, _ := result.Data()
		setting, isSet := config[name]
		if !isSet {
			setting.Value = unsetValuePlaceholder
		}

		digest := digestOf(setting)
		i := slices.IndexFunc(groups, func(group nodesWithValue) bool { return group.digest == digest })
		if i < 0 {
			i = len(groups)
			groups = append(groups, nodesWithValue{digest: digest, value: setting.Value})
		}
		groups[i].nodes = append(groups[i].nodes, result.Vantage)
	}

	slices.SortStableFunc(groups, func(a, b nodesWithValue) int { return len(b.nodes) - len(a.nodes) })
	return groups
}

// formatAllValues returns a line such as "message_size_limit set to 100 on mta1 and mta2, but set to 50 on mta3".
func (d settingDifference) formatAllValues() string {
	var values []string
	for i, group := range d.groups {
		values = append(values, describeSettingValue(d.formatValue(i))+" on "+english.List(group.nodes))
	}
	return d.name + " " + values[0] + ", but " + strings.Join(values[1:], ", and ")
}

// formatMajorityValue returns a line with the setting's most common value, or with a node that has that value.
func (d settingDifference) formatMajorityValue() string {
	value := d.formatValue(0)
	if value == hiddenValuePlaceholder {
		value = "the same value as on " + d.groups[0].nodes[0]
	}
	return d.name + " " + describeSettingValue(value)
}

// unsetValuePlaceholder stands for the value of a setting that a node does not have.
const unsetValuePlaceholder = "not set"

// describeSettingValue returns the words that follow a setting's name, such as "set to 100".
func describeSettingValue(value string) string {
	if value == unsetValuePlaceholder {
		return value
	}
	return "set to " + value
}

// formatValue returns the setting's i-th distinct value for a message. It returns the words "one value" or "another
// value" instead if the value may not be displayed. It also returns those words if two distinct values would print
// alike, which happens if nodes differ only in how often they repeat a setting.
func (d settingDifference) formatValue(i int) string {
	value := d.groups[i].value
	lookalikes := xslices.Filter(d.groups, func(group nodesWithValue) bool { return group.value == value })

	switch {
	case value != "" && len(lookalikes) == 1:
		return value
	case i == 0:
		return hiddenValuePlaceholder
	}
	return "a different value"
}
