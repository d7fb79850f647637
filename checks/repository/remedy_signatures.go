package repository

import (
	"path"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/read/releasesig"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
)

const ubuntuKeyringPath = "/usr/share/keyrings/ubuntu-archive-keyring.gpg"

// rejectionRemedy returns the remedy for a rejected release file. affected holds all downloads with the same fault.
func (n nodeDownloads) rejectionRemedy(download packages.Download, affected []packages.Download) checks.Remedy {
	switch n.rejectionOf(download) {
	case releasesig.UnknownKey, releasesig.ExpiredKey:
		return n.currentKeyRemedy(download, affected)
	case releasesig.RevokedKey:
		return checks.Fixf("Find out from the repository's publisher which key replaces the revoked one. Until then, "+
			"disable the entry in %s.", download.File)
	case releaseNotYetValid:
		return checks.Fixf("Correct this node's clock. If the clock is right, the publisher's clock is wrong, so try again later.").
			InspectHere("timedatectl")
	case releaseExpired, releasesig.ExpiredSignature:
		return checks.Fixf("If this node's clock is right, the repository or a cache in front of it is outdated. Use a "+
			"current mirror in %s, or disable the entry.", download.File)
	case releasesig.Mismatch, releasesig.Malformed:
		return checks.Fixf("Try again in a few minutes, because the repository may be in the middle of an update. If the "+
			"error persists, the server or a proxy is altering the release file, so switch to another mirror in %s.", download.File)
	}
	return checks.Fixf("Ask the repository's publisher for a valid signature, or disable the entry in %s.", download.File)
}

// currentKeyRemedy returns the remedy for a key that is missing or outdated. It has commands that fetch a key only for
// the repositories of Zextras and PostgreSQL, whose keys are known.
func (n nodeDownloads) currentKeyRemedy(download packages.Download, affected []packages.Download) checks.Remedy {
	result := download.Signature
	entry, isFound := n.findEntry(download)
	isVendors := isFound && !entry.isForeign()
	key, isKeyRecorded := n.sources.findKeyFile(result.Keyring)

	switch {
	case !n.usesApt:
		return n.currentDNFKeyRemedy(download, affected)

	case isVendors && result.KeyringFault != "" && isKeyRecorded:
		return n.sources.keyFileRemedy(key, entry)

	case isVendors:
		remedy := n.sources.renewKeyRemedy(entry)
		if isKeyRecorded && !key.maySign(entry) && !key.holdsOnlyKeyOf(entry.vendor()) {
			// Somebody may have chosen that other key on purpose.
			remedy = withoutAutomation(remedy)
		}
		return remedy.Then(checks.Fixf("If apt still rejects the repository, ask %s for its current key.", entry.vendor().name))

	case result.KeyringFault == releasesig.KeyringUnreadable:
		return checks.Fixf("If %s holds only public keys, make it and its directories readable by all users.", result.Keyring).
			InspectHere("namei -l %s", result.Keyring)

	case result.Keyring == ubuntuKeyringPath:
		return n.withRefresh(checks.Fixf("Restore Ubuntu's keys. If apt cannot find their package, copy %s from another "+
			"Ubuntu server.", ubuntuKeyringPath).RunHere("apt-get install --reinstall ubuntu-keyring"))

	case result.Keyring == "":
		return checks.Fixf("Get the current signing key from the repository's publisher, save it to a file, and point "+
			"signed-by in %s to that file. Disable the entry if it is no longer needed.", download.File)
	}
	return checks.Fixf("Get the current signing key from the repository's publisher, and put it in %s. Disable the entry "+
		"in %s if it is no longer needed.", result.Keyring, download.File)
}

// currentDNFKeyRemedy is [nodeDownloads.currentKeyRemedy] for dnf.
func (n nodeDownloads) currentDNFKeyRemedy(download packages.Download, affected []packages.Download) checks.Remedy {
	var forget checks.Remedy
	imported := xslices.Map(affected, func(download packages.Download) string { return download.Signature.ImportedKeys })
	if imported = xslices.Filter(imported, func(dir string) bool { return path.Base(dir) == "pubring" }); len(imported) > 0 {
		forget = checks.Fixf("Rename dnf's outdated copy of the key, so that dnf imports the key again.").
			RunHere("%s", safecmd.Chain(xslices.Map(imported, safecmd.MoveAside)...))
	}

	switch entry, isFound := n.findEntry(download); {
	case !isFound || entry.isForeign() || !n.isSupportedRelease():
		return n.withRefresh(forget.Then(checks.Fixf("Make sure that gpgkey in %s leads to the current key of the "+
			"repository's publisher. Disable the entry if it is no longer needed.", download.File)))

	case entry.isPostgres():
		return n.withRefresh(forget.Then(checks.Fixf("Install the current package with the PostgreSQL signing keys.").
			RunHere("dnf -y --disablerepo='*' install "+pgdgRepoPackageFormat, n.osRelease)))

	default:
		return forget.Then(dnfKeyRemedy(entry))
	}
}
