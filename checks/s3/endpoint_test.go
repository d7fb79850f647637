package s3

import (
	"context"
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/fakes3"
	"carbonio-check/fixtures/pipe"
)

// mailstoreWithDialer returns a mailstore that opens every connection with the given function.
func mailstoreWithDialer(t *testing.T, dial func(context.Context) (net.Conn, error)) testMailstore {
	t.Helper()
	mailstore := newTestMailstore(t, startFakeS3(t, fakes3.Options{TLS: true}), "mbox1.example.com", nil)
	network := networkToServer(mailstore.server)
	network.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) }
	mailstore.host.Network = network
	return mailstore
}

// A failure on this machine is not reported as a fault of the object storage.
func TestLocalFailures(t *testing.T) {
	tests := map[string]struct {
		dial func(context.CancelFunc) error
		code checks.ErrorCode
	}{
		"no descriptors": {
			dial: func(context.CancelFunc) error { return &net.OpError{Op: "dial", Err: syscall.EMFILE} },
			code: checks.CodeOverloaded,
		},
		"interrupted": {
			dial: func(cancel context.CancelFunc) error {
				cancel()
				return context.Canceled
			},
			code: checks.CodeInterrupted,
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()

			mailstore := mailstoreWithDialer(t, func(context.Context) (net.Conn, error) {
				return nil, test.dial(cancel)
			})

			for _, probe := range []checks.AnyProbe{endpointProbe, bucketProbe} {
				observations := runProbes(ctx, t, mailstore, probe)
				require.Equal(t, test.code, observations[0].Unseen.Code)
				findings, _ := judge(mailstore.scope, checks.NewObservations(observations))
				for _, finding := range findings {
					require.Equal(t, checks.Unknown, finding.Status, finding.Message)
				}
			}
		})
	}
}

func TestContacts(t *testing.T) {
	tests := map[string]struct {
		serve func(net.Conn)
		want  addressData
	}{
		"silent": {
			serve: func(c net.Conn) { _, _ = io.Copy(io.Discard, c) },
			want:  addressData{Contact: peer.Contact{State: peer.AcceptsButSilent}},
		},
		"hung up": {
			serve: func(c net.Conn) { _, _ = c.Read(make([]byte, 1<<10)) },
			want:  addressData{Contact: peer.Contact{State: peer.HungUp}},
		},
		"another protocol": {
			serve: func(c net.Conn) {
				_, _ = c.Read(make([]byte, 1<<10))
				_, _ = io.WriteString(c, "220 mail ESMTP\r\n")
			},
			want: addressData{
				Contact: peer.Contact{
					State: peer.ConnectionBroken,
					Words: "tls: first record does not look like a TLS handshake",
				},
			},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			bubble.Run(t, func(t *testing.T) {
				mailstore := mailstoreWithDialer(t, func(ctx context.Context) (net.Conn, error) {
					return pipe.Dialer(test.serve)(ctx, "tcp", "192.0.2.7:9000")
				})

				targets, err := endpointTargets(mailstore.scope, mailstore.host)
				require.NoError(t, err)

				ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
				defer cancel()

				data, err := observeEndpoint(ctx, mailstore.host, targets[0])
				require.NoError(t, err)

				test.want.Address = "192.0.2.7:9000"
				require.Equal(t, []addressData{test.want}, data.Addresses)
			})
		})
	}
}
