package runner

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"

	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/x/lazyregexp"

	"carbonio-check/internal/secrets/redact"
)

// accountNamePattern matches a mail address, or the uid in the DN of an LDAP account.
var accountNamePattern = lazyregexp.New(`([\w.%+'-]+)@([\w-]+(?:\.[\w-]+)+)|\buid=([^,"\s]+)`)

// Pseudonymised returns a copy of the run in which each account name is replaced by a pseudonym. The error lines of
// programs are left blank, because they may name a person in any form.
// The same name and key always give the same pseudonym. System users of the nodes, such as
// root@svc1.example.com, keep their names.
func (n Node) Pseudonymised(key []byte) Node {
	replaceAccount := func(account string) string {
		if uid, ok := strings.CutPrefix(account, "uid="); ok {
			return "uid=" + pseudonymFor(uid, key)
		}

		user, domain, _ := strings.Cut(account, "@")
		if hasNode(n.Scope.Topology, domain) {
			return account
		}
		return pseudonymFor(user, key) + "@" + domain
	}
	replaceAccounts := func(jsonKey, text string) string {
		if jsonKey == errorlines.JSONKey {
			return ""
		}
		if !strings.ContainsAny(text, "@=") {
			return text
		}
		return accountNamePattern.ReplaceAllStringFunc(text, replaceAccount)
	}

	n.Observations = slices.Clone(n.Observations)
	for i := range n.Observations {
		observation := &n.Observations[i]
		redact.RewriteObservationStrings(observation, replaceAccounts)
		observation.Target.Ask = redact.MapJSONStrings(observation.Target.Ask, replaceAccounts)
	}

	settings := make(map[string]json.RawMessage, len(n.Settings))
	for name, value := range n.Settings {
		settings[name] = redact.MapJSONStrings(value, replaceAccounts)
	}
	n.Settings = settings
	return n
}

func pseudonymFor(user string, key []byte) string {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(strings.ToLower(user)))
	return "user-" + hex.EncodeToString(mac.Sum(nil)[:5])
}
