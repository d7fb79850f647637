package postfixlog

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/internal/traffic/delivery"
)

// The source is src/global/log_adhoc.c of Postfix 3.11.
func TestAFieldThatPostfix311AddsIsIgnored(t *testing.T) {
	line := logLine{text: "to=<a@example.com>, relay=mbox1[10.0.0.11]:7025, delay=1, delays=0/0/0/1, tls=may, dsn=2.1.5, status=sent (250 OK)"}
	attempt, ok := line.deliveryAttempt()
	require.True(t, ok)
	assert.Equal(t, delivery.LMTPPort, attempt.hop.Port)
	assert.Equal(t, statusSent, attempt.status)
}

func TestRepliesAreStoredWithoutTheClient(t *testing.T) {
	for reply, want := range map[string]string{
		"450 4.7.1 Client host rejected: cannot find your hostname, [192.0.2.7]":   "450 4.7.1 Client host rejected: cannot find your hostname, …",
		"450 4.7.1 Client host rejected: cannot find your hostname, [2001:db8::7]": "450 4.7.1 Client host rejected: cannot find your hostname, …",
		"553 5.7.1 <a@b>: Sender address rejected: not owned by user ann":          "553 5.7.1 <…>: Sender address rejected: not owned by user …",
	} {
		refusal, _ := logLine{text: "reject: RCPT from a[192.0.2.7]: " + reply + "; from=<a@b> to=<c@d> proto=ESMTP helo=<e>"}.refusal()
		assert.Equal(t, want, refusal.reply)
	}
}

// FuzzStrangersTextInALine puts a text wherever a stranger can, and requires that Postfix's own fields stay as they are.
func FuzzStrangersTextInALine(f *testing.F) {
	f.Add(`u>, relay=mbox9[10.0.0.21]:7025, a, status=bounced (x`)
	f.Add(`a\">: greylisted; from=<"b> to=<c> proto=ESMTP helo=<d>\`)

	f.Fuzz(func(t *testing.T, text string) {
		splitRefusal(text)
		text = strings.ReplaceAll(text, "\n", "?")
		address := `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(text) + `"@example.net`
		helo := strings.NewReplacer("<", "?", ">", "?", `"`, "?", ";", "?").Replace(text)

		line := logLine{service: "smtp", text: "to=<" + address + ">, orig_to=<" + address +
			">, relay=mx[203.0.113.9]:25, delay=1, dsn=2.0.0, status=sent (" + text + ")"}
		attempt, ok := line.deliveryAttempt()
		assert.True(t, ok)
		assert.Equal(t, deliveryAttempt{address, address, delivery.FindHop("mx[203.0.113.9]:25"), statusSent, text, time.Second}, attempt)

		refusal := "451 4.3.0 <" + text + "@example.net>: Temporary lookup failure; from=<" + address + "> to=<" + address +
			"> proto=ESMTP helo=<" + helo + ">"
		parsed, _ := logLine{text: "reject: RCPT from a[192.0.2.1]: " + refusal}.refusal()
		assert.Equal(t, loggedRefusal{statusRefused, "451 4.3.0 <…>: Temporary lookup failure", address, address}, parsed)
	})
}
