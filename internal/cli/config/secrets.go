package config

import (
	"slices"

	"carbonio-check/internal/secrets"
	"carbonio-check/machine"
	"carbonio-check/platform"
)

// A SecretReader returns the secret to which ref refers, like checks.Host.Secret.
type SecretReader = func(ref platform.SecretRef) (string, error)

// RestrictSecrets wraps a SecretReader with a permission test. If the configuration file of an untrusted user names a
// secret, the returned reader reads that secret only if that user could read it too. All other secrets are passed to
// the wrapped reader.
func (c Config) RestrictSecrets(read SecretReader) SecretReader {
	if len(c.untrustedOwnerByKey) == 0 {
		return read
	}

	return func(ref platform.SecretRef) (string, error) {
		owners := c.untrustedUsersOfSecret(ref)
		if len(owners) == 0 {
			return read(ref)
		}

		var secret string
		var err error
		for _, owner := range owners {
			if secret, err = machine.ReadSecretFor(ref, owner); err != nil {
				return "", err
			}
		}
		return secret, nil
	}
}

// ReadSecret returns a secret from this machine's environment or files, within the limits of [Config.RestrictSecrets].
func (c Config) ReadSecret(ref platform.SecretRef) (string, error) {
	return c.RestrictSecrets(machine.ReadSecret)(ref)
}

// untrustedUsersOfSecret returns the IDs of the untrusted users whose settings refer to the secret.
func (c Config) untrustedUsersOfSecret(ref platform.SecretRef) []string {
	var owners []string
	for key, owner := range c.untrustedOwnerByKey {
		if slices.Contains(secrets.FindRefs(c.Settings[key], c.local[key]), ref) {
			owners = append(owners, owner)
		}
	}
	return slices.Sorted(slices.Values(owners))
}

// SecretRefs returns the references to the secrets that the checks may use.
func (c Config) SecretRefs() []platform.SecretRef {
	return secrets.FindRefs(c.Settings)
}

// AllSecretRefs is like [Config.SecretRefs], but includes the secrets of the alerts, which must stay on this machine.
func (c Config) AllSecretRefs() []platform.SecretRef {
	return secrets.FindRefs(c.Settings, c.local)
}
