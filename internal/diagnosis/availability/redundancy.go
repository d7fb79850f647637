package availability

// This file weighs the effects of findings against the platform's redundancy.
//
// Suppose that nginx has stopped on proxy1. Its finding says that webmail is broken through that node. If proxy2
// exists, webmail is only degraded. If proxy2 has failed too, for whatever reason, webmail is broken.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// Assess modifies the findings in place, so that their effects hold for the whole platform. It must be called before
// waivers are applied.
func Assess(scope checks.Scope, g *graph.Graph) {
	isClosed := addEffectsOfParts(scope, g)

	lanes := collectLanes(scope, g)
	for _, finding := range g.Vertices {
		if len(finding.Effects) == 0 {
			continue
		}

		var effects []userservice.Effect
		for _, effect := range finding.Effects {
			if effect, holds := lanes.weigh(finding, effect); holds {
				effect.HasSpare = hasSpare(effect, isClosed)
				effects = append(effects, effect)
			}
		}
		finding.Effects = effects

		// Any other failure that breaks a service can be planned, so it becomes an outage only after the waivers.
		if finding.IsSymptom && breaksService(finding) {
			*finding.Finding = finding.AsOutage()
		}
	}
}

// A laneKey identifies the nodes of one role, as one service depends on them.
type laneKey struct {
	service userservice.Service
	role    *role
}

// A laneNode is one node of a lane.
type laneNode struct {
	laneKey
	node string
}

// hasSpare reports whether another node serves the users of a degraded service. That needs a closed port, because nobody
// fails over from a server that responds, if only with a refusal or an error page.
func hasSpare(effect userservice.Effect, isClosed map[laneNode]bool) bool {
	role := findRole(effect.Role)
	return effect.State == userservice.Degraded && isClosed[laneNode{laneKey{effect.Service, role}, effect.Node}] && !role.hasOwnUsers
}

// A lane records which nodes of a role cannot be relied on for a service.
type lane struct {
	nodes []string
	// isInDoubt holds each node with a problem, and isDown those through which the service is known to fail.
	isDown, isInDoubt map[string]bool
}

type lanes map[laneKey]*lane

func collectLanes(scope checks.Scope, g *graph.Graph) lanes {
	all := lanes{}
	for _, finding := range g.Vertices {
		for _, effect := range finding.Effects {
			key := laneKey{effect.Service, findRole(effect.Role)}
			if key.role == nil {
				continue
			}
			if all[key] == nil {
				all[key] = newLane(scope, key.role)
			}

			if effect.State == userservice.Broken {
				all[key].isDown[effect.Node] = true
			}
			if effect.State == userservice.Broken || isDoubt(finding, effect) {
				all[key].isInDoubt[effect.Node] = true
			}
		}
	}
	return all
}

func newLane(scope checks.Scope, role *role) *lane {
	return &lane{nodes: role.nodeNames(scope), isDown: map[string]bool{}, isInDoubt: map[string]bool{}}
}

func (l *lane) areAll(condition map[string]bool) bool {
	return xslices.All(l.nodes, func(node string) bool { return condition[node] })
}

// isDoubt reports whether the effect says that the finding's problem may affect the service.
func isDoubt(finding *graph.Vertex, effect userservice.Effect) bool {
	return effect.State == userservice.NotSeen && finding.IsProblem()
}

// weigh returns what an effect means for the platform. It returns false if that is nothing: a success through a node
// that has had a problem since, or a doubt about one node while another is in order.
func (all lanes) weigh(finding *graph.Vertex, effect userservice.Effect) (userservice.Effect, bool) {
	lane := all[laneKey{effect.Service, findRole(effect.Role)}]
	if lane == nil {
		return effect, true
	}

	switch {
	case effect.State == userservice.Works:
		return effect, !lane.isInDoubt[effect.Node]
	case isDoubt(finding, effect) && !lane.areAll(lane.isInDoubt):
		return effect, false
	case effect.State == userservice.Broken && !lane.areAll(lane.isDown):
		effect.State = userservice.Degraded
	}

	if len(lane.nodes) > 1 {
		effect.Evidence = nameNode(effect.Evidence, effect.Node)
	}
	return effect, true
}

// A role is a job that several nodes can share. If one of them fails, at most a part of the users is affected.
type role struct {
	name       string
	components []platform.Component
	// hasOwnUsers is set if no node of the role serves the users of another.
	hasOwnUsers bool
}

var (
	ldapRole      = &role{name: "LDAP server", components: []platform.Component{platform.ComponentDirectory, platform.ComponentDirectoryReplica}}
	mailstoreRole = &role{name: "mailstore", components: []platform.Component{platform.ComponentMailstore}, hasOwnUsers: true}
	mtaRole       = &role{name: "MTA", components: []platform.Component{platform.ComponentMTA}}
	proxyRole     = &role{name: "proxy", components: []platform.Component{platform.ComponentProxy}}
)

func (r *role) nodeNames(scope checks.Scope) []string {
	return xslices.Map(scope.Topology.NodesWith(r.components...), func(node platform.Node) string { return node.Name })
}

// findRole returns the role that a component has, or nil if the services depend on no such role.
func findRole(component platform.Component) *role {
	for _, role := range []*role{ldapRole, mailstoreRole, mtaRole, proxyRole} {
		if slices.Contains(role.components, component) {
			return role
		}
	}
	return nil
}

// nameNode returns the evidence with the node's name, unless it has the name already.
func nameNode(evidence, node string) string {
	if strings.Contains(evidence, node) {
		return evidence
	}
	return node + ": " + evidence
}
