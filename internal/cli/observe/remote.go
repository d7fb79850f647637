package observe

// This file builds the scope of a remote run; see the package remote.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"carbonio-check/checks"
	"carbonio-check/checks/mesh"
	"carbonio-check/discovery"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// validateServers returns an error for an option that contradicts --servers, or needs it.
func (o Options) validateServers() error {
	switch {
	case len(o.Servers) == 0 && o.Login.isGiven():
		return errors.New("--user and --password-file need postgres or ldap with --servers; other runs take a login from a configuration (-c)")
	case len(o.Servers) == 0:
		return nil
	case o.HasInventory():
		return errors.New("--servers cannot be used with -i, because both name the servers")
	case !o.allowsRemoteRun():
		return errors.New("--servers checks a running cluster and nothing on this machine, so leave out --as, --role, --root, --phase and upgrade")
	case o.NoDiscovery:
		return errors.New("--servers cannot be used with --no-discovery, because a cluster is judged with all of its members")
	}
	return nil
}

// allowsRemoteRun reports whether no option describes this machine as a node.
func (o Options) allowsRemoteRun() bool {
	return o.NodeName == "" && len(o.Roles) == 0 && o.FleetRequest == nil && !o.readsAnotherRoot() &&
		(o.Phase == "" || o.Phase == checks.Health)
}

// parseServers returns the value of --servers for the one cluster that is selected.
func parseServers(lists []string, selection runner.Selection) (remote.Servers, error) {
	for _, cluster := range remote.Clusters {
		if selection.HasOnlyModules(cluster.Subject) {
			return remote.ParseServers(cluster, strings.Join(lists, ","))
		}
	}

	if slices.Contains(xslices.Map(selection.RequestedNames(), checkid.SubjectOf), mesh.Module.Name) {
		return remote.Servers{}, errors.New("only its own nodes can check Consul, so run carbonio-check fleet consul -i INVENTORY, which uses SSH")
	}
	return remote.Servers{}, fmt.Errorf("name exactly one of kafka, postgres and ldap, or checks of one of them; example: %s", remote.Kafka.Example())
}

// buildForServers returns the scope of a run with --servers. Its discovery may take as long as one probe.
func (b scopeBuilder) buildForServers(ctx context.Context) (checks.Scope, error) {
	servers, err := parseServers(b.opts.Servers, b.selection)
	if err != nil {
		return checks.Scope{}, fmt.Errorf("--servers: %w", err)
	}

	ctx, cancel := context.WithTimeout(ctx, cmp.Or(b.opts.Timeout, runner.DefaultTimeout))
	defer cancel()

	topology, err := discovery.FromServers(ctx, b.host.Network, servers)
	if err != nil {
		return checks.Scope{}, fmt.Errorf("--servers: %w", err)
	}

	scope, err := b.remoteScope(topology)
	scope.Notes = append(noteAliases(servers, topology), noteDetours(topology)...)
	return scope, err
}

// noteAliases returns a note for each typed server that is no member of its own, because another name reaches the same one.
// Kafka gets none, because such a server may be a controller, and its table of members is complete whatever was typed.
func noteAliases(servers remote.Servers, topology platform.Topology) []string {
	if servers.Cluster == remote.Kafka {
		return nil
	}

	var notes []string
	for _, server := range servers.List {
		isServer := func(node platform.Node) bool {
			return remote.HostOf(node.Name) == server.Host && node.Port == server.Port
		}
		if !slices.ContainsFunc(topology.Nodes, isServer) {
			notes = append(notes, server.String()+" is another name for one of the other servers, which counts once")
		}
	}
	return notes
}

// noteDetours returns a note for each typed server that has answered as a member that Patroni lists at another address.
// The report names that member after the typed server, which may be a tunnel or a load balancer.
func noteDetours(topology platform.Topology) []string {
	if topology.Discovery == nil {
		return nil
	}

	var notes []string
	for _, node := range xslices.Filter(topology.Nodes, remote.IsTyped) {
		member := topology.Discovery.PatroniMembers[node.Name]
		if member.Name != "" && member.PostgresPort == 0 && !strings.EqualFold(member.Name, node.Name) {
			notes = append(notes, fmt.Sprintf("%s stands for the member %q, which Patroni lists at another address", node.Name, member.Name))
		}
	}
	return notes
}

