package postgres

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/haproxy"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

type haproxyResult = checks.ProbeResult[haproxyParams, haproxyData]

// An haproxyBackendNode is a server in HAProxy's statistics that was matched to a node of the platform.
type haproxyBackendNode struct {
	haproxy.Server
	node string
}

// Node returns the name of the node that the server runs on.
func (b haproxyBackendNode) Node() string { return b.node }

func (b haproxyBackendNode) isUp() bool { return b.Status == "UP" }

func (b haproxyBackendNode) lacksHealthCheck() bool { return b.Status == "no check" }

// hasWrongHealthCheck reports whether the health check only opens a connection, or gets a reply that is not HTTP.
func (b haproxyBackendNode) hasWrongHealthCheck() bool {
	return b.LastCheck() == "L4OK" || b.LastCheck() == "L7RSP"
}

// receivesTraffic reports whether HAProxy forwards connections to the server.
func (b haproxyBackendNode) receivesTraffic() bool { return b.isUp() || b.lacksHealthCheck() }

// skipUnjudgedHAProxies returns a finding for each node that has none about HAProxy, and is not known to need it.
// In a list of names, that includes a node which has discovered other database nodes than the rest.
func skipUnjudgedHAProxies(scope checks.Scope, findings []checks.Finding) []checks.Finding {
	isJudged := map[string]bool{}
	for _, finding := range findings {
		isJudged[finding.Vantage] = isJudged[finding.Vantage] || finding.Check == haproxyCheck
	}

	var skipped []checks.Finding
	for _, vantage := range scope.Vantages {
		unobserved := checks.Unobserved(vantage.Node)
		switch {
		case isJudged[vantage.Node]:
		case knowsAllDatabaseNodes(scope) && len(expectedHAProxyPorts(scope, vantage.Node)) == 0:
			skipped = append(skipped, haproxyCheck.Skip(unobserved, "", "LDAP servers do not run HAProxy because they use port 389 themselves"))
		case !knowsAllDatabaseNodes(scope), scope.Topology.HostList != nil:
			skipped = append(skipped, haproxyCheck.Skip(unobserved, "", "an inventory is needed to determine which nodes should run HAProxy"))
		}
	}
	return skipped
}

// judgeHAProxyPort checks that HAProxy listens on one port and forwards it to the right servers.
func (c clusterState) judgeHAProxyPort(result haproxyResult, port int) checks.Finding {
	node := result.Target.Name
	finding := c.judgeListenerAndBackends(result, port)

	// Any other failure keeps clients out.
	isOnlyReduced := fault.PartlyForwarded.IsShownBy(&finding)
	if finding.Status == checks.Fail && !isOnlyReduced && !fault.Stopped.IsShownBy(&finding) {
		finding = fault.NotForwarded.OnPort(node, port).Mark(finding)
	}

	if port == ldapPort || !slices.Contains(expectedHAProxyPorts(c.scope, node), postgresPort) {
		finding.Marks.SetSubject(checkid.SubjectOf(checks.DirectoryReachableID))
	}
	return finding
}

func (c clusterState) judgeListenerAndBackends(result haproxyResult, port int) checks.Finding {
	node := result.Target.Name
	target := joinHostPort(node, port)
	data, ok := result.Data()
	if !ok {
		return haproxyCheck.UnknownFromProbe(result, target)
	}

	process, hasListener := data.Ports[port]
	if !hasListener {
		failure := haproxyCheck.Fail(result, target, "HAProxy is not listening on port %s (%s) on %s",
			strconv.Itoa(port), cmp.Or(haproxy.ServiceOn(port), "statistics"), node).
			Got("no listener").
			Want("haproxy").
			WithRemedy(checks.Fixf("Validate HAProxy's configuration, start or reload HAProxy, and then read its log.").
				RunHere("haproxy -c -f %s && systemctl reload-or-restart haproxy\njournalctl -u haproxy -n 50", cluster.HAProxyConfigPath)).
			CausedBy(programs.HAProxy.Ref(node))
		failure = headline.Mark(failure, "HAProxy is not listening", "HAProxy listens again")
		failure = fault.MarkStopped(failure, node, port)
		if loss := c.describeLossWithout(node, port, data); loss != "" {
			return failure.WithEvidence("stops", "%s", loss).AsWaivableOutage()
		}
		return failure
	}
	if process != "" && process != "haproxy" {
		remedy := checks.Fixf("Find the program that is using the port.").
			InspectHere("ss -lntp 'sport = :%d'", port).
			Then(checks.Fixf("Stop and disable the service that holds the port, and then restart HAProxy."))
		failure := haproxyCheck.Fail(result, target,
			"port %s on %s is used by %s instead of HAProxy", strconv.Itoa(port), node, process).
			Got("%s", process).
			Want("haproxy").
			WithRemedy(remedy)
		failure = headline.Mark(failure, "HAProxy's port is taken", "HAProxy has its port again")
		failure.Units, failure.ExplainsUnits = []string{programs.HAProxy.Unit}, true
		return failure
	}

	_, hasStatsListener := data.Ports[haproxy.StatsPort]
	switch {
	case !result.Proof().IsComplete():
		// A probe that was cut short has only the listeners for certain.
		return haproxyCheck.UnknownFromProbe(result, target)
	case port == haproxy.StatsPort && data.StatsError != "":
		return haproxyCheck.Unknown(result, target, "HAProxy's statistics cannot be read because %s", errortext.Clause(data.StatsError))
	case port == haproxy.StatsPort:
		return haproxyCheck.Pass(result, target, "HAProxy's statistics are available on %s", node)
	case (!hasStatsListener || data.StatsError != "") && port == postgresPort && data.Forwarding.hasFailed():
		return c.judgeForwardingWithoutStats(result, target)
	case !hasStatsListener || data.StatsError != "":
		return haproxyCheck.Unknown(result, target,
			"the port is open, but its backends cannot be checked without HAProxy's statistics").
			CausedBy(haproxyCheck.Ref(joinHostPort(node, haproxy.StatsPort)))
	}
	return c.judgeBackends(result, data, target, port)
}

