package repository

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// judgeKeys returns one finding for each key file of Carbonio and PostgreSQL, and one for each entry that names no key.
func (n nodeSources) judgeKeys() []checks.Finding {
	var findings []checks.Finding

	// isJudged holds the key paths and the entry locations that already have a finding, to prevent duplicates. A key
	// that is not a local file has the path "". That path is in the map from the start, so such keys are skipped.
	isJudged := map[string]bool{"": true}

	for _, entry := range slices.Concat(n.carbonioEntries, n.postgresEntries) {
		if len(entry.Keys) == 0 && entry.isCarbonio() || entry.Unsigned && n.usesApt {
			findings = append(findings, n.judgeEntryWithoutKey(entry))
			continue
		}

		for _, key := range entry.Keys {
			if n.usesApt && isFingerprint(key) && !isJudged[entry.String()] {
				isJudged[entry.String()] = true
				findings = append(findings, n.judgeFingerprint(key, entry))
			}

			if key == embeddedKeyMarker && entry.embedsWrongKey() {
				findings = append(findings,
					signingKeyCheck.Warn(n, entry.String(),
						"the key in the entry at %s is not Zextras' documented signing key", entry).
						Want("key %s", zextrasKeyID).
						WithRemedy(n.replaceFileRemedy(entry.File)))
			}

			if keyPath := keyFilePath(key); !isJudged[keyPath] {
				isJudged[keyPath] = true
				findings = append(findings, n.judgeKeyFile(keyPath, entry))
			}
		}
	}

	switch {
	case len(n.carbonioEntries) == 0:
		findings = append(findings, n.noCarbonioEntryFinding(signingKeyCheck))
	case len(findings) == 0:
		findings = append(findings,
			signingKeyCheck.Pass(n, n.carbonioEntries[0].String(), "the entry at %s contains its signing key or the key's URL", n.carbonioEntries[0]))
	}
	return findings
}

// embedsWrongKey reports whether the entry is for repo.zextras.io but its embedded key is not Zextras' key.
func (e repoEntry) embedsWrongKey() bool {
	return e.mentionsAnyKeyword(carbonioRepositoryHost) && !containsZextrasKeyID(unfoldEmbeddedKey(e.options["signed-by"]))
}

// judgeEntryWithoutKey returns the finding for an entry that uses no key of its own.
// Having no key is correct for dnf without signature checks, which is how the playbook configures it.
// It is also correct for apt if the key is in the system-wide keyring, as on Ubuntu 20.04.
func (n nodeSources) judgeEntryWithoutKey(entry repoEntry) checks.Finding {
	target := entry.String()

	switch {
	case entry.Unsigned && n.usesApt:
		return signingKeyCheck.Warn(n, target,
			"the entry at %s has the option trusted=yes, so apt installs packages without verifying their signatures", entry).
			Want("signed-by=%s", entry.vendor().keyringPath).
			WithRemedy(n.useVendorKeyRemedy(entry))

	case entry.Unsigned:
		return signingKeyCheck.Pass(n, target,
			"no key is needed because signature checking is disabled, as it is in the repository file that "+
				"Carbonio's installer creates")

	case !n.usesApt:
		return signingKeyCheck.Warn(n, target, "dnf is configured to verify signatures, but the Carbonio repository at %s has no key", entry).
			Want("gpgkey=%s", zextrasDNFKeyURL).
			WithRemedy(dnfKeyRemedy(entry))
	}

	if keyring := n.findSystemKeyringWithZextrasKey(); keyring != "" {
		return signingKeyCheck.Pass(n, target, "the signing key is in the system-wide keyring %s", keyring)
	}
	return signingKeyCheck.Warn(n, target,
		"the entry at %s does not specify a signing key, and Zextras' key is not in the system-wide keyring", entry).
		Got("no signed-by option").
		Want("signed-by=/usr/share/keyrings/zextras.gpg").
		WithRemedy(n.useVendorKeyRemedy(entry))
}

// findSystemKeyringWithZextrasKey returns the file of apt's system-wide keyring that has Zextras' key, or "".
func (n nodeSources) findSystemKeyringWithZextrasKey() string {
	for _, key := range n.Keys {
		if key.HasZextrasID && (path.Dir(key.Path) == aptTrustedDir || key.Path == aptTrustedKeyringPath) {
			return key.Path
		}
	}
	return ""
}

// judgeFingerprint returns the finding for an entry that names a key in the system-wide keyring by its fingerprint.
func (n nodeSources) judgeFingerprint(fingerprint string, entry repoEntry) checks.Finding {
	if !strings.HasSuffix(strings.TrimSuffix(strings.ToUpper(fingerprint), "!"), zextrasKeyID) {
		return signingKeyCheck.Unknown(n, entry.String(),
			"could not look up the key in the system-wide keyring, because the repository entry specifies a "+
				"fingerprint other than that of Zextras' key")
	}

	if keyring := n.findSystemKeyringWithZextrasKey(); keyring != "" {
		return signingKeyCheck.Pass(n, entry.String(), "the signing key is in the system-wide keyring %s", keyring)
	}
	return signingKeyCheck.Fail(n, entry.String(),
		"the entry at %s specifies a key fingerprint, but that key is not in the system-wide keyring", entry).
		Got("%s", fingerprint).
		Want("signed-by=/usr/share/keyrings/zextras.gpg").
		WithRemedy(n.useVendorKeyRemedy(entry))
}

