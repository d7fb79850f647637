package runner

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A MergedRun holds the observations of one or more nodes, ready to be judged together.
type MergedRun struct {
	Run   RunInfo
	Asked Selection // the checks that were selected on any of the nodes
	Scope checks.Scope
	// Notes warn the reader of the report about its inputs, such as a truncated file or differing settings.
	Notes []string
	// Partial is set if some of the input could not be judged.
	Partial      bool
	Observations []checks.Observation

	nodes map[string]Node // by node name
}

// Nodes returns the runs that were merged, sorted by node name.
func (m MergedRun) Nodes() []Node {
	return slices.SortedStableFunc(maps.Values(m.nodes), compareNodeNames)
}

func compareNodeNames(a, b Node) int { return strings.Compare(a.Name(), b.Name()) }

// normalizeNodeName returns the name as topologies spell it: in lower case and without a final dot.
func normalizeNodeName(name string) string { return strings.ToLower(strings.TrimSuffix(name, ".")) }

// Merge combines the runs of several nodes. If the runs differ in their inventory, or in the Carbonio release to
// upgrade to, Merge follows the majority of the intact files.
//
// A bad run affects only its own node, whose missing observations become unknown. A run is bad if its file is truncated
// or modified, if it disagrees with that majority, or if its node is not in the inventory.
func Merge(runs []Node) (MergedRun, error) {
	runs, duplicateNotes, err := sortAndDeduplicateRuns(withoutLocalhost(runs))
	if err != nil {
		return MergedRun{}, err
	}
	if len(runs) == 0 {
		return MergedRun{}, errors.New("there are no observations to evaluate")
	}
	if len(runs) > MaxNodes {
		return MergedRun{}, fmt.Errorf("the files hold %d nodes, but at most %d can be judged together", len(runs), MaxNodes)
	}

	if i := slices.IndexFunc(runs, func(run Node) bool { return run.Scope.Self().IsRemote }); i >= 0 && len(runs) > 1 {
		return MergedRun{}, fmt.Errorf("%s comes from a remote run, so it must be judged on its own", runs[i].File)
	}

	reference, tieNotes := pickRunWithMajorityInventory(leastDamagedRuns(runs))
	merged := MergedRun{
		Run:     mergeRunInfo(runs),
		Asked:   mergeSelections(runs),
		Scope:   reference.Scope,
		Notes:   append(duplicateNotes, tieNotes...),
		Partial: len(tieNotes) > 0,
		nodes:   map[string]Node{},
	}
	merged.Scope.Vantages = nil
	merged.Scope.Topology = majorityTopology(topologySources(runs, reference), reference)

	for _, run := range runs {
		if reason := reasonToExcludeRun(merged.Scope.Topology, run); reason != "" {
			merged.Notes = append(merged.Notes, run.Name()+" "+reason+", so its data is ignored")
			merged.Partial = true
			continue
		}

		if mismatch := describeRunInputMismatch(run, reference); mismatch != "" {
			if run.damage() != fileModified {
				run.Fault = mismatch
			}
			run.Cut = false
			run.Planned = run.Planned.withAllProbesMarkedFailed()
		}
		merged.addRun(run)
	}

	if len(merged.nodes) == 0 {
		return MergedRun{}, errors.New("none of the observed nodes can be evaluated: " + strings.Join(merged.Notes, "; "))
	}
	merged.Scope.Release = merged.releaseOfLeastDamagedRuns()
	merged.Scope.Upgrade = upgradeTarget(merged.Scope)
	merged.Notes = append(merged.Notes, merged.noteExcludedNodes()...)
	return merged, nil
}

// upgradeTarget returns the release of the planned upgrade. An assumed one yields to a later release that is already
// installed, because nobody has asked for a downgrade.
func upgradeTarget(scope checks.Scope) platform.Release {
	target := scope.Upgrade
	if !scope.IsUpgradeAssumed {
		return target
	}

	for _, vantage := range scope.PlatformVantages() {
		if installed := vantage.Release.Series(); target.Before(installed) {
			target = installed
		}
	}
	return target
}

