package resilience

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// platformTarget is the name that a finding shows in place of a node name if it is about the whole platform.
const platformTarget = "platform"

// maxClusterMembers limits the size of a cluster whose failures are simulated. It is far above the size of any real
// cluster. Simulating the loss of each member would take too long for the thousands of members that an observation file
// can name.
const maxClusterMembers = 200

// A platformState holds the clustered services of the platform and the findings of their modules.
type platformState struct {
	// services has one cluster for each service, merged from the observations of all probing nodes.
	services serviceSet
	// reportedClusters holds the clusters as the other modules reported them, one for each service and probing node.
	reportedClusters []checks.Cluster
	// moduleFindings holds the findings of the other modules in this run.
	moduleFindings []checks.Finding
	// alreadyStopped lists the services that have certainly stopped. They would be down even if all of the cluster
	// members that could not be checked were working.
	alreadyStopped    nodeLossImpact
	uncheckedClusters []uncheckedCluster
	provenance        checks.Provenance
	scope             checks.Scope
}

// concludeResilience returns a finding about the services that have already stopped, one for the loss of each node,
// and the restart order.
func concludeResilience(scope checks.Scope, findings []checks.Finding, clusters []checks.Cluster) []checks.Finding {
	conclusions := concludeFromClusters(scope, findings, clusters)
	mayBeSingleServer := scope.Scenario() == checks.SingleServer && lacksLDAP(scope, findings)

	for i, conclusion := range conclusions {
		switch {
		case conclusion.Status != checks.Skip && mayBeSingleServer:
			// The checks apply only because the discovery could not rule out other nodes. LDAP's own finding says so.
			conclusions[i] = conclusion.Check.Skip(checks.Inferred(conclusion.Vantage), conclusion.Target,
				"only one node is known while LDAP cannot be read")
		case conclusion.Status == checks.Unknown && scope.Topology.Discovery != nil && conclusion.Vantage != "":
			// A renamed machine is also discovered under its old name, as if it were a second node.
			conclusions[i] = conclusion.CausedBy(checks.ServerNameRef(conclusion.Vantage))
		}
	}
	return conclusions
}

// concludeFromClusters returns the findings of concludeResilience for a platform that may have several nodes.
func concludeFromClusters(scope checks.Scope, findings []checks.Finding, clusters []checks.Cluster) []checks.Finding {
	clusters = slices.Concat(clusters, placeholdersForMissingClusters(scope, findings, clusters))
	clusters = xslices.Filter(clusters, func(c checks.Cluster) bool { return len(c.Members) > 0 })
	clusters = xslices.Map(clusters, withDisplayNames)
	if len(clusters) == 0 && scope.Topology.IsPartlyDiscovered() {
		return []checks.Finding{unknownWithoutAllNodes(checks.Inferred(""))}
	}
	if len(clusters) == 0 {
		return nil
	}
	slices.SortStableFunc(clusters, func(a, b checks.Cluster) int {
		return cmp.Or(
			cmp.Compare(a.Check.ID, b.Check.ID),
			cmp.Compare(a.Service, b.Service),
			cmp.Compare(a.Vantage, b.Vantage),
		)
	})

	provenance := checks.Inferred(soleProbingNode(clusters))
	if slices.ContainsFunc(clusters, func(c checks.Cluster) bool { return len(c.Members) > maxClusterMembers }) {
		const reason = "a cluster is too large to analyze (more than %d members)"
		return []checks.Finding{
			failureToleranceCheck.CouldNotCheck(provenance, platformTarget, reason, maxClusterMembers),
			restartOrderCheck.Skip(provenance, platformTarget, reason, maxClusterMembers),
		}
	}

	services := serviceSet(cluster.Merge(clusters))
	state := platformState{
		services:          services,
		reportedClusters:  clusters,
		moduleFindings:    findings,
		alreadyStopped:    services.withUncheckedMembersWorking().impactOfLosing(),
		uncheckedClusters: findUncheckedClusters(scope, services),
		provenance:        provenance,
		scope:             scope,
	}

	conclusions := []checks.Finding{state.judgeRunningServices()}
	for _, node := range services.possiblyWorkingNodes() {
		conclusions = append(conclusions, state.withUncheckedClusters(state.judgeNodeLoss(node)))
	}
	if !scope.Topology.IsMembershipKnown() && !scope.IsSingleServer() {
		conclusions = limitToKnownNodes(conclusions, provenance)
	}
	conclusions = append(conclusions, state.judgeRestartOrder())

	for i, conclusion := range conclusions {
		if conclusion.Status == checks.Pass {
			conclusions[i] = failover.SeenFrom(scope, conclusion)
		}
	}
	return conclusions
}

