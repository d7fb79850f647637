package peer

import (
	"context"
	"fmt"
	"net"

	"carbonio-check/checks"
)

// OwnerVerifyingLocalDialer returns a dialer for sending a secret to a service on this machine. It connects only to
// processes of root or of the given user, because any user could listen on the port while the service is down.
func OwnerVerifyingLocalDialer(host checks.Host, user string) checks.Network {
	if host.Owner == nil {
		return host.Network
	}
	return processOwnerCheckingNetwork{Network: host.Network, ownerOf: host.Owner, serviceUser: user}
}

type processOwnerCheckingNetwork struct {
	checks.Network
	ownerOf     func(net.Conn) (string, error)
	serviceUser string
}

func (n processOwnerCheckingNetwork) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := n.Network.Dial(ctx, network, address)
	if err != nil {
		return nil, err
	}

	owner, err := n.ownerOf(conn)
	if err != nil {
		conn.Close()
		return nil, fmt.Errorf("the request was not sent because the owner of the listener on %s is unknown: %w", address, err)
	}
	if owner != "root" && owner != n.serviceUser {
		conn.Close()
		return nil, fmt.Errorf("the request was not sent because the user %s listens on %s instead of %s", owner, address, n.serviceUser)
	}
	return conn, nil
}
