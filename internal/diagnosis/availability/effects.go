package availability

// This file gives each finding the effects that it has on the whole platform.

import (
	"iter"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/impact"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// maxNamedNodes limits the nodes whose users a service's line names.
const maxNamedNodes = 4

// Assess modifies the findings of the model in place. It replaces the effects that concern one member of a role with
// what that member's loss means, and makes a failure of each warning that harms users. It returns
// the worst effect on each service, whichever finding has it.
func Assess(model impact.Model, findings iter.Seq[*checks.Finding]) map[userservice.Service]userservice.Effect {
	for finding := range findings {
		if len(finding.Effects) > 0 {
			keepUnweighedEffects(model, finding)
		}
	}

	worst := map[userservice.Service]userservice.Effect{}
	now := model.Without()
	for _, service := range userservice.All {
		harms := xslices.Filter(now.Harms, func(harm impact.Harm) bool { return harm.Service == service })
		affected := describeAffectedUsers(harms)

		for _, harm := range harms {
			for _, fault := range harm.Faults {
				effect, isShown := effectOf(harm, fault, affected)
				if !isShown {
					continue
				}

				addEffect(fault.Finding, effect)
				if kept, exists := worst[service]; !exists || effect.State.IsWorseThan(kept.State) {
					worst[service] = effect
				}
			}
		}
	}

	// Only the model knows whether another node takes over, so a judge cannot decide this.
	for finding := range findings {
		if finding.Status == checks.Warn && HarmsUsers(finding) {
			finding.Status = checks.Fail
		}
	}
	return worst
}

// HarmsUsers reports whether the finding shows that a service fails for some or all of its users.
func HarmsUsers(finding *checks.Finding) bool {
	return slices.ContainsFunc(finding.Effects, userservice.Effect.HarmsUsers)
}

// keepUnweighedEffects removes the effects for which the model's harms stand. A success through a member that has had a
// problem since is no evidence.
func keepUnweighedEffects(model impact.Model, finding *checks.Finding) {
	var kept []userservice.Effect
	for _, effect := range finding.Effects {
		if fault, isRefuted := model.Refutes(effect); isRefuted && effect.State == userservice.Works {
			// A problem's effect would rule out the successes through the other members.
			if finding.Status != checks.Pass {
				continue
			}
			effect.State, effect.Evidence, effect.At = userservice.NotSeen, fault.Evidence, time.Time{}
		}

		switch {
		case model.IsWeighed(effect, finding):
			continue
		case effect.State == userservice.Degraded:
			effect.Impact = userservice.OnUsers
			effect.Evidence = "some users are affected because " + effect.Evidence
		case effect.State == userservice.NotSeen && model.HasPeers(effect):
			effect.Evidence = withNode(effect.Evidence, effect.Node)
		}
		kept = append(kept, effect)
	}
	finding.Effects = kept
}

func addEffect(finding *checks.Finding, effect userservice.Effect) {
	if !slices.Contains(finding.Effects, effect) {
		*finding = finding.Shows(effect)
	}
}

// effectOf returns what one fault of a harm shows about the service. It returns false for an inferred loss that costs
// only a spare: the service works, and the check resilience.tolerance reports the risk.
func effectOf(harm impact.Harm, fault impact.Fault, affected affectedUsers) (userservice.Effect, bool) {
	service, evidence, reason := harm.Service, fault.Evidence, fault.Evidence
	if harm.Members > 1 || fault.Node != harm.Node {
		evidence = withNode(fault.Evidence, fault.Node)
		reason = onNode(fault.Evidence, fault.Node)
	}

	degraded := func(on userservice.Impact, format string, args ...any) userservice.Effect {
		effect := service.Degraded(format, args...)
		effect.Impact = on
		return effect
	}

	switch harm.Extent {
	case impact.Everyone:
		if fault.IsPartial() {
			return degraded(userservice.OnUsers, "some users are affected because %s", reason), true
		}
		if harm.Members > 1 && harm.Role.IsShared() {
			return service.Broken("%s, and no other %s takes over", reason, harm.Role.Name), true
		}
		effect := service.Broken("%s", evidence)
		if harm.Members > 1 {
			effect.Node = harm.Node // Each member fails its own users.
		}
		return effect, true
	case impact.ItsUsers:
		if affected.soleNode == fault.Node {
			reason = fault.Evidence
		}
		effect := degraded(userservice.OnUsers, "%s are affected because %s", affected.words, reason)
		effect.Node = harm.Node
		return effect, true
	case impact.ReadOnly:
		return degraded(userservice.OnUsers, "no user can change a password or a setting, because %s", reason), true
	case impact.UnseenSpare:
		if !harm.IsProven() {
			return service.MayBeAffectedBy("%s", evidence), true
		}
		users := "all users"
		if harm.Role.FacesUsers() {
			users, reason = "the users of "+harm.Node, fault.Evidence
		}
		return degraded(userservice.OnUsers, "%s may be affected because %s and no other %s was seen to work", users, reason, harm.Role.Name), true
	case impact.NoSpare:
		if harm.Up > 1 {
			return degraded(userservice.OnRedundancy, "users should notice nothing, but there is one standby fewer, because %s", reason), harm.IsProven()
		}
		return degraded(userservice.OnRedundancy, "users should notice nothing, but there is no standby, because %s", reason), harm.IsProven()
	case impact.Doubt:
	}
	return service.NotSeen("%s", evidence), true
}

// affectedUsers names the users for whom a service fails.
type affectedUsers struct {
	words string
	// soleNode is set if the words name just one node.
	soleNode string
}

func describeAffectedUsers(harms []impact.Harm) affectedUsers {
	var nodes []string
	for _, harm := range harms {
		if harm.Extent == impact.ItsUsers && harm.Members > 1 {
			nodes = append(nodes, harm.Node)
		}
	}

	switch nodes = xslices.SortedUnique(nodes); {
	case len(nodes) > maxNamedNodes:
		return affectedUsers{words: "the users of " + english.ListUpTo(nodes, maxNamedNodes)}
	case len(nodes) == 0:
		return affectedUsers{words: "some users"}
	case len(nodes) == 1:
		return affectedUsers{words: "the users of " + nodes[0], soleNode: nodes[0]}
	}
	return affectedUsers{words: "the users of " + english.List(nodes)}
}

// withNode returns the evidence after the node's name, unless it has the name already.
func withNode(evidence, node string) string {
	if strings.Contains(evidence, node) {
		return evidence
	}
	return "on " + node + ", " + evidence
}

// onNode is like withNode, for the end of a sentence.
func onNode(evidence, node string) string {
	if strings.Contains(evidence, node) {
		return evidence
	}
	return evidence + " on " + node
}