// describeLossWithout returns what the platform has lost because HAProxy on the node does not listen on the port, or ""
// if other nodes can take over. The playbook points a node's services to its own HAProxy, for PostgreSQL and for LDAP.
// If HAProxy listens on no port at all, every port stands for the whole loss, so that they stay one entry of a report.
func (c clusterState) describeLossWithout(node string, port int, data haproxyData) string {
	expected := expectedHAProxyPorts(c.scope, node)
	isLost := func(forwarded int) bool {
		return slices.Contains(expected, forwarded) && (forwarded == port || len(data.Ports) == 0)
	}

	var losses []string
	if isLost(postgresPort) && soleserver.Is(c.scope, node, platform.ComponentDBConnector) {
		losses = append(losses, "all access to PostgreSQL")
	}
	if isLost(ldapPort) {
		for _, role := range soleserver.Roles(c.scope, node) {
			losses = append(losses, "LDAP for the only "+role)
		}
	}
	return english.List(losses)
}

// judgeBackends checks that HAProxy is configured with every PostgreSQL or LDAP server that belongs behind the port,
// and forwards connections to the right ones.
func (c clusterState) judgeBackends(result haproxyResult, data haproxyData, target string, port int) checks.Finding {
	component := platform.ComponentDatabase
	noun := "database node"
	judgeRouting := c.judgePostgresRouting
	if port == ldapPort {
		component = platform.ComponentDirectory
		noun = "LDAP server"
		judgeRouting = judgeLDAPRouting
	}

	expected := c.nodesWith(component)
	backends := c.matchBackends(data.Servers, component, port)
	if len(backends) == 0 {
		return haproxyCheck.Fail(result, target, "HAProxy's configuration has no %s", noun).
			Got("no server").
			Want("%s", formatNames(expected))
	}

	finding := judgeRouting(result, target, backends)
	if changing := xslices.Filter(backends, haproxyBackendNode.IsTransitioning); len(changing) > 0 {
		finding = haproxyCheck.Warn(result, target,
			"HAProxy reports that the state of %s is changing", formatNodes(changing)).
			Want("UP or DOWN")
	}

	missing := cluster.Difference(expected, cluster.NodeNames(backends))
	leader, hasLeader := c.soleLeader()
	allDown := !slices.ContainsFunc(backends, haproxyBackendNode.receivesTraffic)
	switch {
	case port == postgresPort && hasLeader && slices.Contains(missing, leader.Node()):
		finding = haproxyCheck.Fail(result, target,
			"the PostgreSQL leader %s is missing from HAProxy's configuration for port 5432", leader.Node()).
			Want("%s", formatNames(expected)).
			WithRemedy(c.addHAProxyServersRemedy(missing, backends[0]))
	case port == ldapPort && finding.Status == checks.Fail && len(missing) > 0 && allDown:
		finding = haproxyCheck.Fail(result, target,
			"HAProxy has marked %s as down, and its configuration does not include %s",
			formatNodes(backends), listNames(missing)).
			Want("%s marked as up", formatNames(expected))
	case finding.Status != checks.Fail && len(missing) > 0:
		finding = haproxyCheck.Warn(result, target,
			"HAProxy's configuration does not include every %s, so it cannot fail over to %s", noun, listNames(missing)).
			Want("%s", formatNames(expected))
		if port == postgresPort {
			finding = finding.WithRemedy(c.addHAProxyServersRemedy(missing, backends[0]))
		} else {
			// The mark makes this warning an obstacle to LDAP's promise of redundancy.
			finding = fault.PartlyForwarded.OnPort(result.Target.Name, port).Mark(finding).WithRemedy(addLDAPServersRemedy(missing, backends[0]))
		}
	}

	lines := xslices.Map(backends, func(b haproxyBackendNode) string {
		line := fmt.Sprintf("%s has the status %q as %s/%s", b.node, b.Status, b.Proxy, b.Name)
		if b.CheckStatus != "" {
			line += ", and its last health check returned " + b.CheckStatus
		}
		return line
	})
	finding = finding.Got("%s", multiline.Join(lines))

	if port == ldapPort {
		saturated := xslices.Filter(data.Saturated, func(usage haproxy.Usage) bool { return usage.Proxy == backends[0].Proxy })
		if finding.Status == checks.Pass && len(saturated) > 0 {
			return warnOfSaturation(result, target, saturated)
		}
		return finding
	}

	finding = c.judgeForwarding(result, finding, backends)
	for _, member := range missing {
		finding = finding.WithAliases(haproxyCheck.Ref(failoverPathTarget(result.Target.Name, member)))
	}
	return finding
}

