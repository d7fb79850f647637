package fleetrun

import (
	"io"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"carbonio-check/checks/control"
	"carbonio-check/checks/shell"
)

// ansibleLoginFlags are the flags of ansible-playbook that affect how it logs in. The ansible command has them too.
var ansibleLoginFlags = []struct {
	name, shorthand string
	// isSwitch is set for a flag that takes no value.
	isSwitch bool
}{
	{name: "inventory", shorthand: "i"},
	{name: "user", shorthand: "u"},
	{name: "connection", shorthand: "c"},
	{name: "timeout", shorthand: "T"},
	{name: "private-key"},
	{name: "key-file"},
	{name: "ssh-common-args"},
	{name: "ssh-extra-args"},
	{name: "ask-pass", shorthand: "k", isSwitch: true},
	{name: "connection-password-file"},
	{name: "become", shorthand: "b", isSwitch: true},
	{name: "become-method"},
	{name: "become-user"},
	{name: "ask-become-pass", shorthand: "K", isSwitch: true},
	{name: "become-password-file"},
	{name: "ask-vault-pass", shorthand: "J", isSwitch: true},
	{name: "ask-vault-password", isSwitch: true},
	{name: "vault-password-file"},
	{name: "vault-id"},
	{name: "extra-vars", shorthand: "e"},
}

// addLoginOptions stores Ansible's login flags, such as --user, in each control.Visit, which describes Ansible's access
// to one node. The report can then suggest commands that log in to the node in the same way.
func addLoginOptions(visits map[string]control.Visit, inventoryPaths, ansibleArgs []string) {
	for host, visit := range visits {
		visit.Options, visit.Withheld = extractLoginOptions(inventoryPaths, ansibleArgs)
		visits[host] = visit
	}
}

// extractLoginOptions returns the login flags among the arguments of ansible-playbook, in the form "--user=admin". The
// result is stored in observation files, so it must hold no secret. If a flag's value may contain a password or would
// need quoting, the flag is left out of options, and its name is added to withheld.
func extractLoginOptions(inventoryPaths, ansibleArgs []string) (options, withheld []string) {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.ParseErrorsAllowlist.UnknownFlags = true

	// Declare Ansible's -l although it is unused.
	// Otherwise the letters of "-lmbox1" would be read as separate flags, such as -b.
	flags.StringP("limit", "l", "", "")

	for _, flag := range ansibleLoginFlags {
		longForm := "--" + flag.name
		if flag.isSwitch {
			flags.BoolFuncP(flag.name, flag.shorthand, "", func(string) error {
				options = append(options, longForm)
				return nil
			})
			continue
		}

		flags.FuncP(flag.name, flag.shorthand, "", func(value string) error {
			if isFlagValueSafeToRecord(flag.name, value) {
				options = append(options, longForm+"="+value)
			} else if !slices.Contains(withheld, longForm) {
				withheld = append(withheld, longForm)
			}
			return nil
		})
	}

	for _, path := range inventoryPaths {
		// The error is ignored, because the flag accepts any value.
		_ = flags.Set("inventory", path)
	}
	// The error is ignored, because Ansible has already reported any invalid argument.
	_ = flags.Parse(ansibleArgs)
	return options, withheld
}

// isFlagValueSafeToRecord reports whether the value of an Ansible flag needs no quoting and cannot be a password.
// Of --extra-vars, only the name of a file (@FILE) is safe.
func isFlagValueSafeToRecord(flagName, value string) bool {
	return shell.IsPlain(value) && (flagName != "extra-vars" || strings.HasPrefix(value, "@"))
}

// hasExtraVars reports whether the arguments of ansible-playbook set variables.
func hasExtraVars(ansibleArgs []string) bool {
	options, withheld := extractLoginOptions(nil, ansibleArgs)
	return slices.ContainsFunc(slices.Concat(options, withheld), func(option string) bool {
		return strings.HasPrefix(option, "--extra-vars")
	})
}
