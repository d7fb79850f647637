package secrets_test

import (
	"encoding/base64"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/internal/secrets"
)

func newSet(values ...string) *secrets.Set {
	set := &secrets.Set{}
	for _, value := range values {
		set.Add(value)
	}
	return set
}

func TestEscapedSecretIsRemoved(t *testing.T) {
	const secret = `Plum7 <&>;"it's"\/@é`
	inJSON, err := json.Marshal(secret)
	require.NoError(t, err)
	var inXML strings.Builder
	require.NoError(t, xml.EscapeText(&inXML, []byte(secret)))

	for _, text := range []string{
		secret, "password=" + secret, string(inJSON), inXML.String(), fmt.Sprintf("%q", secret),
		fmt.Sprintf("%q", inJSON[1:len(inJSON)-1]),
		url.QueryEscape(secret), url.UserPassword("bob", secret).String(),
	} {
		assert.Regexp(t, `^(password=|bob:)?"?\[redacted\]"?$`, newSet(secret).RedactData(text))
	}
}

func TestLoginInBase64IsRemoved(t *testing.T) {
	const secret = "Plum7;x&y"

	for _, user := range []string{"al:", "bob:", "\x00ann\x00"} {
		encoded := base64.StdEncoding.EncodeToString([]byte(user + secret))

		// What remains encodes the user's name, and less than a byte at each end of the secret.
		assert.Regexp(t, `^.{4,7}\[redacted\].?=*$`, newSet(secret).RedactData(encoded))
	}
}

func TestRedactText(t *testing.T) {
	set := newSet("zextras", "Pl7x", "host1234", "horse-of-another-and-longer-secret", "correct-horse;battery", "mail1")
	set.KeepNames([]string{"mail1.example.com"})

	for text, want := range map[string]string{
		"no login for zextras.":                  "no login for [redacted].",
		"cannot open /opt/zextras/conf":          "cannot open /opt/zextras/conf",
		"mail1.example.com refuses mail1 always": "mail1.example.com refuses [redacted] always",
		"bad entity &Pl7x;":                      "bad entity &[redacted];",
		"sent correct-horse":                     "sent [redacted]",
		"sent correct-ho":                        "sent [redacted]",
		"sent correct-ho… twice":                 "sent [redacted]… twice",
		"password=[redacted];battery":            "password=[redacted]",
		"no route to host":                       "no route to host",
		"a correct answer on port 5432":          "a correct answer on port 5432",
	} {
		assert.Equal(t, want, set.RedactText(text))
	}
}

func TestCutMessageInAnyFieldLeavesNoPartOfASecret(t *testing.T) {
	message := strings.Repeat("refused ", 10)

	assert.Equal(t, message+"[redacted]…", newSet("correct-horse;battery").RedactData(message+"correct-ho…"))
	assert.Equal(t, "correct-ho", newSet("correct-horse;battery").RedactData("correct-ho"))
}

func TestRedactLogLineRemovesUnknownSecrets(t *testing.T) {
	for _, line := range []string{
		"cannot connect to jdbc:postgresql://127.78.0.2:20000/files?user=files&password=Plum;Plum&ssl=false",
		"dial postgres://files:Plum/Plum@127.0.0.1:5432/files: refused",
		"dsn host=db password='Plum Plum' user=files",
		`error="bad config: password=\"Plum Plum\""`,
		"db.password = Plum,Plum",
		"open zextras:Plum@Plum@tcp(127.0.0.1:7306)/zimbra failed",
		`{"db-password": "Plum \" Plum"}`,
		`{error,[{password,<<"Plum">>}]}`,
		`#{password => "Plum Plum"}`,
		"bad line: bind_pw = Plum",
		"invalid password: Plum7",
		`wrong password "Plum`,
		"usage: run --db-password Plum --verbose",
		"near IDENTIFIED BY 'Plum'",
		"Authorization: Bearer PlumPlumPlumPlum",
		"X-Consul-Token: 7d1b6f0e-2a55-4d4c-9a39-5b1c0e6f8a42",
		"ACL not found (7d1b6f0e-2a55-4d4c-9a39-5b1c0e6f8a42)",
	} {
		assert.NotRegexp(t, "Plum|7d1b|8a42", secrets.RedactLogLine(t.Context(), line))
	}
}

func TestRedactLogLineKeepsTheExplanation(t *testing.T) {
	for _, line := range []string{
		`FATAL: password authentication failed for user "files"`,
		"Access denied for user 'zextras'@'localhost' (using password: YES)",
		"failed to read the token: permission denied",
		"cannot open token: /etc/carbonio/files/service-discover/token2",
		"consul connect envoy -token-file /etc/carbonio/files/service-discover/token",
		"cannot mount /dev/disk/by-uuid/7d1b6f0e-2a55-4d4c-9a39-5b1c0e6f8a42",
		`unknown directive "proxy_pas" in /opt/zextras/conf/nginx.conf:12`,
		`host not found in upstream "mbox1", proxy_pass failed; bypass=1`,
	} {
		assert.Equal(t, line, secrets.RedactLogLine(t.Context(), line))
	}
}

func FuzzRedactLogLine(f *testing.F) {
	f.Add("login with ", " failed")
	f.Add(`password="`, "…")

	const secret = `Plum7;x "y"@z.example`
	set := newSet(secret)
	f.Fuzz(func(t *testing.T, before, after string) {
		if strings.Contains(before+after, "Plum") {
			return
		}
		assert.NotContains(t, secrets.RedactLogLine(secrets.NewContext(t.Context(), set), before+secret+after), "Plum")
	})
}