// judgePostgresRouting checks that HAProxy marks the leader as up, and no other database node.
// HAProxy's health check queries Patroni on each node, and only the leader responds with status 200.
func (c clusterState) judgePostgresRouting(
	result haproxyResult, target string, backends []haproxyBackendNode,
) checks.Finding {
	restoreHealthCheck := restoreHealthCheckRemedy(backends[0].Proxy)
	if unchecked := xslices.Filter(backends, haproxyBackendNode.lacksHealthCheck); len(unchecked) > 0 {
		return haproxyCheck.Fail(result, target, "HAProxy has no Patroni health check for %s, so it cannot identify the leader", formatNodes(unchecked)).
			Want("check port %s", strconv.Itoa(patroniPort)).
			WithRemedy(restoreHealthCheck)
	}

	upNodes := cluster.NodeNames(xslices.Filter(backends, haproxyBackendNode.isUp))
	if len(upNodes) == 0 {
		if warning, found := c.findFailoverInProgress(result, target, backends); found {
			return warning
		}

		remedy := checks.Fixf("Send HAProxy's health check request to Patroni on each database node. Only the leader should return HTTP status 200.")
		for _, node := range c.nodesWith(platform.ComponentDatabase) {
			remedy = remedy.InspectHere(`curl -s -m 5 -o /dev/null -w '%%{http_code}\n' http://%s:8008/`, node)
		}
		if slices.ContainsFunc(backends, haproxyBackendNode.hasWrongHealthCheck) {
			remedy = restoreHealthCheck
		}

		finding := haproxyCheck.Fail(result, target,
			"HAProxy has marked every database node as down, so it cannot forward connections").
			Want("the leader marked as up").
			CausedBy(leaderCheck.Ref(clusterTarget)).
			WithRemedy(remedy)
		if leader, hasLeader := c.soleLeader(); hasLeader && leader.hasStatus() {
			return finding
		}
		// While a member is silent, the leader may be only unknown, and then cannot be the cause.
		return cluster.CausedByMembers(c.addLostDCSCauses(finding), memberListAgreementCheck, c.filterMembers(clusterMember.lacksStatus))
	}
	if len(upNodes) > 1 {
		finding := haproxyCheck.Fail(result, target, "HAProxy is sending writes to several nodes (%s)", listNames(upNodes)).
			Want("only the leader marked as up").
			CausedBy(leaderCheck.Ref(clusterTarget))
		if len(c.groupByLeadership().Yes) < 2 {
			finding = finding.WithRemedy(restoreHealthCheck)
		}
		return headline.Mark(finding, "HAProxy misdirects writes", "HAProxy writes to the leader again")
	}

	upNode := upNodes[0]
	leader, hasLeader := c.soleLeader()
	if !hasLeader {
		return haproxyCheck.Unknown(result, target,
			"HAProxy is forwarding only to %s, which could not be confirmed as the leader", upNode).
			CausedBy(leaderCheck.Ref(clusterTarget))
	}
	if !strings.EqualFold(upNode, leader.Node()) {
		if slices.ContainsFunc(backends, func(b haproxyBackendNode) bool { return b.isUp() && b.changedDuringWait(result) }) {
			return haproxyCheck.Warn(result, target, "HAProxy switched from %s to %s during the check", leader.Node(), upNode).
				WithRemedy(checks.Fixf("Run the check again in a minute."))
		}
		finding := haproxyCheck.Fail(result, target, "HAProxy is forwarding port 5432 to %s, but the leader is %s", upNode, leader.Node()).
			Want("%s marked as up", leader.Node())
		if slices.ContainsFunc(backends, haproxyBackendNode.hasWrongHealthCheck) {
			finding = finding.WithRemedy(restoreHealthCheck)
		}
		return headline.Mark(finding, "HAProxy misdirects writes", "HAProxy writes to the leader again")
	}
	return haproxyCheck.Pass(result, target, "HAProxy is forwarding to the PostgreSQL leader, %s", upNode)
}

