package upgrade

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/internal/judge/impact"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// concludeRestartReadiness returns the findings on whether the platform can bear the upgrade's restarts.
// It derives them from the findings of other modules, and returns nil if no upgrade is planned.
func concludeRestartReadiness(scope checks.Scope, findings []checks.Finding, clusters []checks.Cluster) []checks.Finding {
	if scope.Upgrade.IsZero() {
		return nil
	}

	// The check resilience.tolerance has one finding for each node. That finding says which services would stop if the
	// node were down.
	nodeLosses := findingsOfChecks(findings, checks.ResilienceToleranceID)

	// What stops with a single server is known without any check, so only a problem counts there.
	nodeLosses = xslices.Filter(nodeLosses, func(loss checks.Finding) bool {
		_, isWithdrawn := failover.ObstacleOf(&loss)
		return isWithdrawn || loss.Status != checks.Skip && (loss.Status != checks.Unknown || !scope.IsSingleServer())
	})

	conclusions := judgeClustersSettled(findingsOfChecks(findings, checks.ClusterTransitionCheckIDs...))
	for _, loss := range nodeLosses {
		if _, isNode := scope.Topology.Node(loss.Target); isNode {
			conclusions = append(conclusions, judgeNodeRestart(loss, conclusions))
		}
	}
	if len(conclusions) == 0 && scope.IsSingleServer() {
		conclusions = append(conclusions,
			clustersSettledCheck.Skip(checks.Inferred(""), clustersTarget, "a single server has no clusters"))
	}

	// A run of only this subject lacks those checks.
	for i := range conclusions {
		conclusions[i].Marks.SetDecidingChecks(checks.ClusterTransitionCheckIDs...)
	}
	return append(conclusions, judgeMaintenanceWindow(scope, nodeLosses, findings, clusters))
}

// clustersTarget is the target of the finding about all clusters together.
const clustersTarget = "clusters"

func findingsOfChecks(findings []checks.Finding, checkIDs ...string) []checks.Finding {
	return xslices.Filter(findings, func(f checks.Finding) bool { return slices.Contains(checkIDs, f.Check.ID) })
}

func findingsWithStatus(findings []checks.Finding, status checks.Status) []checks.Finding {
	return xslices.Filter(findings, func(f checks.Finding) bool { return f.Status == status })
}

// judgeClustersSettled returns one finding on whether all clusters are in a steady state, or nil if no cluster was
// checked. The argument transient holds other checks' findings on temporary states, such as a replica that is catching
// up. Even a warning in transient makes the result a failure, so that the upgrade is postponed.
func judgeClustersSettled(transient []checks.Finding) []checks.Finding {
	basis := checks.Inferred("")

	inProgress := findingsWithStatus(transient, checks.Warn)
	failed := findingsWithStatus(transient, checks.Fail)
	unknown := findingsWithStatus(transient, checks.Unknown)

	var finding checks.Finding
	switch {
	case len(inProgress) > 0:
		finding = clustersSettledCheck.Fail(basis, clustersTarget, "the upgrade must wait until the clusters have finished their pending work").
			Got("%s", distinctMessages(inProgress))
		pending := cmp.Or(inProgress[0].Marks.Headline(), inProgress[0].Check.Headline)
		finding = headline.Mark(finding, pending.Problem, pending.Repair)
	case len(failed) > 0:
		finding = clustersSettledCheck.Fail(basis, clustersTarget, "the upgrade must wait because a cluster is degraded").
			Got("%s", distinctMessages(failed)).
			CausedBy(findingRefs(failed)...)
		finding = headline.Mark(finding, "a cluster is degraded", "no cluster is degraded")
	case len(unknown) > 0:
		finding = clustersSettledCheck.Unknown(basis, clustersTarget, "could not check whether the clusters are stable").
			Got("%s", distinctMessages(unknown)).
			CausedBy(findingRefs(unknown)...)
	case len(findingsWithStatus(transient, checks.Pass)) > 0:
		finding = clustersSettledCheck.Pass(basis, clustersTarget, "no cluster has unfinished or pending work")
	default:
		return nil
	}
	return []checks.Finding{finding}
}

func findingRefs(findings []checks.Finding) []checks.FindingRef {
	return xslices.Map(findings, func(f checks.Finding) checks.FindingRef { return f.Check.Ref(f.Target) })
}

// distinctMessages returns a line with the message and check of each finding.
// A line that several nodes report appears once.
func distinctMessages(findings []checks.Finding) checks.TextLines {
	var lines checks.TextLines
	for _, finding := range findings {
		line := checks.Textf("%s, according to %s", finding.Message, finding.Check.ID)
		if !slices.ContainsFunc(lines, func(other checks.Text) bool { return other.String() == line.String() }) {
			lines = append(lines, line)
		}
	}
	return lines
}

