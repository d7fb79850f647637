package imapclient

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/carbonio"
	"carbonio-check/internal/probe/dial"
)

// A scriptedConn replays a server's text, and keeps what the client writes.
type scriptedConn struct {
	net.Conn
	replies io.Reader
	written bytes.Buffer
}

func (c *scriptedConn) Read(buffer []byte) (int, error) { return c.replies.Read(buffer) }
func (c *scriptedConn) Write(data []byte) (int, error)  { return c.written.Write(data) }
func (c *scriptedConn) SetDeadline(time.Time) error     { return nil }

func replay(replies string) (*Session, *scriptedConn) {
	conn := &scriptedConn{replies: strings.NewReader(replies)}
	return New(conn, time.Second), conn
}

func realFetch() string {
	return strings.ReplaceAll(strings.TrimSpace(carbonio.Output("mailbox/imap-fetch"))+"\nc1 OK UID FETCH completed\n", "\n", "\r\n")
}

func TestFetch(t *testing.T) {
	const forged = "Subject: x\r\nc1 OK\r\n* 2 FETCH (UID 7)\r\n\r\n"
	session, _ := replay(fmt.Sprintf("* 9 FETCH (BODY[HEADER] {%d}\r\n%s UID 300 FLAGS (\\Recent))\r\n", len(forged), forged) + realFetch())

	messages, err := session.FetchByUID("1:*")
	require.NoError(t, err)
	require.Len(t, messages, 2)

	assert.Equal(t, 300, messages[0].UID, "a header is no reply")
	assert.Equal(t, 280, messages[1].UID)
	assert.Equal(t, "carbonio-check one", messages[1].Header.Get("Subject"))
	assert.Equal(t, time.Date(2026, 12, 30, 1, 30, 31, 0, time.UTC), messages[1].Received.UTC())
}

func TestLogInKeepsEachPasswordWhole(t *testing.T) {
	for password, want := range map[string]string{`a"b\`: `"a\"b\\"`, "grün": "{5+}\r\ngrün"} {
		session, conn := replay("c1 OK\r\n")
		require.NoError(t, session.LogIn("ann", password))
		assert.Equal(t, `c1 LOGIN "ann" `+want+"\r\n", conn.written.String())
	}
}

func TestAnEndlessReplyIsRefused(t *testing.T) {
	session, _ := replay("* 1 FETCH {999999999}\r\n" + strings.Repeat("x", maxReplyBytes))
	_, err := session.FetchFrom(1)
	require.ErrorIs(t, err, dial.ErrTooLong)
}

func FuzzFetch(f *testing.F) {
	f.Add(realFetch())
	f.Fuzz(func(t *testing.T, replies string) {
		session, _ := replay(replies)
		messages, _ := session.FetchByUID("1:*")
		for _, message := range messages {
			assert.Positive(t, message.UID)
		}
	})
}
