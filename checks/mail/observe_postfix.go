package mail

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/smtp"
	"net/textproto"
	"strings"
	"unicode"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
)

// configuration is what Postfix's own configuration says, expanded.
type configuration struct {
	// Networks are mynetworks: whoever is there may send anything to anybody.
	Networks []string `json:"networks"`
}

func observeConfiguration(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (configuration, error) {
	values, err := carbonio.PostfixParameters(ctx, host, "mynetworks")
	if err != nil {
		return configuration{}, err
	}
	return configuration{words(values["mynetworks"])}, nil
}

// words splits a list of Postfix.
func words(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
}

// trusts says whether an address is in mynetworks; unseen where that depends on a file, a
// table or an exclusion (postconf(5)).
func (c configuration) trusts(a netip.Addr) cluster.Tristate {
	answer := cluster.No
	for _, entry := range c.Networks {
		network, ok := network(entry)
		switch {
		case !ok:
			answer = cluster.Unknown
		case network.Contains(a):
			return cluster.Yes
		}
	}
	return answer
}

// network reads an entry of mynetworks: "10.0.0.0/8", "[::1]/128", "127.0.0.1".
func network(entry string) (netip.Prefix, bool) {
	entry = strings.NewReplacer("[", "", "]", "").Replace(entry)
	if a, err := netip.ParseAddr(entry); err == nil {
		return netip.PrefixFrom(a, a.BitLen()), true
	}
	p, err := netip.ParsePrefix(entry)
	return p, err == nil
}

// An attempt is what an MTA answered to one who wants to send to another domain.
type attempt struct {
	peer.Contact
	Source   netip.Addr `json:"source,omitzero"` // where we came from
	Accepted bool       `json:"accepted,omitempty"`
	Reply    string     `json:"reply,omitempty"` // with which it refused
}

// stranger is an address on nobody's platform (RFC 2606). Nothing is ever sent to it.
const stranger = "postmaster@example.net"

// observeRelay asks whether a message may be sent, and takes the request back: there is
// no DATA.
func observeRelay(ctx context.Context, host checks.Host, t checks.Target[checks.NoParams]) (attempt, error) {
	if t.Address == "" {
		return attempt{}, checks.ErrNoAddress
	}
	ctx, cancel := checks.WithTimeFraction(ctx, 0.95)
	defer cancel()
	conn, err := host.Network.Dial(ctx, "tcp", t.Address)
	if err != nil {
		c, err := peer.ClassifyDialError(ctx, err)
		return attempt{Contact: c}, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	seen := attempt{}
	if from, ok := conn.LocalAddr().(*net.TCPAddr); ok {
		seen.Source = from.AddrPort().Addr().Unmap()
	}
	client, err := recipient(conn, host, stranger)
	if err == nil {
		_ = client.Reset() // what matters was said
		_ = client.Quit()
	}
	seen.Accepted = err == nil
	seen.Contact, seen.Reply, err = answered(ctx, err)
	return seen, err
}

// answered is how a conversation with an MTA ended, and the reply with which it refused.
func answered(ctx context.Context, err error) (c peer.Contact, reply string, ours error) {
	if refused, ok := errors.AsType[*textproto.Error](err); ok {
		return peer.Contact{State: peer.Open}, checks.TruncateDetail(fmt.Sprintf("%d %s", refused.Code, refused.Msg)), nil
	}
	if errors.As(err, new(textproto.ProtocolError)) {
		return peer.Contact{State: peer.WrongProtocol, Words: "mail server"}, "", nil
	}
	c, err = peer.ClassifyIOError(ctx, err)
	return c, "", err
}

// A session is a connection on which an MTA may say so many bytes: a reply has as many lines
// as it likes, and net/smtp keeps them all.
type session struct {
	net.Conn
	left int
}

const mostReplies = 64 << 10

func (s *session) Read(b []byte) (int, error) {
	if s.left == 0 {
		return 0, textproto.ProtocolError("endless replies")
	}
	n, err := s.Conn.Read(b[:min(len(b), s.left)])
	s.left -= n
	return n, err
}

// recipient begins a message, without a sender, so that nobody gets an answer to it.
func recipient(conn net.Conn, host checks.Host, to string) (*smtp.Client, error) {
	client, err := smtp.NewClient(&session{conn, mostReplies}, "")
	if err != nil {
		return nil, err
	}
	name, err := host.Machine.Hostname()
	if err != nil {
		return nil, err
	}
	for _, say := range []func() error{
		func() error { return client.Hello(name) },
		func() error { return client.Mail("") },
		func() error { return client.Rcpt(to) },
	} {
		if err := say(); err != nil {
			_ = client.Quit() // it has answered
			return nil, err
		}
	}
	return client, nil
}
