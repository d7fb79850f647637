package repository

import (
	"cmp"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/read/releasesig"
	"carbonio-check/internal/x/xslices"
)

// These faults follow from the dates in a release file and from the time of the observation.
const (
	releaseNotYetValid releasesig.Fault = "not-yet-valid"
	releaseExpired     releasesig.Fault = "expired-release"
)

// rejectionOf returns why the package manager rejects a downloaded release file, or "" if no reason is known.
func (n nodeDownloads) rejectionOf(download packages.Download) releasesig.Fault {
	switch result := download.Signature; {
	case result == nil:
		return ""
	case result.Fault != "":
		return result.Fault
	case result.ValidFrom.After(n.At.Add(n.Took)):
		return releaseNotYetValid
	case !result.ValidUntil.IsZero() && result.ValidUntil.Before(n.At):
		return releaseExpired
	}
	return ""
}

// judgeRejection returns the finding for a server with a release file that the package manager rejects.
func (n nodeDownloads) judgeRejection(worst packages.Download, all []packages.Download) checks.Finding {
	rejection, result := n.rejectionOf(worst), worst.Signature
	affected := xslices.Filter(all, func(download packages.Download) bool {
		return n.rejectionOf(download) == rejection && download.File == worst.File && download.Signature.KeyID == result.KeyID
	})
	names := xslices.SortedUnique(xslices.Map(affected, func(download packages.Download) string { return download.Name }))

	verdict := downloadCheck.Fail
	if worst.IsOptional {
		verdict = downloadCheck.Warn
	}
	finding := verdict(n, worst.Server, "%s rejects the repository on %s because %s", n.managerName(), worst.Server, n.describeRejection(worst)).
		WithEvidence("repositories", "%s in %s", listNames(names), worst.File).
		WithRemedy(n.rejectionRemedy(worst, affected))

	switch rejection {
	case releaseNotYetValid:
		finding = finding.WithEvidence("valid from", "%s", result.ValidFrom.Format(time.DateTime+" MST"))
	case releaseExpired:
		finding = finding.WithEvidence("valid until", "%s", result.ValidUntil.Format(time.DateTime+" MST"))
	case releasesig.UnknownKey, releasesig.ExpiredKey, releasesig.RevokedKey:
		if keyring := cmp.Or(result.ImportedKeys, result.Keyring); keyring != "" {
			finding = finding.WithEvidence("keyring", "%s", keyring)
		}
	}

	switch rejection {
	case releaseNotYetValid, releaseExpired, releasesig.ExpiredKey, releasesig.ExpiredSignature:
		finding = finding.CausedBy(checks.ClockOffsetRef(n.Vantage))

	case releasesig.UnknownKey:
		if result.KeyringFault == releasesig.KeyringUnavailable {
			finding = finding.CausedBy(fault.NoWebAccess.On(n.Vantage).Ref())
		}
		for _, failure := range n.configFailures {
			if n.isAboutKeyOf(failure, worst) {
				finding = finding.CausedBy(failure.Check.Ref(failure.Target))
				finding.IsSymptom = true
			}
		}
	}
	finding.MayBeConsequence = worst.IsOptional
	return finding
}

// describeRejection returns the reason for a rejection as a clause that can follow "because".
func (n nodeDownloads) describeRejection(download packages.Download) string {
	key := "the signing key " + download.Signature.KeyID

	missingKeyClauses := map[releasesig.KeyringFault]string{
		releasesig.KeyringMissing:     "the file for " + key + " does not exist",
		releasesig.KeyringEmpty:       "the file for " + key + " is empty",
		releasesig.KeyringUnreadable:  "the user _apt cannot read the file for " + key,
		releasesig.KeyringMalformed:   "the file for " + key + " has the wrong format",
		releasesig.KeyringUnavailable: key + " cannot be fetched from the address in gpgkey",
	}
	clauses := map[releasesig.Fault]string{
		releasesig.Unsigned:         "it is not signed",
		releasesig.Malformed:        "its signature is damaged",
		releasesig.Mismatch:         "its release file has a bad signature from key " + download.Signature.KeyID,
		releasesig.UnknownKey:       cmp.Or(missingKeyClauses[download.Signature.KeyringFault], key+" is not trusted"),
		releasesig.ExpiredKey:       key + " has expired",
		releasesig.RevokedKey:       key + " was revoked",
		releasesig.ExpiredSignature: "the signature from key " + download.Signature.KeyID + " has expired",
		releasesig.WeakDigest:       "the signature from key " + download.Signature.KeyID + " uses a weak digest such as SHA-1",
		releaseNotYetValid:          "its release file is dated in the future",
		releaseExpired:              "its release file has expired",
	}
	return cmp.Or(clauses[n.rejectionOf(download)], "its signature is not valid")
}

// findEntry returns Carbonio's or PostgreSQL's entry for a verified download.
func (n nodeDownloads) findEntry(download packages.Download) (repoEntry, bool) {
	for _, entry := range slices.Concat(n.sources.carbonioEntries, n.sources.postgresEntries) {
		isSame := n.usesApt && entry.Line == download.Signature.Line || !n.usesApt && entry.ID == download.Name
		if isSame && entry.File == download.File {
			return entry, true
		}
	}
	return repoEntry{}, false
}

// isAboutKeyOf reports whether a finding of the check "repository.key" is about a key for a verified download.
func (n nodeDownloads) isAboutKeyOf(finding checks.Finding, download packages.Download) bool {
	entry, isFound := n.findEntry(download)
	targets := append(xslices.Map(entry.Keys, keyFilePath), entry.String(), download.Signature.Keyring)
	return finding.Check == signingKeyCheck && isFound && slices.Contains(targets, finding.Target)
}

// foldKeyDoubts makes each warning or unknown finding about a key a consequence of the rejection that settles the doubt.
func (n nodeDownloads) foldKeyDoubts(findings []checks.Finding) {
	for _, download := range n.Downloads {
		if download.Signature == nil || download.Signature.KeyID == "" || download.Signature.Fault == "" {
			continue
		}

		for i, finding := range findings {
			if (finding.Status == checks.Warn || finding.Status == checks.Unknown) && n.isAboutKeyOf(finding, download) {
				findings[i] = finding.CausedBy(downloadCheck.Ref(download.Server))
				findings[i].MayBeConsequence = true
			}
		}
	}
}

// groupSharedRejection returns the findings with a group finding added if several servers are rejected for the same
// reason and with the same remedy, as Ubuntu's two servers are if their keyring is lost.
func (n nodeDownloads) groupSharedRejection(findings []checks.Finding, failed []failedServer) []checks.Finding {
	rejected := xslices.Filter(failed, func(server failedServer) bool { return n.rejectionOf(server.Download) != "" })

	for _, first := range rejected {
		reason, remedy := n.describeRejection(first.Download), findings[first.index].Remedy
		members := xslices.Filter(rejected, func(other failedServer) bool {
			return n.describeRejection(other.Download) == reason && findings[other.index].Remedy.String() == remedy.String()
		})
		if len(members) < 2 {
			continue
		}

		group := downloadCheck.Fail(n, checks.ServiceTarget("signatures", n.Vantage),
			"%s rejects the repositories on %s because %s", n.managerName(), listServers(members), reason).
			WithRemedy(remedy).
			AsGroup()
		for _, member := range members {
			findings[member.index] = findings[member.index].InGroup(group)
		}
		return append(findings, group)
	}
	return findings
}
