package postfixlog

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/read/mynetworks"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/recent"
)

// A clientKind says who handed a message to Postfix.
type clientKind int

const (
	unknownClient  clientKind = iota // the log does not show it, or Postfix wrote the message itself
	localProgram                     // sendmail, as cron uses it
	loopbackClient                   // a filter, or the service mesh
	nodeClient                       // a node of the platform, such as a mailstore with its users' webmail
	loggedInClient
	trustedClient // another machine in mynetworks, such as a mail gateway
	outsideClient
)

// newClientClassifier returns a function that tells the kind of a client, which has not logged in, from its address.
// After an error, the function takes too many clients for outsiders.
func newClientClassifier(ctx context.Context, host checks.Host, nodes []netip.Addr) (func(netip.Addr) clientKind, error) {
	trusted, ownAddresses, err := readOwnNetworks(ctx, host)

	isNode := map[netip.Addr]bool{}
	for _, address := range slices.Concat(ownAddresses, nodes) {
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
		case trusted.Includes(client) == cluster.Yes:
			return trustedClient
		}
		return outsideClient
	}, err
}

func readOwnNetworks(ctx context.Context, host checks.Host) (mynetworks.List, []netip.Addr, error) {
	if host.Zextras == nil || host.Machine == nil {
		return nil, nil, errors.ErrUnsupported
	}

	trusted, err := mynetworks.Read(ctx, host)
	if err != nil {
		return nil, nil, err
	}
	addresses, err := mynetworks.ListOwnAddresses(host)
	return trusted, addresses, err
}

// maxTrustedSenders limits the senders that are kept for each client in mynetworks.
const maxTrustedSenders = 200

// trustedSenders holds the latest senders for whom each client in mynetworks has handed in mail without a login.
type trustedSenders map[netip.Addr][]string

func (t trustedSenders) add(attempt *tracedAttempt) {
	message := attempt.message
	if attempt.status == statusQueued && message.client == trustedClient && !slices.Contains(t[message.address], message.sender) {
		t[message.address] = recent.Append(t[message.address], message.sender, maxTrustedSenders)
	}
}

// CountSendersByDomain returns at least how many senders of each domain a client in mynetworks has passed on.
func (l Log) CountSendersByDomain(client netip.Addr) map[string]int {
	counts := map[string]int{}
	for _, sender := range l.trustedSenders[client] {
		if domain := delivery.DomainOf(sender); strings.Contains(sender, "@") && shell.IsPlain(domain) {
			counts[domain]++
		}
	}
	return counts
}
