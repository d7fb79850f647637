package certificate

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/textproto"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/confine"
	"carbonio-check/internal/probe/movedports"
)

// portParams describes a port on which a service presents a certificate.
type portParams struct {
	Use    certPurpose `json:"use"`
	Number int         `json:"number"`
	// Name is the host name to request through SNI.
	Name string `json:"name"`
}

// portData is the outcome of a TLS handshake with a port.
type portData struct {
	Contact peer.Contact `json:"contact"`
	// NoTLS is set if the service speaks its protocol but does not offer TLS.
	NoTLS bool             `json:"plain,omitempty"`
	Leaf  *leafCertificate `json:"leaf,omitempty"`
	// MovedTo is the port that was probed in place of the target's, because LDAP names it.
	MovedTo int `json:",omitempty"`
	// MayFitOtherName is set if webmail's certificate lacks the requested name, but LDAP has another of its names or cannot be read.
	MayFitOtherName bool `json:",omitempty"`
}

// portResults returns the results of portProbe, each named after the port that was really probed.
func portResults(observations checks.Observations) []portResult {
	var results []portResult
	for result := range portProbe.Results(observations) {
		if data, _ := result.Data(); data.MovedTo != 0 {
			result.Target.Name = formatHostPort(result.Target.Node, data.MovedTo)
		}
		results = append(results, result)
	}
	return results
}

func formatHostPort(node string, port int) string { return net.JoinHostPort(node, strconv.Itoa(port)) }

const httpsPort = 443

var errNoTLS = errors.New("no TLS is offered")

// observePort connects to the port that LDAP names, or to the target's if LDAP cannot be read in half of the time.
func observePort(ctx context.Context, host checks.Host, target checks.Target[portParams]) (portData, error) {
	// Each connection adds lines to Postfix's log, and each new smtpd process reads the certificate file anyway.
	if target.Ask.Use == purposeMTA && confine.IsConfined(host) {
		return portData{}, confine.ErrLeftOut
	}

	address, _, err := net.SplitHostPort(target.Address)
	if err != nil {
		return portData{}, checks.ErrNoAddress
	}

	ldapCtx, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()
	moved, _ := movedports.Read(ldapCtx, host, target.Ask.Number)
	if port := moved[target.Ask.Number]; port != 0 {
		target.Address = formatHostPort(address, port)
	}

	data, err := fetchCertificate(ctx, host, target)
	data.MovedTo = moved[target.Ask.Number]
	if target.Ask.Number == httpsPort && data.Leaf != nil && data.Leaf.Misnamed {
		names, ldapErr := listNamesInLDAP(ldapCtx, host)
		data.MayFitOtherName = ldapErr != nil || slices.ContainsFunc(names, data.Leaf.covers)
	}
	return data, err
}

