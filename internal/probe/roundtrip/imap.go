package roundtrip

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"mime"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"carbonio-check/internal/probe/imapclient"
	"carbonio-check/internal/x/xslices"
)

// maxUIDsPerCommand keeps a command below the mailbox's limit of 10 KB (zimbraImapMaxRequestSize).
const maxUIDsPerCommand = 500

type imapSession struct {
	*imapclient.Session
	// nextUID holds, for each folder that was listed, the lowest UID that a new message can have.
	nextUID map[string]int
}

// openIMAP logs in, and opens the inbox.
func (t *trip) openIMAP(s server) (session, error) {
	client, err := t.greetIMAP(s)
	if err != nil {
		return nil, err
	}

	name := mixCase(t.User)
	err = client.LogIn(name, t.Password)
	if refused, ok := errors.AsType[imapclient.RefusedError](err); ok {
		err = refusal{reply: strings.ReplaceAll(string(refused), name, t.User), outcome: classifyLoginRefusal(string(refused))}
	}
	if err = during("LOGIN", err); err == nil {
		t.isPasswordAccepted = true
		_, err = client.Select(imapclient.Inbox)
		err = during("SELECT", asRefusal(err))
	}

	if err != nil {
		client.Close()
		return nil, err
	}
	return imapSession{Session: client, nextUID: map[string]int{}}, nil
}

// greetIMAP returns a session with a verified server.
func (t *trip) greetIMAP(s server) (*imapclient.Session, error) {
	conn, err := t.connect(s)
	if err != nil {
		return nil, err
	}

	client := imapclient.New(conn, ReplyTimeout)
	if err = client.ReadGreeting(); err != nil || s.HasTLS {
		return client, err
	}

	err = client.StartTLS()
	if errors.As(err, new(imapclient.RefusedError)) {
		client.Close()
		return nil, NoSafeLogin
	}
	if err == nil {
		conn, err = t.startTLS(conn, s)
	}
	return imapclient.New(conn, ReplyTimeout), during("STARTTLS", err)
}

// classifyLoginRefusal tells a verdict on the account from the errors that a server admits to (RFC 5530).
func classifyLoginRefusal(status string) Outcome {
	if !strings.HasPrefix(status, "NO") || strings.Contains(status, "[UNAVAILABLE]") || strings.Contains(status, "[SERVERBUG]") {
		return Failed
	}
	return Denied
}

func asRefusal(err error) error {
	if refused, ok := errors.AsType[imapclient.RefusedError](err); ok {
		return refusal{reply: string(refused), outcome: Failed}
	}
	return err
}

// mixCase returns the name in a random mix of upper and lower case. nginx caches each route for an hour under the name as it
// was typed, so a name that it has seen would log in even if the route lookup failed (ngx_zm_lookup.c in carbonio-thirds).
func mixCase(name string) string {
	return strings.Map(func(r rune) rune {
		if r <= unicode.MaxASCII && rand.N(2) == 0 { // The mix is no secret.
			return unicode.ToUpper(r)
		}
		return r
	}, name)
}

func (s imapSession) list() ([]storedMessage, error) {
	var messages []storedMessage
	for _, name := range s.listFolders() {
		fetched, err := s.fetchNew(name)
		if err != nil {
			return nil, during("the request for the messages", asRefusal(err))
		}

		for _, message := range fetched {
			messages = append(messages, storedMessage{
				folder:   name,
				id:       strconv.Itoa(message.UID),
				from:     message.Header.Get("From"),
				subject:  decodeHeader(message.Header.Get("Subject")),
				received: message.Received,
			})
		}
	}
	return messages, nil
}

// listFolders returns the usual folders, and some more, because a rule of the domain may file mail anywhere. It creates
// its folder with the first message.
func (s imapSession) listFolders() []string {
	folders := []string{imapclient.Inbox, imapclient.Junk, imapclient.Sent}

	listed, _ := s.ListFolders() // A lost connection shows at the next command.
	for _, name := range listed {
		if len(folders) < MaxFolders && !slices.Contains(folders, name) {
			folders = append(folders, name)
		}
	}
	return folders
}

// decodeHeader returns the text of a header field, which a filter may have encoded to add its remark (RFC 2047).
func decodeHeader(value string) string {
	text, _ := new(mime.WordDecoder).DecodeHeader(value) // An unknown character set gives no text.
	return cmp.Or(text, value)
}

func (s imapSession) fetchNew(name string) ([]imapclient.Message, error) {
	folder, err := s.Select(name)
	if errors.As(err, new(imapclient.RefusedError)) && name != imapclient.Inbox {
		return nil, nil // The account does not show this folder.
	}

	firstNew, wasListed := s.nextUID[name]
	s.nextUID[name] = folder.NextUID
	switch {
	case err != nil, folder.Messages == 0, folder.NextUID == firstNew:
		return nil, err
	case wasListed:
		return s.FetchByUID(strconv.Itoa(firstNew) + ":*")
	}
	return s.FetchFrom(max(folder.Messages-MaxListedMessages, 0) + 1)
}

func (s imapSession) remove(messages []storedMessage) error {
	for _, name := range xslices.SortedUnique(xslices.Map(messages, func(message storedMessage) string { return message.folder })) {
		inFolder := xslices.Filter(messages, func(message storedMessage) bool { return message.folder == name })
		for chunk := range slices.Chunk(inFolder, maxUIDsPerCommand) {
			_, err := s.Select(name)
			if err == nil {
				err = s.Remove(joinIDs(chunk))
			}
			if err != nil {
				return during("the request to delete them", asRefusal(err))
			}
		}
	}
	return nil
}

func joinIDs(messages []storedMessage) string {
	return strings.Join(xslices.Map(messages, func(message storedMessage) string { return message.id }), ",")
}

func (s imapSession) close() { s.Close() }
