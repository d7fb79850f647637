package cli

import (
	"crypto/tls"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/textproto"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// The keys under which notifyServers record what is not a mail.
const (
	webhookInbox = "webhook"
	loginInbox   = "login"
)

// notifyServers are a mail server and a webhook on loopback, with the same self-signed certificate.
type notifyServers struct {
	webhook     *httptest.Server
	mailAddress string

	mu sync.Mutex
	// refused is the recipient, other inbox or SMTP extension that the servers refuse.
	refused string
	inboxes map[string]string
}

func startNotifyServers(t *testing.T) *notifyServers {
	t.Helper()
	s := &notifyServers{inboxes: map[string]string{}}
	s.webhook = httptest.NewUnstartedServer(http.HandlerFunc(s.serveWebhook))
	s.webhook.Config.ErrorLog = log.New(io.Discard, "", 0)
	s.webhook.StartTLS()
	t.Cleanup(s.webhook.Close)

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })
	s.mailAddress = listener.Addr().String()

	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			s.serveMail(conn)
		}
	}()
	return s
}

func (s *notifyServers) refuse(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refused = name
}

func (s *notifyServers) refuses(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.refused == name
}

func (s *notifyServers) record(inbox, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.inboxes[inbox] += text
}

// takeInboxes returns what has arrived since the last call.
func (s *notifyServers) takeInboxes() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()

	inboxes := s.inboxes
	s.inboxes = map[string]string{}
	return inboxes
}

func (s *notifyServers) serveWebhook(w http.ResponseWriter, r *http.Request) {
	switch {
	case s.refuses(webhookInbox):
		http.Error(w, "no such hook: "+r.URL.Path, http.StatusNotFound)
	case strings.HasPrefix(r.URL.Path, "/moved"):
		http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
	default:
		body, _ := io.ReadAll(r.Body)
		s.record(webhookInbox, string(body))
	}
}

func (s *notifyServers) serveMail(conn net.Conn) {
	defer conn.Close()
	session := textproto.NewConn(conn)
	reply := func(text string) { _ = session.PrintfLine("%s", text) }
	reply("220 ready")

	var recipient string
	for line, err := session.ReadLine(); err == nil; line, err = session.ReadLine() {
		switch verb, argument, _ := strings.Cut(line, " "); {
		case verb == "EHLO" && s.refuses("STARTTLS"):
			reply("250-hello\r\n250 AUTH PLAIN")
		case verb == "EHLO":
			reply("250-hello\r\n250-STARTTLS\r\n250 AUTH PLAIN")
		case verb == "STARTTLS":
			reply("220 go on")
			session = textproto.NewConn(tls.Server(conn, s.webhook.TLS))
		case verb == "AUTH" && s.refuses(loginInbox):
			reply("535 wrong: " + notifySecret + " in " + argument)
		case verb == "AUTH":
			s.record(loginInbox, argument)
			reply("235 welcome")
		case verb == "RCPT":
			recipient = strings.Trim(strings.TrimPrefix(argument, "TO:"), "<>")
			reply(map[bool]string{false: "250 ok", true: "550 no such user"}[s.refuses(recipient)])
		case verb == "DATA":
			reply("354 go on")
			mail, _ := session.ReadDotBytes()
			s.record(recipient, string(mail))
			reply("250 queued")
			return // Hanging up now must not undo the delivery.
		default:
			reply("250 ok")
		}
	}
}