// judgeKeyFile returns the finding on a key file that the entry names.
func (n nodeSources) judgeKeyFile(keyPath string, entry repoEntry) checks.Finding {
	key, isRecorded := n.findKeyFile(keyPath)
	if !isRecorded {
		return signingKeyCheck.Unknown(n, keyPath, "the signing key for %s was not checked", entry)
	}

	if fault := key.findFault(n.usesApt); fault.predicate != "" {
		return signingKeyCheck.Fail(n, keyPath, "%s", "the key file "+keyPath+" "+fault.predicate).
			Got("%s", fault.got).
			Want("%s", fault.want).
			WithEvidence("for", "%s", entry).
			WithRemedy(n.keyFileRemedy(key, entry))
	}

	if key.ReadErr.Code != "" {
		return signingKeyCheck.Unknown(n, keyPath, "the key file %s could not be read because %s", keyPath, key.ReadErr)
	}
	if entry.mentionsAnyKeyword(carbonioRepositoryHost) && !key.HasZextrasID {
		return signingKeyCheck.Warn(n, keyPath, "the key file %s does not contain Zextras' documented signing key", keyPath).
			Want("key %s", zextrasKeyID).
			WithEvidence("for", "%s", entry).
			WithRemedy(withoutAutomation(n.keyFileRemedy(key, entry)))
	}
	return signingKeyCheck.Pass(n, keyPath, "the key file %s is readable and has the correct format", keyPath)
}

// A keyFileFault describes why a package manager cannot use a key file. The zero value means that no fault was found.
type keyFileFault struct {
	predicate string // ends a sentence about the file, such as "does not exist"
	got, want string
}

// findFault returns the first reason why the package manager cannot use the key file.
// apt reads keys as its own user, _apt, so the file must be readable by everybody.
func (k keyFile) findFault(usesApt bool) keyFileFault {
	switch {
	case k.Missing:
		return keyFileFault{predicate: "does not exist", got: "no such file", want: k.Path}

	case usesApt && k.ClosedDir != "":
		return keyFileFault{
			predicate: "is in a directory that the user _apt cannot access",
			got:       "no access to " + k.ClosedDir + " for other users",
			want:      "mode 0755",
		}

	case k.Mode == 0:
		// The probe could not read the file's metadata, so nothing more is known.
		return keyFileFault{}

	case !k.Mode.IsRegular():
		return keyFileFault{predicate: "is not a regular file", got: k.Mode.Type().String(), want: "a regular file"}

	case usesApt && k.Mode.Perm()&0o004 == 0:
		return keyFileFault{
			predicate: "cannot be read by the user _apt",
			got:       fmt.Sprintf("mode %04o", k.Mode.Perm()),
			want:      "mode 0644",
		}

	case k.Size == 0:
		return keyFileFault{predicate: "is empty, probably because its download failed", got: "0 bytes", want: "an OpenPGP key"}

	case k.ReadErr.Code != "":
		return keyFileFault{}
	}
	return k.findFormatFault(usesApt)
}

// publicKeyPacketTags are the possible first bytes of a binary OpenPGP public key.
var publicKeyPacketTags = []byte{0x98, 0x99, 0xc6}

func (k keyFile) isKeybox() bool { return len(k.Head) > 12 && string(k.Head[8:12]) == "KBXf" }

func (k keyFile) isBinary() bool {
	return len(k.Head) > 0 && slices.Contains(publicKeyPacketTags, k.Head[0])
}

func (k keyFile) isArmoured() bool {
	return bytes.HasPrefix(bytes.TrimSpace(k.Head), []byte("-----BEGIN PGP"))
}

// findFormatFault returns the reason why the file's content is not a key that the package manager accepts.
// apt reads binary keys from .gpg files, armoured keys from .asc files, and both from any other file that an entry names
// (dearmor_filename in apt-key).
func (k keyFile) findFormatFault(usesApt bool) keyFileFault {
	extension := path.Ext(k.Path)
	isBinary, isArmoured := k.isBinary(), k.isArmoured()

	wrongContent := func(predicate, want string) keyFileFault {
		return keyFileFault{predicate: predicate, got: fmt.Sprintf("a file that begins with %q", k.Head[:min(len(k.Head), 16)]), want: want}
	}

	switch {
	case k.isKeybox():
		return wrongContent("is in GnuPG's keybox format, which no package manager accepts",
			"the output of gpg --export")
	case !isArmoured && !isBinary:
		return wrongContent("does not contain an OpenPGP key", "an OpenPGP public key")
	case usesApt && extension == ".gpg" && isArmoured:
		return wrongContent("is ASCII-armored, but apt accepts only binary keys in a .gpg file",
			"the output of gpg --dearmor")
	case usesApt && extension == ".asc" && isBinary:
		return wrongContent("is binary, but apt accepts only ASCII-armored keys in an .asc file", armourHeader)
	}
	return keyFileFault{}
}
