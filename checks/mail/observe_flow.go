package mail

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/smtp"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/probe/roundtrip"
)

// These texts identify a test message. The search for old test messages uses the subject.
// A message that the search finds is deleted only if its Message-ID also contains testMessageIDPrefix.
const (
	testMessageSubject  = "carbonio-check: test message"
	testMessageIDPrefix = roundtrip.MessageIDPrefix
)

// testMessageCleanupGrace is the extra time for removing a test message that is still in transit when the probe ends.
const testMessageCleanupGrace = 30 * time.Second

// testDeliveryData records how far one test message got.
type testDeliveryData struct {
	// OpenErr is the error from opening the test mailbox. If it is set, no message was sent.
	OpenErr checks.ProbeError `json:"closed,omitzero"`
	// The embedded peer.Contact is the outcome of the connection to the MTA.
	peer.Contact
	// Refusal is the SMTP reply with which the MTA rejected the message.
	Refusal string `json:"reply,omitempty"`
	// ID is the local part of the Message-ID. It is empty if the message was not sent.
	ID     string `json:"id,omitempty"`
	Folder string `json:"folder,omitempty"`
	// ArrivedAfter is the time from sending to arrival. It is zero if the message did not arrive.
	ArrivedAfter time.Duration `json:"after,omitempty"`
	// Waited is how long the probe waited for a message that did not arrive.
	Waited time.Duration `json:"waited,omitempty"`
	// CleanupErr is the IMAP error that prevented finding or removing the message.
	CleanupErr checks.ProbeError `json:"left,omitzero"`
}

// observeMailFlow sends a test message through one MTA, waits for it in the test mailbox, and removes it.
// It opens the mailbox first, so that it never sends a message that it could not remove.
func observeMailFlow(
	ctx context.Context, host checks.Host, target checks.Target[testaccount.Account],
) (testDeliveryData, error) {
	if target.Address == "" {
		return testDeliveryData{}, checks.ErrNoAddress
	}

	openCtx, cancel := checks.WithTimeFraction(ctx, 0.25)
	defer cancel()
	session, err := openIMAPSession(openCtx, host, target.Ask)
	if err != nil {
		return testDeliveryData{OpenErr: checks.ClassifyError(err)}, ctx.Err()
	}
	defer session.Close()

	messageID := testMessageIDPrefix + strings.ToLower(rand.Text())
	delivery, err := sendTestMessage(ctx, host, target.Address, target.Ask.User, messageID)
	if delivery.ID == "" {
		return delivery, err
	}

	sentAt := time.Now()
	delivery.awaitAndRemoveMessage(ctx, session, sentAt)
	if stillInTransit := delivery.ArrivedAfter == 0 && delivery.CleanupErr == (checks.ProbeError{}); stillInTransit {
		graceCtx, stop := checks.CleanupContext(ctx, testMessageCleanupGrace-3*imapCommandTimeout)
		defer stop()
		delivery.awaitAndRemoveMessage(graceCtx, session, sentAt)
	}

	if delivery.ArrivedAfter == 0 {
		delivery.Waited = time.Since(sentAt)
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return delivery, ctx.Err()
	}
	return delivery, nil
}

// awaitAndRemoveMessage polls the mailbox until the message arrives or ctx ends, and removes the message if it arrives.
func (d *testDeliveryData) awaitAndRemoveMessage(ctx context.Context, session *imapSession, sentAt time.Time) {
	for {
		folder, uid, err := session.findNewMessage(d.ID)
		if uid != "" {
			d.Folder = folder
			d.ArrivedAfter = time.Since(sentAt)
			err = session.Remove(uid)
		}

		d.CleanupErr = checks.ClassifyError(err)
		if err != nil || uid != "" || !checks.WaitBeforeRetry(ctx) {
			return
		}
	}
}

// sendTestMessage submits a test message to the MTA.
// The field ID of the result is set if the MTA has accepted the message, or may have accepted it.
func sendTestMessage(
	ctx context.Context, host checks.Host, mtaAddress, recipient, messageID string,
) (testDeliveryData, error) {
	conn, err := host.Network.Dial(ctx, "tcp", mtaAddress)
	if err != nil {
		contact, err := peer.ClassifyDialError(ctx, err)
		return testDeliveryData{Contact: contact}, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	var sent bool
	client, err := sendEnvelope(conn, host, recipient)
	if err == nil {
		sent, err = writeTestMessage(client, recipient, messageID)
	}

	var delivery testDeliveryData
	delivery.Contact, delivery.Refusal, err = classifySMTPError(ctx, err)
	if sent && delivery.Refusal == "" {
		delivery.ID = messageID
	}
	return delivery, err
}

// writeTestMessage sends the headers and body of the test message. Once the final dot has been sent, the MTA may
// deliver the message even if its reply never arrives, so sent can be true together with an error.
func writeTestMessage(client *smtp.Client, recipient, messageID string) (sent bool, err error) {
	writer, err := client.Data()
	if err != nil {
		return false, err
	}

	_, domain, _ := strings.Cut(recipient, "@")
	_, err = fmt.Fprintf(writer,
		"From: <%s>\r\nTo: <%s>\r\nSubject: %s\r\nDate: %s\r\nMessage-ID: <%s@%s>\r\nAuto-Submitted: auto-generated\r\n\r\n"+
			"Written by carbonio-check to test the flow of mail; it may be deleted.\r\n",
		recipient, recipient, testMessageSubject, time.Now().Format(time.RFC1123Z), messageID, domain)
	if err != nil {
		return false, err
	}

	if err = writer.Close(); err == nil {
		_ = client.Quit() // The MTA already has the message, so an error is ignored.
	}
	return true, err
}
