package mail

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/mynetworks"
	"carbonio-check/internal/traffic/delivery"
)

// acceptanceTimeout limits the whole SMTP session. It allows for postscreen, which makes a client outside mynetworks
// wait for six seconds, and for a slow DNS lookup.
const acceptanceTimeout = 20 * time.Second

// These are the steps of an SMTP session. Observations store the values, so they must not change.
const (
	commandConnect = "connect"
	commandEHLO    = "EHLO"
	commandMail    = "MAIL FROM"
	commandRcpt    = "RCPT TO"
)

// acceptanceData records how an MTA replied when it offered mail to itself.
type acceptanceData struct {
	// ProxyProtocol is set if port 25 expects the header of the PROXY protocol. No connection is made then.
	ProxyProtocol bool `json:"proxy_protocol,omitempty"`
	// Address is the node's own address that was tried. It is zero if the node has only loopback addresses.
	Address netip.Addr `json:"address,omitzero"`
	peer.Contact
	// Command is the step at which the session failed. It is empty if the recipient was accepted.
	Command string `json:"command,omitempty"`
	// Refusal is the MTA's reply to that command, without email addresses.
	Refusal string `json:"reply,omitempty"`
	// IsKnownAccount is set if the refusal is about an account that LDAP has, and not about the postmaster.
	IsKnownAccount bool `json:"is_known_account,omitempty"`
	// Starting is set if the port refuses connections and systemd is still starting Postfix.
	Starting bool `json:"starting,omitempty"`
}

// observeAcceptance offers a message to the local MTA, and resets the transaction before DATA.
//
// It uses neither the loopback address nor the empty sender, because Postfix accepts those even while it turns
// everybody else away.
func observeAcceptance(ctx context.Context, host checks.Host, target targetWithoutParams) (acceptanceData, error) {
	if usesProxy, err := expectsProxyProtocol(ctx, host); usesProxy || err != nil {
		return acceptanceData{ProxyProtocol: usesProxy}, err
	}

	address, err := chooseOwnAddress(host, target)
	if !address.IsValid() {
		return acceptanceData{}, err
	}

	mailbox := findKnownAccount(ctx, host)
	data, err := offerMessage(ctx, host, address, mailbox)
	if data.State == peer.Refused {
		// The parameter inet_interfaces may bind Postfix to another of the node's addresses.
		if other, found := findOtherListeningAddress(ctx, host, smtpPort, address); found {
			data, err = offerMessage(ctx, host, other, mailbox)
		}
	}
	data.IsKnownAccount = mailbox != "" && data.Refusal != ""
	data.Starting = data.State == peer.Refused && isStarting(ctx, host, programs.Postfix, data.Contact)

	// If the probe ran out of time, a silent MTA did not get its full timeout and must not be blamed.
	if ctx.Err() != nil {
		return acceptanceData{}, ctx.Err()
	}
	return data, err
}

// expectsProxyProtocol reports whether main.cf or master.cf puts port 25 behind the PROXY protocol.
func expectsProxyProtocol(ctx context.Context, host checks.Host) (bool, error) {
	const postscreenParameter, smtpdParameter = "postscreen_upstream_proxy_protocol", "smtpd_upstream_proxy_protocol"

	parameters, err := carbonio.PostfixParameters(ctx, host, postscreenParameter, smtpdParameter)
	if err != nil {
		return false, err
	}
	if parameters[postscreenParameter] != "" || parameters[smtpdParameter] != "" {
		return true, nil
	}

	masterConfig, err := host.Zextras(ctx, carbonio.PostconfPath, "-Px", "*/*/"+postscreenParameter, "*/*/"+smtpdParameter)
	return slices.ContainsFunc(masterCfOverridePattern.FindAllStringSubmatch(masterConfig, -1), func(match []string) bool {
		service, value := match[1], strings.TrimSpace(match[3])
		port := service[strings.LastIndexByte(service, ':')+1:]
		return value != "" && slices.Contains([]string{"25", "smtp", "smtpd"}, port)
	}), err
}

