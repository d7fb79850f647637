package roundtrip

// This file speaks SMTP (RFC 5321), with STARTTLS (RFC 3207) and AUTH (RFC 4954). net/smtp cannot leave the handshake to its
// caller, and hides which command has failed.

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/textproto"
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/x/lazyregexp"
)

const (
	// RecipientRequest names the command whose refusal may concern only the account.
	RecipientRequest = "RCPT"
	endOfDataRequest = "the end of DATA"

	errNotSMTP = dial.UnexpectedReplyError("working mail server")

	replyBadCredentials = "535"
	// unknownDomainReply has the code of a policy. For the account's own domain, it shows that Postfix does not know that.
	unknownDomainReply = "Relay access denied"
)

type smtpSession struct {
	conn net.Conn
	text *textproto.Conn
	// sender is the envelope's, and user the recipient.
	sender, user string
	// isBroken is set if the connection has failed.
	isBroken bool
}

func (s *smtpSession) use(conn net.Conn) {
	s.conn = conn
	s.text = textproto.NewConn(dial.Limit(conn, dial.MaxReceivedBytes, dial.ErrTooLong))
}

// greetSMTP returns a session, and the lines of the server's reply to EHLO.
func (t *trip) greetSMTP(s server) (_ *smtpSession, offers []string, _ error) {
	conn, err := t.connect(s)
	if err != nil {
		return nil, nil, err
	}

	session := &smtpSession{user: t.User}
	session.use(conn)
	if _, err = session.read("", 220); err == nil {
		offers, err = session.hello(t.Self)
	}
	if err != nil {
		session.close()
	}
	return session, offers, err
}

func (s *smtpSession) hello(name string) ([]string, error) {
	reply, err := s.run("EHLO", "EHLO "+name, 250)
	return strings.Split(strings.ToUpper(reply), "\n"), err
}

// openSubmission logs in as a mail client does. It tries only one mechanism, so that a wrong password counts once.
func (t *trip) openSubmission(s server) (session, error) {
	session, offers, err := t.greetSMTP(s)
	if err != nil {
		return nil, asPolicy(err)
	}

	if !s.HasTLS {
		offers, err = t.secureSMTP(session, s, offers)
	}
	if err == nil {
		err = t.authenticate(session, offers)
	}
	if err != nil {
		session.close()
		return nil, err
	}

	session.sender = t.User
	return session, nil
}

// secureSMTP starts TLS, and returns what the server offers then.
func (t *trip) secureSMTP(session *smtpSession, s server, offers []string) ([]string, error) {
	if !slices.Contains(offers, "STARTTLS") {
		return nil, NoSafeLogin
	}
	if _, err := session.run("STARTTLS", "STARTTLS", 220); err != nil {
		return nil, err
	}

	conn, err := t.startTLS(session.conn, s)
	if err != nil {
		return nil, err
	}
	session.use(conn)
	return session.hello(t.Self)
}

func (t *trip) authenticate(session *smtpSession, offers []string) error {
	isOffered := func(mechanism string) bool {
		return slices.ContainsFunc(offers, func(line string) bool {
			return strings.HasPrefix(line, "AUTH ") && slices.Contains(strings.Fields(line), mechanism)
		})
	}
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

	var prelude []string
	var command, secret string
	switch {
	case isOffered("PLAIN"):
		command, secret = "AUTH PLAIN ", encode("\x00"+t.User+"\x00"+t.Password)
	case isOffered("LOGIN"):
		prelude, secret = []string{"AUTH LOGIN", encode(t.User)}, encode(t.Password)
	default:
		return NoSafeLogin
	}
	t.host.RegisterSecret(secret)

	for _, line := range prelude {
		if _, err := session.run("AUTH", line, 334); err != nil {
			return err
		}
	}

	_, err := session.run("AUTH", command+secret, 235)
	if refused, ok := errors.AsType[refusal](err); ok && strings.HasPrefix(refused.reply, replyBadCredentials) {
		return during("AUTH", refusal{reply: refused.reply, outcome: Denied})
	}
	return err
}

func (s *smtpSession) send(subject string) error {
	if _, err := s.run("MAIL", "MAIL FROM:<"+s.sender+">", 250); err != nil {
		return err
	}
	if _, err := s.run(RecipientRequest, "RCPT TO:<"+s.user+">", 25); err != nil {
		return err
	}
	if _, err := s.run("DATA", "DATA", 354); err != nil {
		return err
	}

	_, domain, _ := strings.Cut(s.user, "@")
	messageID := MessageIDPrefix + strings.TrimPrefix(subject, SubjectPrefix) + "@" + domain

	_, err := s.run(endOfDataRequest, strings.Join([]string{
		"From: <" + s.user + ">",
		"To: <" + s.user + ">",
		"Subject: " + subject,
		"Date: " + time.Now().Format(time.RFC1123Z),
		"Message-ID: <" + messageID + ">",
		"Auto-Submitted: auto-generated",
		"",
		body,
		".",
	}, "\r\n"), 250)
	return err
}

func (s *smtpSession) close() {
	if !s.isBroken {
		_, _ = s.run("QUIT", "QUIT", 221) // The outcome is already known.
	}
	s.conn.Close()
}

// run sends a line, and returns the text of a reply whose code starts with the wanted digits.
func (s *smtpSession) run(request, line string, wantCode int) (string, error) {
	_ = s.conn.SetDeadline(time.Now().Add(ReplyTimeout)) // If this fails, so does the write.
	if err := s.text.PrintfLine("%s", line); err != nil {
		s.isBroken = true
		return "", during(request, err)
	}
	return s.read(request, wantCode)
}

func (s *smtpSession) read(request string, wantCode int) (string, error) {
	_ = s.conn.SetDeadline(time.Now().Add(ReplyTimeout)) // If this fails, so does the read.
	code, text, err := s.text.ReadResponse(wantCode)

	if errors.As(err, new(*textproto.Error)) {
		return "", during(request, refusal{reply: fmt.Sprintf("%d %s", code, text), outcome: Failed})
	}
	if errors.As(err, new(textproto.ProtocolError)) {
		err = errNotSMTP
	}
	s.isBroken = err != nil
	return text, during(request, err)
}

// port25 sends a message as another mail server does. Outside mynetworks, Postfix refuses the account's own address
// without a login, so the sender is empty. That also rules out a bounce.
type port25 struct {
	*trip
	server server
}

func (p port25) send(subject string) error {
	session, _, err := p.greetSMTP(p.server)
	if err == nil {
		defer session.close()
		err = session.send(subject)
	}
	return asPolicy(err)
}

// policyPattern matches the replies with which a healthy MTA turns some clients away. Postfix gives its restrictions,
// greylisting and postscreen the code 450 or a permanent one. It uses 421, 451 and 452 for its own errors, and 5.1.1 for an
// unknown recipient, which an account that has logged in is not (RFC 3463).
var policyPattern = lazyregexp.New(`^450 |^5\d\d [^ ]*\.7\.|^5\d\d 5\.(?:1\.[078]|5\.[12]) |^55[04] [^5]|(?i:gr[ae]y-? ?list)`)

// asPolicy turns a refusal by policy into an obstacle, and returns any other error as it is.
func asPolicy(err error) error {
	failed, _ := errors.AsType[requestError](err)
	if refused, ok := errors.AsType[refusal](err); ok && refused.outcome == Failed && policyPattern.MatchString(refused.reply) &&
		!strings.HasSuffix(refused.reply, unknownDomainReply) {
		return during(failed.request, refusal{reply: refused.reply, outcome: Untested, obstacle: Policy})
	}
	return err
}
