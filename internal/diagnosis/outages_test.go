package diagnosis

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/model/userservice"
)

type outagesSelection struct{ fixedCollector }

func (outagesSelection) Kind() runkind.Kind { return runkind.Outages }

func TestWhatOutagesKeeps(t *testing.T) {
	const core, further, ofCluster = checks.ServicesUnitsID, checks.DNSForwardID, checks.KafkaBrokersID

	ping, record := failure(checks.NetworkPingID), failure(further)
	standby := failure(checkid.MeshServices, ping)
	standby.Marks.Add(mark.HasStandby)
	starting := newFinding(checks.Unknown, "postgres.service")
	starting.Marks.Add(mark.InTransition)
	group := ping.AsGroup()
	quorum := failure(checks.MeshLeaderID, ping).AsOutage()

	for name, test := range map[string]struct {
		findings []checks.Finding
		waived   string
		want     []string
	}{
		"nothing of a lost standby": {
			findings: []checks.Finding{ping, standby, failure(ofCluster, ping), newFinding(checks.Unknown, core).CausedBy(fault.RefOf(&standby))},
		},
		"nothing that harms nobody": {findings: []checks.Finding{record}},
		"harm to users": {
			findings: []checks.Finding{record.Shows(userservice.Webmail.Broken("down"))},
			want:     []string{further},
		},
		"a stopped cluster, its cause, and what folds under that": {
			findings: []checks.Finding{quorum, ping, standby, record},
			want:     []string{checks.MeshLeaderID, checks.NetworkPingID, checkid.MeshServices},
		},
		"nothing that a waived cause would leave open": {
			findings: []checks.Finding{quorum, ping, standby},
			waived:   checks.NetworkPingID,
			want:     []string{checks.MeshLeaderID, checks.NetworkPingID},
		},
		"the members without which a group would be dropped": {
			findings: []checks.Finding{failure(core, group), group, failure(ofCluster).InGroup(group)},
			want:     []string{core, checks.NetworkPingID, ofCluster},
		},
		"the cause of a failure": {findings: []checks.Finding{failure(core, record), record}, want: []string{core, further}},
		"not the cause of a waived one": {
			findings: []checks.Finding{failure(core, ping), ping},
			waived:   core,
			want:     []string{core},
		},
		"not the cause of a warning": {
			findings: []checks.Finding{newFinding(checks.Warn, core).CausedBy(fault.RefOf(&ping)), ping},
			want:     []string{core},
		},
		"a starting member that explains a failure": {
			findings: []checks.Finding{failure(core, starting), starting},
			want:     []string{core, "postgres.service"},
		},
		"not one that explains a lesser problem": {findings: []checks.Finding{failure(ofCluster, starting), starting}},
	} {
		d := newDiagnosis(test.findings...)
		d.Selection = outagesSelection{}
		d.waivers = []checks.Waiver{newWaiver(t, test.waived)}
		d.keepOnlyOutages()

		var kept []string
		for _, finding := range d.Outputs[0].Findings {
			if finding.Marks.Hidden() == nil {
				kept = append(kept, finding.Check.ID)
			}
		}
		assert.Equal(t, test.want, kept, name)
	}
}
