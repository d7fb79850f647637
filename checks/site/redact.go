package site

import (
	"path"
	"slices"
	"strings"

	"carbonio-check/internal/lazyregexp"
	"carbonio-check/internal/secrets"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

var (
	// shortPasswordOptionPattern captures an option that takes a password in some plugin, and any attached value:
	// -P in check_smtp, -p in check_mysql, -a in check_http, -C, -A and -X in check_snmp, and -w in ldapsearch.
	shortPasswordOptionPattern = lazyregexp.New(`(?s)^(-[PpaCAXw])(.*)`)

	// nonPasswordValuePattern matches the values that password options such as -P, -p and -C take in other plugins: a
	// port, a number of days, a path, or more flags.
	nonPasswordValuePattern = lazyregexp.New(`^(?:\d{1,5}(?:,\d{1,5})*|/[a-z\d/._-]*|.{0,3})$`)

	// thresholdPattern matches the limits that most plugins take after -w, such as "80%", "@10:20" or "5.0,4.0".
	thresholdPattern = lazyregexp.New(`^[-@~:\d.,%]+(?i:[kmgt]i?b?|[mu]?s|[hd])?$`)

	// namedValuePattern captures the name and the value in "--name", "--name=value", "NAME=value" and "Name: value".
	namedValuePattern = lazyregexp.New(`(?s)^([\w.-]+)(?:[=:]\s*(.*))?$`)

	// urlPasswordPattern captures the password in a URL.
	urlPasswordPattern = lazyregexp.New(`://[^:/]*:(.+)@`)
)

// minEncodedSecretBytes is the length below which a secret's encodings would also match unrelated text.
const minEncodedSecretBytes = 4

// redactPasswords returns a command's output with every argument that looks like a password redacted.
// This is only a guess, so it does not use [checks.Host.RegisterSecret], which would also alter other modules' data.
func redactPasswords(output string, command []string) string {
	var spellings []string
	for _, password := range guessPasswords(command, output) {
		if len(password) < minEncodedSecretBytes {
			spellings = append(spellings, password)
		} else {
			spellings = append(spellings, secrets.Encodings(password)...)
		}
	}

	// A command's output is truncated at a size limit, so it may end with the first part of a password.
	return platform.RedactValuesInExcerpt(output, spellings)
}

// guessPasswords returns the parts of a command that may be passwords.
func guessPasswords(command []string, output string) []string {
	// The option -C of check_procs names a process, and the plugin's message is useless without that name.
	isProcessCheck := slices.ContainsFunc(command, func(arg string) bool { return path.Base(arg) == "check_procs" })

	var passwords []string
	for i, arg := range command {
		var next string
		if i+1 < len(command) {
			next = command[i+1]
		}

		if !isProcessCheck || !strings.HasPrefix(arg, "-C") {
			passwords = append(passwords, shortOptionPasswords(arg, next)...)
		}
		passwords = append(passwords, passwordsInNamedValue(arg, next, output)...)

		if match := urlPasswordPattern.FindStringSubmatch(arg); match != nil && platform.RedactURLLogins(arg) != arg {
			passwords = append(passwords, match[1])
		}

		// An argument of several words may be a command line for a shell or for ssh.
		if words := strings.Fields(arg); len(words) > 1 {
			unquoted := xslices.Map(words, func(word string) string { return strings.Trim(word, `"'`) })
			passwords = append(passwords, guessPasswords(unquoted, output)...)
		}
	}
	return passwords
}

// shortOptionPasswords returns the password that an option such as -P sets. next is the argument after the option.
func shortOptionPasswords(arg, next string) []string {
	match := shortPasswordOptionPattern.FindStringSubmatch(arg)
	if match == nil {
		return nil
	}

	option, value := match[1], match[2]
	if value == "" {
		value = next
	}

	if nonPasswordValuePattern.MatchString(value) || option == "-w" && thresholdPattern.MatchString(value) {
		return nil
	}
	return valueAndItsPasswordPart(value)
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
	isOrdinaryValue := nonPasswordValuePattern.MatchString(value) || thresholdPattern.MatchString(value)

	if platform.ResemblesSecretName(name) || isRejected && !isOrdinaryValue {
		return valueAndItsPasswordPart(value)
	}

	// The value may have a name of its own, as in "--header=X-Token: value".
	return passwordsInNamedValue(match[2], "", output)
}

// valueAndItsPasswordPart returns a value, and also its last part if it has the form "user:password" or "Bearer token".
func valueAndItsPasswordPart(value string) []string {
	if i := strings.IndexAny(value, ": "); i >= 0 && !nonPasswordValuePattern.MatchString(value[i+1:]) {
		return []string{value, value[i+1:]}
	}
	return []string{value}
}
