package provisioning

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks/cluster"
)

// A Snapshot is what LDAP holds about the installation. All probes share it, so none may change it.
type Snapshot struct {
	// Server is this node's entry, with the values that it inherits.
	Server Entry
	// Peers holds the other proxies and mailstores in the same way. It is empty if the snapshot comes from prov.
	Peers []Entry
	// Global is the global configuration.
	Global Entry
	// DefaultCOS is the class of service named "default". It has no values if it does not exist.
	DefaultCOS Entry
	// Domains starts with the default domain. The others follow by name.
	Domains []Domain
	// SystemAccounts holds the enabled accounts that Carbonio has created for itself, starting with the virus quarantine.
	SystemAccounts []Account
}

// Domain returns the domain with the name, and whether it exists.
func (s *Snapshot) Domain(name string) (Domain, bool) {
	i := slices.IndexFunc(s.Domains, func(domain Domain) bool { return strings.EqualFold(domain.Name, name) })
	if i < 0 {
		return Domain{}, false
	}
	return s.Domains[i], true
}

// sort puts the domains and the system accounts into their stated order.
func (s *Snapshot) sort() {
	slices.SortFunc(s.Domains, func(a, b Domain) int { return compareNames(a.Name, b.Name, s.Global.Value(DefaultDomainName)) })
	slices.SortFunc(s.SystemAccounts, func(a, b Account) int {
		return compareNames(a.Address, b.Address, s.Global.Value(amavisQuarantineAccount))
	})
}

// compareNames orders names by the alphabet, but puts one of them first.
func compareNames(a, b, first string) int {
	sortKey := func(name string) string {
		if strings.EqualFold(name, first) {
			return ""
		}
		return name
	}
	return cmp.Compare(sortKey(a), sortKey(b))
}

// An Entry holds those attributes of an LDAP entry that this package names. Like prov, it knows no built-in defaults.
type Entry struct {
	Name   string
	values map[Attribute][]string
}

// Values returns all values of an attribute.
func (e Entry) Values(attribute Attribute) []string { return e.values[attribute] }

// Value returns the first value of an attribute, or "" if it has none.
func (e Entry) Value(attribute Attribute) string { return cmp.Or(e.values[attribute]...) }

// Has reports whether the value is among those of the attribute, in upper or lower case.
func (e Entry) Has(attribute Attribute, value string) bool {
	return slices.ContainsFunc(e.values[attribute], func(other string) bool { return strings.EqualFold(other, value) })
}

// Port returns the port in an attribute, and whether it holds one. Carbonio writes 0 for a port that is switched off.
func (e Entry) Port(attribute Attribute) (int, bool) {
	port, err := strconv.ParseUint(strings.TrimSpace(e.Value(attribute)), 10, 16)
	return int(port), err == nil && port != 0
}

// inherit takes from the parent those of the attributes that the entry lacks.
func (e Entry) inherit(parent Entry, attributes []Attribute) {
	for _, attribute := range attributes {
		if len(e.values[attribute]) == 0 && len(parent.values[attribute]) > 0 {
			e.values[attribute] = parent.values[attribute]
		}
	}
}

// A Domain is a mail domain, with the values that it inherits. Its name is in ASCII and in lower case.
type Domain struct {
	Entry
	// HasUsers is whether it has an account that is not closed, and is neither the system's nor an administrator's.
	// It is unknown for the active domains after the first that has users, beyond [MaxDomainsSearchedForUsers], and if
	// the snapshot comes from prov.
	HasUsers cluster.Tristate
}

// A Status is a value of zimbraDomainStatus (DomainStatus in ZAttrProvisioning.java of carbonio-mailbox).
type Status string

// The statuses of a domain that are told apart.
const (
	Active      Status = "active"
	Maintenance Status = "maintenance"
	Shutdown    Status = "shutdown"
	Locked      Status = "locked"
	Closed      Status = "closed"
)

// Status returns the domain's status. A domain without one is active.
func (d Domain) Status() Status {
	return cmp.Or(Status(strings.ToLower(d.Value(DomainStatus))), Active)
}

// IsAlias reports whether the domain is only another name of a domain, without accounts of its own.
func (d Domain) IsAlias() bool { return d.Has(DomainType, "alias") }

// An Account is a system account.
type Account struct {
	// Address must not be stored or shown. Whoever knows the address of a spam training account can mistrain the filter.
	Address string
	// MailHost is the name of its mailstore. It is empty if the snapshot comes from prov.
	MailHost string
}
