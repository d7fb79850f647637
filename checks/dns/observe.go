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
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

const (
	hostsFile    = "/etc/hosts"
	resolvFile   = "/etc/resolv.conf"
	resolvedFile = "/run/systemd/resolve/resolv.conf" // systemd-resolved(8)
)

// The C library asks the first three servers and no others; without any it asks the
// machine itself (resolv.conf(5)).
const (
	maxServers    = 3
	defaultServer = "127.0.0.1"
)

// resolvConf is what /etc/resolv.conf makes the machine do.
type resolvConf struct {
	Servers  []string `json:"servers"`            // asked, in this order
	Default  bool     `json:"default,omitempty"`  // the file lists none
	Ignored  []string `json:"ignored,omitempty"`  // listed after the third
	Bad      []string `json:"bad,omitempty"`      // nameserver lines that have no effect: "line 3: …"
	Upstream []string `json:"upstream,omitempty"` // asked by systemd-resolved behind its stub
	// Beside are addresses after the first of a line, which alone is read.
	Beside []string  `json:"beside,omitempty"`
	Flaw   text.Flaw `json:"flaw,omitzero"` // that hides a server
	// Alone: systemd-resolved says that it knows no server to ask.
	Alone bool `json:"alone,omitempty"`
	// Own are the IPv4 addresses of this machine's interfaces except loopback.
	Own []string `json:"own,omitempty"`
}

// hostsLines are the nodes' IPv4 addresses in /etc/hosts, sorted, by name in lower
// case. A node that has only others has none; AAAA is not asked for either.
type hostsLines map[string][]string

// asked are the servers that know what DNS has: those behind systemd-resolved instead of
// its stub.
func (c resolvConf) asked() []string {
	servers := xslices.Filter(c.Servers, func(s string) bool { return len(c.Upstream) == 0 || !stub(s) })
	servers = distinct(slices.Concat(servers, c.Upstream))
	return servers[:min(len(servers), maxServers)]
}

