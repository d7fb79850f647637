package kafka

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/x/xslices"
)

// kafkaServiceName is the name under which the report shows how many brokers Kafka can lose. That figure also covers
// every topic that needs only one in-sync replica.
const kafkaServiceName = "Kafka"

// controllersServiceName is the name under which the report shows the KRaft voters, if some of them are no brokers.
const controllersServiceName = "Kafka controllers"

func isControllerService(service checks.Cluster) bool {
	return service.Service == controllersServiceName
}

// dependentServiceName returns the name of the service that stops if the partition cannot be written.
func (p partitionState) dependentServiceName() string {
	switch {
	case p.topic == transactionLogTopic:
		return "Kafka transactions"
	case p.minISR > 1:
		return fmt.Sprintf("Kafka topics with %s=%d", minISRConfigKey, p.minISR)
	}
	return kafkaServiceName
}

// toToleranceClusters describes Kafka as a list of [checks.Cluster] values, from which the number of brokers that may
// fail is computed. The first value is Kafka itself. Each further value is a service, such as Kafka's transactions,
// whose topics require more than one in-sync replica.
func (c clusterState) toToleranceClusters() []checks.Cluster {
	base := c.brokerToleranceCluster()
	partitions := c.partitions

	// If some topics or their min.insync.replicas are unknown, any broker may be essential, including for transactions.
	if !c.listsAllTopics() || c.hasUnknownMinISR() {
		base.Unseen = append(base.Unseen, base.Able...)
		base.Able = nil
		partitions = append(slices.Clip(partitions), partitionState{topic: transactionLogTopic})
	}

	services := []checks.Cluster{base}
	for _, partition := range partitions {
		name := partition.dependentServiceName()
		i := slices.IndexFunc(services, func(service checks.Cluster) bool { return service.Service == name })
		if i < 0 {
			dependent := base
			dependent.Service = name
			dependent.Needs = 1
			dependent.Rests = []string{kafkaServiceName}
			dependent.Voters = nil
			dependent.Statuses = nil

			i = len(services)
			services = append(services, dependent)
		}

		service := &services[i]
		service.Least = max(service.Least, partition.minISR)

		// Partitions often have the same set of in-sync replicas, so record each distinct set only once. Keep the set
		// as Kafka reported it, including brokers that are down. The field service.Able already says which brokers
		// work.
		isKnownSet := slices.ContainsFunc(service.Together, func(set []string) bool {
			return slices.Equal(set, partition.reportedISR)
		})
		if partition.replicaNodes != nil && !isKnownSet {
			service.Together = append(service.Together, partition.reportedISR)
		}
	}
	return services
}

// brokerToleranceCluster describes the brokers as a [checks.Cluster], from which the number of brokers that may fail is
// computed. It ignores how many in-sync replicas the partitions require.
func (c clusterState) brokerToleranceCluster() checks.Cluster {
	working := cluster.Poll(c.Members, c.isWorking)
	extraNodes, workingExtraNodes := c.nodesOutsideInventory()
	base := checks.Cluster{
		Check:   failureToleranceCheck,
		Vantage: c.Vantage,
		Service: kafkaServiceName,
		Members: append(cluster.NodeNames(c.Members), extraNodes...),
		Able:    append(cluster.NodeNames(working.Yes), workingExtraNodes...),
		Unseen:  cluster.NodeNames(working.Unseen),
		Needs:   1,
		Least:   1,
	}

	base.Requires = c.failoverNeeds().Of(base.Members)

	voters := c.voterNodes()
	switch {
	case c.hasSeparateControllers():
		base.Rests = []string{controllersServiceName}
		voters, base.Needs = c.votesNeededFromBrokers()
	case c.mode == modeKRaft:
		base.Needs = cmp.Or(len(voters), len(c.voterIDs()), len(c.Members))/2 + 1
	default:
		base.Rests = []string{"ZooKeeper"}
	}
	// An empty Voters field means that every member votes.
	if len(voters) > 0 && len(voters) != len(base.Members) {
		base.Voters = voters
	}

	if leader := c.agreedController(); slices.Contains(base.Members, leader) || !c.hasSeparateControllers() {
		base.Leader = leader
	}

	base.Statuses = c.statusesOf(base)
	return base
}

