package config

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/internal/judge/testaccount"
)

func TestTheMailboxOfAnEarlierReleaseIsUsedOnlyByMailFlow(t *testing.T) {
	for _, server := range []string{"mail.example.net", "[::1]:993", "imaps://ann:hunter2@a.example.net", ""} {
		content := "mailbox:\n  server: " + server + "\n  user: a@example.net\n  password: {file: a}\n"
		loaded, err := Load(assembleSuite(t), writeConfig(t, content))
		require.NoError(t, err, server)
		assert.Empty(t, loaded.Notes)
		assert.NotContains(t, fmt.Sprint(loaded), "hunter2")
		assert.Empty(t, testaccount.RoundTripLogins(loaded.Scope()))

		testaccount.MailFlow.Set(loaded.Settings, true)
		assert.Len(t, testaccount.RoundTripLogins(loaded.Scope()), 1)
	}
}

func TestARetiredKeyIsUnknownElsewhere(t *testing.T) {
	_, err := Load(assembleSuite(t), writeConfig(t, "server: mail.example.net"))
	assert.ErrorContains(t, err, "server")
}
