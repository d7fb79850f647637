package certificate

// This file compares the certificates that the services present with the deployed ones. While a service has not loaded
// a good deployed certificate, the faults of its old one need no other fix than the reload.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/x/xslices"
)

// A stalePort is a port that presents none of its service's deployed certificates.
type stalePort struct {
	portResult
	presented leafCertificate
	// replacement is the file that the service will present once it has loaded its files.
	replacement deployedFile
}

// filesOfService returns the readable files that a service may present, and whether those are all of its files.
func (n nodeCertificates) filesOfService(service certPurpose) (files []deployedFile, isComplete bool) {
	uses := []certPurpose{service}
	if service == purposeProxy {
		uses = append(uses, purposeMailDomain, purposeCertbot)
	}

	files = n.readableFiles(uses...)
	someUnreadable := slices.ContainsFunc(n.files, func(file certFilesResult) bool {
		data, _ := file.Data()
		return data.Leaf == nil && slices.Contains(uses, file.Target.Ask.Use)
	})
	return files, len(files) > 0 && !someUnreadable
}

// asStale reports whether the port is known to present a certificate that is no longer deployed.
func (n nodeCertificates) asStale(port portResult) (stalePort, bool) {
	data, _ := port.Data()
	files, isComplete := n.filesOfService(port.Target.Ask.Use)
	isPresented := func(file deployedFile) bool { return file.Leaf.Fingerprint == data.Leaf.Fingerprint }
	if data.Leaf == nil || !isComplete || slices.ContainsFunc(files, isPresented) {
		return stalePort{}, false
	}

	// The configuration of nginx is not read, so its choice is inferred. It reads certbot's own files only if an
	// administrator has configured that.
	preferences := []func(deployedFile) bool{
		func(f deployedFile) bool { return f.use != purposeCertbot && f.Leaf.hasNamesOf(*data.Leaf) },
		func(f deployedFile) bool { return f.use == purposeMailDomain && f.Leaf.covers(port.Target.Ask.Name) },
		func(f deployedFile) bool { return f.Leaf.hasNamesOf(*data.Leaf) },
		func(f deployedFile) bool { return f.use == port.Target.Ask.Use },
	}
	for _, isPreferred := range preferences {
		if i := slices.IndexFunc(files, isPreferred); i >= 0 {
			return stalePort{port, *data.Leaf, files[i]}, true
		}
	}
	return stalePort{port, *data.Leaf, files[0]}, true
}

func (n nodeCertificates) stalePorts() []stalePort {
	var ports []stalePort
	for _, port := range n.ports {
		if stale, isStale := n.asStale(port); isStale {
			ports = append(ports, stale)
		}
	}
	return ports
}

// portsToReload returns the stale ports for which a reload is the fix.
func (n nodeCertificates) portsToReload() []stalePort {
	return xslices.Filter(n.stalePorts(), func(port stalePort) bool { return len(n.reloadObstacles(port)) == 0 })
}

// hasPortOf reports whether one of the ports belongs to the service.
func hasPortOf(ports []stalePort, service certPurpose) bool {
	return slices.ContainsFunc(ports, func(port stalePort) bool { return port.Target.Ask.Use == service })
}

// reloadObstacles returns the findings on the files with which the service would not start, or would be worse off.
func (n nodeCertificates) reloadObstacles(port stalePort) []checks.FindingRef {
	var obstacles []checks.FindingRef
	old, file := port.presented, port.replacement

	files, _ := n.filesOfService(port.Target.Ask.Use)
	for _, other := range files {
		isRead := other.use != purposeCertbot || other.path == file.path
		if isRead && (other.KeyOwner != 1 || other.Barrier != nil) {
			obstacles = append(obstacles, keyCheck.Ref(other.path))
		}
	}

	if !file.Leaf.isValidAt(file.result.At) {
		obstacles = append(obstacles, expiryCheck.Ref(file.path))
	}
	if judgeStrength(file.result, file.certFilesData).Status == checks.Fail {
		obstacles = append(obstacles, strengthCheck.Ref(file.path))
	}

	isDistrustNew := file.Leaf.Untrusted != "" && (old.Untrusted == "" || old.Issuer != file.Leaf.Issuer)
	if isDistrustNew || file.Leaf.isFromStagingCA() {
		obstacles = append(obstacles, chainCheck.Ref(file.path))
	}

	// A certificate that lacks the public name will be replaced, so it is not worth a restart of the other services either.
	for _, other := range n.stalePorts() {
		if other.replacement.Leaf.Fingerprint == file.Leaf.Fingerprint && n.losesPublicName(other) {
			return append(obstacles, hostnamesCheck.Ref(other.replacement.path))
		}
	}
	return obstacles
}

// losesPublicName reports whether the proxy's old certificate is valid for the public name, and the deployed one is not.
func (n nodeCertificates) losesPublicName(port stalePort) bool {
	publicName, problem := n.scope.Topology.WebmailHostname()
	return port.Target.Ask.Use == purposeProxy && problem == "" &&
		!port.presented.Misnamed && !port.replacement.Leaf.covers(publicName)
}

