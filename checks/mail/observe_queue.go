package mail

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/peer"
)

// These are the names that Postfix gives its queues.
const (
	maildropQueueName = "maildrop" // The maildrop queue holds mail that local programs submit with sendmail.
	incomingQueueName = "incoming"
	activeQueueName   = "active"
	deferredQueueName = "deferred"
	holdQueueName     = "hold"
)

const (
	// maxReportedDeferralReasons is how many of the most frequent deferral reasons an observation keeps.
	maxReportedDeferralReasons = 3
	// maxTrackedDeferralReasons is how many different deferral reasons are held in memory while counting.
	maxTrackedDeferralReasons = 5000
	// maxReportedHeldSenders and maxTrackedHeldSenders are the same limits for the senders of held messages.
	maxReportedHeldSenders = 3
	maxTrackedHeldSenders  = 5000

	maxDeferralReasonBytes = 300
	maxQueueNames          = 10
	maxCorruptMessages     = 1000

	// mailProviderDialTimeout limits the test connection to a large mail provider. It allows for two lost SYN packets.
	mailProviderDialTimeout = 5 * time.Second
)

// queueData summarizes the Postfix queues of an MTA. It holds counts, and no individual messages.
type queueData struct {
	// Queues is keyed by the name of a Postfix queue, such as "deferred".
	Queues map[string]messageTally `json:"waiting"`
	// Reasons lists why messages are deferred, with the most frequent reason first.
	Reasons []deferralReason `json:"reasons,omitempty"`
	// HeldSenders lists who sent the most messages in the hold queue, with the most frequent sender first.
	HeldSenders []heldSender `json:"held_senders,omitempty"`
	// Corrupt is the number of files in the corrupt queue, which postqueue does not list.
	Corrupt    int               `json:"corrupt,omitempty"`
	CorruptErr checks.ProbeError `json:"unread,omitzero"`
	// Relay is the Postfix parameter relayhost. It is recorded only if there are deferral reasons.
	Relay string `json:"relay,omitempty"`
	// Provider is the outcome of a test connection to a large mail provider. The connection is made only if the
	// deferral reasons suggest that port 25 is blocked.
	Provider peer.Contact `json:"provider,omitzero"`
}

func (q queueData) deferredCount() int { return q.Queues[deferredQueueName].Messages }

// messageTally is a number of queued messages, and the arrival time of the oldest.
type messageTally struct {
	Messages int       `json:"messages"`
	Oldest   time.Time `json:"oldest"`
}

// withMessage returns the tally with one more message, which arrived at the given time.
func (t messageTally) withMessage(arrival time.Time) messageTally {
	t.Messages++
	if t.Oldest.IsZero() || arrival.Before(t.Oldest) {
		t.Oldest = arrival
	}
	return t
}

// deferralReason is an error from Postfix's last delivery attempt, with the number of messages that it affects.
type deferralReason struct {
	Text     string    `json:"words"`
	Messages int       `json:"messages"`
	Oldest   time.Time `json:"oldest,omitzero"`
}

// heldSender is an envelope sender, with the number of its messages that are on hold.
type heldSender struct {
	Address  string `json:"address"`
	Messages int    `json:"messages"`
}

// observeQueue returns a summary of the local Postfix queues.
func observeQueue(ctx context.Context, host checks.Host, _ targetWithoutParams) (queueData, error) {
	listing, commandErr := host.Zextras(ctx, postqueuePath, "-j")
	if listing == "" && commandErr != nil {
		return queueData{}, commandErr
	}

	data, parseErr := parseQueueListing(listing)
	data.Corrupt, data.CorruptErr = countCorruptMessages(host)

	// Record the relay host if mail is deferred.
	// An error from reading main.cf is ignored, because postqueue has just read the same file.
	if parameter, value, _ := carbonio.RelayHost(host); parameter == "relayhost" && len(data.Reasons) > 0 {
		data.Relay = value
	}
	if data.hasOnlyPort25Failures() {
		data.Provider = dialMailProvider(ctx, host.Network)
	}

	// Prefer the command's error to the parser's, because a failed command leaves a truncated line that cannot be
	// parsed.
	return data, cmp.Or(commandErr, parseErr)
}

// dialMailProvider connects to port 25 of a large provider and sends nothing. It returns the zero value if the
// attempt failed for a reason that is unrelated to the network path.
func dialMailProvider(ctx context.Context, network checks.Network) peer.Contact {
	dialCtx, cancel := context.WithTimeout(ctx, mailProviderDialTimeout)
	defer cancel()

	conn, err := network.Dial(dialCtx, "tcp", checks.OutboundSMTPRef().Target())
	if err == nil {
		conn.Close()
	}

	contact, err := peer.ClassifyDialError(dialCtx, err)
	if err != nil || ctx.Err() != nil {
		return peer.Contact{}
	}
	return contact
}