// chooseOwnAddress returns the target's address if the node has it, or else its first one. It returns the zero value if
// the node has only loopback addresses.
func chooseOwnAddress(host checks.Host, target targetWithoutParams) (netip.Addr, error) {
	ownAddresses, err := mynetworks.ListOwnAddresses(host)
	if err != nil || len(ownAddresses) == 0 {
		return netip.Addr{}, err
	}

	if known, err := netip.ParseAddrPort(target.Address); err == nil && slices.Contains(ownAddresses, known.Addr()) {
		return known.Addr(), nil
	}
	return ownAddresses[0], nil
}

// findOtherListeningAddress returns a non-loopback address on which a TCP port listens, other than the one that was tried.
func findOtherListeningAddress(ctx context.Context, host checks.Host, port int, tried netip.Addr) (netip.Addr, bool) {
	listeners, _ := host.Machine.Listeners(ctx) // Without the list, the refused connection is the result.
	for _, listener := range listeners {
		if listener.Protocol == "tcp" && listener.Port == port &&
			listener.Address.IsGlobalUnicast() && listener.Address != tried {
			return listener.Address, true
		}
	}
	return netip.Addr{}, false
}

// findKnownAccount returns the address of an account that Postfix must know, or "" if LDAP confirms none in time.
// A guessed recipient must never be tried, because fail2ban counts an unknown one as an attack.
func findKnownAccount(ctx context.Context, host checks.Host) string {
	// The rest of the time is left for the SMTP session.
	ctx, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()

	recipient, _ := findKnownRecipient(ctx, host) // mail.lookups reports the error.
	return recipient.account
}

// postmasterAt returns the postmaster's address at one of the MTA's IP addresses. Postfix always knows this recipient.
// Unlike a bare "postmaster", it passes through the restrictions and the lookup tables.
func postmasterAt(address netip.Addr) string {
	if address.Is6() {
		return "postmaster@[IPv6:" + address.String() + "]"
	}
	return "postmaster@[" + address.String() + "]"
}

// offerMessage sends the envelope of a message from the mailbox to itself. If mailbox is "", it uses the postmaster.
func offerMessage(ctx context.Context, host checks.Host, address netip.Addr, mailbox string) (acceptanceData, error) {
	hostname, err := host.Machine.Hostname()
	if err != nil {
		return acceptanceData{}, err
	}
	if mailbox == "" {
		mailbox = postmasterAt(address)
	}

	ctx, cancel := context.WithTimeout(ctx, acceptanceTimeout)
	defer cancel()

	data := acceptanceData{Address: address, Command: commandConnect}
	conn, err := host.Network.Dial(ctx, "tcp", netip.AddrPortFrom(address, smtpPort).String())
	if err != nil {
		data.Contact, err = peer.ClassifyDialError(ctx, err)
		return data, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	data.Command, err = sendAndResetEnvelope(conn, hostname, mailbox)
	data.Contact, data.Refusal, err = classifySMTPError(ctx, err)
	data.Refusal = delivery.RemoveAddresses(data.Refusal)
	return data, err
}

// sendAndResetEnvelope sends EHLO, MAIL, RCPT, RSET and QUIT. With an error, it returns the step that failed.
func sendAndResetEnvelope(conn net.Conn, hostname, mailbox string) (failedCommand string, err error) {
	client, err := newSMTPClient(conn)
	if err != nil {
		return commandConnect, err
	}

	// The outcome is known before RSET and QUIT, so their errors are ignored.
	defer func() { _ = client.Quit() }()

	if err := client.Hello(hostname); err != nil {
		return commandEHLO, err
	}
	if err := client.Mail(mailbox); err != nil {
		return commandMail, err
	}
	if err := client.Rcpt(mailbox); err != nil {
		return commandRcpt, err
	}

	_ = client.Reset()
	return "", nil
}
