package kafka

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/words/limits"
	"carbonio-check/internal/x/xslices"
)

// judgeBroker returns the finding on a broker. A failure shows the errors that the broker has logged.
func (c clusterState) judgeBroker(broker brokerState) checks.Finding {
	finding := c.judgeMembership(broker)
	switch local := c.localBrokers[broker.Node()]; {
	case finding.ExplainsUnits:
		finding.ErrorLines = local.ErrorLines.Shown()
	case finding.Status == checks.Fail, finding.Marks.Has(mark.InTransition):
		finding.ErrorLines = local.LinesToQuote()
	}
	return finding
}

// judgeMembership checks that a broker responds, has the expected ID and is part of the cluster.
func (c clusterState) judgeMembership(broker brokerState) checks.Finding {
	node := broker.Node()
	switch {
	case broker.Target.Address == "":
		return brokersCheck.UnknownAddress(broker, node, node)
	case broker.IsTooLarge:
		return brokersCheck.Unknown(broker, node, "the Kafka broker on %s %s", node, broker.describeProblem()).WithRemedy(useOwnToolsRemedy)
	case broker.isDown():
		return c.judgeDownBroker(broker)
	case !broker.hasResponded():
		return brokersCheck.UnknownFromProbe(broker, node)
	case broker.ID < 0:
		return brokersCheck.Unknown(broker, node,
			"the Kafka broker on %s responded, but its ID is unknown because %s", node, broker.ConfigError)
	case c.isInOtherCluster(broker):
		return c.judgeBrokerOfOtherCluster(broker)
	}

	id := strconv.Itoa(int(broker.ID))
	wantID := broker.Target.Ask.ID
	if wantID != "" && id != wantID {
		finding := brokersCheck.Fail(broker, node, "the Kafka broker on %s has ID %s instead of %s", node, id, wantID).
			Got("%s", id).
			Want("%s (%s)", wantID, c.expectedIDSource()).
			WithRemedy(checks.Fixf("Check the broker's ID, which must be %s according to %s.", wantID, c.expectedIDSource()).
				InspectOn(node, "%s", showBrokerIDCommand))
		return headline.Mark(finding, "Kafka has another broker's ID", "Kafka has its own broker ID again")
	}

	duplicates := xslices.Filter(c.responding, func(b brokerState) bool { return b.ID == broker.ID && b.Node() != node })
	if len(duplicates) > 0 {
		remedy := checks.Fixf("Compare the broker IDs, which must be unique.")
		finding := brokersCheck.Fail(broker, node,
			"the Kafka broker on %s has ID %s, which is also used by %s", node, id, duplicates[0].Node()).
			Got("%s", id).
			WithRemedy(cluster.RunOnMembers(remedy, append(duplicates, broker), showBrokerIDCommand).AsReadOnly())
		finding = headline.Mark(finding, "Kafka has another broker's ID", "Kafka has its own broker ID again")

		// Several brokers use the same ID. If the inventory assigns the ID to this broker, blame the other brokers that
		// use it. Do not blame a broker to which the inventory also assigns the ID.
		culprits := xslices.Filter(duplicates, func(b brokerState) bool { return wantID != "" && b.Target.Ask.ID != id })
		return cluster.CausedByMembers(finding, brokersCheck, culprits)
	}

	if c.isAlive(broker) == cluster.No {
		finding := brokersCheck.Fail(broker, node,
			"the Kafka broker on %s is responding, but the other brokers do not list it as alive", node).
			Got("the broker is missing from the other brokers' lists").
			Want("an entry in every broker's list").
			WithRemedy(c.controllerConnectivityRemedy([]brokerState{broker}))
		finding = headline.Mark(finding, "Kafka is outside its cluster", "Kafka is back in its cluster")
		return c.markCutOffFromController(finding, node)
	}
	return brokersCheck.Pass(broker, node, "the Kafka broker on %s is responding and has ID %s", node, id)
}

