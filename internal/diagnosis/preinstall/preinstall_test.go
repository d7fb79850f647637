package preinstall

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const server = "mail.example.com"

func newScope(phase checks.Phase, neighbours ...string) checks.Scope {
	scope := checks.Scope{Vantages: []checks.Vantage{{Node: server, Phase: phase}}}
	for _, name := range append([]string{server}, neighbours...) {
		scope.Topology.Nodes = append(scope.Topology.Nodes, platform.Node{Name: name, Components: []platform.Component{platform.ComponentMesh}})
	}
	return scope
}

func newFinding(status checks.Status, checkID, target, message string) checks.Finding {
	return checks.Finding{
		Check:   &checks.Check{ID: checkID},
		Target:  target,
		Vantage: server,
		Status:  status,
		Message: checks.Textf("%s", message),
	}
}

func failure(checkID string) checks.Finding { return newFinding(checks.Fail, checkID, server, "") }

func TestBlameUnfitMachines(t *testing.T) {
	os, arch := failure("system.os"), failure("system.arch")
	zimbra := fault.HasZimbra.On(server).Mark(failure("system.conflicts"))
	waivedOS := os
	waivedOS.Waived = &checks.Waived{}
	elsewhere := failure("system.locale")
	elsewhere.Vantage = "other.example.com"

	tests := map[string]struct {
		phase   checks.Phase
		others  []checks.Finding
		finding checks.Finding
		want    []string // the checks and faults that the finding names as causes
	}{
		"a reinstallation erases the locale":   {checks.Preinstall, []checks.Finding{os}, failure("system.locale"), []string{"system.os"}},
		"and the firewall":                     {checks.Preinstall, []checks.Finding{os}, failure("network.firewall"), []string{"system.os"}},
		"but adds no memory":                   {checks.Preinstall, []checks.Finding{os}, failure("system.memory"), nil},
		"and no MX record":                     {checks.Preinstall, []checks.Finding{os}, failure("dns.mx"), nil},
		"and changes no other node":            {checks.Preinstall, []checks.Finding{os}, elsewhere, nil},
		"another machine has other memory":     {checks.Preinstall, []checks.Finding{arch}, failure("system.memory"), []string{"system.arch"}},
		"an installed node keeps its problems": {checks.Health, []checks.Finding{os}, failure("system.locale"), nil},
		"so does an accepted system":           {checks.Preinstall, []checks.Finding{waivedOS}, failure("system.locale"), nil},
		"a Zimbra server is not reinstalled":   {checks.Preinstall, []checks.Finding{zimbra}, os, []string{"(has Zimbra)"}},
		"and the system does not hide Zimbra":  {checks.Preinstall, []checks.Finding{os, arch}, zimbra, nil},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			findings := append([]checks.Finding{test.finding}, test.others...)
			BlameUnfitMachines(newScope(test.phase), graph.New(findings))

			withoutNode := func(ref checks.FindingRef) string { return strings.TrimSuffix(ref.String(), " "+server) }
			assert.ElementsMatch(t, test.want, xslices.Map(findings[0].Needs, withoutNode))
			assert.Equal(t, len(test.want) > 0, findings[0].MayBeConsequence)
		})
	}
}

