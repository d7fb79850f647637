package failover

import (
	"context"
	"net"
	"net/http"
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/read/haproxy"
	"carbonio-check/internal/x/xslices"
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
	return fault.Ref(checkid.PostgresHAProxy, net.JoinHostPort(node, strconv.Itoa(port)))
}

// A Forwarding is the way from the clients' HAProxy to a cluster. A member cannot test it, but HAProxy tests it every few
// seconds, and publishes the result in its statistics.
type Forwarding struct {
	// Probe belongs in the probes of the module's tolerance check.
	Probe *checks.Probe[checks.NoParams, forwardingData]

	route Route
}

type forwardingData struct {
	// Servers is empty if the statistics could not be read, which a firewall may prevent on a healthy platform.
	Servers []haproxy.Server `json:"servers,omitempty"`
	// IsClosed is set if nothing listens on the route's port on the probing node itself.
	IsClosed bool `json:"is_closed,omitempty"`
}

// A Route describes how HAProxy forwards to the members of a cluster.
type Route struct {
	Component platform.Component
	Port      int
	// Client is the component whose nodes cannot do without the route on an HA platform.
	Client platform.Component
	// Section is the name that Carbonio's playbook gives the section of haproxy.cfg with the members. It identifies them,
	// because the statistics hide the addresses by default.
	Section string
	// IsUsable reports whether HAProxy would forward to the server after a failover.
	IsUsable func(haproxy.Server) bool
}

// NewForwarding returns the forwarding on a route.
func NewForwarding(route Route) *Forwarding {
	forwarding := &Forwarding{route: route}
	forwarding.Probe = &checks.Probe[checks.NoParams, forwardingData]{
		Kind:     "forwarding",
		Optional: true,
		Targets:  route.targets,
		Observe:  route.observe,
		// A timeout gives no data, and so no verdict.
		Certain: checks.AlwaysConclusive[forwardingData],
	}
	return forwarding
}

// targets lists the statistics of this node and of the first mailstores and database connectors. The playbook installs
// HAProxy on them if there are several members, unless they are LDAP servers.
func (r Route) targets(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
	if len(scope.Topology.Nodes) == 1 || scope.Self().IsRemote {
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
			target.Address = loopbackAddress(haproxy.StatsPort)
			own = append(own, target)
		case hasSeveralMembers && target.Address != "" && len(others) < maxClientNodes:
			others = append(others, target)
		}
	}
	return append(own, others...), nil
}

func loopbackAddress(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

// observe returns the route's servers in the statistics. If this node's own statistics have none, it tries the port.
func (r Route) observe(ctx context.Context, host checks.Host, target checks.Target[checks.NoParams]) (forwardingData, error) {
	client := peer.NewHTTPClient(host.Network, maxStatsBytes, unneededPortTimeout)
	defer client.Close()

	ctx, cancel := context.WithTimeout(ctx, unneededPortTimeout)
	defer cancel()

	var stats haproxy.Stats
	if response, err := client.Get(ctx, "http://"+target.Address+haproxy.StatsPath, nil); err == nil && response.Status == http.StatusOK {
		stats, _ = haproxy.ParseStats(response.Body)
	}

	servers := xslices.Filter(stats.Servers, func(server haproxy.Server) bool {
		_, port, _ := net.SplitHostPort(server.Address)
		return server.Proxy == r.Section || port == strconv.Itoa(r.Port)
	})
	if len(servers) > 0 || target.Address != loopbackAddress(haproxy.StatsPort) {
		return forwardingData{Servers: servers}, nil
	}

	contact, _ := dial.Once(ctx, host.Network, "tcp", loopbackAddress(r.Port))
	return forwardingData{IsClosed: contact.State == peer.Refused}, nil
}

// isRequiredOn reports whether the node must forward the route. The playbook installs HAProxy together with Patroni.
func (r Route) isRequiredOn(scope checks.Scope, node string) bool {
	isClustered := func(component platform.Component) bool { return len(scope.Topology.NodesWith(component)) > 1 }
	return scope.Node(node).Has(r.Client) && isClustered(r.Component) && isClustered(platform.ComponentDatabase)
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
			data, _ := result.Data()
			usable := len(xslices.Filter(data.Servers, f.route.IsUsable))
			isMissing := data.IsClosed && f.route.isRequiredOn(scope, result.Target.Node)
			if isMissing || len(data.Servers) > 0 && usable < len(counted) {
				return f.describeFault(result, usable, counted), true
			}
		}
		return pathFault{}, false
	})
}

type forwardingResult = checks.ProbeResult[checks.NoParams, forwardingData]

// describeFault returns a fault of all counted members, because the names in the statistics need not be those of nodes.
func (f *Forwarding) describeFault(result forwardingResult, usable int, counted []string) pathFault {
	client := result.Target.Node
	data, _ := result.Data()

	reason := checks.Textf("HAProxy on %s can forward to only %d of the %d working servers", client, usable, len(counted))
	lines := xslices.Map(data.Servers, func(server haproxy.Server) checks.Text {
		return checks.Textf("%s: %s %s", server.Name, server.Status, server.LastCheck())
	})
	if data.IsClosed {
		reason = checks.Textf("HAProxy is not listening on port %s on %s", strconv.Itoa(f.route.Port), client)
		lines = []checks.Text{checks.Textf("no listener")}
	}

	// HAProxy needs a few seconds to find a member whose node has just booted.
	var causes []checks.FindingRef
	if slices.ContainsFunc(data.Servers, haproxy.Server.CannotReachServer) {
		causes = xslices.Map(counted, checks.PingRef)
	}

	return pathFault{
		members: slices.Clone(counted),
		causes:  causes,
		ref:     HAProxyRef(client, f.route.Port),
		basis:   result,
		reason:  reason,
		got:     checks.Textf("%s", checks.TextLines(lines)),
		remedy: checks.Fixf("Find out why, and fix it before you stop any node.").
			InspectOn(client, "carbonio-check postgres.haproxy network.port"),
	}
}