// judgeDownBroker returns the failure for a broker that returned no metadata.
func (c clusterState) judgeDownBroker(broker brokerState) checks.Finding {
	node := broker.Node()
	finding := brokersCheck.Fail(broker, node, "the Kafka broker on %s %s", node, broker.describeProblem()).
		Want("a response on port %s, without TLS or a login", strconv.Itoa(broker.port())).
		CausedBy(checks.PingRef(node))
	finding = fault.MarkUnresponsive(finding, node, broker.Contact, brokerPort, controllerPort).CausedBy(dataDiskRef(node))

	switch {
	case !broker.Contact.ReachedHost() && c.isConfirmed(broker) == cluster.Yes:
		showAddresses := checks.Fixf("Compare the resolved address with the broker's IP addresses.").
			InspectOn(node, "ip -br address\nsystemctl status %s", programs.Kafka.UnitFile())
		return finding.
			Got("unreachable at %s, although the other brokers list it as alive", broker.Target.Address).
			WithRemedy(showNameResolutionRemedy(node).Then(showAddresses))

	case !broker.Contact.ReachedHost():
		// The broker may be working and merely unreachable from the probing node, so the remedy only shows its status.
		return finding.WithRemedy(showStatusRemedy(node))

	case broker.Contact.State == peer.Refused:
		// The remedy starts the broker instead of restarting it. The refused connection may come from a firewall, and a
		// start does not disturb a broker that is already running.
		finding = finding.WithRemedy(checks.Fixf("Start Kafka, and read its log.").
			DoOn(node, fix.StartUnit{Unit: programs.Kafka.UnitFile()}).
			InspectOn(node, "%s", showJournalCommand))
		if !remote.IsRun(c.scope) {
			finding.Remedy = finding.Remedy.Then(fault.RejectingFirewallAdvice(node, c.Vantage, brokerPort))
		}
		return c.explainStoppedBroker(finding, broker)

	case len(broker.RequiredSecurity) > 0, broker.IsController:
		return finding.WithRemedy(checks.Fixf("Check the broker's \"listeners\" setting. Port %d must use the PLAINTEXT protocol.", broker.port()).
			InspectOn(node, "%s", showPropertiesCommand("listeners|listener.security.protocol.map|advertised.listeners")))
	}

	return finding.WithRemedy(showStatusRemedy(node).
		Then(checks.Fixf("If the broker is still starting, wait for it. If it is stuck, restart it.").
			RunOn(node, "%s", safecmd.Commented(programs.Kafka.Command(c.scope.Vantage(node).OS, programs.Restart)))))
}

// judgeBrokerOfOtherCluster returns the failure for a broker with a different cluster ID than the others.
// A majority does not show where the data is, because two rebuilt brokers outnumber the one that has it. The remedy
// therefore reformats only a broker that has no topics, and only if the others have all of theirs.
func (c clusterState) judgeBrokerOfOtherCluster(broker brokerState) checks.Finding {
	node := broker.Node()
	clusterID := c.responding[0].ClusterID
	finding := brokersCheck.Fail(broker, node, "the Kafka broker on %s belongs to a different cluster than %s",
		node, english.List(cluster.NodeNames(c.responding))).
		Got("cluster ID %s", broker.ClusterID).
		Want("cluster ID %s", clusterID)
	finding = markOtherClusterID(finding)

	compareIDs := checks.Fixf("Compare this broker's cluster ID with the ID on the other brokers.").
		InspectOn(node, "%s", showClusterIDCommand).
		Then(checks.Fixf("Do not format a broker until you know which cluster holds Carbonio's messages and have backed up that "+
			"broker's %s. The larger cluster may consist of rebuilt brokers.", kafkaDataDir))
	if remote.HasTypedServers(c.scope) {
		return finding.WithRemedy(checks.Fixf("Check that --servers names the servers of only one cluster.").Then(compareIDs))
	}
	if len(c.responding) <= len(c.foreign) {
		return finding.WithRemedy(compareIDs)
	}
	if c.mode != modeKRaft {
		return finding.WithRemedy(checks.Fixf("Check that the broker uses the same ZooKeeper ensemble as the others.").
			InspectOn(node, "%s", showPropertiesCommand("zookeeper.connect")))
	}
	if !broker.isKnownToBeEmpty() || !c.hasAllDataWithout(node) {
		return finding.WithRemedy(compareIDs)
	}
	return finding.WithRemedy(reformatStorageRemedy(broker, clusterID).Or(compareIDs))
}

