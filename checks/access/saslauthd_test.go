package access

import (
	"context"
	"io"
	"net"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/carbonio"
)

func TestSaslauthd(t *testing.T) {
	const null = "\x00\x16NO NULL login received"

	for name, test := range map[string]struct {
		setting, reply string
		dialErr        error
		want           saslauthdData
	}{
		"healthy":        {reply: null, want: saslauthdData{Socket: defaultSASLSocket, Contact: peer.Contact{State: peer.Open}}},
		"another socket": {setting: "saslauthd_path: /run/mux", reply: null, want: saslauthdData{Socket: "/run/mux", Contact: peer.Contact{State: peer.Open}}},
		"frozen":         {want: saslauthdData{Socket: defaultSASLSocket, Contact: peer.Contact{State: peer.AcceptsButSilent}}},
		"full queue":     {dialErr: syscall.EAGAIN, want: saslauthdData{Socket: defaultSASLSocket, Contact: peer.Contact{State: peer.NoResponse}}},
		"no socket":      {dialErr: syscall.ENOENT, want: saslauthdData{Socket: defaultSASLSocket, Contact: peer.Contact{State: peer.Refused}}},
		"forbidden":      {dialErr: syscall.EACCES, want: saslauthdData{Socket: defaultSASLSocket, IsForbidden: true}},
		"another server": {reply: "220 ready", want: saslauthdData{Socket: defaultSASLSocket, Contact: peer.Contact{State: peer.WrongProtocol, Words: "saslauthd"}}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				host := checks.Host{Files: checkstest.FakeFiles(map[string]string{
					saslConfigPath[1:]: carbonio.Output("conf/sasl-smtpd.conf") + test.setting,
				})}
				host.DialAsUser = func(_ context.Context, user, _ string) (net.Conn, error) {
					assert.Equal(t, "postfix", user)
					if test.dialErr != nil {
						return nil, test.dialErr
					}

					client, server := net.Pipe()
					go func() {
						request := make([]byte, 100)
						n, _ := server.Read(request)
						assert.Equal(t, make([]byte, 8), request[:n])
						_, _ = io.WriteString(server, test.reply)
					}()
					return client, nil
				}

				data, err := observeSaslauthd(t.Context(), host, localTarget{})
				require.NoError(t, err)
				assert.Equal(t, test.want, data)
			})
		})
	}
}

func TestOurOwnLackOfPrivilegesIsNoFaultOfSaslauthd(t *testing.T) {
	host := checks.Host{
		Files:      checkstest.FakeFiles(map[string]string{saslConfigPath[1:]: carbonio.Output("conf/sasl-smtpd.conf")}),
		DialAsUser: func(context.Context, string, string) (net.Conn, error) { return nil, syscall.EPERM },
	}

	_, err := observeSaslauthd(t.Context(), host, localTarget{})
	require.ErrorIs(t, err, syscall.EPERM)
}

func FuzzFindSASLSocket(f *testing.F) {
	f.Add(carbonio.Output("conf/sasl-smtpd.conf"))
	f.Fuzz(func(t *testing.T, config string) {
		_, err := findSASLSocket(checks.Host{Files: checkstest.FakeFiles(map[string]string{saslConfigPath[1:]: config})})
		require.NoError(t, err)
	})
}
