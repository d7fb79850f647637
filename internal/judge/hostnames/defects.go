package hostnames

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/publicsuffix"

	"carbonio-check/internal/x/xnetip"
	"carbonio-check/platform"
)

// A Defect is the reason why a name does not suit a mail server.
type Defect int

const (
	noDefect Defect = iota
	// Unqualified is a name without a domain.
	Unqualified
	// Invalid is a name that DNS does not allow.
	Invalid
	// PlaceholderName is a name such as localhost.localdomain.
	PlaceholderName
	// ContainsAddress is a name that a provider has generated from an address.
	ContainsAddress
	// InternalDomain is a name under .internal, where AWS and Google Cloud put their machines.
	InternalDomain
	// ProviderDomain is a name in a domain that a hosting provider uses for its customers' machines.
	ProviderDomain
	// BareDomain is a registered domain without a host's label before it, such as example.com.
	BareDomain
)

// placeholderDomains are those that installers and OpenStack append to a short name, and the domain of [Placeholder].
var placeholderDomains = []string{"localdomain", "novalocal", "openstacklocal", "your-domain"}

// providerDomains hold the default names of common providers that contain no address. No customer can have a mail
// domain there. A provider that is missing here is no fault, because the DNS checks show the domain as a guess.
var providerDomains = []string{
	"cloudapp.net",       // Azure
	"contabo.host",       // Contabo
	"contaboserver.net",  // Contabo
	"hstgr.cloud",        // Hostinger
	"members.linode.com", // Linode
	"oraclevcn.com",      // Oracle Cloud
	"stratoserver.net",   // Strato
	"vps.ovh.ca",         // OVH
	"vps.ovh.net",        // OVH
	"vps.ovh.us",         // OVH
}

// nameRules judges names by what is known about one machine. The stated names are normalized, and may be empty.
type nameRules struct {
	mailDomain, publicName string
	publicAddress          netip.Addr
	// addresses are those of the machine's interfaces.
	addresses []netip.Addr
}

func (r nameRules) findDefect(name string) Defect {
	name = strings.ToLower(name)
	isBelow := func(domain string) bool { return domain != "" && strings.HasSuffix(name, "."+domain) }
	// An administrator who states the mail domain or the public name has taken note that the hostname gives neither.
	isSetupStated := r.mailDomain != "" || r.publicName != ""

	switch {
	case !strings.Contains(name, "."):
		return Unqualified
	case !platform.IsValidFQDN(name):
		return Invalid
	case platform.ShortHostname(name) == "localhost", slices.ContainsFunc(placeholderDomains, isBelow):
		return PlaceholderName
	case name == r.publicName, isBelow(r.mailDomain):
		return noDefect
	case r.containsAddress(name):
		return ContainsAddress
	case isBelow("internal") && !isSetupStated:
		return InternalDomain
	case slices.ContainsFunc(providerDomains, isBelow) && !isSetupStated:
		return ProviderDomain
	case isRegisteredDomain(name):
		return BareDomain
	}
	return noDefect
}

// isRegisteredDomain reports whether only a registry's suffix, such as com or co.uk, follows the name's first label.
func isRegisteredDomain(name string) bool {
	_, domain, _ := strings.Cut(name, ".")
	suffix, isRegistry := publicsuffix.PublicSuffix(name)
	return isRegistry && suffix == domain
}

// containsAddress reports whether a name spells an address of the machine. A machine behind NAT does not know its
// public address, so any address counts there.
func (r nameRules) containsAddress(name string) bool {
	hyphenated := strings.ReplaceAll(name, ".", "-")

	for _, address := range append(slices.Clip(r.addresses), r.publicAddress) {
		isInName := func(spelling string) bool { return containsBetweenNonDigits(hyphenated, spelling) }
		if address.Is4() && slices.ContainsFunc(spellingsOf(address), isInName) {
			return true
		}
	}

	isPublicIPv4 := func(address netip.Addr) bool { return address.Is4() && xnetip.IsPublic(address) }
	return !slices.ContainsFunc(r.addresses, isPublicIPv4) && hasFourOctets(strings.Split(hyphenated, "-"))
}

// spellingsOf returns the forms in which providers write an IPv4 address into a name, with hyphens in place of dots.
func spellingsOf(address netip.Addr) []string {
	formats := []string{
		"%d-%d-%d-%d",
		"%[4]d-%[3]d-%[2]d-%[1]d",
		"%03d-%03d-%03d-%03d",
		"%03[4]d-%03[3]d-%03[2]d-%03[1]d",
		"%03d%03d%03d%03d",
		"%02x%02x%02x%02x",
		"ip-%[1]d-%[2]d-%[3]d", // OVH has names such as ns3012345.ip-203-0-113.eu.
	}

	octets := address.As4()
	spellings := make([]string, len(formats))
	for i, format := range formats {
		spellings[i] = fmt.Sprintf(format, octets[0], octets[1], octets[2], octets[3])
	}
	return spellings
}

// containsBetweenNonDigits reports whether text contains part with no digit directly before or after it.
func containsBetweenNonDigits(text, part string) bool {
	isDigitAt := func(i int) bool { return i >= 0 && i < len(text) && '0' <= text[i] && text[i] <= '9' }

	for i := range len(text) {
		if strings.HasPrefix(text[i:], part) && !isDigitAt(i-1) && !isDigitAt(i+len(part)) {
			return true
		}
	}
	return false
}

// maxCountingNumber is the largest number that is taken for a day, a rack or a slot, as in srv-1-2-12-4.
const maxCountingNumber = 48

// hasFourOctets reports whether four consecutive words look like the octets of an address.
func hasFourOctets(words []string) bool {
	var octets []uint64
	for _, word := range words {
		octet, err := strconv.ParseUint(strings.TrimPrefix(word, "ip"), 10, 8)
		if err != nil {
			octets = nil
			continue
		}

		octets = append(octets, octet)
		if len(octets) >= 4 && slices.Max(octets) > maxCountingNumber {
			return true
		}
	}
	return false
}
