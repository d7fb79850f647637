package repository

// This file verifies a downloaded release file as apt does. It follows methods/gpgv.cc and cmdline/apt-key.in of apt 2.4
// to 2.8. Wherever it cannot tell what apt would do, it returns no result.

import (
	"context"
	"encoding/base64"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/read/localuser"
	"carbonio-check/internal/read/releasesig"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// verifyScript verifies the signature $2 of the file $3 in the new directory $1. $3 is empty if $2 includes its data.
// The further arguments are the parts of a keyring in base64. The script prints the file's dates and gpgv's status lines.
const verifyScript = `dir=$1 signature=$2 data=$3
shift 3
mkdir -p "$dir" && printf %s "$@" | base64 -d > "$dir/keys.gpg" || exit
head -c 4096 "${data:-$signature}" | grep -aE '^(Date|Valid-Until):'
gpgv --homedir "$dir" --keyring "$dir/keys.gpg" --ignore-time-conflict --status-fd 1 "$signature" ${data:+"$data"} 2>/dev/null
exit 0`

// aptTrustOptions are the arguments of "apt-config shell", which prints each option that is set as NAME='VALUE'.
var aptTrustOptions = []string{
	"legacy", "Dir::Etc::Trusted/f",
	"parts", "Dir::Etc::TrustedParts/d",
	"user", "APT::Sandbox::User",
	"insecure", "Acquire::AllowInsecureRepositories/b",
	"weak", "APT::Hashes::SHA1::Weak/b",
	"date", "Acquire::Check-Date/b",
	"until", "Acquire::Check-Valid-Until/b",
	"future", "Acquire::Max-FutureTime",
	"min", "Acquire::Min-ValidTime",
}

var (
	shellVariablePattern = lazyregexp.New(`(?m)^(\w+)='(.*)'$`)
	releaseDatePattern   = lazyregexp.New(`(?m)^(Date|Valid-Until): *(.*?) *\r?$`)
)

const (
	// aptClockTolerance is the default of Acquire::Max-FutureTime.
	aptClockTolerance = 10 * time.Second

	// maxKeyringBytes limits the keys for one repository. All keys of a distribution take less than 100 kilobytes.
	maxKeyringBytes = 512 << 10
	// maxArgumentBytes keeps an argument below the kernel's limit of 128 KiB.
	maxArgumentBytes = 64 << 10
)

// An aptVerifier holds the configuration by which apt verifies release files.
type aptVerifier struct {
	host    checks.Host
	entries []repoEntry
	// options holds the values of aptTrustOptions.
	options map[string]string
}

// newAptVerifier returns a verifier for this node. Without apt, it has no entries and so returns no results.
func newAptVerifier(ctx context.Context, host checks.Host) aptVerifier {
	output, err := host.Run(ctx, "apt-config", append([]string{"shell"}, aptTrustOptions...)...)
	if err != nil {
		return aptVerifier{}
	}

	options := map[string]string{}
	for _, match := range shellVariablePattern.FindAllStringSubmatch(output, -1) {
		options[match[1]] = match[2]
	}

	// The errors are ignored, because a repository whose entry was not read gets no result.
	paths, _ := listDir(host, aptSourcesDir)
	lists, _ := new(sourcesData).readFiles(host, append(paths, aptSourcesListPath))
	return aptVerifier{host: host, entries: parseAptLists(lists), options: options}
}

// verify is a [releasesig.AptVerifier].
func (v aptVerifier) verify(ctx context.Context, release releasesig.AptRelease) *releasesig.Result {
	entry, isFound := v.findEntry(release.BaseURL)
	if !isFound || entry.Unsigned || parseAptBool(entry.options["allow-insecure"]) == "yes" || v.options["insecure"] == "true" {
		return nil
	}
	if release.SignaturePath == "" {
		return &releasesig.Result{Fault: releasesig.Unsigned, Line: entry.Line}
	}

	keyrings := v.readNamedKeyrings(entry)
	if len(keyrings) > 0 {
		return v.verifyWith(ctx, release, entry, keyrings)
	}

	// apt turns to the legacy keyring only if the other ones lack the key.
	keyrings = v.readTrustedParts()
	result := v.verifyWith(ctx, release, entry, keyrings)
	if result != nil && result.Fault == releasesig.UnknownKey && result.Fingerprint == "" && v.options["legacy"] != "" {
		result = v.verifyWith(ctx, release, entry, append(keyrings, v.readKeyring(v.options["legacy"])))
	}
	if result != nil && result.Fingerprint == "" {
		// Any of the system's keyrings could hold the key, so none of them is at fault.
		result.Keyring, result.KeyringFault = "", ""
	}
	return result
}

// findEntry returns the entry that sets the keys for a release file's directory. That is the first one that names a key.
func (v aptVerifier) findEntry(baseURL string) (repoEntry, bool) {
	entries := xslices.Filter(v.entries, func(entry repoEntry) bool {
		return !entry.Disabled && slices.Contains(entry.archiveIdentifiers(), stripSchemeAndLogin(baseURL))
	})
	if len(entries) == 0 || slices.ContainsFunc(v.entries, func(entry repoEntry) bool { return entry.Problem != "" }) {
		return repoEntry{}, false
	}

	i := slices.IndexFunc(entries, func(entry repoEntry) bool { return len(entry.Keys) > 0 })
	return entries[max(i, 0)], true
}

// verifyWith returns the result of gpgv with the keyrings, or nil if there is none.
func (v aptVerifier) verifyWith(
	ctx context.Context, release releasesig.AptRelease, entry repoEntry, keyrings []keyring,
) *releasesig.Result {
	var keys []byte
	for _, keyring := range keyrings {
		keys = append(keys, keyring.keys...)
	}
	if len(keys) > maxKeyringBytes {
		return nil
	}

	args := []string{"-c", verifyScript, "sh", release.WorkDir, release.SignaturePath, release.DataPath}
	for part := range slices.Chunk([]byte(base64.StdEncoding.EncodeToString(keys)), maxArgumentBytes) {
		args = append(args, string(part))
	}
	output, err := v.host.Run(ctx, "sh", args...)

	policy := releasesig.Policy{
		RejectsMismatch:    true,
		RejectsWeakDigests: v.options["weak"] != "true",
		Fingerprints:       xslices.Filter(entry.Keys, isFingerprint),
	}
	result := policy.Evaluate(output)
	if err != nil || result == nil {
		return nil
	}
	if result.Fault == releasesig.UnknownKey && slices.ContainsFunc(keyrings, func(k keyring) bool { return k.isUnseen }) {
		return nil
	}

	responsible := findResponsibleKeyring(keyrings, result.Fingerprint)
	result.Keyring, result.KeyringFault = responsible.path, responsible.fault
	result.Line = entry.Line
	result.ValidFrom, result.ValidUntil = v.parseValidity(output, entry)
	return result
}

// parseValidity returns the period in which apt accepts a release file. It leaves out a limit that an option may extend.
func (v aptVerifier) parseValidity(output string, entry repoEntry) (from, until time.Time) {
	isOff := func(entryOption, globalOption string) bool {
		value, isSet := entry.options[entryOption]
		return isSet && parseAptBool(value) != "yes" || !isSet && v.options[globalOption] == "false"
	}
	if isOff("check-date", "date") {
		return from, until
	}

	for _, match := range releaseDatePattern.FindAllStringSubmatch(output, -1) {
		date, err := time.Parse("Mon, 2 Jan 2006 15:04:05 -0700", strings.NewReplacer("UTC", "+0000", "GMT", "+0000").Replace(match[2]))
		switch {
		case err != nil:
		case match[1] == "Date" && entry.options["date-max-future"]+v.options["future"] == "":
			from = date.UTC().Add(-aptClockTolerance)
		case match[1] == "Valid-Until" && entry.options["valid-until-min"]+v.options["min"] == "" && !isOff("check-valid-until", "until"):
			until = date.UTC()
		}
	}
	return from, until
}

// A keyring holds the keys that apt gets from one file, or from the entry itself.
type keyring struct {
	path  string
	keys  []byte
	fault releasesig.KeyringFault
	// isUnseen is set if apt may be able to read the file, but this process cannot.
	isUnseen bool
}

// findResponsibleKeyring returns the keyring that has the key. Failing that, it returns the first faulty keyring, or the
// only one.
func findResponsibleKeyring(keyrings []keyring, fingerprint string) keyring {
	if i := slices.IndexFunc(keyrings, func(k keyring) bool { return slices.Contains(primaryFingerprints(k.keys), fingerprint) }); i >= 0 {
		return keyrings[i]
	}
	if i := slices.IndexFunc(keyrings, func(k keyring) bool { return k.fault != "" }); i >= 0 && fingerprint == "" {
		return keyrings[i]
	}
	if len(keyrings) == 1 {
		return keyrings[0]
	}
	return keyring{}
}

// readNamedKeyrings returns the keyrings in the entry's option signed-by.
func (v aptVerifier) readNamedKeyrings(entry repoEntry) []keyring {
	var keyrings []keyring
	for _, key := range entry.Keys {
		if key == embeddedKeyMarker {
			keyrings = append(keyrings, keyring{path: entry.File, keys: dearmor(unfoldEmbeddedKey(entry.options["signed-by"]))})
		} else if path.IsAbs(key) {
			keyrings = append(keyrings, v.readKeyring(key))
		}
	}
	return keyrings
}

// readTrustedParts returns the keyrings in /etc/apt/trusted.gpg.d.
func (v aptVerifier) readTrustedParts() []keyring {
	dir := path.Join("/", v.options["parts"])
	paths, err := listDir(v.host, dir)
	if err != nil {
		return []keyring{{isUnseen: true}}
	}

	paths = xslices.Filter(paths, func(file string) bool { return path.Ext(file) == ".gpg" || path.Ext(file) == ".asc" })
	return xslices.Map(paths, v.readKeyring)
}

// readKeyring returns the keys that apt's unprivileged user gets from a file. The file's name selects its format.
func (v aptVerifier) readKeyring(file string) keyring {
	file = path.Clean(file)
	content, err := v.host.ReadFile(file)
	head := keyFile{Head: []byte(content[:min(len(content), keyHeadBytes)])}

	switch extension := path.Ext(file); {
	case errors.Is(err, fs.ErrNotExist):
		return keyring{path: file, fault: releasesig.KeyringMissing}
	case v.isClosedToApt(file):
		return keyring{path: file, fault: releasesig.KeyringUnreadable}
	case err != nil:
		return keyring{path: file, isUnseen: true}
	case content == "":
		return keyring{path: file, fault: releasesig.KeyringEmpty}
	case extension != ".gpg" && strings.Contains(content, armourHeader):
		return keyring{path: file, keys: dearmor(content)}
	case extension != ".asc" && head.isBinary():
		return keyring{path: file, keys: []byte(content)}
	case head.isKeybox():
		// gpgv reads such a file alone, but not joined to others.
		return keyring{path: file, isUnseen: true}
	}
	return keyring{path: file, fault: releasesig.KeyringMalformed}
}

// isClosedToApt reports whether the user as which apt verifies signatures cannot read the file.
func (v aptVerifier) isClosedToApt(file string) bool {
	user, isFound := localuser.Find(v.host, v.options["user"])
	if !isFound || user.UID == "0" {
		return false
	}

	_, isClosed := user.FindBarrier(v.host.Files, file)
	return isClosed
}
