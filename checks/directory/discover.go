package directory

// This file reads LDAP for package discovery, which finds a platform's nodes without an inventory.

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/ldapclient"
	"carbonio-check/platform"
)

const (
	// maxListedServers limits the entries below cn=servers. A platform with more is not discovered.
	maxListedServers = 5000
	// maxListedDomains limits the domains that are read. A provider may host many thousands.
	maxListedDomains = 100

	domainFilter = "(objectClass=zimbraDomain)"

	// databaseConfigPattern matches the files in which slapd stores the configuration of its mdb databases.
	databaseConfigPattern = "/opt/zextras/data/ldap/config/cn=config/olcDatabase=*mdb.ldif"
)

// A Listing holds the servers and the mail domains that LDAP lists.
type Listing struct {
	Servers []ListedServer
	// Domains holds the domains that accept mail, among the first hundred and the default domain.
	Domains []string
	// DefaultDomain and PublicHostname are zimbraDefaultDomainName and zimbraPublicServiceHostname of the global
	// configuration.
	DefaultDomain, PublicHostname string
}

// A ListedServer is a server's entry in LDAP.
type ListedServer struct {
	Name string
	// Services holds the values of zimbraServiceEnabled, such as "mta".
	Services []string
}

// ReadListing logs in to the LDAP server on a node, and returns the servers and domains that it lists. It uses the
// setting logins.directory, or else the node's own login. Like the probes, it sends the password only to a server that
// it has authenticated. A node that is listed in [platform.DiscoveredOnThisNode] is reached through its socket.
// The errors quote nothing that the server sent after it got the password.
func ReadListing(ctx context.Context, host checks.Host, scope checks.Scope, node platform.Node) (Listing, error) {
	logins, err := loadListingLogins(host, scope)
	if err != nil {
		return Listing{}, err
	}

	session, err := ldapclient.DialAuthenticated(ctx, host, ldapclient.Server{
		Name:    node.Name,
		Address: netip.AddrPortFrom(node.Address, ldapPort),
		IsLocal: slices.Contains(node.ListedIn, platform.DiscoveredOnThisNode),
	})
	if err != nil {
		return Listing{}, err
	}
	defer session.Close()

	if err := session.LogIn(logins); err != nil {
		return Listing{}, err
	}
	return readListing(session)
}

func loadListingLogins(host checks.Host, scope checks.Scope) ([]ldapclient.Login, error) {
	setting := loginSetting.Value(scope)
	if setting.User == "" {
		return ldapclient.ReadingLogins(host)
	}

	login, err := loadCredentials(host, serversParams{Login: setting})
	return []ldapclient.Login{login}, err
}

func readListing(s *ldapclient.Session) (Listing, error) {
	var listing Listing
	var err error
	if listing.Servers, err = readServers(s); err != nil {
		return Listing{}, err
	}
	if listing.Domains, err = readMailDomains(s, domainFilter); err != nil {
		return Listing{}, err
	}

	entries, err := s.Search(ldapclient.EntryAt("cn=config,cn=zimbra", "zimbraDefaultDomainName", "zimbraPublicServiceHostname"))
	if ldapclient.IsNoSuchObject(err) {
		return listing, nil
	}
	if err != nil {
		return Listing{}, fmt.Errorf("the global configuration cannot be read: %s", ldapclient.DescribeResultCode(err))
	}

	for _, entry := range entries {
		listing.DefaultDomain = entry.GetEqualFoldAttributeValue("zimbraDefaultDomainName")
		listing.PublicHostname = entry.GetEqualFoldAttributeValue("zimbraPublicServiceHostname")
	}

	if listing.DefaultDomain == "" || slices.Contains(listing.Domains, listing.DefaultDomain) {
		return listing, nil
	}

	// The default domain need not be among the first that the server returns.
	defaultDomain, err := readMailDomains(s,
		"(&"+domainFilter+"(zimbraDomainName="+ldapclient.EscapeFilter(listing.DefaultDomain)+"))")
	if err != nil {
		return Listing{}, err
	}
	listing.Domains = append(listing.Domains, defaultDomain...)
	return listing, nil
}

