// This file judges whether clients get through the local HAProxy to PostgreSQL, now and after a failover.

package postgres

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/read/haproxy"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// failoverPathTarget returns the target of a finding that HAProxy on a node could not follow a failover to a member.
func failoverPathTarget(node, member string) string {
	return joinHostPort(node, postgresPort) + " to " + member
}

// failoverTime returns how long clients may get no answer while the leader changes.
func (c clusterState) failoverTime() time.Duration {
	return c.lockTTL() + time.Duration(min(c.numericPatroniSetting("loop_wait"), 1<<31))*time.Second + haproxyRiseTime
}

// findFailoverInProgress returns a warning if HAProxy has had no database node for less than the time of a failover,
// and whether that is the case.
func (c clusterState) findFailoverInProgress(
	result haproxyResult, target string, backends []haproxyBackendNode,
) (checks.Finding, bool) {
	// Waiting does not help if there is a leader that HAProxy cannot check, or that an administrator has disabled.
	// But a leader that went down while the probe waited may have died after Patroni was queried.
	leader, hasLeader := c.soleLeader()
	missesLeader := hasLeader && !slices.ContainsFunc(backends, func(b haproxyBackendNode) bool {
		return b.node == leader.Node() && strings.HasPrefix(b.Status, "DOWN") &&
			(!b.CannotReachServer() || b.changedDuringWait(result))
	})

	isRecent := func(b haproxyBackendNode) bool { return b.StatusAge != nil && *b.StatusAge < c.failoverTime() }
	if missesLeader || !slices.ContainsFunc(backends, isRecent) {
		return checks.Finding{}, false
	}
	return warnOfFailover(result, target), true
}

// changedDuringWait reports whether the server went up or down while the probe waited for an answer through HAProxy.
// What Patroni reported at the start of the run is then out of date.
func (b haproxyBackendNode) changedDuringWait(result haproxyResult) bool {
	data, _ := result.Data()
	return data.Forwarding != nil && b.StatusAge != nil && *b.StatusAge < data.Forwarding.Waited
}

func warnOfFailover(result haproxyResult, target string) checks.Finding {
	finding := haproxyCheck.Warn(result, target, "HAProxy has no working database node at the moment, as during a failover").
		Want("the leader marked as up").
		WithRemedy(checks.Fixf("Run the check again in a minute.")).
		CausedBy(leaderCheck.Ref(clusterTarget))
	finding.MayBeConsequence = true
	return finding
}

// judgeForwarding returns what the attempt to connect through HAProxy shows. The argument routing is the finding from
// the servers' statuses, which stands unless the attempt shows more.
func (c clusterState) judgeForwarding(
	result haproxyResult, routing checks.Finding, backends []haproxyBackendNode,
) checks.Finding {
	data, _ := result.Data()
	target := routing.Target
	client := data.Forwarding

	up := xslices.Filter(backends, func(b haproxyBackendNode) bool { return !b.IsOutOfService() })
	if client == nil || routing.Status == checks.Fail || len(up) != 1 {
		return routing
	}
	server := up[0].node

	// A frontend in a section of its own cannot be matched to its backend, so it counts only if it explains the silence.
	saturated := xslices.Filter(data.Saturated, func(usage haproxy.Usage) bool {
		return usage.Proxy == up[0].Proxy || usage.Name == haproxy.FrontendRow && client.Contact.State != ""
	})

	switch {
	case client.isRefusedByHBA():
		return c.reportRefusingLeader(result, target, server)

	case client.Contact.State != "" && len(saturated) > 0:
		finding := withSaturation(saturated, haproxyCheck.Fail(result, target,
			"new database clients get no answer, because HAProxy on %s has reached its connection limit", result.Target.Name))
		return headline.Mark(finding, "HAProxy is out of connections", "HAProxy has connections again")

	case client.Refusal.Code == sqlStateTooManyConnections:
		return haproxyCheck.Fail(result, target, "HAProxy is forwarding to %s, which has no free connections", server).
			Got("%s", client.Refusal.Message).
			WithRemedy(noFreeConnectionRemedy(server)).
			CausedBy(leaderCheck.Ref(clusterTarget), connectionsCheck.Ref(server))

	case !client.isAdmitted():
		return c.judgeUnansweredClient(result, target, server, *client)

	case len(saturated) > 0:
		return warnOfSaturation(result, target, saturated)

	case routing.Status == checks.Pass:
		return routing.WithEvidence("admitted", "%s", formatNames(client.Roles))
	}
	return routing
}

// hasFailed reports whether the probe connected through HAProxy, and got a result that no failover explains.
func (f *forwardingData) hasFailed() bool {
	return f != nil && (f.isRefusedByHBA() || !f.isAdmitted() && f.Waited >= playbookFailoverTime)
}

