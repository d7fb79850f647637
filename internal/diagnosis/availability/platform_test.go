package availability

import (
	"cmp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/judge/impact/impacttest"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

func statusesOf(p *impacttest.Platform) []Status {
	worst := Assess(p.Model(), xslices.Pointers(p.Findings))
	return Conclude(p.Scope, graph.New(p.Findings), selection{}, worst)
}

func TestServicesOfAPlatform(t *testing.T) {
	const postfix, nginx, mailbox, slapd = "carbonio-postfix", "carbonio-nginx", "carbonio-appserver", "carbonio-openldap"
	healthy, finding := impacttest.New, impacttest.Finding

	stuckMail := func(mta string) checks.Finding {
		return finding(checks.Fail, fault.Ref(checkid.MailFilters, mta), mta).Shows(incoming.Broken("mail is stuck").Through(platform.ComponentMTA, mta))
	}
	doubtfulPage := finding(checks.Warn, fault.Ref(checkid.AccessWebmail, "edge1"), "edge1").
		Shows(webmail.NotSeen("a file is missing").Through(platform.ComponentProxy, "edge1"))
	healthyInConsul := finding(checks.Pass, fault.Ref(checkid.MeshServices, "mesh"), "edge1")
	healthyInConsul.Marks.SetLayout(mark.Layout{HealthyInstances: []mark.Instance{{Service: "carbonio-proxy", Node: "edge2"}}})
	unhealthyMailbox := fault.Unhealthy.Of(mailbox, "mbox2").
		Mark(finding(checks.Fail, fault.Ref(checkid.MeshServices, "carbonio-mailbox on mbox2"), "edge1"))
	hungPort := finding(checks.Fail, checks.LocalPortRef("edge1", 25), "edge1")
	hungPort.Marks.Add(mark.TakesConnections)

	movedPort := func(status checks.Status, port, original int) checks.Finding {
		return finding(status, checks.LocalPortRef("edge1", port), "edge1").WithAliases(checks.LocalPortRef("edge1", original))
	}

	// The states are those of incoming mail, outgoing mail, webmail and mail clients. An impact stands for "degraded".
	for name, test := range map[string]struct {
		platform *impacttest.Platform
		states   string
		// evidence is that of the first service that does not work.
		evidence string
	}{
		"healthy": {healthy(), "works works works works", ""},
		"one of two moved ports is closed": {
			healthy().Add(movedPort(checks.Fail, 9993, 993), movedPort(checks.Pass, 9143, 143)), "works works works users",
			"the users of edge1 are affected because nginx does not respond on port 9993",
		},
		"one proxy is stopped": {
			healthy().Stop(nginx, "edge1"), "works works redundancy redundancy",
			"users should notice nothing, but there is no standby, because nginx is down on edge1",
		},
		"an unseen proxy is no spare": {
			healthy().Stop(nginx, "edge1").Hide("edge2"), "works works users users",
			"the users of edge1 may be affected because nginx is down and no other proxy was seen to work",
		},
		"Consul has seen the other proxy": {
			healthy().Stop(nginx, "edge1").Hide("edge2").Add(healthyInConsul), "works works redundancy redundancy",
			"users should notice nothing, but there is no standby, because nginx is down on edge1",
		},
		"a spare is off": {healthy().SwitchOff("edge2"), "works works works works", ""},
		"the last MTA is stopped": {
			healthy().Stop(postfix, "edge1").SwitchOff("edge2"), "broken broken not-seen broken", "Postfix is down on edge1, and no other MTA takes over",
		},
		"nobody leaves a port that is open": {
			healthy().Add(hungPort), "users users works works", "the users of edge1 are affected because Postfix does not serve clients on port 25",
		},
		"another proxy removes no doubt about the first one": {
			healthy().Add(doubtfulPage), "works works not-seen works", "on edge1, a file is missing",
		},
		"the only MX is stopped": {
			healthy().SetMX("edge1").Stop(postfix, "edge1"), "broken redundancy works redundancy", "Postfix is down on edge1, and no other MTA takes over",
		},
		"the first MX keeps the mail": {
			healthy().SetMX("edge1", "edge2").Add(stuckMail("edge1")), "users works works works", "the users of edge1 are affected because mail is stuck",
		},
		"the second MX would keep the mail": {
			healthy().SetMX("edge1", "edge2").Add(stuckMail("edge2")), "redundancy works works works",
			"users should notice nothing, but there is no standby, because mail is stuck on edge2",
		},

		"one mailstore is stopped": {
			healthy().Stop(mailbox, "mbox2"), "users works users users", "the users of mbox2 are affected because the mailbox service is down",
		},
		"one mailstore is off": {
			healthy().SwitchOff("mbox2"), "users works users users", "the users of mbox2 are affected because the mailstore does not respond",
		},
		"only Consul has seen its fault": {
			healthy().Hide("mbox2").Add(unhealthyMailbox), "users works users users",
			"the users of mbox2 are affected because the mailbox service fails its health check in Consul",
		},
		"the mailstore itself knows better": {healthy().Add(unhealthyMailbox), "works works works works", ""},
		"both mailstores are lost": {
			healthy().Stop(mailbox, "mbox1").SwitchOff("mbox2"), "broken broken broken broken", "on mbox1, the mailbox service is down",
		},
		"a login needs no mailbox database": {
			healthy().Stop("carbonio-appserver-db", "mbox1").SwitchOff("mbox2"), "broken works broken broken",
			"on mbox1, the mailbox database is down",
		},
		"the users of one mailstore have no way to send": {
			healthy().Stop(mailbox, "mbox2").Stop("carbonio-saslauthd", "edge1"), "users users users users",
			"the users of mbox2 are affected because the mailbox service is down",
		},
		"a mailstore with only replicas is stopped": {
			healthy().SetAccounts("mbox2", mark.HasNoAccounts).Stop(mailbox, "mbox2"), "redundancy works redundancy redundancy",
			"users should notice nothing, but there is no standby, because the mailbox service is down on mbox2",
		},
		"its source is stopped": {
			healthy().SetAccounts("mbox2", mark.HasNoAccounts).Stop(mailbox, "mbox1"), "broken works broken broken",
			"on mbox1, the mailbox service is down",
		},
		"an MTA cannot deliver to one mailstore": {
			healthy().Block("edge1", "mbox2", 7025), "users works works works", "the users of mbox2 are affected because edge1 cannot connect to mbox2",
		},
		"only the second MX cannot":        {healthy().SetMX("edge1", "edge2").Block("edge2", "mbox2", 7025), "works works works works", ""},
		"a node that is no MTA cannot":     {healthy().Block("mbox1", "mbox2", 7025), "works works works works", ""},
		"one route lookup is out of reach": {healthy().Block("edge1", "mbox2", 7072), "works works works works", ""},

		"one LDAP master is stopped": {
			healthy().Stop(slapd, "ldap1"), "redundancy redundancy redundancy redundancy",
			"users should notice nothing, but there is no standby, because LDAP is down on ldap1",
		},
		"the other one refuses connections": {
			healthy().Stop(slapd, "ldap1").Hide("ldap2").Add(finding(checks.Fail, checks.PortRef("ldap2", 389, "tcp"), "ldap1")),
			"broken broken broken broken", "LDAP is down on ldap1, and no other LDAP server takes over",
		},
		"only a replica is left": {
			healthy().MakeLDAPReplica().Stop(slapd, "ldap1"), "redundancy redundancy users redundancy",
			"users should notice nothing, but there is no standby, because LDAP is down on ldap1",
		},
		"a mailstore knows only the stopped master": {
			healthy().SetLDAPURL("mbox1", "ldap://ldap1:389").Stop(slapd, "ldap1"), "users redundancy users users",
			"the users of mbox1 are affected because LDAP is down on ldap1",
		},
		"a mailstore reaches neither master": {
			healthy().Block("mbox1", "ldap1", 389).Block("mbox1", "ldap2", 389), "users works users users",
			"the users of mbox1 are affected because mbox1 cannot connect to ldap1",
		},
		"HAProxy is stopped on a mailstore": {
			healthy().Mark(fault.Stopped.OnPort("mbox2", 389)), "users works users users",
			"the users of mbox2 are affected because HAProxy is not listening on LDAP's port",
		},
		"HAProxy is stopped on an MTA": {
			healthy().Mark(fault.Stopped.OnPort("edge1", 389)), "works users works users",
			"the users of edge1 are affected because HAProxy is not listening on LDAP's port",
		},
		"LDAP rejects a mailstore's password": {
			healthy().Mark(fault.LockedOutOfLDAP.On("mbox1")), "not-seen works not-seen not-seen",
			"on mbox1, LDAP rejects the mailbox's password, which may affect it",
		},
		"no MTA has a resolver": {
			healthy().Mark(fault.NoResolver.On("edge1")).Mark(fault.NoResolver.On("edge2")), "broken broken works works",
			"no DNS resolver works on edge1, and no other MTA takes over",
		},
	} {
		statuses := statusesOf(test.platform)
		states := xslices.Map(statuses, func(status Status) string { return cmp.Or(string(status.Impact), string(status.State)) })
		assert.Equal(t, test.states, strings.Join(states, " "), name)

		if troubled := xslices.Filter(statuses, func(status Status) bool { return status.Finding >= 0 }); len(troubled) > 0 {
			assert.Equal(t, test.evidence, troubled[0].Evidence, name)
		}
	}
}

// Several kinds of findings select each reason, and it must be true for all of them.
func TestReasonSaysOnlyWhatWasSeen(t *testing.T) {
	finding := impacttest.Finding
	ldapServer := finding(checks.Fail, checks.LDAPReachableRef("ldap1"), "ldap1")
	refusingPort := finding(checks.Fail, checks.LocalPortRef("edge1", 25), "edge1")
	refusingPort.Marks.Add(mark.TakesConnections)

	for name, test := range map[string]struct {
		platform *impacttest.Platform
		want     string
	}{
		"a renamed host": {
			impacttest.New().Add(finding(checks.Fail, fault.Ref("system.hostname", "ldap1"), "ldap1").
				WithAliases(checks.ServerNameRef("ldap1"), checks.LDAPReachableRef("ldap1"))),
			"the hostname differs from that of the installation",
		},
		"LDAP has an expired certificate": {impacttest.New().Add(ldapServer), "LDAP fails a test"},
		"LDAP refuses connections": {
			impacttest.New().Add(fault.MarkStopped(ldapServer, "ldap1", 389)), "a connection to LDAP has failed",
		},
		"a stopped unit whose program was started by hand": {
			impacttest.New().Stop("carbonio-postfix", "edge1").Add(finding(checks.Pass, checks.LocalPortRef("edge1", 25), "edge1")),
			"Postfix responds, but its unit has a problem",
		},
		"a port that responds with a refusal": {impacttest.New().Add(refusingPort), "Postfix does not serve clients on port 25"},
		"a moved port that may be disabled": {
			impacttest.New().Add(finding(checks.Unknown, checks.LocalPortRef("edge1", 8443), "edge1").WithAliases(checks.LocalPortRef("edge1", 443))),
			"the test of port 8443 is inconclusive",
		},
		"a node that reaches no other": {
			impacttest.New().Add(finding(checks.Fail, checks.PingRef("edge1"), "edge1")), "the MTA has a network problem",
		},
	} {
		// Without standbys, each doubt reaches a service's line.
		topology := &test.platform.Scope.Topology
		topology.Nodes = xslices.Filter(topology.Nodes, func(node platform.Node) bool { return strings.HasSuffix(node.Name, "1") })
		Assess(test.platform.Model(), xslices.Pointers(test.platform.Findings))

		var reasons []string
		for _, finding := range test.platform.Findings {
			reasons = append(reasons, xslices.Map(finding.Effects, func(effect userservice.Effect) string { return effect.Evidence })...)
		}
		assert.Contains(t, strings.Join(reasons, "\n"), test.want, name)
	}
}

func TestNodeThatReachesNobodyClaimsNothing(t *testing.T) {
	others := []string{"ldap1", "ldap2", "mbox1", "mbox2", "edge2"}
	p := impacttest.New().Hide(others...).Add(impacttest.Finding(checks.Fail, checks.PingRef("edge1"), "edge1"))
	for _, node := range others {
		p.Add(impacttest.Finding(checks.Fail, checks.PingRef(node), "edge1").Between(node, "edge1")).Block("edge1", node, 389, 7025)
	}

	for _, status := range statusesOf(p) {
		assert.Equal(t, "not-seen", string(status.State), status.Service)
	}
}

func TestOnlyAdvancedLogsInThroughTheMesh(t *testing.T) {
	for edition, want := range map[checks.Edition]string{checks.EditionCommunity: "works", checks.EditionAdvanced: "not-seen"} {
		p := impacttest.New().Stop("service-discover", "edge1").Stop("service-discover", "edge2")
		p.Scope.Vantages[0].Edition = edition
		assert.Equal(t, want, string(statusesOf(p)[2].State), edition)
	}
}

// A check that was only consulted has no entry in the report, to which the service's line could refer.
func TestNoServiceWorksBesideAFailureThatIsNotReported(t *testing.T) {
	p := impacttest.New().Block("edge1", "mbox2", 7025)
	worst := Assess(p.Model(), xslices.Pointers(p.Findings))
	reported := p.Findings[:len(p.Findings)-1]

	assert.Equal(t, "not-seen", string(Conclude(p.Scope, graph.New(reported), selection{}, worst)[0].State))
}
