package mail

// This file offers a message to the local mailstore as Postfix does, and quits before DATA.

import (
	"context"
	"crypto/tls"
	"net"
	"net/netip"
	"net/textproto"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/probe/silence"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/platform"
)

const (
	commandLHLO     = "LHLO"
	commandStartTLS = "STARTTLS"

	// transportTable is the table in which Postfix finds an account's zimbraMailTransport.
	transportTable = "ldap:/opt/zextras/conf/ldap-transport.cf"
	// statusNoSuchMailstore is the reply for an account whose zimbraMailHost is no server. An account on another
	// mailstore is accepted, and its mail is passed on (ZimbraLmtpBackend.java in carbonio-mailbox).
	statusNoSuchMailstore = "4.2.0"
)

// lmtpData records how a mailstore replied when it was offered a message.
type lmtpData struct {
	// Port is where Postfix delivers, and BindPort is where the mailbox is set to listen.
	Port     int `json:"port"`
	BindPort int `json:"bind_port"`
	peer.Contact
	// Command is the last step of the session, and Refusal is the reply if it was refused, without email addresses.
	Command string `json:"command"`
	Refusal string `json:"refusal,omitempty"`
	// IsStarting is set if the session failed while systemd was still starting the mailbox.
	IsStarting bool `json:"is_starting,omitempty"`
}

func (d lmtpData) hasSucceeded() bool { return d.State == peer.Open && d.Refusal == "" }

func observeLMTP(ctx context.Context, host checks.Host, target targetWithoutParams) (lmtpData, error) {
	settings, err := provisioning.Read(ctx, host)
	if err != nil {
		return lmtpData{}, err
	}
	recipient := chooseLMTPRecipient(settings)

	data := lmtpData{BindPort: lmtpPort}
	if port, isSet := settings.Server.Port(provisioning.LmtpBindPort); isSet {
		data.BindPort = port
	}
	data.Port = findTransportPort(ctx, host, recipient, settings.Server.Name, data.BindPort)

	ownAddress, err := chooseOwnAddress(host, target)
	if err != nil {
		return lmtpData{}, err
	}
	if !ownAddress.IsValid() {
		ownAddress = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}

	err = data.offerMessage(ctx, host, ownAddress, settings.Server.Name, recipient)
	if data.State == peer.Refused {
		// zimbraLmtpBindAddress may bind the server to another of the node's addresses.
		if other, found := findOtherListeningAddress(ctx, host, data.Port, ownAddress); found {
			err = data.offerMessage(ctx, host, other, settings.Server.Name, recipient)
		}
	}
	data.IsStarting = !data.hasSucceeded() && isStarting(ctx, host, programs.Mailbox, data.Contact)

	// If the probe ran out of time, a silent mailstore did not get its full timeout and must not be blamed.
	if ctx.Err() != nil {
		return lmtpData{}, ctx.Err()
	}
	return data, err
}

// chooseLMTPRecipient returns a system account, if possible one on this mailstore, or "" if there is none.
// Its domain must be active, because the reply would otherwise show only the domain's status.
func chooseLMTPRecipient(settings *provisioning.Snapshot) string {
	accounts := listSystemAccounts(settings, func(domain provisioning.Domain) bool { return domain.Status() == provisioning.Active })
	if len(accounts) == 0 {
		return ""
	}

	own := slices.IndexFunc(accounts, func(account provisioning.Account) bool {
		return strings.EqualFold(account.MailHost, settings.Server.Name)
	})
	return accounts[max(own, 0)].Address
}

// findTransportPort returns the port of the mailstore to which this node's Postfix delivers the recipient's mail.
// It returns bindPort if the node has no Postfix, or if the mail goes elsewhere.
func findTransportPort(ctx context.Context, host checks.Host, recipient, mailstore string, bindPort int) int {
	if recipient == "" {
		return bindPort
	}

	transport, _ := host.Zextras(ctx, postmapPath, "-q", recipient, transportTable) // mail.lookups reports an error.
	text, isHere := strings.CutPrefix(strings.ToLower(strings.TrimSpace(transport)), "lmtp:"+strings.ToLower(mailstore)+":")
	if port, err := strconv.ParseUint(text, 10, 16); isHere && err == nil {
		return int(port)
	}
	return bindPort
}

// offerMessage holds one session with the server, and records its outcome.
func (d *lmtpData) offerMessage(ctx context.Context, host checks.Host, server netip.Addr, hostname, recipient string) error {
	// The error is ignored, because the same file has just given the login for LDAP.
	requiresTLS, _ := carbonio.LocalConfig(host, "zimbra_require_interprocess_security")

	d.Command = commandConnect
	handshake := func(ctx context.Context, conn net.Conn) (contact peer.Contact, err error) {
		d.Command, err = sendLMTPEnvelope(conn, hostname, recipient, requiresTLS == "1" || requiresTLS == "true")
		contact, d.Refusal, err = classifySMTPError(ctx, err)
		d.Refusal = delivery.RemoveAddresses(d.Refusal)
		return contact, err
	}

	ctx, stop := silence.Watch(ctx, silence.OfMailboxes(host.Network, server))
	defer stop()

	var err error
	d.Contact, err = dialAndHandshake(ctx, host.Network.Dial, "tcp", net.JoinHostPort(server.String(), strconv.Itoa(d.Port)), handshake)
	return err
}

