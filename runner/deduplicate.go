package runner

// This file deduplicates observations when they are written to a file.
//
// On a large platform every node probes every other node, and nearly all results are identical. Suppose that svc1
// probes the ports of mbox1, mbox2 and mbox3, with the same params and the same result. The file then has one line
// instead of three: the observation of mbox1, with
//
//	"alike": "mbox2.example.com 10.0.0.2, mbox3.example.com 10.0.0.3"
//
// The file's plan lists such targets in the same compact form. Without this, the files of a thousand nodes would
// have a million lines for each probe. Judges still get a result for every target, so deduplication changes no
// finding. Only the times are merged: the line keeps the start of the first probe and the longest duration.

import (
	"encoding/json"
	"maps"
	"strings"

	"carbonio-check/checks"
)

// deduplicateObservations returns the observations without those that differ from an earlier one only in the
// node that they are about. The earlier observation lists those nodes in its field Alike.
func deduplicateObservations(observations []checks.Observation) []checks.Observation {
	type content struct{ subject, kind, params, data, probeError string }

	kept := make([]checks.Observation, 0, len(observations))
	keptIndexes := map[content]int{}
	// duplicateNodes maps the index of a kept observation to the other nodes that had the same result.
	duplicateNodes := map[int][]string{}

	for _, observation := range observations {
		entry, isNode := formatTargetForNodeList(newPlannedTarget(observation.Target))
		if !isNode {
			kept = append(kept, observation)
			continue
		}

		// Marshal cannot fail, because a ProbeError holds only strings.
		probeError, _ := json.Marshal(observation.Unseen)
		key := content{
			subject:    observation.Subject,
			kind:       observation.Kind,
			params:     string(observation.Target.Ask),
			data:       string(observation.Data),
			probeError: string(probeError),
		}

		if i, isDuplicate := keptIndexes[key]; isDuplicate {
			duplicateNodes[i] = append(duplicateNodes[i], entry)
			kept[i].Took = max(kept[i].Took, observation.Took)
			continue
		}
		keptIndexes[key] = len(kept)
		kept = append(kept, observation)
	}

	for i, entries := range duplicateNodes {
		kept[i].Alike = joinNodeList(entries)
	}
	return kept
}

// formatTargetForNodeList returns the target as an entry of a [checks.NodeList]: "NAME ADDRESS".
// It returns false if the target is anything other than a node and its address.
func formatTargetForNodeList(target PlannedTarget) (string, bool) {
	isNode := target.Name == target.Node && target.Name != "" && target.Address != ""
	if !isNode || strings.ContainsAny(target.Name+target.Address, " ,") {
		return "", false
	}
	return target.Name + " " + target.Address, true
}

func joinNodeList(entries []string) checks.NodeList {
	return checks.NodeList(strings.Join(entries, ", "))
}

// newPlannedTargetsLine returns the plan in its compact form for an observations file.
func newPlannedTargetsLine(planned PlannedTargets) plannedTargetsLine {
	line := plannedTargetsLine{Planned: PlannedTargets{}, Nodes: map[string]checks.NodeList{}}
	for kind, targets := range planned {
		var entries []string
		line.Planned[kind] = []PlannedTarget{}
		for _, target := range targets {
			if entry, isNode := formatTargetForNodeList(target); isNode {
				entries = append(entries, entry)
			} else {
				line.Planned[kind] = append(line.Planned[kind], target)
			}
		}

		if len(entries) > 0 {
			line.Nodes[kind] = joinNodeList(entries)
		}
	}
	return line
}

// countTargets returns the number of targets in the plan, without expanding its node lists.
func (l plannedTargetsLine) countTargets() int {
	count := 0
	for _, targets := range l.Planned {
		count += len(targets)
	}
	for _, nodes := range l.Nodes {
		count += nodes.Count()
	}
	return count
}

// expand returns the plan with a target for each entry of its node lists. It is the inverse of newPlannedTargetsLine.
func (l plannedTargetsLine) expand() PlannedTargets {
	planned := PlannedTargets{}
	maps.Copy(planned, l.Planned)

	for kind, nodes := range l.Nodes {
		for name, address := range nodes.All() {
			planned[kind] = append(planned[kind], PlannedTarget{Name: name, Node: name, Address: address})
		}
	}
	return planned
}
