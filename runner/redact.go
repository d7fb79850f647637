package runner

import (
	"context"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/secrets"
	"carbonio-check/platform"
)

// registerKnownSecrets registers the configured logins and the credentials in Carbonio's files, whether or not a
// selected probe needs them. It gives up on a file system that does not respond within the timeout.
func registerKnownSecrets(ctx context.Context, host checks.Host, logins []platform.SecretRef, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	// The errors are ignored, because the probes that need a secret report why it cannot be read.
	_, _ = callWithRecoverAndTimeout(ctx, 0, func() (struct{}, error) {
		secrets.RegisterInstalled(host)
		for _, login := range logins {
			if host.Secret != nil {
				_, _ = host.Secret(login)
			}
		}
		return struct{}{}, nil
	})
}
