package network

// A running server needs the repositories and the license server only now and then. If one of them is down while others
// respond, the node is not at fault, and its users notice nothing.

import (
	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

var outageOfHostRemedy = checks.Fixf("Check again later. This node reaches other servers on the Internet, so this is " +
	"probably an outage at the other end.")

// findOutagesOfHosts returns the built-in web services that seem to be down while others respond, by their targets. It
// returns none before an installation or an upgrade, which need them now.
func findOutagesOfHosts(scope checks.Scope, vantage checks.Vantage, attempts outboundAttempts) map[string]bool {
	if vantage.Phase != checks.Health || !scope.Upgrade.IsZero() {
		return nil
	}

	outages := map[string]bool{}
	reachesWeb := false
	for target, attempt := range attempts {
		if isBuiltInService(target) && target != checks.OutboundSMTPRef().Target() && attempt.Proxy == "" {
			outages[target] = attempt.looksDown()
			reachesWeb = reachesWeb || attempt.State == peer.Open
		}
	}
	if !reachesWeb {
		return nil
	}
	return outages
}

// looksDown reports whether the connection ended as it does if the server, its network or its DNS zone is down. Other
// ICMP errors come from a firewall, and a missing route is the node's own.
func (d outboundData) looksDown() bool {
	isReportedByRouter := d.State == peer.Rejected && (d.Words == "host unreachable" || d.Words == "network unreachable")
	return d.State == peer.NoResponse || d.State == peer.Refused || d.LookupError != "" || isReportedByRouter
}

// asOutageOfHost returns the finding about an unreachable service as a warning that does not blame the node.
func asOutageOfHost(finding checks.Finding) checks.Finding {
	if finding.Status != checks.Fail && finding.Status != checks.Warn {
		return finding
	}

	finding.Status = checks.Warn
	finding.MayBeConsequence = len(finding.Needs) > 0
	return finding.WithRemedy(outageOfHostRemedy)
}
