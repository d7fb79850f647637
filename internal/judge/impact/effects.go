package impact

// This file reads what the judges have said about single members.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
)

// addJudgedEffects adds what the judges have said about single members.
func (m *Model) addJudgedEffects() {
	for _, finding := range m.evidence.withEffects {
		for _, effect := range finding.Effects {
			l := m.laneOf(effect)
			if l == nil {
				continue
			}

			if effect.State == userservice.Works {
				l.byNode[effect.Node].wasSeen = true
			}
			for _, cause := range m.evidence.confirmationsOf(effect, finding) {
				l.addFault(Fault{Finding: cause, Node: effect.Node, Evidence: effect.IfConfirmed, isProven: true, severity: failing})
			}
			if severity := severityOf(effect, finding); severity != faultless {
				l.addFault(Fault{Finding: finding, Node: effect.Node, Evidence: effect.Evidence, isProven: true, severity: severity})
			}
		}
	}
}

// confirmationsOf returns the failures that explain why every attempt fails. It leaves out one whose own judge has said what it
// means for the service, such as that only the users of one domain are affected.
func (e *evidence) confirmationsOf(effect userservice.Effect, symptom *checks.Finding) []*checks.Finding {
	if effect.IfConfirmed == "" {
		return nil
	}

	isAboutService := func(own userservice.Effect) bool {
		return own.Service == effect.Service && own.State != userservice.NotSeen
	}
	return xslices.Filter(e.problems.CausesFromAnyNode(symptom, checks.Fail), func(cause *checks.Finding) bool {
		isOthersConnection := cause.Peer != "" && cause.Vantage != symptom.Vantage
		return !isOthersConnection && !slices.ContainsFunc(cause.Effects, isAboutService)
	})
}

func severityOf(effect userservice.Effect, finding *checks.Finding) severity {
	switch isProblem := finding.Status != checks.Pass && finding.Status != checks.Skip; {
	case effect.State == userservice.Broken && effect.TurnsClientsAway:
		return closed
	case effect.State == userservice.Broken:
		return failing
	case effect.State == userservice.Degraded:
		return impaired
	case effect.State == userservice.NotSeen && isProblem:
		return doubtful
	}
	return faultless
}

// laneOf returns the lane through which a judge has seen an effect, or nil if the effect concerns the whole platform.
func (m *Model) laneOf(effect userservice.Effect) *lane {
	if !slices.Contains(userservice.All, effect.Service) {
		return nil // A damaged observation may name a protocol that belongs to no service.
	}

	for _, role := range roles {
		if l := m.lane(effect.Service, role); slices.Contains(role.components, effect.Role) && l.byNode[effect.Node] != nil {
			return l
		}
	}
	return nil
}

// IsWeighed reports whether the harms stand for the effect that a judge has given to the finding.
func (m Model) IsWeighed(effect userservice.Effect, finding *checks.Finding) bool {
	return m.laneOf(effect) != nil && severityOf(effect, finding) != faultless
}

// HasPeers reports whether the effect concerns one of several members of a role.
func (m Model) HasPeers(effect userservice.Effect) bool {
	l := m.laneOf(effect)
	return l != nil && len(l.members) > 1
}

// Refutes returns the fault because of which a success through the effect's node no longer counts, and whether there is one.
func (m Model) Refutes(success userservice.Effect) (Fault, bool) {
	if l := m.laneOf(success); l != nil {
		for _, fault := range l.byNode[success.Node].faults {
			if !fault.IsPartial() {
				return fault, true
			}
		}
	}
	return Fault{}, false
}
