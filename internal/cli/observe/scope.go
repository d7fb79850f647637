package observe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/control"
	"carbonio-check/checks/network"
	"carbonio-check/checks/s3"
	"carbonio-check/discovery"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/ldapurl"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/model/stage"
	"carbonio-check/internal/probe/confine"
	"carbonio-check/internal/probe/installation"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/internal/secrets"
	"carbonio-check/machine"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// resolveTimeout limits the DNS lookups at the start of a run. They find this machine's full hostname, and the node
// addresses that are neither in the inventory nor in /etc/hosts. The limit can be short, because the DNS checks later
// report a name server that does not respond.
const resolveTimeout = 2 * time.Second

// maxHostsFileBytes limits the size of the /etc/hosts in which the nodes are looked up. It is larger than the limit
// of the hosts checks, because a file with a long block list still contains the addresses of the nodes.
const maxHostsFileBytes = 8 << 20

// BuildScope returns the scope of a run on this machine (the node's identity, topology, release and settings), and the
// checks.Host through which the probes access the machine.
func BuildScope(
	ctx context.Context, env app.Env, opts Options, selection runner.Selection,
) (checks.Scope, checks.Host, error) {
	host, err := openHost(env, opts, selection)
	if err != nil {
		return checks.Scope{}, host, err
	}
	loaded, err := LoadConfig(env.Suite, opts)
	if err != nil {
		return checks.Scope{}, host, err
	}
	if err := loaded.ValidateCustomIDs(selection); err != nil {
		return checks.Scope{}, host, err
	}

	host.Secret = opts.typedLogin.addPasswordTo(loaded.RestrictSecrets(host.Secret))
	if opts.FleetRequest != nil {
		host.Secret = opts.FleetRequest.LookupSecret
	}
	if env.DebugRedactor != nil {
		host = env.DebugRedactor.WatchHost(host)
	}
	if opts.Kind == runkind.Outages {
		host = confine.Commands(host)
	}

	scope, err := scopeBuilder{opts: opts, selection: selection, host: host, settings: loaded.Settings}.build(ctx)
	if err != nil {
		return checks.Scope{}, host, err
	}

	if opts.Kind == runkind.Outages {
		if scope.Self().Phase != checks.Health {
			return checks.Scope{}, host, errOutagesBeforeInstallation
		}
		// The network is confined only now, because the discovery has to find the nodes first.
		host = confine.Network(host, scope)
	}

	notesOnServers := scope.Notes
	loaded.ApplyTo(&scope)
	scope.Notes = slices.Concat(scope.Notes, notesOnServers)
	if remote.IsRun(scope) && !opts.NamesConfig {
		removeLogins(&scope)
	}
	opts.typedLogin.applyTo(&scope)
	chooseBucketStyle(ctx, scope, host)
	if opts.Bucket.Name != "" {
		soleserver.NamedSetting.Set(&scope.Inputs, s3.BucketsSetting.Name())
	}
	soleserver.ApplyScenario(&scope, nil)
	setFleetInputs(&scope.Inputs, opts)

	// On a healthy network, that check would otherwise have nothing to show to somebody who has asked for it.
	if slices.Contains(selection.RequestedNames(), checkid.NetworkPath) {
		scope.Settings["--trace"] = true
	}
	return scope, host, nil
}

// openHost returns the machine to probe. On a system that cannot be probed, an inventory can still be checked,
// with a host that only reads files.
func openHost(env app.Env, opts Options, selection runner.Selection) (checks.Host, error) {
	if selectsOnlyInventoryChecks(selection) && !machine.Supported {
		return machine.FilesOnlyHost(opts.Root)
	}
	return env.NewHost(opts.Root, opts.Timeout)
}

// selectsOnlyInventoryChecks reports whether only checks of the inventory file are selected. They need no network.
func selectsOnlyInventoryChecks(selection runner.Selection) bool {
	return selection.HasOnlyModules("inventory")
}

// setFleetInputs sets the inputs that the modules need on a node of a fleet run.
func setFleetInputs(inputs *checks.Inputs, opts Options) {
	if opts.FleetRequest != nil && opts.FleetRequest.ControlNodeTestsLogins {
		// The control node tests its Ansible and the SSH logins, so this node must not, even if it has Ansible. An empty
		// map tells that to the module "control".
		control.FleetVisits.Set(inputs, map[string]control.Visit{})
	}
	if request := opts.FleetRequest; request != nil {
		roundtrip.InFleet.Set(inputs, true)
		soleserver.NodesListen.Set(inputs, request.NodesListen)
		if records := request.RoundTripRecords(); records != nil {
			roundtrip.Schedule.Set(inputs, records)
		}
	}
	if opts.ListenFile != "" {
		network.ListenFile.Set(inputs, opts.ListenFile)
	}
}

