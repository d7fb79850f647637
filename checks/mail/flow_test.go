package mail

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"net"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/fakemail"
	"carbonio-check/platform"
)

// A store is a mailbox behind an IMAP server, as far as one is needed.
type store struct {
	mu       sync.Mutex
	messages map[string][]string // by folder, with the UID as index; "" is deleted
	marked   string
	refuse   string // the command that fails
	logins   []string
}

func (s *store) deliver(folder, message string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.messages[folder] = append(s.messages[folder], message)
}

// left are the messages that are still there.
func (s *store) left() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []string
	for _, folder := range folders {
		out = append(out, slices.DeleteFunc(slices.Clone(s.messages[folder]), func(m string) bool { return m == "" })...)
	}
	return out
}

func (s *store) serve(c net.Conn, config *tls.Config) {
	conn := tls.Server(c, config)
	fmt.Fprint(conn, "* OK IMAP4 ready\r\n")
	folder := ""
	for in := bufio.NewScanner(conn); in.Scan(); {
		tag, line, _ := strings.Cut(in.Text(), " ")
		s.mu.Lock()
		end := "OK done"
		words := strings.Fields(line)
		verb := words[0]
		if verb == "UID" {
			verb = words[1]
		}
		all := s.messages[folder]
		switch {
		case verb == s.refuse:
			end = "NO not here"
		case verb == "LOGIN":
			s.logins = append(s.logins, line)
		case verb == "SELECT" && s.messages[words[1]] == nil:
			end = "NO there is no such folder"
		case verb == "SELECT":
			folder = words[1]
			fmt.Fprintf(conn, "* OK [UIDNEXT %d] predicted\r\n", len(s.messages[folder]))
		case verb == "SEARCH":
			fmt.Fprint(conn, "* SEARCH")
			for i, m := range all {
				if strings.Contains(m, "Subject: "+subject) && strings.Contains(m, "old") {
					fmt.Fprintf(conn, " %d", i)
				}
			}
			fmt.Fprint(conn, "\r\n")
		case verb == "FETCH":
			var from int
			fmt.Sscanf(words[2], "%d", &from)
			for i, m := range all {
				id := m[strings.Index(m, "Message-ID:")+1:]
				id, _, _ = strings.Cut("M"+id, "\r\n")
				if m != "" && (i == from || i > from && strings.HasSuffix(words[2], ":*")) {
					fmt.Fprintf(conn, "* 1 FETCH (UID %d BODY[HEADER.FIELDS (MESSAGE-ID)] {%d}\r\n%s\r\n\r\n)\r\n", i, len(id)+4, id)
				}
			}
		case verb == "STORE":
			s.marked = words[2]
		case verb == "EXPUNGE" && words[2] == s.marked:
			var uid int
			fmt.Sscanf(words[2], "%d", &uid)
			all[uid] = ""
		}
		s.mu.Unlock()
		fmt.Fprintf(conn, "%s %s\r\n", tag, end)
	}
}

// A post office is an MTA and the mailbox that it delivers to, through a host.
type office struct {
	store *store
	host  checks.Host
	to    checks.Target[account]
}