// judgeForwardingWithoutStats returns the failure of the attempt to connect, when the statistics cannot explain it.
// HAProxy does not serve them either if it hangs or has reached its global connection limit.
func (c clusterState) judgeForwardingWithoutStats(result haproxyResult, target string) checks.Finding {
	data, _ := result.Data()
	client := data.Forwarding

	if leader, hasLeader := c.soleLeader(); hasLeader && client.isRefusedByHBA() {
		return c.reportRefusingLeader(result, target, leader.Node())
	}

	remedy := checks.Fixf("Compare HAProxy's connections with maxconn in its section global, and read its log.").
		InspectHere("ss -Htn state established 'sport = :5432 or sport = :389' | wc -l\ngrep -n maxconn %s\njournalctl -u haproxy -n 50",
			cluster.HAProxyConfigPath)
	return haproxyCheck.Fail(result, target, "clients cannot log in to PostgreSQL through HAProxy on %s", result.Target.Name).
		Got("%s", client.describe()).
		Want("a request for the password").
		WithRemedy(remedy).
		CausedBy(leaderCheck.Ref(clusterTarget))
}

func (c clusterState) reportRefusingLeader(result haproxyResult, target, leader string) checks.Finding {
	data, _ := result.Data()
	admission := data.Forwarding.admissionData

	failure := haproxyCheck.Fail(result, target, "pg_hba.conf on %s refuses the clients that connect through HAProxy from %s",
		leader, c.describeSource(result, admission))
	return c.withHBARemedy(failure, result, leader, admission).
		WithAliases(haproxyCheck.Ref(failoverPathTarget(result.Target.Name, leader)))
}

// judgeUnansweredClient returns the finding for a client that did not get as far as the request for a password.
// The argument server says where HAProxy forwards to.
func (c clusterState) judgeUnansweredClient(
	result haproxyResult, target, server string, client forwardingData,
) checks.Finding {
	if client.Waited < playbookFailoverTime {
		return warnOfFailover(result, target)
	}

	remedy := checks.Fixf("Check that this node can reach port %s on %s, and read HAProxy's log.", strconv.Itoa(postgresPort), server).
		InspectHere("carbonio-check network.port\njournalctl -u haproxy -n 50").
		Then(showJournalRemedy(server))
	return haproxyCheck.Fail(result, target,
		"HAProxy is forwarding to %s, but clients could not log in for %s, which is longer than a failover takes",
		server, client.Waited).
		Got("%s", client.describe()).
		Want("a request for the password").
		WithRemedy(remedy).
		CausedBy(leaderCheck.Ref(clusterTarget), address.Port(server, postgresPort))
}

// describe returns why the client did not get in.
func (r startupReply) describe() string {
	return cmp.Or(r.Refusal.Message, loopbackAddress+" "+r.Contact.String())
}

// sourceAddress returns the address from which PostgreSQL saw the refused client connect. It is invalid if unknown.
func (c clusterState) sourceAddress(result haproxyResult, admission admissionData) netip.Addr {
	if address, isNamed := admission.Refusal.clientAddress(); isNamed {
		return address
	}
	return c.scope.Node(result.Target.Name).Address
}

// describeSource returns a text such as "mbox1.example.com (10.0.0.7)".
func (c clusterState) describeSource(result haproxyResult, admission admissionData) string {
	if address := c.sourceAddress(result, admission); address.IsValid() {
		return result.Target.Name + " (" + address.String() + ")"
	}
	return result.Target.Name
}

// withHBARemedy adds the evidence and the remedy to a failure about pg_hba.conf on the server.
// The remedy has no command that edits the file, because the position of the line matters, and Patroni may own the file.
func (c clusterState) withHBARemedy(
	failure checks.Finding, result haproxyResult, server string, admission admissionData,
) checks.Finding {
	source := result.Target.Name
	if address := c.sourceAddress(result, admission); address.IsValid() {
		source = netip.PrefixFrom(address, address.BitLen()).String()
	}

	roles := strings.Join(admission.Roles, ",")
	remedy := checks.Fixf("On %s, add the line \"host %s %s %s md5\" to pg_hba.conf, above any line that refuses these "+
		"clients. If Patroni's settings have a pg_hba list, add it there instead. These commands show both.",
		server, roles, roles, source).
		InspectOn(server, "%s\n%s", psql("-c 'SHOW hba_file' -c 'TABLE pg_hba_file_rules'"), patronictl("show-config")).
		Then(checks.Fixf("Reload PostgreSQL.").RunOn(server, "%s", psql("-c 'SELECT pg_reload_conf()'")))

	return failure.
		Got("%s", admission.Refusal.Message).
		Want("a line that admits %s from %s", formatNames(admission.Roles), source).
		WithRemedy(remedy)
}

