package mail

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/peer"
)

// A filter is a server that Postfix passes mail through.
type filter struct {
	Address string `json:"address"`
	Milter  bool   `json:"milter,omitempty"` // otherwise it speaks SMTP or LMTP
	peer.Contact
	Starting bool              `json:"starting,omitempty"` // according to systemd, where it does not answer
	Unseen   checks.ProbeError `json:"unseen,omitzero"`
}

var (
	amavis = program{"amavis", "carbonio-mailthreat", "zmamavisdctl"}
	// programs are by their ports (carbonio-mta, postfix_master.cf.in).
	programs = map[string]program{
		"10024": amavis, "10032": amavis,
		"8465": {"OpenDKIM", "carbonio-opendkim", "zmopendkimctl"},
		"7026": {"Carbonio's milter", "carbonio-milter", "zmmilterctl"},
	}
)

// program has no unit for a filter that the administrator has added.
func (f filter) program() program {
	_, port, _ := net.SplitHostPort(f.Address) // or none
	if p, own := programs[port]; own && loopback(f.Address) {
		return p
	}
	return program{name: "the filter"}
}

func loopback(address string) bool {
	host, _, _ := net.SplitHostPort(address) // or none
	a, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && a.IsLoopback()
}

// observeFilters asks Postfix which filters it uses, because each may be switched off.
func observeFilters(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) ([]filter, error) {
	main, err := carbonio.PostfixParameters(ctx, host, "content_filter", "smtpd_milters", "non_smtpd_milters")
	if err != nil {
		return nil, err
	}
	master, err := host.Zextras(ctx, carbonio.PostconfPath, "-Px", "*/*/content_filter", "*/*/smtpd_milters")
	if err != nil {
		return nil, err
	}
	found, err := parseFilters(main, master)
	var asking sync.WaitGroup
	for i := range found {
		asking.Go(func() { found[i].ask(ctx, host) })
	}
	asking.Wait()
	if ctx.Err() != nil { // they did not get their time
		return nil, ctx.Err()
	}
	return found, err
}

var (
	// override is a line of postconf -P: "[127.0.0.1]:10030/inet/smtpd_milters = inet:localhost:8465".
	override = regexp.MustCompile(`(?m)^(\S+)/\w+/(\w+) =(.*)$`)
	// endpoint is "smtp-amavis:[127.0.0.1]:10024" or "inet:localhost:8465".
	endpoint = regexp.MustCompile(`[\w-]+:(?:inet:)?(\[[^\]\s]+\]|[\w.-]+):(\d+)`)
)

const maxFilters = 16

// parseFilters follows mail from main.cf and the public services of master.cf. A service on loopback
// counts only where mail is led to it: Carbonio keeps the one for OpenDKIM when that is switched off.
func parseFilters(main map[string]string, master string) ([]filter, error) {
	next := slices.Concat(filtersIn(main["content_filter"], false), filtersIn(main["smtpd_milters"]+" "+main["non_smtpd_milters"], true))
	lines, inner := override.FindAllStringSubmatch(master, -1), map[string][]filter{}
	if len(lines) == 0 && strings.TrimSpace(master) != "" {
		return nil, errors.New("postconf printed no parameters of master.cf")
	}
	for _, m := range lines {
		named := filtersIn(m[3], m[2] == "smtpd_milters")
		if host, port, _ := net.SplitHostPort(m[1]); loopback(m[1]) {
			at := net.JoinHostPort(host, port)
			inner[at] = append(inner[at], named...)
		} else {
			next = append(next, named...)
		}
	}
	out, followed := []filter{}, map[string]bool{}
	for ; len(next) > 0 && len(out) < maxFilters; next = next[1:] {
		f := next[0]
		switch behind, own := inner[f.Address]; {
		case followed[f.Address]:
		case own:
			next = append(next, behind...)
		default:
			out = append(out, f)
		}
		followed[f.Address] = true
	}
	return out, nil
}

// filtersIn are those of a value that have a TCP port.
func filtersIn(value string, milter bool) []filter {
	var out []filter
	for _, m := range endpoint.FindAllStringSubmatch(value, -1) {
		out = append(out, filter{Address: net.JoinHostPort(strings.Trim(m[1], "[]"), m[2]), Milter: milter})
	}
	return out
}

func (f *filter) ask(ctx context.Context, host checks.Host) {
	talk := greet
	if f.Milter {
		talk = negotiate
	}
	contact, err := converse(ctx, host.Network, "tcp", f.Address, talk)
	f.Contact, f.Unseen = contact, checks.ClassifyError(err)
	f.Starting = contact.State != peer.Open && f.program().starting(ctx, host)
}

// The first and the last packet of Postfix to a milter: a length and a command, the first with
// version 6, all actions and all steps (libmilter, mfdef.h).
const (
	milterOptions = "\x00\x00\x00\x0dO" + "\x00\x00\x00\x06" + "\x00\x00\x01\xff" + "\x00\x1f\xff\xff"
	milterQuit    = "\x00\x00\x00\x01Q"
)

// greet begins a conversation and ends it, without a message.
func greet(ctx context.Context, conn net.Conn) (peer.Contact, error) {
	contact, err := expect(ctx, conn, peer.SMTPGreeting, "mail filter")
	_, _ = io.WriteString(conn, "QUIT\r\n") // what matters was said
	return contact, err
}

func negotiate(ctx context.Context, conn net.Conn) (peer.Contact, error) {
	if _, err := io.WriteString(conn, milterOptions); err != nil {
		return peer.ClassifyIOError(ctx, err)
	}
	reply, err := bufio.NewReader(conn).Peek(len(milterQuit))
	if err == nil && (reply[0] != 0 || reply[4] != 'O') {
		return peer.Contact{State: peer.WrongProtocol, Words: "milter"}, nil
	}
	_, _ = io.WriteString(conn, milterQuit) // what matters was said
	return peer.ClassifyIOError(ctx, err)
}
