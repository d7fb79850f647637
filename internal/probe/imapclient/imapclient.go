// Package imapclient finds and removes test messages in a mailbox, with IMAP (RFC 3501).
package imapclient

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/x/lazyregexp"
)

// These are the folders of a Carbonio account.
const (
	Inbox = "INBOX"
	Junk  = "Junk"
	Sent  = "Sent"
)

// maxReplyBytes limits the reply to one command.
const maxReplyBytes = 4 << 20

const errNotIMAP = dial.UnexpectedReplyError("working IMAP server")

// A RefusedError is the status line with which the server rejected a command.
type RefusedError string

func (e RefusedError) Error() string { return "the IMAP server answers: " + string(e) }

// A Session is a connection to an IMAP server.
type Session struct {
	conn         *dial.LimitedConn
	reader       *bufio.Reader
	timeout      time.Duration
	commandCount int
	// isBroken is set if the connection has failed, so that replies can no longer be matched with commands.
	isBroken bool
}

// New returns a session that waits for each reply no longer than the timeout.
func New(conn net.Conn, timeout time.Duration) *Session {
	limited := dial.Limit(conn, maxReplyBytes, dial.ErrTooLong)
	return &Session{conn: limited, reader: bufio.NewReader(limited), timeout: timeout}
}

// ReadGreeting returns an error unless the server is ready for commands.
func (s *Session) ReadGreeting() error {
	_ = s.conn.SetDeadline(time.Now().Add(s.timeout)) // If this fails, so does the read.

	greeting, err := s.readResponse()
	if err == nil && !strings.HasPrefix(greeting.text, "* OK") {
		err = errNotIMAP
	}
	s.isBroken = err != nil
	return err
}

// StartTLS prepares the server for a TLS handshake, after which the caller needs a new session.
func (s *Session) StartTLS() error { return s.runQuietly("STARTTLS") }

// LogIn sends the password, so the caller must have verified the server's certificate.
func (s *Session) LogIn(user, password string) error {
	command := "LOGIN " + Quote(user) + " "
	if !strings.ContainsFunc(password, func(r rune) bool { return r > '~' }) {
		return s.runQuietly(command + Quote(password))
	}

	// A quoted string holds only ASCII. Carbonio takes a literal without a continuation request (RFC 7888).
	return s.runQuietly(fmt.Sprintf("%s{%d+}\r\n%s", command, len(password), password))
}

// A Folder is the state of the selected folder.
type Folder struct {
	Messages int
	// NextUID is no greater than the UID of the next message that arrives.
	NextUID int
}

var (
	existsPattern  = lazyregexp.New(`^\* (\d{1,10}) EXISTS`)
	uidNextPattern = lazyregexp.New(`\[UIDNEXT (\d{1,10})\]`)
	uidPattern     = lazyregexp.New(`\bUID (\d{1,10})`)
	datePattern    = lazyregexp.New(`\bINTERNALDATE "([^"]*)"`)
	listPattern    = lazyregexp.New(`^\* LIST \(([^)]*)\) \S+ (?:"([^"\\]+)"|([^\s"{]+))$`)
	literalPattern = lazyregexp.New(`\{(\d{1,9})\}$`)
)

// findNumber returns the number that the pattern captures, or 0.
func findNumber(pattern *lazyregexp.Regexp, text string) int {
	match := pattern.FindStringSubmatch(text)
	if match == nil {
		return 0
	}
	number, _ := strconv.Atoi(match[1]) // The patterns capture only a few digits.
	return number
}

// ListFolders returns the names of the folders that can be selected. It leaves out those that the server sends as literals.
func (s *Session) ListFolders() ([]string, error) {
	responses, err := s.run(`LIST "" *`)

	var names []string
	for _, response := range responses {
		if match := listPattern.FindStringSubmatch(response.text); match != nil && !strings.Contains(strings.ToLower(match[1]), `\noselect`) {
			names = append(names, match[2]+match[3])
		}
	}
	return names, err
}

// Select makes a folder the subject of the following commands.
func (s *Session) Select(name string) (Folder, error) {
	responses, err := s.run("SELECT " + Quote(name))

	var folder Folder
	for _, response := range responses {
		folder.Messages = max(folder.Messages, findNumber(existsPattern, response.text))
		folder.NextUID = max(folder.NextUID, findNumber(uidNextPattern, response.text))
	}
	if err == nil && folder.NextUID == 0 {
		err = errors.New("the IMAP server did not report UIDNEXT")
	}
	return folder, err
}