func TestListOmissions(t *testing.T) {
	smtp := checks.OutboundSMTPRef().Target()
	https := newFinding(checks.Pass, "network.outbound", "repo.zextras.io:443", "")
	noMX := newFinding(checks.Skip, "dns.mx", "mail domain", "the domain is internal")
	neighbourPTR := newFinding(checks.Pass, "dns.reverse", "old.example.com", "")
	neighbourPTR.Node = "old.example.com"
	folded := func(finding checks.Finding) checks.Finding {
		finding.Original = &checks.OriginalVerdict{Status: finding.Status}
		finding.Status = checks.Skip
		finding.Cause = new(fault.Ref("network.gateway", server))
		return finding
	}

	providersMX := folded(failure("dns.mx")).CausedBy(fault.WrongHostname.On(server).Ref())
	providersMX.Cause = new(fault.Ref("system.hostname", server))

	// This is the node's name if /etc/hosts has the hostname on the line of localhost.
	onLocalhost := func(finding checks.Finding) checks.Finding {
		finding.Vantage = "localhost"
		return finding
	}

	single := newScope(checks.Preinstall)
	localhost := newScope(checks.Preinstall)
	localhost.Vantages[0].Node, localhost.Topology.Nodes[0].Name = "localhost", "localhost"
	withInventory := newScope(checks.Preinstall, "mta.example.com")
	withInventory.Topology.Inventory = &platform.Inventory{}

	tests := map[string]struct {
		scope    checks.Scope
		findings []checks.Finding
		want     []string
	}{
		"a skip":                          {single, []checks.Finding{noMX}, []string{"MX: the domain is internal"}},
		"not after the installation":      {newScope(checks.Health), []checks.Finding{noMX}, nil},
		"a failure has run":               {single, []checks.Finding{failure("dns.mx")}, nil},
		"even if it is folded":            {single, []checks.Finding{folded(failure("system.ports"))}, nil},
		"but not for a provider's domain": {single, []checks.Finding{providersMX}, []string{"MX: blocked by system.hostname"}},
		"a name without a domain blocks the lookup": {
			localhost,
			[]checks.Finding{onLocalhost(noMX), onLocalhost(failure("system.hostname"))},
			[]string{"MX: blocked by system.hostname"},
		},
		"another fault of the name does not": {single, []checks.Finding{noMX, failure("system.hostname")}, []string{"MX: the domain is internal"}},
		"a folded unknown names its cause": {
			single,
			[]checks.Finding{folded(newFinding(checks.Unknown, "dns.mx", "example.com", "no answer"))},
			[]string{"MX: blocked by network.gateway"},
		},
		"one repository does not stand for another": {
			single,
			[]checks.Finding{newFinding(checks.Pass, "repository.download", "a", ""), newFinding(checks.Unknown, "repository.download", "b", "timeout")},
			[]string{"repositories: timeout"},
		},
		"HTTPS does not stand for port 25": {single, []checks.Finding{https}, []string{"port 25: it was not tried"}},
		"a relay host": {
			single,
			[]checks.Finding{https, newFinding(checks.Skip, "network.outbound", smtp, "relay_host is set")},
			[]string{"port 25: relay_host is set"},
		},
		"a node that is no MTA needs no port 25": {withInventory, []checks.Finding{https}, nil},
		"a neighbour does not stand for this server": {
			newScope(checks.Preinstall, "old.example.com"),
			[]checks.Finding{neighbourPTR, newFinding(checks.Skip, "dns.reverse", server, "no public address")},
			[]string{"PTR: no public address"},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			got := xslices.Map(ListOmissions(test.scope, test.findings), func(o Omission) string { return o.Name + ": " + o.Reason })
			assert.ElementsMatch(t, test.want, got)
		})
	}
}

func TestMarkedOmissionsNameTheirNodesInEveryPhase(t *testing.T) {
	first := newFinding(checks.Pass, "network.firewall", server, "")
	first.Marks.SetOmission(mark.Omission{Name: "rules", Reason: "a table drops"})
	second := first
	second.Vantage = "mta.example.com"

	scope := newScope(checks.Health, second.Vantage)
	scope.Vantages = append(scope.Vantages, checks.Vantage{Node: second.Vantage, Phase: checks.Health})

	assert.Equal(t,
		[]Omission{{Name: "rules", Check: "network.firewall", Reason: "a table drops on " + server + ", mta.example.com"}},
		ListOmissions(scope, []checks.Finding{first, second}))
}

func TestSkippedEssentialWithAMarkedOmissionIsListedOnce(t *testing.T) {
	skip := newFinding(checks.Skip, checks.RepositoryDownloadID, "rhui.example.com:443", "it needs a plugin")
	skip.Marks.SetOmission(mark.Omission{Name: "the repository baseos", Reason: "only dnf can test it"})

	assert.Len(t, ListOmissions(newScope(checks.Preinstall), []checks.Finding{skip}), 1)
}

