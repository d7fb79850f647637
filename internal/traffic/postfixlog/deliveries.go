package postfixlog

import (
	"cmp"
	"strings"
	"time"
	"unique"

	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/recent"
)

// Deliveries is what the mail log shows about recent deliveries. The zero value means that there is no log.
type Deliveries struct {
	// activity has an entry for each hop as "name:port", and one for each name with all its ports.
	activity map[string]HopActivity
	// MailstoreRoute holds the last delivery to any mailstore, and the last deferral that named no server.
	MailstoreRoute HopActivity
	// hopByDeferredID holds the server that last deferred each message. A handle is small, and does not keep the line in memory.
	hopByDeferredID      recent.Map[string, unique.Handle[delivery.Hop]]
	LastDeliveryAnywhere time.Time
	// LastRelease is when the administrator last released or requeued messages, which keep their old arrival time.
	LastRelease time.Time
}

// HopActivity says when a server last accepted and last deferred a message. A time is zero if the log does not show it.
type HopActivity struct {
	LastDelivery time.Time `json:"last_delivery,omitzero"`
	LastDeferral time.Time `json:"last_deferral,omitzero"`

	deferringPort int // deferringPort is the port on which the server last deferred a message.
}

const (
	// maxDeferredMessages limits the messages whose last server is remembered.
	maxDeferredMessages = 100_000
	// maxActivities is the number of entries from which no further mail server gets one. Only a flood reaches it.
	maxActivities = 25_000
)

func newDeliveries() Deliveries {
	deliveries := Deliveries{activity: map[string]HopActivity{}}
	deliveries.hopByDeferredID.Limit = maxDeferredMessages
	return deliveries
}

func (h *Deliveries) add(attempt *tracedAttempt) {
	if attempt.status != statusSent && attempt.status != statusDeferred {
		return
	}

	at := attempt.at.UTC()
	hop := attempt.hop
	if attempt.status == statusSent {
		h.LastDeliveryAnywhere = at
		if hop.Port == delivery.LMTPPort {
			h.MailstoreRoute.LastDelivery = at
		}
	} else {
		if hop.Name == "" {
			hop = delivery.ParseFailure(attempt.reason).Hop
		}
		if hop.Name == "" {
			h.MailstoreRoute.LastDeferral = at
		}
		h.hopByDeferredID.Put(attempt.queueID, unique.Make(hop))
	}
	if hop.Name == "" {
		return
	}

	// A mailstore or a filter has another port, and is always recorded.
	isFull := len(h.activity) >= maxActivities && (hop.Port == delivery.SMTPPort || hop.Port == 0)
	for _, key := range []string{hop.Endpoint(), hop.Name} {
		activity, isKnown := h.activity[key]
		if isFull && !isKnown {
			continue
		}

		if attempt.status == statusSent {
			activity.LastDelivery = at
		} else {
			activity.LastDeferral = at
			activity.deferringPort = cmp.Or(hop.Port, activity.deferringPort)
		}
		h.activity[strings.Clone(key)] = activity
	}
}

// ActivityFor returns the activity of the hop for which mail with the given failure waits.
func (h *Deliveries) ActivityFor(failure delivery.Failure) HopActivity {
	if failure.IsForMailstore {
		return h.MailstoreRoute
	}
	return h.activity[failure.Hop.Endpoint()]
}

// WithLoggedHop returns the failure with the details of its hop that only the log shows. The port tells apart the
// services on one host, of which one may work while another does not.
func (h *Deliveries) WithLoggedHop(failure delivery.Failure, queueID string) delivery.Failure {
	if failure.Hop.Port != 0 || failure.Step == delivery.StepLookup || failure.Step == delivery.StepTransport {
		return failure
	}

	var logged delivery.Hop
	if handle, found := h.hopByDeferredID.Get(queueID); found {
		logged = handle.Value()
	}

	if logged.Port != 0 && (failure.Hop.Name == "" || failure.Hop.Name == logged.Name) {
		failure.Hop = logged
	} else {
		// The line about a suspended delivery has no port, but the lines about other messages do.
		failure.Hop.Port = h.activity[failure.Hop.Name].deferringPort
	}
	return failure
}

// WasDeferred reports whether the log shows an attempt to deliver a message.
func (h *Deliveries) WasDeferred(queueID string) bool {
	_, found := h.hopByDeferredID.Get(queueID)
	return found
}