// agreedController returns the controller that all brokers report, or "".
func (c clusterState) agreedController() string {
	controllers, _ := collectValuesByBroker(c.responding, c.reportedController)
	if len(controllers) == 1 && controllers[0] != noControllerLabel {
		return controllers[0]
	}
	return ""
}

// votesNeededFromBrokers returns the voting brokers, and how many of them the separate controllers need for a majority. If
// they need none, any one broker is enough.
func (c clusterState) votesNeededFromBrokers() (voters []string, needed int) {
	voters = cluster.Difference(c.controllerNodes(), c.sortedNodeNames(c.separateControllers))
	notWorking := cluster.Poll(c.separateControllers, c.isVoterWorking).No

	needed = len(c.voterIDs())/2 + 1 - (len(c.separateControllers) - len(notWorking))
	if needed < 1 || len(voters) == 0 {
		return nil, 1
	}
	return voters, needed
}

// controllerToleranceCluster describes the voters of a cluster with separate controllers.
func (c clusterState) controllerToleranceCluster() checks.Cluster {
	working := cluster.Poll(c.voterIDs(), c.isVoterWorking)
	return checks.Cluster{
		Check:    failureToleranceCheck,
		Vantage:  c.Vantage,
		Service:  controllersServiceName,
		Members:  c.controllerNodes(),
		Able:     c.sortedNodeNames(working.Yes),
		Unseen:   c.sortedNodeNames(working.Unseen),
		Needs:    len(c.voterIDs())/2 + 1,
		Leader:   c.agreedController(),
		Statuses: xslices.Map(c.voterIDs(), c.statusOfVoter),
	}
}

// nodesOutsideInventory returns the brokers, voting or not, that are in the Kafka cluster but not in the inventory.
// The second result lists those of them that work.
func (c clusterState) nodesOutsideInventory() (nodes, working []string) {
	voters := c.voterNodes()

	// A broker counts as working if the cluster lists it as alive.
	// A KRaft voter must also keep up with the quorum's leader.
	isWorking := map[string]bool{}
	for _, broker := range c.responding {
		for _, endpoint := range broker.LiveBrokers {
			node := c.nodeName(endpoint.ID)
			isWorking[node] = !slices.Contains(voters, node)
		}
	}
	if c.quorum != nil {
		for _, voter := range c.quorum.Voters {
			isWorking[c.nodeName(voter.ID)] = c.quorum.Leader >= 0 && c.quorum.isKeepingUp(voter)
		}
	}
	for _, endpoint := range c.fenced {
		if c.holdsReplica(endpoint.ID) {
			isWorking[c.nodeName(endpoint.ID)] = false
		}
	}

	others := slices.Concat(cluster.NodeNames(c.Members), c.sortedNodeNames(c.separateControllers))
	nodes = cluster.Difference(slices.Sorted(maps.Keys(isWorking)), others)
	return nodes, xslices.Filter(nodes, func(node string) bool { return isWorking[node] })
}

