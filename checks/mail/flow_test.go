package mail

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"net"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/fakemail"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// fakeIMAPServer serves one mailbox, with only the IMAP commands that the flow probe uses.
type fakeIMAPServer struct {
	mu       sync.Mutex
	messages map[string][]string // messages is keyed by folder and indexed by UID. A deleted message is "".
	marked   string
	refuse   string // refuse is the IMAP command that the server rejects.
	logins   []string
}

func (s *fakeIMAPServer) deliver(folder, message string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.messages[folder] = append(s.messages[folder], message)
}

// remainingMessages returns the messages that have not been deleted.
func (s *fakeIMAPServer) remainingMessages() []string {
	s.mu.Lock()
	defer s.mu.Unlock()

	var remaining []string
	for _, folder := range arrivalFolders {
		remaining = append(remaining, xslices.Filter(s.messages[folder], func(m string) bool { return m != "" })...)
	}
	return remaining
}

func (s *fakeIMAPServer) serve(c net.Conn, config *tls.Config) {
	conn := tls.Server(c, config)
	fmt.Fprint(conn, "* OK IMAP4 ready\r\n")

	folder := ""
	for in := bufio.NewScanner(conn); in.Scan(); {
		tag, line, _ := strings.Cut(in.Text(), " ")
		s.mu.Lock()
		end := "OK done"
		fields := strings.Fields(line)
		verb := fields[0]
		if verb == "UID" {
			verb = fields[1]
		}

		messages := s.messages[folder]
		switch {
		case verb == s.refuse:
			end = "NO not here"
		case verb == "LOGIN":
			s.logins = append(s.logins, line)
		case verb == "SELECT" && s.messages[fields[1]] == nil:
			end = "NO there is no such folder"
		case verb == "SELECT":
			folder = fields[1]
			fmt.Fprintf(conn, "* OK [UIDNEXT %d] predicted\r\n", len(s.messages[folder]))
		case verb == "SEARCH":
			fmt.Fprint(conn, "* SEARCH")
			for i, m := range messages {
				if strings.Contains(m, "Subject: "+testMessageSubject) && strings.Contains(m, "old") {
					fmt.Fprintf(conn, " %d", i)
				}
			}
			fmt.Fprint(conn, "\r\n")
		case verb == "FETCH":
			var from int
			fmt.Sscanf(fields[2], "%d", &from)
			for i, m := range messages {
				id := m[strings.Index(m, "Message-ID:")+1:]
				id, _, _ = strings.Cut("M"+id, "\r\n")
				if m != "" && (i == from || i > from && strings.HasSuffix(fields[2], ":*")) {
					fmt.Fprintf(conn, "* 1 FETCH (UID %d BODY[HEADER.FIELDS (MESSAGE-ID)] {%d}\r\n%s\r\n\r\n)\r\n", i, len(id)+4, id)
				}
			}
		case verb == "STORE":
			s.marked = fields[2]
		case verb == "EXPUNGE" && fields[2] == s.marked:
			var uid int
			fmt.Sscanf(fields[2], "%d", &uid)
			messages[uid] = ""
		}
		s.mu.Unlock()
		fmt.Fprintf(conn, "%s %s\r\n", tag, end)
	}
}

// mailSystem is a fake MTA, the IMAP server that it delivers to, and a host that can reach both.
type mailSystem struct {
	imap   *fakeIMAPServer
	host   checks.Host
	target checks.Target[mailAccount]
}

