package dns

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform/text"
)

const (
	resolvConfPath = "/etc/resolv.conf"
	// upstreamResolvConfPath is where systemd-resolved lists the servers that it forwards to (systemd-resolved(8)).
	upstreamResolvConfPath = "/run/systemd/resolve/resolv.conf"
)

const (
	nameserverKeyword = "nameserver"
	// maxNameservers is the number of nameserver lines that the C library uses (resolv.conf(5)).
	maxNameservers = 3
	// defaultNameserver is the server that the C library queries if resolv.conf lists none (resolv.conf(5)).
	defaultNameserver = "127.0.0.1"
)

// resolvedNoServersComment is the line that systemd-resolved writes to its resolv.conf when it has no server to query
// (systemd, src/resolve/resolved-resolv-conf.c). If its only server is on a port other than 53, the file lists neither
// that server nor this line.
const resolvedNoServersComment = "# No DNS servers known."

// resolvConf is the resolver configuration of a node, as the C library understands /etc/resolv.conf.
type resolvConf struct {
	// Servers are the name servers that the C library queries, in order.
	Servers []string `json:"servers"`
	// UsesDefault is set if the file lists no valid server, so that the C library falls back to 127.0.0.1.
	UsesDefault bool `json:"default,omitempty"`
	// BrokenLink is the target of /etc/resolv.conf, if that is a symbolic link to a file that does not exist.
	BrokenLink string `json:"broken_link,omitempty"`
	// SurplusServers are listed after the third nameserver line, so they are never queried.
	SurplusServers []string `json:"ignored,omitempty"`
	// BadLines are the nameserver lines that the C library ignores, in the form "line 3: TEXT".
	BadLines []string `json:"bad,omitempty"`
	// Upstream are the servers to which systemd-resolved forwards queries. It is empty if the node does not use it.
	Upstream []string `json:"upstream,omitempty"`
	// TrailingServers are the extra addresses after the first one on a nameserver line.
	// The C library never queries them.
	TrailingServers []string `json:"beside,omitempty"`
	// Flaw is an invisible character or an encoding problem that hides a server from the C library.
	Flaw text.EncodingProblem `json:"flaw,omitzero"`
	// NoUpstream is set if systemd-resolved reports that it has no server to forward to.
	NoUpstream bool `json:"alone,omitempty"`
	// InterfaceAddresses are the IPv4 addresses of the node's interfaces except loopback.
	InterfaceAddresses []string `json:"own,omitempty"`
}

// isSystemdResolvedStub reports whether server is one of the local listeners of systemd-resolved.
func isSystemdResolvedStub(server string) bool {
	return server == "127.0.0.53" || server == "127.0.0.54"
}

// serversBehindStub returns up to maxNameservers of the node's name servers. In place of systemd-resolved's local
// listener (the stub), it returns the servers to which systemd-resolved forwards, if they are known.
func (c resolvConf) serversBehindStub() []string {
	servers := xslices.Filter(c.Servers, func(server string) bool {
		return len(c.Upstream) == 0 || !isSystemdResolvedStub(server)
	})
	servers = xslices.SortedUnique(slices.Concat(servers, c.Upstream))
	return servers[:min(len(servers), maxNameservers)]
}

// encodingHidesAllServers reports whether an encoding problem keeps the C library from using any listed server.
func (c resolvConf) encodingHidesAllServers() bool {
	return c.UsesDefault && c.Flaw != text.EncodingProblem{}
}

func resolvConfTargets(checks.Scope, checks.Host) ([]checks.Target[checks.NoParams], error) {
	return []checks.Target[checks.NoParams]{{Name: resolvConfPath}}, nil
}

func observeResolvConf(_ context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (resolvConf, error) {
	conf, err := readResolvConf(host)
	conf.InterfaceAddresses = listInterfaceAddresses(host)
	return conf, err
}

// listInterfaceAddresses returns the node's IPv4 addresses except loopback, or nil if they cannot be read.
// A failure to read them is not an error, because the judge uses them only to rule addresses out.
func listInterfaceAddresses(host checks.Host) []string {
	if host.Machine == nil {
		return nil
	}

	var addresses []string
	interfaces, _ := host.Machine.Interfaces()
	for _, iface := range interfaces {
		for _, prefix := range iface.Addresses {
			address := prefix.Addr().Unmap()
			if address.Is4() && !iface.Loopback && !address.IsLoopback() && len(addresses) < maxValuesPerAnswer {
				addresses = append(addresses, address.String())
			}
		}
	}
	return addresses
}

// readResolvConf returns the node's resolver configuration, including the servers to which systemd-resolved forwards.
// Those servers must be queried directly, because systemd-resolved also answers from /etc/hosts and so can hide what
// DNS really returns.
func readResolvConf(host checks.Host) (resolvConf, error) {
	content, err := host.ReadFile(resolvConfPath)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return resolvConf{}, err
	}

	conf := parseResolvConf(content)
	if err != nil {
		conf.BrokenLink, _ = fs.ReadLink(host.Files, resolvConfPath[1:]) // This fails if the file is just missing.
	}
	conf.Flaw = findResolvConfEncodingProblem(content)
	conf.TrailingServers = findExtraAddressesOnLine(content, conf.Servers)
	if len(conf.Servers) == 0 {
		conf.UsesDefault = true
		conf.Servers = []string{defaultNameserver}
	}

	if slices.ContainsFunc(conf.Servers, isSystemdResolvedStub) {
		if content, err := host.ReadFile(upstreamResolvConfPath); err == nil {
			upstream := parseResolvConf(content)
			conf.Upstream = slices.Concat(upstream.Servers, upstream.SurplusServers)
			conf.NoUpstream = strings.Contains("\n"+content, "\n"+resolvedNoServersComment)
		}
	}
	return conf, nil
}

