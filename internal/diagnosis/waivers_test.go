package diagnosis

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/model/userservice"
)

func TestWhatAWaiverCovers(t *testing.T) {
	unit := failure("a.unit")
	consequence := failure("a.page", unit)
	symptom := consequence
	symptom.IsSymptom = true
	warning := consequence
	warning.Status = checks.Warn

	// coveredWith returns the targets with which a waiver for the check covers the first finding.
	coveredWith := func(waivedCheck string, findings ...checks.Finding) []string {
		var targets []string
		for _, target := range []string{"", "*", "?*", "svc*", node} {
			d := newDiagnosis(findings...)
			d.waivers = []checks.Waiver{newWaiver(t, waivedCheck)}
			d.waivers[0].Target = target
			d.run(passes)

			for _, finding := range d.result.Findings {
				if finding.Check == findings[0].Check && finding.Waived != nil {
					targets = append(targets, target)
				}
			}
		}
		return targets
	}

	named := []string{"svc*", node}
	all := append([]string{"", "*", "?*"}, named...)
	broken, degraded := userservice.Webmail.Broken("down"), userservice.Webmail.Degraded("slow")

	for name, test := range map[string]struct {
		finding         checks.Finding
		byName, byCause []string
	}{
		"a consequence":                   {consequence, all, nil},
		"a symptom":                       {symptom, all, all},
		"a consequence that harms users":  {consequence.Shows(broken), named, nil},
		"a symptom that breaks a service": {symptom.Shows(broken), named, named},
		"a warning that affects users":    {warning.Shows(degraded), named, nil},
		"the outage of a cluster":         {consequence.AsOutage(), nil, nil},
		"an outage that can be planned":   {consequence.AsWaivableOutage(), named, nil},
	} {
		assert.Equal(t, test.byName, coveredWith("a.page", test.finding), name)
		assert.Equal(t, test.byCause, coveredWith("a.unit", test.finding, unit), name)
	}

	assert.Equal(t, all, coveredWith("a.unit", unit, consequence))
	assert.Equal(t, named, coveredWith("a.unit", unit, consequence.Shows(broken)), "the cause of an outage")
}

func TestAWaiverForAWarningCoversNoHarmToUsers(t *testing.T) {
	d := newDiagnosis(newFinding(checks.Warn, "a.page").Shows(userservice.Webmail.Degraded("slow")))
	d.waivers = []checks.Waiver{newWaiver(t, "a.page")}
	d.waivers[0].Target, d.waivers[0].Accept = node, checks.Warn
	d.run(passes)

	assert.Equal(t, checks.Fail, d.result.Findings[0].Status)
	assert.Equal(t, "a.page (its waiver accepts no status worse than warn)", d.result.Findings[0].Message.String())
}

func TestOnlyAUnitThatIsDownMakesSymptomsOfItsConsequences(t *testing.T) {
	for checkID, want := range map[string]bool{checks.ServicesUnitsID: true, checks.NetworkPingID: false} {
		cause := failure(checkID)
		port := failure("a.port", cause)
		d := newDiagnosis(failure("a.health", port), port, cause)
		d.waivers = []checks.Waiver{newWaiver(t, checkID)}
		d.run(passes)

		assert.Equal(t, want, len(d.result.Incidents.Open) == 0, checkID)
	}
}
