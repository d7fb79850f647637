package diagnosis

import (
	"cmp"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
)

// This file joins what the journal shows about a program's past with what other modules have found just now.
//
// Suppose that systemd has restarted Kafka seven times, most recently half a minute ago. If the broker is in its cluster,
// the cause has been corrected, and a restart would only do harm. If it is not, the error that ended its last run explains
// more than anything that the new run has logged so far.

// unitsByMemberCheck maps each check that queries a cluster's member, which is its target, to that member's unit.
var unitsByMemberCheck = map[string]string{
	checks.DirectoryReachableID: programs.LDAP.Unit,
	checks.KafkaBrokersID:       programs.Kafka.Unit,
	checks.MeshAgentID:          programs.Consul.Unit,
	checks.PostgresAgreementID:  programs.Patroni.Unit,
	checks.ZooKeeperModeID:      programs.ZooKeeper.Unit,
}

// acceptRecoveries replaces each problem that has a [mark.Recovery], if its node has found the member working.
func (d *diagnosis) acceptRecoveries() {
	works := map[checks.FindingRef]bool{}
	for finding := range judged.Findings(d.Outputs) {
		if unit := unitsByMemberCheck[finding.Check.ID]; unit != "" && finding.Target == finding.Vantage {
			works[checks.UnitRef(unit, finding.Target)] = finding.Status == checks.Pass || finding.Status == checks.Warn
		}
	}

	for finding := range judged.Findings(d.Outputs) {
		recovery := finding.Marks.Recovery()
		if recovery == nil || !works[checks.UnitRef(recovery.Unit, finding.Vantage)] {
			continue
		}

		if replacement, ok := recovery.Finding.(checks.Finding); ok {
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

		key := unitKey{unit: unitsByMemberCheck[finding.Check.ID], node: cmp.Or(finding.Node, checks.ParseTargetName(finding.Target).Node)}
		if len(finding.Units) == 1 {
			key.unit = finding.Units[0]
		}
		if lines := linesByUnit[key]; len(lines) > 0 {
			*finding = finding.WithEvidence("crash", "the previous run has failed, and systemd has restarted the service")
			finding.ErrorLines = lines
		}
	}
}
