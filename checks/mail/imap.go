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
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/read/mailserver"
	"carbonio-check/internal/x/lazyregexp"
)

const (
	imapCommandTimeout  = 5 * time.Second
	maxIMAPSessionBytes = 4 << 20
	// maxStaleTestMessages limits how many test messages of earlier runs are removed from one folder.
	maxStaleTestMessages = 100

	inboxFolder = "INBOX"
)

// testMessageFolders are the IMAP folders in which a test message may arrive, including Junk, because the message may
// be classified as spam.
var testMessageFolders = []string{inboxFolder, "Junk"}

var (
	uidNextPattern    = lazyregexp.New(`\[UIDNEXT (\d+)\]`)
	fetchedUIDPattern = lazyregexp.New(`\bUID (\d+)`)
)

// imapSession is an authenticated connection to an IMAP server (RFC 3501).
type imapSession struct {
	conn         net.Conn
	reader       *textproto.Reader
	commandCount int
	// firstNewUID maps each folder to the UID of the first message that arrives after the login.
	firstNewUID map[string]string
}

// imapRefusedError is the status line with which an IMAP server rejected a command.
type imapRefusedError string

func (e imapRefusedError) Error() string { return "the IMAP server answers: " + string(e) }

// openIMAPSession logs in to the account and returns the session. It sends the password only if the certificate is
// valid for the server's name. The context limits the connection and the TLS handshake, not the later commands.
func openIMAPSession(ctx context.Context, host checks.Host, account testaccount.Account) (*imapSession, error) {
	server, err := mailserver.ParseIMAP(account.Server)
	if err != nil {
		return nil, err
	}
	password, err := host.Secret(account.Password)
	if err != nil {
		return nil, fmt.Errorf("could not read the password of %s: %w", account.User, err)
	}

	tcpConn, err := host.Network.Dial(ctx, "tcp", server.Address())
	if err != nil {
		return nil, err
	}

	conn := tls.Client(tcpConn, &tls.Config{
		ServerName:         server.Host,
		InsecureSkipVerify: true, //nolint:gosec // The certificate is verified below.
	})
	if err := conn.HandshakeContext(ctx); err != nil {
		tcpConn.Close()
		return nil, fmt.Errorf("TLS handshake with %s: %w", account.Server, server.Explain(err))
	}

	roots, _ := peer.TrustedRoots(host)
	certificate := peer.ExamineCertificate(conn.ConnectionState().PeerCertificates, server.Host, roots)
	if certificate.Fault(time.Now()) != "" {
		conn.Close()
		return nil, fmt.Errorf("the certificate of %s %s",
			account.Server, certificate.DescribeFault(time.Now(), server.Host))
	}

	session := &imapSession{
		conn:        conn,
		reader:      textproto.NewReader(bufio.NewReader(io.LimitReader(conn, maxIMAPSessionBytes))),
		firstNewUID: map[string]string{},
	}
	if err := session.login(account.User, password); err != nil {
		session.close()
		return nil, err
	}
	return session, nil
}

// login authenticates, records where new messages will begin in each folder, and removes stale test messages.
func (s *imapSession) login(user, password string) error {
	// The error is ignored, because the next read fails too if the deadline cannot be set.
	_ = s.conn.SetDeadline(time.Now().Add(imapCommandTimeout))
	if greeting, err := s.reader.ReadLine(); err != nil || !strings.HasPrefix(greeting, "* OK") {
		return errors.Join(errors.New("the server sent no IMAP greeting"), err)
	}

	if _, err := s.runCommand("LOGIN " + quoteIMAPString(user) + " " + quoteIMAPString(password)); err != nil {
		return err
	}

	for _, folder := range testMessageFolders {
		response, err := s.runCommand("SELECT " + folder)
		if errors.As(err, new(imapRefusedError)) && folder != inboxFolder {
			continue // The mailbox has no spam folder.
		}
		if err != nil {
			return err
		}

		match := uidNextPattern.FindStringSubmatch(response)
		if match == nil {
			return errors.New("the IMAP server did not report UIDNEXT")
		}
		s.firstNewUID[folder] = match[1]

		if err := s.removeStaleMessages(); err != nil {
			return err
		}
	}
	return nil
}

