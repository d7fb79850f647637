package diagnosis

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
)

func TestOnlyAWorkingMemberOutranksItsPast(t *testing.T) {
	for _, checkID := range []string{
		checks.DirectoryReachableID, checks.KafkaBrokersID, checks.MeshAgentID, checks.PostgresAgreementID, checks.ZooKeeperModeID,
	} {
		unit := programs.UnitOfMemberCheck(checkID)
		past := failure("a.restarts")
		past.Marks.SetRevision(mark.Revision{IfWorking: unit, Finding: newFinding(checks.Warn, "a.restarts")})
		statusBeside := func(member checks.Finding) checks.Status {
			d := newDiagnosis(past, member)
			d.reviseMembers()
			return d.Outputs[0].Findings[0].Status
		}

		otherMember := newFinding(checks.Pass, checkID)
		otherMember.Target = "svc2"

		assert.Equal(t, checks.Warn, statusBeside(newFinding(checks.Pass, checkID)), unit)
		assert.Equal(t, checks.Fail, statusBeside(newFinding(checks.Unknown, checkID)), unit)
		assert.Equal(t, checks.Fail, statusBeside(failure(checkID)), unit)
		assert.Equal(t, checks.Fail, statusBeside(otherMember), unit)
	}
}

func TestADoubtBecomesAnOutageOnlyIfItsNodeFindsTheOtherClusterStopped(t *testing.T) {
	doubt := newFinding(checks.Unknown, "a.leader")
	doubt.Marks.SetRevision(mark.Revision{IfStopped: "b.leader", Finding: failure("a.leader")})
	statusBeside := func(other checks.Finding) checks.Status {
		d := newDiagnosis(doubt, other)
		d.reviseMembers()
		return d.Outputs[0].Findings[0].Status
	}

	elsewhere := failure("b.leader").AsOutage()
	elsewhere.Vantage = "svc2"

	assert.Equal(t, checks.Fail, statusBeside(failure("b.leader").AsOutage()))
	assert.Equal(t, checks.Unknown, statusBeside(failure("b.leader")))
	assert.Equal(t, checks.Unknown, statusBeside(elsewhere))
}

func TestTheFailuresOfAnyProgramQuoteItsCrash(t *testing.T) {
	units := newFinding(checks.Pass, checks.ServicesUnitsID)
	units.Marks.SetCrashLines(map[string][]string{"a": {"FATAL: reason"}})

	port := failure("a.port")
	port.Units = []string{"a"}
	elsewhere := port
	elsewhere.Target = "svc2"

	d := newDiagnosis(units, port, elsewhere)
	d.quoteCrashes()
	assert.Equal(t, []string{"FATAL: reason"}, d.Outputs[0].Findings[1].ErrorLines)
	assert.Empty(t, d.Outputs[0].Findings[2].ErrorLines)
}