// findResolvConfEncodingProblem returns the invisible character or encoding problem that changes how the C library
// reads the nameserver lines, or the zero value if there is none.
func findResolvConfEncodingProblem(content string) text.EncodingProblem {
	flaw, _ := text.FindMisreading(content, func(content string) any {
		// Compare the servers and the number of invalid lines, to see whether an invisible character changes how the
		// file is parsed. The number matters because the parser does not even count a line as invalid if such a
		// character stands before "nameserver".
		conf := parseResolvConf(content)
		return []any{conf.Servers, len(conf.BadLines)}
	})
	return flaw
}

// findExtraAddressesOnLine returns the addresses that follow the first address on a nameserver line. The C library
// ignores them. The argument used lists the servers that the C library does query. The result is cut so that both lists
// together stay within the library's limit of three servers.
func findExtraAddressesOnLine(content string, used []string) []string {
	var trailing []string
	for line := range strings.Lines(content) {
		fields := text.Fields(strings.ReplaceAll(line, ",", " "))
		if len(fields) < 3 || fields[0] != nameserverKeyword {
			continue
		}

		for _, field := range fields[2:] {
			address, err := netip.ParseAddr(field)
			if err != nil {
				break // The rest of the line is a comment.
			}
			known := slices.Concat(used, trailing)
			if !slices.Contains(known, address.String()) && len(known) < maxNameservers {
				trailing = append(trailing, address.String())
			}
		}
	}
	return trailing
}

// parseResolvConf returns the servers and the ignored nameserver lines in content, following glibc
// (resolv/res_init.c). Only the first three valid lines count, even if they repeat a server.
func parseResolvConf(content string) resolvConf {
	var conf resolvConf
	validLines := 0
	for i, line := range strings.Split(content, "\n") {
		line, _, _ = strings.Cut(line, "\x00")
		if !looksLikeNameserverLine(line) {
			continue
		}

		server, valid := parseNameserverLine(line)
		isNew := !slices.Contains(conf.Servers, server)
		switch {
		case !valid:
			if len(conf.BadLines) < maxValuesPerAnswer {
				conf.BadLines = append(conf.BadLines, fmt.Sprintf("line %d: %s", i+1, checks.TruncateErrorDetail(line)))
			}
		case validLines >= maxNameservers:
			if isNew && !slices.Contains(conf.SurplusServers, server) && len(conf.SurplusServers) < maxValuesPerAnswer {
				conf.SurplusServers = append(conf.SurplusServers, server)
			}
		default:
			validLines++
			if isNew {
				conf.Servers = append(conf.Servers, server)
			}
		}
	}
	return conf
}

// looksLikeNameserverLine reports whether line starts with "nameserver", ignoring case and indentation.
func looksLikeNameserverLine(line string) bool {
	line = strings.TrimLeft(line, " \t\v\f")
	return len(line) >= len(nameserverKeyword) && strings.EqualFold(line[:len(nameserverKeyword)], nameserverKeyword)
}

// parseNameserverLine returns the server on a nameserver line, or false if glibc ignores the line.
// The keyword must start the line and be followed by a blank. The address runs up to the next blank, so a port, a
// comment or a carriage return directly after it makes the line invalid.
func parseNameserverLine(line string) (string, bool) {
	rest, found := strings.CutPrefix(line, nameserverKeyword)
	address := strings.TrimLeft(rest, " \t")
	if !found || address == rest {
		return "", false
	}

	if end := strings.IndexAny(address, " \t"); end >= 0 {
		address = address[:end]
	}
	return parseNameserverAddress(address)
}

// parseNameserverAddress returns the canonical form of an address that inet_aton(3) or inet_pton(3) accepts.
func parseNameserverAddress(s string) (string, bool) {
	if address, ok := parseInetAton(s); ok {
		return address.String(), true
	}
	if address, err := netip.ParseAddr(s); err == nil && address.Zone() != "" {
		return s, true
	}

	withoutZone, _, _ := strings.Cut(s, "%") // glibc ignores an IPv6 zone that it cannot use.
	address, err := netip.ParseAddr(withoutZone)
	return address.String(), err == nil && address.Is6()
}

// parseInetAton returns the IPv4 address in s, accepting the legacy forms of inet_aton(3). Those have one to four
// numbers in decimal, octal or hexadecimal, of which the last fills the remaining bytes.
func parseInetAton(s string) (netip.Addr, bool) {
	parts := strings.Split(s, ".")
	if len(parts) > 4 {
		return netip.Addr{}, false
	}

	var bits uint64
	for i, part := range parts {
		// Go accepts numbers such as 1_0, 0b1 and 0o7, but C does not.
		hasGoPrefix := len(part) > 1 && part[0] == '0' && strings.ContainsAny(part[1:2], "bBoO")
		if hasGoPrefix || strings.Contains(part, "_") {
			return netip.Addr{}, false
		}

		limit := uint64(1) << 8
		shift := 8 * (3 - i)
		if i == len(parts)-1 {
			limit = 1 << (8 * (5 - len(parts)))
			shift = 0
		}

		value, err := strconv.ParseUint(part, 0, 64)
		if err != nil || value >= limit {
			return netip.Addr{}, false
		}
		bits |= value << shift
	}
	return netip.AddrFrom4([4]byte{byte(bits >> 24), byte(bits >> 16), byte(bits >> 8), byte(bits)}), true
}