// judgeFailureTolerance checks that Kafka can lose at least one more broker. services is the result of
// toToleranceClusters.
func (c clusterState) judgeFailureTolerance(services []checks.Cluster) checks.Finding {
	if !c.knowsAllBrokers() {
		return c.unknownWithoutInventory(failureToleranceCheck)
	}

	if finding, isDecisive := c.judgeSpareControllers(services[0]); isDecisive {
		return finding
	}

	phrases := xslices.Map(services, func(service checks.Cluster) checks.Text {
		return checks.Textf("%s %s", service.Service, describeTolerance(service))
	})
	if spare, _ := cluster.FailureTolerance(c.controllerToleranceCluster()); c.hasSeparateControllers() && spare > 0 {
		phrases = append(phrases, checks.Textf("Kafka's quorum can lose %s", checks.CountOf(spare, "more controller")))
	}

	summary := checks.JoinTexts(phrases, "; ")
	survivesOneLoss := cluster.Survives(services[0], 1)
	unchecked := cluster.Poll(c.Members, c.isAlive).Unseen
	withoutSpare := xslices.Filter(c.partitions, partitionState.needsEveryReplica)

	switch {
	case survivesOneLoss == cluster.Yes && slices.ContainsFunc(c.responding, c.mayHaveJustLostController):
		return failureToleranceCheck.Unknown(c, clusterTarget, "redundancy is unknown because some brokers may have lost the controller").
			CausedBy(controllerCheck.Ref(clusterTarget), address.Port(c.nodeName(c.quorum.Leader), controllerPort))
	case survivesOneLoss == cluster.Yes && len(withoutSpare) > 0:
		return c.warnOfTopicsWithoutSpareReplica(withoutSpare)
	case survivesOneLoss == cluster.Yes:
		return failureToleranceCheck.Pass(c, clusterTarget, "%s", summary)
	case survivesOneLoss == cluster.No && len(c.Members) > 1:
		return c.reportNoSpareBroker(services[0], summary)
	case len(unchecked) > 0:
		finding := failureToleranceCheck.Unknown(c, clusterTarget, "redundancy is unknown because some brokers could not be checked")
		return cluster.CausedByMembers(finding, brokersCheck, unchecked)
	case survivesOneLoss == cluster.No:
		return failureToleranceCheck.Skip(c, clusterTarget, "there is only one broker, so there is no redundancy")
	case c.hasUnknownMinISR():
		return failureToleranceCheck.Unknown(c, clusterTarget,
			"could not check how many in-sync replicas each topic requires")
	case c.mode == modeKRaft && c.quorum == nil:
		return failureToleranceCheck.Unknown(c, clusterTarget, "redundancy is unknown because the KRaft quorum could not be checked").
			CausedBy(quorumCheck.Ref(clusterTarget))
	}
	return c.unknownWithHiddenTopics(failureToleranceCheck)
}

// judgeSpareControllers returns the finding on the failure tolerance, and true, if the controllers are the weak point
// rather than the brokers. Like a single broker, a single controller is a design and no fault.
func (c clusterState) judgeSpareControllers(brokers checks.Cluster) (finding checks.Finding, isDecisive bool) {
	controllers := c.controllerToleranceCluster()
	_, spareControllers := cluster.FailureTolerance(controllers)
	isSole := len(controllers.Members) == 1 && (c.hasSeparateControllers() || len(c.Members) > 1)
	if spareControllers > 0 || !isSole && !c.hasSeparateControllers() {
		return checks.Finding{}, false
	}

	brokers.Voters, brokers.Needs = nil, 1
	surelySpare, spareBrokers := cluster.FailureTolerance(brokers)
	areBrokersFine := len(c.lost) == 0 && (surelySpare > 0 || len(c.Members) == 1 && surelySpare == 0)
	remedy := checks.Fixf("Restore the controllers that are down before you restart any other. Only three or more can survive a loss.")

	switch {
	case spareControllers < 0:
		finding = failureToleranceCheck.Fail(c, clusterTarget, "Kafka cannot recover from any failure, because too few controllers are left").AsOutage()
		finding = headline.Mark(finding, "too few Kafka controllers are left", "Kafka has enough controllers again")
	case isSole && areBrokersFine && !slices.ContainsFunc(c.partitions, partitionState.needsEveryReplica):
		return failureToleranceCheck.Skip(c, clusterTarget,
			"%s is the only controller, so Kafka cannot survive its loss", controllers.Members[0]), true
	case isSole, spareBrokers < 0, len(controllers.Unseen) > 0:
		return checks.Finding{}, false
	default:
		finding = failureToleranceCheck.Fail(c, clusterTarget, "Kafka will lose its quorum if one more controller fails")
		finding = headline.Mark(finding, "Kafka has no controller to spare", "Kafka is redundant again")
	}

	return finding.
		Want("enough redundancy to lose one more controller").
		WithRemedy(remedy).
		CausedBy(quorumCheck.Ref(clusterTarget)), true
}

