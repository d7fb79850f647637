package resilience

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/internal/judge/impact"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// platformTarget is the name that a finding shows in place of a node name if it is about the whole platform.
const platformTarget = "platform"

// A platformState holds the clustered services of the platform and the findings of their modules.
type platformState struct {
	// services has one cluster for each service, merged from the observations of all probing nodes.
	services serviceSet
	// reportedClusters holds the clusters as the other modules reported them, one for each service and probing node.
	reportedClusters []checks.Cluster
	// moduleFindings holds the findings of the other modules in this run.
	moduleFindings []checks.Finding
	// model is the platform as it is, and designed the same platform with every member up.
	model, designed impact.Model
	// now lists what has certainly stopped, and down the MTAs, proxies, mailstores and LDAP servers that are down.
	now        impact.Stops
	down       []impact.DownMember
	provenance checks.Provenance
	scope      checks.Scope
}

// concludeResilience returns a finding about the services that have already stopped, one for the loss of each node,
// and the restart order.
func concludeResilience(scope checks.Scope, findings []checks.Finding, clusters []checks.Cluster) []checks.Finding {
	conclusions := concludeFromClusters(scope, findings, clusters)

	for i, conclusion := range conclusions {
		// A renamed machine is also discovered under its old name, as if it were a second node.
		if conclusion.Status == checks.Unknown && scope.Topology.Discovery != nil && conclusion.Vantage != "" {
			conclusions[i] = conclusion.CausedBy(checks.ServerNameRef(conclusion.Vantage))
		}
	}
	return conclusions
}

// concludeFromClusters returns the findings of concludeResilience for a platform that may have several nodes.
func concludeFromClusters(scope checks.Scope, findings []checks.Finding, clusters []checks.Cluster) []checks.Finding {
	clusters = slices.Concat(clusters, placeholdersForMissingClusters(scope, findings, clusters))
	clusters = xslices.Filter(clusters, func(c checks.Cluster) bool { return len(c.Members) > 0 })
	clusters = xslices.Map(clusters, impact.WithDisplayNames)
	if len(clusters) == 0 && scope.Topology.IsPartlyDiscovered() {
		return []checks.Finding{unknownWithoutAllNodes(scope, checks.Inferred(""))}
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
	if slices.ContainsFunc(clusters, func(c checks.Cluster) bool { return len(c.Members) > impact.MaxClusterMembers }) {
		const reason = "a cluster is too large to analyze (more than %d members)"
		return []checks.Finding{
			failureToleranceCheck.CouldNotCheck(provenance, platformTarget, reason, impact.MaxClusterMembers),
			restartOrderCheck.Skip(provenance, platformTarget, reason, impact.MaxClusterMembers),
		}
	}

	model := impact.For(scope, findings, clusters)
	now := model.Without()
	state := platformState{
		services:         model.Clusters(),
		reportedClusters: clusters,
		moduleFindings:   findings,
		model:            model,
		designed:         model.AsDesigned(),
		now:              now.Stops(),
		down:             now.DownMembers(),
		provenance:       provenance,
		scope:            scope,
	}

	conclusions := []checks.Finding{state.judgeRunningServices()}
	for _, node := range state.nodesToLose() {
		conclusions = append(conclusions, state.judgeNodeLoss(node))
	}
	if !scope.Topology.IsMembershipKnown() && !scope.IsSingleServer() {
		conclusions = limitToKnownNodes(scope, conclusions, provenance)
	}
	conclusions = append(conclusions, state.judgeRestartOrder())

	isPass := func(conclusion *checks.Finding) bool { return conclusion.Status == checks.Pass }
	failover.SeenFrom(scope, xslices.Filter(slices.Collect(xslices.Pointers(conclusions)), isPass)...)
	return conclusions
}

// limitToKnownNodes returns the conclusions for a platform that may have more nodes and clusters than were checked.
// A problem stays a problem, but nothing can pass.
func limitToKnownNodes(scope checks.Scope, conclusions []checks.Finding, provenance checks.Provenance) []checks.Finding {
	for i, finding := range conclusions {
		switch {
		case finding.Status != checks.Pass:
		case finding.Target == platformTarget:
			conclusions[i] = unknownWithoutAllNodes(scope, provenance)
			conclusions[i].Evidence = finding.Evidence
		default:
			conclusions[i] = failureToleranceCheck.Unknown(provenance, finding.Target,
				"the impact of losing %s is unknown because the list of nodes may be incomplete", finding.Target).
				CausedBy(failureToleranceCheck.Ref(platformTarget))
		}
	}
	return conclusions
}

func unknownWithoutAllNodes(scope checks.Scope, provenance checks.Provenance) checks.Finding {
	finding := failureToleranceCheck.Unknown(provenance, platformTarget,
		"no inventory (-i) was given, so some nodes and clusters may not have been checked")
	for _, vantage := range scope.Vantages {
		finding = finding.CausedBy(address.Discovery(vantage.Node))
	}
	return finding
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
	stopped := p.now.Clusters.All()
	mayWork := xslices.Filter(p.services, func(service checks.Cluster) bool { return !slices.Contains(stopped, service.Service) })
	unchecked := serviceSet(mayWork).describeUncheckedNodes()
	unreported := xslices.Filter(p.down, func(member impact.DownMember) bool { return !p.model.IsKnownToUser(member.Faults) })

	var finding checks.Finding
	switch {
	case !p.now.Clusters.IsEmpty():
		finding = p.reportStoppedServices()
	case len(unchecked) > 0:
		finding = failureToleranceCheck.Unknown(p.provenance, platformTarget,
			"some nodes could not be checked, so a cluster outage cannot be ruled out")
		finding = p.addCausesOfUncheckedMembers(finding, p.reportedClusters)
	case len(unreported) > 0:
		finding = p.warnOfDownMembers(unreported)
	default:
		finding = failureToleranceCheck.Pass(p.provenance, platformTarget, "none of the checked clusters has stopped")
	}

	if failed := p.describeFailedNodes(); len(failed) > 0 {
		finding = finding.WithEvidence("down", "%s", multiline.Join(failed))
	}
	if len(unchecked) > 0 {
		finding = finding.WithEvidence("not seen", "%s", multiline.Join(unchecked))
	}
	return finding.Got("%s", p.services.describeTolerances(stopped))
}

// warnOfDownMembers returns the warning about the members that only a consulted check has found down.
func (p platformState) warnOfDownMembers(members []impact.DownMember) checks.Finding {
	var problems checks.TextLines
	remedy := checks.Fixf("Run the checks that explain this, and fix the problems before you stop any node.")
	for _, member := range members {
		problems = append(problems, checks.Textf("%s", member.Describe()))

		failure := member.Faults[0].Finding
		remedy = remedy.InspectOn(failure.Vantage, "carbonio-check %s", checkid.SubjectOf(failure.Check.ID))
	}

	finding := failureToleranceCheck.Warn(p.provenance, platformTarget, "%s", checks.JoinTexts(problems, "; ")).WithRemedy(remedy)
	finding.Marks.Add(mark.SparesClusters)
	return finding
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
	finding := failureToleranceCheck.Fail(p.provenance, platformTarget, "an outage is affecting %s", p.now.Clusters.Describe())
	finding = headline.Mark(finding, "a cluster has stopped working", "the clusters work again")

	moduleWarned := false
	for _, service := range p.reportedClusters {
		if !slices.Contains(p.now.Clusters.Direct, service.Service) {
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

	if len(p.now.Clusters.Indirect) > 0 {
		return finding.AsOutage()
	}
	if moduleWarned && len(finding.Needs) == 0 {
		finding.Status = checks.Warn
	}
	return finding
}
