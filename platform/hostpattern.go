package platform

import (
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"unicode"

	"carbonio-check/internal/x/lazyregexp"
)

const (
	maxHostPatternBytes = 1024 // This limit is generous, since a host name has at most 253 bytes.
	maxHostsPerPattern  = 10_000
)

var (
	hostWithPortPattern = lazyregexp.New(`^((?:[^:\[\]]|\[[^\]]*\])+):([0-9]+)$`)
	ipv6WithPortPattern = lazyregexp.New(`^\[([0-9A-Fa-f:.]+)\]:([0-9]+)$`)
)

var (
	errInvalidHostRange  = errors.New("expected a range such as [01:20], [a:c] or [1:10:2]")
	errHostRangeTooLarge = fmt.Errorf("the range has more than %d hosts", maxHostsPerPattern)
)

// parseHostPattern returns the names, at least one, that an Ansible host pattern such as "mta[1:3].example.com:22"
// expands to. The port is empty if the pattern has none.
func parseHostPattern(pattern string) (names []string, port string, err error) {
	if len(pattern) > maxHostPatternBytes {
		return nil, "", fmt.Errorf("expected a hostname, found a word of %d bytes", len(pattern))
	}
	if key, _, isAssignment := strings.Cut(pattern, "="); isAssignment {
		return nil, "", fmt.Errorf(
			"expected a hostname, found a variable (%q): group variables belong in a [group:vars] section",
			key,
		)
	}

	hostPart, port := cutPortSuffix(pattern)
	if port != "" {
		if number, err := strconv.Atoi(port); err != nil || number < 1 || number > 65535 {
			return nil, "", fmt.Errorf("expected a port between 1 and 65535 after %q", hostPart)
		}
	}

	names, err = expandHostRanges(hostPart)
	if err != nil {
		return nil, "", fmt.Errorf("%q: %w", pattern, err)
	}

	for _, name := range names {
		if err := validateHostName(name); err != nil {
			return nil, "", err
		}
	}
	return names, port, nil
}

// cutPortSuffix splits "host:22" or "[::1]:22" into host and port. The port is empty if there is none.
func cutPortSuffix(pattern string) (hostPart, port string) {
	if match := ipv6WithPortPattern.FindStringSubmatch(pattern); match != nil {
		return match[1], match[2]
	}
	if match := hostWithPortPattern.FindStringSubmatch(pattern); match != nil {
		return match[1], match[2]
	}
	return pattern, ""
}

// expandHostRanges returns every name that the ranges in a pattern produce. The last range varies fastest.
func expandHostRanges(pattern string) ([]string, error) {
	prefix, rest, hasRange := strings.Cut(pattern, "[")
	if !hasRange {
		return []string{pattern}, nil
	}

	bounds, suffixPattern, isClosed := strings.Cut(rest, "]")
	if !isClosed {
		return nil, errors.New("expected ] after the range")
	}

	items, err := listHostRangeValues(bounds)
	if err != nil {
		return nil, err
	}
	suffixes, err := expandHostRanges(suffixPattern)
	if err != nil {
		return nil, err
	}
	if len(items)*len(suffixes) > maxHostsPerPattern {
		return nil, errHostRangeTooLarge
	}

	names := make([]string, 0, len(items)*len(suffixes))
	for _, item := range items {
		for _, suffix := range suffixes {
			names = append(names, prefix+item+suffix)
		}
	}
	return names, nil
}

// listHostRangeValues returns the numbers or letters of a range written as "first:last" or "first:last:step".
func listHostRangeValues(bounds string) ([]string, error) {
	parts := strings.Split(bounds, ":")
	if len(parts) == 2 {
		parts = append(parts, "1")
	}
	if len(parts) != 3 {
		return nil, errInvalidHostRange
	}

	step, ok := parseRangeNumber(parts[2])
	if !ok || step == 0 {
		return nil, errInvalidHostRange
	}

	// As in Ansible, a range without a first value starts at 0.
	if parts[0] == "" {
		parts[0] = "0"
	}
	first, last, formatItem, err := parseRangeBounds(parts[0], parts[1])
	if err != nil {
		return nil, err
	}
	if (last-first)/step >= maxHostsPerPattern {
		return nil, errHostRangeTooLarge
	}

	var items []string
	for i := first; i <= last; i += step {
		items = append(items, formatItem(i))
	}
	return items, nil
}

// parseRangeBounds returns the two ends of a numeric or alphabetic range as integers, and a function that formats any
// integer between them. If the first number has leading zeros, every number is padded to its width.
func parseRangeBounds(begin, end string) (first, last int, formatItem func(int) string, err error) {
	width := 1
	if len(begin) > 1 && begin[0] == '0' {
		width = len(begin)
		if len(end) != width {
			return 0, 0, nil, errors.New("expected both ends of the range to have the same width, such as [01:20]")
		}
	}

	first, firstOK := parseRangeNumber(begin)
	last, lastOK := parseRangeNumber(end)
	formatItem = func(i int) string { return fmt.Sprintf("%0*d", width, i) }

	isAlphabetic := len(begin) == 1 && len(end) == 1 && !firstOK && !lastOK
	if isAlphabetic {
		first, last = strings.Index(asciiLetters, begin), strings.Index(asciiLetters, end)
		firstOK, lastOK = first >= 0, last >= 0
		formatItem = func(i int) string { return asciiLetters[i : i+1] }
	}

	if !firstOK || !lastOK {
		return 0, 0, nil, errInvalidHostRange
	}
	if first > last {
		return 0, 0, nil, errors.New("the range ends before it begins")
	}
	return first, last, formatItem, nil
}

// parseRangeNumber returns the value of an unsigned decimal number. It accepts at most nine digits,
// which always fit into an int.
func parseRangeNumber(s string) (int, bool) {
	if s == "" || len(s) > 9 || !hasOnlyCharsFrom(s, decimalDigits) {
		return 0, false
	}

	number, err := strconv.Atoi(s)
	return number, err == nil
}

// validateHostName returns an error if the given name cannot be a host name, or if a shell, ssh or a terminal could
// misinterpret the name. The function is deliberately lenient, because the inventory checks report poor names later.
func validateHostName(name string) error {
	if strings.HasPrefix(name, "-") {
		return fmt.Errorf("expected a hostname, found %q: ssh would treat it as an option", name)
	}
	if _, err := netip.ParseAddr(name); err == nil && !strings.Contains(name, "%") {
		return nil
	}

	for _, r := range name {
		if r == ':' {
			return fmt.Errorf("expected a hostname, or host:port, found %q", name)
		}
		if !strings.ContainsRune(".-_", r) && !unicode.In(r, unicode.L, unicode.Nd, unicode.M) {
			return fmt.Errorf("expected a hostname, found %q: a name cannot contain %q", name, r)
		}
	}

	if hasOnlyCharsFrom(name, ".-_") {
		return fmt.Errorf("expected a hostname, found %q", name)
	}
	return nil
}
