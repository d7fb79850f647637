package checks

import (
	"slices"
)

// MaxListedFindings is the number of findings of one check above which a [Tally] merges them.
// It is high enough to list every finding of a platform with twenty nodes.
const MaxListedFindings = 5_000

// A Tally collects a judge's findings, and merges them if there are too many to keep in memory.
//
// A thousand nodes that ping each other produce a million findings. For each check, the tally keeps up to
// [MaxListedFindings] passes individually, and the same number of findings with other statuses. If either kind exceeds
// that limit, the tally merges all findings of that kind:
//
//   - Passes become one finding for each probing node, such as "999 targets pass", with the largest value of
//     each metric.
//   - Other findings are merged if they differ only in the probing node. If 999 nodes report that svc2 does not
//     respond, one platform-wide finding is left, with the evidence "from: mbox1 and 998 other nodes".
//
// Group findings (see [Finding.AsGroup]) are never merged, and [Scope.EveryPass] turns merging off.
type Tally struct {
	listAll bool
	// listed holds pointers, because findings are too large to copy whenever the list grows.
	listed []*Finding
	// listedCount counts the passes of each check, and separately its other findings.
	// Once a count exceeds MaxListedFindings, those findings are merged.
	listedCount map[findingCountKey]int
	// passTotals holds the merged passes of a check, by probing node.
	passTotals map[*Check]map[string]*Finding
	// merged holds the merged findings that are not passes, in the order of their first occurrence. mergedByKey indexes
	// them.
	merged      []*mergedFinding
	mergedByKey map[findingMergeKey]*mergedFinding
}

// A findingCountKey identifies a set of findings that count together towards MaxListedFindings: either the passes of
// one check, or all its other findings.
type findingCountKey struct {
	check  *Check
	isPass bool
}

// A findingMergeKey is equal for findings that differ only in the node that made them.
type findingMergeKey struct {
	check                   *Check
	status                  Status
	target, message, remedy string
	group                   FindingRef
}

// A mergedFinding stands for the same finding made by several nodes.
type mergedFinding struct {
	Finding
	lastVantage  string
	vantageCount int
}

// NewTally returns an empty Tally.
func (s Scope) NewTally() *Tally {
	return &Tally{
		listAll:     s.EveryPass,
		listedCount: map[findingCountKey]int{},
		passTotals:  map[*Check]map[string]*Finding{},
		mergedByKey: map[findingMergeKey]*mergedFinding{},
	}
}

// Add adds findings to the tally.
func (t *Tally) Add(findings ...Finding) {
	for i := range findings {
		finding := &findings[i]
		alreadyMerged := finding.Nodes > 0
		if t.listAll || finding.Sums || alreadyMerged {
			t.list(finding)
			continue
		}

		class := findingCountKeyOf(finding)
		switch count := t.listedCount[class]; {
		case count < MaxListedFindings:
			t.listedCount[class]++
			t.list(finding)
		case count == MaxListedFindings:
			t.listedCount[class]++
			t.mergeEarlierFindings(class)
			t.mergeFinding(finding)
		default:
			t.mergeFinding(finding)
		}
	}
}

// list keeps a copy of the finding individually.
func (t *Tally) list(finding *Finding) {
	t.listed = append(t.listed, new(*finding))
}

// CountPasses adds a number of passes to the check's total, without the cost of building a finding for each pass. It
// adds nothing and returns false if the tally has not yet started to merge the check's passes, or if the probe data is
// incomplete.
func (t *Tally) CountPasses(check *Check, provenance Provenance, passes int, measurements ...Measurement) bool {
	if t.passTotals[check] == nil || !provenance.complete {
		return false
	}

	t.mergePass(&Finding{
		Check:        check,
		Vantage:      provenance.vantage,
		Passes:       passes,
		At:           provenance.at,
		Took:         provenance.took,
		Measurements: measurements,
	})
	return true
}

