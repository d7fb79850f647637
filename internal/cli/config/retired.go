package config

import (
	"slices"
	"strings"

	"carbonio-check/platform"
)

// retiredKeys lists the dotted keys that earlier releases accepted. They are dropped as a file is read, so that a stored
// configuration still loads, and the rest of the program knows only today's keys.
var retiredKeys = []string{
	"mailbox.server", // The round trip finds the IMAP servers itself.
	"notify.style",   // Alerts have one style.
}

// dropRetiredKeys removes the retired keys from the value of a dotted key, if that is a mapping.
func dropRetiredKeys(dottedKey string, node *platform.YAMLNode) {
	if !platform.IsYAMLMapping(node) {
		return
	}

	var kept []*platform.YAMLNode
	for pair := range slices.Chunk(node.Content, 2) {
		if !slices.Contains(retiredKeys, strings.TrimPrefix(dottedKey+"."+pair[0].Value, ".")) {
			kept = append(kept, pair...)
		}
	}
	node.Content = kept
}
