package repository

import (
	"cmp"
	"path"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/internal/remedy/safecmd"
)

// A vendor is the publisher of an apt repository that Carbonio needs.
type vendor struct {
	name string
	// fingerprint identifies the key that signs the repository.
	fingerprint string
	// keyURL is the address of the armoured key, as one word of a command.
	keyURL shell.Command
	// keyringPath is the file in which the Carbonio manual keeps the key.
	keyringPath string
}

var (
	// zextras has the fingerprint that the Carbonio manual names, in source/_includes/_installation/_repo/key-zx.rst of
	// https://github.com/zextras/tech-doc.
	zextras = vendor{
		name:        "Zextras",
		fingerprint: zextrasFingerprint,
		keyURL: shell.Commandf("'https://keyserver.ubuntu.com/pks/lookup?op=get&search=0x%s'",
			strings.ToLower(zextrasFingerprint)),
		keyringPath: "/usr/share/keyrings/zextras.gpg",
	}

	// postgres has the fingerprint of /usr/share/postgresql-common/pgdg/apt.postgresql.org.asc in Debian's package
	// postgresql-common.
	postgres = vendor{
		name:        "PostgreSQL",
		fingerprint: "B97B0AFCAA1A47F044F244A07FCC7D46ACCC4CF8",
		keyURL:      shell.Commandf("https://www.postgresql.org/media/keys/ACCC4CF8.asc"),
		keyringPath: "/usr/share/keyrings/postgres.gpg",
	}
)

const zextrasFingerprint = "5DC7680BC4378C471A7FA80F" + zextrasKeyID

// spareKeyringPath returns the file for the vendor's key on a node where keyringPath holds other keys.
func (v vendor) spareKeyringPath() string {
	return v.keyringPathFor(v.fingerprint, ".gpg")
}

// keyringPathFor returns a file beside keyringPath that is named after a key.
func (v vendor) keyringPathFor(fingerprint, extension string) string {
	const keyIDLength = 16
	keyID := fingerprint[max(len(fingerprint)-keyIDLength, 0):]
	return strings.TrimSuffix(v.keyringPath, ".gpg") + "-" + keyID + extension
}

// installKey downloads a vendor's key for apt, and writes it to a keyring.
//
// It changes nothing unless the vendor's key is the only one in the download and in the present keyring. So it neither
// trusts an unknown key, nor removes one. It downloads with apt's own helper, which uses apt's proxy and certificates.
type installKey struct {
	vendor vendor
	// path is the keyring. apt expects an armoured key if its name ends in ".asc", and otherwise a binary one.
	path string
	// exists is set if the keyring was observed. It is then written in place, which keeps its owner and mode.
	exists bool
}

// primaryFingerprintsFilter reduces the output of "gpg --with-colons" to the fingerprints of the primary keys.
// The first record "fpr" after a key holds its fingerprint, in the tenth field (doc/DETAILS of GnuPG).
const primaryFingerprintsFilter = `awk -F: '/^(pub|sec)/,/^fpr/ {if (/^fpr/) print $10}'`

// Writes implements [checks.FileAction].
func (a installKey) Writes() []string { return []string{a.path} }

// Command implements [checks.Action].
func (a installKey) Command() shell.Command {
	name := strings.ToLower(a.vendor.name)

	// apt's helper runs as the user _apt, who may write only to this directory. The key is therefore examined in a
	// directory of root.
	download := "/var/cache/apt/archives/partial/" + name + ".asc"
	candidate := "/var/cache/apt/" + name + ".key"

	write := shell.Commandf(`install -CD -m 644 --backup=numbered "$key" %s`, a.path)
	if a.exists {
		write = safecmd.Unless(shell.Commandf(`cmp -s "$key" %s`, a.path), safecmd.Backup(a.path), shell.Commandf(`cp "$key" %s`, a.path))
	}

	hasOnlyVendorsKey := shell.Commandf(`gpg --show-keys --with-colons "$key" %s 2>/dev/null |`+"\n  "+
		primaryFingerprintsFilter+" | uniq | diff - <(echo %s)", a.path, a.vendor.fingerprint)

	// The first "gpg --show-keys" fails for a download without a key, which the comparison would miss if the keyring has it.
	return safecmd.Chain(
		shell.Commandf("asc=%s key=%s", download, candidate),
		shell.Commandf("url=%s", a.vendor.keyURL),
		shell.Commandf(`rm -f "$asc" && /usr/lib/apt/apt-helper download-file "$url" "$asc" && %s < "$asc" > "$key"`, a.converter()),
		shell.Commandf(`gpg --show-keys "$key"`),
		safecmd.Require(hasOnlyVendorsKey, "the download or the keyring has another key"),
		write,
	).ByHand(a.stepsByHand(download)...)
}

