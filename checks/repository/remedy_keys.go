package repository

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
)

// keyNote returns the sentence that explains the commands of [installKey], with a leading space. It is empty if there
// are no such commands.
func keyNote(install sequence) shell.Command {
	for _, action := range install {
		if key, isDownload := action.(installKey); isDownload {
			return shell.Sentencef(" The fix stops unless the key has the fingerprint %s.", key.vendor.fingerprint)
		}
	}
	return shell.Command{}
}

// keyringDirs are the directories that exist for apt's public keys.
var keyringDirs = []string{"/usr/share/keyrings", "/etc/apt/keyrings", aptTrustedDir}

// vendor returns the publisher of the entry's packages.
func (e repoEntry) vendor() vendor {
	if e.isPostgres() {
		return postgres
	}
	return zextras
}

// findKeyFile returns the key file with the given path, or false if the probe has not recorded it.
func (n nodeSources) findKeyFile(keyPath string) (keyFile, bool) {
	i := slices.IndexFunc(n.Keys, func(key keyFile) bool { return key.Path == keyPath })
	if i < 0 {
		return keyFile{}, false
	}
	return n.Keys[i], true
}

// holdsOnlyKeyOf reports whether the file has the vendor's key and no other.
func (k keyFile) holdsOnlyKeyOf(vendor vendor) bool {
	if len(k.Fingerprints) > 0 {
		return slices.Equal(k.Fingerprints, []string{vendor.fingerprint})
	}

	// Release 0.3.0 recorded no fingerprints. Guessing is safe, because the commands of installKey examine the file.
	isLikelyVendorKey := vendor == zextras && k.HasZextrasID || vendor == postgres && k.Path == postgres.keyringPath
	return isLikelyVendorKey && (k.isBinary() || k.isArmoured())
}

// isPublicKeyring reports whether the file was seen to begin with a public key.
func (k keyFile) isPublicKeyring() bool {
	return k.isBinary() || strings.HasPrefix(strings.TrimSpace(string(k.Head)), armourHeader)
}

// maySign reports whether the file has the key of the entry's vendor, or any key if the entry is for a mirror.
func (k keyFile) maySign(entry repoEntry) bool {
	return slices.Contains(k.Fingerprints, entry.vendor().fingerprint) || len(k.Fingerprints) > 0 && entry.isForeign()
}

// canReceiveKeyOf reports whether the vendor's key can be written to the file without a loss, and apt can then use it.
func (k keyFile) canReceiveKeyOf(vendor vendor) bool {
	extension := path.Ext(k.Path)

	switch {
	case k.ClosedDir != "", k.IsLink, extension != ".gpg" && extension != ".asc":
		return false
	case k.Missing:
		return true
	case !k.Mode.IsRegular(), k.ReadErr.Code != "":
		return false
	case k.Size == 0, k.holdsOnlyKeyOf(vendor):
		return true
	}

	// What a failed download leaves may be replaced. Elsewhere, a file named .gpg may be somebody's encrypted data.
	holdsKeys := k.isKeybox() || k.isBinary() || k.isArmoured() || len(k.Fingerprints) > 0
	return !holdsKeys && slices.Contains(keyringDirs, path.Dir(k.Path))
}

// provideKey returns a keyring that is for the vendor's key alone, and the actions that put the key there.
// There are no actions if the key is there already.
func (n nodeSources) provideKey(vendor vendor) (keyringPath string, actions sequence) {
	if key, _ := n.findKeyFile(vendor.keyringPath); key.holdsOnlyKeyOf(vendor) && key.findFault(n.usesApt) == (keyFileFault{}) {
		return key.Path, nil
	}

	key := n.chooseKeyring(vendor)
	return key.Path, n.installKeyActions(vendor, key)
}

