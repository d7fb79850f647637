package config

import (
	"slices"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// serverKeys are the dotted keys whose values name a mail server. A retired key must still be valid YAML.
var serverKeys = []string{"relay_host", "mailbox.server", "notify.mail.server"}

// bracketedServerPattern captures a key, and its value of the form [HOST] or [HOST]:PORT.
var bracketedServerPattern = lazyregexp.New(`(\b(?:relay_host|server):[ \t]+)(\[[\w.:%-]+\](?::\w+)?)`)

// quoteBracketedServers returns the content of a file with quotes around each server that is written as in Postfix's
// main.cf. In YAML, [HOST] would be a list, and [HOST]:PORT a syntax error.
func quoteBracketedServers(content string) string {
	allQuoted := bracketedServerPattern.ReplaceAllString(content, `$1"$2"`)
	if allQuoted == content {
		return content
	}

	// The pattern also matches within other values, such as a site command, which must not change. To find the real
	// keys, parse a copy without the brackets, which is valid wherever they stood.
	unbracketed := bracketedServerPattern.ReplaceAllString(content, "${1}host")
	documents, err := platform.ParseYAMLDocuments("", unbracketed)
	if err != nil {
		return unbracketed // The file has another syntax error, which is the one to report.
	}

	lines := strings.Split(content, "\n")
	quotedLines := strings.Split(allQuoted, "\n")
	for _, doc := range documents {
		for _, number := range findServerLines("", doc.Root) {
			if number <= len(lines) { // YAML knows more line breaks than \n.
				lines[number-1] = quotedLines[number-1]
			}
		}
	}
	return strings.Join(lines, "\n")
}

// findServerLines returns the line numbers of the servers in node, which is the value of a dotted key.
func findServerLines(dottedKey string, node *platform.YAMLNode) []int {
	if slices.Contains(serverKeys, dottedKey) {
		return []int{node.Line}
	}
	if !platform.IsYAMLMapping(node) {
		return nil
	}

	var lines []int
	for pair := range slices.Chunk(node.Content, 2) {
		lines = append(lines, findServerLines(strings.TrimPrefix(dottedKey+"."+pair[0].Value, "."), pair[1])...)
	}
	return lines
}
