package errortext

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestClause(t *testing.T) {
	for _, test := range []struct{ stored, want string }{
		{"", "an unknown error occurred"},
		{"the run was interrupted", "the run was interrupted"},
		{"open etc/fstab: permission denied", "access to /etc/fstab was denied"},
		{"open /etc/fstab: file does not exist", "/etc/fstab does not exist"},
		{"zmlocalconfig did not run: su: file does not exist", "the su command was not found"},
		{"carbonio commands run as zextras: run carbonio-check as root", "root privileges are needed"},
		{"this machine was too busy: its own timers were 316ms late", "this machine was too busy (delayed by 316ms)"},
		{"cannot read the password: open /a: permission denied", "carbonio-check cannot read the password (access to /a was denied)"},
		{"df exited with status 1: no disk", "df exited with status 1 (no disk)"},
		{`df exited with status 1: df: "x": bad`, `df exited with status 1 ("df: 'x': bad")`},
		{"a.example.com: the password was not sent", "the password was not sent (a.example.com)"},
		{"tls: bad record MAC", `an error occurred ("tls: bad record MAC")`},
		{"HTTP 502: $1", `the server returned HTTP 502 ("$1")`},
	} {
		assert.Equal(t, test.want, Clause(test.stored))
	}
}

func TestLookupSuffixKeepsOnlyAnUnusualReason(t *testing.T) {
	assert.Empty(t, LookupSuffix("lookup a.example.com: no such host"))
	assert.Equal(t, " (server misbehaving)", LookupSuffix("server misbehaving"))
}
