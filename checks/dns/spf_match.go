package dns

import (
	"errors"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// errSPFUnevaluable means that the result of an SPF record is not known, for example because a lookup failed.
var errSPFUnevaluable = errors.New("a term of the SPF record could not be evaluated")

// An spfMatcher decides from recorded answers whether an SPF record allows one sender address.
type spfMatcher struct {
	answers answersByQuestion
	// lookups counts the records that were looked up for include and redirect terms. The domain's own record does not
	// count towards the limit (RFC 7208 §4.6.4).
	lookups int
}

// matchRecord returns the qualifier of the first term in record that matches sender (RFC 7208 §4.6.2), or "" if no
// term matches. An error means that an earlier term could not be evaluated and might have matched.
func (m *spfMatcher) matchRecord(domain, record string, sender netip.Addr) (string, error) {
	terms, problem := parseSPFRecord(record)
	if problem != "" {
		return "", errSPFUnevaluable
	}

	var earlierErr error
	for _, term := range effectiveSPFTerms(terms) {
		if term.name == "redirect" {
			target, _ := term.targetDomain(domain)
			targetRecord, err := m.lookupRecord(target)
			if err != nil {
				return "", err
			}
			qualifier, err := m.matchRecord(target, targetRecord, sender)
			return qualifier, errors.Join(earlierErr, err)
		}

		matches, err := m.matchTerm(domain, term, sender)
		if matches {
			return term.qualifier, earlierErr
		}
		earlierErr = errors.Join(earlierErr, err)
	}
	return "", earlierErr
}

// lookupRecord returns the SPF record of domain from the recorded answers.
func (m *spfMatcher) lookupRecord(domain string) (string, error) {
	if m.lookups++; m.lookups > maxSPFLookups {
		return "", errSPFUnevaluable
	}

	texts, _ := m.answers.values("TXT", domain)
	if i := slices.IndexFunc(texts, spfVersionPattern.MatchString); i >= 0 {
		return texts[i], nil
	}
	return "", errSPFUnevaluable
}

// matchTerm reports whether a term in the record of domain matches sender.
func (m *spfMatcher) matchTerm(domain string, term spfTerm, sender netip.Addr) (bool, error) {
	target, targetKnown := term.targetDomain(domain)
	switch term.name {
	case "all":
		return true, nil

	case "ip4", "ip6":
		_, network, _ := strings.Cut(term.text, ":")
		if prefix, err := netip.ParsePrefix(network); err == nil {
			return prefix.Contains(sender), nil
		}
		return parseAddress(network) == sender, nil

	case "a":
		return m.matchHost(target, term, sender)

	case "mx":
		return m.matchExchangers(target, term, sender)

	case "include":
		record, err := m.lookupRecord(target)
		if err != nil || !targetKnown {
			return false, errSPFUnevaluable
		}
		qualifier, err := m.matchRecord(target, record, sender)
		return qualifier == "+", err

	case "exp", unknownSPFModifier:
		return false, nil
	}
	return false, errSPFUnevaluable // The mechanisms ptr and exists are not evaluated.
}

// matchExchangers reports whether sender matches one of the mail exchangers of domain.
func (m *spfMatcher) matchExchangers(domain string, term spfTerm, sender netip.Addr) (bool, error) {
	values, ok := m.answers.values("MX", domain)

	var lookupErr error
	for _, value := range values {
		matches, err := m.matchHost(hostnameOfMXValue(value), term, sender)
		if matches {
			return true, nil
		}
		lookupErr = errors.Join(lookupErr, err)
	}

	if !ok {
		return false, errSPFUnevaluable
	}
	return false, lookupErr
}

// matchHost reports whether sender is an address of host, or in the same network if the term has a prefix length,
// as in "a:mail.example.com/24//64".
func (m *spfMatcher) matchHost(host string, term spfTerm, sender netip.Addr) (bool, error) {
	addresses, ok := m.answers.values(addressRecordType(sender), host)
	if !ok {
		return false, errSPFUnevaluable
	}

	// The term's prefix lengths need no validation below, because parseSPFTerm has already accepted them.
	bits := sender.BitLen()
	ipv4Part, ipv6Length, hasIPv6Length := strings.Cut(term.text, "//")
	switch {
	case sender.Is6() && hasIPv6Length:
		bits, _ = strconv.Atoi(ipv6Length)
	case sender.Is4() && strings.Contains(ipv4Part, "/"):
		bits, _ = strconv.Atoi(ipv4Part[strings.LastIndex(ipv4Part, "/")+1:])
	}

	return slices.ContainsFunc(addresses, func(address string) bool {
		prefix, err := parseAddress(address).Prefix(bits)
		return err == nil && prefix.Contains(sender)
	}), nil
}
