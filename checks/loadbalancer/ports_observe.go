package loadbalancer

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/silence"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/internal/x/xtime"
)

const (
	// maxConnectAttempts limits the connections that are made to test one service through its public name. One failure
	// proves little: a busy server drops some connections, and one of two backends may be dead. The check
	// loadbalancer.backends reports a dead backend.
	maxConnectAttempts = 3
	connectRetryDelay  = 300 * time.Millisecond
	// unsolicitedReplyTimeout is how long the probe waits for a server's reply to a PROXY header.
	unsolicitedReplyTimeout = time.Second
)

// serviceData is how a service responded through its public name.
type serviceData struct {
	peer.Contact
	// LookupError is the error text if a name server stated that the public name has no address.
	LookupError string `json:"unresolved,omitempty"`
	// UnsolicitedReply is the server's reply to a line that the probe did not send, which reveals a PROXY header.
	UnsolicitedReply string `json:"unasked,omitempty"`
	// Direct maps each backend to its response without the load balancer. It is filled only if the service failed.
	Direct map[string]peer.Contact `json:"direct,omitempty"`
}

func portTargets(scope checks.Scope, _ checks.Host) ([]serviceTarget, error) {
	allPorts := xslices.Map(publicServices, func(service publicService) int { return service.port })
	return serviceTargets(scope, allPorts...), nil
}

func observePort(ctx context.Context, host checks.Host, target serviceTarget) (serviceData, error) {
	return serviceOnPort(target.Ask.Port).observe(ctx, host, target)
}

// observe tries the service through its public name. If that fails, it tries each backend directly.
func (s publicService) observe(ctx context.Context, host checks.Host, target serviceTarget) (serviceData, error) {
	name, _, err := net.SplitHostPort(target.Address)
	if err != nil {
		return serviceData{}, err
	}

	lookupCtx, stop := silence.Watch(ctx, silence.OfResolvers(host.Network))
	_, err = host.Network.Lookup(lookupCtx, name)
	stop()
	if err != nil {
		if ctx.Err() != nil || checks.IsResourceExhausted(err) || errors.Is(err, context.DeadlineExceeded) {
			return serviceData{}, cmp.Or(ctx.Err(), err)
		}
		return serviceData{LookupError: err.Error()}, nil
	}

	data, err := s.tryWithRetries(ctx, host.Network, target.Address, name)
	if err != nil || data.State == peer.Open {
		return data, err
	}

	data.Direct, err = s.tryBackends(ctx, host.Network, target.Ask.Backends, name)
	return data, err
}

// tryBackends tests the service on all backends at once, and returns their responses by name.
func (s publicService) tryBackends(
	ctx context.Context, network checks.Network, backends []backendNode, name string,
) (map[string]peer.Contact, error) {
	ctx, cancel := checks.WithTimeFraction(ctx, 0.4)
	defer cancel()

	backends = xslices.Filter(backends, func(backend backendNode) bool { return backend.Address != "" })
	results := make([]serviceData, len(backends))
	errs := make([]error, len(backends))

	var tests sync.WaitGroup
	for i, backend := range backends {
		tests.Go(func() { results[i], errs[i] = s.tryOnce(ctx, network, backend.Address, name) })
	}
	tests.Wait()

	contacts := map[string]peer.Contact{}
	for i, backend := range backends {
		if errs[i] == nil {
			contacts[backend.Name] = results[i].Contact
		}
	}
	return contacts, cmp.Or(errs...)
}

// tryWithRetries tests the service at the given address. It tries again if the host is reachable but the service does
// not respond correctly. It uses only part of the time until the deadline of ctx, so that the caller can still connect
// to the backends directly.
func (s publicService) tryWithRetries(
	ctx context.Context, network checks.Network, address, name string,
) (serviceData, error) {
	ctx, cancel := checks.WithTimeFraction(ctx, 0.6)
	defer cancel()

	for attempt := 1; ; attempt++ {
		data, err := s.tryOnce(ctx, network, address, name)
		isFinal := err != nil || data.State == peer.Open || data.UnsolicitedReply != "" || !data.ReachedHost()
		if isFinal || attempt == maxConnectAttempts || !xtime.Sleep(ctx, connectRetryDelay) {
			return data, err
		}
	}
}

