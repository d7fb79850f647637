// Package discovery finds the platform of an installed node, for a run without an inventory.
//
// It answers the question "who should exist?", so it relies on configuration: LDAP's servers and domains,
// localconfig.xml, olcSyncrepl, haproxy.cfg, zoo.cfg, and Kafka's voters and replica assignments. A running cluster
// forgets a dead member, so a list of live members can add a node, but never proves that the list is complete.
//
// [Discover] works in three steps, which share one deadline:
//
//  1. It asks LDAP for the servers (ldap.go). Their names are the platform's own, so they come first.
//  2. It adds the members of the clusters that this node's files name (ldap.go, postgres.go, kafka.go).
//  3. It asks other nodes for the clusters that the files do not describe (postgres.go, kafka.go).
//
// A source that cannot be read becomes a [platform.DiscoveryGap], never an error. Discovery runs no command.
package discovery

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A Request describes the node from which a discovery starts.
type Request struct {
	// Self is this node's name.
	Self string
	// Installed lists this node's components, including those from [UnpackagedComponents].
	Installed []platform.Component
	// Hosts is the content of /etc/hosts.
	Hosts []platform.HostsLine
	// Settings holds the user's settings, which may include an LDAP login.
	Settings checks.Settings
	// FilesOnly forbids any use of the network, as for a mounted image.
	FilesOnly bool
}

// These are the shares of the remaining time that a step may use, so that a silent server leaves time for later steps.
const (
	ldapTimeFraction   = 0.5
	lookupTimeFraction = 0.3
	queryTimeFraction  = 0.7
)

// Discover returns the platform's topology, with the nodes sorted by name and their addresses resolved.
// It returns by the deadline of ctx.
func Discover(ctx context.Context, host checks.Host, request Request) platform.Topology {
	d := &discoverer{host: host, request: request, nodes: newNodeSet(host, request)}

	haproxy := d.readHAProxyConfig()
	d.discoverLDAP(ctx, haproxy)
	d.addDatabaseServers(ctx, haproxy.databaseServers, platform.DiscoveredInHAProxy)
	kafkaConfig := d.readKafkaConfig(ctx)

	// The queries run at the same time. Only the steps that follow them change the discoverer.
	var databaseReply databaseReply
	var kafkaReply kafkaReply
	if !request.FilesOnly && d.mayBeHA() {
		queryCtx, cancel := checks.WithTimeFraction(ctx, queryTimeFraction)
		var queries sync.WaitGroup
		queries.Go(func() { databaseReply = d.queryDatabaseServers(queryCtx) })
		queries.Go(func() { kafkaReply = d.queryKafka(queryCtx) })
		queries.Wait()
		cancel()
	}
	d.concludeDatabase(ctx, databaseReply)
	d.concludeKafka(ctx, kafkaConfig, kafkaReply)

	return d.topology(ctx)
}

// A discoverer collects the results of one discovery.
type discoverer struct {
	host    checks.Host
	request Request
	nodes   *nodeSet
	result  platform.Discovery
}

// isInstalled reports whether this node has one of the components.
func (d *discoverer) isInstalled(components ...platform.Component) bool {
	return platform.Node{Components: d.request.Installed}.Has(components...)
}

// mayBeHA reports whether anything so far suggests Patroni or Kafka. Other platforms are not searched for them.
func (d *discoverer) mayBeHA() bool {
	return hasPatroniConfig(d.host) ||
		len(d.nodes.with(platform.ComponentKafka, platform.ComponentDBConnector)) > 0 ||
		len(d.nodes.with(platform.ComponentDirectory)) > 1 ||
		len(d.nodes.with(platform.ComponentDatabase)) > 1
}

func (d *discoverer) hasRead(source platform.DiscoverySource) bool {
	return slices.Contains(d.result.Sources, source)
}

func (d *discoverer) recordSource(source platform.DiscoverySource) {
	d.result.Sources = xslices.AppendMissing(d.result.Sources, source)
}

func (d *discoverer) recordGap(source platform.DiscoverySource, format string, args ...any) {
	gap := platform.DiscoveryGap{Source: source, Reason: fmt.Sprintf(format, args...)}
	d.result.Gaps = xslices.AppendMissing(d.result.Gaps, gap)
}

// recordKnown records that the sources name every node with the components.
func (d *discoverer) recordKnown(components ...platform.Component) {
	d.result.KnownComponents = xslices.AppendMissing(d.result.KnownComponents, components...)
}

// readOptionalFile returns the content of a file that only some nodes have, or "" if this node lacks it.
// An unreadable file is a gap.
func (d *discoverer) readOptionalFile(source platform.DiscoverySource, path string) string {
	content, err := d.host.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		d.recordGap(source, "%s", describeFileError(err))
	}
	return content
}

func describeFileError(err error) string {
	if errors.Is(err, fs.ErrPermission) {
		return "only root can read it"
	}
	return checks.TruncateErrorDetail(err.Error())
}

// addMembers adds the nodes that a source names as having a component. It returns the name of each node, or "" for an
// unusable entry, which is a gap.
func (d *discoverer) addMembers(
	ctx context.Context, source platform.DiscoverySource, component platform.Component, members []hostRef,
) []string {
	if len(members) == 0 {
		return nil
	}
	d.recordSource(source)

	names := d.nodes.add(ctx, source, component, members)
	if slices.Contains(names, "") {
		d.recordGap(source, "it lists an invalid hostname")
	}
	return names
}

// topology completes the discovery.
func (d *discoverer) topology(ctx context.Context) platform.Topology {
	// Without LDAP's list, the other hosts of this node's domain in /etc/hosts are the best guess. They must not turn a
	// single server into a larger platform, because they may be any machines.
	if !d.hasRead(platform.DiscoveredInLDAP) {
		d.result.HasMeshPeers = hasMeshPeers(d.host)
		found := checks.Scope{Topology: platform.Topology{Nodes: d.nodes.nodes, Discovery: &d.result}, Settings: d.request.Settings}
		if !found.IsSingleServer() {
			d.nodes.addNeighboursFromHostsFile()
		}
	}

	nodes := d.nodes.sorted(ctx)
	if len(nodes) == 1 && len(d.result.Gaps) == 0 {
		d.result.KnownComponents = xslices.Map(platform.Components, func(info platform.ComponentInfo) platform.Component {
			return info.Component
		})
	}
	return platform.Topology{Nodes: nodes, Discovery: &d.result}
}
