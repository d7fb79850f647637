package report

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/preinstall"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

func TestHeaderRowsOnTheNodes(t *testing.T) {
	mta := []platform.Component{platform.ComponentMTA}
	one := []platform.Node{{Name: fqdn("a"), Components: mta}}
	unknown := []platform.Node{{Name: fqdn("a")}, {Name: fqdn("b")}}
	stated := []platform.Node{{Name: fqdn("a"), Components: mta, HasStatedRoles: true}, {Name: fqdn("b")}}
	partial := &DiscoveryInfo{Sources: []string{"Kafka"}, Gaps: []string{"LDAP: down"}}
	const unknownRoles = "|roles: unknown (see --role, or -i with an inventory)"

	for _, test := range []struct {
		run   RunInfo
		nodes []platform.Node
		want  string
	}{
		{RunInfo{Scenario: checks.SingleServer, Inventory: "hosts"}, one, "platform: single server"},
		{RunInfo{Scenario: checks.SingleServer, Assumed: "yes"}, one, "platform: single server (assumed)"},
		{RunInfo{Scenario: checks.MultiServer, Inventory: "hosts"}, unknown, "platform: 2 nodes"},
		{
			RunInfo{Scenario: checks.MultiServer, Assumed: "yes", PeerOrigin: preinstall.PeersGuessed},
			unknown,
			"platform: 2 nodes (a guess from /etc/hosts; see -i)" + unknownRoles,
		},
		{
			RunInfo{Scenario: checks.HA, Assumed: "yes", PeerOrigin: preinstall.PeersFromHostsFile},
			unknown,
			"platform: HA with 2 nodes (from /etc/hosts; see -i)" + unknownRoles,
		},
		{
			RunInfo{Scenario: checks.MultiServer, Assumed: "yes", HasOnlyNames: true, Login: AnsibleLogin{IsKnown: true}},
			unknown,
			"platform: multi-server with 2 nodes|roles: unknown (see -i with an inventory)",
		},
		{
			RunInfo{Scenario: checks.MultiServer, Assumed: "yes", HasOnlyNames: true},
			stated,
			"platform: multi-server with 2 nodes|roles: MTA on a (from --role)|other nodes: b, with unknown roles (see -i)",
		},
		{
			RunInfo{Scenario: checks.HA, Discovery: partial},
			unknown,
			"platform: HA with at least 2 nodes (partial discovery)|not read: LDAP: down",
		},
		{RunInfo{Vantages: []checks.Vantage{{IsRemote: true}}, Discovery: partial}, unknown, "nodes from: Kafka|not read: LDAP: down"},
	} {
		rows := headerRows(New(test.run, test.nodes, runner.Judgement{}, Options{}))
		texts := xslices.Map(rows, func(row headerRow) string { return string(row.Label) + ": " + row.Value })
		assert.Equal(t, test.want, strings.Join(texts, "|"))
	}
}

func TestAConfigurationFileStaysBesideItsLabel(t *testing.T) {
	s := scenario{run: newRun("svc1")}
	s.run.Config = []string{"/a.yaml", strings.Repeat("/long", 20)}

	assert.Regexp(t, `\n  config +/a.yaml\n  config +(/long)+\n`, renderScreen(t, s.report(Options{}), terminal.Terminal{}))
}
