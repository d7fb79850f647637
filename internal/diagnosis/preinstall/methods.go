package preinstall

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/english"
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

// listMethods returns the ways in which the platform can be installed. The manual describes HA only with Ansible.
func listMethods(scope checks.Scope) []Method {
	if scope.Scenario() == checks.HA {
		return []Method{Ansible}
	}
	return []Method{Ansible, Manual}
}

// isStoppedBy reports whether the finding is an open warning or guess that rules out the method.
func (m Method) isStoppedBy(scope checks.Scope, finding *checks.Finding) bool {
	isLenient := finding.Status == checks.Warn || finding.Status == checks.Unknown && finding.Marks.Guess() != nil
	return isLenient && finding.Waived == nil && finding.Marks.Has(stoppingTraits[m]) && scope.Vantage(finding.Vantage).Phase == checks.Preinstall
}

// ListFailingMethods returns the ways of installing that open warnings rule out. Failures are left out, because the
// verdict already stands for them.
func ListFailingMethods(scope checks.Scope, findings []checks.Finding) []FailingMethod {
	return listFailingMethods(scope, slices.Collect(xslices.Pointers(findings)))
}

func listFailingMethods(scope checks.Scope, findings []*checks.Finding) []FailingMethod {
	var failing []FailingMethod
	for _, method := range listMethods(scope) {
		var checkIDs []string
		for _, finding := range findings {
			if method.isStoppedBy(scope, finding) {
				checkIDs = append(checkIDs, finding.Check.ID)
			}
		}

		if len(checkIDs) > 0 {
			failing = append(failing, FailingMethod{Method: method, Checks: xslices.SortedUnique(checkIDs)})
		}
	}
	return failing
}

// RequireOneMethod turns warnings into failures if they leave no way of installing, so that READY means that one works.
//
// Where there is a choice, it takes those that stop a manual installation. They have the mildest cure, because Carbonio's
// playbook would make the same change. A waived warning is no obstacle, because its waiver says that it is dealt with.
func RequireOneMethod(scope checks.Scope, g *graph.Graph) {
	findings := xslices.Map(g.Vertices, func(v *graph.Vertex) *checks.Finding { return v.Finding })
	failing := listFailingMethods(scope, findings)
	if len(failing) < len(listMethods(scope)) {
		return
	}

	required, reason := Ansible, "HA can be installed only with Ansible"
	if len(failing) > 1 {
		required, reason = Manual, Ansible.Describe()+" will fail too; see "+english.List(failing[0].Checks)
	}

	// If only some roles lack a way, the outcome is a guess too.
	isForRoles := func(finding *checks.Finding) bool {
		return finding.Marks.Guess() != nil && len(finding.Marks.Guess().Roles) > 0
	}
	ofEveryRole := slices.DeleteFunc(slices.Clone(findings), isForRoles)
	if len(listFailingMethods(scope, ofEveryRole)) < len(failing) {
		for _, finding := range xslices.Filter(findings, isForRoles) {
			if Ansible.isStoppedBy(scope, finding) || Manual.isStoppedBy(scope, finding) {
				finding.Status = checks.Unknown
			}
		}
		return
	}

	for _, finding := range ofEveryRole {
		if required.isStoppedBy(scope, finding) {
			finding.Status = checks.Fail
			finding.Message = checks.Textf("%s (%s)", finding.Message, reason)
		}
	}
}
