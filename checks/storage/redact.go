package storage

import (
	"slices"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// credentialFreeFSTypes are the file system types whose mount options hold no credential, unless by mistake.
var credentialFreeFSTypes = []string{
	"", "auto", "none", "ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "tmpfs", "overlay", "autofs", "nfs", "nfs4",
}

// commonMountOptionNames are the mount options that the judges need, and other common ones.
var commonMountOptionNames = strings.Fields(`
	ro rw exec noexec suid nosuid user nouser users nousers group nogroup owner noowner auto noauto bind rbind
	defaults nofail _netdev dev nodev sync async atime noatime nodiratime relatime comment fstype subvol subvolid
	username password pass credentials domain sec vers uid gid file_mode dir_mode iocharset cache rsize wsize
	hard soft guest noperm nobrl seal mfsymlinks name secret secretfile allow_other reconnect url passwd_file`)

var (
	// optionNamePattern matches the name at the start of a mount option.
	optionNamePattern = lazyregexp.New(`^[\w.-]*`)

	// optionSeparatorPattern matches a comma, and the characters that people type in its place.
	optionSeparatorPattern = lazyregexp.New(`[,;\s]`)
)

// withoutCredentials returns the entry with any credentials for a remote file system redacted.
func (e mountEntry) withoutCredentials() mountEntry {
	// Only a remote source is redacted, because a local disk's label may look like user:password by accident.
	if !e.namesDevice() {
		e.Spec = redactMisplacedOptions(platform.RedactMountSource(e.Spec))
	}

	if e.mayHaveCredentials() {
		e.Options = redactConfiguredOptions(e.Options)
	}
	e.Type = redactMisplacedOptions(e.Type)
	return e
}

// mayHaveCredentials reports whether the mount entry may contain a credential. That is so if its file system type is
// not known to be free of credentials, or if its options set a password or a user name.
func (e mountEntry) mayHaveCredentials() bool {
	return !slices.Contains(credentialFreeFSTypes, e.Type) || namesCredential(strings.Join(e.Options, ","))
}

// namesCredential reports whether a list of options sets a password or a user name, which may be "user%password".
func namesCredential(list string) bool {
	return slices.ContainsFunc(optionSeparatorPattern.Split(list, -1), func(option string) bool {
		name := optionNamePattern.FindString(option)
		isCredential := name == "user" || name == "username" || platform.ResemblesSecretName(name)
		return isCredential && strings.HasPrefix(option, name+"=") && !isJudgedOption(option)
	})
}

// redactMisplacedOptions returns an entry's source or type without credentials. Options end up in those fields if a
// field or a space is missing from the line.
func redactMisplacedOptions(field string) string {
	if !namesCredential(field) {
		return field
	}
	return strings.Join(redactConfiguredOptions(optionSeparatorPattern.Split(field, -1)), ",")
}

// redactConfiguredOptions returns the mount options from a configuration file with their values redacted, except for
// values that the judges need.
// It also redacts an unknown option that follows a value, because that option may be the rest of a password. For
// example, the password in "password=ab,cd" is split at the comma, so "cd" looks like an option.
func redactConfiguredOptions(options []string) []string {
	redacted := slices.Clone(options)
	followsValue := false

	for i, option := range options {
		if isJudgedOption(option) {
			continue
		}

		name, _, hasValue := strings.Cut(option, "=")
		isWellFormed := name == optionNamePattern.FindString(name)

		if slices.Contains(commonMountOptionNames, name) || isWellFormed && !followsValue {
			redacted[i] = redactOptionValue(option)
		} else {
			redacted[i] = platform.RedactionMarker
		}
		followsValue = followsValue || hasValue || !isWellFormed || platform.IsSecretName(name)
	}
	return redacted
}

// redactOptionValues returns the options with their values redacted, if the file system type may take a credential.
// That is enough for the options of an active mount, which the kernel has parsed.
func redactOptionValues(fsType string, options []string) []string {
	if slices.Contains(credentialFreeFSTypes, fsType) {
		return options
	}

	redacted := slices.Clone(options)
	for i, option := range options {
		redacted[i] = redactOptionValue(option)
	}
	return redacted
}

func redactOptionValue(option string) string {
	name, _, hasValue := strings.Cut(option, "=")
	if !hasValue || isJudgedOption(option) {
		return option
	}
	return name + "=" + platform.RedactionMarker
}

// isJudgedOption reports whether the judges need the option together with its value.
func isJudgedOption(option string) bool {
	prefixes := []string{"x-systemd.", "comment=systemd.", "subvol=", "subvolid="}
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(option, prefix) })
}
