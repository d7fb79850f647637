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
	"testing"
	"testing/fstest"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

// certificate is one for the name, signed by itself.
func certificate(t *testing.T, name string) tls.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	c := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, DNSNames: []string{name},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
	require.NoError(t, err)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

// encrypted is a PostgreSQL with that certificate; a nil one: without TLS. It
// counts who gets as far as to say who he is.
func encrypted(t *testing.T, own *tls.Certificate, listener net.Listener, named *atomic.Int64) string {
	t.Helper()
	serve := func(conn net.Conn) {
		_ = conn.SetDeadline(time.Now().Add(time.Minute))
		b := pgproto3.NewBackend(conn, conn)
		first, err := b.ReceiveStartupMessage()
		if _, asks := first.(*pgproto3.SSLRequest); asks && own == nil {
			_, _ = conn.Write([]byte("N"))
			return
		} else if asks {
			_, _ = conn.Write([]byte("S"))
			conn = tls.Server(conn, &tls.Config{Certificates: []tls.Certificate{*own}})
			b = pgproto3.NewBackend(conn, conn)
			first, err = b.ReceiveStartupMessage()
		}
		if _, names := first.(*pgproto3.StartupMessage); err == nil && names {
			named.Add(1)
			rows(b)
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

// The login goes over TLS that holds, over the socket, or to whom the administrator
// names; to all others not even the name of the user.
func TestLoginWays(t *testing.T) {
	good, other := certificate(t, "svc1.example.com"), certificate(t, "svc2.example.com")
	trusted := fstest.MapFS{}
	for name, c := range map[string]tls.Certificate{"good.pem": good, "other.pem": other} {
		trusted["opt/zextras/conf/ca/"+name] = &fstest.MapFile{Data: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Certificate[0]})}
	}
	for name, c := range map[string]struct {
		own     *tls.Certificate
		files   fstest.MapFS
		allowed bool
		says    string // why it is not sent
	}{
		"verified":                 {&good, trusted, false, ""},
		"another's name":           {&other, trusted, false, "certificate is valid for svc2.example.com"},
		"not trusted":              {&good, nil, false, "unknown authority"},
		"no TLS":                   {nil, trusted, false, "refused TLS"},
		"not trusted, but allowed": {&good, nil, true, ""},
		"no TLS, but allowed":      {nil, trusted, true, ""},
	} {
		t.Run(name, func(t *testing.T) {
			var named atomic.Int64
			host := checks.Host{Files: c.files, Network: checkstest.FakeNetwork{}, Secret: func(platform.SecretRef) (string, error) { return "hunter2", nil }}
			got, err := observeLogin(within(t, time.Minute), host, checks.Target[ask]{
				Node: "svc1.example.com", Address: encrypted(t, c.own, nil, &named), Ask: ask{Login: platform.Login{User: "carbonio_adm"}, Unverified: c.allowed},
			})
			require.NoError(t, err)
			if c.says == "" {
				require.Equal(t, 160004, got.Version)
				return
			}
			require.Contains(t, got.Insecure, c.says)
			require.Zero(t, got.Version)
			require.Zero(t, named.Load(), "the login was sent")
		})
	}
}

// On its own node PostgreSQL is asked over its socket; where that accepts nobody but
// the user of the operating system, over the network like any other.
func TestLoginOverSocket(t *testing.T) {
	file := filepath.Join(t.TempDir(), "s")
	listener, err := net.Listen("unix", file)
	require.NoError(t, err)
	defer listener.Close()
	var named atomic.Int64
	encrypted(t, nil, listener, &named)
	owner := "nobody"
	host := checks.Host{
		Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			if network == "unix" {
				address = strings.ReplaceAll(address, socket, file)
			}
			return (&net.Dialer{}).DialContext(ctx, network, address)
		}},
		Secret: func(platform.SecretRef) (string, error) { return "hunter2", nil },
		Owner:  func(net.Conn) (string, error) { return owner, nil },
	}
	target := checks.Target[ask]{Node: "svc1.example.com", Address: "127.0.0.1:1", Ask: ask{Login: platform.Login{User: "carbonio_adm"}, Socket: socket}}
	got, err := observeLogin(within(t, time.Minute), host, target)
	require.NoError(t, err)
	require.Equal(t, "refused", string(got.Contact.State), "only the network is left")
	require.Zero(t, named.Load(), "the login was sent to nobody")

	owner = "postgres"
	got, err = observeLogin(within(t, time.Minute), host, target)
	require.NoError(t, err)
	require.Equal(t, 160004, got.Version)
	require.EqualValues(t, 1, named.Load())

	listener.Close()
	target.Address = serve(t, func(*pgproto3.Backend, net.Conn) {})
	got, err = observeLogin(within(t, time.Minute), host, target)
	require.NoError(t, err)
	require.Contains(t, got.Insecure, "refused TLS")
}

// A password that was refused is not tried again in another way.
func TestARefusedPasswordIsSentOnce(t *testing.T) {
	for code, want := range map[string]int64{"28P01": 1, notAllowed: 2} {
		var tried atomic.Int64
		refusing := serve(t, func(b *pgproto3.Backend, _ net.Conn) {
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
		_, err := observeLogin(within(t, time.Minute), host, checks.Target[ask]{
			Node: "svc1.example.com", Address: refusing, Ask: ask{Login: platform.Login{User: "carbonio_adm"}, Socket: socket, Unverified: true},
		})
		require.NoError(t, err)
		require.Equal(t, want, tried.Load(), code)
	}
}

// What the server itself answers to the login is kept with its code.
func TestRefusal(t *testing.T) {
	got, err := logIn(t, within(t, time.Minute), serve(t, func(b *pgproto3.Backend, _ net.Conn) {
		b.Send(&pgproto3.ErrorResponse{Severity: "FATAL", Code: tooMany, Message: "sorry, too many clients already\x1b[2J" + strings.Repeat("!", 5000)})
		_ = b.Flush()
	}))
	require.NoError(t, err)
	require.Equal(t, tooMany, got.Refusal.Code)
	require.True(t, strings.HasPrefix(got.Refusal.Words, "sorry, too many"))
	require.Less(t, len(got.Refusal.Words), 1100)
}
