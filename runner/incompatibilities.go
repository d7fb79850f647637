package runner

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/words/english"
)

// maxNodesInNote is how many nodes a note names before it counts the rest.
const maxNodesInNote = 4

// NoteIncompatibilities adds notes about observations that this version of carbonio-check cannot judge,
// and about nodes that were observed with other policy settings than those used for judging.
func (m *MergedRun) NoteIncompatibilities(suite checks.Suite, version string) {
	m.noteUnreadableObservations(suite, version)
	m.noteDifferingSettings(suite)
}

func (m *MergedRun) noteUnreadableObservations(suite checks.Suite, version string) {
	unreadableCounts := map[string]int{} // the number of undecodable observations, by node
	for _, observation := range m.Observations {
		validate := suite.ValidateData
		// Skip the observations that this same version of carbonio-check made, because it can always decode them.
		if m.nodes[observation.Vantage].Run.Tool == version {
			validate = suite.ValidateKind
		}
		if observation.Kind != KindPlanFailure && validate(observation) != nil {
			unreadableCounts[observation.Vantage]++
		}
	}

	for _, node := range slices.Sorted(maps.Keys(unreadableCounts)) {
		m.Notes = append(m.Notes, fmt.Sprintf(
			"%s: ignored %s that this version cannot read (written by version %s)",
			node, english.Count(unreadableCounts[node], "observation"), m.nodes[node].Run.Tool))
		m.Partial = true
	}
}

// noteDifferingSettings adds one note for each set of nodes that differ in the same policy settings.
func (m *MergedRun) noteDifferingSettings(suite checks.Suite) {
	judgingSettings := UserSettings(suite, m.Scope)

	nodesByKeys := map[string][]string{}
	for _, vantage := range m.Scope.Vantages {
		if keys := differingPolicyKeys(judgingSettings, m.nodes[vantage.Node].Settings); len(keys) > 0 {
			keyList := strings.Join(keys, ", ")
			nodesByKeys[keyList] = append(nodesByKeys[keyList], vantage.Node)
		}
	}

	for _, keyList := range slices.Sorted(maps.Keys(nodesByKeys)) {
		nodes := nodesByKeys[keyList]
		verb := "was"
		if len(nodes) > 1 {
			verb = "were"
		}
		m.Notes = append(m.Notes, fmt.Sprintf("%s %s observed with settings that differ from the current ones: %s",
			english.ListUpTo(nodes, maxNodesInNote), verb, keyList))
	}
}

// differingPolicyKeys returns the sorted keys of the policy settings whose values differ between a and b.
func differingPolicyKeys(a, b map[string]json.RawMessage) []string {
	var differing []string
	for _, key := range sortedUnion(slices.Collect(maps.Keys(a)), slices.Collect(maps.Keys(b))) {
		if strings.HasPrefix(key, "policy.") && string(a[key]) != string(b[key]) {
			differing = append(differing, key)
		}
	}
	return differing
}
