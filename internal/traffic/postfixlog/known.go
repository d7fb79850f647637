package postfixlog

import (
	"hash/maphash"

	"carbonio-check/internal/traffic/delivery"
)

var hashSeed = maphash.MakeSeed()

// hash returns what stands for a name in the sets of this package. A day's names would take too much memory.
func hash(name string) uint64 { return maphash.String(hashSeed, name) }

type nameSet map[uint64]struct{}

func (s nameSet) add(name string) { s[hash(name)] = struct{}{} }

func (s nameSet) has(name string) bool {
	_, found := s[hash(name)]
	return found
}

// acquaintances holds who has exchanged mail with the platform so far in the log.
type acquaintances struct {
	// sources holds the results of [tracedMessage.source] for the mail from outside, and senders its senders.
	sources, senders nameSet
	// recipients holds the platform's own and those elsewhere, and domains their domains.
	recipients, domains nameSet
}

func newAcquaintances() acquaintances {
	return acquaintances{sources: nameSet{}, senders: nameSet{}, recipients: nameSet{}, domains: nameSet{}}
}

// maxAcquaintances is the number of known names from which outgoing mail adds no more. Only a flood reaches it, so those who
// were known before stay known.
const maxAcquaintances = 200_000

func (k acquaintances) isFull() bool {
	return len(k.sources)+len(k.senders)+len(k.recipients)+len(k.domains) >= maxAcquaintances
}

// addDelivery records that a message has reached a mailstore or another organization.
func (k acquaintances) addDelivery(attempt *tracedAttempt) {
	original := attempt.message.original()
	if original.isIncoming() {
		k.sources.add(original.source())
		k.senders.add(original.sender)
	}
	k.recipients.add(attempt.recipient)
	k.domains.add(delivery.DomainOf(attempt.recipient))
}

// hasSenderOf reports whether the sender of a message from outside is known. Its source must be known too, because anybody can
// forge a sender.
func (k acquaintances) hasSenderOf(message *tracedMessage) bool {
	return k.sources.has(message.source()) && (message.sender == "" || k.senders.has(message.sender))
}