func observeHosts(_ context.Context, host checks.Host, t checks.Target[[]string]) (hostsLines, error) {
	text, err := host.ReadFile(hostsFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	all := platform.HostsMap(platform.ParseHosts(text))
	seen := hostsLines{}
	for _, name := range t.Ask {
		name = strings.ToLower(name)
		if addresses, ok := all[name]; ok {
			v4 := []string{}
			for _, a := range addresses {
				if a == netip.IPv6Loopback() { // the C library takes it for both (glibc nss/nss_files/files-hosts.c)
					a = netip.AddrFrom4([4]byte{127, 0, 0, 1})
				}
				if a.Unmap().Is4() {
					v4 = append(v4, a.Unmap().String())
				}
			}
			seen[name] = distinct(v4)
		}
	}
	return seen, nil
}

func observeConfiguration(_ context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (resolvConf, error) {
	conf, err := readResolvConf(host)
	if host.Machine == nil {
		return conf, err
	}
	interfaces, _ := host.Machine.Interfaces() // without them no address is ruled out
	for _, i := range interfaces {
		for _, p := range i.Addresses {
			if a := p.Addr().Unmap(); a.Is4() && !i.Loopback && !a.IsLoopback() && len(conf.Own) < maxValues {
				conf.Own = append(conf.Own, a.String())
			}
		}
	}
	return conf, err
}

// noServers is the line that systemd-resolved writes when it has no server to ask
// (systemd src/resolve/resolved-resolv-conf.c). One on another port is not in the file,
// and neither is this line then.
const noServers = "# No DNS servers known."

// readResolvConf finds the servers to ask. systemd-resolved's stub also answers from
// /etc/hosts and hides the servers behind it, so these are asked as well.
func readResolvConf(host checks.Host) (resolvConf, error) {
	text, err := host.ReadFile(resolvFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return resolvConf{}, err
	}
	conf := parseResolvConf(text)
	conf.overlooked(text)
	conf.Default = len(conf.Servers) == 0
	if conf.Default {
		conf.Servers = []string{defaultServer}
	}
	if slices.ContainsFunc(conf.Servers, stub) {
		if text, err := host.ReadFile(resolvedFile); err == nil {
			behind := parseResolvConf(text)
			conf.Upstream = slices.Concat(behind.Servers, behind.Ignored)
			conf.Alone = strings.Contains("\n"+text, "\n"+noServers)
		}
	}
	return conf, nil
}

// parseResolvConf reads the nameserver lines as the C library does: the word begins the
// line, a blank follows, and all up to the next blank is the address. A port, a comment
// or a carriage return glued to it make the library ignore the line. Only the first
// three count, and one that is listed twice is two of them (glibc resolv/res_init.c).
func parseResolvConf(text string) (conf resolvConf) {
	n := 0
	for i, line := range strings.Split(text, "\n") {
		line, _, _ = strings.Cut(line, "\x00")
		word := strings.TrimLeft(line, " \t\v\f")
		if len(word) < len(nameserver) || !strings.EqualFold(word[:len(nameserver)], nameserver) {
			continue
		}
		value, found := strings.CutPrefix(line, nameserver)
		address := strings.TrimLeft(value, " \t")
		if end := strings.IndexAny(address, " \t"); end >= 0 {
			address = address[:end]
		}
		server, ok := nameserverAddress(address)
		switch {
		case !found || !strings.ContainsAny(value[:min(len(value), 1)], " \t") || !ok:
			if len(conf.Bad) < maxValues {
				conf.Bad = append(conf.Bad, fmt.Sprintf("line %d: %s", i+1, checks.TruncateDetail(line)))
			}
		case n >= maxServers:
			if !slices.Contains(conf.Servers, server) && !slices.Contains(conf.Ignored, server) && len(conf.Ignored) < maxValues {
				conf.Ignored = append(conf.Ignored, server)
			}
		default:
			n++
			if !slices.Contains(conf.Servers, server) {
				conf.Servers = append(conf.Servers, server)
			}
		}
	}
	return conf
}

const nameserver = "nameserver"

// nameserverAddress reads an address as inet_aton(3), or else inet_pton(3), does.
func nameserverAddress(s string) (string, bool) {
	if a, ok := aton(s); ok {
		return a.String(), true
	}
	address, _, _ := strings.Cut(s, "%") // a zone that does not exist is ignored
	if a, err := netip.ParseAddr(s); err == nil && a.Zone() != "" {
		return s, true
	}
	a, err := netip.ParseAddr(address)
	return a.String(), err == nil && a.Is6()
}

// aton reads the old forms of an IPv4 address too: one to four numbers, decimal, octal
// or hexadecimal, of which the last one fills what is left.
func aton(s string) (netip.Addr, bool) {
	parts := strings.Split(s, ".")
	if len(parts) > 4 {
		return netip.Addr{}, false
	}
	var out uint64
	for i, p := range parts {
		if strings.Contains(p, "_") || len(p) > 1 && p[0] == '0' && strings.ContainsAny(p[1:2], "bBoO") {
			return netip.Addr{}, false // what only Go takes for a number
		}
		last := i == len(parts)-1
		limit := uint64(1) << 8
		if last {
			limit = 1 << (8 * (5 - len(parts)))
		}
		v, err := strconv.ParseUint(p, 0, 64)
		if err != nil || v >= limit {
			return netip.Addr{}, false
		}
		shift := 8 * (3 - i)
		if last {
			shift = 0
		}
		out |= v << shift
	}
	return netip.AddrFrom4([4]byte{byte(out >> 24), byte(out >> 16), byte(out >> 8), byte(out)}), true
}

// stub says whether a server is systemd-resolved on this machine.
func stub(server string) bool { return server == "127.0.0.53" || server == "127.0.0.54" }
