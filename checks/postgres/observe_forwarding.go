// This file tests whether clients get through the local HAProxy to PostgreSQL, now and after a failover.

package postgres

import (
	"context"
	"net"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/read/haproxy"
	"carbonio-check/internal/x/xtime"
)

const (
	// haproxyRiseTime is how long HAProxy takes to mark a new leader as up ("inter 3s rise 2" in the playbook).
	haproxyRiseTime = 6 * time.Second
	// playbookFailoverTime is how long clients get no answer in a failover. The leader lock expires (ttl), a replica
	// notices that (loop_wait), and HAProxy notices the new leader.
	playbookFailoverTime = 30*time.Second + 10*time.Second + haproxyRiseTime
	// haproxyStepTimeout limits each step of the probe. It is longer than the playbook's "timeout connect 4s", after which
	// HAProxy drops a client from its queue.
	haproxyStepTimeout = 4500 * time.Millisecond
	// standbyTimeout limits the logins that are begun on one standby.
	standbyTimeout = 2 * time.Second
	// haproxyTimeout lets the probe outwait a failover. It does so only while HAProxy forwards to a server that does
	// not answer.
	haproxyTimeout = playbookFailoverTime + 5*haproxyStepTimeout
)

// haproxyParams holds what the probe needs on a node whose HAProxy forwards PostgreSQL. It is empty on other nodes.
type haproxyParams struct {
	// Roles holds the roles of the installed services.
	Roles []string `json:"roles,omitempty"`
	// Databases holds the database nodes.
	Databases []databaseNode `json:"databases,omitempty"`
}

type databaseNode struct {
	Name string `json:"name"`
	// Address is where PostgreSQL listens. It is empty if the node's address is unknown.
	Address string `json:"address,omitempty"`
}

// isBehind reports whether one of HAProxy's servers stands for the node's PostgreSQL.
func (n databaseNode) isBehind(server haproxy.Server) bool {
	return server.Address != "" && server.Address == n.Address ||
		strings.EqualFold(server.Address, joinHostPort(n.Name, postgresPort)) ||
		strings.EqualFold(server.Name, n.Name)
}

// acceptsPatroniConnections reports whether Patroni's port on the node is open to the local node.
func (n databaseNode) acceptsPatroniConnections(ctx context.Context, network checks.Network) bool {
	host, _, err := net.SplitHostPort(n.Address)
	if err != nil {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, admissionTimeout)
	defer cancel()

	conn, err := network.Dial(ctx, "tcp", joinHostPort(host, patroniPort))
	return err == nil && conn.Close() == nil
}

// forwardingData is the result of the last attempt to reach PostgreSQL through HAProxy.
type forwardingData struct {
	admissionData
	// Waited is how long the probe kept trying, rounded down to seconds.
	Waited time.Duration `json:"waited,omitempty"`
}

// tryForwarding connects through HAProxy. It keeps trying for the time of a failover, unless it gets an answer or the
// statistics explain why there is none.
func (d *haproxyData) tryForwarding(ctx context.Context, host checks.Host, params haproxyParams) error {
	start := time.Now()
	for attempt := 0; ; attempt++ {
		attemptCtx, cancel := context.WithTimeout(ctx, haproxyStepTimeout)
		admission, err := tryClients(attemptCtx, host.Network, loopbackAddress, params.Roles)
		cancel()
		if err != nil {
			return err
		}

		d.Forwarding = &forwardingData{admissionData: admission, Waited: time.Since(start).Truncate(time.Second)}

		// One refusal for too many connections is not enough, because this run's other probes may hold the last ones.
		isFull := admission.Refusal.Code == sqlStateTooManyConnections && attempt > 0
		if admission.isAdmitted() || admission.isRefusedByHBA() || isFull ||
			d.explainsSilence(params) || d.Forwarding.Waited >= playbookFailoverTime {
			return nil
		}

		if !xtime.Sleep(ctx, requeryDelay) {
			return ctx.Err()
		}
		d.readStats(ctx, host, haproxy.Server.IsTransitioning)
	}
}

// explainsSilence reports whether the statistics show why clients get no answer: a limit is reached, or no database
// node is up.
func (d haproxyData) explainsSilence(params haproxyParams) bool {
	if len(d.Servers) == 0 {
		return false
	}

	isUpDatabase := func(server haproxy.Server) bool {
		return !server.IsOutOfService() &&
			slices.ContainsFunc(params.Databases, func(node databaseNode) bool { return node.isBehind(server) })
	}
	return len(d.Saturated) > 0 || !slices.ContainsFunc(d.Servers, isUpDatabase)
}

// tryStandbys connects directly to the database nodes to which HAProxy does not forward now. They see the same address
// as through HAProxy. Each node has its own pg_hba.conf, so one may refuse the clients only after a failover.
func (d *haproxyData) tryStandbys(ctx context.Context, network checks.Network, params haproxyParams) {
	for _, node := range params.Databases {
		// Only a node whose Patroni answers HAProxy is tried, so that a dead one costs no time.
		isLiveStandby := func(server haproxy.Server) bool {
			return node.isBehind(server) && server.IsOutOfService() && strings.HasPrefix(server.LastCheck(), "L7")
		}
		if node.Address == "" || !slices.ContainsFunc(d.Servers, isLiveStandby) {
			continue
		}

		// The error is ignored, because other checks report a standby that cannot be reached.
		standbyCtx, cancel := context.WithTimeout(ctx, standbyTimeout)
		admission, _ := tryClients(standbyCtx, network, node.Address, params.Roles)
		cancel()

		if admission.isRefusedByHBA() {
			d.RefusingStandbys = append(d.RefusingStandbys, refusingStandby{Node: node.Name, admissionData: admission})
		}
	}
}

// A refusingStandby is a database node whose pg_hba.conf would keep the clients out if the node were the leader.
type refusingStandby struct {
	Node string `json:"node"`
	admissionData
}