func fetchCertificate(ctx context.Context, host checks.Host, target checks.Target[portParams]) (portData, error) {
	var data portData
	conn, err := host.Network.Dial(ctx, "tcp", target.Address)
	data.Contact, err = peer.ClassifyDialError(ctx, err)
	if data.Contact.State != peer.Open {
		return data, err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()

	if startTLS := startTLSByPort[target.Ask.Number]; startTLS != nil {
		err = startTLS(conn)
	}
	var refusal *textproto.Error
	var protocolErr textproto.ProtocolError
	switch {
	case errors.Is(err, errNoTLS):
		data.NoTLS = true
		return data, nil
	case errors.As(err, &refusal), errors.As(err, &protocolErr):
		// The service refused for its own reasons, such as being too busy, so its certificate is unknown.
		return portData{}, err
	}

	var chain []*x509.Certificate
	if err == nil {
		chain, err = fetchPresentedChain(ctx, conn, target.Ask.Name)
	}
	if len(chain) > 0 {
		data.Leaf = describeLeaf(chain, target.Ask.Name, peer.SelfSignedRoots(host))
		return data, nil
	}

	data.Contact, err = peer.ClassifyIOError(ctx, err)
	return data, err
}

// fetchPresentedChain performs a TLS handshake and returns the server's certificates.
// It accepts any certificate and any TLS version, because no data is sent and the judge decides on validity.
// It can return both a chain and an error, as when a server hangs up for lack of a client certificate.
func fetchPresentedChain(ctx context.Context, conn net.Conn, serverName string) ([]*x509.Certificate, error) {
	var chain []*x509.Certificate
	client := tls.Client(conn, &tls.Config{ // The caller examines the certificate.
		ServerName: serverName, InsecureSkipVerify: true, MinVersion: tls.VersionTLS10,
		VerifyConnection: func(state tls.ConnectionState) error {
			chain = state.PeerCertificates
			return nil
		},
	})

	err := client.HandshakeContext(ctx)
	return chain, err
}

// startTLSByPort maps each STARTTLS port to the dialogue that precedes the handshake. Other ports start with TLS.
var startTLSByPort = map[int]func(net.Conn) error{
	25:  startTLSForSMTP,
	587: startTLSForSMTP,
	143: startTLSForIMAP,
	110: startTLSForPOP3,
	389: startTLSForLDAP,
}

// maxBytesBeforeSTARTTLS limits how much is read from a server before TLS starts.
const maxBytesBeforeSTARTTLS = 64 << 10

func newLineReader(conn net.Conn) *textproto.Reader {
	return textproto.NewReader(bufio.NewReader(io.LimitReader(conn, maxBytesBeforeSTARTTLS)))
}

// startTLSForSMTP negotiates STARTTLS as described in RFC 3207.
func startTLSForSMTP(conn net.Conn) error {
	reader := newLineReader(conn)
	if _, _, err := reader.ReadResponse(220); err != nil {
		return err
	}

	if _, err := io.WriteString(conn, "EHLO carbonio-check\r\n"); err != nil {
		return err
	}
	_, extensions, err := reader.ReadResponse(250)
	if err != nil {
		return err
	}
	if !strings.Contains(strings.ToUpper(extensions), "STARTTLS") {
		return errNoTLS
	}

	if _, err = io.WriteString(conn, "STARTTLS\r\n"); err != nil {
		return err
	}
	_, _, err = reader.ReadResponse(220)
	return err
}

func startTLSForIMAP(conn net.Conn) error { return requestTLS(conn, "* OK", "a STARTTLS", "a OK") }

func startTLSForPOP3(conn net.Conn) error { return requestTLS(conn, "+OK", "STLS", "+OK") }

// requestTLS reads the server's greeting and sends the given STARTTLS command.
// It returns errNoTLS unless the reply starts with the argument success.
func requestTLS(conn net.Conn, greeting, command, success string) error {
	reader := newLineReader(conn)
	line, err := reader.ReadLine()
	if err != nil {
		return err
	}
	if !strings.HasPrefix(line, greeting) {
		return textproto.ProtocolError("the greeting does not begin with " + greeting)
	}

	if _, err = io.WriteString(conn, command+"\r\n"); err != nil {
		return err
	}
	if line, err = reader.ReadLine(); err == nil && !strings.HasPrefix(line, success) {
		return errNoTLS
	}
	return err
}

// startTLSForLDAP sends the StartTLS request as LDAP message 1 (RFC 4511, section 4.14) and reads the response.
// The response is a short BER sequence that holds the message ID and an ExtendedResponse.
func startTLSForLDAP(conn net.Conn) error {
	const request = "\x30\x1d\x02\x01\x01\x77\x18\x80\x16" + "1.3.6.1.4.1.1466.20037"
	if _, err := io.WriteString(conn, request); err != nil {
		return err
	}

	header := make([]byte, 2)
	if _, err := io.ReadFull(conn, header); err != nil {
		return err
	}
	tag, length := header[0], header[1]
	if tag != 0x30 || length > 0x7f {
		return textproto.ProtocolError("the response to StartTLS is not an LDAP message")
	}

	body := make([]byte, length)
	if _, err := io.ReadFull(conn, body); err != nil {
		return err
	}

	// The body starts with the message ID and the response's tag. After one length byte comes the result code.
	const messageIDAndTag, resultSuccess = "\x02\x01\x01\x78", "\x0a\x01\x00"
	if len(body) < 8 || string(body[:4]) != messageIDAndTag || string(body[5:8]) != resultSuccess {
		return errNoTLS
	}
	return nil
}
