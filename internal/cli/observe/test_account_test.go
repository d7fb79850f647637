package observe

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/model/runkind"
)

func TestOutagesLogsInOnlyOnASchedule(t *testing.T) {
	scope := checks.Scope{Settings: checks.Settings{}}
	testaccount.Setting.Set(scope.Settings, testaccount.Mailbox{RoundTrip: true})
	assert.Empty(t, Options{IsScheduled: true}.listOutageLogins(scope))

	testaccount.Setting.Set(scope.Settings, testaccount.Mailbox{RoundTrip: true, OutageLogins: true})
	assert.NotEmpty(t, Options{IsScheduled: true}.listOutageLogins(scope))
	assert.Empty(t, Options{}.listOutageLogins(scope))
}

func TestMailFlowAddsTheRoundTrip(t *testing.T) {
	opts := Options{FlagSettings: checks.Settings{"--mail-flow": true}}
	assert.Equal(t, []string{"mail", "access.roundtrip"}, opts.AddMailFlow([]string{"mail"}))
	assert.Empty(t, opts.AddMailFlow(nil), "no names mean all checks")

	_, err := LoadConfig(checks.Suite{}, opts)
	assert.ErrorContains(t, err, `--mail-flow needs the setting "mailbox"`)

	opts.Kind = runkind.Outages
	assert.ErrorContains(t, opts.Validate(), "--mail-flow cannot be used with outages")
}