// chooseKeyring returns the file to which the vendor's key can be written without a loss.
func (n nodeSources) chooseKeyring(vendor vendor) keyFile {
	key, isRecorded := n.findKeyFile(vendor.keyringPath)

	switch {
	case !isRecorded:
		return keyFile{Path: vendor.keyringPath, Missing: true}
	case !key.canReceiveKeyOf(vendor):
		return keyFile{Path: vendor.spareKeyringPath(), Missing: true}
	}
	return key
}

// renewKeyRemedy returns the remedy that downloads the key of an apt entry's vendor, even if the node has that key.
// The node's copy may have expired, or lack a new subkey.
func (n nodeSources) renewKeyRemedy(entry repoEntry) checks.Remedy {
	vendor := entry.vendor()

	if len(entry.Keys) == 1 {
		if key, isRecorded := n.findKeyFile(keyFilePath(entry.Keys[0])); isRecorded && key.canReceiveKeyOf(vendor) {
			install := n.installKeyActions(vendor, key)
			return n.automate(checks.Fixf("Replace %s with the current %s signing key.%s", key.Path, vendor.name, keyNote(install)), install)
		}
	}

	key := n.chooseKeyring(vendor)
	return n.switchKeyringRemedy(entry, key.Path, n.installKeyActions(vendor, key))
}

func (n nodeSources) installKeyActions(vendor vendor, key keyFile) sequence {
	install := installKey{vendor: vendor, path: key.Path, exists: !key.Missing}
	if n.LacksGPG {
		return sequence{fix.InstallPackage{Name: "gpg"}, install}
	}
	return sequence{install}
}

// keyFileRemedy returns the remedy for a key file that the entry names, and that is unusable or lacks the right key.
func (n nodeSources) keyFileRemedy(key keyFile, entry repoEntry) checks.Remedy {
	if !n.usesApt {
		return dnfKeyRemedy(entry)
	}

	// A wrong path may name a private file, and a closed directory may hold one. Those must stay closed.
	isUnreadable := key.ClosedDir == "" && key.Mode.IsRegular() && !key.Missing && key.Mode.Perm()&0o004 == 0
	isMisplaced := key.ClosedDir != "" || key.findFormatFault(n.usesApt) != keyFileFault{}

	switch {
	case key.ClosedDir != "" && strings.HasPrefix(entry.vendor().keyringPath, key.ClosedDir+"/"):
		return checks.Fixf("If %s contains nothing private, change its mode to 0755. Otherwise copy the key to a directory "+
			"that all users can access, and set signed-by to the copy.", key.ClosedDir).
			InspectHere("ls -lA %s", key.ClosedDir)

	case isMisplaced && key.isPublicKeyring() && key.maySign(entry):
		return n.copyKeyRemedy(key, entry)

	case isUnreadable && key.isPublicKeyring():
		return makeReadableRemedy(key)

	case key.canReceiveKeyOf(entry.vendor()) && !entry.isForeign():
		install := n.installKeyActions(entry.vendor(), key)
		sentence := shell.Sentencef("Install the %s signing key in %s.%s", entry.vendor().name, key.Path, keyNote(install))
		return n.automate(checks.Fixf("%s", sentence), install)
	}
	return n.useVendorKeyRemedy(entry)
}

// useVendorKeyRemedy returns the remedy that makes an apt entry name a keyring with only its vendor's key.
func (n nodeSources) useVendorKeyRemedy(entry repoEntry) checks.Remedy {
	if entry.isForeign() {
		return foreignKeyAdvice
	}

	keyringPath, install := n.provideKey(entry.vendor())
	return n.switchKeyringRemedy(entry, keyringPath, install)
}

