package access

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

const allDomainsTarget = "all domains"

// judgeDomains returns the findings for the whole platform. All nodes read the same LDAP, so one result is enough.
func judgeDomains(observations checks.Observations) []checks.Finding {
	results := slices.Collect(domainsProbe.Results(observations))

	complete := slices.IndexFunc(results, func(result checks.LocalResult[domainsData]) bool { return result.Proof().IsComplete() })
	if complete < 0 {
		return xslices.Map(results, func(result checks.LocalResult[domainsData]) checks.Finding {
			return domainsCheck.UnknownFromProbe(result, allDomainsTarget).CausedBy(address.LDAP(result.Vantage))
		})
	}

	data, _ := results[complete].Data()
	basis := checks.Combine(results...).AcceptPartial()
	node := results[complete].Vantage
	if data.Active == "" && len(data.Inactive) > 0 {
		return []checks.Finding{failForDomains(basis, node, data.Inactive)}
	}

	var findings []checks.Finding
	for _, domain := range xslices.Filter(data.Inactive, inactiveDomain.isTemporary) {
		reason := checks.Textf("the domain %s has the status %s", domain.Name, domain.Status)
		findings = append(findings,
			domainsCheck.Fail(basis, domain.Name, "%s, so its users cannot log in or receive mail", reason).
				WithRemedy(domain.remedy(node)).
				Shows(
					userservice.IncomingMail.Degraded("%s", reason),
					userservice.Webmail.Degraded("%s", reason),
					userservice.MailClients.Degraded("%s", reason),
				))
	}

	if data.Active == "" {
		return append(findings, domainsCheck.Skip(basis, allDomainsTarget, "no domain has users"))
	}
	return append(findings, domainsCheck.Pass(basis, allDomainsTarget, "the domain %s is active", data.Active))
}

// failForDomains returns the finding for a platform whose users are all in inactive domains.
// The fix is for only one of them, because the others may be former tenants.
func failForDomains(basis checks.Basis, node string, domains []inactiveDomain) checks.Finding {
	first := domains[max(slices.IndexFunc(domains, inactiveDomain.isTemporary), 0)]
	reason := checks.Textf("the domain %s has the status %s", first.Name, first.Status)
	if len(domains) > 1 {
		reason = checks.Textf("%s, and no other domain with users is active", reason)
	}

	effects := []userservice.Effect{
		userservice.Webmail.Broken("%s", reason),
		userservice.MailClients.Broken("%s", reason),
		// Postfix still sends what it has, and what applications submit.
		userservice.OutgoingMail.NotSeen("no user can log in to send mail, because %s", reason),
	}
	consequence := "no user can log in"
	switch {
	case xslices.All(domains, inactiveDomain.stopsMail):
		effects = append(effects, userservice.IncomingMail.Broken("%s", reason))
		consequence = "no user can log in or receive mail"
	case slices.ContainsFunc(domains, inactiveDomain.stopsMail):
		effects = append(effects, userservice.IncomingMail.Degraded("%s", reason))
	}

	statuses := xslices.Map(domains, func(domain inactiveDomain) string { return domain.Name + " (" + string(domain.Status) + ")" })
	finding := domainsCheck.Fail(basis, allDomainsTarget, "%s because %s", consequence, reason).
		Got("%s", english.ListUpTo(statuses, maxListed)).
		Want("an active domain with users").
		WithRemedy(first.remedy(node)).
		Shows(effects...)
	return headline.Mark(finding, "no login because no domain is active", "users can log in again")
}

// isTemporary reports whether the status is meant to end. The others are how a provider parks or dismisses a tenant.
func (d inactiveDomain) isTemporary() bool {
	return d.Status == provisioning.Maintenance || d.Status == provisioning.Shutdown
}

// stopsMail reports whether the mailbox defers or refuses the domain's mail. Every status stops logins
// (getAccountStatus in Account.java, and getAddressStatus in ZimbraLmtpBackend.java, in carbonio-mailbox).
func (d inactiveDomain) stopsMail() bool { return d.Status != provisioning.Locked }

func (d inactiveDomain) remedy(node string) checks.Remedy {
	if d.Status == provisioning.Shutdown {
		// The mailbox refuses to change this status (RenameDomain.java and ModifyDomain.java).
		return checks.Fixf("Carbonio sets this status while it renames a domain. Wait for the renaming to end, or "+
			"repeat it with the same names if it was interrupted.").
			InspectOn(node, "%s", fix.AsZextras("carbonio prov -l gd %s zimbraDomainRenameInfo", d.Name))
	}
	return checks.Fixf("Find out who has set this status, for example for a migration or a restore. Activate the domain "+
		"only if that reason has ended.").
		RunOn(node, "%s", fix.AsZextras("carbonio prov md %s zimbraDomainStatus active", d.Name))
}
