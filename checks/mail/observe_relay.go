package mail

import (
	"context"
	"net"
	"net/netip"
	"strings"
	"unicode"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/confine"
	"carbonio-check/internal/read/mynetworks"
	"carbonio-check/internal/traffic/postfixlog"
)

// mynetworksData holds the expanded Postfix parameter mynetworks.
type mynetworksData struct {
	// Networks lists the clients that may relay mail to any recipient.
	Networks mynetworks.List `json:"networks"`
	// OwnAddresses are the MTA's addresses except loopback. Observations of release 0.4 and older lack them.
	OwnAddresses []netip.Addr `json:"own_addresses,omitempty"`
	// Gateway is the default gateway, if mynetworks includes it.
	Gateway netip.Addr `json:"gateway,omitzero"`
	// GatewaySenders is a lower bound of the outside senders whose mail recently came from the gateway's address.
	GatewaySenders int `json:"gateway_senders,omitempty"`
}

// observeMynetworks returns the entries of mynetworks on the local MTA, and what is needed to judge them.
func observeMynetworks(ctx context.Context, host checks.Host, target logTarget) (mynetworksData, error) {
	networks, err := mynetworks.Read(ctx, host)
	if err != nil {
		return mynetworksData{}, err
	}
	ownAddresses, err := mynetworks.ListOwnAddresses(host)
	if err != nil {
		return mynetworksData{}, err
	}

	data := mynetworksData{Networks: networks, OwnAddresses: ownAddresses}
	if gateway := findDefaultGateway(host); gateway.IsValid() && networks.Includes(gateway) == cluster.Yes {
		data.Gateway = gateway
		data.GatewaySenders = countOutsideSenders(ctx, host, target.Ask, gateway)
	}
	return data, nil
}

// splitPostfixList returns the items of a list that is separated by commas or white space.
func splitPostfixList(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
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

	client, err := sendEnvelope(conn, host, postfixlog.RelayTestRecipient)
	if err == nil {
		attempt.Accepted = true
		// The outcome is already known, so errors from RSET and QUIT are ignored.
		_ = client.Reset()
		_ = client.Quit()
	}

	attempt.Contact, attempt.Refusal, err = classifySMTPError(ctx, err)
	return attempt, err
}
