package mail

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/probe/imapclient"
	"carbonio-check/internal/read/mailserver"
)

const (
	imapCommandTimeout = 5 * time.Second
	// maxStaleTestMessages limits how many test messages of earlier runs are removed from one folder.
	maxStaleTestMessages = 100
)

// testMessageFolders are the IMAP folders in which a test message may arrive, including Junk, because the message may
// be classified as spam.
var testMessageFolders = []string{imapclient.Inbox, imapclient.Junk}

// imapSession is an authenticated connection to the mailbox of --mail-flow.
type imapSession struct {
	*imapclient.Session
	// firstNewUID maps each folder to the UID of the first message that arrives after the login.
	firstNewUID map[string]int
}

// openIMAPSession logs in to the account and returns the session. It sends the password only if the certificate is
// valid for the server's name. The context limits the connection and the TLS handshake, not the later commands.
func openIMAPSession(ctx context.Context, host checks.Host, account testaccount.Account) (*imapSession, error) {
	server, err := mailserver.ParseIMAP(account.Server)
	if err != nil {
		return nil, fmt.Errorf("mailbox.server: %w", err)
	}
	password, err := host.Secret(account.Password)
	if err != nil {
		return nil, fmt.Errorf("could not read the password of %s: %w", account.User, err)
	}

	tcpConn, err := host.Network.Dial(ctx, "tcp", server.Address())
	if err != nil {
		return nil, err
	}

	conn := dial.UnverifiedTLS(tcpConn, server.Host)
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

	session := &imapSession{Session: imapclient.New(conn, imapCommandTimeout), firstNewUID: map[string]int{}}
	if err := session.login(account.User, password); err != nil {
		session.Close()
		return nil, err
	}
	return session, nil
}

// login authenticates, records where new messages will begin in each folder, and removes stale test messages.
func (s *imapSession) login(user, password string) error {
	if err := s.ReadGreeting(); err != nil {
		return errors.Join(errors.New("the server sent no IMAP greeting"), err)
	}
	if err := s.LogIn(user, password); err != nil {
		return err
	}

	for _, name := range testMessageFolders {
		folder, err := s.Select(name)
		if errors.As(err, new(imapclient.RefusedError)) && name != imapclient.Inbox {
			continue // The mailbox has no spam folder.
		}
		if err != nil {
			return err
		}
		s.firstNewUID[name] = folder.NextUID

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
	uids, err := s.Search("BEFORE " + yesterday + " SUBJECT " + imapclient.Quote(testMessageSubject))
	if err != nil {
		return err
	}

	for _, uid := range uids[:min(len(uids), maxStaleTestMessages)] {
		matchedUID, err := s.findByMessageID(uid, "<"+testMessageIDPrefix)
		if err == nil && matchedUID == uid {
			err = s.Remove(uid)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// findNewMessage returns the folder and UID of the message with the given ID, or "" if it has not arrived.
func (s *imapSession) findNewMessage(messageID string) (folder, uid string, err error) {
	for _, folder := range testMessageFolders {
		if s.firstNewUID[folder] == 0 {
			continue
		}
		if _, err := s.Select(folder); err != nil {
			return "", "", err
		}
		if uid, err = s.findByMessageID(strconv.Itoa(s.firstNewUID[folder])+":*", messageID); uid != "" || err != nil {
			return folder, uid, err
		}
	}
	return "", "", nil
}

// findByMessageID returns the UID of the first message whose Message-ID header contains the given substring.
// It searches only the messages with the given UIDs, and returns "" if none matches.
func (s *imapSession) findByMessageID(uids, substring string) (string, error) {
	messages, err := s.FetchByUID(uids)
	for _, message := range messages {
		if strings.Contains(message.Header.Get("Message-ID"), substring) {
			return strconv.Itoa(message.UID), err
		}
	}
	return "", err
}
