package mail

import (
	"context"
	"net"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	recorded "carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/fakemail"
)

func TestClamdSocket(t *testing.T) {
	at := checkstest.Serve(t, fakemail.Scanner(""))
	for want, errs := range map[checks.Status]map[string]error{
		checks.Pass:    nil,
		checks.Fail:    {"unix": syscall.ENOENT},
		checks.Skip:    {"unix": syscall.ENOENT, "tcp": syscall.ECONNREFUSED},
		checks.Unknown: {"unix": syscall.EACCES},
	} {
		assert.Equal(t, []checks.Status{want}, statusesOnMTA(t, socketsCheck, checks.Host{
			Files: checkstest.FakeFiles(map[string]string{"opt/zextras/conf/clamd.conf": recorded.Says("conf/clamd.conf")}), Run: checkstest.FakeCommands(nil),
			Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, kind, address string) (net.Conn, error) {
				if errs[kind] != nil {
					return nil, &net.OpError{Op: "dial", Net: kind, Addr: &net.UnixAddr{Name: address}, Err: os.NewSyscallError("connect", errs[kind])}
				}
				return (&net.Dialer{}).DialContext(ctx, "tcp", at)
			}},
		}))
	}
}
