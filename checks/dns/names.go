package dns

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xnetip"
	"carbonio-check/platform"
)

// maxDomainLength is the length of the longest valid DNS name, in characters.
const maxDomainLength = 253

// canBePublicName reports whether name is fully qualified and may exist in the public DNS.
func canBePublicName(name string) bool { return platform.IsValidFQDN(name) && !isInPrivateDomain(name) }

// parentOf returns name without its first label.
func parentOf(name string) string {
	_, parent, _ := strings.Cut(name, ".")
	return parent
}

// isInDomain reports whether name is domain or a name below it. No name is in the empty domain.
func isInDomain(name, domain string) bool {
	return domain != "" && strings.HasSuffix("."+strings.ToLower(name), "."+strings.ToLower(domain))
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
	domain := plannedMailSetup(scope).publicDomain()
	return domain, domain != "" && self.Phase == checks.Health && scope.Node(self.Node).Has(platform.ComponentMTA)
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

func isIPv4Address(s string) bool { return parseAddress(s).Is4() }

// isPrivateAddress reports whether s is an IP address that only other machines of the same site can reach.
func isPrivateAddress(s string) bool { return parseAddress(s).IsGlobalUnicast() && !isPublicAddress(s) }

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
