// Package availability concludes from the findings of a run whether people can receive mail, send it, and log in.
//
// Judges say what their findings show about these services; see the package userservice. The diagnosis then takes three
// steps. [Assess] gives the findings the effects that follow from the model of the platform; see the package
// impact. Once waivers and root causes are known, [Conclude] gives each service its state, and [MarkOutages]
// counts each broken service as an outage.
//
// Whatever harms users is a failure, so that the exit status, the entries and the alerts agree.
package availability

import (
	"cmp"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/platform"
)

// A Status is the state of one service.
type Status struct {
	Service  userservice.Service
	State    userservice.State
	Evidence string
	// Impact is set only if the state is Degraded.
	Impact userservice.Impact
	// LastSuccess is when the service was last seen to work. It is set only if the state is Works or Degraded.
	LastSuccess time.Time
	// Finding is the index of the problem that decided the state, or -1 if no problem did.
	Finding int
	// NeedsTestAccount is set if the checks of a login have found neither evidence nor a problem.
	NeedsTestAccount bool
}

// HarmsUsers reports whether the service is broken, or its users are affected.
func (s Status) HarmsUsers() bool {
	return userservice.Effect{State: s.State, Impact: s.Impact}.HarmsUsers()
}

// A Selection says which checks a run includes.
type Selection interface {
	IsAll() bool
	Has(checkID string) bool
	Kind() runkind.Kind
}

// Conclude returns the state of each service, or nil before the installation. A run of only some checks, other than
// "outages", returns the services about which its findings say something. The argument worst is the result of [Assess].
func Conclude(scope checks.Scope, g *graph.Graph, selection Selection, worst map[userservice.Service]userservice.Effect) []Status {
	if !IsInstalled(scope) {
		return nil
	}

	showsAll := selection.IsAll() || selection.Kind() == runkind.Outages

	var statuses []Status
	for _, service := range userservice.All {
		evidence := collectEvidence(service, g)
		if !showsAll && evidence.isEmpty() {
			continue
		}

		status := evidence.conclude(scope, selection)
		if harm, isHarmed := worst[service]; isHarmed && status.State == userservice.Works {
			// The problem was found by a check that was only consulted, so the report has no entry for it.
			status = Status{Service: service, State: userservice.NotSeen, Evidence: harm.Evidence, Finding: -1}
		}
		statuses = append(statuses, status)
	}
	return statuses
}

// IsInstalled reports whether Carbonio is installed on any of the probing nodes.
func IsInstalled(scope checks.Scope) bool {
	return slices.ContainsFunc(scope.PlatformVantages(), func(vantage checks.Vantage) bool {
		return vantage.Phase == checks.Health && !vantage.IsRemote
	})
}

// A sign is an effect, with the finding that has it.
type sign struct {
	userservice.Effect
	finding *graph.Vertex
}

// serviceEvidence holds the most telling sign of each kind for one service. A field is nil if there is no such sign.
type serviceEvidence struct {
	service userservice.Service
	// degraded affects users, and lostSpare does not.
	broken, degraded, lostSpare *sign
	success                     *sign
	// doubt is a problem that may affect the service, and silence is a check that has no evidence.
	doubt, silence *sign
}

func collectEvidence(service userservice.Service, g *graph.Graph) serviceEvidence {
	evidence := serviceEvidence{service: service}

	keepWorst := func(kept **sign, found sign) {
		if *kept == nil || found.weight() > (*kept).weight() {
			*kept = &found
		}
	}

	for _, finding := range g.Vertices {
		for _, effect := range finding.Effects {
			found := sign{effect, finding}
			switch {
			case effect.Service != service:
			case effect.State == userservice.Broken:
				keepWorst(&evidence.broken, found)
			case effect.Impact == userservice.OnRedundancy:
				keepWorst(&evidence.lostSpare, found)
			case effect.State == userservice.Degraded:
				keepWorst(&evidence.degraded, found)
			case effect.State == userservice.Works:
				if evidence.success == nil || found.isBetterSuccessThan(*evidence.success) {
					evidence.success = &found
				}
			case finding.IsProblem():
				keepWorst(&evidence.doubt, found)
			case evidence.silence == nil, effect.IsFirstHand && !evidence.silence.IsFirstHand:
				evidence.silence = &found
			}
		}
	}
	return evidence
}

func (s sign) isBetterSuccessThan(other sign) bool {
	if s.IsFirstHand != other.IsFirstHand {
		return s.IsFirstHand
	}
	return s.At.After(other.At)
}

// weight returns how well the sign of a problem explains the state of a service. It prefers one that says whose users are
// affected, then a problem that counts to a waived one, and then a cause to its consequences.
func (s sign) weight() int {
	weight := 0
	if s.Impact == userservice.OnUsers && s.Node != "" {
		weight += 4
	}
	if !s.finding.IsWaived() {
		weight += 2
	}
	if s.finding.RootCause() == nil {
		weight++
	}
	return weight
}

func (e serviceEvidence) isEmpty() bool { return e == serviceEvidence{service: e.service} }

func (e serviceEvidence) conclude(scope checks.Scope, selection Selection) Status {
	status := Status{Service: e.service, State: userservice.NotSeen, Finding: -1}

	switch {
	case e.broken != nil:
		status.State = userservice.Broken
		status.Evidence = e.broken.Evidence
		status.Finding = e.broken.finding.Position
	case e.degraded != nil, e.lostSpare != nil && e.doubt == nil:
		degraded := cmp.Or(e.degraded, e.lostSpare)
		status.State = userservice.Degraded
		status.Impact = degraded.Impact
		status.Evidence = degraded.Evidence
		status.Finding = degraded.finding.Position
		if e.success != nil {
			status.LastSuccess = e.success.At
		}
	case e.doubt != nil:
		status.Evidence = e.doubt.Evidence
		status.Finding = e.doubt.finding.Position
	case e.success == nil && e.silence != nil:
		status.Evidence = e.silence.Evidence
		status.NeedsTestAccount = e.service == userservice.Webmail || e.service == userservice.MailClients
	case e.success == nil:
		status.Evidence = explainMissingEvidence(scope, e.service)
	case !isEnough(*e.success, scope, selection):
		status.Evidence = e.success.Evidence + ", but this run left out the services that it needs; run carbonio-check all"
	default:
		status.State = userservice.Works
		status.Evidence = e.success.Evidence
		status.LastSuccess = e.success.At
	}
	return status
}

// isEnough reports whether a run has the checks that could refute a success. On a single server, a test account uses all that
// the users need, so only their own failures can.
func isEnough(success sign, scope checks.Scope, selection Selection) bool {
	return selection.Has(checks.ServicesUnitsID) && selection.Has(checks.ServicesPortsID) ||
		success.IsFirstHand && len(scope.Topology.Nodes) == 1 && selection.Has(checkid.AccessClients)
}

// explainMissingEvidence returns why no finding says anything about the service.
func explainMissingEvidence(scope checks.Scope, service userservice.Service) string {
	witness, component := "proxy", platform.ComponentProxy
	if service == userservice.IncomingMail || service == userservice.OutgoingMail {
		witness, component = "MTA", platform.ComponentMTA
	}

	isWitness := func(vantage checks.Vantage) bool { return scope.Node(vantage.Node).Has(component) }
	if slices.ContainsFunc(scope.Vantages, isWitness) {
		return "its checks have no result in this run"
	}
	return "no " + witness + " took part in this run; run carbonio-check fleet, or run on the " + witness
}
