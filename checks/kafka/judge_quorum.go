package kafka

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	// maxVoterFetchAge is how long a KRaft voter may go without fetching from its leader. A voter fetches twice a
	// second, and starts an election after two seconds without a response (controller.quorum.fetch.timeout.ms). This
	// project allows more, to tolerate a pause.
	maxVoterFetchAge = 6 * time.Second
	// voterFetchTimeout is the age of a fetch from which a voter has probably stopped, but may only have paused.
	voterFetchTimeout = 2 * time.Second
	// maxVoterLag is how long a KRaft voter may stay behind its leader. The limit is this project's policy.
	maxVoterLag = 30 * time.Second
)

// controllerPort is the port on which the brokers and the KRaft voters reach a controller.
const controllerPort = 9093

// controllerRole is the entry in process.roles that makes a node a KRaft voter.
const controllerRole = "controller"

// judgeController checks that all brokers belong to one cluster and report the same controller.
// A broker that is down, or that the quorum misses, reports none and is not counted.
func (c clusterState) judgeController() checks.Finding {
	if len(c.foreign) > 0 {
		ids, idLines := collectValuesByBroker(c.Members, func(b brokerState) string { return b.ClusterID })
		finding := controllerCheck.Fail(c, clusterTarget, "the Kafka brokers belong to %d different clusters", len(ids)).
			Got("%s", strings.Join(idLines, "; ")).
			Want("one cluster ID")
		return cluster.CausedByMembers(finding, brokersCheck, c.foreign)
	}

	if modes, modeLines := collectValuesByBroker(c.responding, brokerState.electionMode); len(modes) > 1 {
		remedy := checks.Fixf("Check whether each broker is configured for KRaft or for ZooKeeper.")
		return controllerCheck.Fail(c, clusterTarget, "some Kafka brokers use KRaft while others use ZooKeeper").
			Got("%s", strings.Join(modeLines, "; ")).
			Want("the same mode on every broker").
			WithRemedy(cluster.RunOnMembers(remedy, c.responding, showPropertiesCommand("process.roles|zookeeper.connect")).AsReadOnly())
	}

	controllers, reports := collectValuesByBroker(c.responding, c.reportedController)
	readLogs := checks.Fixf("Check each broker's log for messages about the controller election.")
	withReports := func(finding checks.Finding) checks.Finding {
		return finding.
			Got("%s", strings.Join(reports, "; ")).
			Want("one controller").
			WithRemedy(cluster.RunOnMembers(readLogs, c.responding, showJournalCommand).AsReadOnly())
	}

	switch {
	case len(controllers) > 1 && c.mode == modeKRaft:
		// With KRaft, differing controllers are only a warning. Each broker reports the newest controller that it
		// knows, and the brokers were not queried at the same instant.
		return withReports(controllerCheck.Warn(c, clusterTarget,
			"the Kafka brokers disagree about the controller, so an election is probably in progress"))
	case len(controllers) > 1:
		finding := controllerCheck.Fail(c, clusterTarget, "the Kafka brokers disagree about the controller")
		finding.Marks.Add(mark.SeveralLeaders)
		return withReports(finding)
	case len(controllers) == 0:
		finding := controllerCheck.Unknown(c, clusterTarget, "no Kafka broker reports a controller").
			CausedBy(quorumCheck.Ref(clusterTarget))
		return cluster.CausedByMembers(finding, brokersCheck, c.lost)
	case !c.knowsAllBrokers():
		return c.unknownWithoutInventory(controllerCheck)
	case controllers[0] == noControllerLabel:
		return withReports(controllerCheck.Fail(c, clusterTarget, "Kafka has no controller")).AsOutage()
	}

	unchecked := xslices.Filter(c.Members, func(b brokerState) bool {
		return c.isAlive(b) != cluster.No && !c.isOutOfReach(b) && !b.ControllerUnreachable && c.reportedController(b) == ""
	})
	if cutOff := xslices.Filter(c.responding, c.mayHaveJustLostController); len(cutOff) > 0 {
		return controllerCheck.Unknown(c, clusterTarget, "%s reported %s as the Kafka controller, but %s got no response from it",
			c.formatBrokerCount(len(reports)), controllers[0], english.List(cluster.NodeNames(cutOff))).
			WithRemedy(c.controllerConnectivityRemedy(cutOff)).
			CausedBy(quorumCheck.Ref(clusterTarget), address.Port(controllers[0], controllerPort))
	}
	if len(unchecked) > 0 {
		finding := controllerCheck.Unknown(c, clusterTarget,
			"%s reported %s as the Kafka controller, but %s could not be queried",
			c.formatBrokerCount(len(reports)), controllers[0], english.List(cluster.NodeNames(unchecked)))

		// A broker passes its own check if it falls silent only after its metadata.
		for _, broker := range unchecked {
			if broker.QuorumError != nil && broker.QuorumError.Code == checks.CodeTimeout {
				finding = finding.CausedBy(checks.PingRef(broker.Node()))
			}
		}
		return cluster.CausedByMembers(finding, brokersCheck, unchecked)
	}
	return controllerCheck.Pass(c, clusterTarget,
		"%s is the Kafka controller, according to %s", controllers[0], c.formatBrokerCount(len(reports))).
		WithEvidence("cluster", "%s", c.responding[0].ClusterID)
}

