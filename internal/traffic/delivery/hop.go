package delivery

import (
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/internal/model/programs"
)

// These are the ports of mail servers and of mailstores.
const (
	SMTPPort = 25
	LMTPPort = 7025
)

// SubmissionPorts are the ports on which the servers of other organizations take mail.
var SubmissionPorts = []int{SMTPPort, 465, 587}

// Hop is a server to which Postfix tried to deliver a message.
type Hop struct {
	Name    string     `json:"name,omitempty"`
	Address netip.Addr `json:"address,omitzero"`
	// Port is 0 if it is unknown. The queue shows the port only for a failed connection, but the log always does.
	Port int `json:"port,omitempty"`
}

// FindHop returns the first server in a text, which Postfix writes as "name[address]" or "name[address]:port".
// It returns the zero value if there is none.
func FindHop(text string) Hop {
	before, rest, _ := strings.Cut(text, "[")
	addressText, after, _ := strings.Cut(rest, "]")
	address, err := netip.ParseAddr(addressText)
	if err != nil {
		return Hop{}
	}

	hop := Hop{Name: strings.ToLower(before[strings.LastIndexByte(before, ' ')+1:]), Address: address}
	if portText, found := strings.CutPrefix(after, ":"); found {
		portText, _, _ = strings.Cut(portText, ":")
		hop.Port, _ = strconv.Atoi(portText) // If no number follows the colon, the port stays unknown.
	}
	return hop
}

// Endpoint returns the hop as "name:port", or its name if the port is unknown.
func (h Hop) Endpoint() string {
	if h.Port == 0 {
		return h.Name
	}
	return net.JoinHostPort(h.Name, strconv.Itoa(h.Port))
}

// MayBeFilter reports whether the hop is a local server on another port than those of mail servers and mailstores.
func (h Hop) MayBeFilter() bool {
	isLocal := h.Address.IsLoopback() || h.Address.IsPrivate()
	return FilterOnPort(h.Port) != nil || isLocal && h.Port != LMTPPort && !slices.Contains(SubmissionPorts, h.Port)
}

// IsRelayHost reports whether the hop is the server in a relayhost value such as "[relay.example.net]:587".
// Postfix looks up the MX records of a name without brackets, so a server in that domain counts too.
func (h Hop) IsRelayHost(relayHost string) bool {
	if name, port, err := net.SplitHostPort(relayHost); err == nil {
		if number, err := strconv.Atoi(port); err == nil && h.Port != 0 && h.Port != number {
			return false
		}
		relayHost = name
	}

	name := strings.ToLower(strings.Trim(relayHost, "[]"))
	return name != "" && (h.Name == name || strings.HasSuffix(h.Name, "."+name))
}

// genericSecondLevelLabels are the labels under which countries commonly register domains, as in co.uk.
var genericSecondLevelLabels = []string{"ac", "co", "com", "edu", "gov", "ne", "net", "or", "org"}

// Provider returns the domain of the hop's operator, such as "google.com" for "alt1.aspmx.l.google.com".
func (h Hop) Provider() string {
	if h.Name == h.Address.String() {
		return h.Name
	}

	labels := strings.Split(h.Name, ".")
	keep := 2
	if len(labels) > keep && slices.Contains(genericSecondLevelLabels, labels[len(labels)-2]) {
		keep = 3
	}
	return strings.Join(labels[max(len(labels)-keep, 0):], ".")
}

// FilterOnPort returns the mail filter of Carbonio that listens on a TCP port, or nil.
func FilterOnPort(port int) *programs.Program {
	for _, filter := range []*programs.Program{programs.Amavis, programs.OpenDKIM, programs.Milter} {
		if slices.Contains(filter.Ports, port) {
			return filter
		}
	}
	return nil
}
