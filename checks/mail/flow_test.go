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
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/x/xslices"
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
	for _, folder := range testMessageFolders {
		remaining = append(remaining, xslices.Filter(s.messages[folder], func(m string) bool { return m != "" })...)
	}

	return remaining
}

func (s *fakeIMAPServer) serve(c net.Conn, config *tls.Config) {
	conn := tls.Server(c, config)
	fmt.Fprint(conn, "* OK IMAP4 ready\r\n")

	folder := ""
	for scanner := bufio.NewScanner(conn); scanner.Scan(); {
		tag, line, _ := strings.Cut(scanner.Text(), " ")
		s.mu.Lock()
		status := "OK done"
		fields := strings.Fields(line)
		verb := fields[0]

		if verb == "UID" {
			verb = fields[1]
		}

		messages := s.messages[folder]
		switch {
		case verb == s.refuse:
			status = "NO not here"
		case verb == "LOGIN":
			s.logins = append(s.logins, line)
		case verb == "SELECT" && s.messages[fields[1]] == nil:
			status = "NO there is no such folder"

		case verb == "SELECT":
			folder = fields[1]
			fmt.Fprintf(conn, "* OK [UIDNEXT %d] predicted\r\n", len(s.messages[folder]))

		case verb == "SEARCH":
			fmt.Fprint(conn, "* SEARCH")
			for i, message := range messages {
				if strings.Contains(message, "Subject: "+testMessageSubject) && strings.Contains(message, "old") {
					fmt.Fprintf(conn, " %d", i)
				}
			}
			fmt.Fprint(conn, "\r\n")

		case verb == "FETCH":
			var from int
			fmt.Sscanf(fields[2], "%d", &from)
			for i, message := range messages {
				id := message[strings.Index(message, "Message-ID:")+1:]
				id, _, _ = strings.Cut("M"+id, "\r\n")
				if message != "" && (i == from || i > from && strings.HasSuffix(fields[2], ":*")) {
					fmt.Fprintf(conn, "* 1 FETCH (UID %d BODY[HEADER.FIELDS (MESSAGE-ID)] {%d}\r\n%s\r\n\r\n)\r\n", i,
						len(id)+4, id)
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
		fmt.Fprintf(conn, "%s %s\r\n", tag, status)
	}
}

// mailSystem is a fake MTA, the IMAP server that it delivers to, and a host that can reach both.
type mailSystem struct {
	imap   *fakeIMAPServer
	host   checks.Host
	target checks.Target[testaccount.Account]
}

// startMailSystem starts the MTA and the IMAP server. The test decides through mta.Take how mail is delivered.
func startMailSystem(t *testing.T, mta fakemail.Server, mailbox *fakeIMAPServer) mailSystem {
	t.Helper()

	tlsServer := httptest.NewTLSServer(nil) // The certificate of httptest is valid for example.com.
	config := tlsServer.TLS.Clone()
	config.NextProtos = nil
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: tlsServer.Certificate().Raw})
	tlsServer.Close()

	imap := checkstest.Serve(t, func(c net.Conn) { mailbox.serve(c, config) })
	smtp := checkstest.Serve(t, mta.ServeConn)

	return mailSystem{
		imap: mailbox,
		host: checks.Host{
			Files:   checkstest.FakeFiles(map[string]string{"opt/zextras/conf/ca/ca.pem": string(ca)}),
			Machine: checkstest.FakeMachine{Name: "mta1.example.com"},
			Secret:  func(platform.SecretRef) (string, error) { return `a "secret"\`, nil },
			Network: checkstest.FakeNetwork{
				DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
					if address == "example.com:993" {
						address = imap
					}
					return (&net.Dialer{}).DialContext(ctx, network, address)
				},
			},
		},
		target: checks.Target[testaccount.Account]{
			Name:    "mta1.example.com",
			Address: smtp,
			Ask: testaccount.Account{
				Server:   "example.com",
				User:     "test@example.com",
				Password: platform.SecretRef{Env: "MAILBOX"},
			},
		},
	}
}

const (
	foreignMessage = "Subject: hello\r\nMessage-ID: <1@example.org>\r\n"
	// lookalikeMessage has the test subject, but a foreign Message-ID.
	lookalikeMessage = "Subject: " + testMessageSubject + "\r\nMessage-ID: <2@example.org>\r\nold\r\n"
	staleTestMessage = "Subject: " + testMessageSubject + "\r\nMessage-ID: <carbonio-check-x@example.com>\r\nold\r\n"
)

func TestFlow(t *testing.T) {
	for _, folder := range []string{"INBOX", "Junk"} {
		mailbox := &fakeIMAPServer{
			messages: map[string][]string{
				"INBOX": {"", foreignMessage, lookalikeMessage, staleTestMessage},
				"Junk":  {foreignMessage},
			},
		}

		system := startMailSystem(t, fakemail.Server{Port: 25, Take: func(m string) { mailbox.deliver(folder, m) }},
			mailbox)
		got, err := observeMailFlow(t.Context(), system.host, system.target)
		require.NoError(t, err)
		require.Equal(t, peer.Open, got.State)
		require.Equal(t, folder, got.Folder)
		require.Positive(t, got.ArrivedAfter)
		require.Zero(t, got.CleanupErr)
		require.Equal(t, []string{foreignMessage, lookalikeMessage, foreignMessage}, mailbox.remainingMessages(),
			"only the test messages may be deleted")
		require.Equal(t, `LOGIN "test@example.com" "a \"secret\"\\"`, mailbox.logins[0])
	}
}

// A message that is in transit when the user interrupts the run is still awaited and removed.
func TestFlowInterrupted(t *testing.T) {
	mailbox := &fakeIMAPServer{messages: map[string][]string{"INBOX": {foreignMessage}}}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()

	var late sync.WaitGroup

	system := startMailSystem(t, fakemail.Server{
		Port: 25,
		Take: func(m string) {
			late.Go(func() {
				interrupt()
				<-ctx.Done()
				mailbox.deliver("INBOX", m)
			})
		},
	}, mailbox)

	_, err := observeMailFlow(ctx, system.host, system.target)
	require.ErrorIs(t, err, context.Canceled)

	late.Wait()
	require.Equal(t, []string{foreignMessage}, mailbox.remainingMessages())
}

func TestFlowFails(t *testing.T) {
	failIfSent := func(string) { t.Error("a message was sent although it could not be removed afterwards") }

	t.Run("refused by the MTA", func(t *testing.T) {
		system := startMailSystem(t, fakemail.Server{Port: 25, Refuses: "550 5.1.1 unknown"},
			&fakeIMAPServer{messages: map[string][]string{"INBOX": {}}})
		got, err := observeMailFlow(t.Context(), system.host, system.target)
		require.NoError(t, err)
		require.Equal(t, "550 5.1.1 unknown", got.Refusal)
		require.Empty(t, got.ID)
	})

	t.Run("a wrong password", func(t *testing.T) {
		system := startMailSystem(t, fakemail.Server{Port: 25, Take: failIfSent}, &fakeIMAPServer{refuse: "LOGIN"})
		got, err := observeMailFlow(t.Context(), system.host, system.target)
		require.NoError(t, err)
		require.Contains(t, got.OpenErr.Words, "not here")
	})

	t.Run("an untrusted certificate", func(t *testing.T) {
		mailbox := &fakeIMAPServer{messages: map[string][]string{"INBOX": {}}}
		system := startMailSystem(t, fakemail.Server{Port: 25, Take: failIfSent}, mailbox)
		system.host.Files = checkstest.FakeFiles(nil)

		got, err := observeMailFlow(t.Context(), system.host, system.target)
		require.NoError(t, err)
		require.Contains(t, got.OpenErr.Words, "the certificate of example.com is not trusted")
		require.Empty(t, mailbox.logins, "the password must not be sent to an untrusted server")
	})

	t.Run("cannot be removed", func(t *testing.T) {
		mailbox := &fakeIMAPServer{messages: map[string][]string{"INBOX": {}}, refuse: "EXPUNGE"}
		system := startMailSystem(t, fakemail.Server{Port: 25, Take: func(m string) { mailbox.deliver("INBOX", m) }},
			mailbox)

		got, err := observeMailFlow(t.Context(), system.host, system.target)
		require.NoError(t, err)
		require.Positive(t, got.ArrivedAfter)
		require.Contains(t, got.CleanupErr.Words, "not here")
	})

	t.Run("nothing listens", func(t *testing.T) {
		system := startMailSystem(t, fakemail.Server{Port: 25},
			&fakeIMAPServer{messages: map[string][]string{"INBOX": {}}})
		system.target.Address = closedAddress(t)
		got, err := observeMailFlow(t.Context(), system.host, system.target)
		require.NoError(t, err)
		require.Equal(t, peer.Refused, got.State)
	})
}

func TestMailboxServerForms(t *testing.T) {
	system := startMailSystem(t, fakemail.Server{Port: 25}, &fakeIMAPServer{messages: map[string][]string{"INBOX": {}}})

	for server, wantAddress := range map[string]string{
		"example.com":               "example.com:993",
		"example.com:7993":          "example.com:7993",
		"[example.com]:7993":        "example.com:7993",
		"imaps://example.com":       "example.com:993",
		"imaps://example.com:7993/": "example.com:7993",
	} {
		host := system.host
		host.Network = checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			require.Equal(t, wantAddress, address)
			return system.host.Network.Dial(ctx, network, "example.com:993")
		}}
		account := system.target.Ask
		account.Server = server

		session, err := openIMAPSession(t.Context(), host, account)
		require.NoError(t, err, server)
		session.close()
	}
}