// noteExcludedNodes returns a note that names the nodes which Ansible's --limit has left out, or nil if there are none.
func (m MergedRun) noteExcludedNodes() []string {
	inventory := m.Scope.Topology.InventoryOrList()
	if inventory == nil {
		return nil
	}

	unchecked := xslices.Filter(inventory.Excluded, func(name string) bool {
		run, hasRun := m.nodes[name]
		return !hasRun || run.Asked.RunsAnywhere()
	})
	if len(unchecked) == 0 {
		return nil
	}
	return []string{"the result does not cover " + english.ListUpTo(unchecked, maxNodesInNote) + ", which --limit left out"}
}

// A fileDamage says how far the file of a run can be trusted. A lower value is better.
type fileDamage int

const (
	fileIntact    fileDamage = iota
	fileTruncated            // the digest is lost, so a modification would go unnoticed
	fileModified
)

func (n Node) damage() fileDamage {
	switch {
	case n.Fault == "":
		return fileIntact
	case n.Cut:
		return fileTruncated
	}
	return fileModified
}

// leastDamagedRuns returns the runs that decide what the platform is: the intact ones, or else the truncated ones, or
// else all.
func leastDamagedRuns(runs []Node) []Node {
	least := fileModified
	for _, run := range runs {
		least = min(least, run.damage())
	}
	return xslices.Filter(runs, func(run Node) bool { return run.damage() == least })
}

// topologySources returns the runs from which the platform's nodes and their addresses are taken. Without an inventory
// a truncated file counts too, because its observations are judged, and it may be the only one that knows its node.
func topologySources(runs []Node, reference Node) []Node {
	return xslices.Filter(runs, func(run Node) bool {
		return run.damage() == reference.damage() || run.damage() == fileTruncated && !run.hasInventory()
	})
}

// releaseOfLeastDamagedRuns returns the Carbonio release that most of the platform's nodes with the best files have.
func (m MergedRun) releaseOfLeastDamagedRuns() platform.Release {
	runs := xslices.Map(m.Scope.PlatformVantages(), func(vantage checks.Vantage) Node { return m.nodes[vantage.Node] })
	return majorityRelease(xslices.Map(leastDamagedRuns(runs), func(run Node) checks.Vantage { return run.Scope.Self() }))
}

// sortAndDeduplicateRuns returns a copy of the runs, sorted by node name. A file that was given twice is kept once,
// with a note. Two different runs of one node cannot be judged together, and are an error.
func sortAndDeduplicateRuns(runs []Node) (unique []Node, notes []string, err error) {
	// Of two files that differ only in their last line, the intact one is kept.
	compare := func(a, b Node) int { return cmp.Or(compareNodeNames(a, b), cmp.Compare(a.damage(), b.damage())) }

	for _, run := range slices.SortedStableFunc(slices.Values(runs), compare) {
		if len(unique) == 0 || unique[len(unique)-1].Name() != run.Name() {
			unique = append(unique, run)
			continue
		}

		previous := unique[len(unique)-1]
		if previous.digest == "" || previous.digest != run.digest {
			return nil, nil, fmt.Errorf("%s appears in two runs, %s (%s) and %s (%s); specify only one of them",
				run.Name(), previous.Run.ID, previous.File, run.Run.ID, run.File)
		}
		notes = append(notes, fmt.Sprintf("%s is a duplicate of %s and is ignored", run.File, previous.File))
	}
	return unique, notes, nil
}

// mergeRunInfo returns the first run's ID and version, with a start and duration that span all runs.
func mergeRunInfo(runs []Node) RunInfo {
	merged := runs[0].Run
	var latestEnd time.Time
	for _, run := range runs {
		merged.Interrupted = merged.Interrupted || run.Run.Interrupted
		merged.Simulated = merged.Simulated || run.Run.Simulated
		if run.Run.Started.Before(merged.Started) {
			merged.Started = run.Run.Started
		}
		if end := run.Run.Started.Add(run.Run.Took); end.After(latestEnd) {
			latestEnd = end
		}
	}

	merged.Took = latestEnd.Sub(merged.Started)
	return merged
}

func mergeSelections(runs []Node) Selection {
	merged := runs[0].Asked
	for _, run := range runs {
		merged = merged.union(run.Asked)
	}
	return merged
}

