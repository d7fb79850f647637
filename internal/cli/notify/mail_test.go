package notify

import (
	"context"
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestMailDeliveryIsBounded(t *testing.T) {
	for want, serve := range map[string]func(net.Conn, context.CancelFunc){
		"context canceled":      func(_ net.Conn, cancel context.CancelFunc) { cancel() },
		"the reply is too long": func(conn net.Conn, _ context.CancelFunc) { writeEndlessGreeting(conn) },
	} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)

		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			defer listener.Close()
			if conn, err := listener.Accept(); err == nil {
				defer conn.Close()
				serve(conn, cancel)
				_, _ = io.Copy(io.Discard, conn)
			}
		}()

		mail := Mail{Server: "smtp://" + listener.Addr().String(), From: "a@example.net", To: []string{"b@example.net"}}
		assert.ErrorContains(t, mail.Channels(nil)[0].Send(ctx, TestMessage()), want)
	}
}

func writeEndlessGreeting(w io.Writer) {
	var err error
	for err == nil {
		_, err = io.WriteString(w, "220-this greeting goes on and on, and it never reaches its last line\r\n")
	}
}

// A server on port 465 waits for TLS while the client waits for a greeting, so the delivery runs out of time.
func TestTimeoutNamesTheOtherScheme(t *testing.T) {
	expired, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()

	mail := Mail{Server: "smtp://127.0.0.1:465", From: "a@example.net", To: []string{"b@example.net"}}
	assert.ErrorContains(t, mail.Channels(nil)[0].Send(expired, TestMessage()), "try smtps://127.0.0.1:465")
}