// judgeLDAPRouting checks that HAProxy forwards to every LDAP master that it knows.
func judgeLDAPRouting(result haproxyResult, target string, backends []haproxyBackendNode) checks.Finding {
	down := xslices.Filter(backends, func(b haproxyBackendNode) bool { return !b.receivesTraffic() })
	if len(down) == 0 {
		return haproxyCheck.Pass(result, target, "HAProxy is forwarding to %s", checks.CountOf(len(backends), "LDAP server"))
	}

	finding := haproxyCheck.Fail(result, target, "HAProxy has marked every LDAP server as down")
	if len(down) < len(backends) {
		finding = haproxyCheck.Fail(result, target,
			"HAProxy has marked %s as down, so LDAP redundancy is reduced", formatNodes(down))
		finding = fault.PartlyForwarded.OnPort(finding.Vantage, ldapPort).Mark(finding)
	}

	for _, backend := range down {
		finding = finding.CausedBy(address.Port(backend.node, ldapPort))
		if backend.HasTimedOut() {
			finding = finding.CausedBy(fault.BadLink.On(backend.node).Ref())
		}
	}
	return finding.Want("all LDAP servers marked as up")
}

// nodesWith returns the names of the nodes that have the component.
func (c clusterState) nodesWith(component platform.Component) []string {
	return xslices.Map(c.scope.Topology.NodesWith(component), func(node platform.Node) string { return node.Name })
}

// matchBackends returns HAProxy's servers that belong to a node with the component. A server is matched by its address
// or its host in haproxy.cfg. Failing that, its name decides: in the playbook's haproxy.cfg, database servers are named
// after their nodes, and LDAP servers are numbered in inventory order.
func (c clusterState) matchBackends(
	servers []haproxy.Server, component platform.Component, port int,
) []haproxyBackendNode {
	nodes := c.scope.Topology.NodesWith(component)

	var backends []haproxyBackendNode
	for _, server := range servers {
		i := slices.IndexFunc(nodes, func(node platform.Node) bool { return leadsTo(server, node, port) })
		for j := 0; i < 0 && j < len(nodes); j++ {
			matchesName := component == platform.ComponentDatabase && strings.EqualFold(server.Name, nodes[j].Name)
			matchesNumber := component == platform.ComponentDirectory && server.Name == "ldap-"+strconv.Itoa(j+1)
			if matchesName || matchesNumber {
				i = j
			}
		}

		if i >= 0 {
			backends = append(backends, haproxyBackendNode{Server: server, node: nodes[i].Name})
		}
	}
	return backends
}

// leadsTo reports whether HAProxy forwards the server's connections to a port of the node.
func leadsTo(s haproxy.Server, node platform.Node, port int) bool {
	return s.Address != "" &&
		(s.Address == node.AddressWithPort(port) || strings.EqualFold(s.Address, joinHostPort(node.Name, port)))
}

// addLDAPServersRemedy returns the advice to add LDAP masters to the section in which HAProxy has the known one.
func addLDAPServersRemedy(missing []string, known haproxyBackendNode) checks.Remedy {
	return checks.Fixf("In the section %s of %s, add a server line for %s like the existing one, with the option backup.",
		known.Proxy, cluster.HAProxyConfigPath, formatNames(missing)).
		Then(checks.Fixf("Validate the configuration, and reload HAProxy.").
			RunHere("haproxy -c -f %s && systemctl reload haproxy", cluster.HAProxyConfigPath))
}

// restoreHealthCheckRemedy returns the advice to give a section of haproxy.cfg the playbook's health check.
func restoreHealthCheckRemedy(section string) checks.Remedy {
	return checks.Fixf(`Restore the health check that finds the leader. The section %s of %s needs the lines "option httpchk" and `+
		`"http-check expect status 200", and "check port 8008" on each server line.`, section, cluster.HAProxyConfigPath).
		Then(checks.Fixf("Validate the configuration, and restart HAProxy. A reload would leave open connections on a replica.").
			RunHere("haproxy -c -f %s && systemctl restart haproxy", cluster.HAProxyConfigPath))
}
