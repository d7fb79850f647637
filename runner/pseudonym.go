package runner

import (
	"bytes"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/secrets/redact"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// accountPattern matches a mail address, whose domain may have been cut off, or the start of the DN of an LDAP account. Its
// first or second group is the user.
var accountPattern = lazyregexp.New(
	`([\pL\pN_][\pL\pN_.%+'-]*)@(?:[\pL\pN_-]+(?:\.[\pL\pN_-]+)+(?::\d+)?|[\pL\pN_-]*\.?…)` +
		`|\buid=([^,"\s]+),(?:ou|dc|o|cn)=\w+`)

// impersonalPattern matches those matches of accountPattern that name no person, and that a judge or a fix may need.
var impersonalPattern = lazyregexp.New(strings.Join([]string{
	`^(root|zextras|postmaster)@`,
	`,cn=(admins|appaccts)$`,          // Carbonio's own LDAP logins
	`\.(service|socket|timer|slice)$`, // a systemd unit, such as postgresql@16-main.service
	`^\d+@.+:\d+$`,                    // a voter of Kafka's controller quorum
	`^(uid=)?user-[0-9a-f]{10}[@,]`,   // a pseudonym
}, "|"))

// Pseudonyms replace account names. One value always gives an account the same pseudonym.
type Pseudonyms struct {
	key string
}

// NewPseudonyms returns pseudonyms that differ from all others, so that nobody can test a guessed name.
func NewPseudonyms() Pseudonyms { return Pseudonyms{key: rand.Text()} }

// InText returns the text with a pseudonym for each account name.
func (p Pseudonyms) InText(text string) string {
	if !strings.Contains(text, "@") && !strings.Contains(text, "uid=") {
		return text
	}

	return accountPattern.ReplaceAllStringFunc(text, func(account string) string {
		if impersonalPattern.MatchString(account) {
			return account
		}

		groups := accountPattern.FindStringSubmatch(account)
		if uid := groups[2]; uid != "" {
			return "uid=" + p.forUser(uid) + strings.TrimPrefix(account, "uid="+uid)
		}
		return p.forUser(groups[1]) + strings.TrimPrefix(account, groups[1])
	})
}

// InJSON is like [Pseudonyms.InText] for each string of a JSON document. It blanks the error lines of programs, because
// they may name a person in any form.
func (p Pseudonyms) InJSON(document []byte) []byte {
	return redact.MapJSONStrings(document, func(key, text string) string {
		if key == errorlines.JSONKey {
			return ""
		}
		return p.InText(text)
	})
}

// InNode returns a copy of the node with [Pseudonyms.InJSON] applied to all that its observations file holds.
func (p Pseudonyms) InNode(node Node) Node {
	node.Scope.Topology = pseudonymise(p, node.Scope.Topology)
	node.Planned = pseudonymise(p, node.Planned)
	node.Settings = pseudonymise(p, node.Settings)
	node.Observations = xslices.Map(node.Observations, func(observation checks.Observation) checks.Observation {
		return pseudonymise(p, observation)
	})
	return node
}

// pseudonymise returns a part of an observations file with pseudonyms. If it cannot be encoded, the result is empty.
func pseudonymise[T any](p Pseudonyms, part T) T {
	encoded, err := json.Marshal(part)
	replaced := p.InJSON(encoded)
	if err == nil && bytes.Equal(encoded, replaced) {
		return part
	}

	var decoded T
	_ = json.Unmarshal(replaced, &decoded)
	return decoded
}

func (p Pseudonyms) forUser(user string) string {
	mac := hmac.New(sha256.New, []byte(p.key))
	mac.Write([]byte(strings.ToLower(user)))
	return "user-" + hex.EncodeToString(mac.Sum(nil)[:5])
}
