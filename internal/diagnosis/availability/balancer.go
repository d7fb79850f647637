package availability

import (
	"iter"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// balancerSetting is the key with which a user says that the platform has a load balancer.
const balancerSetting = "loadbalancer"

// AllowForBalancer modifies the findings on the nodes' certificates, which no user gets behind a balancer that ends TLS. Only a
// request to the public name can tell. Without one, their effects stand unless the platform is likely to have a balancer.
func AllowForBalancer(scope checks.Scope, findings iter.Seq[*checks.Finding]) {
	var isOwnServed, isOtherServed bool
	for finding := range findings {
		isOwnServed = isOwnServed || finding.Marks.Has(mark.ServesOwnCertificate)
		isOtherServed = isOtherServed || finding.Marks.Has(mark.ServesOtherCertificate)
	}

	_, isConfigured := scope.Settings[balancerSetting]
	isLikely := isConfigured || len(scope.Topology.NodesWith(platform.ComponentProxy)) > 1

	for finding := range findings {
		switch {
		case !finding.Marks.Has(mark.OfServedCertificate), isOwnServed:
		case isOtherServed:
			// Many a reverse proxy has only webmail, so mail clients may still get a certificate that all of them refuse.
			finding.Effects = xslices.Map(xslices.Filter(finding.Effects, func(effect userservice.Effect) bool {
				return effect.Service == userservice.MailClients && effect.State == userservice.Broken
			}), userservice.Effect.InDoubt)
		case isLikely:
			finding.Effects = xslices.Map(finding.Effects, userservice.Effect.InDoubt)
		}
	}
}