// stepsByHand needs no comparison, because gpg exports only the key that has the vendor's fingerprint.
func (a installKey) stepsByHand(download string) []shell.Command {
	export := shell.Commandf("--export")
	if path.Ext(a.path) == ".asc" {
		export = shell.Commandf("--armor --export")
	}

	// gpg writes no file if it lacks the key, so install then fails.
	exported := shell.Commandf("~/carbonio-check-%s.key", strings.ToLower(a.vendor.name))
	return []shell.Command{
		shell.Commandf("/usr/lib/apt/apt-helper download-file %s %s", a.vendor.keyURL, download),
		// Without this option, the import fails on a system that lacks gpg-agent, which a public key does not need.
		shell.Commandf("gpg --no-autostart --import %s", download),
		shell.Commandf("gpg --yes -o %s %s %s", exported, export, a.vendor.fingerprint),
		shell.Commandf("install -D -m 644 --backup=numbered %s %s", exported, a.path),
	}
}

// converter returns the filter that turns the download into the format of the keyring.
func (a installKey) converter() shell.Command {
	if path.Ext(a.path) == ".asc" {
		return shell.Commandf("cat")
	}
	return shell.Commandf("gpg --dearmor")
}

// installKeyScript is the playbook's form of the action. No module of Ansible compares a fingerprint and writes a
// keyring, apart from the deprecated apt_key. In check mode the script writes only to its temporary directory.
const installKeyScript = `set -e
keyring=$(readlink -m %s)
fingerprint=%s
GNUPGHOME=$(mktemp -d)
export GNUPGHOME
trap 'rm -rf "$GNUPGHOME"' EXIT
cd "$GNUPGHOME"
/usr/lib/apt/apt-helper download-file %s "$PWD/download"
%s < download > key
gpg --show-keys key
found=$(gpg --show-keys --with-colons key "$keyring" 2>/dev/null |
  ` + primaryFingerprintsFilter + ` | uniq)
if [ "$found" != "$fingerprint" ]; then
  echo "Refused: the download and $keyring may hold only the key $fingerprint, but hold" $found >&2
  exit 1
fi
cmp -s key "$keyring" && exit
[ "$CHECK_MODE" = True ] || install -D -m 644 --backup=numbered key "$keyring"
echo "changed: $keyring"
`

// Automation implements [checks.AutomatableAction]. It needs no precondition, because the task and the command examine
// the keyring. Only the download can tell whether that is up to date, so there is no test for it either.
func (a installKey) Automation() checks.Automation {
	script := shell.Commandf(installKeyScript, a.path, a.vendor.fingerprint, a.vendor.keyURL, a.converter())

	task := checks.Task{
		Name:   "Install the signing key of " + a.vendor.name + " after checking its fingerprint",
		Module: "ansible.builtin.shell",
		Args:   map[string]checks.TaskValue{"cmd": checks.TaskText(script.String())},
		Keywords: map[string]checks.TaskValue{
			"check_mode":   checks.TaskFlag(false),
			"environment":  checks.TaskExpression("{{ {'CHECK_MODE': ansible_check_mode | string} }}"),
			"register":     checks.TaskExpression("signing_key"),
			"changed_when": checks.TaskExpression("signing_key.stdout is search('(?m)^changed: ')"),
		},
	}
	remark := "the " + a.vendor.name + " signing key is downloaded to this file, and must have the fingerprint " + a.vendor.fingerprint
	return checks.Automation{Tasks: []checks.Task{task}, Edits: []checks.Edit{{Path: a.path, Remark: remark}}}
}

// copyKey copies a public keyring to a file that everybody may read, unless that file exists.
type copyKey struct{ source, path string }

// Writes implements [checks.FileAction].
func (a copyKey) Writes() []string { return []string{a.path} }

// Command implements [checks.Action].
func (a copyKey) Command() shell.Command {
	return shell.Commandf("{ test -e %s || install -m 644 %s %[1]s; }", a.path, a.source).
		ByHand(shell.Commandf("install -m 644 --backup=numbered %s %s", a.source, a.path))
}

// Automation implements [checks.AutomatableAction].
func (a copyKey) Automation() checks.Automation {
	task := checks.Task{
		Name:   "Copy the signing key to a file that apt can use",
		Module: "ansible.builtin.copy",
		Args: map[string]checks.TaskValue{
			"src":        checks.TaskText(a.source),
			"remote_src": checks.TaskFlag(true),
			"dest":       checks.TaskText(a.path),
			"mode":       checks.TaskText("0644"),
			"force":      checks.TaskFlag(false),
		},
	}
	return checks.Automation{
		Tasks:    []checks.Task{task},
		Edits:    []checks.Edit{{Path: a.path, Remark: "this file is created as a copy of " + a.source}},
		DoneTest: shell.Commandf("test -e %s", a.path),
	}
}

// makeReadable lets all users read a keyring.
type makeReadable struct {
	permissions.Change
	path string
}

// Writes implements [checks.FileAction].
func (a makeReadable) Writes() []string { return []string{a.path} }

func makeReadableRemedy(key keyFile) checks.Remedy {
	target := key.Target.Or(key.Path)
	if strings.HasPrefix(key.Path, aptConfigDir+"/") || strings.HasPrefix(key.Path, "/usr/share/keyrings/") {
		target = cmp.Or(key.Target, permissions.SystemFile(key.Path))
	}

	change := permissions.SetMode(target, "0644")
	change.TaskName = "Make the signing key readable by apt"
	return permissions.Objection(target).
		Or(checks.Fixf("Make the key file readable by the user _apt.").Automate(makeReadable{change, key.Path}))
}