// switchKeyringRemedy returns the remedy that installs the vendor's key in a keyring, and makes an apt entry name it.
func (n nodeSources) switchKeyringRemedy(entry repoEntry, keyringPath string, install sequence) checks.Remedy {
	vendor := entry.vendor()

	actions := slices.Concat(install, n.switchKeyringActions(entry, keyringPath))
	if !actions.Command().IsRefused() {
		sentence := shell.Sentencef("Change the repository entry to use the keyring %s, which contains only the %s key.%s",
			keyringPath, vendor.name, keyNote(install))
		return n.automate(checks.Fixf("%s", sentence), actions)
	}

	edit := checks.Fixf("Set signed-by to %s in each entry for this repository, and remove the option \"trusted\".", keyringPath)
	if len(install) == 0 {
		return n.withRefresh(edit)
	}
	return n.withRefresh(
		checks.Fixf("Install the %s signing key.%s", vendor.name, keyNote(install)).Do(install).Then(edit))
}

// copyKeyRemedy returns the remedy for a good key that apt cannot use where it is. The copy's name tells apt its format,
// so it needs no conversion.
func (n nodeSources) copyKeyRemedy(key keyFile, entry repoEntry) checks.Remedy {
	extension := ".gpg"
	if key.isArmoured() {
		extension = ".asc"
	}
	action := copyKey{source: key.Path, path: entry.vendor().keyringPathFor(key.Fingerprints[0], extension)}

	actions := slices.Concat(sequence{action}, n.switchKeyringActions(entry, action.path))
	if actions.Command().IsRefused() {
		return n.withRefresh(checks.Fixf("Copy the key to a file that apt can use.").Do(action).
			Then(checks.Fixf("Then set signed-by to %s in each entry for this repository.", action.path)))
	}
	return n.automate(checks.Fixf("Copy the key to %s, where apt can use it, and change the entry to use the copy.", action.path), actions)
}

// switchKeyringActions returns the actions that make all entries for the same archive as entry name a keyring.
func (n nodeSources) switchKeyringActions(entry repoEntry, keyringPath string) sequence {
	var actions sequence
	for _, other := range n.entriesOfSameArchive(entry) {
		if action := n.setSignedBy(other, keyringPath); !slices.Contains(actions, checks.AutomatableAction(action)) {
			actions = append(actions, action)
		}
	}
	return actions
}

// setSignedBy returns the action that makes apt verify an entry with the keys in one file.
func (n nodeSources) setSignedBy(entry repoEntry, keyringPath string) substitution {
	rewrite := rewriteEntry(entry, func(e *repoEntry) {
		delete(e.options, "trusted")
		e.options["signed-by"] = keyringPath
	})
	signedBy := entry.options["signed-by"]

	switch {
	case entry.Unsigned:
		return rewrite
	case isOneLineList(entry.File):
		return cmp.Or(replaceKeyring(entry, keyringPath), rewrite)
	case isWritable(signedBy) && n.hasOnlyEntriesOf(entry.File, entry.isOfSameVendor):
		return replaceField(entry.File, "Signed-By", signedBy, keyringPath)
	}
	return substitution{}
}

// dnfKeyRemedy returns the remedy for a dnf entry whose key is missing or wrong. It downloads and overwrites no key:
// dnf fetches the key itself, and shows its fingerprint before it trusts it.
func dnfKeyRemedy(entry repoEntry) checks.Remedy {
	if entry.isForeign() {
		return foreignKeyAdvice
	}

	if entry.isPostgres() {
		return checks.Fixf("Reinstall the package that contains the PostgreSQL signing keys.").RunHere("dnf reinstall pgdg-redhat-repo")
	}

	return checks.Fixf("Configure the repository to use the signing key that is given in Carbonio's documentation.").
		Do(replaceDNFKey{repoID: entry.ID, path: entry.File}).
		Then(confirmDNFKeyRemedy)
}

// confirmDNFKeyRemedy makes dnf fetch Zextras' key. The manual gives a fingerprint only for Ubuntu.
var confirmDNFKeyRemedy = checks.Fixf(
	"Then let dnf download the signing key. If its fingerprint is not %s, contact Zextras before you accept the key.",
	zextrasFingerprint).RunHere("dnf makecache")
