package resilience

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/impact"
	"carbonio-check/internal/judge/impact/impacttest"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/platform"
)

// concludeOn returns the findings for a platform whose only cluster is Consul, on a node of its own.
func concludeOn(p *impacttest.Platform) []checks.Finding {
	consul := checks.Cluster{Check: meshTolerance, Service: "mesh", Members: []string{"mesh1"}, Able: []string{"mesh1"}, Needs: 1}
	return concludeResilience(p.Scope, p.Findings, []checks.Cluster{consul})
}

func TestPlanSaysWhatStops(t *testing.T) {
	const (
		mbox1         = "stops access to the mailboxes on mbox1 for their users"
		first         = "ldap1, mbox1, edge1: " + mbox1
		second        = "ldap2, mbox2, edge2: stops access to the mailboxes on mbox2 for their users"
		unseen        = "; possibly stops incoming mail, outgoing mail, webmail and mail clients (no standby was seen)"
		uncheckedLDAP = "; possibly stops LDAP (not checked)"
		balance       = "; assumes that a balancer takes the users off "
	)
	firstStops := func(services string) string {
		return "ldap1, mbox1, edge1: stops " + services + " for everyone; " + mbox1
	}
	healthy := impacttest.New
	refusal := impacttest.Finding(checks.Fail, fault.Ref(checkid.MailAccepts, "edge2"), "edge2").
		Shows(userservice.Webmail.MayBeAffectedBy("Postfix refuses mail").Through(platform.ComponentMTA, "edge2"))

	for name, test := range map[string]struct {
		platform *impacttest.Platform
		want     []string
	}{
		"healthy": {healthy(), []string{first + balance + "edge1", second + balance + "edge2"}},
		"the spare proxy is stopped": {
			healthy().Stop("carbonio-nginx", "edge2"),
			[]string{second + balance + "edge2", firstStops("webmail and mail clients")},
		},
		"the spare is off": {
			healthy().SwitchOff("edge2"),
			[]string{second, firstStops("incoming mail, outgoing mail, webmail and mail clients")},
		},
		"the spare cannot reach LDAP": {
			healthy().Mark(fault.Stopped.OnPort("edge2", 389)),
			[]string{second + balance + "edge2", firstStops("incoming mail, outgoing mail and mail clients") + "; possibly stops webmail" + balance + "edge1"},
		},
		"the spare's own check has a doubt": {
			healthy().Add(refusal), []string{first + "; possibly stops webmail" + balance + "edge1", second + balance + "edge2"},
		},
		"the spare was not seen": {
			healthy().Hide("edge2"),
			[]string{first + unseen, second + balance + "edge2"},
		},
		"mbox2 only gets no mail": {
			healthy().Block("edge1", "mbox2", 7025),
			[]string{second + balance + "edge2", first + balance + "edge1"},
		},
		"only edge1 has an MX record": {
			healthy().SetMX("edge1"),
			[]string{firstStops("incoming mail") + balance + "edge1", second + balance + "edge2"},
		},
		"an LDAP server was not seen": {
			healthy().Hide("ldap2"),
			[]string{first + unseen + balance + "edge1", second + balance + "edge2"},
		},
		"ldap2 is a replica": {
			healthy().MakeLDAPReplica(),
			[]string{
				firstStops("LDAP writes") + "; stops Directory Server, which no other node has" + balance + "edge1",
				second + "; stops Directory Replica, which no other node has" + balance + "edge2",
			},
		},
	} {
		findings := concludeOn(test.platform)
		want := "1. " + test.want[0] + "\n2. " + test.want[1]
		plan := findings[len(findings)-1].Evidence["seen"].String()
		assert.Equal(t, want, strings.ReplaceAll(plan, uncheckedLDAP, ""), name)
	}
}

func TestReplicasNeverRestartWithTheirSource(t *testing.T) {
	roundsOf := func(p *impacttest.Platform) string {
		third := p.Scope.Topology.Nodes[2]
		third.Name = "mbox3"
		p.Scope.Topology.Nodes = append(p.Scope.Topology.Nodes[2:4], third)
		p.Add(impacttest.Finding(checks.Pass, fault.Ref(checks.ServicesUnitsID, "mbox3"), "mbox3"))

		findings := concludeOn(p)
		return findings[len(findings)-1].Evidence["seen"].String()
	}

	assert.Contains(t, roundsOf(impacttest.New()), "1. mbox1, mbox2: ")
	assert.Contains(t, roundsOf(impacttest.New().SetAccounts("mbox2", mark.HasNoAccounts)), "2. mbox2: nothing stops")
	assert.Contains(t, roundsOf(impacttest.New().SetAccounts("mbox1", mark.HasReplicatedAccounts)), "2. mbox2, mbox3: ")
}

func warningsOf(findings []checks.Finding) string {
	var warnings []string
	for _, finding := range findings {
		if finding.Status != checks.Pass {
			warnings = append(warnings, string(finding.Status)+": "+finding.Message.String())
		}
	}
	return strings.Join(warnings, "\n")
}

func TestWarningsOfTheNextFailure(t *testing.T) {
	healthy := impacttest.New
	for want, p := range map[string]*impacttest.Platform{
		"warn: if edge1 also fails, webmail and mail clients will stop working":                                     healthy().Stop("carbonio-nginx", "edge2"),
		"warn: if edge2 also fails, incoming mail, outgoing mail and mail clients will stop working":                healthy().Stop("carbonio-postfix", "edge1"),
		"warn: if ldap2 also fails, incoming mail, outgoing mail, webmail, mail clients and LDAP will stop working": healthy().SwitchOff("ldap1"),

		// The users of mbox1 depend on it on a healthy platform too, and an unseen spare may well be up.
		"": healthy().SwitchOff("mbox2").Hide("edge2"),
	} {
		assert.Equal(t, want, warningsOf(concludeOn(p)))
	}

	assert.Empty(t, warningsOf(concludeOn(healthy().SwitchOff("ldap1").SwitchOff("ldap2"))), "all has stopped already")
	assert.Empty(t, warningsOf(concludeOn(healthy().Block("edge1", "mbox2", 8080).Block("edge2", "mbox2", 8080))),
		"only the users of mbox1 still have webmail")
}

func TestConsultedFailureIsAWarning(t *testing.T) {
	p := impacttest.New().Stop("carbonio-appserver", "mbox2")
	impact.Input.Set(&p.Scope.Inputs, p.Model().WithVisibility(func(*checks.Finding) bool { return false }))

	assert.Equal(t, "warn: the mailbox service is down on mbox2", warningsOf(concludeOn(p)))
}

// BenchmarkConclude takes away each node of a platform with equally many mailstores and edge nodes, and plans the restarts.
func BenchmarkConclude(b *testing.B) {
	for _, size := range []int{100, 1000} {
		p := impacttest.New()
		for i := len(p.Scope.Topology.Nodes); i < size; i++ {
			node := p.Scope.Topology.Nodes[2+i%4]
			node.Name = fmt.Sprint("node", i)

			p.Scope.Topology.Nodes = append(p.Scope.Topology.Nodes, node)
			p.Scope.Vantages = append(p.Scope.Vantages, checks.Vantage{Node: node.Name, Phase: checks.Health, LDAPURL: "ldap://ldap1"})
			p.Add(impacttest.Finding(checks.Pass, fault.Ref(checks.ServicesUnitsID, node.Name), node.Name))
		}

		b.Run(fmt.Sprint(size), func(b *testing.B) {
			for b.Loop() {
				concludeOn(p)
			}
		})
	}
}
