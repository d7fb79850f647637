package runner

import (
	"cmp"

	"carbonio-check/checks"
)

// Coverage counts how many of the selected checks could be judged. Each check counts once for each probing node.
type Coverage struct {
	Asked   int            `json:"asked"`             // the number of selected checks times the number of probing nodes
	Looked  int            `json:"looked_at"`         // the checks with at least one pass, warning or failure
	Skipped map[string]int `json:"skipped,omitempty"` // the checks that were skipped entirely, by reason
	Unseen  int            `json:"unseen"`            // the checks with only unknown findings, or blocked by a failure
}

func countCoverage(suite checks.Suite, run MergedRun, findings []checks.Finding) Coverage {
	type checkOnVantage struct {
		check   *checks.Check
		vantage string
	}

	outcomes := map[checkOnVantage]findingsSummary{}
	for i := range findings {
		finding := &findings[i]
		key := checkOnVantage{finding.Check, finding.Vantage}
		outcomes[key] = outcomes[key].withFinding(finding)
	}

	coverage := Coverage{Skipped: map[string]int{}}
	for _, check := range suite.Checks() {
		if !run.Asked.Has(check.ID) {
			continue
		}

		platformWide := outcomes[checkOnVantage{check, ""}]
		for _, vantage := range run.Scope.Vantages {
			onNode := outcomes[checkOnVantage{check, vantage.Node}]

			coverage.Asked++
			switch {
			case onNode.judged || platformWide.judged:
				coverage.Looked++
			case onNode.unknown || platformWide.unknown:
				coverage.Unseen++
			default:
				coverage.Skipped[cmp.Or(onNode.skipReason, platformWide.skipReason)]++
			}
		}
	}
	return coverage
}

// A findingsSummary summarises the findings of one check.
type findingsSummary struct {
	judged     bool   // at least one finding is a pass, a warning or a failure
	unknown    bool   // at least one finding is unknown, or skipped because another check failed
	skipReason string // the message of the first finding that says the check does not apply
}

// withFinding returns the summary of a check's findings with one more finding taken into account.
func (o findingsSummary) withFinding(finding *checks.Finding) findingsSummary {
	isBlocked := finding.Status == checks.Skip && finding.Cause != nil
	switch {
	case finding.Status == checks.Unknown, isBlocked:
		o.unknown = true
	case finding.Status == checks.Skip:
		o.skipReason = cmp.Or(o.skipReason, finding.Message.String())
	default:
		o.judged = true
	}
	return o
}
