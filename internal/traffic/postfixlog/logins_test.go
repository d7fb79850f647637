package postfixlog

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/internal/read/maillog"
	"carbonio-check/internal/traffic/logins"
)

func FuzzSubmissionLines(f *testing.F) {
	f.Add("auth_zimbra: ann@example.com auth failed: authentication failed for [ann@example.com]")
	f.Add("warning: unknown[203.0.113.50]: SASL PLAIN authentication failed: authentication failure, sasl_username=ann@example.com")

	f.Fuzz(func(t *testing.T, text string) {
		count := 0
		parser := newSubmissionParser(func(logins.Attempt) { count++ })
		for _, program := range []string{"saslauthd", "postfix/smtpd"} {
			parser.parse(maillog.Line{Program: program, Message: text})
		}
		parser.release(0)
		assert.LessOrEqual(t, count, 2)
	})
}
