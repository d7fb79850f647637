package mail

import (
	"cmp"
	"context"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/traffic/postfixlog"
)

// trafficWindow is the period for which messages are counted.
const trafficWindow = streak.MaxSuccessAge

// trafficData is what the mail log shows. It holds no email address.
type trafficData struct {
	Log     postfixlog.Coverage `json:"log,omitzero"`
	Inbound inboundTraffic      `json:"inbound,omitzero"`
	// Delivered counts the deliveries to mailstores in the last trafficWindow.
	Delivered int `json:"delivered,omitempty"`
	// Latest is nil if there is no log, and in the observations of 0.4.0.
	Latest *latestOutcomes `json:"latest,omitempty"`
	oldDeliveryCounts
}

// inboundTraffic counts, for the last trafficWindow, the clients that are outside mynetworks and have not logged in.
type inboundTraffic struct {
	AcceptedMessages int `json:"accepted_messages,omitempty"`
	// RefusedClients is the number of clients that met an error of Postfix after the last accepted message.
	RefusedClients int `json:"refused_clients,omitempty"`
	oldRefusals
}

// latestOutcomes says what has last happened on each route that mail takes. A time is zero if the log does not show it.
type latestOutcomes struct {
	// LastIncoming is when a message from outside, or from a gateway, last reached a mailstore.
	LastIncoming time.Time `json:"last_incoming,omitzero"`
	// ArrivalsSince is the number of messages from outside that Postfix has queued after that, without strangers' spam.
	ArrivalsSince int `json:"arrivals_since,omitempty"`
	// LastOutgoing is when a machine outside the platform last accepted a message.
	LastOutgoing time.Time `json:"last_outgoing,omitzero"`
	// PostponedSince is the number of messages after that which other servers have deferred as if by greylisting.
	PostponedSince int             `json:"postponed_since,omitempty"`
	Streaks        []failureStreak `json:"streaks,omitempty"`
	// Intermittent holds the newest failures of each route on which they alternate with successes.
	Intermittent []failureStreak `json:",omitempty"`
	// Successes holds when each route last worked, or was replaced by one that works. Releases up to 0.5.0 lack it.
	Successes mark.Attempts `json:"successes,omitempty"`
}

// A failureStreak holds the failures of a route, with what the run has found out about them since.
type failureStreak struct {
	postfixlog.Failures
	// TableParameter is the Postfix parameter that names the failed table.
	TableParameter string `json:"table_parameter,omitempty"`
	// Restarted is when the hop's own service last started, if it runs on this node.
	Restarted time.Time `json:"restarted,omitzero"`
	// ErrorLines is what the hop's own program has logged about the failures, if it runs on this node, or else Postfix.
	ErrorLines errorlines.Lines `json:"error_lines,omitempty"`
	// Store is set for a mailstore on this node that replies with an error.
	Store storeChange `json:"store,omitzero"`
	// IsNameUnknown is set if DNS still does not know the relay host.
	IsNameUnknown bool `json:",omitempty"`
	// IsOfSystemAccount is set if a mailstore's name did not resolve, and Postfix's tables still give it for an account that the
	// installer has created. That is no mistake in one user's entry.
	IsOfSystemAccount bool `json:",omitempty"`
	// Senders is what 0.8.0 stored for the Internet, in place of the toll.
	Senders int `json:",omitempty"`
}

// observeTraffic returns the last successes in this host's mail log, and the failures since then.
func observeTraffic(ctx context.Context, host checks.Host, target logTarget) (trafficData, error) {
	coverage, traffic, err := readTraffic(ctx, host, target.Ask)
	if err != nil {
		return trafficData{}, err
	}
	if coverage.Path == "" {
		return trafficData{Log: coverage}, nil
	}

	data := trafficData{
		Log:       coverage,
		Delivered: traffic.Delivered,
		Inbound:   inboundTraffic{AcceptedMessages: traffic.Accepted, RefusedClients: traffic.RefusedClients},
		Latest: &latestOutcomes{
			LastIncoming:   traffic.LastIncoming,
			ArrivalsSince:  traffic.ArrivalsSince,
			LastOutgoing:   traffic.LastOutgoing,
			PostponedSince: traffic.PostponedSince,
			Streaks:        examineStreaks(ctx, host, traffic.Streaks),
			Intermittent:   examineStreaks(ctx, host, traffic.Intermittent),
			Successes:      traffic.Successes,
		},
	}

	// A test or a lookup that the deadline has ended would hide a repair or a failure.
	if ctx.Err() != nil {
		return trafficData{}, ctx.Err()
	}
	return data, nil
}

// readTraffic reads the log only as far back as the verdict needs.
func readTraffic(ctx context.Context, host checks.Host, site postfixlog.Site) (postfixlog.Coverage, postfixlog.Traffic, error) {
	lookups := newLookups(ctx, host)

	log, err := postfixlog.Read(ctx, host, site)
	if err = cmp.Or(err, log.ClientsErr); err != nil || log.Coverage.Path == "" {
		return log.Coverage, postfixlog.Traffic{}, err
	}
	traffic := log.Traffic(ctx, lookups)
	if !traffic.NeedsEarlierLines {
		return log.Coverage, traffic, nil
	}

	log, err = postfixlog.ReadDay(ctx, host, site)
	if err = cmp.Or(err, log.ClientsErr); err != nil {
		return log.Coverage, postfixlog.Traffic{}, err
	}
	return log.Coverage, log.Traffic(ctx, lookups), nil
}
