package resilience

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/internal/judge/impact"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/spare"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// nodesToLose returns the sorted nodes whose loss could change anything. Those of the other roles are left out while
// some of them may be unknown.
func (p platformState) nodesToLose() []string {
	if !p.scope.Topology.IsMembershipKnown() {
		return p.services.possiblyWorkingNodes()
	}
	return cluster.Union(p.services.possiblyWorkingNodes(), p.model.Nodes())
}

// judgeNodeLoss checks what would stop if the node were lost now.
//
// It warns if the loss is certain to stop something that would survive the same loss on a fully healthy platform.
// Otherwise the result is unknown if a cluster on the node was not fully checked. What would stop even on a healthy
// platform stops by design, and does not prevent a pass. For example, Carbonio's Kafka transactions always require both
// of their two replicas, and a mailbox needs its mailstore.
func (p platformState) judgeNodeLoss(node string) checks.Finding {
	loss := p.model.Without(node)
	stops := loss.Stops().Excluding(p.now)
	byDesign := p.designed.Without(node).Stops()

	// With the last working mailstore, a service stops only for that mailstore's users, as it always would.
	byDesign = byDesign.With(p.model.ServicesWithoutUsers(p.now.With(byDesign)).Excluding(p.now))

	condition, asWhenHealthy := "if "+node+" fails", ""
	if len(p.describeFailedNodes()) > 0 {
		condition, asWhenHealthy = "if "+node+" also fails", ", as on a healthy platform"
	}

	if extra := stops.Excluding(byDesign); !extra.IsEmpty() {
		// Beside a whole cluster or service, the users of one node are a detail.
		if !extra.Clusters.IsEmpty() || len(extra.Services) > 0 {
			stops.Partly = nil
		}

		finding := failureToleranceCheck.Warn(p.provenance, node, "%s, %s will stop working", condition, stops.Describe()).
			Got("an outage of %s", stops.Describe()).
			Want("%s, as on a healthy platform", describeExpectedOutage(byDesign))
		finding = headline.Mark(finding, "one more node failure means an outage", "the platform is redundant again")
		finding.Marks.SetLostSpares(p.listLostSpares(node, loss, extra))
		if extra.Clusters.IsEmpty() || len(p.services.describeFailedNodes()) == 0 && len(p.down) > 0 {
			finding.Marks.Add(mark.SparesClusters)
		}
		return p.addRepairRemedy(finding)
	}

	if partlyChecked := p.services.partlyCheckedServicesOn(node); len(partlyChecked) > 0 {
		return p.reportUnknownLoss(node, partlyChecked)
	}
	if obstacle, ok := p.services.withMember(node).firstObstacle(); ok {
		return failover.Withdrawn(failureToleranceCheck, p.provenance, node, obstacle)
	}
	if failure, ok := failover.FindFailedTolerance(p.findingsAbout(stops.Clusters.Direct)); ok {
		return failover.Withdrawn(failureToleranceCheck, p.provenance, node, failure)
	}

	pass := failureToleranceCheck.Pass(p.provenance, node, "%s, %s will stop", condition, p.describeNoStop(node))
	if !stops.IsEmpty() {
		pass = failureToleranceCheck.Pass(p.provenance, node,
			"%s, only services configured without redundancy (%s) will stop%s", condition, english.List(stops.Names()), asWhenHealthy).
			WithEvidence("by design", "%s", stops)
	} else if clusters := p.services.servicesOn(node); len(clusters) > 0 {
		pass = pass.WithEvidence("looked at", "%s", strings.Join(clusters, ", "))
	}
	return withLimits(pass, stops)
}

// listLostSpares returns the clusters and roles that have no spare for the node, whose loss stops more than it should.
func (p platformState) listLostSpares(node string, loss impact.Impact, extra impact.Stops) []mark.Spare {
	downNodes := map[string][]string{}
	for _, service := range p.services {
		if name := spare.CheckedBy(service.Check.ID); name != "" && slices.Contains(extra.Clusters.Direct, service.Service) {
			downNodes[name] = cluster.Union(downNodes[name], failedMembers(service))
		}
	}

	for _, harm := range loss.Harms {
		for _, member := range p.down {
			if harm.Node == node && member.Node != node && harm.Role != nil && slices.Contains(member.Roles, harm.Role.Name) {
				name := harm.Role.SpareName()
				downNodes[name] = cluster.Union(downNodes[name], []string{member.Node})
			}
		}
	}

	return xslices.Map(slices.Sorted(maps.Keys(downNodes)), func(name string) mark.Spare {
		return mark.Spare{Of: name, DownNodes: downNodes[name]}
	})
}

// describeExpectedOutage returns what a node's loss stops by design, as a noun phrase.
func describeExpectedOutage(byDesign impact.Stops) string {
	if description := byDesign.Describe(); description != "" {
		return "an outage of only " + description
	}
	return "no outage"
}

