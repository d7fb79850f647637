package secrets

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A passwordOption is an option that takes a password, although its name does not say so.
type passwordOption struct {
	// name matches the option at the start of an argument. The value is the rest of the argument, or the next one.
	name *lazyregexp.Regexp
	// program matches the programs in which any value is a password. If it is nil, the entry is a guess for all programs.
	program *lazyregexp.Regexp
	// isPassword reports whether a guess applies to the value.
	isPassword func(value string) bool
}

// passwordOptions is the list for both the commands of custom checks and the commands that logs quote.
var passwordOptions = []passwordOption{
	// -P in check_smtp, -p in check_mysql, -a in check_http, and -C, -A and -X in check_snmp.
	{name: lazyregexp.New(`^-[PpaCAX]`), isPassword: mayBePassword},
	// LDAP clients take a password after -w, and most plugins a threshold.
	{name: lazyregexp.New(`^-w`), isPassword: func(value string) bool { return !isOrdinaryValue(value) }},
	// curl takes USER:PASSWORD, also after other flags, and smbclient takes USER%PASSWORD.
	{name: lazyregexp.New(`^(?:-[fikLsSv]*[uU]|--(?:proxy-)?user\b=?)`), isPassword: isLogin},
	// Consul's gossip key.
	{name: lazyregexp.New(`^--?encrypt\b=?`), isPassword: mayBePassword},

	// MariaDB's clients take only an attached value.
	{name: lazyregexp.New(`^-p\B`), program: lazyregexp.New(`\b(?:mysql|mariadb)[\w-]*(?:[\s"',]|$)`)},
	{name: lazyregexp.New(`^-p`), program: lazyregexp.New(`\bsshpass(?: -\w)*\W*$`)},
	{name: lazyregexp.New(`^-a`), program: lazyregexp.New(`\bredis-cli\b`)},
	{name: lazyregexp.New(`^-[xLZv]*w`), program: lazyregexp.New(`\bldap(?:search|add|mod|delete|compare|passwd|whoami)`)},
	{name: lazyregexp.New(`^-s`), program: lazyregexp.New(`\b(?:ldap|slap)passwd\b`)},
}

// takes reports whether value is a password. before is the part of the command that precedes the option.
func (o passwordOption) takes(before, value string) bool {
	if o.program != nil {
		return value != "" && o.program.MatchString(before)
	}
	return o.isPassword(value)
}

func mayBePassword(value string) bool { return !nonPasswordValuePattern.MatchString(value) }

func isOrdinaryValue(value string) bool {
	return !mayBePassword(value) || thresholdPattern.MatchString(value)
}

// isLogin reports whether value is a user with a password, and not a URL or a pair of numeric IDs.
func isLogin(value string) bool {
	return loginPattern.MatchString(value) && !thresholdPattern.MatchString(value)
}

var (
	// loginPattern matches USER:PASSWORD and USER%PASSWORD.
	loginPattern = lazyregexp.New(`^[\w.@+\\-]*[:%]/?[^/]`)

	// nonPasswordValuePattern matches the values that password options such as -P, -p and -C take in other plugins: a
	// port, a number of days, a path, or more flags.
	nonPasswordValuePattern = lazyregexp.New(`^(?:\d{1,5}(?:,\d{1,5})*|/[a-z\d/._-]*|.{0,3})$`)

	// thresholdPattern matches the limits that most plugins take after -w, such as "80%", "@10:20" or "5.0,4.0".
	thresholdPattern = lazyregexp.New(`^[-@~:\d.,%]+(?i:[kmgt]i?b?|[mu]?s|[hd])?$`)

	// namedValuePattern captures the name and the value in "--name", "--name=value", "NAME=value" and "Name: value".
	namedValuePattern = lazyregexp.New(`(?s)^([\w.-]+)(?:[=:]\s*(.*))?$`)

	// argumentURLPattern captures the password in a URL.
	argumentURLPattern = lazyregexp.New(`://[^:/]*:(.+)@`)
)

// GuessPasswords returns the parts of a command that may be passwords. output is what the command printed.
func GuessPasswords(command []string, output string) []string {
	// The option -C of check_procs names a process, and the plugin's message is useless without that name.
	isProcessCheck := slices.ContainsFunc(command, func(arg string) bool { return path.Base(arg) == "check_procs" })

	var passwords []string
	for i, arg := range command {
		var next string
		if i+1 < len(command) {
			next = command[i+1]
		}

		if !isProcessCheck || !strings.HasPrefix(arg, "-C") {
			passwords = append(passwords, optionPasswords(strings.Join(command[:i], " "), arg, next)...)
		}
		passwords = append(passwords, passwordsInNamedValue(arg, next, output)...)

		if match := argumentURLPattern.FindStringSubmatch(arg); match != nil && platform.RedactURLLogins(arg) != arg {
			passwords = append(passwords, match[1])
		}

		// An argument of several words may be a command line for a shell or for ssh.
		if words := strings.Fields(arg); len(words) > 1 {
			unquoted := xslices.Map(words, func(word string) string { return strings.Trim(word, `"'`) })
			passwords = append(passwords, GuessPasswords(unquoted, output)...)
		}
	}
	return passwords
}

// optionPasswords returns the passwords that arg sets if it is one of passwordOptions. before is the command up to arg,
// and next is the argument after it.
func optionPasswords(before, arg, next string) []string {
	var passwords []string
	for _, option := range passwordOptions {
		name := option.name.FindString(arg)
		if value := cmp.Or(arg[len(name):], next); name != "" && option.takes(before, value) {
			passwords = append(passwords, valueAndItsPasswordPart(value)...)
		}
	}
	return passwords
}

// passwordsInNamedValue returns the password that a long option, a variable or an HTTP header sets.
// next is the following argument.
func passwordsInNamedValue(arg, next, output string) []string {
	match := namedValuePattern.FindStringSubmatch(arg)
	if match == nil {
		return nil
	}

	name, value := match[1], match[2]
	if value == "" && strings.HasPrefix(name, "-") {
		value = next
	}

	// If the plugin's output quotes the option's name, assume that the plugin rejected the option. It may be a
	// misspelled password option, so its value may be a password.
	isRejected := strings.HasPrefix(name, "--") && name != "--" && strings.Contains(output, name)

	if platform.ResemblesSecretName(name) || isRejected && !isOrdinaryValue(value) {
		return valueAndItsPasswordPart(value)
	}

	// The value may have a name of its own, as in "--header=X-Token: value".
	return passwordsInNamedValue(match[2], "", output)
}

// valueAndItsPasswordPart returns a value, and also its last part if it has the form "user:password", "Bearer token" or
// "user%password".
func valueAndItsPasswordPart(value string) []string {
	parts := []string{value}
	for _, separators := range []string{": ", "%"} {
		if i := strings.IndexAny(value, separators); i >= 0 && mayBePassword(value[i+1:]) {
			parts = append(parts, value[i+1:])
		}
	}
	return parts
}
