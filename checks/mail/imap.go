package mail

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"regexp"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

const (
	// imapTime bounds one command; maxSession what is read of a session.
	imapTime   = 5 * time.Second
	maxSession = 4 << 20
	maxTidied  = 100
)

// A mailbox is a session with an IMAP server (RFC 3501), logged in.
type mailbox struct {
	conn net.Conn
	in   *textproto.Reader
	sent int               // commands
	next map[string]string // by folder, the UID that its next message gets
}

// folders are where a new message may arrive: it may be taken for spam.
var folders = []string{"INBOX", "Junk"}

// openMailbox logs in, and notes where new messages begin. The password is sent only if
// the certificate is valid for the server's name. ctx is for the connection alone.
func openMailbox(ctx context.Context, host checks.Host, a account) (*mailbox, error) {
	password, err := host.Secret(a.Password)
	if err != nil {
		return nil, fmt.Errorf("the password of %s: %w", a.User, err)
	}
	raw, err := host.Network.Dial(ctx, "tcp", a.address())
	if err != nil {
		return nil, err
	}
	conn := tls.Client(raw, &tls.Config{ServerName: a.name(), InsecureSkipVerify: true}) //nolint:gosec // examined below
	if err := conn.HandshakeContext(ctx); err != nil {
		raw.Close()
		return nil, fmt.Errorf("TLS handshake with %s: %w", a.Server, err)
	}
	roots, _ := peer.TrustedRoots(host)
	if c := peer.ExamineCertificate(conn.ConnectionState().PeerCertificates, a.name(), roots); c.Fault(time.Now()) != "" {
		conn.Close()
		return nil, fmt.Errorf("the certificate of %s %s", a.Server, c.DescribeFault(time.Now(), a.name()))
	}
	m := &mailbox{conn: conn, in: textproto.NewReader(bufio.NewReader(io.LimitReader(conn, maxSession))), next: map[string]string{}}
	if err := m.begin(a.User, password); err != nil {
		m.close()
		return nil, err
	}
	return m, nil
}

var uidNext = regexp.MustCompile(`\[UIDNEXT (\d+)\]`)

func (m *mailbox) begin(user, password string) error {
	_ = m.conn.SetDeadline(time.Now().Add(imapTime)) // where it fails, so does the next read
	if greeting, err := m.in.ReadLine(); err != nil || !strings.HasPrefix(greeting, "* OK") {
		return errors.Join(errors.New("it does not greet as an IMAP server"), err)
	}
	if _, err := m.command("LOGIN " + quoted(user) + " " + quoted(password)); err != nil {
		return err
	}
	for _, folder := range folders {
		text, err := m.command("SELECT " + folder)
		found := uidNext.FindStringSubmatch(text)
		switch {
		case errors.As(err, new(refusal)) && folder != folders[0]:
			continue // it has none
		case err != nil:
			return err
		case found == nil:
			return errors.New("the IMAP server does not tell UIDNEXT")
		}
		m.next[folder] = found[1]
		if err := m.tidy(); err != nil {
			return err
		}
	}
	return nil
}

// tidy removes from the selected folder what earlier runs had to leave because it arrived
// too late: at least a day ago, so that no other run waits for it.
func (m *mailbox) tidy() error {
	text, err := m.command(fmt.Sprintf("UID SEARCH BEFORE %s SUBJECT %s", time.Now().AddDate(0, 0, -1).Format("2-Jan-2006"), quoted(subject)))
	if err != nil {
		return err
	}
	numbers := strings.Fields(strings.TrimPrefix(strings.TrimSpace(text), "* SEARCH"))
	for _, number := range numbers[:min(len(numbers), maxTidied)] {
		found, err := m.among(number, "<"+ours)
		if err == nil && found == number {
			err = m.remove(number)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// quoted is a quoted string (RFC 3501, 4.3).
func quoted(s string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\r", "", "\n", "").Replace(s) + `"`
}

// A refusal is what an IMAP server says when it does not do as it is told.
type refusal string

func (r refusal) Error() string { return "the IMAP server answers: " + string(r) }

// command sends a command, and returns what came before the server was done.
func (m *mailbox) command(line string) (string, error) {
	m.sent++
	tag := fmt.Sprintf("c%d ", m.sent)
	_ = m.conn.SetDeadline(time.Now().Add(imapTime)) // where it fails, so does the write
	if _, err := io.WriteString(m.conn, tag+line+"\r\n"); err != nil {
		return "", err
	}
	var out strings.Builder
	for {
		line, err := m.in.ReadLine()
		if err != nil {
			return "", err
		}
		if end, done := strings.CutPrefix(line, tag); done {
			if !strings.HasPrefix(end, "OK") {
				return "", refusal(checks.TruncateDetail(end))
			}
			return out.String(), nil
		}
		out.WriteString(line + "\n")
	}
}

var uid = regexp.MustCompile(`\bUID (\d+)`)

// find looks for a message among the new ones. Their headers are fetched, not searched
// for: an index may be late.
func (m *mailbox) find(id string) (folder, number string, err error) {
	for _, folder := range folders {
		if m.next[folder] == "" {
			continue
		}
		if _, err := m.command("SELECT " + folder); err != nil {
			return "", "", err
		}
		if number, err = m.among(m.next[folder]+":*", id); number != "" || err != nil {
			return folder, number, err
		}
	}
	return "", "", nil
}

// among gives the UID of the first of these messages whose ID contains a text.
func (m *mailbox) among(numbers, id string) (string, error) {
	text, err := m.command("UID FETCH " + numbers + " (UID BODY.PEEK[HEADER.FIELDS (MESSAGE-ID)])")
	for message := range strings.SplitSeq("\n"+text, "\n* ") {
		if found := uid.FindStringSubmatch(message); found != nil && strings.Contains(message, id) {
			return found[1], err
		}
	}
	return "", err
}

// remove deletes one message of the folder that was selected last, and no other that is
// marked as deleted (RFC 4315).
func (m *mailbox) remove(number string) error {
	if _, err := m.command("UID STORE " + number + ` +FLAGS.SILENT (\Deleted)`); err != nil {
		return err
	}
	_, err := m.command("UID EXPUNGE " + number)
	return err
}

func (m *mailbox) close() {
	_, _ = m.command("LOGOUT") // it hangs up all the same
	m.conn.Close()
}