// lacksLDAP reports whether the only known LDAP server has failed, or could not be checked.
func lacksLDAP(scope checks.Scope, findings []checks.Finding) bool {
	servers := cluster.SoleLDAPServerRefs(scope)
	return slices.ContainsFunc(findings, func(finding checks.Finding) bool {
		isUnusable := finding.Status == checks.Fail || finding.Status == checks.Unknown
		return isUnusable && slices.Contains(servers, finding.Check.Ref(finding.Target))
	})
}

// withDisplayNames returns a copy of the cluster in which the services have the names that messages use.
func withDisplayNames(c checks.Cluster) checks.Cluster {
	c.Service = cluster.DisplayName(c.Service)
	c.Rests = xslices.Map(c.Rests, cluster.DisplayName)
	return c
}

// limitToKnownNodes returns the conclusions for a platform that may have more nodes and clusters than were checked.
// A problem stays a problem, but nothing can pass.
func limitToKnownNodes(conclusions []checks.Finding, provenance checks.Provenance) []checks.Finding {
	for i, finding := range conclusions {
		switch {
		case finding.Status != checks.Pass:
		case finding.Target == platformTarget:
			conclusions[i] = unknownWithoutAllNodes(provenance)
			conclusions[i].Evidence = finding.Evidence
		default:
			conclusions[i] = failureToleranceCheck.Unknown(provenance, finding.Target,
				"the impact of losing %s is unknown because the list of nodes may be incomplete", finding.Target).
				CausedBy(failureToleranceCheck.Ref(platformTarget))
		}
	}
	return conclusions
}

func unknownWithoutAllNodes(provenance checks.Provenance) checks.Finding {
	return failureToleranceCheck.Unknown(provenance, platformTarget,
		"no inventory (-i) was given, so some nodes and clusters may not have been checked")
}

// soleProbingNode returns the node that observed all the clusters, or "" if several nodes did.
func soleProbingNode(clusters []checks.Cluster) string {
	vantage := clusters[0].Vantage
	if xslices.All(clusters, func(c checks.Cluster) bool { return c.Vantage == vantage }) {
		return vantage
	}
	return ""
}

// placeholdersForMissingClusters makes up a cluster for each service whose checks reported none. It does so only if the
// service's own failure-tolerance check failed or is unknown. The members of a made-up cluster are all nodes that may
// run the service, each with an unknown state.
func placeholdersForMissingClusters(
	scope checks.Scope, findings []checks.Finding, clusters []checks.Cluster,
) []checks.Cluster {
	var placeholders []checks.Cluster
	for _, finding := range findings {
		check := finding.Check
		if !check.Clusters || finding.Status != checks.Unknown && finding.Status != checks.Fail {
			continue
		}
		isFromCheck := func(c checks.Cluster) bool { return c.Check == check }
		if slices.ContainsFunc(clusters, isFromCheck) || slices.ContainsFunc(placeholders, isFromCheck) {
			continue
		}

		members := platform.NodeNames(xslices.Filter(scope.Topology.Nodes, func(node platform.Node) bool {
			return len(check.Components) == 0 || node.Has(check.Components...)
		}))

		// If the service may have further members, losing the known ones need not stop it.
		quorum := 0
		if xslices.All(check.Components, scope.Topology.KnowsAllNodesWith) && !scope.Topology.IsPartlyDiscovered() {
			quorum = 1
		}
		placeholders = append(placeholders, checks.Cluster{
			Check:   check,
			Vantage: finding.Vantage,
			Service: moduleName(check),
			Members: members,
			Unseen:  members,
			Needs:   quorum,
		})
	}
	return placeholders
}

