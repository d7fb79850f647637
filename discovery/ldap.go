package discovery

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/directory"
	"carbonio-check/internal/words/limits"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// componentByService maps values of zimbraServiceEnabled to components (sources: setup.pl in carbonio-core-utils, and
// service-discover). LDAP does not record whether a directory server is a master, so all start as replicas.
var componentByService = map[string]platform.Component{
	"directory-server": platform.ComponentDirectoryReplica,
	"ldap":             platform.ComponentDirectoryReplica,
	"mailbox":          platform.ComponentMailstore,
	"mta":              platform.ComponentMTA,
	"proxy":            platform.ComponentProxy,
	"service-discover": platform.ComponentMesh,
}

// ldapConfig is what this node's files say about the LDAP servers.
type ldapConfig struct {
	// masters holds the masters, by the source that names them.
	masters map[platform.DiscoverySource][]hostRef
	// readers holds the servers in ldap_url, which may be replicas.
	readers []hostRef
	// isMaster is the value of ldap_is_master: "true", "false", or "" if it is not set.
	isMaster string
	// err is the reason why localconfig.xml could not be read.
	err error
}

// masterSources lists the sources that name LDAP masters, in the order in which the masters are asked.
var masterSources = []platform.DiscoverySource{
	platform.DiscoveredInLocalConfig, platform.DiscoveredInHAProxy, platform.DiscoveredInSyncrepl,
}

// discoverLDAP adds the servers that LDAP lists, and tells the LDAP masters from the replicas.
func (d *discoverer) discoverLDAP(ctx context.Context, haproxy haproxyConfig) {
	config := d.readLDAPConfig(haproxy)

	listing, err := d.queryLDAP(ctx, config)
	if err != nil {
		d.recordGap(platform.DiscoveredInLDAP, "%s", err)
	} else {
		d.addListing(listing)
	}

	d.assignLDAPRoles(ctx, config)
}

func (d *discoverer) readLDAPConfig(haproxy haproxyConfig) ldapConfig {
	config := ldapConfig{masters: map[platform.DiscoverySource][]hostRef{}}
	read := func(key string) string {
		value, err := carbonio.LocalConfig(d.host, key)
		config.err = cmp.Or(config.err, err)
		return value
	}

	// Until carbonio-bootstrap has run, the server's name is "localhost".
	if name := read("zimbra_server_hostname"); name != "localhost" {
		d.nodes.selfAlias = name
	}
	config.isMaster = read("ldap_is_master")
	config.readers = parseLDAPURLs(read("ldap_url"))
	masters := parseLDAPURLs(read("ldap_master_url"))

	// On a node without an LDAP server, the HA playbook points both URLs at the local HAProxy.
	if !d.isInstalled(platform.ComponentDirectory) {
		isLoopback := func(ref hostRef) bool { return isLocalOnly(d.nodes.nameCandidate(ref).Address) }
		config.readers = slices.DeleteFunc(config.readers, isLoopback)
		masters = slices.DeleteFunc(masters, isLoopback)
		if len(masters) == 0 {
			config.masters[platform.DiscoveredInHAProxy] = haproxy.ldapServers
		}
	} else if providers, err := directory.ReadSyncreplProviders(d.host); err != nil {
		d.recordGap(platform.DiscoveredInSyncrepl, "%s", describeFileError(err))
	} else {
		config.masters[platform.DiscoveredInSyncrepl] = hostRefs(providers)
	}

	config.masters[platform.DiscoveredInLocalConfig] = masters
	return config
}

// parseLDAPURLs returns the hosts in a list of URLs that are separated by spaces.
func parseLDAPURLs(urls string) []hostRef {
	var refs []hostRef
	for field := range strings.FieldsSeq(urls) {
		if parsed, err := url.Parse(field); err == nil && parsed.Hostname() != "" {
			refs = append(refs, hostRef{host: parsed.Hostname()})
		}
	}
	return refs
}

// queryLDAP returns the listing of the first LDAP server that replies. It asks only this node and the servers that this
// node's own files name, because they get its password.
func (d *discoverer) queryLDAP(ctx context.Context, config ldapConfig) (directory.Listing, error) {
	if d.request.FilesOnly {
		return directory.Listing{}, errors.New("--root reads only files")
	}

	ctx, cancel := checks.WithTimeFraction(ctx, ldapTimeFraction)
	defer cancel()

	scope := checks.Scope{Settings: d.request.Settings}
	listing, err := firstReply(ctx, d.listLDAPServersToAsk(ctx, config),
		func(ctx context.Context, server platform.Node) (directory.Listing, error) {
			return directory.ReadListing(ctx, d.host, scope, server)
		})

	switch {
	case err == nil || config.err == nil:
		return listing, err
	case errors.Is(config.err, fs.ErrNotExist):
		return listing, errors.New("this node has no localconfig.xml with the LDAP credentials")
	case errors.Is(config.err, fs.ErrPermission):
		return listing, errors.New("only root can read the LDAP credentials in localconfig.xml")
	}
	return listing, errors.New(describeFileError(config.err))
}

