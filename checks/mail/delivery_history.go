package mail

import (
	"cmp"
	"context"
	"io/fs"
	"time"
	"unique"

	"carbonio-check/checks"
	"carbonio-check/internal/traffic/delivery"
)

// deliveryHistory is what the mail log shows about recent deliveries. The zero value means that there is no log.
type deliveryHistory struct {
	coverage logCoverage
	// activity has an entry for each hop as "name:port", and one for each name with all its ports.
	activity map[string]hopActivity
	// mailstoreRoute holds the last delivery to any mailstore, and the last deferral that named no server.
	mailstoreRoute hopActivity
	// hopByDeferredID holds the server that last deferred each message.
	hopByDeferredID      map[string]delivery.Hop
	lastDeliveryAnywhere time.Time
	// lastRelease is when the administrator last released or requeued messages, which keep their old arrival time.
	lastRelease time.Time
}

// hopActivity says when a server last accepted and last deferred a message. A time is zero if the log does not show it.
type hopActivity struct {
	LastDelivery time.Time `json:"last_delivery,omitzero"`
	LastDeferral time.Time `json:"last_deferral,omitzero"`

	deferringPort int // deferringPort is the port on which the server last deferred a message.
}

// readDeliveryHistory returns the recent deliveries of the local MTA. A log that cannot be read counts as missing,
// because the queue can be judged without it.
func readDeliveryHistory(ctx context.Context, host checks.Host) deliveryHistory {
	history := deliveryHistory{activity: map[string]hopActivity{}, hopByDeferredID: map[string]delivery.Hop{}}
	coverage, err := readMailLog(ctx, host, time.Now(), history.add)
	if err == nil {
		history.coverage = coverage
	} else {
		// The lines before the error lack the latest deliveries.
		history = deliveryHistory{}
	}

	if history.coverage.Path == "" {
		history.lastRelease = lastChangeOfHoldQueue(host)
	}
	return history
}

// lastChangeOfHoldQueue returns when a message last entered or left the hold queue, or zero if none ever has.
// Without a log, that is the only sign of a release.
func lastChangeOfHoldQueue(host checks.Host) time.Time {
	hold, err := fs.Stat(host.Files, queueDirPath(holdQueueName))
	if err != nil {
		return time.Time{}
	}

	// Postfix creates all directories at once, and never uses "saved", which therefore shows when that was.
	saved, err := fs.Stat(host.Files, queueDirPath("saved"))
	if err == nil && hold.ModTime().Sub(saved.ModTime()) < time.Second {
		return time.Time{}
	}
	return hold.ModTime().UTC()
}

func (h *deliveryHistory) add(line logLine) {
	at := line.at.UTC()
	if line.service == "postsuper" {
		if line.isRelease() {
			h.lastRelease = at
		}
		return
	}

	attempt, ok := line.deliveryAttempt()
	if !ok || attempt.status == statusBounced {
		return
	}

	hop := attempt.hop
	if attempt.status == statusSent {
		h.lastDeliveryAnywhere = at
		if hop.Port == lmtpPort {
			h.mailstoreRoute.LastDelivery = at
		}
	} else {
		if hop.Name == "" {
			hop = delivery.ParseFailure(attempt.reason).Hop
		}
		if hop.Name == "" {
			h.mailstoreRoute.LastDeferral = at
		}
		hop.Name = unique.Make(hop.Name).Value() // The name must not keep its whole line in memory.
		h.hopByDeferredID[line.queueID] = hop
	}
	if hop.Name == "" {
		return
	}

	for _, key := range []string{hop.Endpoint(), hop.Name} {
		activity := h.activity[key]
		if attempt.status == statusSent {
			activity.LastDelivery = at
		} else {
			activity.LastDeferral = at
			activity.deferringPort = cmp.Or(hop.Port, activity.deferringPort)
		}
		h.activity[key] = activity
	}
}

// activityFor returns the activity of the hop for which mail with the given failure waits.
func (h *deliveryHistory) activityFor(failure delivery.Failure) hopActivity {
	if failure.IsForMailstore {
		return h.mailstoreRoute
	}
	return h.activity[failure.Hop.Endpoint()]
}

// withLoggedHop returns the failure with the details of its hop that only the log shows. The port tells apart the
// services on one host, of which one may work while another does not.
func (h *deliveryHistory) withLoggedHop(failure delivery.Failure, queueID string) delivery.Failure {
	if failure.Hop.Port != 0 || failure.Step == delivery.StepLookup || failure.Step == delivery.StepTransport {
		return failure
	}

	logged := h.hopByDeferredID[queueID]
	if logged.Port != 0 && (failure.Hop.Name == "" || failure.Hop.Name == logged.Name) {
		failure.Hop = logged
	} else {
		// The line about a suspended delivery has no port, but the lines about other messages do.
		failure.Hop.Port = h.activity[failure.Hop.Name].deferringPort
	}
	return failure
}
