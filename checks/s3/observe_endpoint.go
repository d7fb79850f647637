package s3

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

const (
	// maxEndpointAddresses limits how many IP addresses of one endpoint are tried. A storage cluster has only a few.
	maxEndpointAddresses = 16
	// maxErrorBodyBytes limits how much of an HTTP error response is read.
	maxErrorBodyBytes = 4 << 10
)

// endpointData describes how an endpoint responds to a client without credentials.
type endpointData struct {
	// CAFileErr is the reason why the configured ca_file could not be used.
	CAFileErr string `json:"no_ca,omitempty"`
	// ResolveErr is the reason why the endpoint's name could not be resolved.
	ResolveErr string        `json:"unresolved,omitempty"`
	Addresses  []addressData `json:"addresses,omitempty"`
}

// addressData describes how one IP address of an endpoint responded.
type addressData struct {
	Address string `json:"address"`
	// Contact is the outcome of the connection. Its state is Open if the address responded to a request.
	// It is the zero value if the outcome is unknown.
	Contact     peer.Contact      `json:"contact,omitzero"`
	Certificate *peer.Certificate `json:"certificate,omitempty"`
	// OtherScheme is set if the server speaks HTTP although HTTPS is configured, or the reverse.
	OtherScheme bool `json:"other_scheme,omitempty"`
	Status      int  `json:"status,omitempty"`
	Throttled   bool `json:"throttled,omitempty"`
	// Skew is the server's clock minus the local clock, in whole seconds because the Date header has no fractions.
	Skew *time.Duration `json:"skew,omitempty"`
}

func observeEndpoint(ctx context.Context, host checks.Host, target bucketTarget) (endpointData, error) {
	// End before the probe's deadline, so that an unresponsive address is a result and not a timeout.
	ctx, cancel := checks.WithTimeFraction(ctx, 0.9)
	defer cancel()

	var data endpointData
	roots, err := trustedRoots(host, target.Ask)
	if err != nil {
		data.CAFileErr = err.Error()
	}

	hostname, port, _ := net.SplitHostPort(target.Address)
	ips, err := resolveHost(ctx, host.Network, hostname)
	switch {
	case ctx.Err() != nil:
		return endpointData{}, ctx.Err()
	case checks.IsResourceExhausted(err):
		return endpointData{}, err
	case err != nil:
		data.ResolveErr = err.Error()
		return data, nil
	}
	ips = ips[:min(len(ips), maxEndpointAddresses)]

	prober := endpointProber{
		network:   host.Network,
		hostPort:  target.Address,
		hostname:  hostname,
		roots:     roots,
		plainHTTP: usesPlainHTTP(target.Ask),
	}
	data.Addresses = make([]addressData, len(ips))
	errs := make([]error, len(ips))

	var wg sync.WaitGroup
	for i, ip := range ips {
		wg.Go(func() { data.Addresses[i], errs[i] = prober.probeAddress(ctx, net.JoinHostPort(ip.String(), port)) })
	}
	wg.Wait()

	return data, errors.Join(errs...)
}

// resolveHost returns the IP addresses of a host, which may itself be an IP address.
func resolveHost(ctx context.Context, network checks.Network, host string) ([]netip.Addr, error) {
	if ip, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{ip}, nil
	}
	return network.Lookup(ctx, host)
}

func usesPlainHTTP(bucket platform.Bucket) bool { return strings.HasPrefix(bucket.Endpoint, "http:") }

// trustedRoots returns the system's root certificates plus those in the bucket's ca_file.
// If the file cannot be used, it returns the system's roots and an error.
func trustedRoots(host checks.Host, bucket platform.Bucket) (*x509.CertPool, error) {
	roots := peer.SystemRoots()
	caPEM, err := readCAFile(host, bucket)
	if err == nil && caPEM != nil && !roots.AppendCertsFromPEM(caPEM) {
		err = fmt.Errorf("%s %s contains no PEM certificate", byOrigin(bucket, "ca_file", "--ca-file"), bucket.CAFile)
	}
	return roots, err
}

// An endpointProber tests the IP addresses of one endpoint.
type endpointProber struct {
	network   checks.Network
	hostPort  string
	hostname  string
	roots     *x509.CertPool
	plainHTTP bool
}

// probeAddress connects to one address, performs the TLS handshake, and requests "/" without credentials.
// Even an error response is useful, because its Date header shows the server's clock.
func (p endpointProber) probeAddress(ctx context.Context, address string) (addressData, error) {
	data := addressData{Address: address}

	conn, err := p.network.Dial(ctx, "tcp", address)
	data.Contact, err = peer.ClassifyDialError(ctx, err)
	if data.Contact.State != peer.Open {
		return data, err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()

	if !p.plainHTTP {
		// Any certificate is accepted here, because the judge reports its faults and the clock must still be read.
		// No secret is sent over this connection.
		tlsConn := tls.Client(conn, &tls.Config{
			ServerName:         p.hostname,
			InsecureSkipVerify: true,
			NextProtos:         []string{"http/1.1"},
		})
		if err := tlsConn.HandshakeContext(ctx); err != nil {
			headerErr, ok := errors.AsType[tls.RecordHeaderError](err)
			data.OtherScheme = ok && string(headerErr.RecordHeader[:]) == "HTTP/"
			data.Contact, err = peer.ClassifyIOError(ctx, err)
			return data, err
		}

		data.Certificate = new(peer.ExamineCertificate(tlsConn.ConnectionState().PeerCertificates, p.hostname, p.roots))
		conn = tlsConn
	}

	data.Contact, err = peer.ClassifyIOError(ctx, p.requestRoot(ctx, conn, &data))
	return data, err
}

// requestRoot sends "GET /" over the connection, and records the response's status and the server's clock in data.
func (p endpointProber) requestRoot(ctx context.Context, conn net.Conn, data *addressData) error {
	transport := &http.Transport{
		DialContext:            func(context.Context, string, string) (net.Conn, error) { return conn, nil },
		MaxResponseHeaderBytes: 64 << 10,
		DisableKeepAlives:      true,
	}
	defer transport.CloseIdleConnections()

	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+p.hostPort+"/", nil)
	if err != nil {
		return err
	}

	sent := time.Now()
	response, err := transport.RoundTrip(request)
	if err != nil {
		isTLSAlert := strings.Contains(err.Error(), `malformed HTTP response "\x15\x03`)
		data.OtherScheme = p.plainHTTP && isTLSAlert
		return err
	}
	defer response.Body.Close()
	data.Status = response.StatusCode

	if date, err := http.ParseTime(response.Header.Get("Date")); err == nil {
		// The server read its clock about halfway through the round trip, and truncated the time to the second.
		midpoint := sent.Add(time.Since(sent) / 2)
		data.Skew = new(date.Add(500 * time.Millisecond).Sub(midpoint).Round(time.Second))
	}

	if response.StatusCode >= http.StatusBadRequest {
		// The body of an error response is only inspected and never recorded, because it may contain anything.
		body, _ := io.ReadAll(io.LimitReader(response.Body, maxErrorBodyBytes))
		data.Throttled = bytes.Contains(body, []byte("<Code>SlowDown"))

		// On a TLS port, nginx, Apache and Go reply to plain HTTP with a 400 whose text mentions HTTPS.
		mentionsHTTPS := bytes.Contains(bytes.ToLower(body), []byte("https"))
		data.OtherScheme = p.plainHTTP && response.StatusCode == http.StatusBadRequest && mentionsHTTPS
	}
	return nil
}