// mayRunRemotely reports whether the run can query the inventory's clusters if this machine is not one of its nodes.
// A list of names does not say which nodes are their members.
func (b scopeBuilder) mayRunRemotely(inventory *platform.Inventory) bool {
	subjects := xslices.Map(remote.Clusters, func(cluster remote.Cluster) string { return cluster.Subject })
	return inventory != nil && !inventory.IsHostList && b.selection.HasOnlyModules(subjects...) && b.opts.allowsRemoteRun()
}

// buildOutsideInventory returns the scope of a run on a machine that the inventory lacks.
func (b scopeBuilder) buildOutsideInventory(ctx context.Context, inventory *platform.Inventory) (checks.Scope, error) {
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()

	topology := b.resolveRemoteNodes(ctx, inventory.Topology())
	for _, cluster := range remote.Clusters {
		isAboutCluster := func(name string) bool { return checkid.SubjectOf(name) == cluster.Subject }
		if !slices.ContainsFunc(b.selection.RequestedNames(), isAboutCluster) {
			continue
		}
		if err := rejectSharedAddress(cluster.Members(topology)); err != nil {
			return checks.Scope{}, err
		}
	}
	return b.remoteScope(topology)
}

// resolveRemoteNodes returns the topology with the nodes' addresses. Unlike on a node, a name may lead to a loopback
// address, as at the end of a tunnel.
func (b scopeBuilder) resolveRemoteNodes(ctx context.Context, topology platform.Topology) platform.Topology {
	var mutex sync.Mutex
	loopbackByName := map[string]netip.Addr{}

	topology = topology.ResolveAddresses(platform.AddressesByHostName(readHostsFile(b.host)), func(name string) ([]netip.Addr, error) {
		addresses, err := b.host.Network.Lookup(ctx, name)
		if loopbacks := xslices.Filter(addresses, netip.Addr.IsLoopback); len(loopbacks) > 0 {
			mutex.Lock()
			defer mutex.Unlock()
			loopbackByName[name] = slices.MinFunc(loopbacks, netip.Addr.Compare)
		}
		return addresses, err
	})

	for node := range xslices.Pointers(topology.Nodes) {
		node.Address = cmp.Or(node.Address, loopbackByName[node.Name])
	}
	return topology
}

// rejectSharedAddress returns an error if two members have one address. A server that is compared with itself would seem
// to have a perfect replica.
func rejectSharedAddress(members []platform.Node) error {
	nameByAddress := map[netip.Addr]string{}
	for _, node := range members {
		if other, isTaken := nameByAddress[node.Address]; isTaken && node.Address.IsValid() {
			return fmt.Errorf("%s and %s both have the address %s on this machine; if they are two members, name them with --servers HOST:PORT,HOST:PORT",
				other, node.Name, node.Address)
		}
		nameByAddress[node.Address] = node.Name
	}
	return nil
}

func (b scopeBuilder) remoteScope(topology platform.Topology) (checks.Scope, error) {
	vantage := checks.Vantage{
		Node:        remote.VantageName,
		Phase:       checks.Health,
		Release:     platform.Newest,
		ReleaseFrom: checks.ReleaseFromDefault,
		IsRemote:    true,
	}

	// A release that is installed on this machine says nothing about the servers.
	if b.opts.Release != "" {
		var err error
		if vantage.Release, vantage.ReleaseFrom, err = b.detectRelease(); err != nil {
			return checks.Scope{}, err
		}
	}
	return checks.Scope{Topology: topology, Release: vantage.Release, Vantages: []checks.Vantage{vantage}}, nil
}

// removeLogins deletes the logins of a default configuration, which may describe another platform.
func removeLogins(scope *checks.Scope) {
	count := len(scope.Settings)
	maps.DeleteFunc(scope.Settings, func(key string, _ any) bool { return strings.HasPrefix(key, "logins.") })

	if len(scope.Settings) < count {
		scope.Notes = append(scope.Notes, "the configured logins are not used, because a remote run takes them only from a file named with -c")
	}
}
