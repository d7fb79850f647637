package headline_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
)

func TestIsValid(t *testing.T) {
	for _, text := range []string{
		"Postfix is stopped", "/opt/zextras/store is 92% full", "out of memory: a program was killed", "Carbonio's CA has expired",
		strings.Repeat("a", headline.MaxLength),
	} {
		assert.True(t, headline.IsValid(text), text)
	}

	for _, text := range []string{
		"", " ", "a  b", "a ", "a\n", "a\r\nBcc: b", "a\tb", "a\x1b[2J", "a@example.com", "@here", "<!channel>", "[a](b)", "*a*", "`a`",
		"see https://example.com", "mailto:a", "=?utf-8?q?a?=", "a & b", `a "b"`, "caffè", strings.Repeat("a", headline.MaxLength+1),
	} {
		assert.False(t, headline.IsValid(text), "%q", text)
	}
}

func TestNames(t *testing.T) {
	tests := []struct {
		name headline.Name
		want string // empty if the check's headline applies
	}{
		{headline.Unit("carbonio-postfix"), "Postfix"},
		{headline.Unit("carbonio-postfix.service"), "Postfix"},
		{headline.Unit("postgresql@16-main.service"), "PostgreSQL"},
		{headline.Unit("carbonio-mta.target"), "carbonio-mta.target"},
		{headline.Unit("carbonio-prometheus-node-exporter"), "node-exporter"},
		{headline.Unit(""), ""},
		{headline.Unit("call this number"), ""},
		{headline.Unit("www.example.com"), ""},
		{headline.Disk("/"), "the root disk"},
		{headline.Disk("/opt/zextras/store"), "/opt/zextras/store"},
		{headline.Disk("/mnt/call this number"), ""},
		{headline.Disk("nas:/mail"), ""},
		{headline.Disk("/" + strings.Repeat("a", headline.MaxLength)), ""},
	}

	for _, test := range tests {
		var want checks.Headline
		if test.want != "" {
			want = checks.Headline{Problem: test.want + " fails", Repair: test.want + " works"}
		}
		assert.Equal(t, want, test.name.Mark(checks.Finding{}, "fails", "works").Marks.Headline())
	}
}
