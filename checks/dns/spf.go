package dns

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// A receiver rejects an SPF record that exceeds one of these limits (RFC 7208 §4.6.4).
const (
	maxSPFLookups     = 10
	maxSPFVoidLookups = 2 // A void lookup is one that returns no record.
	// maxSPFExchangers limits the MX records that one "mx" term of an SPF record may resolve to.
	maxSPFExchangers = 10
)

// unknownSPFModifier is the name given to any modifier that RFC 7208 does not define. Receivers ignore such a term.
const unknownSPFModifier = "unknown"

// An spfTerm is a mechanism or a modifier in an SPF record.
type spfTerm struct {
	// text is the whole term as it is written in the record.
	text string
	// name is the term's keyword in lower case, such as "include".
	name string
	// qualifier is "+", "-", "~" or "?". It is "+" if the term has none.
	qualifier string
	// domainSpec is the domain to look up, with its macros. If it is empty, the record's own domain is meant.
	domainSpec string
	// matchesAnyone is set if the term matches every address, like "all" or "ip4:0.0.0.0/0".
	matchesAnyone bool
}

var (
	spfVersionPattern = lazyregexp.New(`(?i)^v=spf1( |$)`)
	// spfTermPattern splits a term into qualifier, name, separator, argument and prefix lengths.
	spfTermPattern = lazyregexp.New(
		`^([-+?~]?)([A-Za-z][A-Za-z0-9._-]*)(?:([:=])(.*?))?((?:/[0-9]+)?(?://[0-9]+)?)$`)
	spfModifierNamePattern = lazyregexp.New(`^[A-Za-z][A-Za-z0-9._-]*$`)
	spfMacroPattern        = lazyregexp.New(`^[SLODIPHVslodiphv][0-9]*[Rr]?[-.+,/_=]*$`)
	spfTopLabelPattern     = lazyregexp.New(`\.[A-Za-z0-9](?:[A-Za-z0-9-]*[A-Za-z0-9])?\.?$`)
)

// spfLookupTypes maps the name of an SPF term to the type of the record that a receiver looks up for it.
// It omits ptr, whose lookup depends on the sender's address.
var spfLookupTypes = map[string]string{"include": "TXT", "redirect": "TXT", "a": "A", "exists": "A", "mx": "MX"}

// parseSPFRecord returns the terms of a record. If the record is invalid (RFC 7208 §4.6.1, §5 and §6), it returns the
// problem and the terms before it.
func parseSPFRecord(record string) (terms []spfTerm, problem string) {
	usedModifiers := map[string]bool{}
	for _, text := range strings.Split(record, " ")[1:] {
		if text == "" {
			continue
		}

		term, valid := parseSPFTerm(text)
		switch {
		case !valid:
			return terms, "has the invalid term " + text
		case usedModifiers[term.name]:
			return terms, "has two " + term.name + " terms"
		case term.name == "redirect" || term.name == "exp":
			usedModifiers[term.name] = true
		}
		terms = append(terms, term)
	}
	return terms, ""
}

// parseSPFTerm returns the term in text, and whether it is valid.
func parseSPFTerm(text string) (term spfTerm, valid bool) {
	match := spfTermPattern.FindStringSubmatch(text)
	if match == nil {
		// The value of an unknown modifier may contain any character.
		name, _, isModifier := strings.Cut(text, "=")
		return spfTerm{text: text, name: unknownSPFModifier}, isModifier && spfModifierNamePattern.MatchString(name)
	}

	qualifier, name, separator, argument, lengths := match[1], match[2], match[3], match[4], match[5]
	isValidModifier := separator == "=" && qualifier == ""
	hasValidOptionalDomain := separator == "" || separator == ":" && isValidDomainSpec(argument)

	term = spfTerm{text: text, name: strings.ToLower(name), qualifier: cmp.Or(qualifier, "+"), domainSpec: argument}
	switch term.name {
	case "all":
		term.matchesAnyone = true
		return term, separator == "" && lengths == ""
	case "ip4", "ip6":
		term.domainSpec = ""
		term.matchesAnyone, valid = parseSPFNetwork(argument+lengths, term.name == "ip4")
		return term, valid && separator == ":"
	case "a", "mx":
		term.matchesAnyone, valid = parseSPFPrefixLengths(lengths)
		return term, valid && hasValidOptionalDomain
	case "ptr":
		return term, lengths == "" && hasValidOptionalDomain
	case "include", "exists":
		term.domainSpec = argument + lengths
		return term, separator == ":" && isValidDomainSpec(term.domainSpec)
	case "redirect", "exp":
		term.domainSpec = argument + lengths
		return term, isValidModifier && isValidDomainSpec(term.domainSpec)
	}

	// An unknown modifier is valid, but an unknown mechanism is not.
	return spfTerm{text: text, name: unknownSPFModifier}, isValidModifier
}

