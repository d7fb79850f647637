package kafka

import (
	"context"
	"crypto/tls"
	"errors"
	"net"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"carbonio-check/checks"
)

// maxSASLMechanisms limits the SASL mechanisms that the probe records. Kafka has five.
const maxSASLMechanisms = 10

// detectRequiredSecurity finds out why a port rejects plain Kafka requests.
// It returns ["TLS"], or "SASL" followed by the mechanisms, or nil if the port requires neither.
func detectRequiredSecurity(ctx context.Context, network checks.Network, address string) []string {
	onNewConnection := func(detect func(net.Conn) []string) []string {
		conn, err := network.Dial(ctx, "tcp", address)
		if err != nil {
			return nil
		}
		defer conn.Close()
		defer context.AfterFunc(ctx, func() { conn.Close() })()
		return detect(conn)
	}

	if required := onNewConnection(func(conn net.Conn) []string { return detectTLS(ctx, conn) }); required != nil {
		return required
	}
	return onNewConnection(detectSASL)
}

// detectTLS returns ["TLS"] if the server completes a TLS handshake or responds to it with a TLS alert.
func detectTLS(ctx context.Context, conn net.Conn) []string {
	config := &tls.Config{InsecureSkipVerify: true} // No data is sent over this connection.
	err := tls.Client(conn, config).HandshakeContext(ctx)

	opErr, isOpError := errors.AsType[*net.OpError](err)
	isAlert := isOpError && opErr.Op == "remote error"
	if err == nil || isAlert {
		return []string{"TLS"}
	}
	return nil
}

// detectSASL returns "SASL" followed by the supported mechanisms if the listener requires a login.
//
// It requests a mechanism that does not exist. A SASL listener then lists its mechanisms, while any other listener
// rejects the request itself (see Kafka's SaslServerAuthenticator and KafkaApis.handleSaslHandshakeRequest).
func detectSASL(conn net.Conn) []string {
	client, err := newBrokerClient(conn)
	if err != nil {
		return nil
	}

	request := kmsg.NewPtrSASLHandshakeRequest()
	request.Mechanism = "none"
	response := kmsg.NewPtrSASLHandshakeResponse()
	err = client.roundTrip(request, response)
	if err != nil || !errors.Is(kerr.ErrorForCode(response.ErrorCode), kerr.UnsupportedSaslMechanism) {
		return nil
	}

	mechanisms := response.SupportedMechanisms
	return append([]string{"SASL"}, mechanisms[:min(len(mechanisms), maxSASLMechanisms)]...)
}