// startMailSystem starts the MTA and the IMAP server. The test decides through mta.Take how mail is delivered.
func startMailSystem(t *testing.T, mta fakemail.Server, s *fakeIMAPServer) mailSystem {
	t.Helper()
	certified := httptest.NewTLSServer(nil) // The certificate of httptest is valid for example.com.
	config := certified.TLS.Clone()
	config.NextProtos = nil
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certified.Certificate().Raw})
	certified.Close()

	imap := checkstest.Serve(t, func(c net.Conn) { s.serve(c, config) })
	smtp := checkstest.Serve(t, mta.ServeConn)

	return mailSystem{s, checks.Host{
		Files:   checkstest.FakeFiles(map[string]string{"opt/zextras/conf/ca/ca.pem": string(ca)}),
		Machine: checkstest.FakeMachine{Name: "mta1.example.com"},
		Secret:  func(platform.SecretRef) (string, error) { return `a "secret"\`, nil },
		Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			if address == "example.com:993" {
				address = imap
			}
			return (&net.Dialer{}).DialContext(ctx, network, address)
		}},
	}, checks.Target[mailAccount]{Name: "mta1.example.com", Address: smtp, Ask: mailAccount{
		Server: "example.com", User: "test@example.com", Password: platform.SecretRef{Env: "MAILBOX"},
	}}}
}

const (
	foreignMessage   = "Subject: hello\r\nMessage-ID: <1@example.org>\r\n"
	lookalikeMessage = "Subject: " + testMessageSubject + "\r\nMessage-ID: <2@example.org>\r\nold\r\n" // lookalikeMessage has the test subject, but a foreign Message-ID.
	staleTestMessage = "Subject: " + testMessageSubject + "\r\nMessage-ID: <carbonio-check-x@example.com>\r\nold\r\n"
)

func TestFlow(t *testing.T) {
	for folder := range map[string]bool{"INBOX": true, "Junk": true} {
		s := &fakeIMAPServer{messages: map[string][]string{"INBOX": {"", foreignMessage, lookalikeMessage, staleTestMessage}, "Junk": {foreignMessage}}}
		o := startMailSystem(t, fakemail.Server{Port: 25, Take: func(m string) { s.deliver(folder, m) }}, s)
		got, err := observeFlow(t.Context(), o.host, o.target)
		require.NoError(t, err)
		require.Equal(t, peer.Open, got.State)
		require.Equal(t, folder, got.Folder)
		require.Positive(t, got.ArrivedAfter)
		require.Zero(t, got.CleanupErr)
		require.Equal(t, []string{foreignMessage, lookalikeMessage, foreignMessage}, s.remainingMessages(), "what is ours is gone, and nothing else")
		require.Equal(t, `LOGIN "test@example.com" "a \"secret\"\\"`, s.logins[0])
	}
}

// A message that is in transit when the user interrupts the run is still awaited and removed.
func TestFlowInterrupted(t *testing.T) {
	s := &fakeIMAPServer{messages: map[string][]string{"INBOX": {foreignMessage}}}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var late sync.WaitGroup
	o := startMailSystem(t, fakemail.Server{Port: 25, Take: func(m string) {
		late.Go(func() {
			interrupt()
			<-ctx.Done()
			s.deliver("INBOX", m)
		})
	}}, s)
	_, err := observeFlow(ctx, o.host, o.target)
	require.ErrorIs(t, err, context.Canceled)
	late.Wait()
	require.Equal(t, []string{foreignMessage}, s.remainingMessages())
}

func TestFlowFails(t *testing.T) {
	sent := func(string) { t.Error("a message was sent that nobody could remove") }
	t.Run("refused by the MTA", func(t *testing.T) {
		o := startMailSystem(t, fakemail.Server{Port: 25, Refuses: "550 5.1.1 unknown"}, &fakeIMAPServer{messages: map[string][]string{"INBOX": {}}})
		got, err := observeFlow(t.Context(), o.host, o.target)
		require.NoError(t, err)
		require.Equal(t, "550 5.1.1 unknown", got.Refusal)
		require.Empty(t, got.ID)
	})
	t.Run("a wrong password", func(t *testing.T) {
		o := startMailSystem(t, fakemail.Server{Port: 25, Take: sent}, &fakeIMAPServer{refuse: "LOGIN"})
		got, err := observeFlow(t.Context(), o.host, o.target)
		require.NoError(t, err)
		require.Contains(t, got.OpenErr.Words, "not here")
	})
	t.Run("another certificate", func(t *testing.T) {
		s := &fakeIMAPServer{messages: map[string][]string{"INBOX": {}}}
		o := startMailSystem(t, fakemail.Server{Port: 25, Take: sent}, s)
		o.host.Files = checkstest.FakeFiles(nil)
		got, err := observeFlow(t.Context(), o.host, o.target)
		require.NoError(t, err)
		require.Contains(t, got.OpenErr.Words, "the certificate of example.com is not trusted")
		require.Empty(t, s.logins, "the password went to a stranger")
	})
	t.Run("cannot be removed", func(t *testing.T) {
		s := &fakeIMAPServer{messages: map[string][]string{"INBOX": {}}, refuse: "EXPUNGE"}
		o := startMailSystem(t, fakemail.Server{Port: 25, Take: func(m string) { s.deliver("INBOX", m) }}, s)
		got, err := observeFlow(t.Context(), o.host, o.target)
		require.NoError(t, err)
		require.Positive(t, got.ArrivedAfter)
		require.Contains(t, got.CleanupErr.Words, "not here")
	})
	t.Run("nobody listens", func(t *testing.T) {
		o := startMailSystem(t, fakemail.Server{Port: 25}, &fakeIMAPServer{messages: map[string][]string{"INBOX": {}}})
		o.target.Address = closedAddress(t)
		got, err := observeFlow(t.Context(), o.host, o.target)
		require.NoError(t, err)
		require.Equal(t, peer.Refused, got.State)
	})
}

func TestMailAccountValidation(t *testing.T) {
	secret := platform.SecretRef{Env: "MAILBOX"}
	for a, good := range map[mailAccount]bool{
		{}: true,
		{Server: "mail.example.com", User: "a@example.com", Password: secret}:      true,
		{Server: "mail.example.com:7993", User: "a@example.com", Password: secret}: true,
		{Server: "mail.example.com", User: "a", Password: secret}:                  false,
		{Server: "mail.example.com", User: "a@example.com> b@c", Password: secret}: false,
		{User: "a@example.com", Password: secret}:                                  false,
		{Server: "mail.example.com", User: "a@example.com"}:                        false,
	} {
		require.Equal(t, good, a.validate() == nil, "%+v", a)
	}
	require.Equal(t, "mail.example.com:993", mailAccount{Server: "mail.example.com"}.serverAddress())
	require.Equal(t, "mail.example.com:7993", mailAccount{Server: "mail.example.com:7993"}.serverAddress())
	require.Equal(t, "mail.example.com", mailAccount{Server: "mail.example.com:7993"}.serverName())
}
