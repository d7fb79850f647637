package observe

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/internal/cli/app"
)

func TestASignalEndsTheWaitForAPassword(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	login := LoginFlags{PasswordFile: "pipe", ReadPassword: func() (string, error) {
		interrupt()
		<-t.Context().Done()
		return "", nil
	}}

	_, err := NewObserver(ctx, newTestEnv(t), Options{Servers: []string{"ldap1"}, Login: login}, []string{"ldap"})

	require.ErrorIs(t, err, app.ExitInterrupted)
}