func warnOfSaturation(result haproxyResult, target string, saturated []haproxy.Usage) checks.Finding {
	finding := withSaturation(saturated, haproxyCheck.Warn(result, target,
		"HAProxy on %s has reached its connection limit, so new clients have to wait", result.Target.Name))
	return headline.Mark(finding, "HAProxy is out of connections", "HAProxy has connections again")
}

// withSaturation adds the evidence and the remedy to a finding about HAProxy's limits.
func withSaturation(saturated []haproxy.Usage, finding checks.Finding) checks.Finding {
	remedy := checks.Fixf("Raise maxconn in %s, and reload HAProxy. For a database server, stay within PostgreSQL's "+
		"max_connections. Carbonio's playbook sets 500 for each database server, and 2000 in the section global.",
		cluster.HAProxyConfigPath).
		InspectHere("grep -n maxconn %s", cluster.HAProxyConfigPath)

	return finding.
		Got("%s", checks.TextLines(xslices.Map(saturated, describeUsage))).
		Want("free connections, and an empty queue").
		WithRemedy(remedy)
}

func describeUsage(u haproxy.Usage) checks.Text {
	if u.Limit == 0 {
		return checks.Textf("%s/%s: %d waiting", u.Proxy, u.Name, u.Queued)
	}
	return checks.Textf("%s/%s: %d of %d connections, %d waiting", u.Proxy, u.Name, u.Sessions, u.Limit, u.Queued)
}

// judgeFailoverPaths returns a finding for each standby to which the node's clients could not follow a failover.
func (c clusterState) judgeFailoverPaths(result haproxyResult) []checks.Finding {
	data, _ := result.Data()
	node := result.Target.Name

	var findings []checks.Finding
	for _, backend := range c.matchBackends(data.Servers, platform.ComponentDatabase, postgresPort) {
		target := failoverPathTarget(node, backend.node)
		isReported := slices.ContainsFunc(findings, func(finding checks.Finding) bool { return finding.Target == target })

		// If HAProxy misses the leader, the finding about the port says so.
		if leader, hasLeader := c.soleLeader(); isReported || hasLeader && leader.Node() == backend.node {
			continue
		}
		if finding, found := c.findFailoverPathProblem(result, target, backend); found {
			finding.Node = backend.node
			findings = append(findings, finding)
		}
	}
	return findings
}

// findFailoverPathProblem returns the reason why clients could not follow a failover to the standby, and whether there
// is one.
func (c clusterState) findFailoverPathProblem(
	result haproxyResult, target string, standby haproxyBackendNode,
) (checks.Finding, bool) {
	data, _ := result.Data()
	node := result.Target.Name

	if i := slices.IndexFunc(data.RefusingStandbys, func(s refusingStandby) bool { return s.Node == standby.node }); i >= 0 {
		admission := data.RefusingStandbys[i].admissionData
		failure := haproxyCheck.Fail(result, target, "after a failover, pg_hba.conf on %s would refuse the clients from %s",
			standby.node, c.describeSource(result, admission))
		return c.withHBARemedy(failure, result, standby.node, admission), true
	}

	var finding checks.Finding
	switch {
	case standby.IsDisabled():
		finding = haproxyCheck.Fail(result, target,
			"HAProxy on %s would not follow a failover to %s because that server is disabled in HAProxy", node, standby.node)
	case !standby.IsOutOfService() || !standby.CannotReachServer():
		return checks.Finding{}, false
	case c.hasMemberWith(func(m clusterMember) bool { return m.Node() == standby.node && m.hasStatus() }):
		finding = haproxyCheck.Fail(result, target,
			"HAProxy on %s would not follow a failover to %s because its health check does not reach Patroni",
			node, standby.node).
			CausedBy(fault.BadLink.On(standby.node).Ref())
	default:
		// Patroni does not answer the probe either, which postgres.agreement reports as a failure.
		finding = haproxyCheck.Warn(result, target,
			"HAProxy on %s would not follow a failover to %s because its health check does not reach Patroni",
			node, standby.node).
			CausedBy(memberListAgreementCheck.Ref(standby.node), address.Port(standby.node, patroniPort))
		finding.MayBeConsequence = true
	}

	remedy := checks.Fixf("Check the server's line in HAProxy's configuration. It needs the node's address and "+
		"\"check port %s\", and must not be disabled.", strconv.Itoa(patroniPort)).
		InspectHere("grep -n server %s\njournalctl -u haproxy -n 50", cluster.HAProxyConfigPath)
	return finding.
		Got("%s %s", standby.Status, standby.LastCheck()).
		Want("DOWN L7STS, which is Patroni's answer on a standby").
		WithRemedy(remedy), true
}