func marked(status checks.Status, checkID string, trait mark.Trait) checks.Finding {
	finding := newFinding(status, checkID, server, "it is wrong")
	finding.Marks.Add(trait)
	return finding
}

func newHAScope() checks.Scope {
	scope := newScope(checks.Preinstall, "mbox.example.com")
	scope.Settings = checks.Settings{checks.ScenarioSetting.Key: string(checks.HA)}
	return scope
}

func TestReadyNeedsOneWayOfInstalling(t *testing.T) {
	os := marked(checks.Warn, "system.os", mark.StopsAnsibleInstallation)
	tmp := marked(checks.Warn, "storage.tmp", mark.StopsAnsibleInstallation)
	pgdg := marked(checks.Warn, "repository.pgdg", mark.StopsManualInstallation)
	waived := func(finding checks.Finding) checks.Finding {
		finding.Waived = &checks.Waived{}
		return finding
	}
	single := newScope(checks.Preinstall)

	for name, test := range map[string]struct {
		scope        checks.Scope
		findings     []checks.Finding
		wantFailures []string
		wantFailing  []FailingMethod
	}{
		"Ansible works": {single, []checks.Finding{pgdg}, nil, []FailingMethod{{Manual, []string{"repository.pgdg"}}}},
		"neither works": {
			single,
			[]checks.Finding{os, tmp, pgdg},
			[]string{"repository.pgdg: it is wrong (an installation with Ansible will fail too; see storage.tmp and system.os)"},
			[]FailingMethod{{Ansible, []string{"storage.tmp", "system.os"}}},
		},
		"the system is accepted":     {single, []checks.Finding{waived(os), pgdg}, nil, []FailingMethod{{Manual, []string{"repository.pgdg"}}}},
		"the repository is accepted": {single, []checks.Finding{os, waived(pgdg)}, nil, []FailingMethod{{Ansible, []string{"system.os"}}}},
		"installed":                  {newScope(checks.Health), []checks.Finding{os, pgdg}, nil, nil},
		"HA with Ansible":            {newHAScope(), []checks.Finding{pgdg}, nil, nil},
		"HA without Ansible": {
			newHAScope(),
			[]checks.Finding{tmp, pgdg},
			[]string{"storage.tmp: it is wrong (HA can be installed only with Ansible)"},
			nil,
		},
	} {
		t.Run(name, func(t *testing.T) {
			g := graph.New(test.findings)
			RequireOneMethod(test.scope, g)

			var failures []string
			findings := xslices.Map(g.Vertices, func(v *graph.Vertex) checks.Finding { return *v.Finding })
			for _, finding := range findings {
				if finding.Status == checks.Fail {
					failures = append(failures, finding.Check.ID+": "+finding.Message.String())
				}
			}
			assert.Equal(t, test.wantFailures, failures)
			assert.Equal(t, test.wantFailing, ListFailingMethods(test.scope, findings))
		})
	}
}

func TestListFailingMethods(t *testing.T) {
	tmp := marked(checks.Warn, "storage.tmp", mark.StopsAnsibleInstallation)
	waived := marked(checks.Warn, "system.locale", mark.StopsAnsibleInstallation)
	waived.Waived = &checks.Waived{}
	findings := []checks.Finding{
		marked(checks.Warn, "repository.pgdg", mark.StopsManualInstallation),
		marked(checks.Fail, "system.os", mark.StopsAnsibleInstallation),
		tmp, tmp, waived,
	}

	assert.Equal(t,
		[]FailingMethod{{Ansible, []string{"storage.tmp"}}, {Manual, []string{"repository.pgdg"}}},
		ListFailingMethods(newScope(checks.Preinstall), findings))
	assert.Empty(t, ListFailingMethods(newScope(checks.Health), findings))
}