// judgeNodeRestart returns the finding on whether a node can be restarted now.
// The argument loss is the finding that says which services would stop if that node were down.
// The argument earlier holds findings that were made before. If the restart is unsafe, the failures among those
// findings are named as possible causes.
func judgeNodeRestart(loss checks.Finding, earlier []checks.Finding) checks.Finding {
	basis, node := checks.Inferred(loss.Vantage), loss.Target

	if obstacle, ok := failover.ObstacleOf(&loss); ok {
		return failover.Withdrawn(clustersSettledCheck, basis, node, obstacle)
	}

	switch loss.Status {
	case checks.Pass:
		return clustersSettledCheck.Pass(basis, node, "%s can be restarted; %s", node, loss.Message)
	case checks.Unknown:
		return clustersSettledCheck.Unknown(basis, node, "%s", loss.Message).CausedBy(loss.Check.Ref(node))
	}

	// The playbook restarts all MTAs and all proxies at once, so it does not need a spare one.
	if loss.Marks.Has(mark.SparesClusters) {
		return clustersSettledCheck.Pass(basis, node, "no cluster keeps %s from being restarted, but %s", node, loss.Message)
	}

	finding := clustersSettledCheck.Fail(basis, node, "a restart is not safe now, because %s", loss.Message).
		WithRemedy(loss.Remedy)
	finding = headline.Mark(finding, "a restart is not safe now", "a restart is safe again")
	for _, other := range earlier {
		if other.Status == checks.Fail && other.Target != node {
			finding = finding.CausedBy(other.Needs...).CausedBy(other.Check.Ref(other.Target))
		}
	}
	return finding
}

// An ansibleUpgradePlay is an Ansible play in the upgrade playbook. It upgrades and restarts the nodes that have one of
// its components, unless an earlier play has handled them.
type ansibleUpgradePlay struct {
	components []platform.Component
	// allAtOnce is set if the play restarts all of its nodes together, and clear if it takes them one at a time.
	allAtOnce bool
}

// ansibleUpgradePlays lists the plays of Carbonio's upgrade playbook, in the order in which they run. The playbook
// restarts all nodes of some groups at the same time, such as all proxies or all MTAs. It does so although the Carbonio
// manual describes those nodes as redundant.
var ansibleUpgradePlays = []ansibleUpgradePlay{
	{
		components: []platform.Component{
			platform.ComponentDatabase,
			platform.ComponentDirectory,
			platform.ComponentDirectoryReplica,
		},
	},
	{components: []platform.Component{platform.ComponentMesh}},
	{components: []platform.Component{platform.ComponentDBConnector}},
	{components: []platform.Component{platform.ComponentMailstore}},
	{components: []platform.Component{platform.ComponentFiles}, allAtOnce: true},
	{components: []platform.Component{platform.ComponentProxy}, allAtOnce: true},
	{components: []platform.Component{platform.ComponentChats}, allAtOnce: true},
	{components: []platform.Component{platform.ComponentVideo}, allAtOnce: true},
	{components: []platform.Component{platform.ComponentAny}, allAtOnce: true},
}

// planRestartBatches returns the nodes in the order in which the playbook restarts them. A batch restarts together.
func planRestartBatches(nodes []platform.Node) [][]platform.Node {
	var batches [][]platform.Node
	isHandled := map[string]bool{}

	for _, play := range ansibleUpgradePlays {
		var playNodes []platform.Node
		for _, node := range nodes {
			if !isHandled[node.Name] && node.Has(play.components...) {
				isHandled[node.Name] = true
				playNodes = append(playNodes, node)
			}
		}

		if play.allAtOnce && len(playNodes) > 0 {
			batches = append(batches, playNodes)
		} else {
			batches = slices.AppendSeq(batches, slices.Chunk(playNodes, 1))
		}
	}
	return batches
}

// judgeMaintenanceWindow returns a finding whose evidence lists the order of the restarts, and the services that stop
// with each. There is no order unless every node can be restarted.
func judgeMaintenanceWindow(scope checks.Scope, nodeLosses, findings []checks.Finding, clusters []checks.Cluster) checks.Finding {
	if scope.IsSingleServer() {
		return maintenanceWindowCheck.Pass(checks.Inferred(""), allNodesTargetName,
			"this is a single server, so all services will be down during the upgrade")
	}

	basis := checks.Inferred("")
	if unknown := findingsWithStatus(nodeLosses, checks.Unknown); len(unknown) > 0 || len(nodeLosses) == 0 {
		return maintenanceWindowCheck.Unknown(basis, allNodesTargetName,
			"the impact of each restart is unknown because some clusters were not checked").
			CausedBy(findingRefs(unknown)...)
	}
	for _, loss := range nodeLosses {
		if obstacle, ok := failover.ObstacleOf(&loss); ok {
			return failover.Withdrawn(maintenanceWindowCheck, basis, allNodesTargetName, obstacle)
		}
		if loss.Status != checks.Pass && !loss.Marks.Has(mark.SparesClusters) {
			return maintenanceWindowCheck.Skip(basis, allNodesTargetName,
				"no restart order can be determined until the clusters are repaired")
		}
	}

	if failure, ok := failover.FindFailedTolerance(findings); ok {
		return failover.Withdrawn(maintenanceWindowCheck, basis, allNodesTargetName, failure)
	}

	model := impact.For(scope, findings, clusters)

	var lines []string
	for i, batch := range planRestartBatches(scope.Topology.Nodes) {
		stops := model.DescribeRestart(scope.Topology.Nodes, batch)
		lines = append(lines, fmt.Sprintf("%d. %s: %s", i+1, strings.Join(platform.NodeNames(batch), " and "), stops))
	}

	return maintenanceWindowCheck.Pass(basis, allNodesTargetName, "the restart order and the impact of each restart are known").
		Got("%s", multiline.Join(lines))
}
