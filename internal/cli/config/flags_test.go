package config

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

func TestFileOwnerDoesNotLimitSecretFromFlags(t *testing.T) {
	setting := &checks.Setting[[]platform.Bucket]{Key: "s3"}
	key := platform.SecretRef{Env: "AWS_SECRET_ACCESS_KEY"}
	loaded := Config{Settings: checks.Settings{}, untrustedOwnerByKey: map[string]string{setting.Key: "1000"}}

	require.NoError(t, loaded.SetFromFlags(setting, []platform.Bucket{{SecretKey: key}}))
	require.Empty(t, loaded.untrustedUsersOfSecret(key))
}