// parseQueueListing returns the counts in the output of "postqueue -j", which has one JSON object on each line.
// At a line that it cannot parse, it returns the counts so far together with an error.
func parseQueueListing(listing string) (queueData, error) {
	data := queueData{Queues: map[string]messageTally{}}
	reasons := map[string]messageTally{}
	heldBySender := map[string]int{}

	for line := range strings.Lines(listing) {
		var message struct {
			Queue      string `json:"queue_name"`
			Arrival    int64  `json:"arrival_time"`
			Sender     string `json:"sender"`
			Recipients []struct {
				Reason string `json:"delay_reason"`
			} `json:"recipients"`
		}
		err := json.Unmarshal([]byte(line), &message)
		if err != nil || message.Queue == "" || len(data.Queues) > maxQueueNames {
			data.Reasons = mostFrequentReasons(reasons)
			data.HeldSenders = mostFrequentSenders(heldBySender)
			return data, fmt.Errorf("postqueue printed a line that cannot be read: %s",
				checks.TruncateErrorDetail(strings.TrimSpace(line)))
		}

		arrival := time.Unix(message.Arrival, 0).UTC()
		data.Queues[message.Queue] = data.Queues[message.Queue].withMessage(arrival)
		if message.Queue == deferredQueueName && len(message.Recipients) > 0 && message.Recipients[0].Reason != "" {
			reason := normalizeDeferralReason(message.Recipients[0].Reason)
			reasons[reason] = reasons[reason].withMessage(arrival)
		}
		if message.Queue == holdQueueName && message.Sender != "" {
			heldBySender[checks.TruncateErrorDetail(message.Sender)]++
		}

		// To bound memory, drop the deferral reasons and senders that occurred only once.
		// Any frequent one has occurred at least twice by now.
		if len(heldBySender) > maxTrackedHeldSenders {
			maps.DeleteFunc(heldBySender, func(_ string, messages int) bool { return messages == 1 })
		}
		if len(reasons) > maxTrackedDeferralReasons {
			maps.DeleteFunc(reasons, func(_ string, tally messageTally) bool { return tally.Messages == 1 })
		}
	}

	data.Reasons = mostFrequentReasons(reasons)
	data.HeldSenders = mostFrequentSenders(heldBySender)
	return data, nil
}

// mostFrequentSenders returns up to maxReportedHeldSenders senders, by descending count and then alphabetically.
func mostFrequentSenders(messagesBySender map[string]int) []heldSender {
	var senders []heldSender
	for _, address := range slices.Sorted(maps.Keys(messagesBySender)) {
		senders = append(senders, heldSender{Address: address, Messages: messagesBySender[address]})
	}

	slices.SortStableFunc(senders, func(a, b heldSender) int { return b.Messages - a.Messages })
	return senders[:min(len(senders), maxReportedHeldSenders)]
}

var emailAddressPattern = regexp.MustCompile(`[^\s<>()]+@[^\s<>()]+`)

// normalizeDeferralReason returns a reason without the parts that differ between messages: e-mail addresses, and
// the prefix that Postfix adds when it reuses an earlier failure instead of trying again.
func normalizeDeferralReason(reason string) string {
	reason = strings.TrimPrefix(reason, "delivery temporarily suspended: ")
	if strings.Contains(reason, "@") {
		reason = emailAddressPattern.ReplaceAllString(reason, "…")
	}
	return strings.ToValidUTF8(reason[:min(len(reason), maxDeferralReasonBytes)], "")
}

// mostFrequentReasons returns up to maxReportedDeferralReasons reasons, by descending count and then alphabetically.
func mostFrequentReasons(tallies map[string]messageTally) []deferralReason {
	var reasons []deferralReason
	for _, text := range slices.Sorted(maps.Keys(tallies)) {
		tally := tallies[text]
		reasons = append(reasons, deferralReason{Text: text, Messages: tally.Messages, Oldest: tally.Oldest})
	}

	slices.SortStableFunc(reasons, func(a, b deferralReason) int { return b.Messages - a.Messages })
	return reasons[:min(len(reasons), maxReportedDeferralReasons)]
}

// countCorruptMessages returns the number of queue files that Postfix set aside because it cannot read them.
func countCorruptMessages(host checks.Host) (int, checks.ProbeError) {
	file, err := host.Files.Open(strings.TrimPrefix(spoolDir, "/") + "/corrupt")
	if errors.Is(err, fs.ErrNotExist) {
		return 0, checks.ProbeError{}
	}
	if err != nil {
		return 0, checks.ClassifyError(err)
	}
	defer file.Close()

	dir, ok := file.(fs.ReadDirFile)
	if !ok {
		return 0, checks.ClassifyError(fmt.Errorf("%s/corrupt is not a folder", spoolDir))
	}

	entries, err := dir.ReadDir(maxCorruptMessages)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return len(entries), checks.ClassifyError(err)
}
