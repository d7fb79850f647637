package mail

import (
	"cmp"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
)

func judgeBlocklists(s checks.ProbeResult[checks.NoParams, screening]) checks.Finding {
	at := s.Target.Name
	seen, got := s.Data()
	broken := xslices.Filter(seen.Lists, func(b blocklist) bool { return len(b.Answers) > 0 })
	unasked := xslices.Filter(seen.Lists, func(b blocklist) bool { return b.Unasked != checks.ProbeError{} })
	switch refusing := seen.refusing(); {
	case !got:
		return blocklists.UnknownFromProbe(s, at)
	case len(refusing) > 0:
		return blocklists.Fail(s, at, "%s refuses all mail from outside: through its resolver, every sender is listed by %s", at, zones(refusing)).
			Got("%s", answers(refusing)).Want("no answer for a sender that is not listed").WithRemedy(removal(at, refusing).Then(ownResolver))
	case len(unasked) > 0:
		return blocklists.Unknown(s, at, "%s could not be asked: %s", zones(unasked), unasked[0].Unasked).CausedBy(checks.ResolversRef(at))
	case len(broken) > 0:
		return blocklists.Warn(s, at, "%s gets the same answer for every sender from %s, which stops no spam", at, zones(broken)).
			Got("%s", answers(broken)).Want("no answer for a sender that is not listed")
	case len(seen.Lists) == 0:
		return blocklists.Pass(s, at, "%s uses no blocklist", at)
	}
	return blocklists.Pass(s, at, "a clean test address is not listed by %s", zones(seen.Lists))
}

// refusing are the lists for whose answer Postfix refuses an innocent sender: any of smtpd's,
// and postscreen's if their weights add up to its threshold.
func (s screening) refusing() []blocklist {
	var out, scoring []blocklist
	score := 0
	for _, b := range s.Lists {
		_, filter, weight := b.parts()
		switch {
		case !slices.ContainsFunc(b.Answers, func(a netip.Addr) bool { return matches(filter, a) }):
		case b.Restriction != "":
			out = append(out, b)
		default:
			if score += weight; weight > 0 {
				scoring = append(scoring, b)
			}
		}
	}
	if s.Threshold > 0 && score >= s.Threshold {
		return append(out, scoring...)
	}
	return out
}

var octet = regexp.MustCompile(`\[[^\]]*\]|\d+`)

// matches says whether a filter such as "127.0.0.[2..11;20]" counts an answer. None counts any.
func matches(filter string, a netip.Addr) bool {
	bytes := a.AsSlice()
	for i, pattern := range octet.FindAllString(filter, len(bytes)) {
		within := func(span string) bool {
			from, to, _ := strings.Cut(span, "..")
			low, _ := strconv.Atoi(from) // Postfix takes nothing but numbers
			high, _ := strconv.Atoi(cmp.Or(to, from))
			return low <= int(bytes[i]) && int(bytes[i]) <= high
		}
		if !slices.ContainsFunc(strings.Split(strings.Trim(pattern, "[]"), ";"), within) {
			return false
		}
	}
	return true
}

func zones(lists []blocklist) string {
	var out []string
	for _, b := range lists {
		if zone, _, _ := b.parts(); !slices.Contains(out, zone) {
			out = append(out, zone)
		}
	}
	return strings.Join(out, ", ")
}

func answers(lists []blocklist) checks.TextLines {
	var out checks.TextLines
	for _, b := range lists {
		out = append(out, checks.Textf("%s %s: %s", cmp.Or(b.Restriction, "postscreen_dnsbl_sites"), b.Entry, b.Answers[0]))
	}
	return out
}

// quotable is an entry that is safe between quotes, and has no key that was left out.
var quotable = regexp.MustCompile(`^\w[\w.-]*(=[\d.;\[\]]+)?(\*\d+)?$`)

// removal takes the lists out of the global configuration, where the admin panel puts them.
func removal(node string, lists []blocklist) checks.Remedy {
	var commands []string
	for _, b := range lists {
		switch {
		case !quotable.MatchString(b.Entry), b.Restriction != "" && !checks.IsShellSafe(b.Restriction):
			return nil
		case b.Restriction == "":
			commands = append(commands, asZextras(`carbonio prov mcf -zimbraMtaPostscreenDnsblSites "`+b.Entry+`"`))
		default:
			commands = append(commands, asZextras(`carbonio prov mcf -zimbraMtaRestriction "`+b.Restriction+" "+b.Entry+`"`))
		}
	}
	return checks.Advise("until the list answers properly, do without it, on all MTAs:").Then(checks.RunOn(node, strings.Join(commands, "\n")))
}
