package provisioning

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks/cluster"
	"carbonio-check/internal/probe/ldapclient"
	"carbonio-check/internal/x/xslices"
)

const (
	// The places of these entries are those of LdapDIT.java in carbonio-mailbox.
	globalConfigDN = "cn=config,cn=zimbra"
	defaultCOSDN   = "cn=default,cn=cos,cn=zimbra"
	serversDN      = "cn=servers,cn=zimbra"
	accountsRDN    = "ou=people"

	userFilter = "(&(objectClass=zimbraAccount)(!(zimbraAccountStatus=closed))" +
		"(!(zimbraIsSystemAccount=TRUE))(!(zimbraIsSystemResource=TRUE))" +
		"(!(zimbraIsAdminAccount=TRUE))(!(zimbraIsDelegatedAdminAccount=TRUE)))"

	// domainPageSize keeps a page of domains with their DKIM keys below the limit of a connection.
	domainPageSize = 1000
	// maxPeers keeps the servers below that limit too.
	maxPeers = 1000
)

var (
	serverAttributes = slices.Concat(ownServerAttributes, inheritedServerAttributes)
	domainAttributes = slices.Concat(ownDomainAttributes, inheritedDomainAttributes)
	globalAttributes = slices.Concat(ownGlobalAttributes, inheritedServerAttributes, inheritedDomainAttributes)
)

// readSnapshot reads everything over a session that has logged in.
func readSnapshot(session *ldapclient.Session, serverName string) (*Snapshot, error) {
	var snapshot Snapshot
	var err error

	if snapshot.Global, err = readEntry(session, globalConfigDN, "", globalAttributes); err != nil {
		return nil, describeFailure("the global configuration", err)
	}
	if snapshot.Server, err = readEntry(session, ldapclient.ChildDN("cn", serverName, serversDN), serverName, serverAttributes); err != nil {
		return nil, describeFailure("the server "+serverName, err)
	}
	snapshot.Server.inherit(snapshot.Global, inheritedServerAttributes)

	if snapshot.Peers, err = readPeers(session, serverName, snapshot.Global); err != nil {
		return nil, describeFailure("the other servers", err)
	}

	snapshot.DefaultCOS, err = readEntry(session, defaultCOSDN, "default", cosAttributes)
	if err != nil && !ldapclient.IsNoSuchObject(err) {
		return nil, describeFailure("the default class of service", err)
	}

	if snapshot.SystemAccounts, err = readSystemAccounts(session, snapshot.Global.Value(amavisQuarantineAccount)); err != nil {
		return nil, describeFailure("the system accounts", err)
	}
	if snapshot.Domains, err = readDomains(session, snapshot.Global); err != nil {
		return nil, err
	}
	return &snapshot, nil
}

// describeFailure returns an error that quotes nothing that the server has sent, because the server knows the password.
func describeFailure(what string, err error) error {
	return fmt.Errorf("the search for %s failed (%s)", what, ldapclient.DescribeResultCode(err))
}

func readEntry(session *ldapclient.Session, dn, name string, attributes []Attribute) (Entry, error) {
	entries, err := session.Search(ldapclient.EntryAt(dn, namesOf(attributes)...))
	if err != nil || len(entries) == 0 {
		return Entry{}, cmp.Or(err, ldapclient.ErrNoSuchObject)
	}
	return convertEntry(entries[0], name, attributes), nil
}

func namesOf(attributes []Attribute) []string {
	return xslices.Map(attributes, func(attribute Attribute) string { return string(attribute) })
}

func convertEntry(found *ldapclient.Entry, name string, attributes []Attribute) Entry {
	entry := Entry{Name: name, values: map[Attribute][]string{}}
	for _, attribute := range attributes {
		if values := found.GetEqualFoldAttributeValues(string(attribute)); len(values) > 0 {
			entry.values[attribute] = values
		}
	}
	return entry
}

func readPeers(session *ldapclient.Session, serverName string, global Entry) ([]Entry, error) {
	query := ldapclient.Children(serversDN, "(|(zimbraServiceEnabled=proxy)(zimbraServiceEnabled=mailbox))",
		append(namesOf(serverAttributes), "cn")...)
	query.MaxResults = maxPeers

	entries, err := session.Search(query)
	if err != nil && !ldapclient.IsCut(err) {
		return nil, err
	}

	var peers []Entry
	for _, found := range entries {
		if name := strings.ToLower(found.GetEqualFoldAttributeValue("cn")); !strings.EqualFold(name, serverName) {
			peer := convertEntry(found, name, serverAttributes)
			peer.inherit(global, inheritedServerAttributes)
			peers = append(peers, peer)
		}
	}
	return peers, nil
}

