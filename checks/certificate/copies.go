package certificate

// This file reports a wrong certificate once, although Carbonio deploys a copy of it for each service.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// linkMismatchedCopies modifies the findings on a node's files that hold the same certificate, and lack its key. The
// first becomes the cause of the others, except that a copy which has broken its service comes first, and has no cause.
func linkMismatchedCopies(findings []checks.Finding, files []certFilesResult) {
	copiesByFingerprint := map[string][]*checks.Finding{}
	for _, file := range files {
		data, _ := file.Data()
		if !data.hasForeignKey() {
			continue
		}

		i := slices.IndexFunc(findings, func(f checks.Finding) bool {
			return f.Check == keyCheck && f.Status == checks.Fail && f.Target == file.Target.Name && f.Vantage == file.Vantage
		})
		if i >= 0 {
			copiesByFingerprint[data.Leaf.Fingerprint] = append(copiesByFingerprint[data.Leaf.Fingerprint], &findings[i])
		}
	}

	for _, copies := range copiesByFingerprint {
		first := copies[max(0, slices.IndexFunc(copies, func(f *checks.Finding) bool { return f.ExplainsUnits }))]
		others := xslices.Filter(copies, func(f *checks.Finding) bool { return f != first && !f.ExplainsUnits })
		if len(others) == 0 {
			continue
		}

		for _, other := range others {
			*other = other.CausedBy(keyCheck.Ref(first.Target))
		}
		paths := xslices.Map(others, func(f *checks.Finding) string { return f.Target })
		first.Remedy = first.Remedy.Then(checks.Fixf("Correct the copies too, which have the same problem: %s.", english.List(paths)))
	}
}

// withKeyOfCopy returns the finding on a deployed key. If the key is wrong, and another service has the same certificate
// with the right one, its fix copies that key.
func (n nodeCertificates) withKeyOfCopy(finding checks.Finding, result certFilesResult) checks.Finding {
	uses := []certPurpose{purposeProxy, purposeMTA, purposeLDAP}
	data, _ := result.Data()
	if finding.Status != checks.Fail || !data.hasForeignKey() || !slices.Contains(uses, result.Target.Ask.Use) {
		return finding
	}

	hasRightKey := func(file deployedFile) bool {
		return file.KeyOwner == 1 && file.Leaf.Fingerprint == data.Leaf.Fingerprint
	}
	other, found := n.findFile(hasRightKey, uses...)
	if !found {
		return finding
	}

	rightKey := other.result.Target.Ask.Key
	return finding.WithRemedy(checks.Fixf("Copy %s, which matches the certificate. The wrong key is kept as a numbered backup.", rightKey).
		RunHere("%s", safecmd.Wrap(fix.AsZextras("cp -p --backup=numbered %s %s", rightKey, result.Target.Ask.Key))))
}

// hasForeignKey reports whether the key was read, and belongs to no certificate in the file.
func (d certFilesData) hasForeignKey() bool {
	return d.Leaf != nil && d.KeyFormat == formatPEM && d.KeyOwner == 0
}

// findServicesWith returns the node's services for which a certificate is deployed.
func (n nodeCertificates) findServicesWith(certificate leafCertificate) []certPurpose {
	return xslices.Filter(servicePurposes, func(service certPurpose) bool {
		_, hasFile := n.findFile(func(file deployedFile) bool { return file.Leaf.Fingerprint == certificate.Fingerprint }, service)
		return hasFile || service == purposeMailbox && n.mailboxPresents(certificate)
	})
}