// judgeQuorum checks that the KRaft quorum has a leader, the expected voters, and no voter that lags.
func (c clusterState) judgeQuorum() checks.Finding {
	kraftBrokers := xslices.Filter(c.responding, brokerState.usesKRaft)

	switch {
	case len(kraftBrokers) == 0:
		return c.judgeQuorumWithoutKRaft()
	case c.isControllerLate():
		return cluster.CausedByMembers(c.unknownWithLateController(clusterTarget), brokersCheck, c.lost)
	case c.isQuorumLost && c.knowsAllBrokers():
		finding := quorumCheck.Fail(c, clusterTarget,
			"Kafka has lost its KRaft quorum, so the brokers cannot reach a controller or change metadata").
			Got("%s responded, and none can reach a controller", c.formatBrokerCount(len(c.responding))).
			Want("a majority of controllers").
			WithRemedy(c.controllerConnectivityRemedy(c.Members)).
			AsOutage()
		finding = headline.Mark(finding, "Kafka has lost its quorum", "Kafka has a quorum again")
		if down := c.controllersSeenDown(); len(down) > 0 {
			return finding.Got("%s", c.describeContacts(down)).WithRemedy(checkControllersRemedy(c.sortedNodeNames(down)))
		}
		return cluster.CausedByMembers(finding, brokersCheck, xslices.Filter(c.Members, brokerState.isDown))
	case c.quorum == nil:
		return quorumCheck.CouldNotCheck(c, clusterTarget, "%s", kraftBrokers[0].QuorumError)
	case c.quorum.Leader < 0 && !c.knowsAllBrokers():
		return c.unknownWithoutInventory(quorumCheck)
	case c.quorum.Leader < 0:
		finding := quorumCheck.Fail(c, clusterTarget, "Kafka's KRaft quorum has no leader in epoch %d", c.quorum.Epoch).
			WithRemedy(c.controllerConnectivityRemedy(c.Members)).
			AsOutage()
		finding = headline.Mark(finding, "Kafka's quorum has no leader", "Kafka's quorum has a leader again")
		return cluster.CausedByMembers(finding, brokersCheck, xslices.Filter(c.Members, brokerState.isDown))
	}

	if c.knowsAllBrokers() && !remote.HasTypedServers(c.scope) && !c.hasExpectedVoters() {
		remedy := checks.Fixf("Compare the voters and IDs on each broker with %s.", c.expectedIDSource())
		command := showPropertiesCommand("controller.quorum.voters|node.id|process.roles")
		finding := quorumCheck.Fail(c, clusterTarget, "the KRaft voters do not match the brokers in the inventory").
			Got("%s", strings.Join(c.voterNodes(), ", ")).
			Want("%s", strings.Join(cluster.NodeNames(c.Members), ", ")).
			WithRemedy(cluster.RunOnMembers(remedy, c.Members, command).AsReadOnly())
		finding = headline.Mark(finding, "Kafka's voters differ from the inventory", "Kafka's voters match the inventory again")
		// A broker that runs with the wrong ID would explain why the voters differ from the inventory.
		return cluster.CausedByMembers(finding, brokersCheck, c.Members)
	}
	return c.judgeVoters()
}

// unknownWithLateController returns the finding for a quorum that has not answered, but is not known to be lost.
func (c clusterState) unknownWithLateController(target string) checks.Finding {
	finding := quorumCheck.Unknown(c, target, "the state of Kafka's quorum is unknown, because no controller responded in time").
		WithRemedy(checks.Fixf("Run the check again in a minute, because the controller may be busy, or an election may be in " +
			"progress. Go on only if the result stays.").Then(c.controllerConnectivityRemedy(c.Members)))

	unanswered := xslices.Filter(c.separateControllers, func(id int32) bool { return c.voterEndpoint(id).Contact.String() != "" })
	if len(unanswered) > 0 {
		return finding.Got("%s", c.describeContacts(unanswered))
	}
	return finding
}

