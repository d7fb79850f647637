package dns

import (
	"slices"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

var (
	dmarcVersionPattern    = lazyregexp.New(`^[vV][ \t]*=[ \t]*DMARC1[ \t]*(;|$)`)
	dmarcPolicyPattern     = lazyregexp.New(`^(none|quarantine|reject)$`)
	dmarcAlignmentPattern  = lazyregexp.New(`^[rs]$`)
	dmarcReportURIsPattern = lazyregexp.New(
		`^[a-z][a-z0-9+.-]*:[^ ,@!]+(@[^ ,@!]+)?(![0-9]+[kmgt]?)?([ \t]*,[ \t]*[a-z][a-z0-9+.-]*:[^ ,@!]+(@[^ ,@!]+)?(![0-9]+[kmgt]?)?)*$`)
)

// dmarcTagPatterns maps a DMARC tag to the pattern of its valid values. Any other tag may have any value.
var dmarcTagPatterns = map[string]*lazyregexp.Regexp{
	"p":     dmarcPolicyPattern,
	"sp":    dmarcPolicyPattern,
	"np":    dmarcPolicyPattern,
	"t":     lazyregexp.New(`^[yn]$`),
	"psd":   lazyregexp.New(`^[ynu]$`),
	"adkim": dmarcAlignmentPattern,
	"aspf":  dmarcAlignmentPattern,
	"pct":   lazyregexp.New(`^(100|[0-9]{1,2})$`),
	"fo":    lazyregexp.New(`^[01ds](:[01ds])*$`),
	"rua":   dmarcReportURIsPattern,
	"ruf":   dmarcReportURIsPattern,
}

// dmarcRecordNames returns the names at which the DMARC policy of domain may be published, most specific first.
// They include the parent domains, one of which is the organizational domain (RFC 7489 §6.6.3).
func dmarcRecordNames(domain string) []string {
	var names []string
	for strings.Contains(domain, ".") {
		names = append(names, "_dmarc."+domain)
		_, domain, _ = strings.Cut(domain, ".")
	}
	return names
}

// findDMARCProblem returns the first problem of a DMARC record, or "" if it is valid under RFC 9989.
// It also checks the tag pct= of RFC 7489, which older receivers follow.
func findDMARCProblem(record string) string {
	const noValidPolicy = `has no valid policy (p= must be none, quarantine or reject)`

	tags := map[string]string{}
	for tag := range strings.SplitSeq(record, ";") {
		tag = strings.TrimSpace(tag)
		key, value, hasValue := strings.Cut(tag, "=")
		key = strings.ToLower(strings.TrimSpace(key))
		value = strings.ToLower(strings.TrimSpace(value))

		pattern, isKnown := dmarcTagPatterns[key]
		isInvalid := isKnown && !pattern.MatchString(value)
		_, isRepeated := tags[key]
		switch {
		case tag == "": // The tag is empty if the record ends with a semicolon, which is allowed.
		case !hasValue:
			return "has the invalid tag " + tag
		case isInvalid && key == "p":
			return noValidPolicy
		case isInvalid && pattern == dmarcPolicyPattern:
			return "has the invalid policy " + tag + ", so receivers apply no policy"
		case isInvalid:
			return "has the invalid value " + tag + ", which receivers ignore"
		case isRepeated:
			return "has two " + key + "= tags"
		}
		tags[key] = value
	}

	enforces := slices.ContainsFunc([]string{tags["p"], tags["sp"], tags["np"]}, func(policy string) bool {
		return policy != "" && policy != "none"
	})
	// Mail receivers treat a DMARC record that only requests reports (rua=) and has no policy as if it had p=none.
	onlyRequestsReports := tags["rua"] != "" && !enforces

	switch {
	case tags["p"] == "" && !onlyRequestsReports:
		return noValidPolicy
	case tags["t"] == "y" && enforces:
		return "is in test mode (t=y), so receivers apply a weaker policy"
	}
	return ""
}

// requiresStrictDKIM reports whether the DMARC record of domain, as this probing node resolves it, has adkim=s.
func (v probingNode) requiresStrictDKIM(domain string) bool {
	for _, name := range dmarcRecordNames(domain) {
		replies, _ := v.repliesTo("TXT", name)
		for _, reply := range replies {
			if i := slices.IndexFunc(reply.Values, dmarcVersionPattern.MatchString); i >= 0 {
				return strings.EqualFold(parseTagList(reply.Values[i])["adkim"], "s")
			}
		}
	}
	return false
}
