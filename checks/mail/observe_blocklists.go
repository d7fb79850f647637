package mail

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/xslices"
)

// A screening is the blocklists that Postfix asks about a sender.
type screening struct {
	Lists []blocklist `json:"lists,omitempty"`
	// Threshold is the score from which postscreen refuses; 0 where it only logs.
	Threshold int `json:"threshold,omitempty"`
}

// A blocklist is one entry of the configuration, and what DNS answers for it.
type blocklist struct {
	Restriction string `json:"restriction,omitempty"` // of smtpd; empty: it is one of postscreen's
	Entry       string `json:"entry"`                 // "zen.spamhaus.org=127.0.0.[2..11]*2"
	// Answers are for senders that nobody lists: a list that works has none.
	Answers []netip.Addr      `json:"answers,omitempty"`
	Unasked checks.ProbeError `json:"unasked,omitzero"`
}

// parts are those of "zone=filter*weight" (postconf(5), postscreen_dnsbl_sites).
func (b blocklist) parts() (zone, filter string, weight int) {
	rest, times, _ := strings.Cut(b.Entry, "*")
	zone, filter, _ = strings.Cut(rest, "=")
	weight, _ = strconv.Atoi(cmp.Or(times, "1")) // with anything else postscreen does not start
	return strings.TrimSuffix(zone, "."), filter, weight
}

// restrictions are the settings of smtpd in which a blocklist may be.
var restrictions = []string{
	"smtpd_client_restrictions", "smtpd_helo_restrictions", "smtpd_sender_restrictions", "smtpd_relay_restrictions", "smtpd_recipient_restrictions",
}

const (
	mostLists  = 64
	lookupTime = 10 * time.Second
	// keyLength: a label as long as that is the key of a subscription, as Spamhaus has them.
	keyLength = 24
)

func observeBlocklists(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (screening, error) {
	values, err := carbonio.PostfixParameters(ctx, host, append([]string{"postscreen_dnsbl_sites", "postscreen_dnsbl_action", "postscreen_dnsbl_threshold"}, restrictions...)...)
	if err != nil {
		return screening{}, err
	}
	seen := parseScreening(values)
	if len(seen.Lists) > mostLists {
		seen.Lists, err = seen.Lists[:mostLists], errors.New("there are more blocklists than were asked")
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTime)
	defer cancel()
	var all sync.WaitGroup
	for i := range seen.Lists {
		b := &seen.Lists[i]
		all.Go(func() {
			b.Answers, b.Unasked = b.ask(ctx, host.Network)
			if key, _, _ := strings.Cut(b.Entry, "."); len(key) >= keyLength {
				b.Entry, b.Unasked.Words = strings.ReplaceAll(b.Entry, key, "…"), strings.ReplaceAll(b.Unasked.Words, key, "…")
			}
		})
	}
	all.Wait()
	return seen, err
}

func parseScreening(values map[string]string) screening {
	var s screening
	for _, name := range restrictions {
		all := words(values[name])
		for i, w := range all[:max(0, len(all)-1)] {
			asks := w == "reject_rbl_client" || strings.HasPrefix(w, "reject_rhsbl_")
			known := slices.ContainsFunc(s.Lists, func(b blocklist) bool { return b.Restriction == w && b.Entry == all[i+1] })
			if asks && !known && (i == 0 || all[i-1] != "warn_if_reject") {
				s.Lists = append(s.Lists, blocklist{Restriction: w, Entry: all[i+1]})
			}
		}
	}
	for _, entry := range words(values["postscreen_dnsbl_sites"]) {
		s.Lists = append(s.Lists, blocklist{Entry: entry})
	}
	if values["postscreen_dnsbl_action"] != "ignore" {
		s.Threshold, _ = strconv.Atoi(values["postscreen_dnsbl_threshold"]) // as the weight
	}
	return s
}

// ask asks the node's resolver, as Postfix does, about a sender that must not be listed (RFC 5782
// §5). A list of reserved addresses has that one too, so then about a second: a root server, or IANA.
func (b blocklist) ask(ctx context.Context, network checks.Network) ([]netip.Addr, checks.ProbeError) {
	senders := []string{"1.0.0.127", "4.0.41.198"}
	if strings.HasPrefix(b.Restriction, "reject_rhsbl_") {
		senders = []string{"invalid", "iana.org"}
	}
	zone, _, _ := b.parts()
	var answers []netip.Addr
	for _, sender := range senders {
		found, err := network.Lookup(ctx, sender+"."+zone+".")
		if dns, ok := errors.AsType[*net.DNSError](err); ok && dns.IsNotFound {
			return nil, checks.ProbeError{}
		} else if err != nil {
			return nil, checks.ClassifyError(err)
		}
		answers = xslices.Filter(found, netip.Addr.Is4)
	}
	slices.SortFunc(answers, netip.Addr.Compare)
	return answers, checks.ProbeError{}
}
