package discovery

import (
	"context"
	"net/netip"
	"slices"
	"sync"

	"carbonio-check/checks/postgres"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// Patroni's configuration names only its own member, and the HA playbook gives the database nodes no haproxy.cfg that
// lists the others. Such a node reads the list from the statistics of a mailstore's HAProxy.

// databaseReply is what other servers report about the database servers.
type databaseReply struct {
	// configured holds the servers in the HAProxy statistics of a mailstore.
	configured []hostRef
	// running holds the members that this node's Patroni lists.
	running []hostRef
}

// addDatabaseServers adds the complete list of database servers, if there is one.
func (d *discoverer) addDatabaseServers(ctx context.Context, servers []hostRef, source platform.DiscoverySource) {
	if len(d.addMembers(ctx, source, platform.ComponentDatabase, servers)) == 0 {
		return
	}
	d.recordKnown(platform.ComponentDatabase)

	if self := d.nodes.self(); source == platform.DiscoveredInHAProxy && !self.Has(platform.ComponentDatabase) {
		self.Components = xslices.AppendMissing(self.Components, platform.ComponentDBConnector)
	}
}

func (d *discoverer) knowsDatabaseServers() bool {
	return slices.Contains(d.result.KnownComponents, platform.ComponentDatabase)
}

// queryDatabaseServers asks the mailstores and this node's Patroni, unless haproxy.cfg lists the database servers.
// Errors are ignored here, because concludeDatabase reports a missing list, and the checks report a dead Patroni.
func (d *discoverer) queryDatabaseServers(ctx context.Context) databaseReply {
	if d.knowsDatabaseServers() {
		return databaseReply{}
	}

	var configured, running []postgres.NamedServer
	var queries sync.WaitGroup
	queries.Go(func() {
		configured, _ = firstReply(ctx, d.nodes.with(platform.ComponentMailstore),
			func(ctx context.Context, node platform.Node) ([]postgres.NamedServer, error) {
				return postgres.ListHAProxyDatabaseServers(ctx, d.host.Network, node)
			})
	})
	if hasPatroniConfig(d.host) {
		self := []platform.Node{*d.nodes.self(), {Address: netip.MustParseAddr("127.0.0.1")}}
		running, _ = firstReply(ctx, self, func(ctx context.Context, node platform.Node) ([]postgres.NamedServer, error) {
			return postgres.ListPatroniMembers(ctx, d.host.Network, node)
		})
	}
	queries.Wait()

	toRef := func(server postgres.NamedServer) hostRef { return hostRef{host: server.Host, label: server.Name} }
	return databaseReply{configured: xslices.Map(configured, toRef), running: xslices.Map(running, toRef)}
}

// concludeDatabase adds the database servers that other servers reported, and decides whether they are all known.
func (d *discoverer) concludeDatabase(ctx context.Context, reply databaseReply) {
	// The statistics may hold only labels, such as "pg1". They are of use if they are the names of known machines.
	if xslices.All(d.nodes.identify(ctx, reply.configured), func(node platform.Node) bool {
		return node.Address.IsValid() || d.nodes.find(node) != nil
	}) {
		d.addDatabaseServers(ctx, reply.configured, platform.DiscoveredInHAProxyStats)
	}

	switch {
	case d.knowsDatabaseServers():
	case hasPatroniConfig(d.host):
		d.addMembers(ctx, platform.DiscoveredInPatroni, platform.ComponentDatabase, reply.running)
		d.recordGap(platform.DiscoveredInPatroni,
			"it lists only running members, and the full list could not be read from any HAProxy")
	case d.isInstalled(platform.ComponentDatabase):
		// Without Patroni, a platform has one database server.
		d.recordKnown(platform.ComponentDatabase)
	}
}