// Findings returns the findings that were kept individually, followed by the merged ones.
func (t *Tally) Findings() []Finding {
	count := len(t.listed) + len(t.merged)
	for _, byVantage := range t.passTotals {
		count += len(byVantage)
	}
	if count == 0 {
		return nil
	}

	findings := make([]Finding, 0, count)
	for _, finding := range t.listed {
		findings = append(findings, *finding)
	}

	for _, byVantage := range t.passTotals {
		for _, total := range byVantage {
			total.Message = Textf("%d targets pass", total.Passes)
			findings = append(findings, *total)
		}
	}

	for _, merged := range t.merged {
		findings = append(findings, merged.toFinding())
	}
	return findings
}

func findingCountKeyOf(finding *Finding) findingCountKey {
	return findingCountKey{check: finding.Check, isPass: finding.Status == Pass}
}

// mergeEarlierFindings merges findings that the tally has so far kept individually. The parameter class selects either
// the passes of one check, or all other findings of that check. The function is called when the number of those
// findings first exceeds MaxListedFindings.
func (t *Tally) mergeEarlierFindings(class findingCountKey) {
	if class.isPass {
		t.passTotals[class.check] = map[string]*Finding{}
	}

	t.listed = slices.DeleteFunc(t.listed, func(finding *Finding) bool {
		if finding.Sums || findingCountKeyOf(finding) != class {
			return false
		}
		t.mergeFinding(finding)
		return true
	})
}

func (t *Tally) mergeFinding(finding *Finding) {
	if finding.Status == Pass {
		t.mergePass(finding)
		return
	}

	key := findingMergeKey{
		check:   finding.Check,
		status:  finding.Status,
		target:  finding.Target,
		message: finding.Message.String(),
		remedy:  finding.Remedy.String(),
		group:   finding.Whole,
	}
	merged := t.mergedByKey[key]
	if merged == nil {
		merged = &mergedFinding{Finding: *finding}
		t.mergedByKey[key] = merged
		t.merged = append(t.merged, merged)
	}

	// Each node's finding lists its possible causes in Needs. Keep the shortest of those lists, because a cause that
	// only one node named cannot explain a finding that all the nodes made.
	if len(finding.Needs) < len(merged.Needs) {
		merged.Needs = finding.Needs
	}

	if merged.vantageCount == 0 || merged.lastVantage != finding.Vantage {
		merged.lastVantage = finding.Vantage
		merged.vantageCount++
	}
}

// mergePass adds a pass to the one finding that sums up the passes of the same check on the same probing node.
func (t *Tally) mergePass(pass *Finding) {
	byVantage := t.passTotals[pass.Check]
	total := byVantage[pass.Vantage]
	if total == nil {
		total = &Finding{Check: pass.Check, Vantage: pass.Vantage, Status: Pass}
		byVantage[pass.Vantage] = total
	}

	total.Passes += max(1, pass.Passes)
	total.Took = max(total.Took, pass.Took)
	if pass.At.After(total.At) {
		total.At = pass.At
	}

	for _, measurement := range pass.Measurements {
		i := slices.IndexFunc(total.Measurements, func(m Measurement) bool { return m.Metric == measurement.Metric })
		if i < 0 {
			total.Measurements = append(total.Measurements, measurement)
		} else if measurement.Value > total.Measurements[i].Value {
			total.Measurements[i].Value = measurement.Value
		}
	}
}

// toFinding returns the merged finding.
// If several nodes made it, the result is a platform-wide finding that names the first node.
func (m *mergedFinding) toFinding() Finding {
	if m.vantageCount <= 1 {
		return m.Finding
	}

	noun := "nodes"
	if m.vantageCount == 2 {
		noun = "node"
	}

	finding := m.WithEvidence("from", "%s and %d other %s", m.Vantage, m.vantageCount-1, noun)
	finding.Vantage = ""
	finding.Nodes = m.vantageCount
	return finding
}
