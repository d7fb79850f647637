package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
)

// loginOptions are those of ansible-playbook that decide how it logs in. ansible takes them too.
var loginOptions = []struct {
	name, letter string
	bare         bool // it has no value
}{
	{"inventory", "i", false},
	{"user", "u", false},
	{"connection", "c", false},
	{"timeout", "T", false},
	{"private-key", "", false},
	{"key-file", "", false},
	{"ssh-common-args", "", false},
	{"ssh-extra-args", "", false},
	{"ask-pass", "k", true},
	{"connection-password-file", "", false},
	{"become", "b", true},
	{"become-method", "", false},
	{"become-user", "", false},
	{"ask-become-pass", "K", true},
	{"become-password-file", "", false},
	{"ask-vault-pass", "J", true},
	{"ask-vault-password", "", true},
	{"vault-password-file", "", false},
	{"vault-id", "", false},
	{"extra-vars", "e", false},
}

// login picks these from the arguments of ansible-playbook, as "--user=admin". They end up in
// observations: of one whose value may hold a password, or needs quotes, only the name is kept.
func login(inventories, args []string) (options, withheld []string) {
	fs := new(cobra.Command).Flags()
	fs.ParseErrorsAllowlist.UnknownFlags = true
	fs.StringP("limit", "l", "", "") // or -lmbox1 would be taken for -b, among others
	for _, o := range loginOptions {
		if o.bare {
			fs.BoolFuncP(o.name, o.letter, "", func(string) error { options = append(options, "--"+o.name); return nil })
			continue
		}
		fs.FuncP(o.name, o.letter, "", func(value string) error {
			if checks.IsShellSafe(value) && (o.name != "extra-vars" || strings.HasPrefix(value, "@")) {
				options = append(options, "--"+o.name+"="+value)
			} else if !slices.Contains(withheld, "--"+o.name) {
				withheld = append(withheld, "--"+o.name)
			}
			return nil
		})
	}
	for _, inventory := range inventories {
		_ = fs.Set("inventory", inventory) // it takes any
	}
	_ = fs.Parse(args) // what is wrong with them, Ansible has said
	return options, withheld
}
