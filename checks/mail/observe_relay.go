package mail

import (
	"context"
	"net"
	"net/netip"
	"strings"
	"unicode"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/confine"
)

// mynetworksData holds the expanded Postfix parameter mynetworks.
type mynetworksData struct {
	// Networks lists the clients that may relay mail to any recipient.
	Networks []string `json:"networks"`
	// OwnAddresses are the MTA's addresses except loopback. Observations of release 0.4 and older lack them.
	OwnAddresses []netip.Addr `json:"own_addresses,omitempty"`
	// Gateway is the default gateway, if mynetworks includes it.
	Gateway netip.Addr `json:"gateway,omitzero"`
	// GatewaySenders is a lower bound of the outside senders whose mail recently came from the gateway's address.
	GatewaySenders int `json:"gateway_senders,omitempty"`
}

// observeMynetworks returns the entries of mynetworks on the local MTA, and what is needed to judge them.
func observeMynetworks(ctx context.Context, host checks.Host, _ targetWithoutParams) (mynetworksData, error) {
	data, err := readMynetworks(ctx, host)
	if err != nil {
		return mynetworksData{}, err
	}

	if gateway := findDefaultGateway(host); gateway.IsValid() && data.includesClient(gateway) == cluster.Yes {
		data.Gateway = gateway
		data.GatewaySenders = countOutsideSenders(ctx, host, gateway)
	}
	return data, nil
}

// readMynetworks returns the entries of mynetworks and the MTA's own addresses.
func readMynetworks(ctx context.Context, host checks.Host) (mynetworksData, error) {
	parameters, err := carbonio.PostfixParameters(ctx, host, "mynetworks")
	if err != nil {
		return mynetworksData{}, err
	}

	ownAddresses, err := listOwnAddresses(host)
	return mynetworksData{Networks: splitPostfixList(parameters["mynetworks"]), OwnAddresses: ownAddresses}, err
}

// splitPostfixList returns the items of a list that is separated by commas or white space.
func splitPostfixList(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
}

// includesClient reports whether the client is in mynetworks. The first entry that matches decides, and "!" makes an
// entry an exclusion; see postconf(5). It returns Unknown if the answer depends on a file or a lookup table.
func (d mynetworksData) includesClient(client netip.Addr) cluster.Tristate {
	trusted := cluster.No
	for _, entry := range d.Networks {
		pattern, isExclusion := strings.CutPrefix(entry, "!")
		network, ok := parseMynetworksEntry(pattern)
		switch {
		case !ok, isExclusion && hasHostBits(entry):
			trusted = cluster.Unknown
		case network.Contains(client) && isExclusion:
			return trusted
		case network.Contains(client):
			return cluster.Yes
		}
	}
	return trusted
}

// bracketRemover is built once, because mynetworks is matched against the client of every message in the mail log.
var bracketRemover = strings.NewReplacer("[", "", "]", "")

// parseMynetworksEntry returns the network in an entry such as "10.0.0.0/8", "[::1]/128" or "127.0.0.1".
func parseMynetworksEntry(entry string) (netip.Prefix, bool) {
	entry = bracketRemover.Replace(entry)
	if address, err := netip.ParseAddr(entry); err == nil {
		return netip.PrefixFrom(address, address.BitLen()), true
	}

	network, err := netip.ParsePrefix(entry)
	return network, err == nil
}

// openRelayAttempt records how an MTA replied to a recipient in a foreign domain.
type openRelayAttempt struct {
	peer.Contact
	// Source is the local address from which the probe connected.
	Source   netip.Addr `json:"source,omitzero"`
	Accepted bool       `json:"accepted,omitempty"`
	// Refusal is the SMTP reply with which the MTA refused to relay mail.
	Refusal string `json:"reply,omitempty"`
}

// openRelayTestRecipient is in a reserved domain (RFC 2606), so no platform hosts it. No message is ever sent to it.
const openRelayTestRecipient = "postmaster@example.net"

// observeOpenRelay returns whether an MTA accepts a foreign recipient. It resets the transaction and never sends DATA.
func observeOpenRelay(ctx context.Context, host checks.Host, target targetWithoutParams) (openRelayAttempt, error) {
	// Each attempt leaves a refusal in the MTA's log.
	if confine.IsConfined(host) {
		return openRelayAttempt{}, confine.ErrLeftOut
	}
	if target.Address == "" {
		return openRelayAttempt{}, checks.ErrNoAddress
	}

	ctx, cancel := checks.WithTimeFraction(ctx, 0.95)
	defer cancel()

	conn, err := host.Network.Dial(ctx, "tcp", target.Address)
	if err != nil {
		contact, err := peer.ClassifyDialError(ctx, err)
		return openRelayAttempt{Contact: contact}, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	var attempt openRelayAttempt
	if local, ok := conn.LocalAddr().(*net.TCPAddr); ok {
		attempt.Source = local.AddrPort().Addr().Unmap()
	}

	client, err := sendEnvelope(conn, host, openRelayTestRecipient)
	if err == nil {
		attempt.Accepted = true
		// The outcome is already known, so errors from RSET and QUIT are ignored.
		_ = client.Reset()
		_ = client.Quit()
	}

	attempt.Contact, attempt.Refusal, err = classifySMTPError(ctx, err)
	return attempt, err
}