// pickRunWithMajorityInventory returns a run that agrees with most runs on the inventory and on the release to upgrade
// to. Runs with an inventory take precedence over runs without. In a tie the first run wins, and tieNotes reports the
// tie.
func pickRunWithMajorityInventory(runs []Node) (reference Node, tieNotes []string) {
	var setups [][]Node // the runs, grouped by their inventory and by the release to upgrade to
	for _, run := range runs {
		i := slices.IndexFunc(setups, func(setup []Node) bool {
			return run.hasInventory() == setup[0].hasInventory() && describeRunInputMismatch(run, setup[0]) == ""
		})
		if i < 0 {
			setups = append(setups, []Node{run})
		} else {
			setups[i] = append(setups[i], run)
		}
	}

	slices.SortStableFunc(setups, func(a, b []Node) int {
		switch {
		case a[0].hasInventory() == b[0].hasInventory():
			return len(b) - len(a)
		case a[0].hasInventory():
			return -1
		}
		return 1
	})
	reference = setups[0][0]

	for _, rival := range setups[1:] {
		if len(rival) == len(setups[0]) && rival[0].hasInventory() == reference.hasInventory() {
			tieNotes = append(tieNotes, fmt.Sprintf(
				"equally many nodes use the inventory and upgrade target of %s and of %s, so those of %[2]s are used",
				rival[0].Name(), reference.Name()))
		}
	}
	return reference, tieNotes
}

func (n Node) hasInventory() bool { return n.Scope.Topology.InventoryOrList() != nil }

// describeRunInputMismatch returns a message if the run differs from the reference run in its inventory, or in the
// Carbonio release to upgrade to. Otherwise it returns "".
func describeRunInputMismatch(run, reference Node) string {
	if run.Scope.Upgrade != reference.Scope.Upgrade {
		return fmt.Sprintf(
			"the node was not observed for the same upgrade as %s; observe both with the same --phase and --to",
			reference.Name())
	}

	bothHaveInventories := run.hasInventory() && reference.hasInventory()
	if bothHaveInventories && !isSameInventory(run.Scope.Topology.InventoryOrList(), reference.Scope.Topology.InventoryOrList()) {
		return fmt.Sprintf(
			"the node was observed with a different inventory than %s; observe both with the same inventory", reference.Name())
	}
	return ""
}

// isSameInventory reports whether two inventories have the same groups, hosts and variables.
// It ignores the other fields, which differ between releases of carbonio-check.
func isSameInventory(a, b *platform.Inventory) bool {
	isSameHost := func(a, b platform.InventoryHost) bool { return a.Name == b.Name && slices.Equal(a.Vars, b.Vars) }
	isSameGroup := func(a, b platform.InventoryGroup) bool {
		return a.Name == b.Name &&
			slices.Equal(a.Vars, b.Vars) &&
			slices.Equal(a.Children, b.Children) &&
			slices.EqualFunc(a.Hosts, b.Hosts, isSameHost)
	}
	return a == b || slices.EqualFunc(a.Groups, b.Groups, isSameGroup)
}

// majorityTopology merges the topologies of the runs that agree with the reference run on the inventory and on the
// release to upgrade to. Each node gets the address that most of those runs found for that node.
func majorityTopology(runs []Node, reference Node) platform.Topology {
	matching := map[string]platform.Topology{}
	byMember := map[string]platform.Topology{}
	var fromMembers []platform.Topology
	for _, run := range runs {
		if describeRunInputMismatch(run, reference) != "" {
			continue
		}
		matching[run.Name()] = run.Scope.Topology

		// Only the platform's own nodes vote on node addresses.
		// Ansible's control node may reach them over another network.
		if run.hasInventory() && hasNode(run.Scope.Topology, run.Name()) {
			byMember[run.Name()] = run.Scope.Topology
			fromMembers = append(fromMembers, run.Scope.Topology)
		}
	}

	switch {
	case !reference.hasInventory():
		return platform.MergeTopologies(matching)
	case reference.Scope.Topology.HostList != nil && len(byMember) > 0:
		// The installed nodes of a list have found their roles themselves.
		return platform.MergeTopologies(byMember).WithMajorityAddresses(fromMembers)
	}
	return reference.Scope.Topology.WithMajorityAddresses(fromMembers)
}

func hasNode(topology platform.Topology, name string) bool {
	_, ok := topology.Node(name)
	return ok
}