func markOtherClusterID(finding checks.Finding) checks.Finding {
	return headline.Mark(finding, "Kafka has a different cluster ID", "Kafka is back in its cluster")
}

// isKnownToBeEmpty reports whether the broker lists no topic, and has no partition in its log directories.
func (b brokerState) isKnownToBeEmpty() bool {
	return b.isFullyObserved() && len(b.Topics) == 0 && b.HiddenPartitions == 0 && b.LogDirsError == nil && len(b.OfflineLogDirs) == 0
}

// describeProblem returns the reason why the broker returned no metadata, as a phrase that follows "the broker".
func (b brokerState) describeProblem() string {
	switch {
	case len(b.RequiredSecurity) > 1:
		mechanisms := strings.Join(b.RequiredSecurity[1:], ", ")
		return fmt.Sprintf("requires a SASL login on port %d (%s)", b.port(), checks.TruncateErrorDetail(mechanisms))
	case len(b.RequiredSecurity) == 1:
		return fmt.Sprintf("requires %s on port %d", b.RequiredSecurity[0], b.port())
	case b.IsController:
		return fmt.Sprintf("responds on port %d as a controller, not as a broker", b.port())
	case b.IsTooLarge:
		return limits.Sentence("lists more partitions than carbonio-check can read (about %v with three replicas each)", maxPartitions)
	}
	return cmp.Or(b.Contact.String(), "responds but returns no cluster metadata ("+errortext.Detail(b.Contact.Words)+")")
}

// judgeUnexpectedBrokers returns a warning if the cluster lists brokers that are not in the topology.
func (c clusterState) judgeUnexpectedBrokers() []checks.Finding {
	if !c.knowsAllBrokers() || remote.HasTypedServers(c.scope) {
		return nil
	}

	var unexpected []string
	for id, node := range c.nodeByID {
		isMember := slices.ContainsFunc(c.Members, func(b brokerState) bool { return strings.EqualFold(b.Node(), node) })
		if !isMember && !slices.Contains(c.separateControllers, id) && !slices.ContainsFunc(c.fenced, hasID(id)) {
			unexpected = append(unexpected, fmt.Sprintf("broker %d at %s", id, node))
		}
	}
	if len(unexpected) == 0 {
		return nil
	}
	slices.Sort(unexpected)

	if c.scope.Topology.Inventory == nil {
		finding := brokersCheck.Warn(c, clusterTarget,
			"the Kafka cluster has brokers that were not found by discovery").
			Got("%s", strings.Join(unexpected, ", ")).
			WithRemedy(checks.Fixf("Run the check again, because a broker may have just joined."))
		return []checks.Finding{headline.Mark(finding, "Kafka has unknown brokers", "Kafka's brokers are all known now")}
	}

	warning := brokersCheck.Warn(c, clusterTarget, "the Kafka cluster has brokers that are not in the inventory").
		Got("%s", strings.Join(unexpected, ", ")).
		Want("only the hosts in the [kafka] group").
		WithRemedy(checks.Fixf("Add the extra brokers to the [kafka] group in the inventory, or stop them."))
	warning = headline.Mark(warning, "Kafka has unknown brokers", "Kafka's brokers are all known now")
	return []checks.Finding{warning}
}
