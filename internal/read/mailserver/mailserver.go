// Package mailserver parses the settings that name a mail server. Each takes HOST, HOST:PORT, Postfix's [HOST] and
// [HOST]:PORT, or a URL without a login and a path.
//
// An error never repeats the value, which may hold a password.
package mailserver

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

const (
	smtpPort       = 25
	smtpsPort      = 465
	submissionPort = 587
)

// portsByService holds the names that /etc/services has for the mail ports. Postfix accepts them in place of a number.
var portsByService = map[string]int{
	"smtp": smtpPort, "mail": smtpPort,
	"smtps": smtpsPort, "submissions": smtpsPort, "ssmtp": smtpsPort, "urd": smtpsPort,
	"submission": submissionPort, "msa": submissionPort,
}

var (
	// hostPortPattern captures a host in brackets, a host without them, and the port. Postfix may tag an IPv6 address.
	hostPortPattern = lazyregexp.New(`^(?:\[(?i:ipv6:)?([\w.:%-]+)\]|([\w.-]+))(?::(\w*))?$`)
	namePattern     = lazyregexp.New(`^[\w.-]+$`)
)

// A Server is the address of a mail server, and the way to talk to it.
type Server struct {
	// Scheme is smtp or smtps.
	Scheme string
	Host   string
	Port   int
}

// ParseSMTP returns the SMTP server that text names. Without a scheme, port 465 means smtps.
func ParseSMTP(text string) (Server, error) {
	server, err := parse(text)
	switch {
	case err != nil:
	case server.Scheme == "smtps", server.Scheme == "" && server.Port == smtpsPort:
		return server.withDefaults("smtps"), nil
	case server.Scheme == "smtp", server.Scheme == "":
		return server.withDefaults("smtp"), nil
	default:
		err = errors.New("the scheme is not supported")
	}
	return Server{}, fmt.Errorf(
		"expected the form HOST, HOST:PORT, smtp://HOST:587 for STARTTLS, or smtps://HOST:465 for TLS, but %w", err)
}

// parse returns the parts that text has, and leaves the others empty.
func parse(text string) (Server, error) {
	if strings.Contains(text, "@") {
		return Server{}, errors.New("the value contains a login")
	}

	var server Server
	if scheme, rest, isURL := strings.Cut(text, "://"); isURL {
		server.Scheme = strings.ToLower(scheme)
		text = strings.TrimSuffix(rest, "/")
	} else if isIPAddress(text) {
		text = "[" + text + "]"
	}

	match := hostPortPattern.FindStringSubmatch(text)
	if match == nil {
		return Server{}, errors.New("the value has none of these forms")
	}
	server.Host = cmp.Or(match[1], match[2])
	if !namePattern.MatchString(server.Host) && !isIPAddress(server.Host) {
		return Server{}, errors.New("the brackets hold neither a name nor an IP address")
	}

	var err error
	server.Port, err = parsePort(match[3])
	return server, err
}

// parsePort returns the number of a port, or 0 if text is empty.
func parsePort(text string) (int, error) {
	if port, isService := portsByService[strings.ToLower(text)]; isService || text == "" {
		return port, nil
	}

	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil || port == 0 {
		return 0, errors.New("the port is not a number from 1 to 65535")
	}
	return int(port), nil
}

func isIPAddress(text string) bool {
	_, err := netip.ParseAddr(text)
	return err == nil
}

func (s Server) withDefaults(scheme string) Server {
	return Server{Scheme: scheme, Host: s.Host, Port: cmp.Or(s.Port, portsByService[scheme])}
}

// Address returns the server as "host:port".
func (s Server) Address() string { return net.JoinHostPort(s.Host, strconv.Itoa(s.Port)) }

// HasImplicitTLS reports whether the connection starts with TLS, instead of using STARTTLS.
func (s Server) HasImplicitTLS() bool { return s.Scheme != "smtp" }

// Explain returns the error of a connection, with advice if the port usually belongs to another scheme.
// The parser accepts such a pair, because a server may use any port.
func (s Server) Explain(err error) error {
	usual := s
	switch {
	case s.Scheme == "smtp" && s.Port == smtpsPort:
		usual.Scheme = "smtps"
	case s.Scheme == "smtps" && (s.Port == smtpPort || s.Port == submissionPort):
		usual.Scheme = "smtp"
	default:
		return err
	}
	return fmt.Errorf("%w; port %d is not meant for %s://, so try %s://%s",
		err, s.Port, s.Scheme, usual.Scheme, usual.Address())
}
