package loadbalancer

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

const (
	// A server that is busy hangs up on some, and of two members one may be dead, which is
	// the matter of another check: what fails is tried again.
	tries = 3
	again = 300 * time.Millisecond
	// unaskedTime is enough for what a server says to a header that was sent before us.
	unaskedTime = time.Second
	maxWords    = 100
)

// An answer is how a service responded through its public name.
type answer struct {
	peer.Contact
	// Unresolved is why the name has no address, according to a name server.
	Unresolved string `json:"unresolved,omitempty"`
	// Unasked is what the server says although we said nothing: somebody else did.
	Unasked string `json:"unasked,omitempty"`
	// Direct is how each member responded without the load balancer. It is looked at
	// where the service does not respond through it.
	Direct map[string]peer.Contact `json:"direct,omitempty"`
}

func observePort(ctx context.Context, host checks.Host, t checks.Target[members]) (answer, error) {
	return on(t.Ask.Port).observe(ctx, host, t)
}

// observe speaks with a service through its public name, and where that fails with
// each of its members.
func (s service) observe(ctx context.Context, host checks.Host, t checks.Target[members]) (answer, error) {
	name, _, err := net.SplitHostPort(t.Address)
	if err != nil {
		return answer{}, err
	}
	if _, err := host.Network.Lookup(ctx, name); err != nil {
		if ctx.Err() != nil || checks.IsResourceExhausted(err) || errors.Is(err, context.DeadlineExceeded) {
			return answer{}, cmp.Or(ctx.Err(), err)
		}
		return answer{Unresolved: err.Error()}, nil
	}
	through, cancel := checks.WithTimeFraction(ctx, 0.6)
	defer cancel()
	var seen answer
	for try := 1; ; try++ {
		seen, err = s.speak(through, host.Network, t.Address, name)
		if err != nil || seen.State == peer.Open || seen.Unasked != "" || !seen.ReachedHost() || try == tries || !wait(through, again) {
			break
		}
	}
	if err != nil || seen.State == peer.Open {
		return seen, err
	}
	seen.Direct = map[string]peer.Contact{}
	for _, m := range t.Ask.Nodes {
		if m.Address == "" {
			continue
		}
		directly, cancel := checks.WithTimeFraction(ctx, 0.4)
		at, err := s.speak(directly, host.Network, m.Address, name)
		cancel()
		if err != nil {
			return seen, err
		}
		seen.Direct[m.Name] = at.Contact
	}
	return seen, nil
}

// speak connects to an address, and says a few words as a user of the name would.
func (s service) speak(ctx context.Context, network checks.Network, address, name string) (answer, error) {
	conn, err := network.Dial(ctx, "tcp", address)
	if err != nil {
		c, err := peer.ClassifyDialError(ctx, err)
		return answer{Contact: c}, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	seen, err := s.converse(ctx, conn, name)
	if err == nil && s.greets == "" && !s.upgrades && (seen.State == peer.WrongProtocol || seen.State == peer.ConnectionBroken) {
		seen.Unasked, err = unasked(ctx, network, address)
	}
	return seen, err
}

func (s service) converse(ctx context.Context, conn net.Conn, name string) (answer, error) {
	if s.tls {
		secure := tls.Client(conn, &tls.Config{ServerName: name, InsecureSkipVerify: true}) //nolint:gosec // whether it is the right certificate is asked elsewhere
		if err := secure.HandshakeContext(ctx); err != nil {
			return ended(ctx, err)
		}
		conn = secure
	}
	if s.upgrades {
		return upgrade(ctx, conn, name)
	}
	in := bufio.NewReader(conn)
	if s.greets != "" {
		line, c, err := peer.ReadGreeting(ctx, in, s.greets)
		if err != nil || line == "" || s.says == "" {
			return answer{Contact: c}, err
		}
	}
	if s.says == "" {
		return answer{Contact: peer.Contact{State: peer.Open}}, nil
	}
	if _, err := io.WriteString(conn, strings.ReplaceAll(s.says, "%s", name)); err != nil {
		return ended(ctx, err)
	}
	reply, _, err := in.ReadLine()
	if err != nil {
		return ended(ctx, err)
	}
	words := short(reply)
	if s.replies.Match(reply) {
		return answer{Contact: peer.Contact{State: peer.Open}}, nil
	}
	if next, _, err := in.ReadLine(); s.greets != "" && err == nil && s.replies.Match(next) {
		return answer{Contact: peer.Contact{State: peer.Open}, Unasked: words}, nil // it was the reply to a line before ours
	}
	return answer{Contact: peer.Contact{State: peer.WrongProtocol, Words: words}}, nil
}

// ended is how a conversation ended with an error. What a server says in plain words
// where TLS was meant begins the error of its record.
func ended(ctx context.Context, err error) (answer, error) {
	if plain, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return answer{Contact: peer.Contact{State: peer.WrongProtocol, Words: short(plain.RecordHeader[:])}}, nil
	}
	c, err := peer.ClassifyIOError(ctx, cmp.Or(ctx.Err(), err))
	return answer{Contact: c}, err
}

// unasked connects, says nothing, and returns what the server says all the same. Of the
// protocols in which the client speaks first none does so, unless the load balancer sent
// a header in our name.
func unasked(ctx context.Context, network checks.Network, address string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, unaskedTime)
	defer cancel()
	conn, err := network.Dial(ctx, "tcp", address)
	if err != nil {
		_, err = peer.ClassifyDialError(ctx, err)
		return "", err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	line, _, _ := bufio.NewReader(conn).ReadLine() // an error is silence
	return short(line), nil
}

func short(line []byte) string {
	return strings.ToValidUTF8(string(line[:min(len(line), maxWords)]), "")
}

// wait waits, and says whether there is still time.
func wait(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
