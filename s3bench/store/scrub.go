package store

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"html"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"carbonio-check/platform"
)

// maxDisplayedTextBytes limits the length of any text from the server that is shown to the user.
const maxDisplayedTextBytes = 512

// Scrub returns text from the server in a form that is safe to display. It removes our credentials in any common
// encoding, replaces terminal control characters, and limits the length.
//
// Do not scrub text that is processed rather than displayed. If the access key is "carbonio", for example,
// scrubbing would corrupt every object key that we write.
func (s *Store) Scrub(text string) string { return sanitizeForTerminal(s.scrubber.scrub(text)) }

// sanitizeForTerminal returns text without escape sequences or changes of writing direction,
// truncated to maxDisplayedTextBytes.
func sanitizeForTerminal(text string) string {
	text = strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(text, "?"))

	if len(text) > maxDisplayedTextBytes {
		text = strings.ToValidUTF8(text[:maxDisplayedTextBytes], "")
	}
	return text
}

// A secretScrubber removes known secrets from texts.
type secretScrubber struct {
	// spellings lists every encoding of every secret. The longest comes first, because one may contain another.
	spellings []string
}

func newSecretScrubber(secrets ...string) secretScrubber {
	var spellings []string
	for _, secret := range secrets {
		if secret != "" {
			spellings = append(spellings, secretEncodings(secret)...)
		}
	}

	spellings = slices.DeleteFunc(spellings, func(spelling string) bool { return spelling == "" })
	slices.SortStableFunc(spellings, func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) })
	return secretScrubber{spellings: slices.Compact(spellings)}
}

// scrub returns text with every occurrence of a secret redacted.
func (s secretScrubber) scrub(text string) string {
	for _, spelling := range s.spellings {
		text = strings.ReplaceAll(text, spelling, platform.RedactionMarker)
	}
	return text
}

// secretEncodings returns the secret as it is, and as it would appear in a URL, XML, JSON, hex and base64.
func secretEncodings(secret string) []string {
	hexadecimal := hex.EncodeToString([]byte(secret))
	spellings := []string{
		secret,
		url.QueryEscape(secret),
		url.PathEscape(secret),
		lowerCasePercentEscapes(url.QueryEscape(secret)),
		lowerCasePercentEscapes(url.PathEscape(secret)),
		html.EscapeString(secret),
		strings.ReplaceAll(secret, "/", `\/`),
		hexadecimal,
		strings.ToUpper(hexadecimal),
	}

	for alignment := range 3 {
		spellings = append(spellings,
			base64FragmentOfSecret(base64.StdEncoding, secret, alignment),
			base64FragmentOfSecret(base64.URLEncoding, secret, alignment),
		)
	}
	return spellings
}

// base64FragmentOfSecret returns a string by which the secret can be found inside a longer base64-encoded text. Base64
// encodes groups of three bytes, so the string depends on where in a group the secret starts. The parameter alignment
// is that position: 0, 1 or 2.
//
// The characters at both ends are left out if they also depend on the bytes around the secret. The function returns ""
// if the rest is too short to identify the secret.
func base64FragmentOfSecret(encoding *base64.Encoding, secret string, alignment int) string {
	encoded := encoding.EncodeToString([]byte(strings.Repeat("\x00", alignment) + secret))

	start := (alignment*8 + 5) / 6
	end := (alignment + len(secret)) * 8 / 6
	if end-start < 4 {
		return ""
	}
	return encoded[start:end]
}

// lowerCasePercentEscapes returns s with escapes such as "%2F" changed to "%2f".
func lowerCasePercentEscapes(s string) string {
	escaped := []byte(s)
	for i := 0; i+2 < len(escaped); i++ {
		if escaped[i] == '%' {
			copy(escaped[i+1:i+3], strings.ToLower(string(escaped[i+1:i+3])))
		}
	}
	return string(escaped)
}