// A scopeBuilder determines the parts of a scope that depend on the machine.
type scopeBuilder struct {
	opts      Options
	selection runner.Selection
	host      checks.Host
	settings  checks.Settings
}

// build returns a scope with the topology, the releases and the description of this node, but without settings.
func (b scopeBuilder) build(ctx context.Context) (checks.Scope, error) {
	if len(b.opts.Servers) > 0 {
		return b.buildForServers(ctx)
	}
	if b.checksOnlyEndpoint() {
		return b.remoteScope(platform.Topology{})
	}

	inventory, err := b.loadInventory()
	if err != nil {
		return checks.Scope{}, err
	}

	hostname := b.nameForInventoryLookup(ctx)
	if inventory, err = b.withThisMachine(inventory, hostname); err != nil {
		return checks.Scope{}, err
	}
	if b.mayRunRemotely(inventory) {
		if _, isNode := findNodeName(inventory.Topology(), hostname); !isNode {
			return b.buildOutsideInventory(ctx, inventory)
		}
	}
	return b.buildForNode(ctx, hostname, inventory)
}

// buildForNode returns the scope of a run that examines this machine.
func (b scopeBuilder) buildForNode(ctx context.Context, hostname string, inventory *platform.Inventory) (checks.Scope, error) {
	installed, hasUnpackaged, err := b.installedComponents(ctx, inventory)
	if err != nil {
		return checks.Scope{}, err
	}
	isInstalled := len(installed) > 0

	upgradeTarget, err := b.upgradeTargetRelease(isInstalled)
	if err != nil {
		return checks.Scope{}, err
	}

	vantage := checks.Vantage{Phase: b.nodePhase(isInstalled), IsImage: b.opts.readsAnotherRoot()}
	vantage.Stage, vantage.IsNamed = b.nodeStage(ctx, isInstalled, hasUnpackaged)
	if vantage.Release, vantage.ReleaseFrom, err = b.detectRelease(); err != nil {
		return checks.Scope{}, err
	}

	// Some of the packages say nothing about the roles that the node is to have, and there is no platform to discover.
	if vantage.Stage.IsPartial() {
		installed = nil
	}

	var topology platform.Topology
	if vantage.Node, topology, err = b.loadTopology(ctx, hostname, inventory, installed); err != nil {
		return checks.Scope{}, err
	}

	isRunning := len(installed) > 0 || vantage.Stage == stage.Running
	if topology, err = b.withStatedRoles(topology, vantage.Node, isRunning); err != nil {
		return checks.Scope{}, err
	}

	if vantage.Phase == checks.Health {
		self, _ := topology.Node(vantage.Node)
		vantage.Edition = discovery.Edition(ctx, b.host, self.Components)

		// The error is ignored, because the URL only helps to find the cause of a failed query.
		urls, _ := carbonio.LocalConfig(b.host, "ldap_url")
		vantage.LDAPURL = ldapurl.Normalize(urls)
	}

	// An inventory, a control node and a mounted image are checked without root.
	vantage.Unprivileged = !b.selection.RunsAnywhere() && !b.opts.readsAnotherRoot() && b.host.Machine.UID() != 0

	// The error is ignored, because the check "system.os" reports a missing os-release file.
	vantage.OS, _ = machine.ReadOS(b.host)
	return checks.Scope{
		Topology:         topology,
		Release:          vantage.Release,
		Upgrade:          upgradeTarget,
		IsUpgradeAssumed: b.opts.IsUpgradeAssumed || b.opts.FleetRequest != nil && b.opts.FleetRequest.IsUpgradeAssumed,
		Vantages:         []checks.Vantage{vantage},
	}, nil
}

