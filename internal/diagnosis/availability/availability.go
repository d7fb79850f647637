// Package availability concludes from the findings of a run whether people can receive mail, send it, and log in.
//
// Judges say what their findings show about these services; see the package userservice. The diagnosis then takes three
// steps. [Assess] adds the effects of stopped programs and lost nodes, and weighs each effect against the platform's
// redundancy. Once waivers and root causes are known, [Conclude] gives each service its state, and [MarkOutages]
// counts each broken service as an outage.
//
// A state never changes the verdict. Only a failure can break a service, and that failure decides the exit status.
package availability

import (
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/model/userservice"
)

// A Status is the state of one service.
type Status struct {
	Service  userservice.Service
	State    userservice.State
	Evidence string
	// LastSuccess is when the service was last seen to work. It is set only if the state is Works or Degraded.
	LastSuccess time.Time
	// Finding is the index of the problem that decided the state, or -1 if no problem did.
	Finding int
}

// A Selection says which checks a run includes.
type Selection interface {
	IsAll() bool
	Has(checkID string) bool
}

// Conclude returns the state of each service, or nil before the installation. A run of only some checks returns the
// services about which its findings say something. [Assess] must have been called.
func Conclude(scope checks.Scope, g *graph.Graph, selection Selection) []Status {
	isInstalled := func(vantage checks.Vantage) bool { return vantage.Phase == checks.Health }
	if !slices.ContainsFunc(scope.PlatformVantages(), isInstalled) {
		return nil
	}

	var statuses []Status
	for _, service := range userservice.All {
		evidence := collectEvidence(service, g)
		if selection.IsAll() || !evidence.isEmpty() {
			statuses = append(statuses, evidence.conclude(scope, selection))
		}
	}
	return statuses
}

// A sign is an effect, with the finding that has it.
type sign struct {
	userservice.Effect
	finding *graph.Vertex
}

// serviceEvidence holds the most telling sign of each kind for one service. A field is nil if there is no such sign.
type serviceEvidence struct {
	service          userservice.Service
	broken, degraded *sign
	success          *sign
	// doubt is a problem that may affect the service, and silence is a check that has no evidence.
	doubt, silence *sign
}

func collectEvidence(service userservice.Service, g *graph.Graph) serviceEvidence {
	evidence := serviceEvidence{service: service}

	// keepWorst prefers a problem that counts to a waived one, and then a cause to its consequences.
	keepWorst := func(kept **sign, found sign) {
		if *kept == nil || weight(found.finding) > weight((*kept).finding) {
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
			case effect.State == userservice.Degraded:
				keepWorst(&evidence.degraded, found)
			case effect.State == userservice.Works:
				if evidence.success == nil || effect.At.After(evidence.success.At) {
					evidence.success = &found
				}
			case finding.IsProblem():
				keepWorst(&evidence.doubt, found)
			case evidence.silence == nil:
				evidence.silence = &found
			}
		}
	}
	return evidence
}

// weight returns how well a problem explains the state of a service.
func weight(problem *graph.Vertex) int {
	weight := 0
	if problem.Waived == nil {
		weight += 2
	}
	if problem.RootCause() == nil {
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
	case e.degraded != nil:
		status.State = userservice.Degraded
		status.Evidence = e.degraded.Evidence
		status.Finding = e.degraded.finding.Position
		if e.success != nil {
			status.LastSuccess = e.success.At
		}
	case e.doubt != nil:
		status.Evidence = e.doubt.Evidence
		status.Finding = e.doubt.finding.Position
	case e.success == nil && e.silence != nil:
		status.Evidence = e.silence.Evidence
	case e.success == nil:
		status.Evidence = explainMissingEvidence(scope, e.service)
	case !selection.Has(checks.ServicesUnitsID) || !selection.Has(checks.ServicesPortsID):
		status.Evidence = e.success.Evidence + ", but this run left out the services that it needs; run carbonio-check all"
	default:
		status.State = userservice.Works
		status.Evidence = e.success.Evidence
		status.LastSuccess = e.success.At
	}
	return status
}

// explainMissingEvidence returns why no finding says anything about the service.
func explainMissingEvidence(scope checks.Scope, service userservice.Service) string {
	witness := proxyRole
	if service == userservice.IncomingMail || service == userservice.OutgoingMail {
		witness = mtaRole
	}

	isWitness := func(vantage checks.Vantage) bool { return scope.Node(vantage.Node).Has(witness.components...) }
	if slices.ContainsFunc(scope.Vantages, isWitness) {
		return "its checks have no result in this run"
	}
	return "no " + witness.name + " took part in this run; run carbonio-check fleet, or run on the " + witness.name
}