// describeContacts returns what the own ports of some separate controllers have shown.
func (c clusterState) describeContacts(ids []int32) string {
	return strings.Join(xslices.Map(ids, func(id int32) string {
		endpoint := c.voterEndpoint(id)
		return fmt.Sprintf("the controller on %s %s on port %d", endpoint.Host, endpoint.Contact, endpoint.Port)
	}), "; ")
}

// hasExpectedVoters reports whether the voting brokers are exactly the inventory's brokers that have the controller role.
// A broker whose roles are unknown is assumed to have that role, unless there are separate controllers.
func (c clusterState) hasExpectedVoters() bool {
	voters := cluster.Difference(c.voterNodes(), c.sortedNodeNames(c.separateControllers))
	if len(cluster.Difference(voters, cluster.NodeNames(c.Members))) > 0 {
		return false
	}

	return xslices.All(c.Members, func(broker brokerState) bool {
		shouldVote := broker.isVoter() || broker.Roles == "" && !c.hasSeparateControllers()
		return !shouldVote || slices.Contains(voters, broker.Node())
	})
}

// judgeQuorumWithoutKRaft returns the quorum finding when no broker is known to use KRaft. If Kafka still uses
// ZooKeeper on a Carbonio release that should use KRaft, the finding is only a warning. Kafka is not installed as a
// package, so an upgrade of Carbonio leaves the old, working Kafka in place.
func (c clusterState) judgeQuorumWithoutKRaft() checks.Finding {
	if modes, _ := collectValuesByBroker(c.responding, brokerState.electionMode); len(modes) == 0 {
		return quorumCheck.Unknown(c, clusterTarget,
			"could not check whether the brokers use KRaft because %s", c.responding[0].ConfigError)
	}
	if c.scope.Release.Before(platform.Release25_9) || remote.IgnoresRelease(c.scope) {
		return quorumCheck.Skip(c, clusterTarget, "Kafka uses ZooKeeper instead of KRaft, which is normal before Carbonio 25.9")
	}

	remedy := checks.Fixf(
		"Plan the migration to KRaft with Zextras, because Carbonio's installer creates a new cluster instead of migrating the existing one. Keep ZooKeeper running until the migration is complete.")
	finding := quorumCheck.Warn(c, clusterTarget,
		"Kafka still uses ZooKeeper, but Carbonio %s normally uses KRaft", c.scope.Release).
		Got("ZooKeeper").
		Want("KRaft in Carbonio 25.9 and later").
		WithRemedy(remedy)
	return headline.Mark(finding, "Kafka still uses ZooKeeper", "Kafka's mode now fits the release")
}

// judgeVoters checks that every voter keeps up with the quorum's leader.
func (c clusterState) judgeVoters() checks.Finding {
	quorum := c.quorum
	leader := c.nodeName(quorum.Leader)

	var laggingNodes []string
	var problems []checks.Text
	for _, voter := range quorum.Voters {
		if lag, isLagging := quorum.describeLag(voter); isLagging {
			laggingNodes = append(laggingNodes, c.nodeName(voter.ID))
			problems = append(problems, checks.Textf("%s %s", c.nodeName(voter.ID), lag))
		}
	}

	if len(laggingNodes) > 0 {
		finding := quorumCheck.Fail(c, clusterTarget, "Kafka's KRaft quorum has only %d of %d voters in sync with the leader, %s",
			len(quorum.Voters)-len(laggingNodes), len(quorum.Voters), leader).
			Got("%s", checks.JoinTexts(problems, "; ")).
			Want("every voter to have fetched data in the last %v", maxVoterFetchAge).
			WithRemedy(c.controllerConnectivityRemedy(brokersOnNodes(c.Members, laggingNodes)))
		if len(cluster.Difference(laggingNodes, cluster.NodeNames(c.Members))) > 0 && c.hasSeparateControllers() {
			finding.Message = checks.Textf("Kafka's KRaft quorum has only %d of %d voters in sync, because %s %s not keeping up",
				len(quorum.Voters)-len(laggingNodes), len(quorum.Voters), english.List(laggingNodes), english.ByCount(len(laggingNodes), "is", "are"))
			return finding.WithRemedy(checkControllersRemedy(laggingNodes))
		}

		running := brokersOnNodes(c.responding, laggingNodes)
		if len(running) == 1 {
			node := running[0].Node()
			finding = c.markCutOffFromController(finding, node).CausedBy(fault.Starved.On(node).Ref())
		}

		// The other brokers may still list one as alive that has just stopped responding.
		if len(running) == 0 || len(brokersOnNodes(c.lost, laggingNodes)) == len(laggingNodes) {
			return cluster.CausedByMembers(finding, brokersCheck, brokersOnNodes(c.Members, laggingNodes))
		}
		return finding
	}

	if c.scope.Release.Before(platform.Release25_9) && !remote.IgnoresRelease(c.scope) {
		finding := quorumCheck.Warn(c, clusterTarget,
			"Kafka uses KRaft, but Carbonio %s still uses ZooKeeper", c.scope.Release).
			Got("KRaft").
			Want("ZooKeeper in releases before 25.9").
			WithRemedy(checks.Fixf("Check that the Carbonio release (--release) is correct. Also find out which version of the installer set up Kafka."))
		return headline.Mark(finding, "Kafka uses KRaft too early", "Kafka's mode now fits the release")
	}
	if !c.knowsAllBrokers() {
		return c.unknownWithoutInventory(quorumCheck)
	}
	if overdue := c.overdueControllers(); len(overdue) > 0 {
		return quorumCheck.Unknown(c, clusterTarget, "Kafka's KRaft leader has had no new fetch from %s", english.List(overdue)).
			WithRemedy(checkControllersRemedy(overdue))
	}
	if slices.ContainsFunc(quorum.Voters, c.mayHaveJustStopped) {
		return quorumCheck.Pass(c, clusterTarget,
			"%s is the KRaft leader in epoch %d, and every voter has fetched data in the last %v (%s checked)",
			leader, quorum.Epoch, maxVoterFetchAge, checks.CountOf(len(quorum.Voters), "voter"))
	}
	return quorumCheck.Pass(c, clusterTarget,
		"%s is the KRaft leader in epoch %d, and every voter is in sync (%s checked)",
		leader, quorum.Epoch, checks.CountOf(len(quorum.Voters), "voter"))
}

