package mesh

import (
	"slices"
	"strings"

	"carbonio-check/internal/x/xslices"
)

// countLostConnections returns how often each member lost its connection to the mesh, by the member's name. It rests on
// the probing node's journal, but leaves out another member if none of several other nodes saw it fail.
func (s meshState) countLostConnections(witnesses []meshState) map[string]int {
	losses := s.attributeFailures()

	for member, count := range losses {
		node := s.nodeOfMember(member)
		if count < minFlappingFailures || node == s.Vantage {
			continue
		}

		others := xslices.Filter(witnesses, func(other meshState) bool {
			return other.Vantage != s.Vantage && other.Vantage != node && other.journal.Proof().IsComplete()
		})
		isConfirmed := slices.ContainsFunc(others, func(other meshState) bool { return other.hasLoggedFailureOf(member) })
		if len(others) > 1 && !isConfirmed {
			delete(losses, member)
		}
	}
	return losses
}

// attributeFailures returns the failures in the probing node's journal, by the member that lost its connection.
// An agent that is cut off logs that the others have failed. So it counts as that member itself if it lost several
// members together, and they are at least half of the others.
func (s meshState) attributeFailures() map[string]int {
	failures, _ := s.journal.Data()
	self := s.preferredMemberOfNode(s.Vantage).Name
	others := xslices.Filter(s.Members.Value, func(member gossipMember) bool {
		return member.Name != self && member.Status == memberStatusAlive
	})

	losses := map[string]int{}
	hasGroups := false
	for names, count := range failures {
		members := strings.Fields(names)
		hasGroups = hasGroups || len(members) > 1
		if len(members) > 1 && 2*len(members) >= len(others) {
			members = []string{self}
		}
		for _, member := range members {
			losses[member] += count
		}
	}

	// Without groups, as in an older observation, the agent's own losses are those that all other members share.
	if !hasGroups && len(others) > 1 {
		shared := slices.Min(xslices.Map(others, func(member gossipMember) int { return losses[member.Name] }))
		for member := range losses {
			losses[member] -= shared
		}
		losses[self] += shared
	}
	return losses
}

// hasLoggedFailureOf reports whether the probing node's agent has logged that the member failed.
func (s meshState) hasLoggedFailureOf(member string) bool {
	failures, _ := s.journal.Data()
	for names := range failures {
		if slices.Contains(strings.Fields(names), member) {
			return true
		}
	}
	return false
}
