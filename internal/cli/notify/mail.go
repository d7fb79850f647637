package notify

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/mail"
	"net/netip"
	"net/textproto"
	"os"
	"strings"

	gomail "github.com/wneessen/go-mail"

	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/read/mailserver"
	"carbonio-check/internal/secrets"
	"carbonio-check/internal/x/fielderr"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// Mail is the setting notify.mail.
type Mail struct {
	// Server is a host or a URL; see [mailserver.ParseSMTP].
	Server   string             `yaml:"server" json:"server"`
	From     string             `yaml:"from" json:"from"`
	To       []string           `yaml:"to" json:"to"`
	User     string             `yaml:"user" json:"user,omitempty"`
	Password platform.SecretRef `yaml:"password" json:"password,omitzero"`
}

// Validate returns an error if a value is missing or invalid. It repeats no value, which may be a misplaced secret.
func (m Mail) Validate() error {
	if _, err := mailserver.ParseSMTP(m.Server); err != nil {
		return fielderr.Wrap("server", err)
	}

	switch {
	case !isMailAddress(m.From):
		return fielderr.Wrap("from", errors.New("expected one mail address"))
	case len(m.To) == 0 || !xslices.All(m.To, isMailAddress):
		return fielderr.Wrap("to", errors.New("expected a list of mail addresses, such as [ann@example.net, bob@example.net]"))
	case m.User != "":
		return validateSecretFile("password", m.Password)
	case m.Password != platform.SecretRef{}:
		return errors.New("a password needs a user")
	}
	return nil
}

func isMailAddress(text string) bool {
	_, err := mail.ParseAddress(text)
	return err == nil
}

// Channels returns a channel for each recipient, so that a rejected address neither keeps a message from the others
// nor makes them receive it again.
func (m Mail) Channels(readSecret SecretReader) []Channel {
	server, _ := mailserver.ParseSMTP(m.Server) // A delivery reports the error.

	return xslices.Map(xslices.SortedUnique(m.To), func(recipient string) Channel {
		return Channel{
			Name: recipient,
			ID:   fmt.Sprintf("mail-%.8x", sha256.Sum256([]byte(recipient))),
			deliver: func(ctx context.Context, message Message) error {
				return m.send(ctx, readSecret, recipient, message)
			},
			explain: server.Explain,
		}
	})
}

func (m Mail) send(ctx context.Context, readSecret SecretReader, recipient string, message Message) error {
	server, err := mailserver.ParseSMTP(m.Server)
	if err != nil {
		return err
	}
	email, err := m.compose(recipient, message)
	if err != nil {
		return err
	}

	var password string
	if m.User != "" {
		if password, err = readSecret(m.Password); err != nil {
			return err
		}
	}

	if err := submit(ctx, server, m.User, password, email); err != nil {
		// A server may repeat the password in its reply.
		var known secrets.Set
		known.Add(password)
		return markTemporaryIf(isTemporarySMTPError(err), fmt.Errorf("%s: %s", m.Server, known.RedactText(err.Error())))
	}
	return nil
}

// isTemporarySMTPError reports whether the server has replied with 4xx, or not at all.
func isTemporarySMTPError(err error) bool {
	if sendErr, ok := errors.AsType[*gomail.SendError](err); ok {
		return sendErr.IsTemp() || sendErr.ErrorCode() == 0
	}
	if reply, ok := errors.AsType[*textproto.Error](err); ok {
		return reply.Code/100 == 4
	}
	return isConnectionProblem(err)
}

func (m Mail) compose(recipient string, message Message) (*gomail.Msg, error) {
	email := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	if err := cmp.Or(email.From(m.From), email.To(recipient)); err != nil {
		return nil, err
	}

	// The sender's domain is used because spam filters distrust a Message-ID with a short hostname.
	sender := email.GetFrom()[0].Address
	email.SetMessageIDWithValue(rand.Text() + sender[strings.LastIndex(sender, "@"):])
	email.SetGenHeader("Auto-Submitted", "auto-generated") // This prevents vacation replies (RFC 3834).
	email.Subject(message.Subject())
	email.SetBodyString(gomail.TypeTextPlain, strings.TrimSpace(message.body)+"\n")
	return email, nil
}

// submit hands the email to the server. It logs in unless user is empty.
func submit(ctx context.Context, server mailserver.Server, user, password string, email *gomail.Msg) error {
	// The connection is ours, because the library neither limits replies nor watches the context after dialing.
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", server.Address())
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	client, err := newClient(server, dial.Limit(conn, maxReplyBytes, errors.New("the reply is too long")), user, password)
	if err != nil {
		return err
	}
	if err := client.DialWithContext(ctx); err != nil {
		return err
	}
	defer client.Close()

	// An error after the server has accepted the message does not undo the delivery.
	if err := client.Send(email); !email.IsDelivered() {
		return err
	}
	return nil
}

func newClient(server mailserver.Server, conn net.Conn, user, password string) (*gomail.Client, error) {
	tlsConfig := &tls.Config{ServerName: server.Host, MinVersion: tls.VersionTLS12}
	startTLS := gomail.TLSMandatory

	switch {
	case server.HasImplicitTLS():
		conn = tls.Client(conn, tlsConfig)
		startTLS = gomail.NoTLS
	case user == "":
		// Without a login the message travels as mail does between MTAs (RFC 7435). A relay with a self-signed or
		// expired certificate then still gets it.
		startTLS = gomail.TLSOpportunistic
		tlsConfig.InsecureSkipVerify = true
	}

	options := []gomail.Option{
		gomail.WithDialContextFunc(func(context.Context, string, string) (net.Conn, error) { return conn, nil }),
		gomail.WithTimeout(sendTimeout),
		gomail.WithHELO(heloName(conn)),
		gomail.WithoutSMTPUTF8(), // A relay may bounce such a message if its next hop lacks the extension.
		gomail.WithTLSPolicy(startTLS),
		gomail.WithTLSConfig(tlsConfig),
	}
	if user != "" {
		// Servers often offer stronger mechanisms that their password database cannot serve.
		options = append(options,
			gomail.WithOpportunisticSMTPAuth(gomail.SMTPAuthPlain, gomail.SMTPAuthLogin),
			gomail.WithUsername(user),
			gomail.WithPassword(password),
		)
	}
	return gomail.NewClient(server.Host, options...)
}

// heloName returns this machine's full hostname, or else its address, because many servers reject a short name
// (RFC 5321, §4.1.4).
func heloName(conn net.Conn) string {
	if hostname, _ := os.Hostname(); platform.IsValidFQDN(hostname) {
		return hostname
	}

	local, _ := netip.ParseAddrPort(conn.LocalAddr().String())
	if local.Addr().Is6() {
		return "[IPv6:" + local.Addr().WithZone("").String() + "]"
	}
	return "[" + local.Addr().String() + "]"
}
