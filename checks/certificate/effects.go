package certificate

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/platform"
)

// This file says what a certificate that clients reject means for the people who use the platform. The diagnosis withdraws the
// effects if a balancer ends TLS before the proxy.

// The reasons for which clients reject a certificate. Each is the state of a service whose users all get it.
const (
	flawExpired = userservice.Broken
	// flawIncomplete is a missing issuer or name. Some clients have cached the issuer, or use another name.
	flawIncomplete = userservice.Degraded
	// flawDistrusted proves no harm, because the users' programs may accept the certificate.
	flawDistrusted = userservice.NotSeen
)

// isHomeMade reports whether no client accepts the certificate by itself, so that its users have made an exception.
func (c leafCertificate) isHomeMade() bool { return c.Issuer == c.Subject || isCarbonioCA(c.Issuer) }

// withEffectsOfExpiry returns the finding on a file's validity, with its effects outside the validity period.
func (n nodeCertificates) withEffectsOfExpiry(finding checks.Finding, file certFilesResult) checks.Finding {
	switch data, _ := file.Data(); {
	case file.At.After(data.Leaf.Until) && data.Leaf.outlivesChain():
		return n.withEffectsOfFile(finding, file, flawExpired, "has an expired CA in its chain")
	case file.At.After(data.Leaf.Until):
		return n.withEffectsOfFile(finding, file, flawExpired, "has expired")
	case file.At.Before(data.Leaf.From) && data.Leaf.Starting != "":
		return n.withEffectsOfFile(finding, file, flawDistrusted, "has a CA in its chain that is not valid yet")
	case file.At.Before(data.Leaf.From):
		return n.withEffectsOfFile(finding, file, flawDistrusted, "is not valid yet") // This node's clock may be behind.
	}
	return finding
}

// withEffectsOfStrength returns the finding on a file's keys and signatures, with its effects if they are weak.
func (n nodeCertificates) withEffectsOfStrength(finding checks.Finding, file certFilesResult) checks.Finding {
	if finding.Status != checks.Fail || file.Target.Ask.Use == purposeCertbot {
		return finding
	}
	return n.withEffectsOfFile(finding, file, flawDistrusted, "is too weak for current clients")
}

// withEffectsOfChain returns the finding on a file's chain with its effects. Certbot's own file has none, because the services
// present copies of it.
func (n nodeCertificates) withEffectsOfChain(finding checks.Finding, file certFilesResult) checks.Finding {
	switch data, _ := file.Data(); {
	case file.Target.Ask.Use == purposeCertbot:
	case data.Leaf.isFromStagingCA():
		return n.withEffectsOfFile(finding, file, flawDistrusted, "is from a staging CA")
	case finding.Status == checks.Fail && data.MissingIssuer != "" && data.Detour == nil && !data.Leaf.isHomeMade():
		return n.withEffectsOfFile(finding, file, flawIncomplete, "lacks its issuer")
	}
	return finding
}

// withEffectsOfFile returns the finding with the effects of a file's flaw. A service's own file has none until it is loaded.
func (n nodeCertificates) withEffectsOfFile(finding checks.Finding, file certFilesResult, state userservice.State, fault string) checks.Finding {
	use := file.Target.Ask.Use
	if hasPortOf(n.stalePorts(), use) {
		return finding
	}

	switch data, _ := file.Data(); {
	case n.isWhatUsersGet(*data.Leaf, use):
	case use == purposeProxy, use == purposeMTA:
		state = userservice.NotSeen
	case state == userservice.Broken:
		state = userservice.Degraded // It is the certificate of one domain.
	}
	return withRejection(finding, use, state, "the certificate "+file.Target.Name+" "+fault, userservice.Webmail, userservice.MailClients)
}

// withEffectsOfNames returns the problem of the names in the certificate that the proxy presents, with its effects.
func withEffectsOfNames(finding checks.Finding, port portResult) checks.Finding {
	finding.Marks.Add(mark.OfServedNames)

	state, evidence := flawIncomplete, "the certificate is not valid for "+port.Target.Ask.Name
	if finding.Status == checks.Warn {
		state = flawDistrusted
	}

	if data, _ := port.Data(); data.Leaf.isHomeMade() {
		return finding
	}
	return withRejection(finding, purposeProxy, state, evidence, userservice.Webmail, userservice.MailClients)
}

// withEffectsOfStalePort returns the finding with the effects of the old certificate that a port presents, if clients reject it.
func (n nodeCertificates) withEffectsOfStalePort(finding checks.Finding, port stalePort) checks.Finding {
	service, isPublic := userservice.OnPublicPort(port.Target.Ask.Number)
	if !isPublic || service == userservice.IncomingMail || port.describeFault() == "" {
		return finding
	}

	use := port.Target.Ask.Use
	if port.At.After(port.presented.Until) && n.isWhatUsersGet(port.presented, use) {
		if port.presented.outlivesChain() {
			return withRejection(finding, use, flawExpired, "clients get a certificate with an expired CA in its chain", service)
		}
		return withRejection(finding, use, flawExpired, "clients get an expired certificate", service)
	}
	return withRejection(finding, use, flawDistrusted, "clients get a certificate that "+port.describeFault(), service)
}

// isWhatUsersGet reports whether a certificate is the one for the public name, or the proxy's only one. That of Postfix counts
// unless it is home-made, because an exception in a mail client covers any flaw.
func (n nodeCertificates) isWhatUsersGet(leaf leafCertificate, use certPurpose) bool {
	if use == purposeMTA {
		return !leaf.isHomeMade()
	}

	publicName, _ := n.scope.Topology.WebmailHostname()
	return !n.hasDomainCertificates() || slices.ContainsFunc(n.ports, func(port portResult) bool {
		data, _ := port.Data()
		return port.Target.Ask.Name == publicName && data.Leaf != nil && data.Leaf.Fingerprint == leaf.Fingerprint
	})
}

func (n nodeCertificates) hasDomainCertificates() bool {
	return slices.ContainsFunc(n.files, func(file certFilesResult) bool {
		return file.Target.Ask.Use == purposeMailDomain || file.Target.Ask.Use == purposeCertbot
	})
}

// withRejection returns the finding with a state for those of the services whose users get a certificate of that use.
func withRejection(
	finding checks.Finding, use certPurpose, state userservice.State, evidence string, services ...userservice.Service,
) checks.Finding {
	if state == userservice.NotSeen {
		evidence = userservice.AsDoubt(evidence)
	}

	isOfProxy := use.presentingService() == purposeProxy
	if isOfProxy || use == purposeMTA {
		finding.Marks.Add(mark.OfServedCertificate)
	}

	for _, service := range services {
		switch effect := (userservice.Effect{Service: service, State: state, Evidence: evidence}); {
		case isOfProxy:
			finding = finding.Shows(effect.Through(platform.ComponentProxy, finding.Vantage))
		case use == purposeMTA && service == userservice.MailClients:
			finding = finding.Shows(effect.Through(platform.ComponentMTA, finding.Vantage))
		}
	}
	return finding
}
