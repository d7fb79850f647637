package access

// This file speaks IMAP and SMTP as far as a client does before it logs in.
// A server sends nothing after a reply, so each reply is read through a buffer of its own.

import (
	"bufio"
	"errors"
	"io"
	"net"
	"net/textproto"
	"slices"
	"strings"

	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/traffic/logins"
)

// A clientDialogue holds the commands of one protocol.
type clientDialogue interface {
	readGreeting(conn net.Conn) error
	listOffers(conn net.Conn) (serverOffers, error)
	startTLS(conn net.Conn) error
	// quit ends the session, so that the server does not log a lost connection. Its result does not matter.
	quit(conn net.Conn)
}

type serverOffers struct{ hasStartTLS, hasLogin bool }

// errTLSRefused is the error of a server that offers STARTTLS and then refuses it, as Postfix does without its key.
var errTLSRefused = errors.New("STARTTLS is refused")

func newDialogue(protocol logins.Protocol, clientName string) clientDialogue {
	if protocol == logins.IMAP {
		return imapDialogue{}
	}
	return smtpDialogue{clientName: clientName}
}

// imapDialogue follows RFC 9051.
type imapDialogue struct{}

const errNotIMAP = dial.UnexpectedReplyError("working IMAP server")

func (imapDialogue) readGreeting(conn net.Conn) error {
	line, err := bufio.NewReader(conn).ReadString('\n')
	if err == nil && !strings.HasPrefix(line, "* OK") {
		return errNotIMAP
	}
	return err
}

func (d imapDialogue) listOffers(conn net.Conn) (serverOffers, error) {
	words, err := d.run(conn, "CAPABILITY", errNotIMAP)
	hasSASL := slices.ContainsFunc(words, func(word string) bool { return strings.HasPrefix(word, "AUTH=") })
	return serverOffers{
		hasStartTLS: slices.Contains(words, "STARTTLS"),
		hasLogin:    hasSASL || !slices.Contains(words, "LOGINDISABLED"),
	}, err
}

func (d imapDialogue) startTLS(conn net.Conn) error {
	_, err := d.run(conn, "STARTTLS", errTLSRefused)
	return err
}

func (d imapDialogue) quit(conn net.Conn) { _, _ = d.run(conn, "LOGOUT", nil) }

// run sends a command, and returns the words of the untagged replies in upper case. It returns refusal unless the
// server completes the command with OK.
func (imapDialogue) run(conn net.Conn, command string, refusal error) ([]string, error) {
	if _, err := io.WriteString(conn, "a "+command+"\r\n"); err != nil {
		return nil, err
	}

	var words []string
	for reader := bufio.NewReader(conn); ; {
		line, err := reader.ReadString('\n')
		line = strings.ToUpper(line)

		switch {
		case err != nil:
			return nil, err
		case strings.HasPrefix(line, "* "):
			words = append(words, strings.Fields(line)...)
		case strings.HasPrefix(line, "A OK"):
			return words, nil
		default:
			return nil, refusal
		}
	}
}

// smtpDialogue follows RFC 5321, RFC 3207 and RFC 4954.
type smtpDialogue struct{ clientName string }

const errNotSMTP = dial.UnexpectedReplyError("working mail server")

func (d smtpDialogue) readGreeting(conn net.Conn) error {
	_, err := d.readReply(conn, 220, errNotSMTP)
	return err
}

func (d smtpDialogue) listOffers(conn net.Conn) (serverOffers, error) {
	reply, err := d.run(conn, "EHLO "+d.clientName, 250, errNotSMTP)

	var offers serverOffers
	for line := range strings.SplitSeq(strings.ToUpper(reply), "\n") {
		offers.hasStartTLS = offers.hasStartTLS || line == "STARTTLS"
		offers.hasLogin = offers.hasLogin || strings.HasPrefix(line, "AUTH ")
	}
	return offers, err
}

func (d smtpDialogue) startTLS(conn net.Conn) error {
	_, err := d.run(conn, "STARTTLS", 220, errTLSRefused)
	return err
}

func (d smtpDialogue) quit(conn net.Conn) { _, _ = d.run(conn, "QUIT", 221, nil) }

func (d smtpDialogue) run(conn net.Conn, command string, wantCode int, refusal error) (string, error) {
	if _, err := io.WriteString(conn, command+"\r\n"); err != nil {
		return "", err
	}
	return d.readReply(conn, wantCode, refusal)
}

// readReply returns the text of a reply with the wanted code. It returns refusal for any other reply.
func (smtpDialogue) readReply(conn net.Conn, wantCode int, refusal error) (string, error) {
	_, text, err := textproto.NewReader(bufio.NewReader(conn)).ReadResponse(wantCode)

	_, hasOtherCode := errors.AsType[*textproto.Error](err)
	_, isMalformed := errors.AsType[textproto.ProtocolError](err)
	if hasOtherCode || isMalformed {
		return "", refusal
	}
	return text, err
}
