package diagnosis

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
)

const startingUnit = "carbonio-files"

func unitWith(traits ...mark.Trait) checks.Finding {
	unit := newFinding(checks.Unknown, checks.ServicesUnitsID)
	unit.Target, unit.Units = checks.ServiceTarget(startingUnit, node), []string{startingUnit}
	for _, trait := range traits {
		unit.Marks.Add(trait)
	}
	return unit
}

func statusesOf(result Result) map[string]checks.Status {
	statuses := map[string]checks.Status{}
	for _, finding := range result.Findings {
		statuses[finding.Check.ID] = finding.Status
	}
	return statuses
}

func TestStartingUnitExplainsFailuresAndBreaksNothing(t *testing.T) {
	unit := unitWith(mark.InTransition)
	consul := failure("a.consul", unit)
	client := failure("a.client", consul).Shows(userservice.Webmail.Broken("down"))
	client.IsSymptom = true

	result := diagnose(unit, consul, client)
	require.Len(t, result.Incidents.Open, 1)
	assert.Equal(t, checks.Unknown, result.Incidents.Open[0].Status)
	assert.False(t, result.Incidents.Open[0].Outage)
	for _, service := range result.Services {
		assert.Equal(t, userservice.NotSeen, service.State)
	}

	assert.Equal(t, checks.Fail, statusesOf(diagnose(unitWith(), consul))["a.consul"], "any other unknown explains no failure")
}

func TestStartingUnitExplainsAFailureThatOnlyNamesIt(t *testing.T) {
	unit := unitWith(mark.InTransition)
	scanner := failure("a.scanner")
	scanner.Units = unit.Units
	assert.Equal(t, checks.Skip, statusesOf(diagnose(unit, scanner))["a.scanner"])

	scanner.ExplainsUnits = true
	assert.Equal(t, checks.Fail, statusesOf(diagnose(unit, scanner))["a.scanner"])
}

func TestCompletedStartIsReportedOnlyIfNothingElseExplainsConsul(t *testing.T) {
	unit := unitWith(mark.InTransition, mark.JustStarted)
	consul := fault.Unhealthy.Of(startingUnit, node).Mark(failure("a.consul", unit))
	port := failure("a.port", unit)
	port.Units = unit.Units
	database := failure("a.database")

	for _, test := range []struct {
		others     []checks.Finding
		isReported bool
	}{
		{nil, false},
		{[]checks.Finding{consul}, true},
		{[]checks.Finding{failure("a.client", unit)}, false},
		{[]checks.Finding{consul, port}, false},
		{[]checks.Finding{consul.CausedBy(fault.RefOf(&database)), database}, false},
	} {
		_, isReported := statusesOf(diagnose(append(test.others, unit)...))[checks.ServicesUnitsID]
		assert.Equal(t, test.isReported, isReported, xslices.Map(test.others, func(f checks.Finding) string { return f.Check.ID }))
	}
}
