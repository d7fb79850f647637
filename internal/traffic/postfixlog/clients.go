package postfixlog

import (
	"context"
	"errors"
	"net/netip"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/read/mynetworks"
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
	// A program that uses the checks of the queue or of logins as a library need not give them these.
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
