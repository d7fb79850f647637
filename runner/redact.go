package runner

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/errorlines"
	"carbonio-check/internal/secrets"
	"carbonio-check/platform"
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

// registerKnownSecrets registers the configured logins and the credentials in Carbonio's files, whether or not a
// selected probe needs them. It gives up on a file system that does not respond within the timeout.
func registerKnownSecrets(ctx context.Context, host checks.Host, logins []platform.SecretRef, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	// The errors are ignored, because the probes that need a secret report why it cannot be read.
	_, _ = callWithRecoverAndTimeout(ctx, 0, func() (struct{}, error) {
		secrets.RegisterInstalled(host)
		for _, login := range logins {
			if host.Secret != nil {
				_, _ = host.Secret(login)
			}
		}
		return struct{}{}, nil
	})
}

// redactObservation removes the known secrets, and anything that has the form of a secret, from the observation.
// Servers repeat their input in error messages and elsewhere. Redacting here means that no module can forget it.
func redactObservation(observation *checks.Observation, known *secrets.Set) {
	rewriteObservationStrings(observation, func(key, text string) string {
		if isFreeText(key, text) {
			return known.RedactText(text)
		}
		return known.RedactData(text)
	})
}

// rewriteObservationStrings applies rewrite to every string in the observation's data, and to the text of its probe
// error. It does not modify memory that copies of the observation share.
func rewriteObservationStrings(observation *checks.Observation, rewrite func(key, text string) string) {
	observation.Data = mapJSONStrings(observation.Data, rewrite)

	if observation.Unseen != nil {
		probeErr := *observation.Unseen
		probeErr.Words = rewrite(serverTextJSONKey, probeErr.Words)
		probeErr.Sample = rewrite(serverTextJSONKey, probeErr.Sample)
		observation.Unseen = &probeErr
	}
}

// mapJSONStrings returns the JSON document with every string replaced by the result of the callback rewrite. For the
// field "name": "value", it calls rewrite("", "name") and then rewrite("name", "value"). A string in an array is passed
// with the most recent field name. The function returns nil if a string is malformed, which means that a probe's own
// marshaller is broken.
func mapJSONStrings(document []byte, rewrite func(key, text string) string) []byte {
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