// installedComponents returns the Carbonio components that are installed on this machine. If the user gave an inventory
// and a --phase other than "upgrade", the components are not needed. The function then returns nil, which saves a
// search of 3 ms. hasUnpackaged is set if the machine has a component that is not one of Carbonio's packages.
func (b scopeBuilder) installedComponents(
	ctx context.Context, inventory *platform.Inventory,
) (installed []platform.Component, hasUnpackaged bool, err error) {
	isPhaseGiven := b.opts.Phase != ""
	if isPhaseGiven && b.opts.Phase != checks.Upgrade && inventory != nil && !inventory.IsHostList {
		return nil, false, nil
	}

	installed, err = machine.InstalledComponents(ctx, b.host)
	if err != nil && !isPhaseGiven && !selectsOnlyInventoryChecks(b.selection) {
		return nil, false, fmt.Errorf("cannot determine whether Carbonio is installed here: %w; use --phase", err)
	}

	unpackaged := discovery.UnpackagedComponents(ctx, b.host)
	for _, component := range unpackaged {
		if !b.opts.NoDiscovery && !slices.Contains(installed, component) {
			installed = append(installed, component)
		}
	}
	return installed, len(unpackaged) > 0, nil
}

// nodeStage returns the stage of this node's installation, or "" if it is unknown or not needed. The phases health and upgrade
// state that the node is running. So does Kafka or Patroni on a node without carbonio-core, which needs no bootstrap.
func (b scopeBuilder) nodeStage(ctx context.Context, isInstalled, hasUnpackaged bool) (current stage.Stage, isNamed bool) {
	if b.opts.Phase == checks.Health || b.opts.Phase == checks.Upgrade && isInstalled {
		return stage.Running, false
	}
	if selectsOnlyInventoryChecks(b.selection) {
		return "", false
	}

	ctx, cancel := context.WithTimeout(ctx, cmp.Or(b.opts.Timeout, runner.DefaultTimeout))
	defer cancel()

	// system.installation or system.leftovers reports the error.
	signs, err := installation.Observe(ctx, b.host)
	switch {
	case hasUnpackaged && !signs.HasCore:
		return stage.Running, false
	case err != nil && signs.Stage() == stage.Clean:
		return "", false
	}
	return signs.Stage(), signs.Stage() == stage.Unfinished && signs.BootstrapStep != ""
}

// upgradeTargetRelease returns the release given with --to, or the zero release outside of --phase upgrade.
func (b scopeBuilder) upgradeTargetRelease(isInstalled bool) (platform.Release, error) {
	if b.opts.Phase != checks.Upgrade {
		return platform.Release{}, nil
	}

	target, err := platform.ParseRelease(b.opts.UpgradeTo)
	if err != nil {
		return platform.Release{}, fmt.Errorf("--to: %w", err)
	}
	if !isInstalled && !b.selection.RunsAnywhere() {
		return platform.Release{}, errors.New(
			"there is nothing to upgrade because Carbonio is not installed on this machine; before an installation, run carbonio-check all --phase preinstall")
	}
	return target, nil
}

// nodePhase returns the phase in which this node is checked: before or after the installation of Carbonio. It never
// returns the phase "upgrade", which applies only to the platform as a whole.
func (b scopeBuilder) nodePhase(isInstalled bool) checks.Phase {
	switch {
	case b.opts.Phase != "" && b.opts.Phase != checks.Upgrade:
		return b.opts.Phase
	case isInstalled:
		return checks.Health
	}
	return checks.Preinstall
}

// detectRelease returns the release against which this node is judged, and where that release comes from.
func (b scopeBuilder) detectRelease() (release platform.Release, source string, err error) {
	if b.opts.Release != "" {
		release, err = platform.ParseRelease(b.opts.Release)
		return release, "--release", err
	}

	release, source, err = machine.ReadRelease(b.host)
	if err != nil {
		return platform.Newest, checks.ReleaseFromDefault + ", because " + err.Error(), nil
	}
	if !release.IsZero() {
		return release, source, nil
	}

	// A node that runs only Kafka has no version file, but ZooKeeper shows that its release is an old one.
	if hasZooKeeper, _ := carbonio.HasZooKeeper(b.host); hasZooKeeper {
		return platform.Release25_6, checks.ReleaseFromZooKeeperDefault, nil
	}
	return platform.Newest, checks.ReleaseFromDefault, nil
}

