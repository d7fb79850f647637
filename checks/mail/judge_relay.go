package mail

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/xslices"
)

// anybody are addresses for documentation, which no network has (RFC 5737): where
// mynetworks contains them, it contains strangers.
var anybody = []netip.Addr{netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("198.51.100.1"), netip.MustParseAddr("203.0.113.1")}

// judgeRelays joins what an MTA says of itself with what others are answered. Only who is
// not in mynetworks can tell: for everybody else an MTA relays by design.
func judgeRelays(r checks.Observations) []checks.Finding {
	var out []checks.Finding
	of := map[string]configuration{}
	for s := range settings.Results(r) {
		c, _ := s.Data()
		of[s.Target.Name] = c
		out = append(out, judgeNetworks(s))
	}
	for s := range attempts.Results(r) {
		out = append(out, judgeAttempt(s, of[s.Target.Name]))
	}
	return out
}

func judgeNetworks(s checks.ProbeResult[checks.NoParams, configuration]) checks.Finding {
	at := s.Target.Name
	c, got := s.Data()
	if !got {
		return relay.UnknownFromProbe(s, at)
	}
	all := strings.Join(c.Networks, " ")
	open := func(entry string) bool {
		n, ok := network(entry)
		return ok && slices.ContainsFunc(anybody, n.Contains)
	}
	if slices.ContainsFunc(c.Networks, open) {
		f := relay.Fail(s, at, "%s is an open relay: its mynetworks includes outside addresses", at).Got("%s", all).Want("the platform's own networks only")
		own := xslices.Filter(c.Networks, func(entry string) bool { return !open(entry) })
		if slices.ContainsFunc(own, func(entry string) bool { _, ok := network(entry); return !ok }) {
			return f
		}
		// Networks only, so the brackets of IPv6 are all that a shell could take for more.
		return f.WithRemedy(checks.RunOn(at, asZextras("carbonio prov ms "+at+` zimbraMtaMyNetworks "`+strings.Join(own, " ")+`"`)), at)
	}
	return relay.Skip(s, at, "only a machine that is not in mynetworks can tell whether %s is an open relay", at).Got("%s", all)
}

func judgeAttempt(s checks.ProbeResult[checks.NoParams, attempt], of configuration) checks.Finding {
	at := s.Target.Name
	a, got := s.Data()
	switch {
	case !got && s.ProbeError().Code == checks.CodeNoAddress:
		return relay.UnknownAddress(s, at, at)
	case !got:
		return relay.UnknownFromProbe(s, at)
	case a.State != peer.Open:
		return relay.Unknown(s, at, "%s %s", at, a.Contact).CausedBy(checks.PortRef(at, smtpPort, "tcp"), checks.PingRef(at))
	case a.Accepted && of.trusts(a.Source) == cluster.No && len(of.Networks) > 0:
		return relay.Fail(s, at, "%s is an open relay: it accepts a message from %s to another domain", at, a.Source).
			Got("mynetworks: %s", strings.Join(of.Networks, " ")).Want("Relay access denied").
			WithRemedy(checks.RunOn(at, asZextras(carbonio.PostconfPath+" smtpd_relay_restrictions")+"     # must contain reject_unauth_destination").Repeatable())
	case a.Accepted:
		return relay.Skip(s, at, "%s relays for this node, as it does for all in its mynetworks: only a machine outside can tell whether it is an open relay", at)
	case strings.Contains(a.Reply, "Relay access denied"):
		return relay.Pass(s, at, "%s does not relay for %s, which is not in its mynetworks", at, a.Source)
	}
	return relay.Unknown(s, at, "%s refuses for another reason: %s", at, a.Reply)
}
