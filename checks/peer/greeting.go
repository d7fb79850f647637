// Package greeting reads how a server begins whose protocol has it speak first. It
// tells a server of that protocol from anything else that listens.
package peer

import (
	"bufio"
	"cmp"
	"context"
	"strings"
	"time"

	"carbonio-check/checks"
)

// How the greeting of a protocol begins.
const (
	SSHGreeting  = "SSH-" // RFC 4253
	SMTPGreeting = "220"  // RFC 5321; postscreen sends "220-" first, and the rest seconds later
	LMTPGreeting = "220"  // RFC 2033
	POP3Greeting = "+OK"  // RFC 1939
	IMAPGreeting = "* OK" // RFC 9051
	// XMPPGreeting waits for the client's stream (RFC 6120).
	XMPPGreeting = "<stream:stream"
)

// declaration is what some servers of XMPP have before the stream, and some have not.
const declaration = "<?xml version='1.0'?>"

const (
	// A server that takes no more connections hangs up on some of them, as sshd does with
	// those of many nodes at once (MaxStartups): it is asked again.
	tries = 3
	again = 400 * time.Millisecond
	// maxBytes bounds what is read of a greeting, and maxLine what is kept of it.
	maxBytes = 4 << 10
	maxLine  = 100
)

// FetchGreeting connects to an address and reads the greeting, again where the server may only be
// busy. The line is what it greeted with, and empty unless it began as it must; then the
// contact says how it ended, and what a [Stranger] said instead.
func FetchGreeting(ctx context.Context, network checks.Network, address, begins string) (line string, c Contact, err error) {
	for try := 1; ; try++ {
		line, c, err = once(ctx, network, address, begins)
		if try == tries || err != nil || c.State != HungUp && c.State != WrongProtocol && c.State != ConnectionBroken {
			return line, c, err
		}
		select {
		case <-time.After(again):
		case <-ctx.Done():
			return line, c, nil
		}
	}
}

func once(ctx context.Context, network checks.Network, address, begins string) (string, Contact, error) {
	conn, err := network.Dial(ctx, "tcp", address)
	if err != nil {
		c, err := ClassifyDialError(ctx, err)
		return "", c, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	return ReadGreeting(ctx, bufio.NewReader(conn), begins)
}

// ReadGreeting reads the greeting from a connection, which is closed when the context ends, and
// no further. Lines may come before it (RFC 4253, 4.2).
func ReadGreeting(ctx context.Context, in *bufio.Reader, begins string) (line string, c Contact, err error) {
	var first string
	for read := 0; read < maxBytes; {
		part, _, err := in.ReadLine() // of a line that is too long, the next part
		switch {
		case err != nil && first == "":
			c, err := ClassifyIOError(ctx, cmp.Or(ctx.Err(), err))
			return "", c, err
		case err != nil:
			return "", Contact{State: WrongProtocol, Words: kept(first)}, nil
		case strings.HasPrefix(strings.TrimPrefix(string(part), declaration), begins):
			return kept(string(part)), Contact{State: Open}, nil
		}
		first = cmp.Or(first, string(part))
		read += len(part) + 1
	}
	return "", Contact{State: WrongProtocol, Words: kept(first)}, nil
}

// kept is as much of a line as is kept of it.
func kept(line string) string {
	return strings.ToValidUTF8(line[:min(len(line), maxLine)], "")
}
