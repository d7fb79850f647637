package fleetproto

import (
	"errors"
	"fmt"

	"carbonio-check/internal/cli/config"
	"carbonio-check/platform"
)

// A ResolvedSecret is a secret that the control node has read for the nodes, or the error from reading it.
type ResolvedSecret struct {
	Ref platform.SecretRef `json:"ref"`
	// Value is a byte slice so that JSON encodes it in base64.
	// In plain text, Ansible would evaluate "{{" as a template.
	Value []byte `json:"value,omitempty"`
	Error string `json:"error,omitempty"`
}

// ResolveSecrets reads each secret from this machine's environment or files, unless the configuration file that names
// the secret belongs to a user who may not read it.
func ResolveSecrets(loaded config.Config, refs ...platform.SecretRef) []ResolvedSecret {
	var secrets []ResolvedSecret
	for _, ref := range refs {
		value, err := loaded.ReadSecret(ref)

		secret := ResolvedSecret{Ref: ref, Value: []byte(value)}
		if err != nil {
			secret.Error = err.Error()
		}
		secrets = append(secrets, secret)
	}
	return secrets
}

// LookupSecret returns the secret that the control node sent for ref. On a node it replaces checks.Host.Secret.
func (r *Request) LookupSecret(ref platform.SecretRef) (string, error) {
	for _, secret := range r.Secrets {
		if secret.Ref != ref {
			continue
		}
		if secret.Error != "" {
			return "", errors.New("the control node could not read the secret: " + secret.Error)
		}
		return string(secret.Value), nil
	}
	return "", fmt.Errorf("the control node did not send %s", ref)
}
