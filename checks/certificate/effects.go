package certificate

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/userservice"
	"carbonio-check/platform"
)

// effectsOfExpiry returns what it means for users that a certificate in a file has expired, or nil if it has not.
// The other files are those of the same node.
func effectsOfExpiry(scope checks.Scope, file certFilesResult, files []certFilesResult) []userservice.Effect {
	data, _ := file.Data()
	if data.Leaf == nil || !file.At.After(data.Leaf.Until) {
		return nil
	}

	hasDomainCertificate := slices.ContainsFunc(files, func(other certFilesResult) bool {
		use := other.Target.Ask.Use
		return use == purposeMailDomain || use == purposeCertbot
	})

	var effect func(userservice.Service, string, ...any) userservice.Effect
	role, services := platform.ComponentProxy, []userservice.Service{userservice.Webmail, userservice.MailClients}
	switch use := file.Target.Ask.Use; {
	case use == purposeMTA:
		// Other mail servers accept an expired certificate, and users may have chosen to trust it.
		effect = userservice.Service.MayBeAffectedBy
		role, services = platform.ComponentMTA, []userservice.Service{userservice.MailClients}
	case use == purposeMailDomain, use == purposeCertbot:
		effect = userservice.Service.Degraded
	case use != purposeProxy:
		return nil
	case scope.IsSingleServer() && !hasDomainCertificate:
		effect = userservice.Service.Broken
	default:
		// Users may get a domain's certificate, or that of a load balancer.
		effect = userservice.Service.MayBeAffectedBy
	}

	var effects []userservice.Effect
	for _, service := range services {
		effects = append(effects, effect(service, "the certificate %s has expired", file.Target.Name).Through(role, file.Vantage))
	}
	return effects
}

// effectsOfStaleCertificate returns what it means for users that a port presents an expired certificate, although
// another one is deployed.
func effectsOfStaleCertificate(result portResult, presented *leafCertificate) []userservice.Effect {
	port := result.Target.Ask.Number
	service, isPublic := userservice.OnPublicPort(port)
	if !isPublic || service == userservice.IncomingMail || !result.At.After(presented.Until) {
		return nil
	}

	role := platform.ComponentProxy
	if result.Target.Ask.Use == purposeMTA {
		role = platform.ComponentMTA
	}
	return []userservice.Effect{service.MayBeAffectedBy("port %d presents an expired certificate", port).Through(role, result.Vantage)}
}
