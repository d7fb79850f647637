package runner

// This file converts the observations of --mail-flow. Up to release 0.9.0, that option had a probe of its own, which sent one
// message to port 25 of each MTA, as the round trip does.

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/internal/x/xslices"
)

const mailFlowSubject, mailFlowKind = "mail", "message"

// mailFlowData records how far the message through one MTA got.
type mailFlowData struct {
	peer.Contact
	// OpenErr is set if the mailbox could not be opened, so that no message was sent.
	OpenErr *checks.ProbeError `json:"closed"`
	Refusal string             `json:"reply"`
	// ID is empty if the message was not sent.
	ID         string             `json:"id"`
	Folder     string             `json:"folder"`
	Waited     time.Duration      `json:"waited"`
	CleanupErr *checks.ProbeError `json:"left"`
}

// upgradeMailFlow replaces the node's observations of --mail-flow by those of a round trip. A round trip that the node has made
// beside them has tested the same ports, and stands for both.
func (n *Node) upgradeMailFlow() {
	isOld := func(o checks.Observation) bool {
		return o.Subject == mailFlowSubject && probeKindOf(&o) == mailFlowKind
	}
	old := xslices.Filter(n.Observations, isOld)
	if len(old) == 0 {
		return
	}

	n.Observations = slices.DeleteFunc(n.Observations, isOld)
	delete(n.Planned, qualifiedProbeKind(mailFlowSubject, mailFlowKind))

	hasAttempts := func(o checks.Observation) bool {
		var data roundtrip.Data
		return o.Kind == roundtrip.ProbeKind && json.Unmarshal(o.Data, &data) == nil && len(data.Attempts) > 0
	}
	if slices.ContainsFunc(n.Observations, hasAttempts) && old[0].Kind != KindPlanFailure {
		return
	}

	n.Observations = append(n.Observations, convertMailFlow(old)...)
	if !n.Asked.IsAll() {
		n.Asked.requested = xslices.AppendMissing(n.Asked.requested, checkid.AccessRoundTrip)
	}
}

// convertMailFlow returns one observation with all messages, and one more if the fate of any is unknown.
func convertMailFlow(old []checks.Observation) []checks.Observation {
	base := checks.Observation{Subject: checkid.SubjectOf(checkid.AccessRoundTrip), Vantage: old[0].Vantage, At: old[0].At, Took: old[0].Took}
	if old[0].Kind == KindPlanFailure {
		base.Kind, base.Target, base.Unseen = KindPlanFailure, namedTarget(roundtrip.ProbeKind), old[0].Unseen
		return []checks.Observation{base}
	}

	var account struct{ User string }
	_ = json.Unmarshal(old[0].Target.Ask, &account) // The name only labels the results.
	base.Kind, base.Target = roundtrip.ProbeKind, namedTarget(account.User)
	base.Target.Ask = json.RawMessage(`{"MustDeliver":true}`)

	var trip roundtrip.Data
	unknown := base
	for _, observation := range old {
		var data mailFlowData
		err := json.Unmarshal(observation.Data, &data)
		if unseen := cmp.Or(observation.Unseen, data.OpenErr); unseen != nil || err != nil {
			unknown.Target.Node = observation.Target.Node
			unknown.Unseen = cmp.Or(unseen, new(checks.ClassifyError(err)))
			continue
		}

		trip.Attempts = append(trip.Attempts, data.attemptAt(observation.Target.Name, base.At))
		for mta := range observation.Alike.All() {
			trip.Attempts = append(trip.Attempts, data.attemptAt(mta, base.At))
		}
		if data.CleanupErr != nil {
			trip.Mailbox = roundtrip.Step{At: base.At, Outcome: roundtrip.Failed, Request: "IMAP", Reply: data.CleanupErr.String()}
		}
	}

	var converted []checks.Observation
	if len(trip.Attempts) > 0 {
		base.Data, _ = json.Marshal(trip) // Data can always be encoded.
		converted = append(converted, base)
	}
	if unknown.Unseen != nil {
		converted = append(converted, unknown)
	}
	return converted
}

func (d mailFlowData) attemptAt(mta string, at time.Time) roundtrip.Attempt {
	attempt := roundtrip.Attempt{Way: roundtrip.Port25, Node: mta, Port: 25, Send: roundtrip.Step{At: at, Outcome: roundtrip.Failed}}

	switch {
	case d.Refusal != "":
		attempt.Send.Request, attempt.Send.Reply = "the message", d.Refusal
	case d.ID == "":
		attempt.Send.Contact = d.Contact
	default:
		attempt.Send.Outcome = roundtrip.Succeeded
		attempt.Message = roundtrip.Message{Tag: d.ID, Folder: d.Folder}
		if d.CleanupErr == nil { // Otherwise, nobody could look for the message.
			attempt.Message.Waited = d.Waited
		}
	}
	return attempt
}
