package kafka

import (
	"fmt"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/managed"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

var (
	showJournalCommand   = shell.Commandf("journalctl -u %s -n 50", programs.Kafka.UnitFile())
	showStatusCommand    = shell.Commandf("systemctl status %s\n%s", programs.Kafka.UnitFile(), showJournalCommand)
	showClusterIDCommand = shell.Commandf("grep cluster.id %s/meta.properties", kafkaDataDir)
	showBrokerIDCommand  = showPropertiesCommand("node.id|broker.id")

	useOwnToolsRemedy = checks.Fixf("Check a cluster of this size with Kafka's own tools, kafka-topics.sh and kafka-metadata-quorum.sh.")

	readMissingBrokerLogRemedy = checks.Fixf("Check the status and log of each broker that is missing from the list of in-sync replicas (the Isr column).").
					Inspect("%s", showStatusCommand)
)

// localBrokerAddress is where Kafka's tools find the broker on one of Carbonio's nodes.
const localBrokerAddress = "127.0.0.1:9092"

// toolAddress returns the broker's address for a command of Kafka's tools. A typed cluster may have any port.
func (c clusterState) toolAddress() string {
	if remote.HasTypedServers(c.scope) && len(c.responding) > 0 {
		return c.responding[0].server().String()
	}
	return localBrokerAddress
}

func describeTopicsCommand(address string) shell.Command {
	return shell.Commandf("/opt/kafka/bin/kafka-topics.sh --bootstrap-server %s --describe", address)
}

func listReassignmentsCommand(address string) shell.Command {
	return shell.Commandf("/opt/kafka/bin/kafka-reassign-partitions.sh --bootstrap-server %s --list", address)
}

func listUnhealthyPartitionsRemedy(address string) checks.Remedy {
	return checks.Fixf("On a broker, list the partitions that are out of sync.").
		Inspect("%s --under-replicated-partitions", describeTopicsCommand(address)).
		Then(readMissingBrokerLogRemedy)
}

func listTransactionLogRemedy(address string) checks.Remedy {
	return checks.Fixf("On a broker, list the replicas of the transaction log.").
		Inspect("%s --topic %s", describeTopicsCommand(address), transactionLogTopic).
		Then(readMissingBrokerLogRemedy)
}

func findLaggingReplicasRemedy(address string) checks.Remedy {
	return checks.Fixf("On a broker, find the replicas that are out of sync. Do not restart a working broker until those replicas have caught up.").
		Inspect("%s --under-replicated-partitions", describeTopicsCommand(address))
}

// checkControllersRemedy returns the remedy for separate controllers that do not work. Carbonio has no unit for them.
func checkControllersRemedy(names []string) checks.Remedy {
	return checks.Fixf("Check that Kafka's controller runs on %s and can reach the other controllers, and read its log.", english.List(names)).
		Or(checks.Fixf("Check that every controller runs and can reach the others, and read its log."))
}

// showPropertiesCommand returns the command that prints some keys of server.properties. They are separated by "|".
func showPropertiesCommand(keys shell.Format) shell.Command {
	return shell.Commandf("grep -E '^(%s) *=' %s", shell.Commandf(keys), serverPropertiesPath)
}

// showStatusRemedy returns the commands that show the status and the journal of Kafka on a node.
func showStatusRemedy(node string) checks.Remedy {
	return checks.Fixf("Check Kafka's status and log on %s.", node).InspectOn(node, "%s", showStatusCommand)
}

// showNameResolutionRemedy returns the command that shows how the probing node resolves a broker's name.
func showNameResolutionRemedy(node string) checks.Remedy {
	return checks.Fixf("Check that %s resolves to the broker's address.", node).
		InspectHere("getent ahosts %s", node)
}

// advertiseOwnNameRemedy returns the commands that make a broker advertise the name of its node.
func advertiseOwnNameRemedy(node string) checks.Remedy {
	return editPropertiesRemedy(checks.Fixf("Configure the broker to advertise its fully qualified name."), node,
		shell.Commandf("'/^advertised.listeners=/s#PLAINTEXT://[^,]*#PLAINTEXT://%s:%d#'", node, brokerPort),
		checks.Edit{
			Path:   serverPropertiesPath,
			New:    fmt.Sprintf("advertised.listeners=PLAINTEXT://%s:%d", node, brokerPort),
			Remark: "this replaces the PLAINTEXT address in that setting; keep any other listeners",
		})
}

// raiseDefaultReplicationRemedy returns the commands that set one of a broker's default replication factors.
func raiseDefaultReplicationRemedy(node, key string) checks.Remedy {
	// Unlike "echo >>", sed starts a new line even if the file lacks its final newline.
	return editPropertiesRemedy(checks.Fixf("Set %s to %d.", key, carbonioReplicationFactor), node,
		shell.Commandf("-e '$a %[1]s=%[2]d' -e '/^%[1]s *=/d'", key, carbonioReplicationFactor),
		fixtext.Setting(serverPropertiesPath, key, fmt.Sprintf("%s=%d", key, carbonioReplicationFactor)))
}

// editPropertiesRemedy returns the goal, followed by the commands that back up server.properties, edit it with sed and
// restart the broker.
func editPropertiesRemedy(goal checks.Remedy, node string, sedScript shell.Command, edit checks.Edit) checks.Remedy {
	restart := checks.Fixf("These commands restart the broker. Some transactions cannot be committed during the restart.").
		DoOn(node, managed.Edit(safecmd.Chain(
			fixtext.AsEdits(safecmd.Edit(serverPropertiesPath, "sed -i --follow-symlinks %s %s", sedScript, serverPropertiesPath), edit),
			shell.Commandf("systemctl restart %s", programs.Kafka.UnitFile()),
		), serverPropertiesPath))
	return goal.Then(apply.AsRestartIn(kafkaServiceName, restart))
}

// reformatStorageRemedy returns the commands that move a broker's data aside and format a new log directory.
// They do nothing unless the directory still holds the data of the broker's wrong cluster.
func reformatStorageRemedy(broker brokerState, clusterID string) checks.Remedy {
	hasWrongID := safecmd.Require(shell.Commandf("grep -qxF cluster.id=%s %s/meta.properties", broker.ClusterID, kafkaDataDir),
		"the cluster ID has changed since the check")

	return checks.Fixf("This broker has no topics, so give it an empty log directory with which it joins the other brokers' "+
		"cluster. These commands move its current directory to %s. That path must not exist yet.", movedDataDir).
		RunOn(broker.Node(), "%s", safecmd.Chain(hasWrongID, reformatCommand(clusterID)))
}

const movedDataDir = kafkaDataDir + ".other"

// reformatCommand returns the commands that keep a broker's data as a backup, and start it empty in a cluster. Pasted
// again, they stop at once.
func reformatCommand(clusterID string) shell.Command {
	const kafkaUser = "carbonio-queue"

	return shell.Join(" &&\n",
		// The user creates its directories itself, so that root changes no owner on a path that the user controls.
		fix.AsUser(kafkaUser, "mkdir %s", movedDataDir),
		shell.Commandf("systemctl stop %s", programs.Kafka.UnitFile()),
		shell.Commandf("mv -T %s %s", kafkaDataDir, movedDataDir),
		fix.AsUser(kafkaUser, "mkdir %s", kafkaDataDir),
		fix.AsUser(kafkaUser, "/opt/kafka/bin/kafka-storage.sh format -t %s -c %s", clusterID, serverPropertiesPath),
		fix.StartUnit{Unit: programs.Kafka.UnitFile()}.Command())
}

// controllerConnectivityRemedy returns commands that test whether each of the brokers reaches the other controllers.
func (c clusterState) controllerConnectivityRemedy(brokers []brokerState) checks.Remedy {
	if remote.HasTypedServers(c.scope) || c.hasSeparateControllers() {
		// The controllers need not be on Carbonio's hosts and port.
		goal := checks.Fixf("Check that every controller runs and that the brokers can reach it, and read Kafka's log.")
		return cluster.RunOnMembers(goal, xslices.Filter(brokers, brokerState.hasHost), showJournalCommand).AsReadOnly().Or(goal)
	}

	var remedy checks.Remedy
	for _, broker := range xslices.Filter(brokers, brokerState.hasHost) {
		var commands []shell.Command
		for _, other := range c.Members {
			if connect := connectToControllerCommand(other.Node()); other.Node() != broker.Node() && !connect.IsRefused() {
				commands = append(commands, connect)
			}
		}

		remedy = remedy.Then(checks.Fixf("Check that %s can reach the other controllers, and read its log.", broker.Node()).
			InspectOn(broker.Node(), "%s", shell.Lines(append(commands, showJournalCommand)...)))
	}
	return remedy
}

// connectToControllerCommand returns the command that tests a node's controller port. RHEL has no nc by default.
func connectToControllerCommand(node string) shell.Command {
	return shell.PerOS(
		shell.Commandf("nc -zv -w 5 %s 9093", node),
		shell.Commandf("timeout 5 bash -c ': </dev/tcp/%s/9093' && echo open", node),
	)
}

// addReplicasRemedy returns the commands that give each partition a second replica, on the broker with the next ID.
// It returns nil if there are too many partitions to paste, or if a broker ID is unknown.
func (c clusterState) addReplicasRemedy(unreplicated []partitionState) checks.Remedy {
	const maxPasted = 24
	const planFile = "carbonio-check-reassignment.json"

	ids := xslices.Map(c.responding, func(b brokerState) int32 { return b.ID })
	slices.Sort(ids)
	if len(unreplicated) > maxPasted || len(ids) < carbonioReplicationFactor || ids[0] < 0 {
		return nil
	}

	var assignments []shell.Command
	for _, partition := range unreplicated {
		// The plan replaces the list of replicas, so it would delete any but the first.
		if len(partition.replicaIDs) != 1 {
			return nil
		}
		i := slices.Index(ids, partition.replicaIDs[0])
		if i < 0 {
			return nil
		}
		assignments = append(assignments, shell.Commandf(`{"topic":"%s","partition":%d,"replicas":[%d,%d]}`,
			partition.topic, partition.number, ids[i], ids[(i+1)%len(ids)]))
	}

	node := c.responding[0].Node()
	return checks.Fixf("Create and run a reassignment plan that adds a second replica to each partition. Kafka copies the "+
		"partitions in the background.").
		RunOn(node, "cat > %s <<'EOF' &&\n{\"version\":1,\"partitions\":[\n%s\n]}\nEOF\n%s", planFile, shell.Join(",\n", assignments...),
			shell.Commandf("/opt/kafka/bin/kafka-reassign-partitions.sh --bootstrap-server %s --reassignment-json-file %s --execute",
				c.responding[0].server().String(), planFile))
}