// mayHaveJustStopped reports whether a voter has missed its fetches, or its broker does not answer.
func (c clusterState) mayHaveJustStopped(voter quorumVoter) bool {
	broker := brokersOnNodes(c.Members, []string{c.nodeName(voter.ID)})
	return c.quorum.hasMissedFetches(voter) || slices.ContainsFunc(broker, brokerState.isDown) || c.voterLacksSign(voter.ID)
}

// markCutOffFromController returns the failure of a running broker, marked as a broken connection to the KRaft leader.
// It returns the failure unchanged if no other node is known to lead.
func (c clusterState) markCutOffFromController(failure checks.Finding, node string) checks.Finding {
	if c.quorum == nil {
		return failure
	}

	leader := c.nodeByID[c.quorum.Leader]
	if leader == "" || leader == node {
		return failure
	}
	return fault.MarkBroken(failure, node, leader, controllerPort)
}

// isKeepingUp reports whether the voter is the leader or follows it closely enough.
func (q *metadataQuorum) isKeepingUp(voter quorumVoter) bool {
	_, isLagging := q.describeLag(voter)
	return !isLagging
}

// nowMs returns the most recent fetch of any voter, which stands in for the leader's current time.
func (q *metadataQuorum) nowMs() int64 {
	nowMs := int64(0)
	for _, voter := range q.Voters {
		nowMs = max(nowMs, voter.LastFetchMs)
	}
	return nowMs
}

func (q *metadataQuorum) sinceFetch(voter quorumVoter) time.Duration {
	return time.Duration(q.nowMs()-voter.LastFetchMs) * time.Millisecond
}

func (q *metadataQuorum) hasMissedFetches(voter quorumVoter) bool {
	return voter.ID != q.Leader && voter.LastFetchMs > 0 && q.sinceFetch(voter) > voterFetchTimeout
}

// describeLag returns a description and true if the voter does not keep up with the leader.
func (q *metadataQuorum) describeLag(voter quorumVoter) (checks.Text, bool) {
	if voter.ID == q.Leader {
		return checks.Text{}, false
	}

	nowMs := q.nowMs()
	sinceFetch := q.sinceFetch(voter)
	sinceCaughtUp := time.Duration(nowMs-voter.LastCaughtUpMs) * time.Millisecond

	// A new leader starts with unset times. On a busy cluster, a voter may fetch several times before it first catches up.
	switch {
	case voter.LogEndOffset < 0, nowMs > 0 && voter.LastFetchMs <= 0:
		return checks.Textf("has not fetched any data"), true
	case sinceFetch > maxVoterFetchAge:
		return checks.Textf("last fetched data %v ago", sinceFetch.Round(time.Second)), true
	case voter.LastCaughtUpMs > 0 && sinceCaughtUp > maxVoterLag:
		return checks.Textf("has been behind for %v", sinceCaughtUp.Round(time.Second)), true
	}
	return checks.Text{}, false
}
