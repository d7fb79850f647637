package loadbalancer

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"slices"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/words/amount"
)

const (
	// idleTestDuration is longer than the default idle timeouts of load balancers, which are 50 seconds to 5 minutes.
	idleTestDuration = 330 * time.Second
	// idleTimeoutTolerance is how much the lifetimes of two idle connections may differ and still be attributed to the
	// same server timeout.
	idleTimeoutTolerance = 5 * time.Second
)

// idleTimeoutData records how long two unused connections stayed open: one through the load balancer, and one directly
// to a backend. The comparison is needed because the backend has an idle timeout too.
type idleTimeoutData struct {
	Public idleConnectionOutcome `json:"through"`
	Direct idleConnectionOutcome `json:"direct"`
	// Backend is the name of the node to which the direct connection went.
	Backend string `json:"member,omitempty"`
}

// An idleConnectionOutcome is the outcome of holding one connection without using it.
type idleConnectionOutcome struct {
	peer.Contact
	OpenFor time.Duration `json:"for,omitempty"`
	// ClosedByPeer is set if the other side closed the connection before idleTestDuration was over.
	ClosedByPeer bool `json:"cut,omitempty"`
}

// idleTimeoutTargets returns the services to test for idle timeouts, or none unless --idle was given. It picks the
// services that tolerate a silent client longest, because the probe sends nothing and other servers would disconnect
// too soon.
func idleTimeoutTargets(scope checks.Scope, _ checks.Host) ([]serviceTarget, error) {
	if !idleTestSetting.Value(scope) {
		return nil, nil
	}
	return serviceTargets(scope, 993, chatsPort, 587), nil
}

// observeIdleTimeout holds one connection through the public name and one to the first backend, both at once.
func observeIdleTimeout(ctx context.Context, host checks.Host, target serviceTarget) (idleTimeoutData, error) {
	name, _, err := net.SplitHostPort(target.Address)
	if err != nil {
		return idleTimeoutData{}, err
	}

	service := serviceOnPort(target.Ask.Port)
	var data idleTimeoutData
	var publicErr, directErr error
	var workers sync.WaitGroup
	workers.Go(func() { data.Public, publicErr = service.holdIdleConnection(ctx, host.Network, target.Address, name) })
	if i := slices.IndexFunc(target.Ask.Backends, func(b backendNode) bool { return b.Address != "" }); i >= 0 {
		backend := target.Ask.Backends[i]
		data.Backend = backend.Name
		workers.Go(func() { data.Direct, directErr = service.holdIdleConnection(ctx, host.Network, backend.Address, name) })
	}
	workers.Wait()

	if err := cmp.Or(publicErr, directErr); err != nil {
		return idleTimeoutData{}, err
	}
	return data, nil
}

// holdIdleConnection connects to address and only reads, until the other side closes the connection or idleTestDuration
// is over.
func (s publicService) holdIdleConnection(
	ctx context.Context, network checks.Network, address, name string,
) (idleConnectionOutcome, error) {
	conn, closeConn, err := dialTCP(ctx, network, address)
	if err != nil {
		contact, err := peer.ClassifyDialError(ctx, err)
		return idleConnectionOutcome{Contact: contact}, err
	}
	defer closeConn()

	if s.implicitTLS {
		tlsConn := tls.Client(conn, unverifiedTLSConfig(name))
		if err := tlsConn.HandshakeContext(ctx); err != nil {
			contact, err := classifyConnectionError(ctx, err)
			return idleConnectionOutcome{Contact: contact}, err
		}
		conn = tlsConn
	}

	start := time.Now()
	_ = conn.SetReadDeadline(start.Add(idleTestDuration)) // If setting the deadline fails, the read fails too.
	for err == nil {
		_, err = conn.Read(make([]byte, 512))
	}

	ending, err := peer.ClassifyIOError(ctx, err)
	return idleConnectionOutcome{
		State:        peer.Open,
		OpenFor:      time.Since(start).Round(time.Second),
		ClosedByPeer: ending.State != peer.AcceptsButSilent,
	}, err
}

// judgeIdleTimeout judges whether the load balancer closes an unused connection earlier than the backend does.
func judgeIdleTimeout(result idleTimeoutResult) checks.Finding {
	target := result.Target.Name
	data, ok := result.Data()
	public, direct := data.Public, data.Direct

	switch {
	case !ok:
		return idleTimeoutCheck.UnknownFromProbe(result, target)

	case public.State != peer.Open:
		return idleTimeoutCheck.Skip(result, target, "%s %s", target, public).CausedBy(forwardedPortsCheck.Ref(target))

	case !public.ClosedByPeer:
		return idleTimeoutCheck.Pass(result, target,
			"%s keeps idle connections open for more than %s", target, amount.Period(public.OpenFor))

	case direct.State != peer.Open:
		return idleTimeoutCheck.Unknown(result, target,
			"%s closes idle connections after %s, but it is unclear whether the load balancer or the backend is responsible",
			target, amount.Period(public.OpenFor))

	case !direct.ClosedByPeer, direct.OpenFor > public.OpenFor+idleTimeoutTolerance:
		return idleTimeoutCheck.Warn(result, target,
			"the load balancer closes idle connections to %s after %s, but %s keeps direct connections open for longer",
			target, amount.Period(public.OpenFor), data.Backend).
			Got("%s", amount.Period(public.OpenFor)).
			Want("30 minutes")
	}
	return idleTimeoutCheck.Skip(result, target,
		"the backend %s closes idle connections after %s, so the load balancer's timeout cannot be measured",
		data.Backend, direct.OpenFor)
}