// moduleName returns the part of the check's ID before the dot.
func moduleName(check *checks.Check) string {
	name, _, _ := strings.Cut(check.ID, ".")
	return name
}

// judgeRunningServices checks that no service has stopped. The evidence shows how many nodes each service can lose.
func (p platformState) judgeRunningServices() checks.Finding {
	// Once a service has stopped, it does not matter which of its members could take over.
	stopped := p.alreadyStopped.stoppedServices()
	mayWork := xslices.Filter(p.services, func(service checks.Cluster) bool { return !slices.Contains(stopped, service.Service) })
	unchecked := serviceSet(mayWork).describeUncheckedNodes()

	var finding checks.Finding
	switch {
	case !p.alreadyStopped.isEmpty():
		finding = p.reportStoppedServices()
	case len(unchecked) > 0:
		finding = failureToleranceCheck.Unknown(p.provenance, platformTarget,
			"some nodes could not be checked, so a cluster outage cannot be ruled out")
		finding = p.addCausesOfUncheckedMembers(finding, p.reportedClusters)
	default:
		finding = failureToleranceCheck.Pass(p.provenance, platformTarget, "none of the checked clusters has stopped")
	}

	if failed := p.services.describeFailedNodes(); len(failed) > 0 {
		finding = finding.WithEvidence("down", "%s", strings.Join(failed, "\n"))
	}
	if len(unchecked) > 0 {
		finding = finding.WithEvidence("not seen", "%s", strings.Join(unchecked, "\n"))
	}
	return finding.Got("%s", p.services.describeTolerances(stopped))
}

// addCausesOfUncheckedMembers returns the finding with causes added.
// The causes are the other modules' findings that explain why some cluster members could not be checked.
func (p platformState) addCausesOfUncheckedMembers(finding checks.Finding, clusters []checks.Cluster) checks.Finding {
	// Every probing node reports the same clusters, so remember which checks are done to avoid duplicates.
	handled := map[*checks.Check]bool{}
	for _, service := range clusters {
		if len(service.Unseen) == 0 || handled[service.Check] {
			continue
		}
		handled[service.Check] = true

		for _, cause := range p.moduleFindings {
			toleranceNotPassed := cause.Check == service.Check && cause.Status != checks.Pass
			moduleFailed := moduleName(cause.Check) == moduleName(service.Check) && cause.Status == checks.Fail
			if toleranceNotPassed || moduleFailed {
				finding = finding.CausedBy(cause.Check.Ref(cause.Target))
			}
		}
	}
	return finding
}

// reportStoppedServices returns the finding that services have stopped.
//
// Each service has its own module of checks, which describes the problem better, so this finding names that module's
// failures as its causes. If that module reports only warnings, this finding is a warning too. A service can also stop
// because another service that it needs has stopped. No module reports that case, so this finding is then marked as an
// outage.
func (p platformState) reportStoppedServices() checks.Finding {
	finding := failureToleranceCheck.Fail(p.provenance, platformTarget, "an outage is affecting %s", p.alreadyStopped.describe())

	moduleWarned := false
	for _, service := range p.reportedClusters {
		if !slices.Contains(p.alreadyStopped.direct, service.Service) {
			continue
		}
		for _, cause := range p.moduleFindings {
			if moduleName(cause.Check) != moduleName(service.Check) || cause.Vantage != service.Vantage {
				continue
			}
			switch cause.Status {
			case checks.Fail:
				finding = finding.CausedBy(cause.Check.Ref(cause.Target))
			case checks.Warn:
				moduleWarned = true
			}
		}
	}

	if len(p.alreadyStopped.indirect) > 0 {
		return finding.AsOutage()
	}
	if moduleWarned && len(finding.Needs) == 0 {
		finding.Status = checks.Warn
	}
	return finding
}

