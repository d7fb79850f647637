package redundancy

import (
	"context"
	"net"
	"net/http"
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/haproxy"
	"carbonio-check/internal/judged"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

const (
	// maxClientNodes limits the other nodes whose HAProxy one node reads.
	maxClientNodes = 8
	maxStatsBytes  = 1 << 20
)

// HAProxyRef returns a reference to the finding that HAProxy on a node forwards a port to the right servers. The module
// postgres makes it, for PostgreSQL and for LDAP.
func HAProxyRef(node string, port int) checks.FindingRef {
	return judged.Ref("postgres.haproxy", net.JoinHostPort(node, strconv.Itoa(port)))
}

// A Forwarding is the way from the clients' HAProxy to a cluster. A member cannot test it, but HAProxy tests it every few
// seconds, and publishes the result in its statistics.
type Forwarding struct {
	// Probe belongs in the probes of the module's tolerance check.
	Probe *checks.Probe[checks.NoParams, []haproxy.Server]

	route Route
}

// A Route describes how HAProxy forwards to the members of a cluster.
type Route struct {
	Component platform.Component
	Port      int
	// Section is the name that Carbonio's playbook gives the section of haproxy.cfg with the members. It identifies them,
	// because the statistics hide the addresses by default.
	Section string
	// IsUsable reports whether HAProxy would forward to the server after a failover.
	IsUsable func(haproxy.Server) bool
}

// NewForwarding returns the forwarding on a route.
func NewForwarding(route Route) *Forwarding {
	forwarding := &Forwarding{route: route}
	forwarding.Probe = &checks.Probe[checks.NoParams, []haproxy.Server]{
		Kind:     "forwarding",
		Optional: true,
		Targets:  route.targets,
		Observe:  route.observe,
		// A timeout gives no data, and so no verdict.
		Certain: checks.AlwaysConclusive[[]haproxy.Server],
	}
	return forwarding
}

// targets lists the statistics of this node and of the first mailstores and database connectors. The playbook installs
// HAProxy on them if there are several members, unless they are LDAP servers.
func (r Route) targets(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
	if len(scope.Topology.Nodes) == 1 {
		return nil, nil
	}

	// This node's HAProxy is read in any case. A discovery learns the LDAP masters from its configuration, and so takes a
	// master that is missing there for a replica.
	hasSeveralMembers := len(scope.Topology.NodesWith(r.Component)) > 1

	var own, others []checks.Target[checks.NoParams]
	for _, node := range scope.Topology.Nodes {
		isClient := node.Has(platform.ComponentMailstore, platform.ComponentDBConnector)
		if !isClient || node.Has(r.Component, platform.ComponentDirectory, platform.ComponentDirectoryReplica) {
			continue
		}

		target := checks.Target[checks.NoParams]{Name: node.Name, Node: node.Name, Address: node.AddressWithPort(haproxy.StatsPort)}
		switch {
		case node.Name == scope.Self().Node:
			target.Address = net.JoinHostPort("127.0.0.1", strconv.Itoa(haproxy.StatsPort))
			own = append(own, target)
		case hasSeveralMembers && target.Address != "" && len(others) < maxClientNodes:
			others = append(others, target)
		}
	}
	return append(own, others...), nil
}

// observe returns the route's servers in the statistics. It returns none if it cannot read the statistics, which a
// firewall may prevent on a healthy platform.
func (r Route) observe(ctx context.Context, host checks.Host, target checks.Target[checks.NoParams]) ([]haproxy.Server, error) {
	client := peer.NewHTTPClient(host.Network, maxStatsBytes, unneededPortTimeout)
	defer client.Close()

	ctx, cancel := context.WithTimeout(ctx, unneededPortTimeout)
	defer cancel()

	var stats haproxy.Stats
	if response, err := client.Get(ctx, "http://"+target.Address+haproxy.StatsPath, nil); err == nil && response.Status == http.StatusOK {
		stats, _ = haproxy.ParseStats(response.Body)
	}

	return xslices.Filter(stats.Servers, func(server haproxy.Server) bool {
		_, port, _ := net.SplitHostPort(server.Address)
		return server.Proxy == r.Section || port == strconv.Itoa(r.Port)
	}), nil
}

// Verify turns a promise among the findings into a warning if its node has read the statistics of an HAProxy that could
// not forward to as many members as are counted. It modifies the elements of both slices.
func (f *Forwarding) Verify(
	scope checks.Scope, observations checks.Observations, findings []checks.Finding, clusters []checks.Cluster,
) {
	resultsByVantage := groupResultsByVantage(f.Probe, observations)

	applyPathFaults(findings, clusters, func(report checks.Cluster) (pathFault, bool) {
		if len(report.Able) < 2 {
			return pathFault{}, false
		}

		// HAProxy leaves out LDAP replicas, but without a second server it cannot fail over at all.
		counted := xslices.Filter(report.Able, func(member string) bool { return scope.Node(member).Has(f.route.Component) })
		if len(counted) < 2 {
			counted = report.Able
		}

		for _, result := range resultsByVantage[report.Vantage] {
			servers, _ := result.Data()
			if usable := len(xslices.Filter(servers, f.route.IsUsable)); len(servers) > 0 && usable < len(counted) {
				return f.describeFault(result, usable, counted), true
			}
		}
		return pathFault{}, false
	})
}

type forwardingResult = checks.ProbeResult[checks.NoParams, []haproxy.Server]

// describeFault returns a fault of all counted members, because the names in the statistics need not be those of nodes.
func (f *Forwarding) describeFault(result forwardingResult, usable int, counted []string) pathFault {
	client := result.Target.Node
	servers, _ := result.Data()
	lines := xslices.Map(servers, func(server haproxy.Server) checks.Text {
		return checks.Textf("%s: %s %s", server.Name, server.Status, server.LastCheck())
	})

	return pathFault{
		members: slices.Clone(counted),
		ref:     HAProxyRef(client, f.route.Port),
		basis:   result,
		reason:  checks.Textf("HAProxy on %s can forward to only %d of the %d working servers", client, usable, len(counted)),
		got:     checks.Textf("%s", checks.TextLines(lines)),
		remedy: checks.Fixf("Find out why, and fix it before you stop any node.").
			RunOn(client, "carbonio-check postgres.haproxy network.port"),
	}
}