// listLDAPServersToAsk returns the servers under the names that their certificates should have.
// This node's own server comes first, and is marked so that it is reached through its socket.
func (d *discoverer) listLDAPServersToAsk(ctx context.Context, config ldapConfig) []platform.Node {
	ownName := cmp.Or(d.nodes.selfAlias, d.request.Self)
	hasOwnServer := d.isInstalled(platform.ComponentDirectory)

	var refs []hostRef
	if hasOwnServer {
		refs = append(refs, hostRef{host: ownName})
	}
	for _, source := range masterSources {
		refs = append(refs, config.masters[source]...)
	}

	var servers []platform.Node
	for i, server := range d.nodes.identify(ctx, append(refs, config.readers...)) {
		if isLocalOnly(server.Address) {
			server = platform.Node{Name: ownName, Address: netip.MustParseAddr("127.0.0.1")}
		}

		if i == 0 && hasOwnServer {
			server.ListedIn = []platform.DiscoverySource{platform.DiscoveredOnThisNode}
		}

		isSame := func(other platform.Node) bool { return other.Name == server.Name && other.Address == server.Address }
		if server.Name != "" && !slices.ContainsFunc(servers, isSame) {
			servers = append(servers, server)
		}
	}
	return servers
}

func (d *discoverer) addListing(listing directory.Listing) {
	d.recordSource(platform.DiscoveredInLDAP)
	d.recordKnown(platform.ComponentDirectory, platform.ComponentDirectoryReplica, platform.ComponentMesh,
		platform.ComponentMTA, platform.ComponentProxy, platform.ComponentMailstore)

	for _, server := range listing.Servers {
		if !isValidHostName(server.Name) {
			d.recordGap(platform.DiscoveredInLDAP, "it lists an invalid server name")
			continue
		}

		var components []platform.Component
		for _, service := range server.Services {
			if component, found := componentByService[service]; found {
				components = append(components, component)
			}
		}
		d.nodes.addListedServer(server.Name, components)
	}

	d.result.MailDomains = selectMailDomains(listing)

	// carbonio-bootstrap sets the public name to the node's name, which says nothing about the webmail.
	if platform.IsValidFQDN(listing.PublicHostname) && d.nodes.findByName(listing.PublicHostname) == nil {
		d.result.WebmailHostname = strings.ToLower(listing.PublicHostname)
	}
}

// selectMailDomains returns the default domain, if it accepts mail, followed by the others in alphabetical order.
func selectMailDomains(listing directory.Listing) []string {
	domains := xslices.SortedUnique(xslices.Map(xslices.Filter(listing.Domains, platform.IsValidFQDN), strings.ToLower))
	if i := indexFold(domains, listing.DefaultDomain); i >= 0 {
		domains = slices.Concat(domains[i:i+1], domains[:i], domains[i+1:])
	}
	return domains[:min(len(domains), limits.MaxMailDomains)]
}

// assignLDAPRoles makes each LDAP server either a master or a replica.
func (d *discoverer) assignLDAPRoles(ctx context.Context, config ldapConfig) {
	// Masters and replicas have the same package.
	if self := d.nodes.self(); config.isMaster == "false" {
		replaceComponent(self, platform.ComponentDirectory, platform.ComponentDirectoryReplica)
	}

	for _, source := range masterSources {
		masters := config.masters[source]
		if source == platform.DiscoveredInLocalConfig && d.isServiceName(ctx, masters) {
			continue
		}
		if len(d.addMembers(ctx, source, platform.ComponentDirectory, masters)) > 0 {
			d.recordKnown(platform.ComponentDirectory)
		}
	}

	// If no file names a master, nothing shows that any server is a replica.
	hasMaster := len(d.nodes.with(platform.ComponentDirectory)) > 0
	for i := range d.nodes.nodes {
		node := &d.nodes.nodes[i]
		if node.Has(platform.ComponentDirectory) || !hasMaster && node != d.nodes.self() {
			replaceComponent(node, platform.ComponentDirectoryReplica, platform.ComponentDirectory)
		}
	}
}

// isServiceName reports whether the only master in ldap_master_url is none of LDAP's servers. It then is the name of a
// load balancer or a floating address, and not a node.
func (d *discoverer) isServiceName(ctx context.Context, masters []hostRef) bool {
	return d.hasRead(platform.DiscoveredInLDAP) && len(masters) == 1 &&
		d.nodes.find(d.nodes.identify(ctx, masters)[0]) == nil
}

// replaceComponent gives the node one component in place of another, if it has the other.
func replaceComponent(node *platform.Node, old, replacement platform.Component) {
	if i := slices.Index(node.Components, old); i >= 0 {
		node.Components = xslices.AppendMissing(slices.Delete(node.Components, i, i+1), replacement)
	}
}
