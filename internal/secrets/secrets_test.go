package secrets_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/secrets"
	"carbonio-check/platform"
)

func TestEveryWatcherLearnsEverySecret(t *testing.T) {
	var inner, outer []string
	host := checks.Host{Secret: func(platform.SecretRef) (string, error) { return "configured", nil }}
	host = secrets.Watch(host, func(secret string) { inner = append(inner, secret) })
	host = secrets.Watch(host, func(secret string) { outer = append(outer, secret) })

	_, err := host.Secret(platform.SecretRef{})
	require.NoError(t, err)
	host.RegisterSecret("found")

	assert.Equal(t, []string{"configured", "found"}, inner)
	assert.Equal(t, []string{"configured", "found"}, outer)
}
