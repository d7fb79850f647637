package peer

import (
	"bufio"
	"cmp"
	"context"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xtime"
)

// The prefixes of the first line that a server of each protocol sends.
const (
	SSHGreeting = "SSH-" // the start of an SSH server's first line (RFC 4253)
	// SMTPGreeting starts an SMTP server's first line (RFC 5321).
	// Postfix's postscreen sends "220-" first, and the rest seconds later.
	SMTPGreeting = "220"
	LMTPGreeting = "220"  // the start of an LMTP server's first line (RFC 2033)
	POP3Greeting = "+OK"  // the start of a POP3 server's first line (RFC 1939)
	IMAPGreeting = "* OK" // the start of an IMAP server's first line (RFC 9051)
	// XMPPGreeting is sent only after the client has opened its own stream (RFC 6120).
	XMPPGreeting = "<stream:stream"
)

// xmlDeclaration precedes the greeting of some XMPP servers.
const xmlDeclaration = "<?xml version='1.0'?>"

const (
	// maxGreetingAttempts is how many times a probe connects to get a server's greeting. Retries are needed because a
	// busy server drops some connections. sshd does so when many nodes connect at once (see MaxStartups in
	// sshd_config(5)).
	maxGreetingAttempts = 3
	greetingRetryDelay  = 400 * time.Millisecond

	// maxGreetingSize limits how many bytes are read while waiting for the greeting.
	maxGreetingSize = 4 << 10
	// maxGreetingLineSize limits how many bytes of the greeting are recorded.
	maxGreetingLineSize = 100
)

// FetchGreeting connects to a TCP address and returns the server's greeting, which must start with prefix. It retries
// if the server may merely be busy. If no greeting arrives, the returned line is empty, and the returned [Contact]
// gives the reason. If the server speaks another protocol ([WrongProtocol]), the Contact quotes the server's first
// line.
func FetchGreeting(
	ctx context.Context, network checks.Network, address, prefix string,
) (line string, contact Contact, err error) {
	for attempt := 1; ; attempt++ {
		line, contact, err = fetchGreetingOnce(ctx, network, address, prefix)

		mayBeBusy := contact.State == HungUp || contact.State == WrongProtocol || contact.State == ConnectionBroken
		if err != nil || !mayBeBusy || attempt == maxGreetingAttempts || !xtime.Sleep(ctx, greetingRetryDelay) {
			return line, contact, err
		}
	}
}

func fetchGreetingOnce(ctx context.Context, network checks.Network, address, prefix string) (string, Contact, error) {
	conn, err := network.Dial(ctx, "tcp", address)
	if err != nil {
		contact, err := ClassifyDialError(ctx, err)
		return "", contact, err
	}
	defer conn.Close()

	stopWatching := context.AfterFunc(ctx, func() { conn.Close() })
	defer stopWatching()

	return ReadGreeting(ctx, bufio.NewReader(conn), prefix)
}

// ReadGreeting reads lines up to the first one that starts with prefix; other lines may precede it (RFC 4253, 4.2).
// The results are those of [FetchGreeting]. The caller must close the connection when ctx ends.
func ReadGreeting(ctx context.Context, reader *bufio.Reader, prefix string) (line string, contact Contact, err error) {
	var firstLine string
	for bytesRead := 0; bytesRead < maxGreetingSize; {
		current, _, err := reader.ReadLine() // an overlong line arrives in parts
		if err != nil && firstLine == "" {
			contact, err := ClassifyIOError(ctx, cmp.Or(ctx.Err(), err))
			return "", contact, err
		}
		if err != nil {
			break
		}

		if strings.HasPrefix(strings.TrimPrefix(string(current), xmlDeclaration), prefix) {
			return truncateUTF8(string(current), maxGreetingLineSize), Contact{State: Open}, nil
		}
		firstLine = cmp.Or(firstLine, string(current))
		bytesRead += len(current) + 1
	}
	return "", Contact{State: WrongProtocol, Words: truncateUTF8(firstLine, maxGreetingLineSize)}, nil
}
