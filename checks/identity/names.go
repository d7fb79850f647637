package identity

// This file finds node names that only the inventory states. Such a name may be a typo.

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// unconfirmedNamePrefix starts the description of each conflict about a name that only the inventory states.
const unconfirmedNamePrefix = "only the inventory uses the name "

// HasUnconfirmedName reports whether the identity's conflict is that no source but the inventory has the node's name.
func HasUnconfirmedName(identity checks.Identity) bool {
	return strings.HasPrefix(identity.Conflict, unconfirmedNamePrefix)
}

// defaultHostnamePattern matches the short names that installers, images, clouds and Docker give a machine that nobody
// has named.
var defaultHostnamePattern = lazyregexp.New(`^(` +
	`(localhost|unassigned|template|instance|vps|linux|ubuntu|jammy|noble|debian|rhel|redhat|centos|` +
	`(rocky|alma|oracle)(linux)?)([-\d].*)?|ip(-\d+){4}|[0-9a-f]{12})$`)

// describeUnconfirmedName returns a conflict if only the inventory states the node's name, and another source suggests
// a different one. Otherwise it returns "".
func (s sources) describeUnconfirmedName(index nodeIndex) string {
	if !isFullName(s.name) || s.isNameConfirmed() {
		return ""
	}

	otherName := s.similarReverseName()
	if otherName == "" && s.hasChosenOtherShortName() {
		otherName = s.facts.Hostname
	}
	if otherName != "" {
		return fmt.Sprintf("%s%s, but the machine is named %s", unconfirmedNamePrefix, s.name, otherName)
	}

	if domain := index.likelyIntendedDomain(domainOf(s.name)); domain != "" {
		return fmt.Sprintf("%s%s, but other nodes are in the domain %s", unconfirmedNamePrefix, s.name, domain)
	}
	return ""
}

// isNameConfirmed reports whether DNS, a hosts file or the machine itself has the node's full name.
func (s sources) isNameConfirmed() bool {
	return len(s.facts.InDNS)+len(s.inDNS)+len(s.facts.InHostsFiles)+len(s.inHostsFiles) > 0 ||
		strings.EqualFold(s.facts.Hostname, s.name) || strings.EqualFold(s.facts.StaticHostname, s.name)
}

// hasChosenOtherShortName reports whether somebody has given the machine a short name that is not the node's.
func (s sources) hasChosenOtherShortName() bool {
	return s.facts.Hostname != "" && !s.hasNodesShortName() &&
		!defaultHostnamePattern.MatchString(shortName(s.facts.Hostname))
}

// similarReverseName returns a full name of the machine's address that differs from the node's name in either the first
// label or the domain, or "". A wholly different name is no contradiction, because providers give every address a
// generic one.
func (s sources) similarReverseName() string {
	for _, name := range xslices.SortedUnique(s.facts.ReverseNames) {
		if isFullName(name) && (shortName(name) == shortName(s.name)) != (domainOf(name) == domainOf(s.name)) {
			return name
		}
	}
	return ""
}

// likelyIntendedDomain returns a domain that is one typo away from the given one and has at least as many nodes, or "".
func (index nodeIndex) likelyIntendedDomain(domain string) string {
	var candidates []string
	for other, nodeCount := range index.nodesPerDomain {
		if nodeCount >= index.nodesPerDomain[domain] && differByOneTypo(domain, other) {
			candidates = append(candidates, other)
		}
	}

	if len(candidates) == 0 {
		return ""
	}
	return slices.Min(candidates)
}

// differByOneTypo reports whether two texts differ in one wrong or missing character, or in two swapped neighbours.
// A difference in digits is no typo, because dc1.example.com and dc2.example.com are usually both meant.
func differByOneTypo(a, b string) bool {
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for a != "" && b != "" && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}

	isSwap := len(a) == 2 && len(b) == 2 && a[0] == b[1] && a[1] == b[0]
	return strings.Trim(a+b, "0123456789") != "" && (isSwap || len(a) <= 1 && len(b) <= 1)
}
