package mail

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/probe/silence"
	"carbonio-check/internal/x/xslices"
)

const (
	maxBlocklists         = 64
	blocklistQueryTimeout = 10 * time.Second
	// minBlocklistKeyLength helps to recognize a secret subscription key, such as Spamhaus issues.
	// If the first label of a blocklist's DNS zone has at least this many characters, the label is treated as a key.
	minBlocklistKeyLength = 24
)

// smtpdRestrictionParameters are the Postfix parameters in which smtpd may be given a blocklist.
var smtpdRestrictionParameters = []string{
	"smtpd_client_restrictions",
	"smtpd_helo_restrictions",
	"smtpd_sender_restrictions",
	"smtpd_relay_restrictions",
	"smtpd_recipient_restrictions",
}

// blocklistsData holds the DNS blocklists that Postfix queries about each sender.
type blocklistsData struct {
	Lists []blocklist `json:"lists,omitempty"`
	// Threshold is the score at which postscreen rejects a sender. It is 0 if postscreen only logs the score.
	Threshold int `json:"threshold,omitempty"`
}

// blocklist is one DNS blocklist in the Postfix configuration, with its replies to the test queries.
type blocklist struct {
	// Restriction is the smtpd restriction, such as "reject_rbl_client". It is empty for a postscreen list.
	Restriction string `json:"restriction,omitempty"`
	// Entry is the list as configured, such as "zen.spamhaus.org=127.0.0.[2..11]*2".
	Entry string `json:"entry"`
	// Answers are the blocklist's DNS replies about a sender that is known to be clean. A working list returns none.
	Answers  []netip.Addr      `json:"answers,omitempty"`
	QueryErr checks.ProbeError `json:"unasked,omitzero"`
	// OwnListed holds those of the MTA's own addresses that a working list has listed.
	OwnListed []netip.Addr `json:"own_listed,omitempty"`
}

// parseEntry returns the parts of "zone=filter*weight". See postscreen_dnsbl_sites in postconf(5).
func (b blocklist) parseEntry() (zone, filter string, weight int) {
	site, weightText, _ := strings.Cut(b.Entry, "*")
	zone, filter, _ = strings.Cut(site, "=")
	// The error is ignored, because Postfix's postscreen does not start unless the weight is a number.
	weight, _ = strconv.Atoi(cmp.Or(weightText, "1"))
	return strings.TrimSuffix(zone, "."), filter, weight
}

// observeBlocklists returns the blocklists that Postfix uses, each with its reply about a clean sender.
func observeBlocklists(ctx context.Context, host checks.Host, _ targetWithoutParams) (blocklistsData, error) {
	names := append(
		[]string{"postscreen_dnsbl_sites", "postscreen_dnsbl_action", "postscreen_dnsbl_threshold"},
		smtpdRestrictionParameters...)
	parameters, err := carbonio.PostfixParameters(ctx, host, names...)
	if err != nil {
		return blocklistsData{}, err
	}

	data := parseBlocklists(parameters)
	if len(data.Lists) > maxBlocklists {
		data.Lists = data.Lists[:maxBlocklists]
		err = errors.New("there are too many blocklists to query them all")
	}

	// The zones are tested too, because a site's own list may work on a resolver that ignores all outside names.
	var zones []string
	for _, list := range data.Lists {
		host.RegisterSecret(list.subscriptionKey())
		zone, _, _ := list.parseEntry()
		zones = append(zones, zone+".")
	}
	ctx, stop := silence.Watch(ctx, silence.OfResolvers(host.Network, zones...))
	defer stop()

	var sendingAddresses []netip.Addr
	if slices.ContainsFunc(data.Lists, blocklist.blocksAddresses) {
		sendingAddresses = findSendingAddresses(ctx, host)
	}

	ctx, cancel := context.WithTimeout(ctx, blocklistQueryTimeout)
	defer cancel()

	var queries sync.WaitGroup
	for i := range data.Lists {
		list := &data.Lists[i]
		queries.Go(func() {
			list.Answers, list.QueryErr = list.queryCleanSenders(ctx, host.Network)
			if list.blocksAddresses() && len(list.Answers) == 0 {
				list.OwnListed = list.findListed(ctx, host.Network, sendingAddresses)
			}
			list.redactSubscriptionKey()
		})
	}
	queries.Wait()
	return data, err
}

// parseBlocklists returns the blocklists in the Postfix parameters.
// It skips a blocklist that follows the keyword warn_if_reject, because Postfix then only logs a match.
func parseBlocklists(parameters map[string]string) blocklistsData {
	var data blocklistsData
	for _, name := range smtpdRestrictionParameters {
		items := splitPostfixList(parameters[name])
		for i := range len(items) - 1 {
			restriction, entry := items[i], items[i+1]

			isBlocklist := restriction == "reject_rbl_client" || strings.HasPrefix(restriction, "reject_rhsbl_")
			onlyWarns := i > 0 && items[i-1] == "warn_if_reject"
			isDuplicate := slices.ContainsFunc(data.Lists, func(list blocklist) bool {
				return list.Restriction == restriction && list.Entry == entry
			})
			if isBlocklist && !onlyWarns && !isDuplicate {
				data.Lists = append(data.Lists, blocklist{Restriction: restriction, Entry: entry})
			}
		}
	}

	for _, entry := range splitPostfixList(parameters["postscreen_dnsbl_sites"]) {
		data.Lists = append(data.Lists, blocklist{Entry: entry})
	}
	if parameters["postscreen_dnsbl_action"] != "ignore" {
		// The error is ignored, because Postfix's postscreen does not start unless the threshold is a number.
		data.Threshold, _ = strconv.Atoi(parameters["postscreen_dnsbl_threshold"])
	}
	return data
}

// queryCleanSenders asks the blocklist about two senders that are known to be clean. It returns the DNS replies if both
// senders are listed, and nil otherwise. It uses the node's resolver, as Postfix does.
//
// The first sender is the test value from RFC 5782, section 5: the address 127.0.0.1 or the domain "invalid".
// That test is not enough, because a blocklist of reserved addresses rightly includes 127.0.0.1.
// The second sender is therefore a DNS root server, or iana.org for a blocklist of domains.
func (b blocklist) queryCleanSenders(ctx context.Context, network checks.Network) ([]netip.Addr, checks.ProbeError) {
	senders := []string{"1.0.0.127", "4.0.41.198"}
	if strings.HasPrefix(b.Restriction, "reject_rhsbl_") {
		senders = []string{"invalid", "iana.org"}
	}

	zone, _, _ := b.parseEntry()
	var replies []netip.Addr
	for _, sender := range senders {
		addresses, err := network.Lookup(ctx, sender+"."+zone+".")
		if isNameNotFound(err) {
			return nil, checks.ProbeError{}
		}
		if err != nil {
			return nil, checks.ClassifyError(err)
		}
		replies = xslices.Filter(addresses, netip.Addr.Is4)
	}

	slices.SortFunc(replies, netip.Addr.Compare)
	return replies, checks.ProbeError{}
}

// subscriptionKey returns the secret key with which the list's zone begins, or "" if it has none.
func (b blocklist) subscriptionKey() string {
	if key, _, _ := strings.Cut(b.Entry, "."); len(key) >= minBlocklistKeyLength {
		return key
	}
	return ""
}

// redactSubscriptionKey removes a secret key from the list's entry and query error.
func (b *blocklist) redactSubscriptionKey() {
	if key := b.subscriptionKey(); key != "" {
		b.Entry = strings.ReplaceAll(b.Entry, key, "…")
		b.QueryErr.Words = strings.ReplaceAll(b.QueryErr.Words, key, "…")
	}
}
