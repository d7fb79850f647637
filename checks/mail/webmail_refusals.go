package mail

import (
	"net/netip"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// This file says what it means for webmail that Postfix refuses mail. The greeting that mail.mailstore gets does not show that.

// A webmailPath is a way from a mailstore to the platform's own MTAs.
type webmailPath struct {
	mailstore string
	mtas      []string
	// client is the address from which Postfix gets the mail. The sidecars pass it on through loopback.
	client netip.Addr
	// isOnlyOne is set if webmail on the mailstore has no other SMTP server, for any domain.
	isOnlyOne bool
}

type webmailPaths []webmailPath

// findWebmailPaths returns the paths of the mailstores that have taken part in the run.
func findWebmailPaths(scope checks.Scope, observations checks.Observations) webmailPaths {
	allMTAs := platform.NodeNames(scope.Topology.NodesWith(platform.ComponentMTA))

	var paths webmailPaths
	for result := range webmailSMTPProbe.Results(observations) {
		routes, _ := result.Data()
		for _, route := range routes {
			j := smtpRouteJudge{smtpRoute: route, scope: scope, mailstore: result.Target.Name}

			for _, server := range xslices.Filter(route.Servers, j.leadsToPostfix) {
				path := webmailPath{j.mailstore, allMTAs, ipv4Loopback, len(routes) == 1 && len(route.Servers) == 1}
				if !j.isSidecar(server) {
					path.mtas = []string{j.nodeOf(server).Name}
				}
				if !isLoopbackEndpoint(server.endpoint(route.Port)) {
					path.client = scope.Node(j.mailstore).Address
				}
				paths = append(paths, path)
			}
		}
	}
	return paths
}

// through returns the paths that lead to an MTA.
func (p webmailPaths) through(mta string) webmailPaths {
	return xslices.Filter(p, func(path webmailPath) bool { return slices.Contains(path.mtas, mta) })
}

func (p webmailPaths) clients() []netip.Addr {
	return xslices.Map(p, func(path webmailPath) netip.Addr { return path.client })
}

// asRefusalOfWebmail returns the failure of an MTA that refuses the mail of webmail, with its effect while another MTA is left.
func asRefusalOfWebmail(finding checks.Finding) checks.Finding {
	finding.Marks.Add(mark.RefusesWebmail)
	return finding.Shows(userservice.Webmail.Degraded("Postfix on %s refuses mail from webmail", finding.Vantage))
}

// addRefusal returns the failure of an MTA with its effect on webmail, if that MTA takes no mail from users.
func (p webmailPaths) addRefusal(finding checks.Finding) checks.Finding {
	stopsUsers := func(effect userservice.Effect) bool {
		return effect.Service == userservice.OutgoingMail && effect.State == userservice.Broken
	}

	switch mta := finding.Vantage; {
	case !slices.ContainsFunc(finding.Effects, stopsUsers):
	case len(p.through(mta)) > 0:
		return asRefusalOfWebmail(finding)
	case len(p) == 0:
		// No mailstore has shown where it sends.
		return finding.Shows(userservice.Webmail.MayBeAffectedBy("Postfix refuses mail").Through(platform.ComponentMTA, mta))
	}
	return finding
}

// addLoggedRefusals returns the finding of mail.traffic with what its problem with webmail's messages, if any, means for webmail.
func (p webmailPaths) addLoggedRefusals(finding checks.Finding, refusals mailProblem) checks.Finding {
	switch {
	case refusals.isFailure():
		return p.addRefusal(finding)
	case refusals.status != checks.Warn:
		return finding
	case refusals.mayBeRepaired:
		return finding.Shows(userservice.Webmail.NotSeen("Postfix refused the latest messages from webmail; send a new one"))
	}
	return finding.Shows(userservice.Webmail.Degraded("Postfix has refused messages from webmail"))
}

// addOutages returns the findings, whose refusals break webmail on each mailstore that has no other MTA left.
func (p webmailPaths) addOutages(findings []checks.Finding) []checks.Finding {
	showsRefusal := func(finding checks.Finding) bool { return finding.Marks.Has(mark.RefusesWebmail) }
	refusing := xslices.Map(xslices.Filter(findings, showsRefusal), func(finding checks.Finding) string { return finding.Vantage })
	isClosed := func(path webmailPath) bool {
		return path.isOnlyOne && len(cluster.Difference(path.mtas, refusing)) == 0
	}

	return xslices.Map(findings, func(finding checks.Finding) checks.Finding {
		for _, path := range p.through(finding.Vantage) {
			if showsRefusal(finding) && isClosed(path) {
				finding = finding.Shows(webmailBrokenAt(path.mailstore, "Postfix refuses mail from webmail"))
			}
		}
		return finding
	})
}