// parseSPFPrefixLengths validates the IPv4 and IPv6 prefix lengths of a term, such as "/24//64".
// matchesAnyone is set if one of them is 0.
func parseSPFPrefixLengths(lengths string) (matchesAnyone, valid bool) {
	ipv4Length, ipv6Length, hasIPv6Length := strings.Cut(lengths, "//")
	ipv4Length = strings.TrimPrefix(ipv4Length, "/")

	isValidLength := func(text string, maxBits int) bool {
		bits, err := strconv.Atoi(text)
		return err == nil && bits <= maxBits && strconv.Itoa(bits) == text
	}
	if ipv4Length != "" && !isValidLength(ipv4Length, 32) || hasIPv6Length && !isValidLength(ipv6Length, 128) {
		return false, false
	}
	return ipv4Length == "0" || ipv6Length == "0", true
}

// parseSPFNetwork validates the address or prefix of an ip4 or ip6 term. matchesAnyone is set if its length is 0.
func parseSPFNetwork(network string, wantIPv4 bool) (matchesAnyone, valid bool) {
	if address, err := netip.ParseAddr(network); err == nil {
		return false, address.Is4() == wantIPv4 && address.Zone() == ""
	}

	prefix, err := netip.ParsePrefix(network)
	if err != nil {
		return false, false
	}
	return prefix.Bits() == 0, prefix.Addr().Is4() == wantIPv4
}

// isValidDomainSpec reports whether spec may name a domain in an SPF term (RFC 7208 §7.1).
// It must be printable, its macros must be complete, and it must end in a macro or in a dot and a top-level label.
func isValidDomainSpec(spec string) bool {
	lastLabel := spec[strings.LastIndex(strings.TrimSuffix(spec, "."), ".")+1:]
	endsValidly := spfTopLabelPattern.MatchString(spec) && strings.Trim(lastLabel, "0123456789.") != ""

	rest := spec
	for strings.Contains(rest, "%") {
		_, afterPercent, _ := strings.Cut(rest, "%")
		macro, afterMacro, isClosed := strings.Cut(strings.TrimPrefix(afterPercent, "{"), "}")
		switch {
		case afterPercent != "" && strings.ContainsAny(afterPercent[:1], "%_-"):
			rest = afterPercent[1:]
		case strings.HasPrefix(afterPercent, "{") && isClosed && spfMacroPattern.MatchString(macro):
			rest = afterMacro
		default:
			return false
		}
		endsValidly = endsValidly || rest == ""
	}

	isPrintable := !strings.ContainsFunc(spec, func(r rune) bool { return r < 0x21 || r > 0x7e })
	return endsValidly && isPrintable && len(spec) <= 4*maxDomainLength
}

// targetDomain returns the domain that the term refers to, with the macro %{d} replaced by recordDomain.
// It returns false if the name is too long, or if it has other macros, which depend on the message.
func (t spfTerm) targetDomain(recordDomain string) (string, bool) {
	if t.domainSpec == "" {
		return recordDomain, true
	}

	expanded := strings.NewReplacer("%{d}", recordDomain, "%{D}", recordDomain, "%%", "%").Replace(t.domainSpec)
	return strings.TrimSuffix(expanded, "."), !strings.Contains(expanded, "%") && len(expanded) <= maxDomainLength
}

// spfQuestions returns the lookups that a receiver makes for the SPF record of domain.
func spfQuestions(domain, record string) []dnsQuestion {
	terms, _ := parseSPFRecord(record)

	var questions []dnsQuestion
	for _, term := range effectiveSPFTerms(terms) {
		recordType := spfLookupTypes[term.name]
		if target, known := term.targetDomain(domain); recordType != "" && known && len(questions) <= maxSPFLookups {
			questions = append(questions, dnsQuestion{recordType, target})
		}
	}
	return questions
}

// effectiveSPFTerms returns the terms that a receiver evaluates, in the order of evaluation. Evaluation stops at the
// term "all", and a redirect is then ignored (RFC 7208 §5.1). Otherwise the redirect comes last.
func effectiveSPFTerms(terms []spfTerm) []spfTerm {
	isRedirect := func(term spfTerm) bool { return term.name == "redirect" }
	isNotRedirect := func(term spfTerm) bool { return !isRedirect(term) }

	if i := slices.IndexFunc(terms, func(term spfTerm) bool { return term.name == "all" }); i >= 0 {
		return xslices.Filter(terms[:i+1], isNotRedirect)
	}
	return append(xslices.Filter(terms, isNotRedirect), xslices.Filter(terms, isRedirect)...)
}
