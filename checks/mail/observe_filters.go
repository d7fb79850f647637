package mail

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/lazyregexp"
)

const maxFilters = 16

// mailFilter is a server that Postfix passes mail through, with the outcome of a test connection.
type mailFilter struct {
	Address string `json:"address"`
	// Milter is set if the filter speaks the milter protocol, and not SMTP or LMTP.
	Milter bool `json:"milter,omitempty"`
	// Optional is set if main.cf lets mail pass while the milter is down. The observations of 0.4.0 lack it.
	Optional bool `json:"optional,omitempty"`
	// IsForOutsideMail is set if only Carbonio's table for mail from outside names the filter.
	IsForOutsideMail bool `json:"is_for_outside_mail,omitempty"`
	peer.Contact
	// Starting is set if the filter does not respond and systemd is still starting it.
	Starting bool              `json:"starting,omitempty"`
	ProbeErr checks.ProbeError `json:"unseen,omitzero"`
}

// otherFilter stands for a filter that the administrator has added. Its unit is unknown.
var otherFilter = &programs.Program{Name: "the filter"}

// filterOnPort returns the mail filter of Carbonio that listens on a TCP port, or otherFilter.
func filterOnPort(port int) *programs.Program {
	return cmp.Or(delivery.FilterOnPort(port), otherFilter)
}

// daemon returns the program that listens on the filter's port.
func (f mailFilter) daemon() *programs.Program {
	if !isLoopbackEndpoint(f.Address) {
		return otherFilter
	}

	_, port, _ := net.SplitHostPort(f.Address)
	number, _ := strconv.Atoi(port)
	return filterOnPort(number)
}

// isAddedMilter reports whether the filter is a milter that is not Carbonio's.
func (f mailFilter) isAddedMilter() bool { return f.Milter && f.daemon() == otherFilter }

// name returns the filter as messages name it.
func (f mailFilter) name() string {
	if f.isAddedMilter() {
		return "the added milter"
	}
	return f.daemon().Name
}

// isLoopbackEndpoint reports whether address has the form "host:port" with a loopback host.
func isLoopbackEndpoint(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.IsLoopback()
}

// observeFilters connects to each filter and returns the outcomes. It reads the filters from the Postfix
// configuration, because each of Carbonio's filters may be switched off.
func observeFilters(ctx context.Context, host checks.Host, _ targetWithoutParams) ([]mailFilter, error) {
	mainConfig, err := carbonio.PostfixParameters(ctx, host, "content_filter", "smtpd_milters", "non_smtpd_milters")
	if err != nil {
		return nil, err
	}
	masterConfig, err := host.Zextras(ctx, carbonio.PostconfPath, "-Px", "*/*/content_filter", "*/*/smtpd_milters")
	if err != nil {
		return nil, err
	}
	mainCF, err := host.Zextras(ctx, carbonio.PostconfPath, "-nx")
	if err != nil {
		return nil, err
	}

	filters, err := parseFilters(mainConfig, masterConfig, findTableFilters(host, mainCF))
	var connections sync.WaitGroup
	for i := range filters {
		filters[i].Optional = filters[i].Milter && isMilterOptional(mainCF, filters[i].Address)
		connections.Go(func() { filters[i].testConnection(ctx, host) })
	}
	connections.Wait()

	// If the probe ran out of time, a silent filter did not get its full timeout and must not be blamed.
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return filters, err
}

var (
	// masterCfOverridePattern matches a line of "postconf -P", such as
	// "[127.0.0.1]:10030/inet/smtpd_milters = inet:localhost:8465".
	masterCfOverridePattern = lazyregexp.New(`(?m)^(\S+)/\w+/(\w+) =(.*)$`)
	// filterEndpointPattern matches a filter such as "smtp-amavis:[127.0.0.1]:10024" or "inet:localhost:8465".
	filterEndpointPattern = lazyregexp.New(`[\w-]+:(?:inet:)?(\[[^\]\s]+\]|[\w.-]+):(\d+)`)
)

