package diagnosis

import (
	"cmp"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
)

// This file joins what several modules have found about the members of a cluster, and about other programs that have crashed.
//
// Suppose that systemd has restarted Kafka seven times, most recently half a minute ago. If the broker is in its cluster,
// the cause has been corrected, and a restart would only do harm. If it is not, the error that ended its last run explains
// more than anything that the new run has logged so far.

// reviseMembers completes the findings on members, and replaces each whose [mark.Revision] has its condition met.
func (d *diagnosis) reviseMembers() {
	d.quoteCrashes() // A finding that holds the lines may be replaced.

	type sighting struct{ name, vantage string }
	works, hasStopped := map[sighting]bool{}, map[sighting]bool{}
	for finding := range judged.Findings(d.Outputs) {
		if unit := programs.UnitOfMemberCheck(finding.Check.ID); unit != "" && finding.Target == finding.Vantage {
			works[sighting{unit, finding.Vantage}] = finding.Status == checks.Pass || finding.Status == checks.Warn
		}
		if unit := finding.Marks.UsedUnit(); unit != "" && !programs.IsClusterMember(unit) {
			works[sighting{unit, finding.Vantage}] = true
		}
		if finding.Stopped {
			hasStopped[sighting{finding.Check.ID, finding.Vantage}] = true
		}
	}

	for finding := range judged.Findings(d.Outputs) {
		revision := finding.Marks.Revision()
		if revision == nil || !works[sighting{revision.IfWorking, finding.Vantage}] && !hasStopped[sighting{revision.IfStopped, finding.Vantage}] {
			continue
		}

		if replacement, ok := revision.Finding.(checks.Finding); ok {
			*finding = replacement
		}
	}
}

// quoteCrashes gives the errors of a program that has just crashed to its failures, unless they know their reason.
func (d *diagnosis) quoteCrashes() {
	linesByUnit := map[unitKey][]string{}
	for finding := range judged.Findings(d.Outputs) {
		for unit, lines := range finding.Marks.CrashLines() {
			linesByUnit[unitKey{unit: unit, node: finding.Vantage}] = lines
		}
	}

	for finding := range judged.Findings(d.Outputs) {
		isDown := finding.Status == checks.Fail || finding.Marks.Has(mark.InTransition)
		if !isDown || finding.ExplainsUnits {
			continue
		}

		key := unitKey{unit: programs.UnitOfMemberCheck(finding.Check.ID), node: cmp.Or(finding.Node, checks.ParseTargetName(finding.Target).Node)}
		if len(finding.Units) == 1 {
			key.unit = finding.Units[0]
		}
		if lines := linesByUnit[key]; len(lines) > 0 {
			*finding = finding.WithEvidence("crash", "the previous run has failed, and systemd has restarted the service")
			finding.ErrorLines = lines
		}
	}
}
