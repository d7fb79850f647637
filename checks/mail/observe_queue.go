package mail

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/confine"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/probe/silence"
	"carbonio-check/internal/read/postqueue"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/traffic/postfixlog"
	"carbonio-check/platform"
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
	maxCorruptMessages = 1000
	// minMessagesForDominantSender is the smallest queue for which an observation keeps the address of the main sender.
	minMessagesForDominantSender = 50

	// mailProviderDialTimeout limits the test connection to a large mail provider. It allows for two lost SYN packets.
	mailProviderDialTimeout = 5 * time.Second
	// mailProviderLookupTimeout limits the test lookup of that provider. It allows for one dead name server.
	mailProviderLookupTimeout = 12 * time.Second
)

// queueData summarizes the Postfix queues of an MTA. It holds counts, and no individual messages or recipients.
type queueData struct {
	// Queues is keyed by the name of a Postfix queue, such as "deferred".
	Queues map[string]messageTally `json:"waiting"`
	// Reasons lists why messages are deferred, with the most frequent reason first.
	Reasons []deferralReason `json:"reasons,omitempty"`
	// Progress is nil if the queues are empty, and in the observations of 0.3.0 and earlier.
	Progress *queueProgress `json:"progress,omitempty"`
	// HeldSenders lists who sent the most messages in the hold queue, with the most frequent sender first.
	HeldSenders []senderCount `json:"held_senders,omitempty"`
	// DominantSender is the address in one of the platform's domains that sent most of the deferred and held messages.
	DominantSender senderCount `json:"dominant_sender,omitzero"`
	// Corrupt is the number of files in the corrupt queue, which postqueue does not list.
	// The count stops at maxCorruptMessages.
	Corrupt    int               `json:"corrupt,omitempty"`
	CorruptErr checks.ProbeError `json:"unread,omitzero"`
	// Relay is the Postfix parameter relayhost. It is recorded only if there are deferral reasons.
	Relay string `json:"relay,omitempty"`
	// Provider is the outcome of a test connection to a large mail provider. The connection is made only if the
	// deferral reasons suggest that port 25 is blocked.
	Provider peer.Contact `json:"provider,omitzero"`
	// ResolverFails is set if mail is deferred for failed name lookups, and the name of that provider fails too.
	ResolverFails bool `json:"resolver_fails,omitempty"`

	// UnwritableDirs lists the queue directories that Postfix cannot write to. The queues are then not listed.
	UnwritableDirs []string `json:"unwritable,omitempty"`
	// ListingCrashed is set if Postfix's showq ended in the middle of the listing, as it does if it cannot read a queue.
	ListingCrashed bool `json:"listing_crashed,omitempty"`
}

func (q queueData) deferredCount() int { return q.Queues[deferredQueueName].Messages }

func (q queueData) deferredOrHeldCount() int {
	return q.deferredCount() + q.Queues[holdQueueName].Messages
}

func (q queueData) isSpoolBroken() bool { return len(q.UnwritableDirs) > 0 || q.ListingCrashed }

// queueProgress relates the waiting messages to their next hops, and to the deliveries in the mail log.
type queueProgress struct {
	// Untried counts, for maildrop, incoming and active, the messages that the log does not show as deferred before.
	Untried map[string]waitingMail `json:"untried,omitempty"`
	Groups  []deferralGroup        `json:"groups,omitempty"`
	// HasMoreGroups is set if Groups lacks the smallest groups. Releases up to 0.4.0 do not set it.
	HasMoreGroups bool                `json:"has_more_groups,omitempty"`
	Log           postfixlog.Coverage `json:"log,omitzero"`
	// Released is when messages were last released from hold, or requeued.
	Released time.Time `json:"released,omitzero"`
}

// deferralGroup counts the messages that one server has deferred at the same step and with the same code.
type deferralGroup struct {
	delivery.Failure
	postfixlog.HopActivity
	waitingMail
	// Domains is the number of different recipient domains, up to maxCountedDomains.
	Domains int `json:"domains"`
	// ForOneRecipient is a lower bound of the messages that wait for the same one. Releases up to 0.6.0 do not set it.
	ForOneRecipient int `json:",omitempty"`
	// Example is the reason of one of the messages.
	Example string `json:"example"`
}

// waitingMail counts messages that wait for the same thing.
type waitingMail struct {
	All messageTally `json:"all"`
	// SinceDelivery counts those that arrived after the last delivery in the log, or all if the log shows none.
	SinceDelivery messageTally `json:"since_delivery,omitzero"`
}

// withMessage returns the counts with one more message.
func (w waitingMail) withMessage(arrival, lastDelivery time.Time) waitingMail {
	w.All = w.All.withMessage(arrival)
	if arrival.After(lastDelivery) {
		w.SinceDelivery = w.SinceDelivery.withMessage(arrival)
	}
	return w
}

// messageTally is a number of queued messages, and the arrival time of the oldest.
type messageTally struct {
	Messages int       `json:"messages"`
	Oldest   time.Time `json:"oldest"`
}

// withMessage returns the tally with one more message, which arrived at the given time.
func (t messageTally) withMessage(arrival time.Time) messageTally {
	return t.plus(messageTally{Messages: 1, Oldest: arrival})
}

