package platform

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

const (
	maxName  = 253 // octets of a host name (RFC 1035 §2.3.4, RFC 1123 §2.1)
	maxLabel = 63
)

// ValidFQDN says whether name is a fully qualified host name (RFC 1123 §2.1): two labels at
// least, letters, digits and inner hyphens, and no address. The installer accepts fewer:
// [LowerCaseNames].
func ValidFQDN(name string) bool {
	labels := strings.Split(name, ".")
	if _, err := netip.ParseAddr(name); err == nil || len(labels) < 2 || len(name) > maxName {
		return false
	}
	last := labels[len(labels)-1]
	return each(labels, validLabel) && strings.Trim(last, "0123456789") != ""
}

func validLabel(label string) bool {
	return label != "" && len(label) <= maxLabel &&
		label[0] != '-' && label[len(label)-1] != '-' &&
		strings.Trim(label, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-") == ""
}

func each[T any](all []T, holds func(T) bool) bool {
	return !slices.ContainsFunc(all, func(v T) bool { return !holds(v) })
}

// PublicNames are the names by which users reach the platform, each of the nodes of one
// component. They may be the same.
type PublicNames struct {
	Proxy string `yaml:"proxy" json:"proxy,omitempty"`
	MTA   string `yaml:"mta" json:"mta,omitempty"`
}

// Check refuses what is no name.
func (n PublicNames) Check() error {
	if n == (PublicNames{}) {
		return errors.New("no name is given: want proxy, mta or both")
	}
	for _, name := range []string{n.Proxy, n.MTA} {
		if name != "" && !ValidFQDN(name) {
			return fmt.Errorf("%q is not a full name such as mail.example.com", name)
		}
	}
	return nil
}
