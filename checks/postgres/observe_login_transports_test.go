package postgres

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

// selfSignedCertificate returns a self-signed certificate for the name.
func selfSignedCertificate(t *testing.T, name string) tls.Certificate {
	t.Helper()

	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)

	template := &x509.Certificate{
		SerialNumber:          big.NewInt(1),
		Subject:               pkix.Name{CommonName: name},
		DNSNames:              []string{name},
		NotBefore:             time.Now().Add(-time.Hour),
		NotAfter:              time.Now().Add(time.Hour),
		IsCA:                  true,
		BasicConstraintsValid: true,
	}

	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	require.NoError(t, err)

	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

// serveWithTLS starts a fake PostgreSQL and returns its address. The server refuses TLS if cert is nil. It counts in
// logins the clients that send a user name.
func serveWithTLS(t *testing.T, cert *tls.Certificate, listener net.Listener, logins *atomic.Int64) string {
	t.Helper()

	serve := func(conn net.Conn) {
		_ = conn.SetDeadline(time.Now().Add(time.Minute))
		backend := pgproto3.NewBackend(conn, conn)
		first, err := backend.ReceiveStartupMessage()

		if _, wantsTLS := first.(*pgproto3.SSLRequest); wantsTLS && cert == nil {
			_, _ = conn.Write([]byte("N"))
			return
		} else if wantsTLS {
			_, _ = conn.Write([]byte("S"))
			conn = tls.Server(conn, &tls.Config{Certificates: []tls.Certificate{*cert}})
			backend = pgproto3.NewBackend(conn, conn)
			first, err = backend.ReceiveStartupMessage()
		}

		if _, names := first.(*pgproto3.StartupMessage); err == nil && names {
			logins.Add(1)
			serveHealthySession(backend)
		}
	}

	if listener == nil {
		return checkstest.Serve(t, serve)
	}

	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			serve(conn)
			conn.Close()
		}
	}()

	return listener.Addr().String()
}

// The login is sent only over verified TLS, or to a node that the administrator allows. Any other server does not
// even receive the user name.
func TestLoginTransports(t *testing.T) {
	good := selfSignedCertificate(t, "svc1.example.com")
	other := selfSignedCertificate(t, "svc2.example.com")

	trusted := fstest.MapFS{}
	for name, c := range map[string]tls.Certificate{"good.pem": good, "other.pem": other} {
		trusted["opt/zextras/conf/ca/"+name] = &fstest.MapFile{
			Data: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Certificate[0]}),
		}
	}

	tests := map[string]struct {
		cert       *tls.Certificate
		files      fstest.MapFS
		allowed    bool
		wantReason string // wantReason is empty if the login must be sent.
	}{
		"verified": {cert: &good, files: trusted, allowed: false, wantReason: ""},
		"another's name": {
			cert:       &other,
			files:      trusted,
			allowed:    false,
			wantReason: "certificate is valid for svc2.example.com",
		},
		"not trusted":              {cert: &good, files: nil, allowed: false, wantReason: "unknown authority"},
		"no TLS":                   {cert: nil, files: trusted, allowed: false, wantReason: "refused TLS"},
		"not trusted, but allowed": {cert: &good, files: nil, allowed: true, wantReason: ""},
		"no TLS, but allowed":      {cert: nil, files: trusted, allowed: true, wantReason: ""},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var logins atomic.Int64
			host := checks.Host{
				Files:   test.files,
				Network: checkstest.FakeNetwork{},
				Secret:  func(platform.SecretRef) (string, error) { return "hunter2", nil },
			}

			got, err := observeLogin(timeoutContext(t, time.Minute), host, checks.Target[loginParams]{
				Node:    "svc1.example.com",
				Address: serveWithTLS(t, test.cert, nil, &logins),
				Ask:     loginParams{Login: platform.Login{User: "carbonio_adm"}, Unverified: test.allowed},
			})
			require.NoError(t, err)

			if test.wantReason == "" {
				require.Equal(t, 160004, got.Version)
				return
			}

			require.Contains(t, got.UnverifiedReason, test.wantReason)
			require.NotContains(t, got.UnverifiedReason, "(localhost)")
			require.Zero(t, got.Version)
			require.Zero(t, logins.Load(), "the login was sent")
		})
	}
}

