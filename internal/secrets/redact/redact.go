// Package redact rewrites the strings in encoded observations, above all to remove secrets.
package redact

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/secrets"
)

// serverTextJSONKey is the JSON key under which peer.Contact and [checks.ProbeError] store free text from a peer.
const serverTextJSONKey = "words"

// otherTextJSONKeys are the further keys under which probes store the text of another program.
var otherTextJSONKeys = []string{
	"because", "could_not_start_because", "details", "error", errorlines.JSONKey, "failed", "last", "message", "output", "reason",
	"refused", "reply", "sample", "socket_error", "stderr", "unlisted", "unopened", "unread", "unseen",
}

// isFreeText reports whether a string is the text of another program, from which even a weak password is removed.
// A single word under one of the further keys may be a code that a judge compares.
func isFreeText(key, text string) bool {
	return key == serverTextJSONKey || slices.Contains(otherTextJSONKeys, strings.ToLower(key)) && strings.Contains(text, " ")
}

// Observation removes the known secrets, and anything that has the form of a secret, from the observation.
// Servers repeat their input in error messages and elsewhere. Redacting here means that no module can forget it.
func Observation(observation *checks.Observation, known *secrets.Set) {
	RewriteObservationStrings(observation, func(key, text string) string {
		if isFreeText(key, text) {
			return known.RedactText(text)
		}
		return known.RedactData(text)
	})
}

// Secrets applies [Observation] to the observations of a node that did not know the secret values.
func Secrets(observations []checks.Observation, values []string) {
	var known secrets.Set
	for _, value := range values {
		known.Add(value)
	}

	var names []string
	for _, observation := range observations {
		names = append(names, observation.Target.Name, observation.Target.Node, observation.Target.Address)
	}
	known.KeepNames(names)

	for i := range observations {
		Observation(&observations[i], &known)
	}
}

// RewriteObservationStrings applies rewrite to every string in the observation's data, and to the text of its probe
// error. It does not modify memory that copies of the observation share.
func RewriteObservationStrings(observation *checks.Observation, rewrite func(key, text string) string) {
	observation.Data = MapJSONStrings(observation.Data, rewrite)

	if observation.Unseen != nil {
		probeErr := *observation.Unseen
		probeErr.Words = rewrite(serverTextJSONKey, probeErr.Words)
		probeErr.Sample = rewrite(serverTextJSONKey, probeErr.Sample)
		observation.Unseen = &probeErr
	}
}

// MapJSONStrings returns the JSON document with every string replaced by the result of the callback rewrite. For the
// field "name": "value", it calls rewrite("", "name") and then rewrite("name", "value"). A string in an array is passed
// with the most recent field name. The function returns nil if a string is malformed, which means that a probe's own
// marshaller is broken.
func MapJSONStrings(document []byte, rewrite func(key, text string) string) []byte {
	var rewritten bytes.Buffer
	var lastKey, text string

	rest := document
	for {
		start := bytes.IndexByte(rest, '"')
		if start < 0 {
			break
		}
		rewritten.Write(rest[:start])

		literal := leadingJSONString(rest[start:])
		rest = rest[start+len(literal):]
		if json.Unmarshal(literal, &text) != nil {
			return nil
		}

		key := lastKey
		if isKey := bytes.HasPrefix(rest, []byte(":")); isKey {
			key = ""
			lastKey = text
		}
		if replacement := rewrite(key, text); replacement != text {
			literal, _ = json.Marshal(replacement) // Marshalling a string cannot fail.
		}
		rewritten.Write(literal)
	}

	if rewritten.Len() == 0 {
		return document
	}
	rewritten.Write(rest)
	return rewritten.Bytes()
}

// leadingJSONString returns the string literal at the start of text, including its quotes.
func leadingJSONString(text []byte) []byte {
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return text[:i+1]
		}
	}
	return text
}
