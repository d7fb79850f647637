package availability

import (
	"iter"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/outages"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// balancerSetting is the key with which a user says that the platform has a load balancer.
const balancerSetting = "loadbalancer"

// AllowForBalancer modifies the findings on the nodes' certificates, which no user gets behind a balancer that ends TLS. Only a
// request to the public name can tell. Without one, their effects stand unless the platform is likely to have a balancer.
func AllowForBalancer(scope checks.Scope, findings iter.Seq[*checks.Finding]) {
	var isOwnServed, isOtherServed, isOtherGood, isIMAPPassedOn bool
	for finding := range findings {
		if public := finding.Marks.PublicCertificate(); public != nil {
			isOwnServed = isOwnServed || public.IsOwn
			isOtherServed = isOtherServed || !public.IsOwn
			isOtherGood = isOtherGood || public.IsGood
			isIMAPPassedOn = isIMAPPassedOn || public.IsOwnForIMAP
		}
	}

	_, isConfigured := scope.Settings[balancerSetting]
	isLikely := isConfigured || len(scope.Topology.NodesWith(platform.ComponentProxy)) > 1

	for finding := range findings {
		isOfNames := finding.Marks.Has(mark.OfServedNames)

		switch {
		case isOfNames && isOtherGood && !isIMAPPassedOn:
			*finding = skipHiddenNames(scope, *finding)
		case !finding.Marks.Has(mark.OfServedCertificate), isOwnServed:
		case isOtherServed:
			// Many a reverse proxy has only webmail, so mail clients may still get a certificate that all of them refuse. They
			// are known to get its names if IMAP is passed on, but may use one that it has.
			finding.Effects = xslices.Map(xslices.Filter(finding.Effects, func(effect userservice.Effect) bool {
				return effect.Service == userservice.MailClients && (effect.State == userservice.Broken || isOfNames && isIMAPPassedOn)
			}), userservice.Effect.InDoubt)
		case isLikely:
			finding.Effects = xslices.Map(finding.Effects, userservice.Effect.InDoubt)
		}
	}
}

// skipHiddenNames returns the skip for the names of a certificate that users do not get. It ends an earlier alert, unless the
// next run of "outages" would send that alert again.
func skipHiddenNames(scope checks.Scope, problem checks.Finding) checks.Finding {
	skip := problem.Check.Skip(checks.Unobserved(problem.Vantage), problem.Target,
		"visitors of the public name get a certificate for that name from a reverse proxy or load balancer")

	if isReportedByOutages := len(problem.Effects) > 0 && !hasBalancerForProxies(scope); isReportedByOutages {
		skip.Marks.Add(mark.SawNothing)
	} else {
		skip.Marks.Add(mark.EndsProblem)
	}
	return skip
}

// LeaveNamesToFullRun modifies the findings of "outages", which does not request the public name. If the user has configured a
// balancer, it skips the problems of the proxies' names. Otherwise their fixes name the setting.
func LeaveNamesToFullRun(scope checks.Scope, findings iter.Seq[*checks.Finding]) {
	for finding := range findings {
		switch {
		case !finding.Marks.Has(mark.OfServedNames):
		case hasBalancerForProxies(scope):
			*finding = outages.HideProblem(*finding, false)
		default:
			hint := checks.Fixf("If users get another certificate from a reverse proxy or load balancer, set loadbalancer in the " +
				"configuration instead.")
			*finding = finding.WithRemedy(finding.Remedy.Then(hint))
		}
	}
}

// hasBalancerForProxies reports whether the setting puts a balancer before the proxies. It may leave out their name only on a
// platform, where that has a default.
func hasBalancerForProxies(scope checks.Scope) bool {
	names, isConfigured := scope.Settings[balancerSetting].(platform.PublicNames)
	return isConfigured && (names.Proxy != "" || !scope.IsSingleServer())
}