// plus returns the tally of the messages in both tallies.
func (t messageTally) plus(other messageTally) messageTally {
	t.Messages += other.Messages
	if t.Oldest.IsZero() || !other.Oldest.IsZero() && other.Oldest.Before(t.Oldest) {
		t.Oldest = other.Oldest
	}
	return t
}

// deferralReason is an error from Postfix's last delivery attempt, with the number of messages that it affects.
type deferralReason struct {
	Text     string    `json:"words"`
	Messages int       `json:"messages"`
	Oldest   time.Time `json:"oldest,omitzero"`
}

// senderCount is an envelope sender, with a number of its messages.
type senderCount struct {
	Address  string `json:"address"`
	Messages int    `json:"messages"`
}

// observeQueue returns a summary of the local Postfix queues.
func observeQueue(ctx context.Context, host checks.Host, target logTarget) (queueData, error) {
	// The directories come first. An unreadable one crashes showq, which Postfix then does not restart for a minute.
	if dirs := findUnwritableQueueDirs(ctx, host); len(dirs) > 0 {
		return queueData{UnwritableDirs: dirs}, nil
	}

	data, listingErr := countQueuedMessages(ctx, host, target.Ask)
	if listingErr != nil && strings.Contains(listingErr.Error(), "malformed showq server response") {
		return queueData{ListingCrashed: true}, nil
	}
	if listingErr != nil && len(data.Queues) == 0 {
		return queueData{}, listingErr
	}
	data.Corrupt, data.CorruptErr = countCorruptMessages(host)

	if sender := data.DominantSender.Address; sender != "" && !isInHostedDomain(ctx, host, sender) {
		data.DominantSender = senderCount{}
	}

	// Record the relay host if mail is deferred.
	// An error from reading main.cf is ignored, because postqueue has just read the same file.
	if parameter, value, _ := carbonio.RelayHost(host); parameter == "relayhost" && len(data.Reasons) > 0 {
		data.Relay = value
	}
	if data.hasOnlyPort25Failures() {
		data.Provider = dialMailProvider(ctx, host.Network)
	}
	if data.hasLookupFailures() {
		data.ResolverFails = failsToResolveMailProvider(ctx, host.Network)
	}

	return data, listingErr
}

// countQueuedMessages returns the counts of the listing. With an error, they cover only a part of the queue.
func countQueuedMessages(ctx context.Context, host checks.Host, site postfixlog.Site) (queueData, error) {
	var counter *queueCounter
	err := listQueue(ctx, host, func(message postqueue.Message) {
		if counter == nil {
			// The log is read only if the queue holds any mail.
			counter = newQueueCounter(readDeliveryHistory(ctx, host, site))
		}
		counter.add(message)
	})

	if counter == nil {
		return queueData{Queues: map[string]messageTally{}}, err
	}

	// A lookup that the deadline ends makes hosted mail look like outgoing mail, so the result is then incomplete too.
	hostedDomains := counter.unrouted.findHostedDomains(ctx, host)
	return counter.summary(hostedDomains), cmp.Or(err, ctx.Err())
}

// hasLookupFailures reports whether any mail is deferred because a name could not be resolved.
func (q queueData) hasLookupFailures() bool {
	return q.Progress != nil &&
		slices.ContainsFunc(q.Progress.Groups, func(group deferralGroup) bool { return group.Step == delivery.StepLookup })
}

// failsToResolveMailProvider reports whether the resolver gives an error or no answer for a large provider's name.
func failsToResolveMailProvider(ctx context.Context, network checks.Network) bool {
	lookupCtx, cancel := context.WithTimeout(ctx, mailProviderLookupTimeout)
	defer cancel()
	lookupCtx, stop := silence.Watch(lookupCtx, silence.OfResolvers(network))
	defer stop()

	_, err := network.Lookup(lookupCtx, platform.PublicMailExchanger+".")
	return err != nil && !isNameNotFound(err) && !errors.Is(err, confine.ErrLeftOut) && !checks.IsResourceExhausted(err) && ctx.Err() == nil
}

// isNameNotFound reports whether err is a name server's answer that the name does not exist.
func isNameNotFound(err error) bool {
	dnsErr, ok := errors.AsType[*net.DNSError](err)
	return ok && dnsErr.IsNotFound
}

// dialMailProvider connects to port 25 of a large provider and sends nothing. It returns the zero value if the
// attempt failed for a reason that is unrelated to the network path.
func dialMailProvider(ctx context.Context, network checks.Network) peer.Contact {
	dialCtx, cancel := context.WithTimeout(ctx, mailProviderDialTimeout)
	defer cancel()

	contact, err := dial.Once(dialCtx, network, "tcp", checks.OutboundSMTPRef().Target())
	if err != nil || ctx.Err() != nil {
		return peer.Contact{}
	}
	return contact
}

// countCorruptMessages returns the number of queue files that Postfix set aside because it cannot read them.
func countCorruptMessages(host checks.Host) (int, checks.ProbeError) {
	file, err := host.Files.Open(queueDirPath("corrupt"))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, checks.ProbeError{}
	}
	if err != nil {
		return 0, checks.ClassifyError(err)
	}
	defer file.Close()

	dir, ok := file.(fs.ReadDirFile)
	if !ok {
		return 0, checks.ClassifyError(fmt.Errorf("%s/corrupt is not a directory", spoolDir))
	}

	entries, err := dir.ReadDir(maxCorruptMessages)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return len(entries), checks.ClassifyError(err)
}
