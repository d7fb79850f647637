package access

import (
	"net/http"
	"slices"
	"strconv"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/model/webpage"
	"carbonio-check/internal/probe/confine"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A publicJudge judges what all proxies have observed at the public name.
type publicJudge struct {
	scope checks.Scope
	basis checks.Provenance
	at    time.Time
	// site is the public name, with its port if that is not 443.
	site      string
	responses []publicResponse
	// ownCertificates are those that the proxies themselves present for the public name.
	ownCertificates []certificate
	// isStarting is set if nginx or a mailbox is starting, for which a load balancer may return a server error.
	isStarting bool
}

// judgePublicName returns one finding for all proxies, or none if no proxy has requested the public name.
func judgePublicName(scope checks.Scope, observations checks.Observations) []checks.Finding {
	results := slices.Collect(publicProbe.Results(observations))
	if len(results) == 0 {
		return nil
	}

	if xslices.All(results, func(r checks.ProbeResult[string, publicData]) bool { return r.ProbeError().Code == confine.CodeLeftOut }) {
		return []checks.Finding{webmailCheck.UnknownFromProbe(checks.Combine(results...), publicTarget)}
	}

	// One proxy's responses are enough, and other checks report why another proxy has none.
	j := publicJudge{scope: scope, basis: checks.Combine(results...).AcceptPartial()}
	for _, result := range results {
		if data, ok := result.Data(); ok {
			if result.At.After(j.at) {
				j.at = result.At
			}
			j.site = webpage.Authority(result.Target.Ask, data.Port)
			j.responses = append(j.responses, data.Responses...)
		}
	}

	starting := findStartingUnits(observations)
	j.isStarting = starting.hasMailbox(scope)
	for result := range webmailProbe.Results(observations) {
		data, _ := result.Data()
		j.ownCertificates = append(j.ownCertificates, data.Login.Certificate)
		j.isStarting = j.isStarting || slices.Contains(starting[result.Vantage], programs.Nginx.Unit)
	}
	return []checks.Finding{j.markCertificate(j.judge())}
}

// markCertificate returns the finding with whether a balancer ends TLS before the proxies, if the login page was reached.
func (j publicJudge) markCertificate(finding checks.Finding) checks.Finding {
	pages := xslices.Filter(j.responses, func(r publicResponse) bool { return r.IsLoginPage })
	known := xslices.Filter(j.ownCertificates, func(own certificate) bool { return !own.Until.IsZero() })

	switch {
	case slices.ContainsFunc(pages, func(r publicResponse) bool { return j.isOwn(r.Certificate) }):
		finding.Marks.SetPublicCertificate(mark.PublicCertificate{IsOwn: true})
	case len(pages) > 0 && len(known) >= len(j.scope.Topology.NodesWith(platform.ComponentProxy)):
		finding.Marks.SetPublicCertificate(mark.PublicCertificate{
			IsGood:       xslices.All(pages, func(r publicResponse) bool { return j.isGood(r.Certificate) }),
			IsOwnForIMAP: slices.ContainsFunc(pages, j.passesIMAPOn),
		})
	}
	return finding
}

func (j publicJudge) judge() checks.Finding {
	pages := xslices.Filter(j.responses, func(r publicResponse) bool { return r.IsLoginPage })
	expired := xslices.Filter(pages, func(r publicResponse) bool { return j.hasExpired(r.Certificate) && !j.isOwn(r.Certificate) })
	staging := xslices.Filter(pages, func(r publicResponse) bool { return r.Certificate.IsStaging })
	failed := xslices.Filter(j.responses, func(r publicResponse) bool {
		return r.Status >= http.StatusInternalServerError && !r.Certificate.IsMisnamed
	})

	switch {
	case j.site == "":
		return webmailCheck.Skip(j.basis, publicTarget, "the public port could not be read from LDAP")
	case len(expired) > 0:
		return j.failForExpiry(expired[0], len(expired) == len(pages))
	case len(failed) > 0 && j.isStarting:
		return webmailCheck.Skip(j.basis, publicTarget, "nginx or the mailbox is still starting")
	case len(failed) > 0:
		return j.warnOfServerError(failed[0])
	case len(staging) > 0 && !slices.ContainsFunc(j.ownCertificates, func(own certificate) bool { return own.IsStaging }):
		return j.warnOfStaging(staging[0])
	case len(pages) == 0:
		return webmailCheck.Skip(j.basis, publicTarget, "%s does not lead from the proxy to the login page, as behind many routers", j.site)
	}
	return webmailCheck.Pass(j.basis, publicTarget, "%s leads to the login page", j.site)
}

func (j publicJudge) hasExpired(c certificate) bool { return !c.Until.IsZero() && j.at.After(c.Until) }

// isGood reports whether browsers have no known reason to reject the certificate. Its issuer may be a private CA.
func (j publicJudge) isGood(c certificate) bool {
	return !c.Until.IsZero() && !j.hasExpired(c) && !c.IsMisnamed && !c.IsStaging
}

// passesIMAPOn reports whether mail clients get a proxy's own certificate at the response's address.
func (j publicJudge) passesIMAPOn(r publicResponse) bool {
	return !r.IMAPCertificate.Until.IsZero() && j.isOwn(r.IMAPCertificate)
}

// isOwn reports whether a proxy presents the certificate itself, so that the subject certificate judges it. The time alone
// cannot tell, because some CAs end all certificates of a day at the same second.
func (j publicJudge) isOwn(c certificate) bool {
	return slices.ContainsFunc(j.ownCertificates, func(own certificate) bool {
		return own.Until.Equal(c.Until) && own.IsMisnamed == c.IsMisnamed
	})
}

func (j publicJudge) failForExpiry(response publicResponse, isEverywhere bool) checks.Finding {
	affect := userservice.Webmail.Degraded
	if isEverywhere {
		affect = userservice.Webmail.Broken
	}

	finding := webmailCheck.Fail(j.basis, publicTarget, "visitors of %s get a certificate that expired on %s",
		j.site, checks.Amount(response.Certificate.Until.UTC().Format(time.DateOnly))).
		WithRemedy(checks.Fixf("Renew the certificate on the reverse proxy or load balancer that responds at %s.", response.Address)).
		Shows(affect("the certificate at %s has expired", j.site))
	finding = headline.Mark(finding, "webmail's certificate has expired", "webmail's certificate is valid again")
	if slices.ContainsFunc(j.ownCertificates, j.hasExpired) {
		finding = finding.CausedBy(checks.CertificateExpiryRef(nginxCertificatePath))
	}
	return finding
}

func (j publicJudge) warnOfServerError(response publicResponse) checks.Finding {
	status := strconv.Itoa(response.Status)
	finding := webmailCheck.Warn(j.basis, publicTarget, "the login page at %s returns HTTP %s", j.site, status).
		WithRemedy(checks.Fixf("Check that the reverse proxy or load balancer at %s can reach Carbonio's proxy.", response.Address)).
		Shows(userservice.Webmail.NotSeen("%s returns HTTP %s; try it in a browser", j.site, status))

	for _, proxy := range j.scope.Topology.NodesWith(platform.ComponentProxy) {
		finding = finding.CausedBy(webmailCheck.Ref(proxy.Name), address.Port(proxy.Name, httpsPort))
	}
	finding.MayBeConsequence = true
	finding.IsSymptom = true
	return finding
}

func (j publicJudge) warnOfStaging(response publicResponse) checks.Finding {
	finding := webmailCheck.Warn(j.basis, publicTarget,
		"visitors of %s get a certificate from a staging CA, which no browser trusts", j.site).
		WithRemedy(checks.Fixf("Install a certificate from a production CA on the reverse proxy or load balancer that responds at %s.",
			response.Address)).
		Shows(userservice.Webmail.NotSeen("the certificate at %s is from a staging CA; try it in a browser", j.site))
	return headline.Mark(finding, "webmail's certificate is not trusted", "webmail's certificate is trusted now")
}
