package fleetproto

import (
	"errors"
	"fmt"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/site"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/secrets"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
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
	var resolved []ResolvedSecret
	for _, ref := range refs {
		value, err := loaded.ReadSecret(ref)

		secret := ResolvedSecret{Ref: ref, Value: []byte(value)}
		if err != nil {
			secret.Error = err.Error()
		}
		resolved = append(resolved, secret)
	}
	return resolved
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

// WithoutSecrets returns the request without any secret or site command. A command may contain a password.
func (r *Request) WithoutSecrets() *Request {
	public := *r
	public.Secrets, public.Config.Commands, public.NodeScope = nil, nil, nil
	return &public
}

// Narrow returns the request for the scope's own node, with only the secrets and site commands that the selected checks
// use there.
func (r *Request) Narrow(suite checks.Suite, selection runner.Selection, scope checks.Scope) (*Request, error) {
	selection, scope = runner.PreparePlanning(suite, selection, scope)

	var usedRefs []platform.SecretRef
	for _, module := range suite.Modules() {
		for _, probe := range runner.RequiredProbes(module, selection, scope) {
			usedRefs = append(usedRefs, secrets.FindRefsOfProbe(probe, scope)...)
		}
	}

	narrowed := r.WithoutSecrets()
	narrowed.Secrets = xslices.Filter(r.Secrets, func(secret ResolvedSecret) bool { return slices.Contains(usedRefs, secret.Ref) })

	narrowed.Config.Commands = map[string][][]byte{}
	for _, probe := range runner.RequiredProbes(site.Module, selection, scope) {
		commands, err := probe.Plan(scope, checks.Host{})
		if err != nil {
			return nil, err
		}
		for _, command := range commands {
			narrowed.Config.Commands[command.Target.Name] = r.Config.Commands[command.Target.Name]
		}
	}
	return narrowed, nil
}