// reasonToExcludeRun returns why a node's run must be left out of the merged results, or "" if the run can be used. One
// reason is that the node ran without the inventory that the others had. Such a node did not probe the other nodes, so
// its results would show each cluster with a single member.
func reasonToExcludeRun(topology platform.Topology, run Node) string {
	switch {
	case topology.InventoryOrList() == nil, run.Asked.RunsAnywhere(), run.Scope.Self().IsRemote:
		return ""
	case !hasNode(topology, run.Name()):
		return "is not in the inventory"
	case !run.hasInventory() && run.damage() != fileModified:
		return "was observed without the inventory that the other nodes used"
	}
	return ""
}

// addRun adds one node and its observations to the merged run.
// If the node's run has a fault other than a truncated file, all of its observations are replaced by probe errors.
func (m *MergedRun) addRun(run Node) {
	if run.Fault != "" {
		m.Notes = append(m.Notes, fmt.Sprintf("%s (node %s): %s", run.File, run.Name(), run.Fault))
		m.Partial = true
		if !run.Cut {
			run.Observations = nil
			run.Planned = run.Planned.withTargetsMarkedUnknown()
		}
	}

	m.nodes[run.Name()] = run
	m.Scope.Vantages = append(m.Scope.Vantages, run.Scope.Self())
	m.Observations = append(m.Observations, run.Observations...)
	if run.Fault != "" {
		m.addMissingObservations(run)
	}
}

// addMissingObservations adds a probe error for each planned target that has no observation in the run.
func (m *MergedRun) addMissingObservations(run Node) {
	condition := "cannot be used"
	if run.Cut {
		condition = "is incomplete"
	}
	explanation := "the data file of " + run.Name() + " " + condition + ": " + run.Fault

	present := map[observationKey]bool{}
	for _, observation := range run.Observations {
		key := newObservationKey(observation)
		present[key] = true
		for name, address := range observation.Alike.All() {
			key.target = PlannedTarget{Name: name, Node: name, Address: address}
			present[key] = true
		}
	}

	for _, probe := range slices.Sorted(maps.Keys(run.Planned)) {
		subject, kind, _ := strings.Cut(probe, ".")
		for _, target := range run.Planned[probe] {
			if present[observationKey{subject, kind, target}] {
				continue
			}

			m.Observations = append(m.Observations, checks.Observation{
				Subject: subject,
				Kind:    kind,
				Target:  checks.Target[json.RawMessage]{Name: target.Name, Node: target.Node, Address: target.Address},
				Vantage: run.Name(),
				At:      run.Run.Started,
				Unseen:  &checks.ProbeError{Code: checks.CodeObservationMissing, Words: explanation},
			})
		}
	}
}

// withTargetsMarkedUnknown returns the planned targets for a run whose observations were discarded. For each probe, the
// list of targets is replaced by a record that the targets could not be listed. A probe that had no targets gets no
// such record.
func (p PlannedTargets) withTargetsMarkedUnknown() PlannedTargets {
	reduced := PlannedTargets{}
	for probe, targets := range p {
		subject, kind, _ := strings.Cut(probe, ".")
		if kind == KindPlanFailure {
			reduced[probe] = append(reduced[probe], targets...)
			continue
		}

		reduced[probe] = nil
		if len(targets) > 0 {
			reduced.addPlanFailure(subject, kind)
		}
	}
	return reduced
}

// withAllProbesMarkedFailed returns the planned targets for a run that was made with another inventory or for another
// upgrade. Every probe gets a record that its targets could not be listed. That includes probes without targets,
// because they might have had some with the right inventory and upgrade.
func (p PlannedTargets) withAllProbesMarkedFailed() PlannedTargets {
	failed := PlannedTargets{}
	for probe := range p {
		if subject, kind, _ := strings.Cut(probe, "."); kind != KindPlanFailure {
			failed.addPlanFailure(subject, kind)
		}
	}
	return failed
}

// majorityRelease returns the Carbonio release that most probing nodes have. In a tie the newer release wins.
func majorityRelease(vantages []checks.Vantage) platform.Release {
	counts := map[platform.Release]int{}
	for _, vantage := range vantages {
		counts[vantage.Release]++
	}

	var majority platform.Release
	for release, count := range counts {
		if count > counts[majority] || count == counts[majority] && majority.Before(release) {
			majority = release
		}
	}
	return majority
}
