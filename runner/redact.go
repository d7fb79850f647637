package runner

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"unicode"

	"carbonio-check/checks"
	"carbonio-check/internal/secrets"
	"carbonio-check/platform"
)

// A secretRedactor collects the credentials that probes use during a run, and removes them from observations.
// Servers repeat their input in error messages and elsewhere. Redacting here means that no module can forget it.
type secretRedactor struct {
	targetNames []string // the names, nodes and addresses of all targets in the run

	mu      sync.Mutex
	secrets []registeredSecret
}

// A registeredSecret is a credential, or one of its encodings.
type registeredSecret struct {
	value string
	// isSafeToRedactEverywhere is set if the value cannot be mistaken for ordinary data, and so is removed everywhere.
	// A password such as "carbonio" is also part of many host names, and an altered host name would be judged wrongly.
	// Such a password is removed only from free text that servers sent.
	isSafeToRedactEverywhere bool
}

const (
	// minUnambiguousSecretBytes is the length below which a secret might also occur in ordinary data.
	minUnambiguousSecretBytes = 8
	// minTruncatedSecretBytes is the length of the shortest partial secret that is redacted. A text ends in a partial
	// secret if the text was cut off in the middle of the secret.
	minTruncatedSecretBytes = 4
)

// serverTextJSONKey is the JSON key under which peer.Contact and [checks.ProbeError] store free text from a peer.
const serverTextJSONKey = "words"

// register adds a secret, along with the encodings in which a server might repeat it.
func (r *secretRedactor) register(value string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, encoded := range secrets.Encodings(value) {
		isRegistered := slices.ContainsFunc(r.secrets, func(s registeredSecret) bool { return s.value == encoded })
		if !isRegistered {
			r.secrets = append(r.secrets, registeredSecret{encoded, r.isSafeToRedactEverywhere(encoded)})
		}
	}
}

// isSafeToRedactEverywhere reports whether a secret is long, is not a plain word, and is not part of a target's name.
func (r *secretRedactor) isSafeToRedactEverywhere(value string) bool {
	return len(value) >= minUnambiguousSecretBytes &&
		strings.ContainsFunc(value, func(c rune) bool { return !unicode.IsLetter(c) }) &&
		!slices.ContainsFunc(r.targetNames, func(name string) bool { return strings.Contains(name, value) })
}

// redact removes the registered secrets, and anything that has the form of a secret, from the observation.
func (r *secretRedactor) redact(observation *checks.Observation) {
	r.mu.Lock()
	secrets := slices.Clone(r.secrets)
	r.mu.Unlock()

	rewriteObservationStrings(observation, func(key, text string) string {
		text = platform.Redact(text)

		isPeerText := key == serverTextJSONKey
		for _, secret := range secrets {
			if secret.isSafeToRedactEverywhere || isPeerText {
				text = strings.ReplaceAll(text, secret.value, platform.RedactionMarker)
			}
			if isPeerText {
				text = redactTruncatedSecret(text, secret.value)
			}
		}
		return text
	})
}

// redactTruncatedSecret redacts a partial secret at the end of the text, such as "hunt" for the secret "hunter2". A
// server's text is truncated when it is recorded, and the cut may fall within a secret.
func redactTruncatedSecret(text, secret string) string {
	trimmed := strings.TrimSuffix(text, "…")
	for length := min(len(secret)-1, len(trimmed)); length >= minTruncatedSecretBytes; length-- {
		if before, ok := strings.CutSuffix(trimmed, secret[:length]); ok {
			return before + platform.RedactionMarker
		}
	}
	return text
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