// The probe prefers the local socket, if the user postgres owns it. Otherwise it falls back to the network.
func TestLoginOverSocket(t *testing.T) {
	file := filepath.Join(t.TempDir(), "s")
	listener, err := net.Listen("unix", file)
	require.NoError(t, err)
	defer listener.Close()

	var logins atomic.Int64
	serveWithTLS(t, nil, listener, &logins)
	owner := "nobody"

	host := checks.Host{
		Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			if network == "unix" {
				address = strings.ReplaceAll(address, postgresSocketPath, file)
			}
			return (&net.Dialer{}).DialContext(ctx, network, address)
		}},
		Secret: func(platform.SecretRef) (string, error) { return "hunter2", nil },
		Owner:  func(net.Conn) (string, error) { return owner, nil },
	}

	target := checks.Target[loginParams]{
		Node:    "svc1.example.com",
		Address: "127.0.0.1:1",
		Ask:     loginParams{Login: platform.Login{User: "carbonio_adm"}, Socket: postgresSocketPath},
	}

	got, err := observeLogin(timeoutContext(t, time.Minute), host, target)
	require.NoError(t, err)
	require.Equal(t, "refused", string(got.Contact.State), "only the network is left")
	require.Zero(t, logins.Load(), "the login must not have been sent")

	owner = "postgres"
	got, err = observeLogin(timeoutContext(t, time.Minute), host, target)
	require.NoError(t, err)
	require.Equal(t, 160004, got.Version)
	require.EqualValues(t, 1, logins.Load())

	listener.Close()
	target.Address = serveScript(t, func(*pgproto3.Backend, net.Conn) {})

	got, err = observeLogin(timeoutContext(t, time.Minute), host, target)
	require.NoError(t, err)
	require.Contains(t, got.UnverifiedReason, "refused TLS")
}

// A rejected password is not tried again over another transport.
func TestARefusedPasswordIsSentOnce(t *testing.T) {
	for code, want := range map[string]int64{"28P01": 1, sqlStateInvalidAuthorization: 2} {
		var tried atomic.Int64
		refusing := serveScript(t, func(b *pgproto3.Backend, _ net.Conn) {
			tried.Add(1)
			b.Send(&pgproto3.ErrorResponse{Severity: "FATAL", Code: code, Message: "no"})
			_ = b.Flush()
		})

		host := checks.Host{
			Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, _, _ string) (net.Conn, error) {
				return (&net.Dialer{}).DialContext(ctx, "tcp", refusing)
			}},
			Secret: func(platform.SecretRef) (string, error) { return "hunter2", nil },
		}

		_, err := observeLogin(timeoutContext(t, time.Minute), host, checks.Target[loginParams]{
			Node:    "svc1.example.com",
			Address: refusing,
			Ask: loginParams{
				Login:      platform.Login{User: "carbonio_adm"},
				Socket:     postgresSocketPath,
				Unverified: true,
			},
		})
		require.NoError(t, err)
		require.Equal(t, want, tried.Load(), code)
	}
}

// The server's error response is recorded with its SQLSTATE code, and truncated.
func TestRefusal(t *testing.T) {
	got, err := observeLoginAt(t, timeoutContext(t, time.Minute), serveScript(t, func(b *pgproto3.Backend, _ net.Conn) {
		b.Send(&pgproto3.ErrorResponse{
			Severity: "FATAL",
			Code:     sqlStateTooManyConnections,
			Message:  "sorry, too many clients already\x1b[2J" + strings.Repeat("!", 5000),
		})
		_ = b.Flush()
	}))
	require.NoError(t, err)
	require.Equal(t, sqlStateTooManyConnections, got.Refusal.Code)
	require.True(t, strings.HasPrefix(got.Refusal.Message, "sorry, too many"))
	require.Less(t, len(got.Refusal.Message), 1100)
}

// Over plain TCP, a failure is an error of the probe. It must not name the library's placeholder either.
func TestLoginErrorHasNoPlaceholderAddress(t *testing.T) {
	hangUp := func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		return client, server.Close()
	}
	failToDial := func(context.Context, string, string) (net.Conn, error) { return nil, syscall.EMFILE }

	for _, network := range []checkstest.FakeNetwork{{DialFunc: hangUp}, {DialFunc: failToDial}} {
		transport := loginTransport{network: network, protocol: "tcp", address: "192.0.2.1:5433"}
		_, err := transport.logInAndQuery(t.Context(), "monitor", "")
		require.Error(t, err)
		require.NotRegexp(t, `127\.0\.0\.1|localhost|monitor`, err.Error())
	}
}
