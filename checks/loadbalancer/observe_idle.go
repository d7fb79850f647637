package loadbalancer

import (
	"context"
	"crypto/tls"
	"net"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// idleTime is longer than the time-outs that load balancers come with: 50 s to 5 minutes.
const idleTime = 330 * time.Second

// A silence is how long a connection was left open that nobody used: through the load
// balancer, and directly to a member at the same time. The server itself ends it, too.
type silence struct {
	Through held   `json:"through"`
	Direct  held   `json:"direct"`
	Member  string `json:"member,omitempty"` // the direct one's
}

// held is a connection, and how long it was there.
type held struct {
	peer.Contact
	For time.Duration `json:"for,omitempty"`
	Cut bool          `json:"cut,omitempty"` // by the other side, before we had enough
}

func observeSilence(ctx context.Context, host checks.Host, t checks.Target[members]) (silence, error) {
	name, _, err := net.SplitHostPort(t.Address)
	if err != nil {
		return silence{}, err
	}
	s := on(t.Ask.Port)
	var seen silence
	var errs [2]error
	var both sync.WaitGroup
	both.Go(func() { seen.Through, errs[0] = s.hold(ctx, host.Network, t.Address, name) })
	for _, m := range t.Ask.Nodes {
		if m.Address != "" {
			seen.Member = m.Name
			both.Go(func() { seen.Direct, errs[1] = s.hold(ctx, host.Network, m.Address, name) })
			break
		}
	}
	both.Wait()
	for _, err := range errs {
		if err != nil {
			return silence{}, err
		}
	}
	return seen, nil
}

// hold connects, and reads until somebody ends the connection.
func (s service) hold(ctx context.Context, network checks.Network, address, name string) (held, error) {
	conn, err := network.Dial(ctx, "tcp", address)
	if err != nil {
		c, err := peer.ClassifyDialError(ctx, err)
		return held{Contact: c}, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if s.tls {
		secure := tls.Client(conn, &tls.Config{ServerName: name, InsecureSkipVerify: true}) //nolint:gosec // nothing is sent over it
		if err := secure.HandshakeContext(ctx); err != nil {
			a, err := ended(ctx, err)
			return held{Contact: a.Contact}, err
		}
		conn = secure
	}
	begun := time.Now()
	_ = conn.SetReadDeadline(begun.Add(idleTime)) // where it fails, so does the read
	for err == nil {
		_, err = conn.Read(make([]byte, 512))
	}
	c, err := peer.ClassifyIOError(ctx, err)
	return held{peer.Contact{State: peer.Open}, time.Since(begun).Round(time.Second), c.State != peer.AcceptsButSilent}, err
}
