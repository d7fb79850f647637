// Package mailsetup holds what an administrator can state about how the platform meets the Internet. Several modules
// read these settings through [Stated], and the module dns declares them.
package mailsetup

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"unicode"

	"carbonio-check/checks"
	"carbonio-check/internal/read/mailserver"
	"carbonio-check/internal/x/xnetip"
	"carbonio-check/platform"
)

// Domain is the mail domain.
var Domain = &checks.Setting[string]{
	Key:  "mail_domain",
	Flag: "domain",
	Doc: "Check the DNS records of the mail domain `DOMAIN`, which is the part of an address after the @. By default, " +
		"the domain comes from the inventory or LDAP, or is guessed from the hostname.",
	Unit:   "a name",
	Sample: "example.com",
	Check:  validateOptionalName,
}

// PublicName is the name under which the Internet reaches the platform.
var PublicName = &checks.Setting[string]{
	Key: "public_name",
	Doc: "The name under which other mail servers and users reach the platform. The fixes put it into the MX and PTR records. " +
		"By default, it comes from the inventory or LDAP, or is the hostname of a single server.",
	Unit:   "a name",
	Sample: "mail.example.com",
	Check:  validateOptionalName,
}

// PublicAddress is the address at which the Internet reaches the platform.
var PublicAddress = &checks.Setting[string]{
	Key: "public_address",
	Doc: "The address at which the Internet reaches the platform. Set it behind NAT or with split DNS. The MX record must then lead there, and " +
		"its PTR record must be correct, unless mail_addresses names other source addresses. By default, a single server's address is taken from " +
		"mail_addresses, the network interfaces or the server's A record.",
	Unit:   "an address",
	Sample: "203.0.113.124",
	Check:  validateOptionalPublicAddress,
}

// Gateway is the server that receives the platform's mail from the Internet.
var Gateway = &checks.Setting[string]{
	Key: "mail_gateway",
	Doc: "The gateway or filter service that receives mail from the Internet and passes it on. The MX records may then point " +
		"to this name, or to names that end in it.",
	Unit:   "a name",
	Sample: "filter.example.net",
	Check:  validateOptionalName,
}

// RelayHost is the server through which the platform sends its mail.
var RelayHost = &checks.Setting[string]{
	Key: "relay_host",
	Doc: "The server through which all outgoing mail is sent. It is not contacted, so its port and scheme change no result. " +
		"The PTR records of public addresses and " +
		"outgoing port 25 are then not checked, and SPF need not allow the platform's own address.",
	Unit:   "a host or a URL",
	Sample: "smtp.example.net",
	Check:  validateOptionalRelay,
}

// NormalizeName returns a DNS name in lower case and without a trailing dot.
func NormalizeName(name string) string { return strings.ToLower(strings.TrimSuffix(name, ".")) }

// validateOptionalName returns an error unless name is empty or fully qualified. The error does not repeat the value,
// which may be a URL with a password.
func validateOptionalName(name string) error {
	switch {
	case name == "" || platform.IsValidFQDN(NormalizeName(name)):
		return nil
	case strings.Contains(name, "@"):
		return errors.New("expected only the name after the @, such as example.com")
	case strings.ContainsFunc(name, func(r rune) bool { return r > unicode.MaxASCII }):
		return errors.New("expected the ASCII form of the name, in which an international label starts with xn--")
	}
	return errors.New("expected a fully qualified name such as example.com")
}

func validateOptionalRelay(relay string) error {
	host := hostOfRelay(relay)
	if _, err := netip.ParseAddr(host); err != nil && relay != "" && !platform.IsValidFQDN(host) {
		return errors.New("expected a fully qualified name or an IP address, such as smtp.example.net or [smtp.example.net]:587")
	}
	return nil
}

// hostOfRelay returns the host of a relay, or "" if it has none. No check needs the port, because none contacts the relay.
func hostOfRelay(relay string) string {
	server, err := mailserver.ParseSMTP(relay)
	if err != nil && !strings.Contains(relay, "@") {
		server.Host, _, _ = net.SplitHostPort(relay) // Postfix takes any name in /etc/services as a port.
	}
	return NormalizeName(server.Host)
}

func validateOptionalPublicAddress(text string) error {
	address, err := netip.ParseAddr(text)
	switch {
	case text == "":
		return nil
	case err != nil || address.Zone() != "":
		return errors.New("expected an IP address such as 203.0.113.124")
	case !xnetip.IsPublic(address.Unmap()):
		return fmt.Errorf("%s cannot be reached from the Internet; behind NAT, give the router's public address", address)
	}
	return nil
}
