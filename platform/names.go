package platform

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"carbonio-check/internal/x/xslices"
)

// RFC 1035 §2.3.4 and RFC 1123 §2.1 set these limits on host names.
const (
	maxHostNameBytes = 253
	maxDNSLabelBytes = 63
)

const (
	// asciiLetters lists the letters in the order that Ansible uses for a host range such as [a:c].
	asciiLetters  = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	decimalDigits = "0123456789"
)

// IsValidFQDN reports whether name is a fully qualified host name according to RFC 1123 §2.1. Such a name has
// at least two labels of letters, digits and inner hyphens, and is not an IP address.
// Carbonio's installer is stricter; see [GateLowerCaseNames].
func IsValidFQDN(name string) bool {
	labels := strings.Split(name, ".")
	if _, err := netip.ParseAddr(name); err == nil || len(labels) < 2 || len(name) > maxHostNameBytes {
		return false
	}

	topLevelLabel := labels[len(labels)-1]
	return xslices.All(labels, isValidDNSLabel) && !hasOnlyCharsFrom(topLevelLabel, decimalDigits)
}

// ShortHostname returns a host name without its domain.
func ShortHostname(name string) string {
	short, _, _ := strings.Cut(name, ".")
	return short
}

func isValidDNSLabel(label string) bool {
	if label == "" || len(label) > maxDNSLabelBytes {
		return false
	}

	hasOuterHyphen := label[0] == '-' || label[len(label)-1] == '-'
	return !hasOuterHyphen && hasOnlyCharsFrom(label, asciiLetters+decimalDigits+"-")
}

// hasOnlyCharsFrom reports whether every character of s is in allowed. It is true for the empty string.
func hasOnlyCharsFrom(s, allowed string) bool { return strings.Trim(s, allowed) == "" }

// PublicNames holds the DNS names under which users reach the proxies and the MTAs. The two may be the same.
type PublicNames struct {
	Proxy string `yaml:"proxy" json:"proxy,omitempty"`
	MTA   string `yaml:"mta" json:"mta,omitempty"`
}

// Validate returns an error if both names are empty or if one is not fully qualified.
func (n PublicNames) Validate() error {
	if n == (PublicNames{}) {
		return errors.New("no name is set: expected proxy, mta or both")
	}

	for _, name := range []string{n.Proxy, n.MTA} {
		if name != "" && !IsValidFQDN(name) {
			return fmt.Errorf("%q is not a fully qualified name such as mail.example.com", name)
		}
	}
	return nil
}
