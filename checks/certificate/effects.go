package certificate

// This file says what a certificate that clients reject means for the people who use the platform.

import (
	"slices"

	"carbonio-check/internal/model/userservice"
	"carbonio-check/platform"
)

// effectsOfExpiredFile returns the effects of the certificate in a file, or nil unless it has expired.
func (n nodeCertificates) effectsOfExpiredFile(file certFilesResult) []userservice.Effect {
	if data, _ := file.Data(); !file.At.After(data.Leaf.Until) {
		return nil
	}
	return n.effectsOfFile(file, flawExpired, "the certificate "+file.Target.Name+" has expired")
}

// effectsOfStagingFile returns the effects of a test certificate. Certbot's own file has none, because the services
// present copies of it.
func (n nodeCertificates) effectsOfStagingFile(file certFilesResult) []userservice.Effect {
	if file.Target.Ask.Use == purposeCertbot {
		return nil
	}
	return n.effectsOfFile(file, flawDistrusted, "the certificate "+file.Target.Name+" is from a staging CA")
}

// effectsOfFile returns the effects of a file's flaw. A service's own file has none until it is loaded.
func (n nodeCertificates) effectsOfFile(file certFilesResult, flaw certificateFlaw, evidence string) []userservice.Effect {
	use := file.Target.Ask.Use
	if hasPortOf(n.stalePorts(), use) {
		return nil
	}

	rejected := rejectedCertificate{use: use, flaw: flaw, node: file.Vantage, isTheOnlyOne: n.hasOneCertificate()}
	return append(rejected.effectOn(userservice.Webmail, evidence), rejected.effectOn(userservice.MailClients, evidence)...)
}

// effectsOfStalePort returns the effects of the old certificate that a port presents, or nil if clients accept it.
func (n nodeCertificates) effectsOfStalePort(port stalePort) []userservice.Effect {
	service, isPublic := userservice.OnPublicPort(port.Target.Ask.Number)
	if !isPublic || port.describeFault() == "" {
		return nil
	}

	rejected := rejectedCertificate{use: port.Target.Ask.Use, flaw: flawDistrusted, node: port.Vantage, isTheOnlyOne: n.hasOneCertificate()}
	if port.At.After(port.presented.Until) {
		rejected.flaw = flawExpired
		return rejected.effectOn(service, "clients get an expired certificate")
	}
	return rejected.effectOn(service, "clients get a certificate that "+port.describeFault())
}

// hasOneCertificate reports whether all users get the proxy's default certificate, and not that of their domain or of a
// load balancer.
func (n nodeCertificates) hasOneCertificate() bool {
	return n.scope.IsSingleServer() && !slices.ContainsFunc(n.files, func(file certFilesResult) bool {
		return file.Target.Ask.Use == purposeMailDomain || file.Target.Ask.Use == purposeCertbot
	})
}

// A certificateFlaw is the kind of reason for which clients reject a certificate.
type certificateFlaw int

const (
	flawExpired certificateFlaw = iota
	// flawDistrusted proves no outage, because users may have accepted the certificate's CA or name.
	flawDistrusted
)

type rejectedCertificate struct {
	use          certPurpose
	flaw         certificateFlaw
	node         string
	isTheOnlyOne bool
}

// effectOn returns the effect of the certificate on a service, or nil if it has none.
func (c rejectedCertificate) effectOn(service userservice.Service, evidence string) []userservice.Effect {
	var effect userservice.Effect
	role := platform.ComponentProxy

	switch {
	case c.use == purposeMTA && service == userservice.MailClients:
		// Other mail servers accept any certificate, and users may have chosen to trust it.
		effect = service.MayBeAffectedBy("%s", evidence)
		role = platform.ComponentMTA
	case c.use.presentingService() != purposeProxy:
		return nil
	case c.flaw == flawExpired && c.use != purposeProxy:
		effect = service.Degraded("%s", evidence)
	case c.flaw == flawExpired && c.isTheOnlyOne:
		effect = service.Broken("%s", evidence)
	default:
		effect = service.MayBeAffectedBy("%s", evidence)
	}
	return []userservice.Effect{effect.Through(role, c.node)}
}