// open starts both. How the MTA delivers is the test's.
func open(t *testing.T, mta fakemail.Server, s *store) office {
	t.Helper()
	certified := httptest.NewTLSServer(nil) // for example.com
	config := certified.TLS.Clone()
	config.NextProtos = nil
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certified.Certificate().Raw})
	certified.Close()
	imap, smtp := checkstest.Serve(t, func(c net.Conn) { s.serve(c, config) }), checkstest.Serve(t, mta.Talk)
	return office{s, checks.Host{
		Files:   checkstest.FakeFiles(map[string]string{"opt/zextras/conf/ca/ca.pem": string(ca)}),
		Machine: checkstest.FakeMachine{Name: "mta1.example.com"},
		Secret:  func(platform.SecretRef) (string, error) { return `a "secret"\`, nil },
		Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			if address == "example.com:993" {
				address = imap
			}
			return (&net.Dialer{}).DialContext(ctx, network, address)
		}},
	}, checks.Target[account]{Name: "mta1.example.com", Address: smtp, Ask: account{
		Server: "example.com", User: "test@example.com", Password: platform.SecretRef{Env: "MAILBOX"},
	}}}
}

const (
	foreign = "Subject: hello\r\nMessage-ID: <1@example.org>\r\n"
	copied  = "Subject: " + subject + "\r\nMessage-ID: <2@example.org>\r\nold\r\n" // looks like ours
	stale   = "Subject: " + subject + "\r\nMessage-ID: <carbonio-check-x@example.com>\r\nold\r\n"
)

func TestFlow(t *testing.T) {
	for folder := range map[string]bool{"INBOX": true, "Junk": true} {
		s := &store{messages: map[string][]string{"INBOX": {"", foreign, copied, stale}, "Junk": {foreign}}}
		o := open(t, fakemail.Server{Port: 25, Take: func(m string) { s.deliver(folder, m) }}, s)
		got, err := observeFlow(t.Context(), o.host, o.to)
		require.NoError(t, err)
		require.Equal(t, peer.Open, got.State)
		require.Equal(t, folder, got.Folder)
		require.Positive(t, got.After)
		require.Zero(t, got.Left)
		require.Equal(t, []string{foreign, copied, foreign}, s.left(), "what is ours is gone, and nothing else")
		require.Equal(t, `LOGIN "test@example.com" "a \"secret\"\\"`, s.logins[0])
	}
}

// What is under way when the user interrupts is waited for, and removed.
func TestFlowInterrupted(t *testing.T) {
	s := &store{messages: map[string][]string{"INBOX": {foreign}}}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var late sync.WaitGroup
	o := open(t, fakemail.Server{Port: 25, Take: func(m string) {
		late.Go(func() {
			interrupt()
			<-ctx.Done()
			s.deliver("INBOX", m)
		})
	}}, s)
	_, err := observeFlow(ctx, o.host, o.to)
	require.ErrorIs(t, err, context.Canceled)
	late.Wait()
	require.Equal(t, []string{foreign}, s.left())
}

func TestFlowFails(t *testing.T) {
	sent := func(string) { t.Error("a message was sent that nobody could remove") }
	t.Run("refused by the MTA", func(t *testing.T) {
		o := open(t, fakemail.Server{Port: 25, Refuses: "550 5.1.1 unknown"}, &store{messages: map[string][]string{"INBOX": {}}})
		got, err := observeFlow(t.Context(), o.host, o.to)
		require.NoError(t, err)
		require.Equal(t, "550 5.1.1 unknown", got.Reply)
		require.Empty(t, got.ID)
	})
	t.Run("a wrong password", func(t *testing.T) {
		o := open(t, fakemail.Server{Port: 25, Take: sent}, &store{refuse: "LOGIN"})
		got, err := observeFlow(t.Context(), o.host, o.to)
		require.NoError(t, err)
		require.Contains(t, got.Closed.Words, "not here")
	})
	t.Run("another certificate", func(t *testing.T) {
		s := &store{messages: map[string][]string{"INBOX": {}}}
		o := open(t, fakemail.Server{Port: 25, Take: sent}, s)
		o.host.Files = checkstest.FakeFiles(nil)
		got, err := observeFlow(t.Context(), o.host, o.to)
		require.NoError(t, err)
		require.Contains(t, got.Closed.Words, "the certificate of example.com is not trusted")
		require.Empty(t, s.logins, "the password went to a stranger")
	})
	t.Run("cannot be removed", func(t *testing.T) {
		s := &store{messages: map[string][]string{"INBOX": {}}, refuse: "EXPUNGE"}
		o := open(t, fakemail.Server{Port: 25, Take: func(m string) { s.deliver("INBOX", m) }}, s)
		got, err := observeFlow(t.Context(), o.host, o.to)
		require.NoError(t, err)
		require.Positive(t, got.After)
		require.Contains(t, got.Left.Words, "not here")
	})
	t.Run("nobody listens", func(t *testing.T) {
		o := open(t, fakemail.Server{Port: 25}, &store{messages: map[string][]string{"INBOX": {}}})
		o.to.Address = nobody(t)
		got, err := observeFlow(t.Context(), o.host, o.to)
		require.NoError(t, err)
		require.Equal(t, peer.Refused, got.State)
	})
}

func TestAccount(t *testing.T) {
	secret := platform.SecretRef{Env: "MAILBOX"}
	for a, good := range map[account]bool{
		{}: true,
		{Server: "mail.example.com", User: "a@example.com", Password: secret}:      true,
		{Server: "mail.example.com:7993", User: "a@example.com", Password: secret}: true,
		{Server: "mail.example.com", User: "a", Password: secret}:                  false,
		{Server: "mail.example.com", User: "a@example.com> b@c", Password: secret}: false,
		{User: "a@example.com", Password: secret}:                                  false,
		{Server: "mail.example.com", User: "a@example.com"}:                        false,
	} {
		require.Equal(t, good, a.check() == nil, "%+v", a)
	}
	require.Equal(t, "mail.example.com:993", account{Server: "mail.example.com"}.address())
	require.Equal(t, "mail.example.com:7993", account{Server: "mail.example.com:7993"}.address())
	require.Equal(t, "mail.example.com", account{Server: "mail.example.com:7993"}.name())
}