// removeStaleMessages deletes old test messages from the selected folder. Such a message arrived after the
// carbonio-check run that sent it had stopped waiting.
// Only messages that are at least a day old are deleted, because a concurrent run may be waiting for a newer message.
func (s *imapSession) removeStaleMessages() error {
	yesterday := time.Now().AddDate(0, 0, -1).Format("2-Jan-2006")
	search := fmt.Sprintf("UID SEARCH BEFORE %s SUBJECT %s", yesterday, quoteIMAPString(testMessageSubject))
	response, err := s.runCommand(search)
	if err != nil {
		return err
	}

	uids := strings.Fields(strings.TrimPrefix(strings.TrimSpace(response), "* SEARCH"))
	for _, uid := range uids[:min(len(uids), maxStaleTestMessages)] {
		matchedUID, err := s.findByMessageID(uid, "<"+testMessageIDPrefix)
		if err == nil && matchedUID == uid {
			err = s.removeMessage(uid)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// findNewMessage returns the folder and UID of the message with the given ID, or "" if it has not arrived.
// It fetches the headers instead of searching, because the server's search index may lag behind.
func (s *imapSession) findNewMessage(messageID string) (folder, uid string, err error) {
	for _, folder := range testMessageFolders {
		if s.firstNewUID[folder] == "" {
			continue
		}
		if _, err := s.runCommand("SELECT " + folder); err != nil {
			return "", "", err
		}
		if uid, err = s.findByMessageID(s.firstNewUID[folder]+":*", messageID); uid != "" || err != nil {
			return folder, uid, err
		}
	}
	return "", "", nil
}

// findByMessageID returns the UID of the first message whose Message-ID header contains the given substring.
// It searches only the messages with the given UIDs, and returns "" if none matches.
func (s *imapSession) findByMessageID(uidSet, substring string) (string, error) {
	response, err := s.runCommand("UID FETCH " + uidSet + " (UID BODY.PEEK[HEADER.FIELDS (MESSAGE-ID)])")
	for message := range strings.SplitSeq("\n"+response, "\n* ") {
		match := fetchedUIDPattern.FindStringSubmatch(message)
		if match != nil && strings.Contains(message, substring) {
			return match[1], err
		}
	}
	return "", err
}

// removeMessage deletes one message from the selected folder. It uses UID EXPUNGE (RFC 4315), which leaves other
// messages alone even if they are marked as deleted.
func (s *imapSession) removeMessage(uid string) error {
	if _, err := s.runCommand("UID STORE " + uid + ` +FLAGS.SILENT (\Deleted)`); err != nil {
		return err
	}
	_, err := s.runCommand("UID EXPUNGE " + uid)
	return err
}

// runCommand sends an IMAP command and returns the lines that precede the server's status line.
func (s *imapSession) runCommand(command string) (string, error) {
	s.commandCount++
	tag := fmt.Sprintf("c%d ", s.commandCount)

	// The error is ignored, because the next write fails too if the deadline cannot be set.
	_ = s.conn.SetDeadline(time.Now().Add(imapCommandTimeout))
	if _, err := io.WriteString(s.conn, tag+command+"\r\n"); err != nil {
		return "", err
	}

	var response strings.Builder
	for {
		line, err := s.reader.ReadLine()
		if err != nil {
			return "", err
		}
		if status, done := strings.CutPrefix(line, tag); done {
			if !strings.HasPrefix(status, "OK") {
				return "", imapRefusedError(checks.TruncateErrorDetail(status))
			}
			return response.String(), nil
		}
		response.WriteString(line + "\n")
	}
}

func (s *imapSession) close() {
	_, _ = s.runCommand("LOGOUT") // The connection is closed even if the logout fails.
	s.conn.Close()
}

// quoteIMAPString returns text as a quoted string (RFC 3501, section 4.3), without any line breaks.
func quoteIMAPString(text string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\r", "", "\n", "").Replace(text) + `"`
}
