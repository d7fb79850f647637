package mail

import (
	"context"
	"net"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	recorded "carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/fakemail"
)

func TestClamdSocket(t *testing.T) {
	clamd := checkstest.Serve(t, fakemail.ClamdHandler(""))

	tests := map[checks.Status]map[string]error{
		checks.Pass:    nil,
		checks.Fail:    {"unix": syscall.ENOENT},
		checks.Skip:    {"unix": syscall.ENOENT, "tcp": syscall.ECONNREFUSED},
		checks.Unknown: {"unix": syscall.EACCES},
	}

	for want, errs := range tests {
		assert.Equal(t, []checks.Status{want}, statusesOnMTA(t, unixSocketsCheck, checks.Host{
			Files: checkstest.FakeFiles(map[string]string{
				"opt/zextras/conf/clamd.conf": recorded.Output("conf/clamd.conf"),
			}),
			Run: checkstest.FakeCommands(nil),
			Network: checkstest.FakeNetwork{
				DialFunc: func(ctx context.Context, kind, address string) (net.Conn, error) {
					if errs[kind] != nil {
						return nil, &net.OpError{
							Op:   "dial",
							Net:  kind,
							Addr: &net.UnixAddr{Name: address},
							Err:  os.NewSyscallError("connect", errs[kind]),
						}
					}
					return (&net.Dialer{}).DialContext(ctx, "tcp", clamd)
				},
			},
		}))
	}
}

func TestMariaDBHandshake(t *testing.T) {
	tests := map[string]peer.ContactState{
		"\x4a\x00\x00\x00\x0a5.5.5":                        peer.Open,
		"\x17\x00\x00\x00\xff\x10":                         peer.WrongProtocol, // The error packet ends early.
		"\x17\x00\x00\x00\xff\x10\x04Too many connections": peer.ConnectionBroken,
		"\x4a\x00\x00\x01\x0a5.5.5":                        peer.WrongProtocol,
		"":                                                 peer.HungUp,
	}

	for packet, want := range tests {
		conn, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", checkstest.Serve(t, replyAndClose(packet)))
		require.NoError(t, err)

		contact, err := mariaDBHandshake(t.Context(), conn)
		conn.Close()
		require.NoError(t, err)
		assert.Equal(t, want, contact.State, "%q", packet)
	}
}