// judgeNodeLoss checks which services would stop if the node were lost now.
//
// It warns if the loss is certain to stop a service that would survive the same loss on a fully healthy platform.
// Otherwise the result is unknown if a cluster on the node was not fully checked. A service that would stop even on a
// healthy platform stops by design, and does not prevent a pass. For example, Carbonio's Kafka transactions always
// require both of their two replicas.
func (p platformState) judgeNodeLoss(node string) checks.Finding {
	certain := p.services.withUncheckedMembersWorking().impactOfLosing(node).excluding(p.alreadyStopped)
	byDesign := p.services.withAllMembersWorking().impactOfLosing(node)

	var also, asWhenHealthy string
	if len(p.services.describeFailedNodes()) > 0 {
		also = " also"
		asWhenHealthy = ", as on a healthy platform"
	}

	if !certain.excluding(byDesign).isEmpty() {
		finding := failureToleranceCheck.Warn(p.provenance, node,
			"if %s%s fails, %s will stop working", node, also, certain.describe()).
			Got("stops %s", certain).
			Want("stops %s, as on a healthy platform", cmp.Or(byDesign.String(), "nothing"))
		return p.addRepairRemedy(finding)
	}

	if partlyChecked := p.services.partlyCheckedServicesOn(node); len(partlyChecked) > 0 {
		finding := failureToleranceCheck.Unknown(p.provenance, node,
			"the impact of losing %s is unknown because some %s nodes could not be checked",
			node, english.List(partlyChecked)).
			WithEvidence("not seen", "%s", strings.Join(p.services.describeUncheckedNodes(), "\n")).
			CausedBy(failureToleranceCheck.Ref(platformTarget))
		clusters := xslices.Filter(p.reportedClusters, func(c checks.Cluster) bool {
			return slices.Contains(partlyChecked, c.Service)
		})
		return p.addCausesOfUncheckedMembers(finding, clusters)
	}

	if obstacle, ok := p.services.withMember(node).firstObstacle(); ok {
		return failover.Withdrawn(failureToleranceCheck, p.provenance, node, obstacle)
	}

	if certain.isEmpty() {
		noCluster := "none of the checked clusters"
		if !p.alreadyStopped.isEmpty() || p.hasOutage() {
			noCluster = "no additional clusters"
		}
		return failureToleranceCheck.Pass(p.provenance, node, "if %s%s fails, %s will stop", node, also, noCluster).
			WithEvidence("looked at", "%s", strings.Join(p.services.servicesOn(node), ", "))
	}

	if failure, ok := failover.FindFailedTolerance(p.findingsAbout(certain.direct)); ok {
		return failover.Withdrawn(failureToleranceCheck, p.provenance, node, failure)
	}
	pass := failureToleranceCheck.Pass(p.provenance, node,
		"if %s%s fails, only services configured without redundancy (%s) will stop%s",
		node, also, english.List(certain.stoppedServices()), asWhenHealthy).
		WithEvidence("by design", "%s", certain)
	pass.Marks.SetNodeLoss(mark.NodeLoss{Stops: certain.String()})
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
	return xslices.Filter(p.moduleFindings, func(finding checks.Finding) bool {
		return slices.ContainsFunc(p.services, func(service checks.Cluster) bool {
			return service.Check == finding.Check && slices.Contains(services, service.Service)
		})
	})
}

// addRepairRemedy returns the finding with the failed nodes as evidence, and with the advice to repair them first.
// If no node has failed, it returns the finding unchanged.
//
// The advice is the same for the loss of every node, so that a report shows these findings as one entry.
func (p platformState) addRepairRemedy(finding checks.Finding) checks.Finding {
	failed := p.services.describeFailedNodes()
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

	remedy := checks.Fixf("Before you do any maintenance, fix the problems that keep these members from taking over: %s.", failed)
	for _, node := range slices.Sorted(maps.Keys(modulesByNode)) {
		remedy = remedy.InspectOn(node, "carbonio-check %s", xslices.SortedUnique(modulesByNode[node]))
	}
	return finding.WithEvidence("down", "%s", strings.Join(failed, "\n")).WithRemedy(remedy)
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
