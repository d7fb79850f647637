package loadbalancer

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/x/xslices"
)

// judgePublicName judges all services of one public name, as one probing node found them. It sorts results by port.
func judgePublicName(name string, results []serviceResult) []checks.Finding {
	slices.SortStableFunc(results, func(a, b serviceResult) int {
		return cmp.Compare(a.Target.Ask.Port, b.Target.Ask.Port)
	})

	if data, _ := results[0].Data(); data.LookupError != "" {
		addRecord := checks.Fixf("On the DNS server, add an A record for %s with the load balancer's address.", name)
		return []checks.Finding{
			forwardedPortsCheck.Fail(results[0], name, "%s does not resolve", name).
				Got("%s", data.LookupError).
				Want("a public address").
				CausedBy(checks.PublicNameRef(name)).
				WithRemedy(addRecord),
			proxyProtocolCheck.Skip(results[0], name, "%s does not resolve", name),
		}
	}

	if onlyBackendsAreReachable(results) {
		basis := checks.Combine(results...)
		runOutside := checks.Fixf("Run the check on a machine outside the platform, with the same configuration.").
			Inspect("carbonio-check loadbalancer -c carbonio-check.yaml --phase health")
		return []checks.Finding{
			forwardedPortsCheck.Unknown(basis, name,
				"%s is not responding to this node, but its backends are; a firewall may be blocking "+
					"internal access to the public address",
				name).WithRemedy(runOutside),
			proxyProtocolCheck.Skip(basis, name, "%s does not respond to this node", name),
		}
	}

	findings := xslices.Map(results, func(result serviceResult) checks.Finding {
		finding := judgePort(name, result)
		return finding.Shows(effectsOfPort(finding, result.Target.Ask.Port)...)
	})
	return append(findings, judgeProxyProtocol(name, results))
}

// effectsOfPort returns what a finding about a public port means for users. A failure that one node sees from inside the
// network does not prove that users outside have it too.
func effectsOfPort(finding checks.Finding, port int) []userservice.Effect {
	service, isPublic := userservice.OnPublicPort(port)
	if !isPublic || finding.Status != checks.Fail {
		return nil
	}
	return []userservice.Effect{service.MayBeAffectedBy("connections to %s fail", finding.Target)}
}

// onlyBackendsAreReachable reports whether no port of a public name could be reached, although a backend responds to a
// direct connection.
func onlyBackendsAreReachable(results []serviceResult) bool {
	anyBackendResponds := false
	for _, result := range results {
		data, _ := result.Data()
		if data.State != peer.NoResponse && data.State != peer.Unreachable && data.State != peer.Rejected {
			return false
		}
		anyBackendResponds = anyBackendResponds || len(data.respondingBackends()) > 0
	}
	return anyBackendResponds
}

// backendNames returns the sorted names of the backends that were tried directly.
func (d serviceData) backendNames() []string { return slices.Sorted(maps.Keys(d.Direct)) }

// respondingBackends returns the sorted names of the backends on which the service works without the load balancer.
func (d serviceData) respondingBackends() []string {
	return xslices.Filter(d.backendNames(), func(name string) bool { return d.Direct[name].State == peer.Open })
}

// describeResponse returns how the service responded, as text that follows the service's name in a message.
func (d serviceData) describeResponse() string {
	if d.State == peer.WrongProtocol {
		return "does not respond as expected (" + errortext.Detail(cmp.Or(d.Words, "empty reply")) + ")"
	}
	return d.String()
}

// describeState is like describeResponse, in the wording of [dial.Describe].
func (d serviceData) describeState() string {
	if d.State == peer.WrongProtocol {
		return d.describeResponse()
	}
	return dial.Describe(d.Contact)
}

