package directory

// This file reads LDAP for package discovery, which finds a platform's nodes without an inventory.

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/platform"
)

const (
	// carbonioUserDN is the login that every node has, for reading Carbonio's own entries.
	carbonioUserDN = "uid=zimbra,cn=admins,cn=zimbra"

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
	login, err := loadListingCredentials(host, scope)
	if err != nil {
		return Listing{}, err
	}

	params := serversParams{Servers: []ldapServer{{Name: node.Name, Address: node.Address}}}
	if slices.Contains(node.ListedIn, platform.DiscoveredOnThisNode) {
		params.LocalNode = node.Name
	}
	pool := newSessionPool(ctx, host, params)
	defer pool.closeAll()

	server := pool.Members[0]
	if err := pool.connectAuthenticated(server); err != nil {
		return Listing{}, err
	}

	if err := server.session.conn.Bind(login.user, login.password); err != nil {
		return Listing{}, fmt.Errorf("login as %s failed: %s", login.user, describeResultCode(err))
	}
	return server.session.readListing()
}

func loadListingCredentials(host checks.Host, scope checks.Scope) (ldapCredentials, error) {
	if login := loginSetting.Value(scope); login.User != "" {
		return loadCredentials(host, serversParams{Login: login})
	}

	password, err := carbonio.LocalConfig(host, "zimbra_ldap_password")
	if password != "" || err != nil {
		return ldapCredentials{user: carbonioUserDN, password: password}, err
	}
	if login, err := loadRootCredentials(host); err == nil {
		return login, nil
	}
	return ldapCredentials{}, errors.New("the local configuration has no zimbra_ldap_password")
}

// describeResultCode returns the name of the result code in err, without the text that the server added.
func describeResultCode(err error) string {
	if name := ldap.LDAPResultCodeMap[serverResultCode(err)]; name != "" && isServerRefusal(err) {
		return name
	}
	return "no valid response"
}

func (s *ldapSession) readListing() (Listing, error) {
	var listing Listing
	var err error
	if listing.Servers, err = s.readServers(); err != nil {
		return Listing{}, err
	}
	if listing.Domains, err = s.readMailDomains(domainFilter); err != nil {
		return Listing{}, err
	}

	result, err := s.conn.Search(newSearchRequest("cn=config,cn=zimbra", ldap.ScopeBaseObject, anyEntryFilter,
		"zimbraDefaultDomainName", "zimbraPublicServiceHostname"))
	if isNoSuchObject(err) {
		return listing, nil
	}
	if err != nil {
		return Listing{}, fmt.Errorf("the global configuration cannot be read: %s", describeResultCode(err))
	}

	for _, entry := range result.Entries {
		listing.DefaultDomain = entry.GetEqualFoldAttributeValue("zimbraDefaultDomainName")
		listing.PublicHostname = entry.GetEqualFoldAttributeValue("zimbraPublicServiceHostname")
	}

	if listing.DefaultDomain == "" || slices.Contains(listing.Domains, listing.DefaultDomain) {
		return listing, nil
	}

	// The default domain need not be among the first that the server returns.
	defaultDomain, err := s.readMailDomains(
		"(&" + domainFilter + "(zimbraDomainName=" + ldap.EscapeFilter(listing.DefaultDomain) + "))")
	if err != nil {
		return Listing{}, err
	}
	listing.Domains = append(listing.Domains, defaultDomain...)
	return listing, nil
}

// readServers returns the entries below cn=servers. Every Carbonio has at least one, so an empty result is an error.
func (s *ldapSession) readServers() ([]ListedServer, error) {
	request := newSearchRequest("cn=servers,cn=zimbra", ldap.ScopeSingleLevel, anyEntryFilter,
		"cn", "zimbraServiceHostname", "zimbraServiceEnabled")
	request.SizeLimit = maxListedServers
	request.EnforceSizeLimit = true

	result, err := s.conn.Search(request)
	if err != nil {
		return nil, fmt.Errorf("the server entries cannot be read: %s", describeResultCode(err))
	}
	if len(result.Entries) == 0 {
		return nil, errors.New("this login cannot read any server entry")
	}

	var servers []ListedServer
	for _, entry := range result.Entries {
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
func (s *ldapSession) readMailDomains(filter string) ([]string, error) {
	request := newSearchRequest("", ldap.ScopeWholeSubtree, filter,
		"zimbraDomainName", "zimbraDomainStatus", "zimbraMailStatus")
	request.SizeLimit = maxListedDomains

	result, err := s.conn.Search(request)
	if err != nil && !ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded) && !isNoSuchObject(err) {
		return nil, fmt.Errorf("the domain entries cannot be read: %s", describeResultCode(err))
	}

	var domains []string
	for _, entry := range result.Entries {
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
