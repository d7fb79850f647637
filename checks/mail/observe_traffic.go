package mail

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/streak"
	"carbonio-check/internal/judge/testaccount"
)

// trafficWindow is the period for which messages are counted.
const trafficWindow = streak.MaxSuccessAge

// trafficParams holds what the probe needs to know about the platform.
type trafficParams struct {
	// Nodes holds the addresses of all nodes. They are not stored, because the topology is.
	Nodes []netip.Addr `json:"-"`
	// testAccounts are left out of the traffic.
	testAccounts testaccount.Names
}

// trafficData is what the mail log shows. It holds no email address.
type trafficData struct {
	Log     logCoverage    `json:"log,omitzero"`
	Inbound inboundTraffic `json:"inbound,omitzero"`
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

// observeTraffic returns the last successes in this host's mail log, and the failures since then.
func observeTraffic(ctx context.Context, host checks.Host, target checks.Target[trafficParams]) (trafficData, error) {
	mynetworks, err := readMynetworks(ctx, host)
	if err != nil {
		return trafficData{}, err
	}

	now := time.Now()
	trace := newMailTrace(newClientClassifier(mynetworks, target.Ask.Nodes), target.Ask.testAccounts)
	coverage, err := readMailLog(ctx, host, now, trace.add)
	if err != nil || coverage.Path == "" {
		return trafficData{Log: coverage}, err
	}

	data := summarizeTrace(ctx, host, trace, now)
	data.Log = coverage

	// A test or a lookup that the deadline has ended would hide a repair or a failure.
	if ctx.Err() != nil {
		return trafficData{}, ctx.Err()
	}
	return data, nil
}

// newClientClassifier returns a function that tells the kind of a client, which has not logged in, from its address.
func newClientClassifier(mynetworks mynetworksData, nodes []netip.Addr) func(netip.Addr) clientKind {
	isNode := map[netip.Addr]bool{}
	for _, address := range slices.Concat(mynetworks.OwnAddresses, nodes) {
		isNode[address] = true
	}

	return func(client netip.Addr) clientKind {
		switch {
		case !client.IsValid():
			return unknownClient
		case client.IsLoopback():
			return loopbackClient
		case isNode[client]:
			return nodeClient
		case mynetworks.includesClient(client) == cluster.Yes:
			return trustedClient
		}
		return outsideClient
	}
}
