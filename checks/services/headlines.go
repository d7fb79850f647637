package services

import (
	"cmp"
	"fmt"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
)

// shortProblems holds the words of a headline for those problems whose phrase is too long for one.
var shortProblems = map[string]string{
	problemDisabled:      "is stopped and disabled",
	problemNoMeshToken:   "has no Consul token",
	problemRetried:       problemStarting,
	problemRecovering:    "is recovering from a crash",
	problemStartingAgain: "is restarting",
	problemRepeatsError:  "is stuck starting",
	problemFailedStart:   "fails to start",
}

// withHeadline returns the finding on a service that is down or in transition, with a headline that names the service.
func (s serviceStatus) withHeadline(finding checks.Finding) checks.Finding {
	if s.problem == problemAdvancedDown {
		return headline.Mark(finding, "Carbonio Advanced is not running", "Carbonio Advanced runs again")
	}
	return headline.Unit(s.Unit).Mark(finding, cmp.Or(shortProblems[s.problem], s.problem), "runs again")
}

// withObstacleHeadline returns the finding on a unit that cannot start, with a headline that names the obstacle, if that is known.
func withObstacleHeadline(finding checks.Finding, unit, obstacle string) checks.Finding {
	if obstacle == "" {
		return headline.Unit(unit).Mark(finding, "cannot start", "runs again")
	}
	return headline.Unit(unit).Mark(finding, "cannot start: "+obstacle, "runs again")
}

// withNodeWideHeadline returns the finding on the services that are down together with its headline.
func withNodeWideHeadline(finding checks.Finding, running []serviceStatus) checks.Finding {
	if len(withoutHAProxy(running)) == 0 {
		return headline.Mark(finding, "all Carbonio services are down", "Carbonio runs again")
	}
	return headline.Mark(finding, "all mail services are down", "the mail services run again")
}

func withRecoveryHeadline(finding checks.Finding, unit string) checks.Finding {
	return headline.Unit(unit).Mark(finding, "runs after several crashes", "is stable again")
}

func withJustStartedHeadline(finding checks.Finding, unit string) checks.Finding {
	return headline.Unit(unit).Mark(finding, "has only just started", "runs again")
}

// withHealthHeadline returns a problem of a health endpoint with a headline that names the unit behind it.
func withHealthHeadline(finding checks.Finding, result healthResult) checks.Finding {
	name := headline.Unit(programs.ByConsulService(result.Target.Name).Unit)
	reply, _ := result.Data()

	switch {
	case finding.Marks.Headline() != (checks.Headline{}):
		return finding
	case finding.Status == checks.Warn:
		return name.Mark(finding, "lost a service it uses", "is healthy again")
	case finding.Status != checks.Fail:
		return finding
	case reply.State != peer.Open:
		return name.Mark(finding, "does not respond", "responds again")
	}
	return name.Mark(finding, "fails its health check", "is healthy again")
}

var portProblems = map[peer.ContactState]string{peer.Refused: "is not listening", peer.AcceptsButSilent: "does not respond"}

// withPortHeadline returns the failure of a port with a headline that names the unit that owns it, if that is known.
func withPortHeadline(finding checks.Finding, unit string, port int, state peer.ContactState) checks.Finding {
	problem := cmp.Or(portProblems[state], "fails")
	return headline.Unit(unit).Mark(finding, fmt.Sprintf("%s on port %d", problem, port), fmt.Sprintf("responds on port %d again", port))
}