// sendLMTPEnvelope sends LHLO, MAIL, RCPT and QUIT, and returns the last step before QUIT. It omits an empty recipient.
func sendLMTPEnvelope(conn net.Conn, hostname, recipient string, usesTLS bool) (lastCommand string, err error) {
	type step struct{ command, argument string }
	steps := []step{{commandLHLO, " " + hostname}}
	if usesTLS {
		steps = append(steps, step{commandStartTLS, ""}, steps[0])
	}
	steps = append(steps, step{commandMail, ":<>"})
	if recipient != "" {
		steps = append(steps, step{commandRcpt, ":<" + recipient + ">"})
	}

	const anySuccess = 2
	session := textproto.NewConn(limitReplies(conn))
	if _, _, err := session.ReadResponse(anySuccess); err != nil {
		return commandConnect, err
	}

	// The outcome is known before QUIT, so its errors are ignored. The mailbox logs a client that leaves without it.
	defer func() {
		_ = session.PrintfLine("QUIT")
		_, _ = session.ReadLine()
	}()

	for _, step := range steps {
		if err := session.PrintfLine("%s%s", step.command, step.argument); err != nil {
			return step.command, err
		}
		if _, _, err := session.ReadResponse(anySuccess); err != nil {
			return step.command, err
		}
		if step.command == commandStartTLS {
			// Postfix does not verify the mailstore's certificate either, and no password is sent.
			session = textproto.NewConn(limitReplies(tls.Client(conn, &tls.Config{InsecureSkipVerify: true})))
		}
	}
	return steps[len(steps)-1].command, nil
}

// lmtpTarget returns the target of the finding on a mailstore's LMTP server.
func lmtpTarget(node string) string { return checks.ServiceTarget("LMTP", node) }

// judgeLMTP returns a finding on whether a mailstore accepts a recipient.
func judgeLMTP(scope checks.Scope, result checks.LocalResult[lmtpData]) checks.Finding {
	node := result.Target.Name
	target := lmtpTarget(node)
	data, ok := result.Data()
	port := strconv.Itoa(data.Port)
	reply := delivery.ParseReplyCode(data.Refusal)

	var finding checks.Finding
	switch {
	case !ok || result.ProbeError() != checks.ProbeError{}:
		return mailstoreCheck.UnknownFromProbe(result, target).CausedBy(address.LDAP(node))
	case data.hasSucceeded() && data.Command == commandRcpt:
		return mailstoreCheck.Pass(result, target, "the mailstore accepts a recipient on port %s", port)
	case data.hasSucceeded():
		return mailstoreCheck.Pass(result, target,
			"the mailstore accepts a sender on port %s; no active domain has a system account to test as the recipient", port)
	case data.IsStarting:
		finding = mailstoreCheck.Unknown(result, target, "the mailbox is still starting")
		finding.Units = []string{programs.Mailbox.Unit}
	case data.Command == commandRcpt && reply.Status == statusNoSuchMailstore:
		return mailstoreCheck.Skip(result, target, "the system account that was tested belongs to a mailstore that no longer exists")
	case data.Command == commandRcpt && reply.HasSubject(delivery.SubjectMailbox):
		// The mailbox gives this reply for an account in maintenance, and for any error in looking the account up.
		finding = mailstoreCheck.Warn(result, target, "the mailstore %s defers mail for an account that is active in LDAP (%s)",
			node, errortext.Quote(data.Refusal)).
			WithRemedy(checks.Fixf("If a status was changed in the last minutes, wait until the mailbox has read it again. " +
				"Otherwise, fix the error shown in the mailbox log.").InspectHere(mailboxErrorsCommand)).
			Shows(userservice.IncomingMail.MayBeAffectedBy("the mailstore defers a recipient").Through(platform.ComponentMailstore, node))
		finding.MayBeConsequence = true
	case data.Command == commandConnect && data.Port != data.BindPort:
		return judgeTransportPort(scope, result, data)
	case data.Refusal != "":
		finding = mailstoreCheck.Fail(result, target, "the mailstore %s is refusing mail (%s)", node, errortext.Quote(data.Refusal)).
			Got("%s in reply to %s", data.Refusal, data.Command).
			Want("250 OK")
		finding = headline.Mark(finding, "the mailbox refuses incoming mail", "the mailbox accepts mail again")
	default:
		finding = mailstoreCheck.Fail(result, target, "the LMTP server on %s:%s %s", node, port, data.Contact).
			WithEvidence("step", "%s", data.Command)
		finding = headline.Mark(finding, "the mailbox takes no incoming mail", "the mailbox accepts mail again")
		finding.Units = []string{programs.Mailbox.Unit}
	}

	if finding.Status == checks.Fail {
		finding = finding.Shows(deliveryBrokenAt(node, "the mailstore accepts no mail"))
	}
	if data.Port != lmtpPort {
		finding = finding.CausedBy(address.Program(node, data.Port))
	}

	// The diagnosis knows the mailbox by its usual port.
	return finding.CausedBy(address.Program(node, lmtpPort), nodeUnitsRef(node))
}

// judgeTransportPort returns the failure of a mailstore that is set to listen on another port than Postfix uses.
func judgeTransportPort(scope checks.Scope, result checks.LocalResult[lmtpData], data lmtpData) checks.Finding {
	node := result.Target.Name
	port, bindPort := strconv.Itoa(data.Port), strconv.Itoa(data.BindPort)

	restart := apply.On(scope, node).Plan(apply.LMTPBindPort).Commented(shell.Sentencef("If you have changed that setting, restart the mailbox."))
	return mailstoreCheck.Fail(result, lmtpTarget(node),
		"Postfix delivers mail to port %s of %s, but the mailstore's zimbraLmtpBindPort is %s", port, node, bindPort).
		WithRemedy(checks.Fixf("Set zimbraLmtpBindPort to %s, or give each account a "+
			"zimbraMailTransport with port %s.", port, bindPort).
			InspectHere("%s", fix.AsZextras("carbonio prov gs %s zimbraLmtpBindPort", node)).
			Then(apply.HowToSet(apply.LMTPBindPort), restart)).
		Shows(deliveryBrokenAt(node, "Postfix delivers to the wrong port"))
}
