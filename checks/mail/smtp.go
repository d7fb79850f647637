package mail

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/smtp"
	"net/textproto"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/dial"
)

// maxSMTPReplyBytes limits the total size of an MTA's replies on one connection.
const maxSMTPReplyBytes = 64 << 10

// limitReplies returns a connection that fails after maxSMTPReplyBytes, because a reply may have any number of lines,
// and net/textproto keeps them all in memory.
func limitReplies(conn net.Conn) net.Conn {
	return dial.Limit(conn, maxSMTPReplyBytes, textproto.ProtocolError("the replies are too long"))
}

// newSMTPClient returns a client that has read the greeting.
func newSMTPClient(conn net.Conn) (*smtp.Client, error) {
	return smtp.NewClient(limitReplies(conn), "")
}

// sendEnvelope sends EHLO, MAIL and RCPT, and returns a client that is ready for DATA.
// The sender is empty, so that the message can cause no bounce or automatic reply.
func sendEnvelope(conn net.Conn, host checks.Host, recipient string) (*smtp.Client, error) {
	client, err := newSMTPClient(conn)
	if err != nil {
		return nil, err
	}
	hostname, err := host.Machine.Hostname()
	if err != nil {
		return nil, err
	}

	for _, step := range []func() error{
		func() error { return client.Hello(hostname) },
		func() error { return client.Mail("") },
		func() error { return client.Rcpt(recipient) },
	} {
		if err := step(); err != nil {
			_ = client.Quit() // An error from QUIT is ignored, because the earlier SMTP error is the one to report.
			return nil, err
		}
	}
	return client, nil
}

// classifySMTPError returns the outcome of an SMTP session that ended with err, and the MTA's reply if it rejected
// a command. It returns a probe error only if the failure is not the MTA's fault.
func classifySMTPError(ctx context.Context, err error) (contact peer.Contact, refusal string, probeErr error) {
	if reply, ok := errors.AsType[*textproto.Error](err); ok {
		replyText := fmt.Sprintf("%d %s", reply.Code, reply.Msg)
		return peer.Contact{State: peer.Open}, checks.TruncateErrorDetail(replyText), nil
	}
	if errors.As(err, new(textproto.ProtocolError)) {
		return peer.Contact{State: peer.WrongProtocol, Words: "mail server"}, "", nil
	}

	contact, probeErr = peer.ClassifyIOError(ctx, err)
	return contact, "", probeErr
}