// judgePort judges whether one service responds through its public name.
func judgePort(name string, result serviceResult) checks.Finding {
	target := result.Target.Name
	service := serviceOnPort(result.Target.Ask.Port)
	data, ok := result.Data()
	responding := data.respondingBackends()
	allBackendsFail := len(data.Direct) > 0 && len(responding) == 0
	isForwarded := data.ReachedHost() && data.State != peer.Refused

	switch {
	case !ok:
		return forwardedPortsCheck.UnknownFromProbe(result, target).CausedBy(checks.PublicNameRef(name))
	case data.UnsolicitedReply != "":
		return forwardedPortsCheck.Fail(result, target, "%s (%s) sent an unexpected reply, "+
			"probably because the load balancer is adding a PROXY header",
			target, service.purpose).
			Got("%s", data.UnsolicitedReply).
			CausedBy(proxyProtocolCheck.Ref(name))
	case data.State == peer.Open:
		return forwardedPortsCheck.Pass(result, target, "%s (%s) responds", target, service.purpose)
	case allBackendsFail && !service.essential:
		return forwardedPortsCheck.Skip(result, target,
			"%s (%s) is not in use, because no backend responds on that port", target, service.purpose)
	case allBackendsFail:
		return serviceDownFailure(result, service, data)
	case service.port == adminPanelPort && !isForwarded:
		return forwardedPortsCheck.Skip(result, target,
			"%s is not forwarded, which is expected because the Admin Panel is for internal use", target)
	}

	// An optional service that is not forwarded at all may have been left out on purpose.
	report := forwardedPortsCheck.Warn
	if service.essential || isForwarded {
		report = forwardedPortsCheck.Fail
	}

	finding := report(result, target, "%s (%s) %s", target, service.purpose, data.describeState())
	if len(responding) > 0 {
		finding = report(result, target, "%s (%s) %s, but %s responds when contacted directly",
			target, service.purpose, data.describeState(), responding[0])
	}
	if data.State == peer.HungUp {
		finding = finding.CausedBy(proxyProtocolCheck.Ref(name)).WithRemedy(checks.Fixf(
			"Check whether the load balancer has marked all backends as down, or whether it sends the PROXY protocol on this port " +
				"(send-proxy in HAProxy)."))
	}
	return finding
}

// serviceDownFailure returns the failure for an essential service that works neither through its name nor on any
// backend.
func serviceDownFailure(result serviceResult, service publicService, data serviceData) checks.Finding {
	target := result.Target.Name
	finding := forwardedPortsCheck.Fail(result, target,
		"%s (%s) %s, and its backends are failing too", target, service.purpose, data.describeState())

	backends := data.backendNames()
	for _, backend := range backends {
		finding = finding.CausedBy(address.Port(backend, service.port))
	}
	return finding.WithRemedy(showListenerRemedy(backends[0], service.port))
}

// showListenerRemedy returns the command that shows which process listens on a port of node.
func showListenerRemedy(node string, port int) checks.Remedy {
	return checks.Fixf("Find out why %s does not respond on port %d.", node, port).
		InspectOn(node, "ss -ltnp 'sport = :%d'", port)
}

// judgeProxyProtocol judges whether the load balancer sends a PROXY header to the backends of a public name. nginx and
// Postfix mistake that header for the client's first command, and reply to it. So the header is proven if a server
// replies before the probe has sent anything, or sends one reply too many. A closed TLS connection alone is no proof,
// because a load balancer also closes connections when it considers every backend down.
func judgeProxyProtocol(name string, results []serviceResult) checks.Finding {
	var clean, withHeader, unobserved []serviceResult
	var portsWithHeader []string
	firstReply := ""
	for _, result := range results {
		data, ok := result.Data()
		switch {
		case !ok:
			unobserved = append(unobserved, result)
		case data.UnsolicitedReply != "":
			withHeader = append(withHeader, result)
			portsWithHeader = append(portsWithHeader, strconv.Itoa(result.Target.Ask.Port))
			firstReply = cmp.Or(firstReply, data.UnsolicitedReply)
		case data.State == peer.Open:
			clean = append(clean, result)
		}
	}

	switch {
	case len(withHeader) > 0:
		return proxyProtocolCheck.Fail(checks.Combine(withHeader...), name,
			"the load balancer for %s is sending an unexpected PROXY header to the backends on %s",
			name, english.Named("port", portsWithHeader)).
			Got("the reply \"%s\" before any request was sent", firstReply).
			Want("no PROXY header")
	case len(clean) > 0:
		return proxyProtocolCheck.Pass(checks.Combine(clean...), name,
			"no unexpected PROXY header was detected on %s (%s tested)", name, checks.CountOf(len(clean), "port"))
	case len(unobserved) > 0:
		return proxyProtocolCheck.UnknownFromProbe(checks.Combine(unobserved...), name).CausedBy(checks.PublicNameRef(name))
	}
	return proxyProtocolCheck.Skip(checks.Combine(results...), name, "no service responds at %s", name).
		CausedBy(forwardedPortsCheck.Ref(results[0].Target.Name))
}
