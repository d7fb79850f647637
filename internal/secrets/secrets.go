// Package secrets holds the parts that the redaction of observations and of the debug log have in common.
package secrets

import (
	"encoding/base64"
	"encoding/hex"
	"net/url"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Encodings returns a secret together with the encodings in which a server, a URL or an argument might repeat it.
// It returns nil for an empty secret.
func Encodings(secret string) []string {
	if secret == "" {
		return nil
	}

	return []string{
		secret,
		url.QueryEscape(secret),
		url.PathEscape(secret),
		base64.StdEncoding.EncodeToString([]byte(secret)),
		base64.RawURLEncoding.EncodeToString([]byte(secret)),
		hex.EncodeToString([]byte(secret)),
	}
}

// Watch wraps host, so that register is called with each secret that a probe reads through the host or reports to it.
// Callbacks that were installed on the host earlier are still called.
func Watch(host checks.Host, register func(secret string)) checks.Host {
	watched := host
	watched.Learned = func(secret string) {
		register(secret)
		host.RegisterSecret(secret)
	}

	if host.Secret != nil {
		watched.Secret = func(ref platform.SecretRef) (string, error) {
			secret, err := host.Secret(ref)
			register(secret)
			return secret, err
		}
	}
	return watched
}
