package diagnosis

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
)

func newWarningCause(checkID string) checks.Finding {
	warning := newFinding(checks.Warn, checkID)
	warning.Marks.Add(mark.HeadsItsEffects)
	return warning
}

func TestAWarningHeadsItsEffectsAndChangesNoStatus(t *testing.T) {
	password := newWarningCause("a.password")
	link := failure("a.link", password)
	result := diagnose(failure("a.lag", link), link, password)

	require.Len(t, result.Incidents.Open, 1)
	assert.Equal(t, "a.password", result.Incidents.Open[0].Head.Check)
	assert.Equal(t, checks.Fail, result.Incidents.Open[0].Status)
	assert.Equal(t, map[string]checks.Status{"a.password": checks.Warn, "a.link": checks.Fail, "a.lag": checks.Skip}, statusesOf(result))
}

func TestAFailureIsABetterCauseThanAWarning(t *testing.T) {
	password, server := newWarningCause("a.password"), failure("a.server")
	open := diagnose(failure("a.link", password, server).AsOutage(), password, server).Incidents.Open

	require.Len(t, open, 2)
	assert.Equal(t, "a.server", open[0].Head.Check)
	assert.Empty(t, open[1].Members)
}

func TestAnOrdinaryWarningHeadsNothing(t *testing.T) {
	warning := newFinding(checks.Warn, "a.warning")
	assert.Len(t, diagnose(failure("a.link", warning), warning).Incidents.Open, 2)
}

func TestOnlyALargeSlotExplainsAFullDisk(t *testing.T) {
	for slotBytes, entries := range map[uint64]int{99: 2, 100: 1} {
		slot := newWarningCause("a.slot")
		slot.Marks.SetOccupiedBytes(slotBytes)
		disk := failure("a.disk", slot)
		disk.Marks.SetDiskBytes(1000)

		assert.Len(t, diagnose(disk, slot).Incidents.Open, entries, slotBytes)
	}
}

func TestEffectsThatAreAlikeStayOutOfTheWarningsHeadline(t *testing.T) {
	setup := newWarningCause("a.setup")
	first := failure("a.unit", setup)
	first.ErrorLines = []string{"403"}
	second := first
	second.Target = "other"

	open := diagnose(first, second, setup).Incidents.Open
	require.Len(t, open, 1)
	require.Len(t, open[0].Members, 2)
	for _, member := range open[0].Members {
		assert.Equal(t, incident.Related, member.Relation)
	}
}

func TestAWarningPassesOnItsCauseButNotItsWaiver(t *testing.T) {
	disk := failure("a.disk")
	replica := newFinding(checks.Warn, "a.replica").CausedBy(fault.RefOf(&disk))
	replica.MayBeConsequence = true
	replica.Marks.Add(mark.OutOfService)
	symptom := failure("a.page", replica)
	symptom.IsSymptom = true

	for _, waivers := range [][]checks.Waiver{nil, {newWaiver(t, "a.replica")}} {
		d := newDiagnosis(failure("a.leader", replica).AsOutage(), replica, disk)
		d.waivers = waivers
		d.run(passes)

		require.Len(t, d.result.Incidents.Open, 1)
		entry := d.result.Incidents.Open[0]
		assert.Equal(t, "a.disk", entry.Head.Check)
		assert.True(t, entry.Outage && entry.Status == checks.Fail)

		d = newDiagnosis(symptom, replica)
		d.waivers = waivers
		d.run(passes)
		assert.Nil(t, d.result.Findings[0].Waived)
	}
}
