package connection

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/x/xslices"
)

// addToGroup makes the failures members of the group, except those that their own module has already grouped.
func addToGroup(group checks.Finding, failures []*checks.Finding) {
	for _, failure := range failures {
		if failure.Whole == (checks.FindingRef{}) {
			*failure = failure.InGroup(group)
		}
	}
}

// commonVantageOf returns the basis for a group of the failures. It is platform-wide if several nodes found them.
func commonVantageOf(failures []*checks.Finding) checks.Provenance {
	vantage := failures[0].Vantage
	if xslices.All(failures, func(failure *checks.Finding) bool { return failure.Vantage == vantage }) {
		return checks.Inferred(vantage)
	}
	return checks.Inferred("")
}

// listSymptoms returns the message of the first failure of each check.
func listSymptoms(failures []*checks.Finding) checks.TextLines {
	var symptoms checks.TextLines
	isListed := map[*checks.Check]bool{}
	for _, failure := range failures {
		if !isListed[failure.Check] {
			isListed[failure.Check] = true
			symptoms = append(symptoms, failure.Message)
		}
	}
	return symptoms
}

// subjectsOf returns the distinct subjects of the findings' checks.
func subjectsOf(findings []*checks.Finding) []string {
	return xslices.SortedUnique(xslices.Map(findings, func(finding *checks.Finding) string {
		return checkid.SubjectOf(finding.Check.ID)
	}))
}

// checkOr returns the check with the given ID if it was selected, and otherwise the fallback.
func (r Run) checkOr(checkID string, fallback *checks.Check) *checks.Check {
	for _, output := range r.Outputs {
		for _, check := range output.Module.Checks {
			if check.ID == checkID && r.IsSelected(check.ID) {
				return check
			}
		}
	}
	return fallback
}
