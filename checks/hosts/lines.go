package hosts

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// line writes a line as the manual wants it: the address, the full name, the
// short name, then any other names, each once.
func line(a netip.Addr, names ...string) string {
	full := names[max(slices.IndexFunc(names, func(n string) bool { return strings.Contains(n, ".") }), 0)]
	out := []string{unknown}
	if a.IsValid() {
		out[0] = a.String()
	}
	written := map[string]bool{}
	for _, n := range append([]string{full, short(full)}, names...) {
		if !written[n] {
			written[n] = true
			out = append(out, n)
		}
	}
	return strings.Join(out, " ")
}

func short(name string) string {
	out, _, _ := strings.Cut(name, ".")
	return out
}

// unknown is the placeholder for an address that a person must fill in.
const unknown = "ADDRESS"

// Evidence shows few of many lines or names, and of each no more than is wide.
const (
	few  = 4
	wide = 200
)

// shown are the first few lines.
func shown(lines ...platform.HostsLine) string {
	var out []string
	for _, l := range lines {
		out = append(out, strings.TrimSpace(l.Raw))
	}
	return joined(out, "\n")
}

// some are the first few names or addresses.
func some[T any](all []T) string { return joined(all, ", ") }

func joined[T any](all []T, separator string) string {
	var out []string
	for _, one := range all[:min(len(all), few)] {
		out = append(out, clip(fmt.Sprint(one)))
	}
	if more := len(all) - few; more > 0 {
		out = append(out, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(out, separator)
}

func clip(s string) string {
	if len(s) > wide {
		return strings.ToValidUTF8(s[:wide], "") + "…"
	}
	return s
}

// internal is the private IPv4 address of a node; none when it has several.
func internal(addresses []netip.Addr) netip.Addr {
	private := xslices.Filter(addresses, func(a netip.Addr) bool { return a.Is4() && a.IsPrivate() })
	if len(private) != 1 {
		return netip.Addr{}
	}
	return private[0]
}

// outer is the address, unless it is a loopback one: that was read from the very
// file that is wrong.
func outer(a netip.Addr) netip.Addr {
	if a.IsLoopback() {
		return netip.Addr{}
	}
	return a
}
