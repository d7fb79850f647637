package certificate

// This file says what an expired certificate means for the people who use the platform.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/platform"
)

// effectsOfExpiredFile returns the effects of the certificate in a file, or nil unless it has expired.
// The other files are those of the same node.
func effectsOfExpiredFile(scope checks.Scope, file certFilesResult, files []certFilesResult) []userservice.Effect {
	data, _ := file.Data()
	if data.Leaf == nil || !file.At.After(data.Leaf.Until) {
		return nil
	}

	expired := expiredCertificate{use: file.Target.Ask.Use, node: file.Vantage, isTheOnlyOne: hasOneCertificate(scope, files)}
	evidence := "the certificate " + file.Target.Name + " has expired"
	return append(expired.effectOn(userservice.Webmail, evidence), expired.effectOn(userservice.MailClients, evidence)...)
}

// effectsOfExpiredPort returns the effects of the certificate that a port presents, or nil unless it has expired.
func effectsOfExpiredPort(scope checks.Scope, port portResult, presented *leafCertificate, files []certFilesResult) []userservice.Effect {
	service, isPublic := userservice.OnPublicPort(port.Target.Ask.Number)
	if !isPublic || !port.At.After(presented.Until) {
		return nil
	}

	expired := expiredCertificate{use: port.Target.Ask.Use, node: port.Vantage, isTheOnlyOne: hasOneCertificate(scope, files)}
	return expired.effectOn(service, "clients get an expired certificate")
}

// hasOneCertificate reports whether all users get the proxy's default certificate, and not that of their domain or of a
// load balancer.
func hasOneCertificate(scope checks.Scope, files []certFilesResult) bool {
	return scope.IsSingleServer() && !slices.ContainsFunc(files, func(file certFilesResult) bool {
		return file.Target.Ask.Use == purposeMailDomain || file.Target.Ask.Use == purposeCertbot
	})
}

type expiredCertificate struct {
	use          certPurpose
	node         string
	isTheOnlyOne bool
}

// effectOn returns the effect of the certificate on a service, or nil if it has none.
func (c expiredCertificate) effectOn(service userservice.Service, evidence string) []userservice.Effect {
	var effect userservice.Effect
	role := platform.ComponentProxy

	switch {
	case c.use == purposeMTA && service == userservice.MailClients:
		// Other mail servers accept an expired certificate, and users may have chosen to trust it.
		effect = service.MayBeAffectedBy("%s", evidence)
		role = platform.ComponentMTA
	case c.use == purposeMailDomain, c.use == purposeCertbot:
		effect = service.Degraded("%s", evidence)
	case c.use == purposeProxy && c.isTheOnlyOne:
		effect = service.Broken("%s", evidence)
	case c.use == purposeProxy:
		effect = service.MayBeAffectedBy("%s", evidence)
	default:
		return nil
	}
	return []userservice.Effect{effect.Through(role, c.node)}
}
