// Package mailsetup holds what an administrator can state about how the platform meets the Internet. Several modules
// read these settings, and the module dns declares them.
package mailsetup

import (
	"fmt"
	"net/netip"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Domain is the mail domain.
var Domain = &checks.Setting[string]{
	Key:    "mail_domain",
	Flag:   "domain",
	Doc:    "The mail `DOMAIN`. By default, it comes from the inventory or LDAP, or is guessed from the hostname.",
	Unit:   "a name",
	Sample: "example.com",
	Check:  validateOptionalName,
}

// PublicName is the name under which the Internet reaches the platform.
var PublicName = &checks.Setting[string]{
	Key: "public_name",
	Doc: "The name under which other mail servers and users reach the platform. By default, it comes from the inventory " +
		"or LDAP, or is the hostname.",
	Unit:   "a name",
	Sample: "mail.example.com",
	Check:  validateOptionalName,
}

// PublicAddress is the address at which the Internet reaches the platform.
var PublicAddress = &checks.Setting[string]{
	Key:    "public_address",
	Doc:    "The address at which the Internet reaches the platform. By default, it is inferred from the interfaces and DNS.",
	Unit:   "an address",
	Sample: "203.0.113.124",
	Check: func(address string) error {
		if _, err := netip.ParseAddr(address); address != "" && err != nil {
			return fmt.Errorf("%q is not an IP address", address)
		}
		return nil
	},
}

// Gateway is the server that receives the platform's mail from the Internet.
var Gateway = &checks.Setting[string]{
	Key:    "mail_gateway",
	Doc:    "The gateway that receives mail from the Internet and passes it on. The MX records may then name it, or hosts below it.",
	Unit:   "a name",
	Sample: "filter.example.net",
	Check:  validateOptionalName,
}

// RelayHost is the server through which the platform sends its mail.
var RelayHost = &checks.Setting[string]{
	Key:    "relay_host",
	Doc:    "The server through which all outgoing mail is sent. The PTR record and outgoing port 25 are then not checked.",
	Unit:   "a name",
	Sample: "smtp.example.net",
	Check:  validateOptionalName,
}

func validateOptionalName(name string) error {
	if name != "" && !platform.IsValidFQDN(name) {
		return fmt.Errorf("%q is not a fully qualified name such as example.com", name)
	}
	return nil
}
