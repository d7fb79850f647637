package access

import (
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

type routesResult = checks.ProbeResult[routesParams, routesData]

func routesTarget(node string) string { return checks.ServiceTarget("route lookup", node) }

func judgeRoutes(scope checks.Scope, observations checks.Observations) []checks.Finding {
	isMailboxStarting := findStartingUnits(observations).hasMailbox(scope)

	var findings []checks.Finding
	for result := range routesProbe.Results(observations) {
		data, _ := result.Data()
		target := result.Target.Name
		faulty := xslices.Filter(data.Handlers, lookupHandler.isFaulty)

		var finding checks.Finding
		switch {
		case !result.Proof().IsComplete():
			finding = clientsCheck.UnknownFromProbe(result, target).CausedBy(checks.AddressRefs(result.Vantage)...)
		case len(data.Handlers) == 0:
			finding = clientsCheck.Skip(result, target, "nginx is configured without IMAP or without a route lookup")
		case len(faulty) > 0 && isMailboxStarting:
			finding = clientsCheck.Skip(result, target, "the mailbox is still starting")
		case len(faulty) > 0:
			finding = judgeFaultyHandlers(scope, result, faulty)
		case !slices.ContainsFunc(data.Handlers, func(handler lookupHandler) bool { return handler.Works }):
			finding = clientsCheck.Skip(result, target, "the route lookup requires a client certificate or other TLS settings")
		default:
			finding = clientsCheck.Pass(result, target, "the route lookup of nginx on %s is responding", result.Vantage)
		}
		findings = append(findings, finding)
	}
	return findings
}

func judgeFaultyHandlers(scope checks.Scope, result routesResult, faulty []lookupHandler) checks.Finding {
	data, _ := result.Data()
	target, node := result.Target.Name, result.Vantage

	finding := clientsCheck.Fail(result, target, "IMAP logins fail because nginx's route lookup at %s", faulty[0].describeFault()).
		Shows(userservice.MailClients.Broken("nginx cannot look up the users' mailstores").Through(platform.ComponentProxy, node))
	finding = headline.Mark(finding, "IMAP logins fail", "IMAP logins work again")
	if len(faulty) < len(data.Handlers) {
		finding = clientsCheck.Warn(result, target, "nginx can use only %d of its %d route lookup handlers",
			len(data.Handlers)-len(faulty), len(data.Handlers))
		finding = headline.Mark(finding, "nginx cannot use a mailstore for logins", "nginx can use all mailstores again")
		finding.MayBeConsequence = true

		// nginx tries the next handler only if it gets no connection (ngx_zm_lookup.c).
		if slices.ContainsFunc(faulty, lookupHandler.returnsError) {
			finding = finding.Shows(userservice.MailClients.MayBeAffectedBy("a route lookup returns an error"))
		}
	}

	for _, handler := range faulty {
		finding = finding.CausedBy(handler.causes(scope)...)

		switch mailstore := handler.mailstore(scope); {
		case mailstore == "":
		case handler.returnsError():
			finding = fault.FailsRequests.On(mailstore).Mark(finding)
		case len(faulty) == 1:
			finding = fault.MarkContact(finding, mailstore, int(handler.Address.Port()), handler.Contact)
		}
	}
	return finding.Got("%s", english.ListUpTo(xslices.Map(faulty, lookupHandler.describeFault), maxListed)).
		Want("Auth-Status OK from each address in zm_lookup_handlers").
		WithRemedy(faulty[0].remedy(apply.On(scope, result.Vantage))).
		CausedBy(fault.OwnAddressCauses(scope, node)...)
}

func (h lookupHandler) isFaulty() bool { return !h.Works && !h.RefusesOurTLS }

func (h lookupHandler) returnsError() bool { return h.isFaulty() && h.State == peer.Open }

// mailstore returns the node that has the handler's address, or "".
func (h lookupHandler) mailstore(scope checks.Scope) string {
	for _, node := range scope.Topology.NodesWith(platform.ComponentMailstore) {
		if node.Address == h.Address.Addr() {
			return node.Name
		}
	}
	return ""
}

func (h lookupHandler) describeFault() string {
	if h.State == peer.Open {
		return h.Address.String() + " returns " + strconv.Quote(h.Refusal)
	}
	return h.Address.String() + " " + h.Contact.String()
}

// causes returns the handler's port on its mailstore, or on every mailstore if none is known by that address.
func (h lookupHandler) causes(scope checks.Scope) []checks.FindingRef {
	port := int(h.Address.Port())
	if mailstore := h.mailstore(scope); mailstore != "" {
		return []checks.FindingRef{address.Port(mailstore, port)}
	}
	return mailboxAddresses(scope, port)
}

func (h lookupHandler) remedy(proxy apply.Node) checks.Remedy {
	if h.HasAuthStatus {
		return checks.Fixf("Look for the reason in mailbox.log on the mailstore at %s, and check the query with which it finds an account.",
			h.Address.Addr()).
			InspectHere("%s", fix.AsZextras("carbonio prov -l gcf zimbraReverseProxyMailHostQuery"))
	}
	return checks.Fixf("Check that each lookup handler has the address of a running mailstore, and its port, normally 7072.").
		InspectHere("grep zm_lookup_handlers %s", lookupConfigPath).
		Then(proxy.Load(apply.LookupHandlers))
}
