package kafka

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/remoteview"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/probe/responsetime"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// judgeKafka returns the findings of all Kafka checks, and the clusters as observed from each node that ran the probe.
func judgeKafka(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var findings []checks.Finding
	var clusters []checks.Cluster
	worksFromSomeNode := false

	localBrokers := map[string]localBrokerData{}
	for result := range localBrokerProbe.Results(observations) {
		localBrokers[result.Vantage], _ = result.Data()
	}

	for _, state := range buildClusterStates(scope, observations) {
		if remote.IsRun(scope) && len(state.responding) == 0 {
			return remoteview.Unreadable(scope, state.explainMissingAnswer(), clusterTarget, allChecks), nil
		}

		state.localBrokers = localBrokers
		services := state.toToleranceClusters()
		findings = append(findings, state.judgeEachBroker()...)
		findings = append(findings, state.judgeWholeCluster()...)
		findings = append(findings, state.judgeFailureTolerance(services))
		if remote.IsRun(scope) {
			findings = state.completeRemoteFindings(findings)
		}

		if state.knowsAllBrokers() {
			clusters = append(clusters, services...)
			if state.hasSeparateControllers() {
				clusters = append(clusters, state.controllerToleranceCluster())
			}
			spare, _ := cluster.FailureTolerance(services[0])
			worksFromSomeNode = worksFromSomeNode || spare >= 0 && !(state.hasSeparateControllers() && state.lacksQuorum())
		}
	}

	// The probe tries the controller port of every broker, on which none listens if the controllers are separate.
	if !slices.ContainsFunc(clusters, isControllerService) {
		standbyPort.Verify(observations, findings, clusters)
	}

	isOutageRefuted := func(check *checks.Check) bool { return check == failureToleranceCheck && worksFromSomeNode }
	return cluster.ClearRefutedOutages(findings, isOutageRefuted), clusters
}

// judgeEachBroker returns the findings that are about a single broker.
func (c clusterState) judgeEachBroker() []checks.Finding {
	times := responsetime.ByNode{}
	for _, broker := range c.Members {
		times[broker.Node()] = broker.ResponseTimes
	}

	var findings []checks.Finding
	for _, broker := range c.Members {
		if c.isSilent(broker) {
			findings = append(findings, c.judgeSilentBroker(broker)...)
			continue
		}

		finding := times.WarnIfSlow(c.judgeBroker(broker), broker, "the broker")
		if c.mode != modeKRaft {
			// The ZooKeeper server on the broker's node is a possible cause, because the broker connects only to that
			// ZooKeeper server.
			finding = finding.CausedBy(checks.ZooKeeperRef(broker.Node()))
		}
		findings = append(findings, finding, c.judgeAdvertisedAddress(broker), c.judgeSpace(broker))
	}
	return findings
}

// judgeWholeCluster returns the findings that need the cluster's metadata. They are unknown if no broker responds.
func (c clusterState) judgeWholeCluster() []checks.Finding {
	if len(c.responding) == 0 {
		blocked := []*checks.Check{controllerCheck, quorumCheck, partitionsCheck, replicationFactorCheck, transactionLogCheck}
		return xslices.Map(blocked, func(check *checks.Check) checks.Finding {
			finding := check.Unknown(c, clusterTarget, "no Kafka broker is responding")
			if slices.ContainsFunc(c.Members, brokerState.runsKafka) {
				finding = check.Unknown(c, clusterTarget, "no Kafka broker has returned usable metadata")
			}
			return cluster.CausedByMembers(finding, brokersCheck, c.Members)
		})
	}

	return append(slices.Concat(c.judgeUnexpectedBrokers(), c.judgeFencedBrokers()),
		c.judgeController(),
		c.judgeQuorum(),
		c.judgePartitions(),
		c.judgeReplicationFactor(),
		c.judgeTransactionLog(),
	)
}

func (c clusterState) unknownWithoutInventory(check *checks.Check) checks.Finding {
	return cluster.UnknownWithoutInventory(check, c, clusterTarget, "Kafka")
}

// unknownWithHiddenTopics returns the finding for a check that cannot pass because brokers may have omitted topics.
func (c clusterState) unknownWithHiddenTopics(check *checks.Check) checks.Finding {
	hidden := 0
	for _, broker := range c.responding {
		hidden = max(hidden, broker.HiddenPartitions)
	}

	if hidden > 0 {
		return check.Unknown(c, clusterTarget,
			"Kafka lists %s, but at least %d more are hidden from this client",
			checks.CountOf(len(c.partitions), "partition"), hidden)
	}
	return check.Unknown(c, clusterTarget,
		"Kafka lists %s, but some may be hidden from this client", checks.CountOf(len(c.partitions), "partition"))
}

// unknownWithStaleMetadata returns the finding for a check that cannot pass because the brokers have no controller.
func (c clusterState) unknownWithStaleMetadata(check *checks.Check) checks.Finding {
	return check.Unknown(c, clusterTarget, "no Kafka controller is responding, so the brokers' metadata may be out of date").
		CausedBy(quorumCheck.Ref(clusterTarget), controllerCheck.Ref(clusterTarget))
}

// unknownWithUnconfirmedReplicas returns the finding for a check that cannot pass because brokers may have just stopped.
func (c clusterState) unknownWithUnconfirmedReplicas(check *checks.Check, holders []brokerState) checks.Finding {
	finding := check.Unknown(c, clusterTarget,
		"Kafka lists the replicas on %s as in sync, but that list may be out of date", english.List(cluster.NodeNames(holders)))
	return cluster.CausedByMembers(finding, brokersCheck, holders)
}

// asOutageIfCertain returns the failure marked as an outage, unless a broker that seems down may merely be unreachable
// from the probing node.
func (c clusterState) asOutageIfCertain(finding checks.Finding) checks.Finding {
	if len(cluster.Poll(c.lost, c.isAlive).Unseen) > 0 {
		return finding
	}
	return finding.AsOutage()
}

// formatBrokerCount returns a text such as "2 of 3 brokers".
func (c clusterState) formatBrokerCount(n int) checks.Text {
	if n == 1 && len(c.Members) == 1 {
		return checks.Textf("the only broker")
	}
	return checks.Textf("%d of %s", n, checks.CountOf(len(c.Members), "broker"))
}
