package kafka

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/x/xslices"
)

// kafkaServiceName is the name under which the report shows how many brokers Kafka can lose. That figure also covers
// every topic that needs only one in-sync replica.
const kafkaServiceName = "Kafka"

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

	base.Requires = failoverNeeds().Of(base.Members)

	voters := c.voterNodes()
	if c.mode == modeKRaft {
		base.Needs = cmp.Or(len(voters), len(c.Members))/2 + 1
	} else {
		base.Rests = []string{"ZooKeeper"}
	}
	// An empty Voters field means that every member votes.
	if len(voters) > 0 && len(voters) != len(base.Members) {
		base.Voters = voters
	}

	controllers, _ := collectValuesByBroker(c.responding, c.reportedController)
	if len(controllers) == 1 && controllers[0] != noControllerLabel {
		base.Leader = controllers[0]
	}

	base.Statuses = c.statusesOf(base)
	return base
}

// nodesOutsideInventory returns the brokers and KRaft voters that are in the Kafka cluster but not in the inventory.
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

	nodes = cluster.Difference(slices.Sorted(maps.Keys(isWorking)), cluster.NodeNames(c.Members))
	return nodes, xslices.Filter(nodes, func(node string) bool { return isWorking[node] })
}

// judgeFailureTolerance checks that Kafka can lose at least one more broker. services is the result of
// toToleranceClusters.
func (c clusterState) judgeFailureTolerance(services []checks.Cluster) checks.Finding {
	if !c.knowsAllBrokers() {
		return c.unknownWithoutInventory(failureToleranceCheck)
	}

	summary := checks.JoinTexts(xslices.Map(services, func(service checks.Cluster) checks.Text {
		return checks.Textf("%s %s", service.Service, describeTolerance(service))
	}), "; ")
	survivesOneLoss := cluster.Survives(services[0], 1)
	unchecked := cluster.Poll(c.Members, c.isAlive).Unseen
	withoutSpare := xslices.Filter(c.partitions, partitionState.needsEveryReplica)

	switch {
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

// needsEveryReplica reports whether min.insync.replicas was raised so far that the partition cannot lose a replica.
// The transaction log is exempt, because Carbonio's installer configures it that way.
func (p partitionState) needsEveryReplica() bool {
	return p.topic != transactionLogTopic && p.minISR > 1 && len(p.replicaNodes) == p.minISR
}

// warnOfTopicsWithoutSpareReplica returns the warning for partitions that need all of their replicas for a write.
func (c clusterState) warnOfTopicsWithoutSpareReplica(partitions []partitionState) checks.Finding {
	remedy := checks.Fixf("Lower %s for the affected topics, or add replicas. Carbonio's installer leaves the setting at 1.", minISRConfigKey).
		InspectOn(c.responding[0].Node(), "%s", describeTopicsCommand)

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
