package network

// This file marks the loss of the node that is the only mailstore, MTA or proxy as an outage.

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/soleserver"
)

// A responseLog records which nodes gave a sign of life to the probing nodes.
type responseLog struct {
	hasResponded map[string]bool
	// isMissed holds the nodes that are silent to a probing node whose own network demonstrably works.
	isMissed map[string]bool
}

func newResponseLog() responseLog {
	return responseLog{hasResponded: map[string]bool{}, isMissed: map[string]bool{}}
}

// add records what one probing node has seen. Before the installation, no service can be missed.
func (l responseLog) add(vantage *probingNode) {
	var silent []string
	reachesOthers := false
	for _, p := range vantage.peers {
		switch {
		case p.lifeSigns().isAlive():
			l.hasResponded[p.name] = true
			reachesOthers = true
		case !p.wasPinged() || !pingBlocker(*p.Ping, vantage.self.Address, vantage.nodeNamed(p.name).Address).isOnSender():
			silent = append(silent, p.name)
		}
	}

	for _, node := range silent {
		l.isMissed[node] = l.isMissed[node] || reachesOthers && vantage.Phase == checks.Health
	}
}

// markOutages modifies the findings in place. It marks the failure of a node that responds to nobody as an outage, if
// no other node can take over from it. A failure with a possible cause, such as a wrong address, may not be the node's.
func (l responseLog) markOutages(scope checks.Scope, findings []checks.Finding) {
	for i, finding := range findings {
		node := finding.Target
		isAboutReachability := finding.Check == pingCheck || finding.Check == portCheck
		isLost := l.isMissed[node] && !l.hasResponded[node]
		if !isAboutReachability || !isLost || finding.Status != checks.Fail || len(finding.Needs) > 0 {
			continue
		}

		if roles := soleserver.Roles(scope, node); len(roles) > 0 {
			findings[i] = finding.WithEvidence("stops", "the only %s", strings.Join(roles, " and the only ")).AsWaivableOutage()
		}
	}
}
