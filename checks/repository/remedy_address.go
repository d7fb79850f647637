package repository

// This file has the remedy for a Carbonio entry whose address somebody has guessed, or taken from an outdated guide.

import (
	"net"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

const carbonioRepositoryHost = "repo.zextras.io"

// vendorDomainPattern matches a host in a domain that is named after Zextras or Carbonio. A mirror is in the customer's
// own domain, even if it is called zextras.example.com.
var vendorDomainPattern = lazyregexp.New(`(^|\.)(zextras|carbonio)\.(com|io|net|org|it|eu|cloud)\.?$`)

// correctAddressRemedy returns the remedy that shows the manual's entry, if the server has refused a Carbonio entry that
// claims to be the vendor's but is not the documented one. Otherwise it returns nil.
//
// It has no command, because only the customer knows whether Zextras has given them an address of their own.
func (n nodeDownloads) correctAddressRemedy(download packages.Download) checks.Remedy {
	entry, isGuess := n.findGuessedEntry(download)
	if !isGuess || !n.isSupportedRelease() {
		return nil
	}

	channel := channelRelease
	if n.sources.channel.name == channelRC || !n.sources.channel.isExpected && slices.Contains(entry.channels(), channelRC) {
		channel = channelRC
	}
	lines := xslices.Map(n.documentedEntry(entry.File, channel), func(line string) shell.Command { return shell.Sentencef("# %s", line) })

	return checks.Fixf("Unless Zextras has given you this address, replace the Carbonio entry in %s with the documented one.", entry.File).
		RunHere("%s", shell.Lines(lines...)).AsText().
		Then(checks.Fixf("If the present address is right, check the credentials or the subscription."))
}

// findGuessedEntry returns the entry of a refused download, and reports whether its address is a wrong one of the vendor.
func (n nodeDownloads) findGuessedEntry(download packages.Download) (repoEntry, bool) {
	host, _, _ := net.SplitHostPort(download.Server)
	isRefused := download.Fault == packages.FaultDenied || download.Fault == packages.FaultMissing
	if !isRefused || !vendorDomainPattern.MatchString(host) {
		return repoEntry{}, false
	}

	entries := n.sources.carbonioEntries
	if len(entries) == 0 {
		// Without the source files, only the host can show that the address is wrong.
		return repoEntry{File: download.File}, download.File != "" && host != carbonioRepositoryHost
	}

	// Beside an entry that may work, the documented one would be a second repository.
	isGuess := func(entry repoEntry) bool {
		return entry.File == download.File && entry.mentionsAnyKeyword(host) && !n.isDocumented(entry) && !entry.hasLogin()
	}
	return entries[0], xslices.All(entries, isGuess)
}

// isDocumented reports whether the entry has the manual's URL and suite, for either channel.
func (s packageSystem) isDocumented(entry repoEntry) bool {
	isDocumentedURL := func(uri string) bool {
		location := strings.TrimRight(stripSchemeAndLogin(uri), "/")
		return location == stripSchemeAndLogin(s.carbonioURL(channelRelease)) || location == stripSchemeAndLogin(s.carbonioURL(channelRC))
	}
	return slices.ContainsFunc(entry.URIs, isDocumentedURL) && (!s.usesApt || slices.Contains(entry.Suites, s.osRelease))
}

// hasLogin reports whether the entry holds credentials, which nobody would guess.
func (e repoEntry) hasLogin() bool {
	_, hasUser := e.options["username"]
	return hasUser || strings.ContainsAny(strings.Join(e.URIs, ""), "@?")
}