// loadTopology returns this node's name and the platform's topology, with the addresses resolved.
// Without an inventory, an installed node discovers the topology. Any other node takes it from the list of names,
// or derives it from /etc/hosts.
func (b scopeBuilder) loadTopology(
	ctx context.Context, nodeName string, inventory *platform.Inventory, installed []platform.Component,
) (string, platform.Topology, error) {
	resolveCtx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()

	hostsLines := readHostsFile(b.host)
	if inventory == nil && b.shouldDiscover(installed) {
		return nodeName, b.discoverTopology(ctx, nodeName, installed, hostsLines), nil
	}

	var topology platform.Topology
	if inventory == nil {
		topology = topologyFromHostsFile(b.host, nodeName, installed, hostsLines)
	} else {
		topology = inventory.Topology()
		if inventoryName, found := findNodeName(topology, nodeName); found {
			nodeName = inventoryName
		} else if !b.selection.RunsAnywhere() {
			return "", platform.Topology{}, b.notInInventoryError(nodeName, inventory.File, topology)
		}
	}

	var lookup func(name string) ([]netip.Addr, error)
	if !selectsOnlyInventoryChecks(b.selection) {
		lookup = func(name string) ([]netip.Addr, error) { return b.host.Network.Lookup(resolveCtx, name) }
	}
	topology = topology.ResolveAddresses(platform.AddressesByHostName(hostsLines), lookup)

	self := slices.IndexFunc(topology.Nodes, func(node platform.Node) bool { return node.Name == nodeName })
	switch {
	case topology.HostList == nil, self < 0, len(installed) == 0:
	case b.shouldDiscover(installed):
		topology = withListedNodes(b.discoverTopology(ctx, nodeName, installed, hostsLines), topology)
	default:
		topology.Nodes[self].Components = installed
	}
	return nodeName, topology, nil
}

func readHostsFile(host checks.Host) []platform.HostsLine {
	// The error is ignored, because the check "hosts.syntax" reports an unreadable /etc/hosts.
	content, _ := host.ReadUpTo("etc/hosts", maxHostsFileBytes)
	return platform.ParseHosts(content)
}

// withListedNodes returns the discovered topology with the list of names, and with the nodes that only the list has.
func withListedNodes(discovered, listed platform.Topology) platform.Topology {
	discovered.HostList = listed.HostList
	for _, node := range listed.Nodes {
		if _, isDiscovered := discovered.Node(node.Name); !isDiscovered {
			discovered.Nodes = append(discovered.Nodes, node)
		}
	}
	return discovered
}

// shouldDiscover reports whether a run without an inventory should discover the platform.
func (b scopeBuilder) shouldDiscover(installed []platform.Component) bool {
	return len(installed) > 0 && b.opts.Phase != checks.Preinstall && !b.opts.NoDiscovery &&
		!selectsOnlyInventoryChecks(b.selection)
}

// discoverTopology discovers the platform. That may take as long as one probe.
func (b scopeBuilder) discoverTopology(
	ctx context.Context, nodeName string, installed []platform.Component, hosts []platform.HostsLine,
) platform.Topology {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(b.opts.Timeout, runner.DefaultTimeout))
	defer cancel()

	var known secrets.Set
	host := secrets.Watch(b.host, known.Add)

	// A node of a fleet learns its roles before it gets a secret, so it logs in to LDAP with its own credentials.
	settings := b.settings
	if b.opts.FleetRequest != nil {
		settings = maps.Clone(settings)
		delete(settings, "logins.directory")
	}

	topology := discovery.Discover(ctx, host, discovery.Request{
		Self:      nodeName,
		Installed: installed,
		Hosts:     hosts,
		Settings:  settings,
		FilesOnly: b.opts.readsAnotherRoot(),
	})

	// A gap may quote a server or a command. It is no observation, so the runner does not redact it.
	if topology.IsPartlyDiscovered() {
		secrets.RegisterInstalled(host)
		for i, gap := range topology.Discovery.Gaps {
			topology.Discovery.Gaps[i].Reason = known.RedactText(gap.Reason)
		}
	}
	return topology
}

// nameForInventoryLookup returns the name under which this machine is looked up in the inventory.
func (b scopeBuilder) nameForInventoryLookup(ctx context.Context) string {
	switch {
	case b.opts.NodeName != "":
		return strings.ToLower(b.opts.NodeName)
	case selectsOnlyInventoryChecks(b.selection):
		return kernelHostname(b.host)
	}

	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	return FullHostname(ctx, b.host)
}

// loadInventory returns the inventory of the run, or nil if none was given.
func (b scopeBuilder) loadInventory() (*platform.Inventory, error) {
	switch {
	case b.opts.FleetRequest != nil:
		return b.opts.FleetRequest.Inventory, nil
	case len(b.opts.InventoryPaths) == 0:
		return nil, nil
	}
	return platform.ReadInventory(nameListedHosts(b.host, b.opts.InventoryPaths)...)
}
