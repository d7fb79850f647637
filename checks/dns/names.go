package dns

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xnetip"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// maxDomainLength is the length of the longest valid DNS name, in characters.
const maxDomainLength = 253

// mailDomain returns the first of the platform's mail domains that can be looked up, or the reason why there is none.
func mailDomain(topology platform.Topology) (domain, problem string) {
	if domains := publicMailDomains(topology); len(domains) > 0 {
		return domains[0], ""
	}
	return "", explainUnusableMailDomain(topology.MailDomain())
}

// publicMailDomains returns the platform's mail domains that can be looked up.
func publicMailDomains(topology platform.Topology) []string {
	return xslices.Filter(topology.MailDomains(), func(domain string) bool { return explainUnusableMailDomain(domain) == "" })
}

// explainUnusableMailDomain returns the reason why a mail domain cannot be looked up, or "" if it can.
func explainUnusableMailDomain(domain string) string {
	switch {
	case domain == "":
		return "no node has a fully qualified name, so there is no mail domain"
	case !platform.IsValidFQDN(domain):
		return domain + " is not a valid mail domain"
	case isInPrivateDomain(domain):
		return domain + " is for internal use only, so it has no public DNS records"
	}
	return ""
}

// privateTopLevelDomains never appear in the public DNS. They come from RFC 6761, RFC 6762, RFC 8375, ICANN's
// decision of 2024 on .internal, and the names that ICANN has declined to delegate.
var privateTopLevelDomains = []string{
	"local", "localhost", "localdomain", "test", "invalid", "example", "onion", "alt",
	"internal", "intranet", "private", "corp", "home", "lan", "arpa",
}

// isInPrivateDomain reports whether name ends in one of privateTopLevelDomains.
func isInPrivateDomain(name string) bool {
	topLevel := strings.ToLower(name[strings.LastIndex(name, ".")+1:])
	return slices.Contains(privateTopLevelDomains, topLevel)
}

// mailDomainIfMTA returns the mail domain if this node is an installed MTA and the domain can be looked up.
func mailDomainIfMTA(scope checks.Scope) (string, bool) {
	self := scope.Self()
	domain, problem := mailDomain(scope.Topology)
	return domain, problem == "" && self.Phase == checks.Health && scope.Node(self.Node).Has(platform.ComponentMTA)
}

// explainUnevaluatedInventoryVariable returns a message if a group variable of the inventory has a value that only
// Ansible can evaluate. It returns "" if the value is readable or the variable is not set.
func explainUnevaluatedInventoryVariable(topology platform.Topology, group platform.Component, key string) string {
	if topology.Inventory == nil {
		return ""
	}
	if variable, _ := topology.Inventory.GroupVar(group, key); variable.Opaque != "" {
		return fmt.Sprintf("the inventory variable %s is %s, which only Ansible can evaluate", key, variable.Opaque)
	}
	return ""
}

// parseAddress returns the IP address in s, or the zero address if s is not one.
func parseAddress(s string) netip.Addr {
	address, _ := netip.ParseAddr(s)
	return address.Unmap()
}

func isAddress(s string) bool { return parseAddress(s).IsValid() }

func isLoopbackAddress(s string) bool { return parseAddress(s).IsLoopback() }

// isPublicAddress reports whether s is an IP address that can be reached from the Internet.
func isPublicAddress(s string) bool { return xnetip.IsPublic(parseAddress(s)) }

// containsName reports whether names contains name, ignoring case.
func containsName(names []string, name string) bool {
	return slices.ContainsFunc(names, func(other string) bool { return strings.EqualFold(other, name) })
}

// hostnameOfMXValue returns the host name in an MX value such as "10 mail.example.com".
func hostnameOfMXValue(mxValue string) string {
	_, name, _ := strings.Cut(mxValue, " ")
	return name
}