// A Message is a message in the selected folder.
type Message struct {
	UID      int
	Received time.Time
	// Header has only the fields From and Subject.
	Header textproto.MIMEHeader
}

// FetchByUID returns the messages with the UIDs, such as "7,9" or "7:*". Unlike a search, it needs no index, which may lag
// behind. A range that ends with "*" always includes the last message.
func (s *Session) FetchByUID(uids string) ([]Message, error) { return s.fetch("UID FETCH " + uids) }

// FetchFrom returns the messages from a position in the folder, which starts at 1.
func (s *Session) FetchFrom(position int) ([]Message, error) {
	return s.fetch("FETCH " + strconv.Itoa(position) + ":*")
}

func (s *Session) fetch(command string) ([]Message, error) {
	responses, err := s.run(command + " (UID INTERNALDATE BODY.PEEK[HEADER.FIELDS (FROM SUBJECT)])")

	var messages []Message
	for _, response := range responses {
		message := Message{UID: findNumber(uidPattern, response.text)}
		if message.UID == 0 || response.literal == "" {
			continue
		}

		// A message with a bad date or header is not ours, and keeps the zero values.
		if match := datePattern.FindStringSubmatch(response.text); match != nil {
			message.Received, _ = time.Parse("_2-Jan-2006 15:04:05 -0700", match[1])
		}
		message.Header, _ = textproto.NewReader(bufio.NewReader(strings.NewReader(response.literal))).ReadMIMEHeader()
		messages = append(messages, message)
	}
	return messages, err
}

// Remove deletes the messages with the UIDs for good. It uses UID EXPUNGE (RFC 4315), which leaves other messages alone even
// if they are marked as deleted.
func (s *Session) Remove(uids string) error {
	if err := s.runQuietly("UID STORE " + uids + ` +FLAGS.SILENT (\Deleted)`); err != nil {
		return err
	}
	return s.runQuietly("UID EXPUNGE " + uids)
}

// Close logs out, and closes the connection.
func (s *Session) Close() {
	if !s.isBroken {
		_ = s.runQuietly("LOGOUT") // The connection is closed even if the logout fails.
	}
	s.conn.Close()
}

func (s *Session) runQuietly(command string) error {
	_, err := s.run(command)
	return err
}

// run sends a command, and returns the responses that precede the server's status line.
func (s *Session) run(command string) ([]response, error) {
	s.commandCount++
	tag := fmt.Sprintf("c%d ", s.commandCount)

	s.conn.RenewLimit()
	_ = s.conn.SetDeadline(time.Now().Add(s.timeout)) // If this fails, so does the write.
	_, err := io.WriteString(s.conn, tag+command+"\r\n")

	var responses []response
	for err == nil {
		var next response
		if next, err = s.readResponse(); err != nil {
			break
		}

		switch status, isLast := strings.CutPrefix(next.text, tag); {
		case !isLast:
			responses = append(responses, next)
		case strings.HasPrefix(status, "OK"):
			return responses, nil
		default:
			return nil, RefusedError(checks.TruncateErrorDetail(status))
		}
	}

	s.isBroken = true
	return nil, err
}

// A response is one line of the server. A literal is kept apart from it, because a stranger may have written that.
type response struct{ text, literal string }

func (s *Session) readResponse() (response, error) {
	var text, literal strings.Builder
	for {
		line, err := s.reader.ReadString('\n')
		if err != nil {
			return response{}, err
		}
		line = strings.TrimRight(line, "\r\n")
		text.WriteString(line)

		if !strings.HasPrefix(text.String(), "* ") || !literalPattern.MatchString(line) {
			return response{text.String(), literal.String()}, nil
		}
		if _, err := io.CopyN(&literal, s.reader, int64(findNumber(literalPattern, line))); err != nil {
			return response{}, err
		}
	}
}

// Quote returns text as a quoted string (RFC 3501, section 4.3), without any line breaks.
func Quote(text string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\r", "", "\n", "").Replace(text) + `"`
}