// readSystemAccounts returns some of the system accounts. Each domain may have one for its address list, so the
// quarantine need not be among the first, and is searched for by itself then.
func readSystemAccounts(session *ldapclient.Session, quarantine string) ([]Account, error) {
	search := func(filter string) ([]*ldapclient.Entry, error) {
		return session.Search(ldapclient.Subtree("", filter, string(mailDeliveryAddress), string(mailHost)))
	}

	entries, err := search(systemAccountFilter)
	if ldapclient.IsCut(err) {
		var more []*ldapclient.Entry
		more, err = search(fmt.Sprintf("(&%s(%s=%s))", systemAccountFilter, mailDeliveryAddress, ldapclient.EscapeFilter(quarantine)))
		entries = append(entries, more...)
	}
	if err != nil && !ldapclient.IsNoSuchObject(err) {
		return nil, err
	}

	var accounts []Account
	for _, entry := range entries {
		account := Account{
			Address:  strings.ToLower(entry.GetEqualFoldAttributeValue(string(mailDeliveryAddress))),
			MailHost: strings.ToLower(entry.GetEqualFoldAttributeValue(string(mailHost))),
		}
		if account.Address != "" && !slices.Contains(accounts, account) {
			accounts = append(accounts, account)
		}
	}
	return accounts, nil
}

// A storedDomain is a domain with its place in LDAP.
type storedDomain struct {
	Domain
	dn string
}

func readDomains(session *ldapclient.Session, global Entry) ([]Domain, error) {
	query := ldapclient.Subtree("", "(objectClass=zimbraDomain)", namesOf(domainAttributes)...)

	var domains []*storedDomain
	for page, err := range session.SearchPages(query, domainPageSize) {
		if err != nil && !ldapclient.IsNoSuchObject(err) {
			return nil, describeFailure("the domains", err)
		}
		if len(domains)+len(page) > MaxDomains {
			return nil, fmt.Errorf("it has more than %d domains", MaxDomains)
		}

		for _, found := range page {
			entry := convertEntry(found, strings.ToLower(found.GetEqualFoldAttributeValue(string(DomainName))), domainAttributes)
			entry.inherit(global, inheritedDomainAttributes)
			if entry.Name != "" {
				domains = append(domains, &storedDomain{Domain{Entry: entry}, found.DN})
			}
		}
	}

	if err := searchForUsers(session, domains, global.Value(DefaultDomainName)); err != nil {
		return nil, describeFailure("a domain's users", err)
	}
	return xslices.Map(domains, func(domain *storedDomain) Domain { return domain.Domain }), nil
}

// searchForUsers sets HasUsers where a verdict can depend on it. Each search returns one entry at most, without
// attributes. Active domains come first, and then those that an administrator may have forgotten to reopen.
func searchForUsers(session *ldapclient.Session, domains []*storedDomain, defaultDomain string) error {
	rank := func(domain *storedDomain) int {
		return -slices.Index([]Status{Shutdown, Maintenance, Active}, domain.Status())
	}
	slices.SortFunc(domains, func(a, b *storedDomain) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), compareNames(a.Name, b.Name, defaultDomain))
	})

	searches, hasActiveUsers := 0, false
	for _, domain := range domains {
		isActive := domain.Status() == Active
		if domain.IsAlias() {
			domain.HasUsers = cluster.No
			continue
		}
		if isActive && hasActiveUsers || searches == MaxDomainsSearchedForUsers {
			continue
		}

		query := ldapclient.Children(accountsRDN+","+domain.dn, userFilter)
		query.MaxResults = 1
		users, err := session.Search(query)
		if err != nil && !ldapclient.IsCut(err) && !ldapclient.IsNoSuchObject(err) {
			return err
		}

		searches++
		domain.HasUsers = cluster.FromBool(len(users) > 0)
		hasActiveUsers = hasActiveUsers || isActive && len(users) > 0
	}
	return nil
}
