package preinstall

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/x/xslices"
)

// A Method is a way of installing Carbonio.
type Method string

// The methods. Their values are part of the JSON format.
const (
	Ansible Method = "ansible"
	Manual  Method = "manual"
)

// Describe returns the method as the subject of a sentence.
func (m Method) Describe() string {
	if m == Ansible {
		return "an installation with Ansible"
	}
	return "a manual installation"
}

var stoppingTraits = map[Method]mark.Trait{Ansible: mark.StopsAnsibleInstallation, Manual: mark.StopsManualInstallation}

// A FailingMethod is a way of installing that will fail, with the IDs of the checks that warn of it.
type FailingMethod struct {
	Method Method   `json:"method"`
	Checks []string `json:"checks"`
}

// ListFailingMethods returns the ways of installing that open warnings rule out. Failures are left out, because the
// verdict already stands for them.
func ListFailingMethods(scope checks.Scope, findings []checks.Finding) []FailingMethod {
	var failing []FailingMethod
	for _, method := range []Method{Ansible, Manual} {
		var checkIDs []string
		for i := range findings {
			finding := &findings[i]
			isOpenWarning := finding.Status == checks.Warn && finding.Waived == nil
			if isOpenWarning && finding.Marks.Has(stoppingTraits[method]) && scope.Vantage(finding.Vantage).Phase == checks.Preinstall {
				checkIDs = append(checkIDs, finding.Check.ID)
			}
		}

		if len(checkIDs) > 0 {
			failing = append(failing, FailingMethod{Method: method, Checks: xslices.SortedUnique(checkIDs)})
		}
	}
	return failing
}
