package errorlines

// This file removes from a line what differs between equal errors, and what must not be shown.

import (
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"carbonio-check/internal/x/lazyregexp"
)

const (
	maxLineBytes = 300
	omission     = "…"
)

var (
	// prefixPattern matches one of the parts that precede a message: a time, or the ID of a process or a thread.
	prefixPattern = lazyregexp.New(`^(?:` +
		`\[?\d{4}[-/]\d\d[-/]\d\d[T ]+\d\d?:\d\d:\d\d(?:[.,]\d+)?(?:Z|[+-]\d\d:?\d\d| (?:[A-Z]{1,3}T|UTC|[+-]\d+)\b)?\]?|` +
		`(?:\w{3} )?\w{3} [ \d]\d \d\d:\d\d:\d\d(?:\.\d+)?(?: \d{4} ->)?|\d\d:\d\d:\d\d[.,]\d+|` +
		`\[\d+(?:-\d+)?\]|\d+ (\[[A-Z])|[0-9a-f]{8}\.[0-9a-f]{8} 0x[0-9a-f]+|==>|nginx:|post[a-z]+(?:/[\w-]+)*:|` +
		`\[[\w #.-]+\] +(TRACE|DEBUG|INFO|WARN|ERROR|FATAL)` +
		`) *`)
	// contextPattern matches what follows the level: nginx's process and connection, Erlang's process, or the thread and
	// the account in the mailbox's log.
	contextPattern = lazyregexp.New(`^(?:(\[\w+\] )(?:\d+#\d+: (?:\*\d+ )?|<[\d.]+> )|([A-Z]+ ) *\[[^\]]*\] \[[^\]]*\] )`)
	colourPattern  = lazyregexp.New("\x1b\\[[0-9;]*m")

	// dataPattern matches the start of the part of a line that may hold a request, a statement or stored data.
	dataPattern = lazyregexp.New(`,? (?:client|request|login|subrequest|referrer): |` +
		`"?\b(?:GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS|PROPFIND|REPORT|CONNECT) +(?:/|https?:)|\b(?:url|uri|filter)=|` +
		`\b(?i:select\s.*\sfrom|insert\s+into|replace\s+into|update\s+\S+\s+set|delete\s+from)\s|\bSELECT\s|` +
		`\b(?:CREATE|ALTER|DROP) +[A-Z]{4,}\b|\bKey \(|\bFailing row |\bDuplicate entry |\b(?i:subject)[:=]`)
	// secretSettingPattern matches a setting whose value follows, as in the error of a parser that quotes its input.
	secretSettingPattern = lazyregexp.New(`(?i)(?:_pw|_pass|_password|_secret|rootpw)\b["']?[ =:]`)
	// upstreamPattern matches the server to which nginx passed a request.
	upstreamPattern = lazyregexp.New(`, upstream: "(?:\w+://)?([\w.:\[\]-]+)`)

	accountPattern  = lazyregexp.New(`[^\s'@]@[^\s'@]|%40|\buid=`)
	instancePattern = lazyregexp.New(`^[\w-]+@[\w.-]+\.(?:service|socket):?$`)
	addressPattern  = lazyregexp.New(`\d{1,3}(?:\.\d{1,3}){3}|[0-9a-fA-F]{0,4}(?::[0-9a-fA-F]{0,4}){2,8}`)
	// configuredPattern matches the end of a text after which a program names an address from its configuration.
	configuredPattern = lazyregexp.New(`(?i)(?:\b(?:bind|listen|dial|join|advertis|interface|upstream)\S*|` +
		`\bconnect\S* to|\bserver at)(?: \S+){0,3} \S*$|://\[?$`)
	clientPattern = lazyregexp.New(`(?i)(?:\b(?:from|client|peer|remote)\S* |\b(?:from|client|peer|remote|o?ip)=|->)\S*$`)
)

// trimPrefixes returns a line's level and message.
func trimPrefixes(line string) string {
	line = strings.TrimSpace(colourPattern.ReplaceAllString(line, ""))
	for prefixPattern.MatchString(line) {
		prefix := prefixPattern.FindStringSubmatch(line)
		if level := prefix[1] + prefix[2]; level != "" {
			line = line[strings.LastIndex(prefix[0], level):]
			break
		}
		line = line[len(prefix[0]):]
	}
	return contextPattern.ReplaceAllString(line, "$1$2")
}

// clean returns the line as it may be shown. The parameter own lists the node's addresses.
func clean(line string, own []netip.Addr) string {
	line = strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, trimPrefixes(line))

	var cleaned string
	for word := range strings.FieldsSeq(cutData(line)) {
		isAccount := accountPattern.MatchString(word) && !instancePattern.MatchString(word)
		if isAccount || hasClientAddress(cleaned, word, own) {
			word = omission
		} else if address, _, hasQuery := strings.Cut(word, "?"); hasQuery && strings.Contains(address, "://") {
			word = address
		}

		if len(cleaned)+len(word) > maxLineBytes {
			return cleaned + omission
		}
		cleaned += word + " "
	}
	return strings.TrimSpace(cleaned)
}

// cutData returns the line up to the word in which a request, a statement or the value of a secret setting starts.
func cutData(line string) string {
	if setting := secretSettingPattern.FindStringIndex(line); setting != nil {
		line = line[:setting[1]-1] + " " + omission
	}

	data := dataPattern.FindStringIndex(line)
	if data == nil {
		return line
	}

	start := data[0]
	if line[start] == ',' { // nginx appends the client, the request and the upstream server.
		if upstream := upstreamPattern.FindStringSubmatch(line[start:]); upstream != nil {
			return line[:start] + ", upstream " + upstream[1]
		}
		return line[:start]
	}
	return line[:strings.LastIndex(line[:start+1], " ")+1] + omission
}

// hasClientAddress reports whether a word has an IP address that may be a client's. That is every address, unless it is
// the node's own or the text before it shows that the program has it from its configuration. The latter matters after a change
// of address, when the old one is the reason for the failure.
func hasClientAddress(before, word string, own []netip.Addr) bool {
	for _, text := range addressPattern.FindAllString(word, -1) {
		address, isAddress := parseAddress(text)
		if !isAddress || address.IsLoopback() || address.IsUnspecified() || slices.Contains(own, address) {
			continue
		}

		context := before + word[:strings.Index(word, text)]
		if !configuredPattern.MatchString(context) || clientPattern.MatchString(context) {
			return true
		}
	}
	return false
}

// parseAddress parses an IP address, which may be followed by a colon or a port.
func parseAddress(text string) (netip.Addr, bool) {
	address, err := netip.ParseAddr(text)
	if end := strings.LastIndex(text, ":"); err != nil && end > 0 {
		address, err = netip.ParseAddr(text[:end])
	}
	return address, err == nil
}
