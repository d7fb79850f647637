package kafka

// This file has the findings that only a remote run has; see the package remoteview.

import (
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/remoteview"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

func silenceOf(broker brokerState) remoteview.Silence {
	silence := remoteview.Silence{Node: broker.Node(), HasAnswered: broker.runsKafka()}
	switch {
	case !broker.hasHost():
		silence.Problem = "has no usable address"
	case broker.Target.Address == "":
		silence.Problem = remoteview.DoesNotResolve
	case broker.runsKafka():
		silence.Problem = broker.describeProblem()
	default:
		return remoteview.NewSilence(broker.Node(), broker.port(), broker.Contact)
	}
	return silence
}

func describeSilences(brokers []brokerState) string {
	return strings.Join(xslices.Map(brokers, func(broker brokerState) string { return silenceOf(broker).String() }), "; ")
}

// explainMissingAnswer returns the reason why no broker has returned its metadata.
func (c clusterState) explainMissingAnswer() checks.Finding {
	unknownBecauseOf := func(broker brokerState) checks.Finding {
		return brokersCheck.Unknown(c, remoteview.GroupTarget, "the state of Kafka is unknown, because %s", silenceOf(broker))
	}

	if i := slices.IndexFunc(c.Members, func(b brokerState) bool { return b.IsTooLarge }); i >= 0 {
		return unknownBecauseOf(c.Members[i]).WithRemedy(useOwnToolsRemedy)
	}
	for _, broker := range c.Members {
		switch {
		case len(broker.RequiredSecurity) > 0:
			return unknownBecauseOf(broker).
				WithRemedy(checks.Fixf("Name a PLAINTEXT listener with --servers HOST:PORT. Like Carbonio, carbonio-check uses " +
					"neither TLS nor a login for Kafka."))
		case !c.isSilent(broker):
			return brokersCheck.UnknownFromProbe(broker, remoteview.GroupTarget)
		}
	}

	finding := remoteview.NoAnswer(brokersCheck, c, remote.Kafka, xslices.Map(c.Members, silenceOf))
	if slices.ContainsFunc(c.Members, func(b brokerState) bool { return b.IsController }) {
		return finding.WithRemedy(checks.Fixf("Name a running broker and its port for clients with --servers HOST:PORT. " +
			"The controllers are checked through the brokers."))
	}
	return finding
}

// judgeSilentBroker returns the findings of the checks that need the broker's own answer.
func (c clusterState) judgeSilentBroker(broker brokerState) []checks.Finding {
	node, silence := broker.Node(), silenceOf(broker)
	isConfirmed := c.isConfirmed(broker)

	membership := remoteview.JudgeListed(c.scope, brokersCheck, c, remote.Kafka, silence, isConfirmed == cluster.Yes)
	if isConfirmed == cluster.No {
		membership = silence.Mark(c.reportLostBroker(broker))
	}

	advertised := advertisedAddressCheck.CouldNotCheck(c, node, "%s", silence).CausedBy(brokersCheck.Ref(node))
	space := spaceCheck.Skip(c, node, "%s, so its free disk space is unknown", silence)
	if membership.Status == checks.Skip {
		advertised = remoteview.OutOfReach(advertisedAddressCheck, c, remote.Kafka, silence)
		space = remoteview.OutOfReach(spaceCheck, c, remote.Kafka, silence)
	}
	return []checks.Finding{membership, advertised, space}
}

// reportLostBroker returns the failure for a silent broker that the cluster does not list as alive.
func (c clusterState) reportLostBroker(broker brokerState) checks.Finding {
	node := broker.Node()
	isExpected := slices.ContainsFunc(c.expectedIDs(), func(id int32) bool { return c.nodeName(id) == node })
	fenced := slices.IndexFunc(c.fenced, func(endpoint brokerEndpoint) bool { return c.nodeName(endpoint.ID) == node })

	switch {
	case !broker.hasHost() && fenced >= 0:
		return c.reportFencedBroker(c.fenced[fenced])
	case !broker.hasHost():
		return brokersCheck.Fail(c, node, "Kafka's %s is down, according to the other brokers", node).
			WithRemedy(checks.Fixf("Check Kafka's status and log on the server with that ID. The cluster does not report its host."))
	case !isExpected:
		return brokersCheck.Fail(c, node, "%s, and the Kafka cluster does not list it", silenceOf(broker)).
			WithRemedy(checks.Fixf("Check that the name is right.").Then(showStatusRemedy(node)))
	case broker.Contact.State == peer.Refused:
		return c.judgeDownBroker(broker)
	}

	finding := brokersCheck.Fail(c, node, "the Kafka broker on %s is down, according to the other brokers", node)
	if c.isListed(broker) {
		finding = brokersCheck.Fail(c, node, "the Kafka broker on %s is down, because the controller no longer hears from it", node)
	}
	return finding.Got("from this machine, it %s", silenceOf(broker).Problem).WithRemedy(showStatusRemedy(node))
}

// judgeEndpointRemotely is like judgeEndpoint, but blames no broker for the way in which this machine resolves names.
func (c clusterState) judgeEndpointRemotely(broker brokerState, endpoint brokerEndpoint) checks.Finding {
	node := broker.Node()
	led, followersInSync := c.countLedPartitions(node)
	isUnreachable := led > 0 && !followersInSync && len(c.lost) == 0

	switch {
	case remote.NormalizeHost(endpoint.Host) == remote.HostOf(node):
	case broker.resolvesElsewhere() && isUnreachable:
		return advertisedAddressCheck.Fail(broker, node,
			"the Kafka broker on %s advertises %s, and no other broker replicates from it", node, endpoint.Host)
	case !remote.HasTypedServers(c.scope):
		return warnOfUnqualifiedName(broker, endpoint)
	}

	finding := advertisedAddressCheck.Pass(broker, node,
		"the Kafka broker on %s advertises %s:%s", node, endpoint.Host, strconv.Itoa(int(endpoint.Port)))
	return remoteview.NotChecked(finding, "the clients' DNS", remoteview.OnlyOnNode)
}

// completeRemoteFindings returns the findings with one entry for a lost quorum, and one for what cannot be read.
func (c clusterState) completeRemoteFindings(findings []checks.Finding) []checks.Finding {
	// These checks' own remedies have Carbonio's port.
	remedyAt := map[*checks.Check]func(address string) checks.Remedy{
		partitionsCheck:       listUnhealthyPartitionsRemedy,
		transactionLogCheck:   listTransactionLogRemedy,
		failureToleranceCheck: findLaggingReplicasRemedy,
	}

	findings = append(findings, xslices.Map(c.unmatched, c.judgeUnmatchedServer)...)
	for i, finding := range findings {
		if remedy := remedyAt[finding.Check]; remedy != nil && finding.Status == checks.Fail {
			finding.Remedy = finding.Remedy.Or(remedy(c.toolAddress()))
			findings[i] = finding
		}

		switch {
		case finding.Check == quorumCheck:
			findings[i] = c.completeQuorumFinding(finding)
		case finding.Check == spaceCheck && finding.Status == checks.Skip:
			findings[i] = remoteview.NotChecked(finding, c.nameUncheckedDisks(), remoteview.OnlyOnNode)
		case finding.Check == transactionLogCheck && finding.Status == checks.Fail:
			findings[i] = finding.CausedBy(partitionsCheck.Ref(clusterTarget))
		case c.lacksQuorum() && (finding.Status == checks.Unknown || finding.Check == partitionsCheck):
			findings[i] = finding.CausedBy(quorumCheck.Ref(clusterTarget), controllerCheck.Ref(clusterTarget))
		}
	}

	if cause, isKnown := c.explainUnknownFindings(); isKnown {
		return remoteview.GroupUnknown(c.scope, cause, findings)
	}
	return findings
}

// nameUncheckedDisks returns the item for the line "not checked" about the brokers that have not reported their free space.
func (c clusterState) nameUncheckedDisks() string {
	nodes := cluster.NodeNames(xslices.Filter(c.Members, func(b brokerState) bool { return len(b.LogDirSpace) == 0 }))
	if len(nodes) == len(c.Members) {
		return "the brokers' disks"
	}
	return english.ByCount(len(nodes), "the disk of ", "the disks of ") + english.List(nodes)
}

// judgeUnmatchedServer returns the finding for a server that is not counted as a member. It is a note, unless the user has
// typed the server and it has not answered.
func (c clusterState) judgeUnmatchedServer(server brokerState) checks.Finding {
	const format = "from this machine, %s; Kafka may list it under another name"
	node := server.Node()

	if c.isSilent(server) && remote.IsTyped(c.scope.Node(node)) {
		finding := brokersCheck.Unknown(c, node, format, silenceOf(server)).
			Want("a response from each server in --servers").
			WithRemedy(checks.Fixf("Check the name and the port, and whether Kafka runs there. If this machine is not meant to " +
				"reach that server, leave it out of --servers."))

		// The server may be one of the brokers that are down.
		candidates := xslices.Filter(c.Members, func(b brokerState) bool { return c.lacksSign(b) && !c.wasNamed(b) })
		return cluster.CausedByMembers(finding, brokersCheck, candidates)
	}

	finding := brokersCheck.Skip(c, node, format, silenceOf(server))
	finding.Notes = []string{finding.Message.String()}
	return finding
}

func (c clusterState) completeQuorumFinding(finding checks.Finding) checks.Finding {
	silent := xslices.Filter(c.silentBrokers(), brokerState.hasHost)

	switch {
	case c.mode == modeZooKeeper:
		return remoteview.NotChecked(finding, "ZooKeeper's quorum", remoteview.OnlyOnNode)
	case len(c.controllersSeenDown()) > 0:
		return finding
	case finding.Status == checks.Fail && c.lacksQuorum() && len(silent) > 0 && !c.hasSeparateControllers():
		remedy := checks.Fixf("Find out whether Kafka runs on %s. If it does, check the connections from %s.",
			english.List(cluster.NodeNames(silent)), english.List(cluster.NodeNames(c.responding)))
		return finding.
			WithEvidence("silent", "%s", describeSilences(silent)).
			WithRemedy(cluster.RunOnMembers(remedy, silent, showStatusCommand).AsReadOnly())
	}
	return remoteview.NotChecked(finding, "the controllers' port", remoteview.OnlyOnNode)
}

// explainUnknownFindings returns what this machine lacks to read the cluster, and whether there is one such cause.
func (c clusterState) explainUnknownFindings() (cause checks.Finding, isKnown bool) {
	unconfirmed := cluster.Poll(c.silentBrokers(), c.isConfirmed).Unseen

	switch {
	case c.isControllerLate():
		finding := c.unknownWithLateController(remoteview.GroupTarget)
		if silent := c.silentBrokers(); len(silent) > 0 {
			finding = finding.WithEvidence("silent", "%s", describeSilences(silent))
		}
		return finding, true
	case !c.listsAllTopics():
		return brokersCheck.Unknown(c, remoteview.GroupTarget, "Kafka's ACLs may hide a part of its state from a client without a login").
			Want("Describe and DescribeConfigs for User:ANONYMOUS on the cluster and all topics, and a response from every broker").
			WithRemedy(checks.Fixf("Run the check from a machine that has these rights, or use Kafka's own tools with a login.")), true
	case c.mode == modeZooKeeper && len(unconfirmed) > 0:
		return quorumCheck.Unknown(c, remoteview.GroupTarget, "ZooKeeper's quorum cannot be read, and too few Kafka brokers respond to assume it").
			Got("%s", describeSilences(unconfirmed)).
			WithRemedy(checks.Fixf("Run the check on one of the servers, or from a machine that reaches most of the brokers.")), true
	}
	return checks.Finding{}, false
}
