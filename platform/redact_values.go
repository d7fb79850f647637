package platform

import (
	"slices"
	"strings"
)

// minSecretFragmentBytes is the minimum length of a partial secret that is redacted. A partial secret remains at the
// start or end of a text if the text was truncated in the middle of the secret.
const minSecretFragmentBytes = 4

// RedactValues returns text without the given secrets. Call it before the text is truncated.
func RedactValues(text string, secrets []string) string {
	// The longest secret goes first, because a shorter one may be a part of it.
	longestFirst := slices.SortedFunc(slices.Values(secrets), func(a, b string) int { return len(b) - len(a) })

	var replacements []string
	for _, secret := range longestFirst {
		if secret != "" {
			replacements = append(replacements, secret, RedactionMarker)
		}
	}
	return strings.NewReplacer(replacements...).Replace(text)
}

// RedactValuesInExcerpt is like [RedactValues] for a text that may already have been truncated, such as a stored line
// of a command's standard error. If the truncation cut through a secret, the remaining part of that secret is redacted
// too.
func RedactValuesInExcerpt(excerpt string, secrets []string) string {
	var fragments []string
	for _, secret := range secrets {
		for length := minSecretFragmentBytes; length < len(secret); length++ {
			if start := secret[:length]; strings.HasSuffix(excerpt, start) {
				fragments = append(fragments, start)
			}
			if end := secret[len(secret)-length:]; strings.HasPrefix(excerpt, end) {
				fragments = append(fragments, end)
			}
		}
	}
	return RedactValues(excerpt, slices.Concat(secrets, fragments))
}
