package platform

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform/text"
)

// These are the problems that a line of /etc/hosts can have, as stored in [HostsLine.Problem].
const (
	// HostsProblemReversed means that the name precedes the address, as it does in the Carbonio manual's own example.
	HostsProblemReversed = "reversed"
	// HostsProblemNotAddress means that the line does not start with an IP address, and is not reversed.
	HostsProblemNotAddress = "not an address"
	// HostsProblemNoName means that the line consists of an address alone.
	HostsProblemNoName = "no name"
	// HostsProblemBadName means that one of the names on the line is not a valid host name.
	HostsProblemBadName = "bad name"
)

// A HostsLine is a line of /etc/hosts that is neither blank nor a comment.
type HostsLine struct {
	Line int    `json:"line"` // Line is the line number, counted from 1.
	Raw  string `json:"raw"`  // Raw is the text of the line without its line ending.

	// Address is the IP address on the line. It is also set if the line has name and address reversed.
	Address netip.Addr `json:"address,omitzero"`

	// Names lists the host names on the line in their original order and case, including invalid names.
	Names []string `json:"names,omitempty"`

	// Problem is one of the HostsProblem constants, or empty if the line is well-formed.
	Problem string `json:"problem,omitempty"`
}

// IsUsedByResolver reports whether the system resolver accepts the line.
// hosts(5) requires an address followed by a name, but the resolver does not validate the names.
func (l HostsLine) IsUsedByResolver() bool {
	return l.Problem == "" || l.Problem == HostsProblemBadName
}

// ParseHosts returns the entries in the content of an /etc/hosts file. It never fails; a malformed line has its
// Problem set. CRLF endings and a byte order mark before a comment are harmless. A byte order mark before an
// address makes the line invalid, as it does for the C library.
func ParseHosts(content string) []HostsLine {
	var lines []HostsLine
	lineNumber := 0
	for raw := range strings.Lines(content) {
		lineNumber++
		raw = strings.TrimRight(raw, "\r\n")

		entry, _, _ := strings.Cut(raw, "#")
		if fields := text.Fields(entry); len(fields) > 0 && text.TrimBlanks(entry) != text.ByteOrderMark {
			lines = append(lines, parseHostsLine(lineNumber, raw, fields))
		}
	}
	return lines
}

// parseHostsLine returns the entry for a line of /etc/hosts whose words are fields, which must not be empty.
func parseHostsLine(lineNumber int, raw string, fields []string) HostsLine {
	line := HostsLine{Line: lineNumber, Raw: raw}

	if address, err := netip.ParseAddr(fields[0]); err == nil {
		line.Address = address
		line.Names = fields[1:]
		if len(line.Names) == 0 {
			line.Problem = HostsProblemNoName
		} else if !xslices.All(line.Names, isValidHostsFileName) {
			line.Problem = HostsProblemBadName
		}
		return line
	}

	// Aliases may stand before the address too. The short name tells such a line from a comment that lacks its "#".
	for i := 1; i < len(fields) && (i == 1 || strings.EqualFold(fields[1], ShortHostname(fields[0]))); i++ {
		if address, err := netip.ParseAddr(fields[i]); err == nil {
			line.Address = address
			line.Names = slices.Delete(slices.Clone(fields), i, i+1)
			line.Problem = HostsProblemReversed
			return line
		}
	}

	line.Names = fields
	line.Problem = HostsProblemNotAddress
	return line
}

// AddressesByHostName returns the addresses of each lower-cased name in /etc/hosts, in file order.
// It skips the lines that the system resolver ignores.
func AddressesByHostName(lines []HostsLine) map[string][]netip.Addr {
	addresses := map[string][]netip.Addr{}
	for _, line := range lines {
		if !line.IsUsedByResolver() {
			continue
		}

		for _, name := range line.Names {
			name = strings.ToLower(name)
			if !slices.Contains(addresses[name], line.Address) {
				addresses[name] = append(addresses[name], line.Address)
			}
		}
	}
	return addresses
}

// isValidHostsFileName reports whether name is a host name in the form in which programs look it up:
// not an IP address, and without a trailing dot. Underscores violate RFC 1123, but are accepted because
// they are common and harmless.
func isValidHostsFileName(name string) bool {
	if _, err := netip.ParseAddr(name); err == nil || len(name) > maxHostNameBytes {
		return false
	}

	labels := strings.Split(strings.ReplaceAll(name, "_", "-"), ".")
	return xslices.All(labels, func(label string) bool { return isValidDNSLabel(strings.Trim(label, "-")) })
}