// tryOnce connects to address and runs the service's dialogue, as a client of the public name would.
func (s publicService) tryOnce(ctx context.Context, network checks.Network, address, name string) (serviceData, error) {
	conn, closeConn, err := dialTCP(ctx, network, address)
	if err != nil {
		contact, err := peer.ClassifyDialError(ctx, err)
		return serviceData{Contact: contact}, err
	}
	defer closeConn()

	data, err := s.runDialogue(ctx, conn, name)
	clientSpeaksFirst := s.greeting == "" && !s.isWebSocket
	if err == nil && clientSpeaksFirst && (data.State == peer.WrongProtocol || data.State == peer.ConnectionBroken) {
		data.UnsolicitedReply, err = readUnsolicitedReply(ctx, network, address)
	}
	return data, err
}

// runDialogue does the TLS handshake, reads the greeting and sends the request, as far as the service has them.
func (s publicService) runDialogue(ctx context.Context, conn net.Conn, name string) (serviceData, error) {
	if s.implicitTLS {
		tlsConn := tls.Client(conn, unverifiedTLSConfig(name))
		if err := tlsConn.HandshakeContext(ctx); err != nil {
			return serviceDataFromError(ctx, err)
		}
		conn = tlsConn
	}
	if s.isWebSocket {
		return tryWebSocket(ctx, conn, name)
	}

	reader := bufio.NewReader(conn)
	if s.greeting != "" {
		greeting, contact, err := peer.ReadGreeting(ctx, reader, s.greeting)
		if err != nil || greeting == "" || s.request == "" {
			return serviceData{Contact: contact}, err
		}
	}
	if s.request == "" {
		return serviceData{State: peer.Open}, nil
	}

	if _, err := io.WriteString(conn, s.requestFor(name)); err != nil {
		return serviceDataFromError(ctx, err)
	}
	return s.readReply(ctx, reader)
}

// readReply reads and classifies the server's reply to the service's request.
func (s publicService) readReply(ctx context.Context, reader *bufio.Reader) (serviceData, error) {
	line, _, err := reader.ReadLine()
	if err != nil {
		return serviceDataFromError(ctx, err)
	}
	if s.replyPattern.Match(line) {
		return serviceData{State: peer.Open}, nil
	}

	// Keep the first line. If the expected reply follows as the second line, the server's first line was a response to
	// something that the load balancer had sent, such as a PROXY header.
	firstLine := truncateReply(line)
	if next, _, err := reader.ReadLine(); s.greeting != "" && err == nil && s.replyPattern.Match(next) {
		return serviceData{State: peer.Open, UnsolicitedReply: firstLine}, nil
	}
	return serviceData{State: peer.WrongProtocol, Words: firstLine}, nil
}

// serviceDataFromError returns the probe data for a dialogue that ended with err.
func serviceDataFromError(ctx context.Context, err error) (serviceData, error) {
	contact, err := classifyConnectionError(ctx, err)
	return serviceData{Contact: contact}, err
}

// readUnsolicitedReply connects to address, sends nothing, and returns the first line that the server sends anyway.
// In a protocol where the client speaks first, that happens only if the load balancer has sent a header.
func readUnsolicitedReply(ctx context.Context, network checks.Network, address string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, unsolicitedReplyTimeout)
	defer cancel()

	conn, closeConn, err := dialTCP(ctx, network, address)
	if err != nil {
		_, err = peer.ClassifyDialError(ctx, err)
		return "", err
	}
	defer closeConn()

	line, _, _ := bufio.NewReader(conn).ReadLine() // A read error means that the server sent nothing.
	return truncateReply(line), nil
}
