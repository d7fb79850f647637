package mail

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/apply"
)

// judgeFilters returns a finding for each filter that Postfix uses on an MTA.
func judgeFilters(scope checks.Scope, result checks.LocalResult[[]mailFilter], current currentState, webmail webmailPaths) []checks.Finding {
	node := result.Target.Name
	filters, ok := result.Data()
	if !ok {
		return []checks.Finding{filtersCheck.UnknownFromProbe(result, node)}
	}
	if len(filters) == 0 {
		return []checks.Finding{
			filtersCheck.Skip(result, node, "Postfix uses no mail filter on a TCP port"),
		}
	}

	// One daemon, such as amavis, may serve several ports. Remember the findings for each systemd unit, so that a
	// failure on its first port is named as the cause of the failures on its other ports.
	earlierPortsByUnit := map[string][]checks.FindingRef{}

	hasOriginatingFilter := slices.ContainsFunc(filters, func(filter mailFilter) bool { return filter.port() == originatingFilterPort })

	var findings []checks.Finding
	for _, filter := range filters {
		finding := judgeFilter(result, scope, node, filter)
		services := servicesOfFilter(filter.port(), hasOriginatingFilter)
		if filter.IsForOutsideMail {
			services = incomingMail
		}

		stopsMail := finding.Status == checks.Fail && !filter.Optional
		switch {
		case stopsMail && (filter.daemon() == programs.Milter || filter.isAddedMilter() && current.hasMilterFailure):
			// Postfix consults it in each session, while the other filters get mail that it has accepted.
			finding = webmail.addRefusal(finding.Shows(allSessions.refusedAt(node, filter.describeFault())...))
		case stopsMail:
			finding = finding.Shows(services.brokenAt(node, filter.describeFault())...)
		case finding.Status == checks.Warn:
			finding = finding.Shows(services.notSeenAt(node, filter.name()+" is overloaded or hung; send a test message")...)
		}
		if stopsMail && (filter.daemon() == programs.Milter || filter.isAddedMilter()) {
			finding = fault.SilentMilter.On(node).Mark(finding)
		}

		if unit := filter.daemon().Unit; unit != "" {
			finding = finding.CausedBy(checks.UnitRef(unit, node)).CausedBy(earlierPortsByUnit[unit]...)
			if finding.Status != checks.Pass {
				finding = finding.CausedBy(nodeUnitsRef(node))
				finding.Units = []string{unit}
			}
			earlierPortsByUnit[unit] = append(earlierPortsByUnit[unit], filtersCheck.Ref(finding.Target))
		}
		findings = append(findings, finding)
	}
	return findings
}

// describeFault returns why a filter has failed its test.
func (f mailFilter) describeFault() string {
	if f.State == peer.WrongProtocol {
		return "the port of " + f.name() + " speaks another protocol"
	}
	return f.name() + " does not respond"
}

// judgeFilter returns a finding on whether one filter responds in its protocol.
func judgeFilter(basis checks.Basis, scope checks.Scope, node string, filter mailFilter) checks.Finding {
	target := checks.ServiceTarget(filter.Address, node)
	daemon := filter.daemon()

	switch {
	case filter.ProbeErr != checks.ProbeError{}:
		return filtersCheck.CouldNotCheck(basis, target, "%s", filter.ProbeErr)
	case filter.State == peer.Open:
		finding := filtersCheck.Pass(basis, target, "%s is responding on %s", filter.name(), filter.Address)
		if isLoopbackEndpoint(filter.Address) {
			finding.Marks.SetUsedUnit(daemon.Unit)
		}
		return finding
	case filter.Starting:
		return filtersCheck.Unknown(basis, target, "%s is still starting", filter.name())
	case filter.State == peer.AcceptsButSilent && !filter.Milter:
		// This is only a warning, because a busy amavis sends no greeting until one of its worker processes is free.
		return filtersCheck.Warn(basis, target,
			"%s at %s sends no greeting, so it is either overloaded or hung", filter.name(), target)
	}

	finding := filtersCheck.Fail(basis, target,
		"%s at %s %s, although Postfix needs it to process mail", filter.name(), target, filter.Contact).
		Want("a response")
	finding = headline.Unit(daemon.Unit).Mark(finding, "does not respond", "responds again")
	if filter.State == peer.WrongProtocol {
		return finding
	}

	if daemon == otherFilter {
		return finding.WithRemedy(otherFilterRemedy(apply.On(scope, node), filter))
	}

	if daemon == programs.OpenDKIM {
		finding.Marks.Add(mark.NeedsAmavisRestart) // Postfix connects to a milter only once in a session.
	}

	remedy := daemon.RestartRemedy(scope.Vantage(node).OS)
	if filter.State == peer.Refused {
		remedy = remedy.Then(checks.Fixf("If it still refuses connections, make it listen on %s. This shows the open ports.", filter.Address).
			InspectHere("ss -ltnp"), apply.InMainTemplate(daemon))
	}
	return finding.WithRemedy(remedy)
}

// otherFilterRemedy returns the fix for a filter that is not Carbonio's, or is named with a wrong address.
func otherFilterRemedy(mta apply.Node, filter mailFilter) checks.Remedy {
	if !filter.Milter {
		return checks.Fixf("Start the filter. If you no longer use it, remove it from Postfix's settings. Carbonio takes content_filter "+
			"from the template /opt/zextras/conf/zmconfigd/postfix_content_filter.cf.").
			InspectHere("%s", showParameters("content_filter")).
			Then(mta.Load(apply.ContentFilter))
	}
	return checks.Fixf("Start the milter. If you no longer use it, remove it from zimbraMtaSmtpdMilters and zimbraMtaNonSmtpdMilters.").
		InspectHere("%s", fix.AsZextras("carbonio prov gs $(zmhostname) zimbraMtaSmtpdMilters zimbraMtaNonSmtpdMilters")).
		Then(mta.Edit(apply.Milters))
}
