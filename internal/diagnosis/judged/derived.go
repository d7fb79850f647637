package judged

// This file finds the checks from whose findings other checks are concluded. Selecting a check also selects them.

import "carbonio-check/checks"

// IsDerived reports whether the check has no probes, and so is concluded from the findings of other checks.
func IsDerived(check *checks.Check) bool { return len(check.Probes) == 0 }

// InputsOf returns the IDs of the checks whose findings the selected checks are derived from. A check lists those source
// checks in Check.From. A derived check with an empty list gets default sources from all earlier modules: the checks
// that describe a cluster, and the checks that are derived too.
func InputsOf(modules []*checks.Module, isSelected func(checkID string) bool) []string {
	var inputs, earlierInputs []string
	for _, module := range modules {
		for _, check := range module.Checks {
			if !isSelected(check.ID) {
				continue
			}
			inputs = append(inputs, check.From...)
			if IsDerived(check) && len(check.From) == 0 {
				inputs = append(inputs, earlierInputs...)
			}
		}

		for _, check := range module.Checks {
			if check.Clusters || IsDerived(check) {
				earlierInputs = append(earlierInputs, check.ID)
			}
		}
	}
	return inputs
}

// ConsultedBy returns the IDs that the selected checks list in Check.Consults.
func ConsultedBy(modules []*checks.Module, isSelected func(checkID string) bool) []string {
	var consulted []string
	for _, module := range modules {
		for _, check := range module.Checks {
			if isSelected(check.ID) {
				consulted = append(consulted, check.Consults...)
			}
		}
	}
	return consulted
}
