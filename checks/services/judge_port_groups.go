package services

// This file reports the ports of one program as one problem if they fail in the same way.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// A portFault is the way in which the ports of a running unit fail.
type portFault struct {
	node, unit string
	// state is peer.Refused only if the unit listens on loopback addresses instead.
	state peer.ContactState
}

// groupPortsByUnit returns the findings about ports, with a group for each unit that listens only on loopback, or that
// does not respond on several ports.
func groupPortsByUnit(scope checks.Scope, observations checks.Observations, findings []checks.Finding) []checks.Finding {
	listeners := findListeners(observations)

	var faults []portFault
	resultsByFault := map[portFault][]portResult{}
	for _, result := range portResults(observations) {
		fault, ok := classifyPortFault(scope, result, listeners)
		if !ok || indexOfFailure(findings, result) < 0 {
			continue
		}

		if resultsByFault[fault] == nil {
			faults = append(faults, fault)
		}
		resultsByFault[fault] = append(resultsByFault[fault], result)
	}

	for _, fault := range faults {
		results := resultsByFault[fault]
		if len(results) == 1 && fault.state != peer.Refused {
			continue
		}

		group := fault.fail(scope, results)
		for _, result := range results {
			member := &findings[indexOfFailure(findings, result)]
			*member = member.InGroup(group)
			if len(member.ErrorLines) > 0 {
				group.ErrorLines = member.ErrorLines
			}
		}
		findings = append(findings, group)
	}
	return findings
}

// classifyPortFault returns the fault of a port, or false if it has none that a unit's ports may share.
func classifyPortFault(scope checks.Scope, result portResult, listeners listenersByNode) (portFault, bool) {
	reply, _ := result.Data()
	unit := portOwner(scope, result.Vantage, result.Target.Ask.defaultPort())

	program := listeners.programAt(result)
	if reply.State == peer.Refused {
		program = listeners.loopbackOnlyProgram(result)
	}
	isOtherProgram := isHeldByOtherProgram(programs.ByUnit(unit), occupiedPort{program: program})

	isShared := reply.State == peer.HungUp || reply.State == peer.AcceptsButSilent || reply.State == peer.Refused && program != ""
	return portFault{result.Vantage, unit, reply.State}, isShared && unit != "" && !isOtherProgram
}

// indexOfFailure returns the index of the failure for a probed port, or -1 if there is none or it is in a group.
func indexOfFailure(findings []checks.Finding, result portResult) int {
	return slices.IndexFunc(findings, func(finding checks.Finding) bool {
		return finding.Target == result.Target.Name && finding.Status == checks.Fail && finding.Whole == checks.FindingRef{}
	})
}

// fail returns the group for the ports that have the fault.
func (f portFault) fail(scope checks.Scope, results []portResult) checks.Finding {
	basis, target := checks.Combine(results...), checks.ServiceTarget(f.unit, f.node)
	name := programs.ByUnit(f.unit).Name
	ports := describePorts(xslices.Map(results, func(result portResult) int { return result.Target.Ask.Port }))

	var group checks.Finding
	if f.state == peer.Refused {
		group = portsCheck.Fail(basis, target, "%s on %s listens only on loopback, so other machines cannot connect", name, f.node).
			Got("%s on loopback only", ports).
			Want("%s on %s", ports, scope.Node(f.node).Address).
			WithRemedy(listenOnNodeAddressRemedy(f.unit))
		group = headline.Unit(f.unit).Mark(group, "listens only on loopback", "is reachable again")
		group.ExplainsUnits = true
	} else {
		protocols := xslices.Map(results, func(result portResult) string { return result.Target.Ask.Name })
		group = portsCheck.Fail(basis, target, "%s on %s %s", name, f.node, peer.Contact{State: f.state}).
			Got("no response on %s", ports).
			Want("a response over %s", english.List(xslices.SortedUnique(protocols))).
			WithRemedy(correctLoggedErrorRemedy(scope.Vantage(f.node).OS, f.unit))
		group = headline.Unit(f.unit).Mark(group, "does not respond", "responds again")
	}

	group.Units = []string{f.unit}
	return group.AsGroup()
}

// listenOnNodeAddressRemedy returns the steps that lead to the setting for the addresses on which a unit listens.
func listenOnNodeAddressRemedy(unit string) checks.Remedy {
	switch unit {
	case programs.Postfix.Unit:
		return checks.Fixf("Set Postfix's inet_interfaces to all, remove any loopback address from the SMTP services in "+
			"master.cf and its template master.cf.in, and restart %s. A reload is not enough. These commands show the settings.", unit).
			InspectHere("/opt/zextras/common/sbin/postconf inet_interfaces\n/opt/zextras/common/sbin/postconf -M | grep ' inet '")
	case programs.LDAP.Unit:
		return checks.Fixf("Make sure that the name in these URLs does not resolve to a loopback address, and restart %s.", unit).
			InspectHere("%s", fix.AsZextras("zmlocalconfig ldap_bind_url ldap_url"))
	}
	return checks.Fixf("Configure %s to listen on the node's address, and restart it.", unit).InspectHere("ss -ltnp").
		Then(apply.InMainTemplate(programs.ByUnit(unit)))
}

// correctLoggedErrorRemedy returns the remedy for a running service that does not serve its ports.
func correctLoggedErrorRemedy(system checks.OS, unit string) checks.Remedy {
	program := programs.ByUnit(unit)
	return checks.Fixf("Look for an error in the log of %s, and correct its cause.", unit).InspectHere("%s", program.LogCommand(system)).
		Then(checks.Fixf("If there is none, or the service still fails, restart it.").
			RunHere("%s", safecmd.Commented(program.Command(system, programs.Restart))))
}
