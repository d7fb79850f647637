package mail

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// judgeBlocklists returns a finding on whether any of an MTA's DNS blocklists wrongly lists senders that are known to
// be clean.
func judgeBlocklists(scope checks.Scope, result checks.LocalResult[blocklistsData]) checks.Finding {
	mta := result.Target.Name
	data, ok := result.Data()
	if !ok {
		return blocklistsCheck.UnknownFromProbe(result, mta)
	}

	if rejecting := data.listsRejectingEveryone(); len(rejecting) > 0 {
		finding := blocklistsCheck.Fail(result, mta,
			"%s is refusing all external mail because every sender appears to be listed by %s",
			mta, joinBlocklistZones(rejecting)).
			Got("%s", formatBlocklistReplies(rejecting)).
			Want("no DNS record for a sender that is not listed").
			WithRemedy(removeBlocklistsRemedy(apply.On(scope, mta), rejecting).Then(useLocalDNSResolverRemedy)).
			Shows(incomingMail.brokenAt(mta, "a blocklist appears to list every sender")...)
		return headline.Mark(finding, "a blocklist rejects all senders", "incoming mail is accepted again")
	}

	listing := xslices.Filter(data.Lists, func(list blocklist) bool { return len(list.OwnListed) > 0 })
	if len(listing) > 0 {
		return warnOfOwnListing(result, mta, listing)
	}

	failed := xslices.Filter(data.Lists, func(list blocklist) bool { return list.QueryErr != checks.ProbeError{} })
	if len(failed) > 0 {
		return blocklistsCheck.Unknown(result, mta,
			"could not query %s because %s", joinBlocklistZones(failed), failed[0].QueryErr).
			CausedBy(checks.ResolversRef(mta))
	}

	broken := xslices.Filter(data.Lists, func(list blocklist) bool { return len(list.Answers) > 0 })
	if len(broken) > 0 {
		return blocklistsCheck.Warn(result, mta,
			"%s cannot block spam with %s because every lookup returns the same reply", mta, joinBlocklistZones(broken)).
			Got("%s", formatBlocklistReplies(broken)).
			Want("no DNS record for a sender that is not listed")
	}

	if len(data.Lists) == 0 {
		return blocklistsCheck.Pass(result, mta, "%s uses no blocklist", mta)
	}
	return blocklistsCheck.Pass(result, mta, "a test lookup in %s returned the expected result", joinBlocklistZones(data.Lists))
}

// listsRejectingEveryone returns the blocklists whose reply makes Postfix reject an innocent sender.
// Postfix uses blocklists in two places. In its SMTP server smtpd, one blocklist is enough to reject the sender.
// In its prefilter postscreen, the weights of the blocklists that list the sender must add up to a threshold.
func (d blocklistsData) listsRejectingEveryone() []blocklist {
	var smtpdLists, postscreenLists []blocklist
	score := 0

	for _, list := range d.Lists {
		_, filter, weight := list.parseEntry()
		if !slices.ContainsFunc(list.Answers, func(a netip.Addr) bool { return matchesReplyFilter(filter, a) }) {
			continue
		}

		if list.Restriction != "" {
			smtpdLists = append(smtpdLists, list)
			continue
		}
		score += weight
		if weight > 0 {
			postscreenLists = append(postscreenLists, list)
		}
	}

	if d.Threshold > 0 && score >= d.Threshold {
		return append(smtpdLists, postscreenLists...)
	}
	return smtpdLists
}

// replyFilterOctetPattern matches one octet of a Postfix filter for blocklist replies: a number, or ranges in brackets.
var replyFilterOctetPattern = lazyregexp.New(`\[[^\]]*\]|\d+`)

// matchesReplyFilter reports whether a blocklist's reply matches a Postfix filter such as "127.0.0.[2..11;20]".
// An empty filter matches every reply.
func matchesReplyFilter(filter string, reply netip.Addr) bool {
	octets := reply.AsSlice()
	for i, pattern := range replyFilterOctetPattern.FindAllString(filter, len(octets)) {
		containsOctet := func(span string) bool {
			from, to, _ := strings.Cut(span, "..")
			low, _ := strconv.Atoi(from) // The error is ignored, because Postfix accepts only numbers in a range.
			high, _ := strconv.Atoi(cmp.Or(to, from))
			return low <= int(octets[i]) && int(octets[i]) <= high
		}
		if !slices.ContainsFunc(strings.Split(strings.Trim(pattern, "[]"), ";"), containsOctet) {
			return false
		}
	}
	return true
}

// joinBlocklistZones returns the distinct DNS zones of the lists, as a sentence lists them.
func joinBlocklistZones(lists []blocklist) string {
	var zones []string
	for _, list := range lists {
		if zone, _, _ := list.parseEntry(); !slices.Contains(zones, zone) {
			zones = append(zones, zone)
		}
	}
	return english.List(zones)
}

// formatBlocklistReplies returns a line for each list, with its Postfix entry and its first DNS reply.
func formatBlocklistReplies(lists []blocklist) checks.TextLines {
	return xslices.Map(lists, func(list blocklist) checks.Text {
		parameter := cmp.Or(list.Restriction, "postscreen_dnsbl_sites")
		return checks.Textf("%s %s: %s", parameter, list.Entry, list.Answers[0])
	})
}

// removeBlocklistsRemedy returns commands that remove the blocklists from Carbonio's global configuration, which is
// where the admin panel stores them. The remedy is refused for a list whose secret subscription key was redacted.
func removeBlocklistsRemedy(mta apply.Node, lists []blocklist) checks.Remedy {
	commands := xslices.Map(lists, func(list blocklist) shell.Command {
		if strings.Contains(list.Entry, "…") {
			return shell.Refused
		}
		if list.Restriction == "" {
			return fix.AsZextras("carbonio prov mcf -zimbraMtaPostscreenDnsblSites %s", list.Entry)
		}
		return fix.AsZextras("carbonio prov mcf -zimbraMtaRestriction %s", list.Restriction+" "+list.Entry)
	})

	return mta.Plan(apply.Restrictions, apply.PostscreenLists).
		Remedy(shell.Sentencef("Disable the failing blocklist on all MTAs until it works again."), commands...).
		OnNode(mta.Node)
}