func (p platformState) reportUnknownLoss(node string, partlyChecked []string) checks.Finding {
	finding := failureToleranceCheck.Unknown(p.provenance, node,
		"the impact of losing %s is unknown because some %s nodes could not be checked",
		node, english.List(partlyChecked)).
		WithEvidence("not seen", "%s", multiline.Join(p.services.describeUncheckedNodes())).
		CausedBy(failureToleranceCheck.Ref(platformTarget))

	clusters := xslices.Filter(p.reportedClusters, func(c checks.Cluster) bool {
		return slices.Contains(partlyChecked, c.Service)
	})
	return p.addCausesOfUncheckedMembers(finding, clusters)
}

// describeNoStop returns the subject of "… will stop" for a node whose loss stops nothing.
func (p platformState) describeNoStop(node string) string {
	switch {
	case len(p.services.withMember(node)) == 0:
		return "nothing else that was checked"
	case !p.now.Clusters.IsEmpty() || p.hasOutage():
		return "no additional clusters"
	}
	return "none of the checked clusters"
}

// withLimits returns the pass with what it does not cover.
func withLimits(pass checks.Finding, stops impact.Stops) checks.Finding {
	if len(stops.Possibly) > 0 {
		pass.Message = checks.Textf("%s; %s may also be affected", pass.Message, english.List(stops.Possibly))
	}
	if len(stops.WithUnseenSpare) > 0 {
		pass.Message = checks.Textf("%s; no standby was seen for %s", pass.Message, english.List(stops.WithUnseenSpare))
	}
	if len(stops.Unchecked) > 0 {
		unchecked := english.List(stops.Unchecked)
		pass.Message = checks.Textf("%s; the effect on %s was not checked", pass.Message, unchecked)
		pass = pass.WithEvidence("not checked", "%s", unchecked)
	}
	return pass
}

// hasOutage reports whether a cluster's module has found an outage, which may also lie on the clients' path.
func (p platformState) hasOutage() bool {
	return slices.ContainsFunc(p.moduleFindings, func(finding checks.Finding) bool {
		return finding.Stopped && p.services.hasModule(moduleName(finding.Check))
	})
}

// findingsAbout returns the findings of the tolerance checks that report the named services.
func (p platformState) findingsAbout(services []string) []checks.Finding {
	if len(services) == 0 {
		return nil
	}
	return xslices.Filter(p.moduleFindings, func(finding checks.Finding) bool {
		return slices.ContainsFunc(p.services, func(service checks.Cluster) bool {
			return service.Check == finding.Check && slices.Contains(services, service.Service)
		})
	})
}

func (p platformState) isDown(node string) bool {
	return slices.ContainsFunc(p.down, func(member impact.DownMember) bool { return member.Node == node })
}

// describeFailedNodes returns each failed node with its clusters and roles: "edge2.example.com (MTA, proxy)".
func (p platformState) describeFailedNodes() []string {
	partsByNode := map[string][]string{}
	for _, service := range p.services {
		for _, node := range failedMembers(service) {
			partsByNode[node] = append(partsByNode[node], service.Service)
		}
	}
	for _, member := range p.down {
		if len(partsByNode[member.Node]) == 0 {
			partsByNode[member.Node] = member.Roles
		}
	}

	return xslices.Map(slices.Sorted(maps.Keys(partsByNode)), func(node string) string {
		return fmt.Sprintf("%s (%s)", node, strings.Join(partsByNode[node], ", "))
	})
}

// addRepairRemedy returns the finding with the failed nodes as evidence, and with the advice to repair them first.
// If no node has failed, it returns the finding unchanged.
//
// The advice is the same for the loss of every node, so that a report shows these findings as one entry.
func (p platformState) addRepairRemedy(finding checks.Finding) checks.Finding {
	failed := p.describeFailedNodes()
	if len(failed) == 0 {
		return finding
	}

	// A module that does not apply to the probing node would only skip its checks there.
	modulesByNode := map[string][]string{}
	for _, service := range p.services {
		if len(failedMembers(service)) > 0 {
			node := p.nodeToCheckFrom(service)
			modulesByNode[node] = append(modulesByNode[node], moduleName(service.Check))
		}
	}
	for _, member := range p.down {
		isInCluster := func(service checks.Cluster) bool { return slices.Contains(failedMembers(service), member.Node) }
		if failure := member.Faults[0].Finding; !slices.ContainsFunc(p.services, isInCluster) {
			modulesByNode[failure.Vantage] = append(modulesByNode[failure.Vantage], checkid.SubjectOf(failure.Check.ID))
		}
	}

	remedy := checks.Fixf("Before you do any maintenance, fix the problems that keep these members from taking over: %s.", failed)
	for _, node := range slices.Sorted(maps.Keys(modulesByNode)) {
		remedy = remedy.InspectOn(node, "carbonio-check %s", xslices.SortedUnique(modulesByNode[node]))
	}
	return finding.WithEvidence("down", "%s", multiline.Join(failed)).WithRemedy(remedy)
}

// nodeToCheckFrom returns a working member of the service, or "" if its checks apply to one of the probing nodes.
func (p platformState) nodeToCheckFrom(service checks.Cluster) string {
	components := service.Check.Components
	applies := func(vantage checks.Vantage) bool { return p.scope.Node(vantage.Node).Has(components...) }
	if len(components) == 0 || len(service.Able) == 0 || slices.ContainsFunc(p.scope.Vantages, applies) {
		return ""
	}
	return service.Able[0]
}