// needsEveryReplica reports whether min.insync.replicas was raised so far that the partition cannot lose a replica.
// The transaction log is exempt, because Carbonio's installer configures it that way.
func (p partitionState) needsEveryReplica() bool {
	return p.topic != transactionLogTopic && p.minISR > 1 && len(p.replicaNodes) == p.minISR
}

// warnOfTopicsWithoutSpareReplica returns the warning for partitions that need all of their replicas for a write.
func (c clusterState) warnOfTopicsWithoutSpareReplica(partitions []partitionState) checks.Finding {
	remedy := checks.Fixf("Lower %s for the affected topics, or add replicas. Carbonio's installer leaves the setting at 1.", minISRConfigKey).
		InspectOn(c.responding[0].Node(), "%s", describeTopicsCommand(c.toolAddress()))

	return failureToleranceCheck.Warn(c, clusterTarget,
		"writes to %s will stop if one broker fails, because %s requires every replica to be in sync",
		checks.CountOf(len(partitions), "partition"), minISRConfigKey).
		Got("%s", formatTopicCounts(partitions)).
		Want("more replicas than %s", minISRConfigKey).
		WithRemedy(remedy).
		CausedBy(partitionsCheck.Ref(clusterTarget), replicationFactorCheck.Ref(clusterTarget))
}

// reportNoSpareBroker returns the failure for a Kafka cluster that has stopped or cannot lose another broker.
func (c clusterState) reportNoSpareBroker(base checks.Cluster, summary checks.Text) checks.Finding {
	remedy := checks.Fixf("Restore the brokers that are down before you restart any other broker.")
	finding := failureToleranceCheck.Fail(c, clusterTarget, "Kafka %s", describeTolerance(base)).
		Got("%s", summary).
		Want("enough redundancy to lose one more broker").
		WithRemedy(cluster.RunOnMembers(remedy, xslices.Filter(c.lost, brokerState.hasHost), showStatusCommand).AsReadOnly())

	if _, bestCase := cluster.FailureTolerance(base); bestCase < 0 {
		finding = c.asOutageIfCertain(finding)
		finding = headline.Mark(finding, "too few Kafka brokers are left", "Kafka has enough brokers again")
	}

	return cluster.CausedByMembers(finding, brokersCheck, c.lost).CausedBy(
		controllerCheck.Ref(clusterTarget),
		quorumCheck.Ref(clusterTarget),
		partitionsCheck.Ref(clusterTarget),
		replicationFactorCheck.Ref(clusterTarget),
	)
}

// describeTolerance returns how many more brokers a service can lose, as a phrase that follows the service's name.
func describeTolerance(service checks.Cluster) checks.Text {
	worstCase, bestCase := cluster.FailureTolerance(service)
	survivesOneLoss := cluster.Survives(service, 1)

	// If enough brokers are left for a quorum, only the partitions without enough in-sync replicas are affected.
	quorum := service
	quorum.Together = nil
	_, quorumTolerance := cluster.FailureTolerance(quorum)

	switch {
	case quorumTolerance < 0:
		return checks.Textf("can no longer operate because too few brokers are left")
	case bestCase < 0:
		return checks.Textf("can no longer write to some partitions")
	case quorumTolerance == 0:
		return checks.Textf("will stop working if one more broker fails")
	case survivesOneLoss == cluster.No:
		return checks.Textf("may be unable to write to some partitions if one more broker fails")
	case survivesOneLoss == cluster.Unknown:
		return checks.Textf("could not be fully checked and may stop if one more broker fails")
	case worstCase == 1:
		return checks.Textf("can lose 1 more broker")
	}
	return checks.Textf("can lose %d more brokers", worstCase)
}
