package diagnosis

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

func headsOf(findings ...checks.Finding) []string {
	return xslices.Map(diagnose(findings...).Incidents.Open, func(i incident.Incident) string { return i.Head.Check })
}

// Each fault ranks before all later ones, whatever the order of the catalogue, and however many results those block.
func TestRank(t *testing.T) {
	webmail, incoming, clients := userservice.Webmail, userservice.IncomingMail, userservice.MailClients
	stopped := func(checkID, unit string) checks.Finding {
		return failure(checkID).WithAliases(checks.UnitRef(unit, node))
	}
	system := failure("a.system")
	system.Check.FixFirst = true

	faults := []checks.Finding{
		failure("a.breaks-two").Shows(webmail.Broken(""), incoming.Broken("")),
		failure("a.breaks-one").Shows(webmail.Broken(""), incoming.Degraded(""), clients.Degraded("")),
		stopped("a.one-mailstore", "carbonio-appserver"),
		failure("a.refuses-mail").Shows(incoming.Broken("").Through(platform.ComponentMTA, node)),
		failure("a.quorum").AsOutage(),
		stopped("a.one-proxy", "carbonio-nginx"),
		failure("db.paused"),
		failure("a.threat").Shows(webmail.MayBeAffectedBy("")),
		system,
		failure(checks.NetworkGatewayID),
		failure(checks.DNSResolversID),
		failure("a.other"),
		failure("control.ansible"),
		newFinding(checks.Unknown, "a.unknown"),
		newFinding(checks.Warn, "a.warning"),
	}

	for i, first := range faults {
		for _, second := range faults[i+1:] {
			findings := []checks.Finding{second, first}
			if second.Status == checks.Fail {
				findings = append(findings, failure("z.blocked", second), failure("z.blocked-too", second))
			}
			assert.Equal(t, []string{first.Check.ID, second.Check.ID}, headsOf(findings...))
		}
	}
}

func TestEveryCauseOfALossSharesItsRank(t *testing.T) {
	other, first, second := failure("a.other"), failure("a.first"), failure("a.second")
	tolerance := failure("a.tolerance", first, second)
	tolerance.Check.Clusters = true

	for _, loss := range []checks.Finding{tolerance, failure("a.quorum", first, second).AsOutage()} {
		assert.Equal(t, []string{"a.first", "a.second", "a.other"}, headsOf(other, first, second, loss), loss.Check.ID)
	}
	assert.Equal(t, []string{checks.ReplicaServiceID, "a.other"}, headsOf(other, failure(checks.ReplicaServiceID)))
}

func TestPrerequisitesComeFirst(t *testing.T) {
	cause := newFinding(checks.Warn, "a.cause")
	effect := newFinding(checks.Warn, "a.effect").CausedBy(fault.RefOf(&cause))
	assert.Equal(t, []string{"a.cause", "a.effect"}, headsOf(effect, cause))

	assert.Equal(t, []string{checkid.SystemHostname, checks.HostsSelfID, "db.paused"},
		headsOf(failure("db.paused"), failure(checks.HostsSelfID).AsOutage(), failure(checkid.SystemHostname)))
}
