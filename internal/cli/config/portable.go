package config

import (
	"encoding/json"
	"fmt"

	"carbonio-check/checks"
	"carbonio-check/checks/site"
	"carbonio-check/internal/x/xslices"
)

// A Portable is a configuration in the form in which the fleet command sends it to the nodes. It holds only the values
// in effect, because the text of a file may have a password in a comment or in a value that a later file overrides.
//
// Free text is held in byte slices, so that JSON encodes it in base64. In plain text, Ansible would evaluate "{{" as
// a template.
type Portable struct {
	// Settings holds the JSON form of each value by key. That form has no secrets.
	Settings map[string][]byte `json:"settings,omitempty"`
	// Commands holds the program and the arguments of each site command by name. They may contain a password.
	Commands map[string][][]byte `json:"commands,omitempty"`
	// DistrustReason describes how other users could have changed the site commands. It is empty if they could not.
	DistrustReason []byte `json:"unprotected,omitempty"`
}

// Portable returns the configuration for use on other machines.
func (c Config) Portable() (Portable, error) {
	portable := Portable{
		Settings:       map[string][]byte{},
		Commands:       map[string][][]byte{},
		DistrustReason: []byte(c.siteDistrustReason),
	}

	for key, value := range c.Settings {
		encoded, err := json.Marshal(value)
		if err != nil {
			return Portable{}, fmt.Errorf("%s: %w", key, err)
		}
		portable.Settings[key] = encoded
	}

	for _, entry := range CustomChecks(c.Settings) {
		portable.Commands[entry.Name] = xslices.Map(entry.Command, func(word string) []byte { return []byte(word) })
	}
	return portable, nil
}

// Decode returns the configuration on a node. Its site commands count as supplied by the user who called sudo there.
// With Ansible's --become, that is the user as whom Ansible logged in and sent them.
func (p Portable) Decode(suite checks.Suite) (Config, error) {
	decoded := Config{Settings: checks.Settings{}}
	for _, setting := range AllSettings(suite) {
		encoded, isSet := p.Settings[setting.Name()]
		if !isSet {
			continue
		}

		value, err := setting.Decode(func(into any) error { return json.Unmarshal(encoded, into) })
		if err != nil {
			return Config{}, fmt.Errorf("the control node's setting %s: %w", setting.Name(), err)
		}
		decoded.Settings[setting.Name()] = value
	}

	entries := CustomChecks(decoded.Settings)
	for i, entry := range entries {
		entries[i].Command = xslices.Map(p.Commands[entry.Name], func(word []byte) string { return string(word) })
	}
	site.Distrust(decoded.Settings, string(p.DistrustReason))
	site.TrustSudoCaller(decoded.Settings)

	return decoded, nil
}