// judgeServedCertificate judges whether the presented certificate is one of the service's deployed certificates.
func (n nodeCertificates) judgeServedCertificate(result portResult, presented leafCertificate) checks.Finding {
	socket := result.Target.Name
	files, _ := n.filesOfService(result.Target.Ask.Use)

	var expected checks.TextLines
	for _, file := range files {
		if file.Leaf.Fingerprint == presented.Fingerprint {
			return servedCertificateCheck.Pass(result, socket, "%s presents the certificate in %s", socket, file.path)
		}
		expected = append(expected, checks.Textf("%s, valid until %s", file.path, formatDate(file.Leaf.NotAfter)))
	}

	port, isStale := n.asStale(result)
	switch {
	case !isStale:
		return servedCertificateCheck.Unknown(result, socket,
			"could not check whether %s presents the right certificate because a deployed one is unreadable", socket)
	case port.replacement.Leaf.isFromStagingCA() && port.describeFault() == "":
		// The warning about the file is the whole problem, and a warning cannot be the cause of a failure.
		return servedCertificateCheck.Skip(result, socket,
			"%s still presents a good certificate, and must not load the test certificate in %s", socket, port.replacement.path)
	}

	finding := servedCertificateCheck.Fail(result, socket, "%s presents a certificate that is no longer deployed", socket).
		Got("valid until %s", formatDate(presented.NotAfter)).
		Want("%s", expected)
	finding = n.withEffectsOfStalePort(finding, port)
	if fault := port.describeFault(); fault != "" {
		finding = finding.WithEvidence("old certificate", "%s", fault)
	}
	if result.Target.Ask.Use == purposeLDAP {
		finding = finding.WithAliases(ldapCertificateRef(result.Vantage))
	}

	if obstacles := n.reloadObstacles(port); len(obstacles) > 0 {
		return finding.CausedBy(obstacles...)
	}
	return finding.WithRemedy(n.reloadRemedy(result.Vantage))
}

// describeFault returns why clients reject the old certificate, as the end of a sentence, or "" if they accept it.
func (p stalePort) describeFault() string {
	certificate := p.presented.Certificate
	// Only the proxy is asked for a name that clients are known to use.
	certificate.Misnamed = certificate.Misnamed && p.Target.Ask.Use == purposeProxy

	fault := certificate.DescribeFault(p.At, p.Target.Ask.Name)
	if fault == "" && p.presented.isFromStagingCA() {
		return "is from a staging CA"
	}
	return fault
}

// judgePublicName judges the names of the certificate that the proxy presents for the public name. It also judges
// the deployed file, if only that lacks the name.
func (n nodeCertificates) judgePublicName(result portResult, presented *leafCertificate) []checks.Finding {
	publicName := result.Target.Ask.Name
	finding := n.withDeployment(judgeHostnames(n.scope, result, result.Target.Name, presented), purposeProxy)
	if finding.Status == checks.Skip && presented != nil {
		if n.fitsNoName(result, *presented) {
			finding = n.warnOfForeignNames(result, *presented)
		} else if topology := n.scope.Topology; topology.Discovery != nil && !topology.IsPartlyDiscovered() {
			finding.Marks.Add(mark.EndsProblem)
		}
	}
	if finding.Status == checks.Fail || finding.Status == checks.Warn {
		finding = withEffectsOfNames(finding, result)
	}

	port, isStale := n.asStale(result)
	if isStale && n.losesPublicName(port) {
		deployed := *port.replacement.Leaf
		deployed.Misnamed = true
		return []checks.Finding{finding, judgeHostnames(n.scope, port.replacement.result, port.replacement.path, &deployed)}
	}
	if finding.Status != checks.Fail {
		return []checks.Finding{finding}
	}

	if isStale && port.replacement.Leaf.covers(publicName) {
		finding = finding.CausedBy(servedCertificateCheck.Ref(result.Target.Name))
		finding.Remedy = servedCertificateCheck.Remedy
		if len(n.reloadObstacles(port)) == 0 {
			finding.Remedy = n.reloadRemedy(result.Vantage)
		}
		return []checks.Finding{finding}
	}

	// The default certificate is still deployed, so the port is not stale while nginx ignores a domain's new one.
	coversName := func(file deployedFile) bool {
		return file.isAcceptable() && file.KeyOwner == 1 && file.Leaf.covers(publicName)
	}
	if file, found := n.findFile(coversName, purposeMailDomain, purposeCertbot); found {
		finding = finding.WithRemedy(useDomainCertificateRemedy(file, publicName))
	}
	return []checks.Finding{finding}
}

// judgeMailboxExpiry judges the dates of the certificate that the mailbox presents. Its keystore is never read, because
// "zmcertmgr viewdeployedcrt" would write a file. So only the other services show that a newer one was deployed.
func (n nodeCertificates) judgeMailboxExpiry(result portResult, presented leafCertificate) checks.Finding {
	finding := judgeExpiry(n, result, observedCertificate{
		leafCertificate: presented,
		target:          result.Target.Name,
		use:             purposeMailbox,
		observedAt:      result.At,
	})

	for _, port := range n.portsToReload() {
		if finding.Status != checks.Pass && n.sharesOldCertificateWithMailbox(port) {
			finding.MayBeConsequence = true
			return finding.CausedBy(servedCertificateCheck.Ref(port.Target.Name))
		}
	}
	return finding
}

// sharesOldCertificateWithMailbox reports whether the mailbox presents the port's old certificate, and has presumably got
// the new one too. If another service's file still holds the old one, zmcertmgr was limited to some services.
func (n nodeCertificates) sharesOldCertificateWithMailbox(port stalePort) bool {
	isOld := func(file deployedFile) bool { return file.Leaf.Fingerprint == port.presented.Fingerprint }
	_, isStillDeployed := n.findFile(isOld, purposeProxy, purposeMTA, purposeLDAP)
	return !isStillDeployed && n.mailboxPresents(port.presented)
}

// mailboxPresents reports whether the node's mailbox presents the certificate.
func (n nodeCertificates) mailboxPresents(certificate leafCertificate) bool {
	return slices.ContainsFunc(n.ports, func(port portResult) bool {
		data, _ := port.Data()
		return port.Target.Ask.Use == purposeMailbox && data.Leaf != nil && data.Leaf.Fingerprint == certificate.Fingerprint
	})
}