// parseFilters returns the content filters and milters that mail passes through. It reads them from Postfix's main.cf
// and from the services in master.cf, and adds those that access tables name.
//
// A service that listens on loopback counts only if mail is routed to that service. The reason is that Carbonio keeps
// the service for OpenDKIM in master.cf even when OpenDKIM is switched off.
func parseFilters(mainConfig map[string]string, masterConfig string, tableFilters []mailFilter) ([]mailFilter, error) {
	overrides := masterCfOverridePattern.FindAllStringSubmatch(masterConfig, -1)
	if len(overrides) == 0 && strings.TrimSpace(masterConfig) != "" {
		return nil, errors.New("postconf printed no master.cf parameters")
	}

	pending := slices.Concat(
		parseTCPFilters(mainConfig["content_filter"], false),
		parseTCPFilters(mainConfig["smtpd_milters"]+" "+mainConfig["non_smtpd_milters"], true),
		tableFilters,
	)
	filtersByLoopbackService := map[string][]mailFilter{}
	for _, override := range overrides {
		service, parameter, value := override[1], override[2], override[3]
		serviceFilters := parseTCPFilters(value, parameter == "smtpd_milters")
		if !isLoopbackEndpoint(service) {
			pending = append(pending, serviceFilters...)
			continue
		}

		host, port, _ := net.SplitHostPort(service)
		address := net.JoinHostPort(host, port)
		filtersByLoopbackService[address] = append(filtersByLoopbackService[address], serviceFilters...)
	}

	filters := []mailFilter{}
	visited := map[string]bool{}
	for ; len(pending) > 0 && len(filters) < maxFilters; pending = pending[1:] {
		filter := pending[0]
		if visited[filter.Address] {
			if i := slices.IndexFunc(filters, func(known mailFilter) bool { return known.Address == filter.Address }); i >= 0 {
				filters[i].IsForOutsideMail = filters[i].IsForOutsideMail && filter.IsForOutsideMail
			}
			continue
		}
		visited[filter.Address] = true

		if downstream, isPostfix := filtersByLoopbackService[filter.Address]; isPostfix {
			pending = append(pending, downstream...)
		} else {
			filters = append(filters, filter)
		}
	}
	return filters, nil
}

// parseTCPFilters returns the filters with a TCP port in the value of a Postfix parameter.
func parseTCPFilters(value string, milter bool) []mailFilter {
	var filters []mailFilter
	for _, match := range filterEndpointPattern.FindAllStringSubmatch(value, -1) {
		address := net.JoinHostPort(strings.Trim(match[1], "[]"), match[2])
		filters = append(filters, mailFilter{Address: address, Milter: milter})
	}
	return filters
}

// milterDefaultActionPattern captures the action that main.cf sets for all milters that are down.
var milterDefaultActionPattern = lazyregexp.New(`(?m)^milter_default_action = (\w+)`)

// isMilterOptional reports whether Postfix accepts mail while a milter is down. mainCF is the output of "postconf -nx".
func isMilterOptional(mainCF, address string) bool {
	match := milterDefaultActionPattern.FindStringSubmatch(mainCF)
	for _, item := range restrictionItemPattern.FindAllString(mainCF, -1) {
		if own := ownDefaultActionPattern.FindStringSubmatch(item); own != nil && strings.Contains(item, address) {
			match = own
		}
	}
	return match != nil && match[1] == "accept"
}

// port returns the filter's TCP port.
func (f mailFilter) port() int {
	_, text, _ := net.SplitHostPort(f.Address)
	port, _ := strconv.Atoi(text) // The error is ignored, because parseTCPFilters takes only digits.
	return port
}

// testConnection performs the filter's handshake and records the outcome in f.
func (f *mailFilter) testConnection(ctx context.Context, host checks.Host) {
	handshake := smtpHandshake
	if f.Milter {
		handshake = milterHandshake
	}

	contact, err := dialAndHandshake(ctx, host.Network.Dial, "tcp", f.Address, handshake)
	f.Contact = contact
	f.ProbeErr = checks.ClassifyError(err)
	f.Starting = contact.State != peer.Open && isStarting(ctx, host, f.daemon(), contact)
}

// smtpHandshake reads an SMTP or LMTP greeting and quits without sending a message.
func smtpHandshake(ctx context.Context, conn net.Conn) (peer.Contact, error) {
	contact, err := expectGreeting(ctx, conn, peer.SMTPGreeting, "mail filter")
	_, _ = io.WriteString(conn, "QUIT\r\n") // The outcome is already known, so an error is ignored.
	return contact, err
}

// A milter packet consists of a length, a command letter and the data. The source is mfdef.h in libmilter.
const (
	// milterOptionsPacket opens a milter session and offers protocol version 6, with every action and protocol step.
	milterOptionsPacket = "\x00\x00\x00\x0dO" + "\x00\x00\x00\x06" + "\x00\x00\x01\xff" + "\x00\x1f\xff\xff"
	milterQuitPacket    = "\x00\x00\x00\x01Q"
)

// milterHandshake negotiates options with a milter, as Postfix does, and quits.
func milterHandshake(ctx context.Context, conn net.Conn) (peer.Contact, error) {
	if _, err := io.WriteString(conn, milterOptionsPacket); err != nil {
		return peer.ClassifyIOError(ctx, err)
	}

	header, err := bufio.NewReader(conn).Peek(len(milterQuitPacket))
	if err == nil && (header[0] != 0 || header[4] != 'O') {
		return peer.Contact{State: peer.WrongProtocol, Words: "milter"}, nil
	}

	_, _ = io.WriteString(conn, milterQuitPacket) // The outcome is already known, so an error is ignored.
	return peer.ClassifyIOError(ctx, err)
}
