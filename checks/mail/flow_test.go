package mail

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"net"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/fakemail"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// fakeMailbox is the test account's mailbox.
type fakeMailbox struct {
	fakemail.MemoryStore
	refuse string // refuse is the start of the IMAP commands that the server rejects.
	logins []string
}

func (m *fakeMailbox) deliverTo(folder fakemail.Folder) func(string) {
	return func(message string) { m.Add(folder, message) }
}

// remainingMessages returns the messages that have not been deleted.
func (m *fakeMailbox) remainingMessages() []string {
	return xslices.Map(m.Messages(), func(message fakemail.Message) string { return message.Text })
}

func (m *fakeMailbox) imapServer(config *tls.Config) fakemail.Server {
	return fakemail.Server{
		Port: 993,
		TLS:  config,
		Mailstore: &fakemail.Mailstore{
			Open: func(fakemail.Client) (fakemail.Account, error) { return fakemail.Account{Store: m}, nil },
		},
		Intercept: func(command string) string {
			if strings.HasPrefix(command, "LOGIN") {
				m.logins = append(m.logins, command)
			}
			if m.refuse != "" && strings.HasPrefix(command, m.refuse) {
				return "NO not here"
			}
			return ""
		},
	}
}

// mailSystem is a host that can reach a fake MTA and the IMAP server that it delivers to.
type mailSystem struct {
	host   checks.Host
	target checks.Target[testaccount.Account]
}

// startMailSystem starts the MTA and the IMAP server. The test decides through mta.Take how mail is delivered.
func startMailSystem(t *testing.T, mta fakemail.Server, mailbox *fakeMailbox) mailSystem {
	t.Helper()

	tlsServer := httptest.NewTLSServer(nil) // The certificate of httptest is valid for example.com.
	config := tlsServer.TLS.Clone()
	config.NextProtos = nil
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: tlsServer.Certificate().Raw})
	tlsServer.Close()

	imap := checkstest.Serve(t, mailbox.imapServer(config).ServeConn)
	smtp := checkstest.Serve(t, mta.ServeConn)

	return mailSystem{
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
	lookalikeMessage = "Subject: " + testMessageSubject + "\r\nMessage-ID: <2@example.org>\r\n"
	staleTestMessage = "Subject: " + testMessageSubject + "\r\nMessage-ID: <carbonio-check-x@example.com>\r\n"
)

func TestFlow(t *testing.T) {
	for name, folder := range map[string]fakemail.Folder{"INBOX": fakemail.Inbox, "Junk": fakemail.Junk} {
		mailbox := &fakeMailbox{}
		for _, message := range []string{foreignMessage, lookalikeMessage, staleTestMessage} {
			mailbox.AddAt(time.Now().AddDate(0, 0, -3), fakemail.Inbox, message)
		}
		mailbox.Add(fakemail.Junk, foreignMessage)

		system := startMailSystem(t, fakemail.Server{Port: 25, Take: mailbox.deliverTo(folder)}, mailbox)
		got, err := observeMailFlow(t.Context(), system.host, system.target)
		require.NoError(t, err)
		require.Equal(t, peer.Open, got.State)
		require.Equal(t, name, got.Folder)
		require.Positive(t, got.ArrivedAfter)
		require.Zero(t, got.CleanupErr)
		require.Equal(t, []string{foreignMessage, lookalikeMessage, foreignMessage}, mailbox.remainingMessages(),
			"only the test messages may be deleted")
		require.Equal(t, `LOGIN "test@example.com" "a \"secret\"\\"`, mailbox.logins[0])
	}
}

// A message that is in transit when the user interrupts the run is still awaited and removed.
func TestFlowInterrupted(t *testing.T) {
	mailbox := &fakeMailbox{refuse: "SELECT Junk"}
	mailbox.Add(fakemail.Inbox, foreignMessage)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()

	var late sync.WaitGroup

	system := startMailSystem(t, fakemail.Server{
		Port: 25,
		Take: func(m string) {
			late.Go(func() {
				interrupt()
				<-ctx.Done()
				mailbox.Add(fakemail.Inbox, m)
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
		system := startMailSystem(t, fakemail.Server{Port: 25, Refuses: "550 5.1.1 unknown"}, &fakeMailbox{})
		got, err := observeMailFlow(t.Context(), system.host, system.target)
		require.NoError(t, err)
		require.Equal(t, "550 5.1.1 unknown", got.Refusal)
		require.Empty(t, got.ID)
	})

	t.Run("a wrong password", func(t *testing.T) {
		system := startMailSystem(t, fakemail.Server{Port: 25, Take: failIfSent}, &fakeMailbox{refuse: "LOGIN"})
		got, err := observeMailFlow(t.Context(), system.host, system.target)
		require.NoError(t, err)
		require.Contains(t, got.OpenErr.Words, "not here")
	})

	t.Run("an untrusted certificate", func(t *testing.T) {
		mailbox := &fakeMailbox{}
		system := startMailSystem(t, fakemail.Server{Port: 25, Take: failIfSent}, mailbox)
		system.host.Files = checkstest.FakeFiles(nil)

		got, err := observeMailFlow(t.Context(), system.host, system.target)
		require.NoError(t, err)
		require.Contains(t, got.OpenErr.Words, "the certificate of example.com is not trusted")
		require.Empty(t, mailbox.logins, "the password must not be sent to an untrusted server")
	})

	t.Run("cannot be removed", func(t *testing.T) {
		mailbox := &fakeMailbox{refuse: "UID EXPUNGE"}
		system := startMailSystem(t, fakemail.Server{Port: 25, Take: mailbox.deliverTo(fakemail.Inbox)}, mailbox)

		got, err := observeMailFlow(t.Context(), system.host, system.target)
		require.NoError(t, err)
		require.Positive(t, got.ArrivedAfter)
		require.Contains(t, got.CleanupErr.Words, "not here")
	})

	t.Run("nothing listens", func(t *testing.T) {
		system := startMailSystem(t, fakemail.Server{Port: 25}, &fakeMailbox{})
		system.target.Address = closedAddress(t)
		got, err := observeMailFlow(t.Context(), system.host, system.target)
		require.NoError(t, err)
		require.Equal(t, peer.Refused, got.State)
	})
}

func TestMailboxServerForms(t *testing.T) {
	system := startMailSystem(t, fakemail.Server{Port: 25}, &fakeMailbox{})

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
		session.Close()
	}
}
