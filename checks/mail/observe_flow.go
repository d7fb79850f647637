package mail

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/smtp"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

// An account is a mailbox for test messages, and the IMAP server that opens it.
type account struct {
	Server   string             `yaml:"server" json:"server"` // "mail.example.com", port 993, or with another
	User     string             `yaml:"user" json:"user"`     // its address
	Password platform.SecretRef `yaml:"password" json:"password"`
}

func (a account) check() error {
	if a == (account{}) {
		return nil
	}
	if a.name() == "" || !address.MatchString(a.User) || strings.ContainsAny(a.User, " <>\r\n") {
		return errors.New("want the name of the IMAP server as server, and an e-mail address as user")
	}
	if err := a.Password.Check(); err != nil {
		return fmt.Errorf("password: %w", err)
	}
	return nil
}

// name and address are those of the IMAP server.
func (a account) name() string {
	if name, _, err := net.SplitHostPort(a.Server); err == nil {
		return name
	}
	return a.Server
}

func (a account) address() string {
	if _, _, err := net.SplitHostPort(a.Server); err == nil {
		return a.Server
	}
	return net.JoinHostPort(a.Server, "993")
}

// A delivery is the way of one message.
type delivery struct {
	Closed       checks.ProbeError `json:"closed,omitzero"` // why the mailbox could not be opened: nothing was sent
	peer.Contact                   // of the MTA
	Reply        string            `json:"reply,omitempty"` // with which the MTA refused the message
	ID           string            `json:"id,omitempty"`    // of the message, once it was sent
	Folder       string            `json:"folder,omitempty"`
	After        time.Duration     `json:"after,omitempty"`  // sending; zero: it did not arrive
	Waited       time.Duration     `json:"waited,omitempty"` // for one that did not
	Left         checks.ProbeError `json:"left,omitzero"`    // why it could not be removed
}

// How our messages are known: by the subject, and proved by the message ID.
const (
	subject = "carbonio-check: test message"
	ours    = "carbonio-check-"
)

// flowGrace is for a message that is still under way when the look ends.
const flowGrace = 30 * time.Second

// observeFlow opens the mailbox first, so that nothing is sent that could not be removed.
func observeFlow(ctx context.Context, host checks.Host, t checks.Target[account]) (delivery, error) {
	if t.Address == "" {
		return delivery{}, checks.ErrNoAddress
	}
	opening, cancel := checks.WithTimeFraction(ctx, 0.25)
	defer cancel()
	box, err := openMailbox(opening, host, t.Ask)
	if err != nil {
		return delivery{Closed: checks.ClassifyError(err)}, ctx.Err()
	}
	defer box.close()
	id := ours + strings.ToLower(rand.Text())
	seen, err := send(ctx, host, t.Address, t.Ask.User, id)
	if seen.ID == "" {
		return seen, err
	}
	began := time.Now()
	seen.await(ctx, box, began)
	if seen.After == 0 && seen.Left == (checks.ProbeError{}) { // it is still under way
		late, stop := checks.CleanupContext(ctx, flowGrace-3*imapTime)
		defer stop()
		seen.await(late, box, began)
	}
	if seen.After == 0 {
		seen.Waited = time.Since(began)
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return seen, ctx.Err()
	}
	return seen, nil
}

// await waits for the message, and removes it.
func (d *delivery) await(ctx context.Context, box *mailbox, began time.Time) {
	for {
		folder, number, err := box.find(d.ID)
		if number != "" {
			d.Folder, d.After = folder, time.Since(began)
			err = box.remove(number)
		}
		if d.Left = checks.ClassifyError(err); err != nil || number != "" || !checks.WaitBeforeRetry(ctx) {
			return
		}
	}
}

// send hands a message to an MTA.
func send(ctx context.Context, host checks.Host, mta, to, id string) (delivery, error) {
	conn, err := host.Network.Dial(ctx, "tcp", mta)
	if err != nil {
		c, err := peer.ClassifyDialError(ctx, err)
		return delivery{Contact: c}, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	var seen delivery
	client, err := recipient(conn, host, to)
	if err == nil {
		seen.ID, err = write(client, to, id)
	}
	if seen.Contact, seen.Reply, err = answered(ctx, err); seen.Reply != "" {
		seen.ID = ""
	}
	return seen, err
}

// write gives the text of the message. Once its end was sent it may be delivered, even
// if nothing comes back: then the ID is returned beside the error.
func write(client *smtp.Client, to, id string) (string, error) {
	w, err := client.Data()
	if err != nil {
		return "", err
	}
	_, domain, _ := strings.Cut(to, "@")
	if _, err = fmt.Fprintf(w, "From: <%s>\r\nTo: <%s>\r\nSubject: %s\r\nDate: %s\r\nMessage-ID: <%s@%s>\r\nAuto-Submitted: auto-generated\r\n\r\n"+
		"Written by carbonio-check to test the flow of mail; it may be deleted.\r\n", to, to, subject, time.Now().Format(time.RFC1123Z), id, domain); err != nil {
		return "", err
	}
	if err = w.Close(); err == nil {
		_ = client.Quit() // it has the message
	}
	return id, err
}
