package secrets

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"html"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/internal/x/xslices"
)

var (
	xmlTextEscaper      = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")
	xmlAttributeEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `"`, "&quot;", "'", "&apos;")
)

// Encodings returns a secret together with the encodings in which a server, a log, a URL or an argument might repeat
// it. It returns nil for an empty secret.
func Encodings(secret string) []string {
	if secret == "" {
		return nil
	}

	// The digits of a very short secret would also match ports and other ordinary text.
	inDigits := xslices.Filter(binaryEncodings(secret), func(form string) bool { return len(form) >= minUnambiguousBytes })

	// Go's errors put another program's message in quotes, which escapes an escaped secret once more.
	escaped := escapedForms(secret)
	return xslices.SortedUnique(slices.Concat([]string{secret}, escaped, xslices.Map(escaped, escapeQuotes), inDigits))
}

// escapeQuotes returns text as it is written between double quotes.
func escapeQuotes(text string) string {
	quoted := strconv.Quote(text)
	return quoted[1 : len(quoted)-1]
}

// escapedForms returns the secret as it is written inside a URL, a quoted string and XML.
func escapedForms(secret string) []string {
	inJSON, _ := json.Marshal(secret) // Marshalling a string cannot fail.

	return []string{
		url.QueryEscape(secret),
		strings.ReplaceAll(url.QueryEscape(secret), "+", "%20"),
		url.PathEscape(secret),
		url.User(secret).String(),
		string(inJSON[1 : len(inJSON)-1]),
		escapeQuotes(secret),
		strings.ReplaceAll(secret, "'", "''"),
		html.EscapeString(secret),
		xmlTextEscaper.Replace(secret),
		xmlAttributeEscaper.Replace(secret),
	}
}

// binaryEncodings returns the secret in hexadecimal and in base64.
//
// HTTP and SASL encode a password together with the user's name. Base64 encodes groups of three bytes, so the result
// depends on the length of that name. For each of the three alignments, the list has the characters that depend on the
// secret alone.
func binaryEncodings(secret string) []string {
	forms := []string{
		hex.EncodeToString([]byte(secret)),
		base64.StdEncoding.EncodeToString([]byte(secret)),
		base64.RawURLEncoding.EncodeToString([]byte(secret)),
	}

	for offset := range 3 {
		encoded := base64.RawStdEncoding.EncodeToString(append(make([]byte, offset), secret...))
		first := (offset*8 + 5) / 6
		end := (offset + len(secret)) * 8 / 6
		forms = append(forms, encoded[first:end])
	}
	return forms
}
