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
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// A port is one that presents a certificate.
type port struct {
	Use    use    `json:"use"` // whose certificate it is
	Number int    `json:"number"`
	Name   string `json:"name"` // that is asked for, by SNI
}

// An answer is what a port presents.
type answer struct {
	Contact peer.Contact `json:"contact"`
	// Plain: the service speaks its protocol, and offers no TLS.
	Plain bool  `json:"plain,omitempty"`
	Leaf  *leaf `json:"leaf,omitempty"`
}

func socket(node string, number int) string { return net.JoinHostPort(node, strconv.Itoa(number)) }

// errPlain: the service refuses TLS.
var errPlain = errors.New("no TLS is offered")

func observePort(ctx context.Context, host checks.Host, t checks.Target[port]) (answer, error) {
	var a answer
	if t.Address == "" {
		return a, checks.ErrNoAddress
	}
	conn, err := host.Network.Dial(ctx, "tcp", t.Address)
	if a.Contact, err = peer.ClassifyDialError(ctx, err); a.Contact.State != peer.Open {
		return a, err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	if start := startTLS[t.Ask.Number]; start != nil {
		err = start(conn)
	}
	var refusal *textproto.Error
	var other textproto.ProtocolError
	switch {
	case errors.Is(err, errPlain):
		a.Plain = true
		return a, nil
	case errors.As(err, &refusal), errors.As(err, &other): // in its own words, such as being too busy
		return answer{}, err
	}
	// Any certificate and any version are accepted: judging is for the judge, and nothing is sent
	// behind it. A server that wants one of ours too has presented its own before it hangs up.
	var chain []*x509.Certificate
	secure := tls.Client(conn, &tls.Config{ //nolint:gosec // examined below
		ServerName: t.Ask.Name, InsecureSkipVerify: true, MinVersion: tls.VersionTLS10,
		VerifyConnection: func(s tls.ConnectionState) error { chain = s.PeerCertificates; return nil },
	})
	if err == nil {
		err = secure.HandshakeContext(ctx)
	}
	if len(chain) > 0 {
		a.Leaf = describe(chain, t.Ask.Name, peer.SelfSignedRoots(host))
		return a, nil
	}
	a.Contact, err = peer.ClassifyIOError(ctx, err)
	return a, err
}

// startTLS is how TLS begins, by port, where it does not begin at once.
var startTLS = map[int]func(net.Conn) error{25: startSMTP, 587: startSMTP, 143: startIMAP, 110: startPOP3, 389: startLDAP}

// maxTalk bounds what is read before TLS, in bytes.
const maxTalk = 64 << 10

func lines(conn net.Conn) *textproto.Reader {
	return textproto.NewReader(bufio.NewReader(io.LimitReader(conn, maxTalk)))
}

// startSMTP is RFC 3207.
func startSMTP(conn net.Conn) error {
	r := lines(conn)
	if _, _, err := r.ReadResponse(220); err != nil {
		return err
	}
	if _, err := io.WriteString(conn, "EHLO carbonio-check\r\n"); err != nil {
		return err
	}
	_, offers, err := r.ReadResponse(250)
	if err != nil {
		return err
	}
	if !strings.Contains(strings.ToUpper(offers), "STARTTLS") {
		return errPlain
	}
	if _, err = io.WriteString(conn, "STARTTLS\r\n"); err != nil {
		return err
	}
	_, _, err = r.ReadResponse(220)
	return err
}

func startIMAP(conn net.Conn) error { return ask(conn, "* OK", "a STARTTLS", "a OK") }
func startPOP3(conn net.Conn) error { return ask(conn, "+OK", "STLS", "+OK") }

// ask sends a request after the greeting; any other answer than the one wanted refuses it.
func ask(conn net.Conn, greeting, request, want string) error {
	r := lines(conn)
	line, err := r.ReadLine()
	switch {
	case err != nil:
		return err
	case !strings.HasPrefix(line, greeting):
		return textproto.ProtocolError("the greeting does not begin with " + greeting)
	}
	if _, err = io.WriteString(conn, request+"\r\n"); err != nil {
		return err
	}
	if line, err = r.ReadLine(); err == nil && !strings.HasPrefix(line, want) {
		return errPlain
	}
	return err
}

// startLDAP sends the StartTLS request as message 1 (RFC 4511, 4.14), and reads its
// response, which is short: a sequence of the message's number, and the response.
func startLDAP(conn net.Conn) error {
	const request = "\x30\x1d\x02\x01\x01\x77\x18\x80\x16" + "1.3.6.1.4.1.1466.20037"
	if _, err := io.WriteString(conn, request); err != nil {
		return err
	}
	head := make([]byte, 2)
	if _, err := io.ReadFull(conn, head); err != nil {
		return err
	}
	if head[0] != 0x30 || head[1] > 0x7f {
		return textproto.ProtocolError("the response to StartTLS is not one of LDAP")
	}
	body := make([]byte, head[1])
	if _, err := io.ReadFull(conn, body); err != nil {
		return err
	}
	const success = "\x0a\x01\x00" // the result code, behind the tag and length of the response
	if len(body) < 8 || string(body[:4]) != "\x02\x01\x01\x78" || string(body[5:8]) != success {
		return errPlain
	}
	return nil
}
