package fleetproto

import (
	"errors"
	"fmt"
	"reflect"

	"carbonio-check/machine"
	"carbonio-check/platform"
)

// A ResolvedSecret is a secret that the control node has read for the nodes, or the error from reading it.
type ResolvedSecret struct {
	Ref platform.SecretRef `json:"ref"`
	// Value is a byte slice so that JSON encodes it in base64. Ansible would evaluate a {{ in plain text.
	Value []byte `json:"value,omitempty"`
	Error string `json:"error,omitempty"`
}

// ResolveSecrets reads each secret from this machine's environment or files.
func ResolveSecrets(refs ...platform.SecretRef) []ResolvedSecret {
	var secrets []ResolvedSecret
	for _, ref := range refs {
		value, err := machine.ReadSecret(ref)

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
			return "", errors.New("on the control node: " + secret.Error)
		}
		return string(secret.Value), nil
	}
	return "", fmt.Errorf("the control node did not send %s", ref)
}

// findSecretRefs returns every non-empty platform.SecretRef that value contains, at any depth.
func findSecretRefs(value reflect.Value) []platform.SecretRef {
	var refs []platform.SecretRef

	switch value.Kind() {
	case reflect.Map:
		for _, key := range value.MapKeys() {
			refs = append(refs, findSecretRefs(value.MapIndex(key))...)
		}

	case reflect.Slice:
		for i := range value.Len() {
			refs = append(refs, findSecretRefs(value.Index(i))...)
		}

	case reflect.Interface, reflect.Pointer:
		if !value.IsNil() {
			return findSecretRefs(value.Elem())
		}

	case reflect.Struct:
		if ref, ok := reflect.TypeAssert[platform.SecretRef](value); ok {
			if ref == (platform.SecretRef{}) {
				return nil
			}
			return []platform.SecretRef{ref}
		}
		for i := range value.NumField() {
			if value.Type().Field(i).IsExported() {
				refs = append(refs, findSecretRefs(value.Field(i))...)
			}
		}
	}
	return refs
}
