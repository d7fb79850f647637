package diagnosis

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
)

func TestTheFixOfACauseEndsWithWhatItsConsequencesNeed(t *testing.T) {
	disk := failure("a.disk").WithRemedy(checks.Fixf("Free some space."))
	down := func(checkID string, program *programs.Program, traits ...mark.Trait) checks.Finding {
		finding := failure(checkID, disk).WithRemedy(checks.Fixf("Start it.").Run("start-%s", program.Unit))
		finding.Units = []string{program.Unit}
		for _, trait := range traits {
			finding.Marks.Add(trait)
		}
		return finding
	}

	for version, starts := range map[string]string{
		"24.04": "systemctl start carbonio-appserver-db &&\nsystemctl start carbonio-appserver",
		"22.04": "su - zextras -c 'zmcontrol start'",
	} {
		d := newDiagnosis(disk,
			down("b.mailbox", programs.Mailbox, mark.NeedsStart),
			down("c.mariadb", programs.MariaDB, mark.NeedsStart),
			down("d.postgres", programs.PostgreSQL, mark.NeedsOwnFix),
			down("e.patroni", programs.Patroni))
		d.Scope.Vantages[0].OS = checks.OS{ID: "ubuntu", Version: version}
		d.run(passes)

		require.Len(t, d.result.Incidents.Open, 1)
		remedy := d.result.Findings[d.result.Incidents.Open[0].Head.Finding].Remedy
		require.Len(t, remedy, 3)
		assert.Equal(t, "start-postgresql", remedy[1].Run)
		assert.Equal(t, starts, remedy[2].Run)
	}
}

func TestTheGuardsSeeTheStepsForConsequences(t *testing.T) {
	disk := failure("a.disk").WithRemedy(checks.Fixf("Free some space."))
	member := failure("a.member", disk).WithRemedy(checks.Fixf("Restart it.").RunOn(node, "systemctl restart patroni"))
	member.Remedy[0].Restarts = "postgres"
	member.Marks.Add(mark.NeedsOwnFix)

	remedy := diagnose(disk, member).Findings[0].Remedy
	require.Len(t, remedy, 2)
	assert.Regexp(t, `^# .*systemctl restart patroni$`, remedy[1].Run, "the cluster has no confirmed spare")
}

func TestOneCertificateIsOneEntryWhateverItsFixes(t *testing.T) {
	expired := func(file, fingerprint string) checks.Finding {
		finding := failure("a.expiry").WithRemedy(checks.Fixf("Deploy %s.", file))
		finding.Target, finding.Message = file, checks.Textf("%s has expired", file)
		finding.Marks.SetCertificate(fingerprint)
		return finding
	}

	assert.Len(t, diagnose(expired("/nginx.crt", "a"), expired("/domain.crt", "a")).Incidents.Open, 1)
	assert.Len(t, diagnose(expired("/nginx.crt", "a"), expired("/domain.crt", "b")).Incidents.Open, 2)
}
