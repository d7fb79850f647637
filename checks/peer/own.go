package peer

import (
	"context"
	"fmt"
	"net"

	"carbonio-check/checks"
)

// LocalServiceNetwork is the network for a service of this machine that is told a secret. It connects only to
// what root or the service's own user runs: while a service does not run, any user may listen
// in its place.
func LocalServiceNetwork(host checks.Host, user string) checks.Network {
	if host.Owner == nil {
		return host.Network
	}
	return own{host.Network, host.Owner, user}
}

type own struct {
	checks.Network
	owner func(net.Conn) (string, error)
	user  string
}

func (o own) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := o.Network.Dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	switch owner, err := o.owner(conn); {
	case err != nil:
		conn.Close()
		return nil, fmt.Errorf("not asked: could not check what listens on %s: %w", address, err)
	case owner != "root" && owner != o.user:
		conn.Close()
		return nil, fmt.Errorf("not asked: the user %s listens on %s, and not %s", owner, address, o.user)
	}
	return conn, nil
}