// readServers returns the entries below cn=servers. Every Carbonio has at least one, so an empty result is an error.
func readServers(s *ldapclient.Session) ([]ListedServer, error) {
	query := ldapclient.Children("cn=servers,cn=zimbra", ldapclient.AnyEntry, "cn", "zimbraServiceHostname", "zimbraServiceEnabled")
	query.MaxResults = maxListedServers

	entries, err := s.Search(query)
	if err != nil {
		return nil, fmt.Errorf("the server entries cannot be read: %s", ldapclient.DescribeResultCode(err))
	}
	if len(entries) > maxListedServers {
		return nil, errors.New("the server has sent more entries than were requested")
	}
	if len(entries) == 0 {
		return nil, errors.New("this login cannot read any server entry")
	}

	var servers []ListedServer
	for _, entry := range entries {
		name := entry.GetEqualFoldAttributeValue("zimbraServiceHostname")
		if name == "" {
			name = entry.GetEqualFoldAttributeValue("cn")
		}
		servers = append(servers, ListedServer{
			Name:     name,
			Services: entry.GetEqualFoldAttributeValues("zimbraServiceEnabled"),
		})
	}
	return servers, nil
}

// readMailDomains returns the domains that match the filter and accept mail, including alias domains.
func readMailDomains(s *ldapclient.Session, filter string) ([]string, error) {
	query := ldapclient.Subtree("", filter, "zimbraDomainName", "zimbraDomainStatus", "zimbraMailStatus")
	query.MaxResults = maxListedDomains

	entries, err := s.Search(query)
	if err != nil && !ldapclient.IsCut(err) && !ldapclient.IsNoSuchObject(err) {
		return nil, fmt.Errorf("the domain entries cannot be read: %s", ldapclient.DescribeResultCode(err))
	}

	var domains []string
	for _, entry := range entries {
		name := entry.GetEqualFoldAttributeValue("zimbraDomainName")
		isClosed := slices.Contains([]string{"closed", "shutdown"}, entry.GetEqualFoldAttributeValue("zimbraDomainStatus"))
		if name != "" && !isClosed && entry.GetEqualFoldAttributeValue("zimbraMailStatus") != "disabled" {
			domains = append(domains, name)
		}
	}
	return domains, nil
}

// ReadSyncreplProviders returns the hosts from which this node's LDAP server replicates. It reads the files behind
// cn=config, so it also works while the server is stopped.
func ReadSyncreplProviders(host checks.Host) ([]string, error) {
	files, err := host.Glob(databaseConfigPattern)
	if err != nil {
		return nil, err
	}

	var providers []string
	for _, file := range files {
		ldif, err := host.ReadFile(file)
		if err != nil {
			return nil, err
		}

		for _, value := range parseLDIFValues(ldif, "olcSyncrepl") {
			if provider := ldapURLHost(parseAgreement(value).Provider); provider != "" {
				providers = append(providers, provider)
			}
		}
	}
	return providers, nil
}

// parseLDIFValues returns the values of an attribute in an LDIF text (RFC 2849).
func parseLDIFValues(ldif, attribute string) []string {
	var values []string
	for line := range strings.Lines(strings.ReplaceAll(ldif, "\n ", "")) {
		name, value, _ := strings.Cut(line, ":")
		if !strings.EqualFold(name, attribute) {
			continue
		}

		if encoded, isBase64 := strings.CutPrefix(value, ":"); isBase64 {
			decoded, _ := base64.StdEncoding.DecodeString(strings.TrimSpace(encoded)) // slapd would not load a bad value.
			value = string(decoded)
		}
		values = append(values, strings.TrimSpace(value))
	}
	return values
}
