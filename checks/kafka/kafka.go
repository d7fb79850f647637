// Package kafka checks the Kafka cluster that replicates mailboxes: that every broker works, that the brokers agree,
// and how many of them can be lost.
//
// One probe (observe.go) connects to every broker and requests its metadata, configuration, log directories and KRaft
// quorum, through the minimal client in wire.go. The results are grouped into one clusterState for each node that ran
// the probe (state.go), and each state is judged separately. Start reading at judgeKafka in judge.go.
// local_broker.go adds what a broker's own node knows about its failure, and remote_*.go what differs from outside.
// silent_members.go decides whether a member that has not answered runs.
//
// ISR stands for the in-sync replicas of a partition. Before Carbonio 25.9 ZooKeeper elects the controller. Since
// then the brokers elect it themselves, with KRaft. In other clusters the voters may be separate controllers, which are
// no brokers (state_controllers.go). A broker is fenced if it is registered, but the controller has lost touch with it.
package kafka

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/probe/responsetime"
	"carbonio-check/internal/words/limits"
	"carbonio-check/platform"
)

// Module holds the Kafka checks and their judge.
var Module = &checks.Module{
	Name:        "kafka",
	Topic:       "Kafka",
	Checks:      allChecks,
	Settings:    []checks.AnySetting{spaceFreeSetting},
	Judge:       judgeKafka,
	Summarize:   summarize,
	RemedyScope: checks.RemedyInCluster,
	SecondLook:  &checks.SecondLook{Program: "Kafka", Probe: brokerProbe, SilentMembers: findSilentMembers},
}

var allChecks = []*checks.Check{
	brokersCheck,
	advertisedAddressCheck,
	controllerCheck,
	quorumCheck,
	partitionsCheck,
	replicationFactorCheck,
	transactionLogCheck,
	spaceCheck,
	failureToleranceCheck,
}

const (
	// clusterTarget is the name that a finding shows in place of a node name if it is about the whole Kafka cluster.
	clusterTarget = "kafka"

	brokerPort           = 9092
	kafkaDataDir         = "/var/lib/queue/kafka/logs"
	serverPropertiesPath = "/opt/kafka/config/server.properties"

	// carbonioReplicationFactor is the number of copies that Carbonio keeps of each topic.
	carbonioReplicationFactor = 2

	transactionLogTopic = "__transaction_state"
	kraftMetadataTopic  = "__cluster_metadata"
)

// The probe reads these keys from the configuration of brokers and topics.
const (
	processRolesConfigKey = "process.roles"         // Only brokers that run with KRaft have process roles.
	authorizerConfigKey   = "authorizer.class.name" // Carbonio's setup configures no authorizer.

	listenersConfigKey            = "listeners"
	advertisedListenersConfigKey  = "advertised.listeners"
	bootstrapControllersConfigKey = "controller.quorum.bootstrap.servers"

	kraftSessionTimeoutConfigKey     = "broker.session.timeout.ms"
	zooKeeperSessionTimeoutConfigKey = "zookeeper.session.timeout.ms"

	// When set on a broker, this key is the default for all topics.
	minISRConfigKey                 = "min.insync.replicas"
	defaultReplicationConfigKey     = "default.replication.factor"
	transactionReplicationConfigKey = "transaction.state.log.replication.factor"
	transactionMinISRConfigKey      = "transaction.state.log.min.isr"
)

var spaceFreeSetting = &checks.Setting[float64]{
	Key:     "policy.kafka_free",
	Default: 10,
	Unit:    "percent",
	Doc:     "A warning is reported if a Kafka broker has less free disk space than this.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(0.0, 100.0),
}

var brokerProbe = &checks.Probe[brokerParams, brokerData]{
	Kind:    "broker",
	Targets: brokerTargets,
	Observe: observeBroker,
}

var (
	brokerProbeList = []checks.AnyProbe{brokerProbe}
	healthPhaseOnly = []checks.Phase{checks.Health}

	// clientComponents lists the components whose nodes are allowed to reach the broker port.
	clientComponents = []platform.Component{platform.ComponentKafka, platform.ComponentMailstore}
)

var brokersCheck = &checks.Check{
	ID:       checks.KafkaBrokersID,
	Title:    "Every Kafka broker responds and has the expected ID",
	Headline: checks.Headline{Problem: "Kafka is not serving clients", Repair: "Kafka serves clients again"},
	Why: "Mailstores replicate mailbox changes through Kafka, so a missing broker reduces redundancy and can interrupt " +
		"replication. A broker that uses another broker's ID cannot join the cluster. " + responsetime.Rule,
	Manual: "/opt/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server svc1.example.com:9092 | grep 9092\n" +
		"systemctl status carbonio-kafka.service",
	Remedy:     checks.Fixf("Check Kafka's status and log on that node.").Inspect("%s", showStatusCommand),
	Sources:    []platform.Source{platform.SourceManualHAStatus, platform.SourceManualHAConfiguration},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{brokerProbe, localBrokerProbe},
	Limits: []string{
		limits.SlowMembers,
		"If Kafka lists a broker that does not respond, the run waits until Kafka drops it or hears from it again. That takes " +
			"a few seconds with KRaft, and a little longer than the session timeout with ZooKeeper. The command outages does not wait.",
		"With ZooKeeper, a broker counts as up if it is still listed after its session timeout. If ZooKeeper's leader stops " +
			"at the same moment, a dead broker can stay listed for longer.",
		"In a remote run, a broker that Kafka has already dropped, and that neither votes nor holds a replica, fails only if " +
			"you name it. Otherwise it is a note.",
		"Before Kafka 4.0, and with ZooKeeper, the cluster does not list its stopped brokers. One that holds a replica may then " +
			"be known only by its ID, and there is no note about the others.",
		limits.Sentence("The check reads clusters of up to about %v partitions with three replicas each. For a larger one, "+
			"the result is unknown.", maxPartitions),
		"With --servers, a typed server that has the ID of a listed broker counts as another address of that broker. To find " +
			"a duplicate ID, name both servers.",
	},
}

var advertisedAddressCheck = &checks.Check{
	ID:       "kafka.advertised",
	Title:    "Every Kafka broker advertises its node's fully qualified name",
	Headline: checks.Headline{Problem: "Kafka's advertised address does not work", Repair: "Kafka's advertised address works again"},
	Why: "Mailstores cannot reach a broker if its advertised name resolves to the wrong host or does not resolve. A client " +
		"first connects to any broker and is then redirected to the advertised names. A wrong name therefore breaks the connection even if every port is " +
		"open.",
	Manual: "/opt/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server svc1.example.com:9092 | grep 9092\n" +
		"getent ahosts svc1.example.com   # on every mailstore",
	Remedy: checks.Fixf(
		"On that node, set the PLAINTEXT entry of advertised.listeners in %s to the node's fully qualified name, and restart %s.",
		serverPropertiesPath, programs.Kafka.UnitFile()),
	Sources: []platform.Source{
		platform.SourceHAPlaybook.WithDetail("server.properties"),
		platform.SourceManualActiveReplica,
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     brokerProbeList,
	Needs:      []*checks.Check{brokersCheck},
}

var controllerCheck = &checks.Check{
	ID:       "kafka.controller",
	Title:    "All Kafka brokers belong to one cluster and report the same controller",
	Headline: checks.Headline{Problem: "Kafka has no agreed controller", Repair: "Kafka has one controller again"},
	Why: "If the brokers form separate clusters or follow different controllers, replicated mailbox changes can be lost. " +
		"The controller chooses the leader of every partition.",
	Manual: "/opt/kafka/bin/kafka-metadata-quorum.sh --bootstrap-server svc1.example.com:9092 describe --status\n" +
		"grep cluster.id /var/lib/queue/kafka/logs/meta.properties",
	Remedy: checks.Fixf("Compare the cluster ID on every broker, and read the log of the broker whose ID differs.").
		Inspect("%s\n%s", showClusterIDCommand, showJournalCommand),
	Sources:    []platform.Source{platform.SourceHAPlaybook.WithDetail("all logs are formatted with one cluster ID")},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     brokerProbeList,
	Needs:      []*checks.Check{quorumCheck},
}

var quorumCheck = &checks.Check{
	ID:       "kafka.quorum",
	Title:    "The KRaft quorum has a leader, and every voter keeps up with it",
	Headline: checks.Headline{Problem: "Kafka's quorum lacks a voter", Repair: "Kafka's quorum is complete again"},
	Why: "Without a majority of controllers, Kafka cannot create topics or recover from a broker failure. A controller that lags " +
		"behind the leader cannot take over if the leader fails.",
	Manual: "/opt/kafka/bin/kafka-metadata-quorum.sh --bootstrap-server svc1.example.com:9092 describe --replication",
	Remedy: checks.Fixf("Read the log on every broker, and check that each broker can reach port 9093 on the other brokers.").Inspect("%s", showJournalCommand),
	Sources: []platform.Source{
		platform.SourceHAPlaybook.WithDetail("server.properties"),
		platform.SourcePolicy.WithDetail("the time since the last fetch"),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     brokerProbeList,
	Limits: []string{
		"If no controller responds to two requests, the quorum counts as lost only if most voters are down. It is unknown if " +
			"they run but cannot reach each other, or if this machine can reach none of the separate controllers.",
		"A separate controller counts as up once the leader has had a new fetch from it, which adds over a second to a run. " +
			"With a --timeout below the default, one that has only just stopped can be missed.",
		"Where some brokers vote, a separate controller that the leader has never heard from is taken for a broker.",
	},
}

var partitionsCheck = &checks.Check{
	ID:       "kafka.partitions",
	Title:    "Every partition has a leader, and all its replicas are in sync",
	Headline: checks.Headline{Problem: "Kafka partitions are out of sync", Repair: "Kafka's partitions are in sync again"},
	Why: "Mailbox replication stops if a partition has no leader, and the next failure can lose data if replicas are out " +
		"of sync. Replicas that are still being created by a partition reassignment are not reported as a problem.",
	Manual: "/opt/kafka/bin/kafka-topics.sh --bootstrap-server svc1.example.com:9092 --describe --under-replicated-partitions\n" +
		"/opt/kafka/bin/kafka-topics.sh --bootstrap-server svc1.example.com:9092 --describe --unavailable-partitions",
	Limits: []string{
		"Since 3.7, Kafka accepts writes to a partition that has fewer replicas than min.insync.replicas, if all are in sync. " +
			"The check assumes such a Kafka with KRaft, and an older one with ZooKeeper.",
	},
	Remedy:     listUnhealthyPartitionsRemedy(localBrokerAddress),
	Sources:    []platform.Source{platform.SourceKafkaDocs, platform.SourceHAPlaybook},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     brokerProbeList,
}

var replicationFactorCheck = &checks.Check{
	ID:       "kafka.replication",
	Title:    "Every topic has at least two copies",
	Headline: checks.Headline{Problem: "Kafka keeps only one copy of topics", Repair: "Kafka now keeps two copies of topics"},
	Why: "A topic with only one copy is unavailable while its broker is down, and is lost if that broker's disk fails. " +
		"Carbonio keeps two copies of each topic across three brokers.",
	Manual: "/opt/kafka/bin/kafka-topics.sh --bootstrap-server svc1.example.com:9092 --describe | grep 'ReplicationFactor: 1'",
	Remedy: checks.Fixf(
		"Add a second replica to each partition with Kafka's reassignment tool, and set default.replication.factor to 2 in %s.",
		serverPropertiesPath),
	Sources: []platform.Source{
		platform.SourceHAPlaybook.WithDetail("server.properties: default.replication.factor=2"),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     brokerProbeList,
}

var transactionLogCheck = &checks.Check{
	ID:       "kafka.transactions",
	Title:    "Kafka transactions can be committed",
	Headline: checks.Headline{Problem: "Kafka cannot commit transactions", Repair: "Kafka commits transactions again"},
	Why: "Clients cannot commit transactions while their partition of the transaction log has too few replicas in sync. " +
		"Carbonio requires both copies to be in sync (transaction.state.log.min.isr), so losing any broker stops some " +
		"transactions.",
	Manual: "/opt/kafka/bin/kafka-topics.sh --bootstrap-server svc1.example.com:9092 --describe --topic __transaction_state",
	Remedy: listTransactionLogRemedy(localBrokerAddress),
	Sources: []platform.Source{
		platform.SourceHAPlaybook.WithDetail("server.properties: transaction.state.log.min.isr=2"),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     brokerProbeList,
}

var spaceCheck = &checks.Check{
	ID:       "kafka.space",
	Title:    "Every Kafka broker has free disk space",
	Headline: checks.Headline{Problem: "Kafka is short of disk space", Repair: "Kafka has free disk space again"},
	Why: "A broker shuts down when its disk is full, which interrupts mailbox replication. " +
		"In Kafka 3.3 and later, brokers report their free disk space, so this check can also run on a mailstore.",
	Manual: "df -h " + kafkaDataDir + "   # on every broker",
	Remedy: checks.Fixf("Enlarge the disk. A shorter retention deletes messages, so use it only while every mailbox replica "+
		"is up to date. Do not delete Kafka's files manually.").
		Inspect("df -h %[1]s\ndu -sh %[1]s/* | sort -h | tail", kafkaDataDir),
	Sources:    []platform.Source{cite.Settings(spaceFreeSetting)},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     brokerProbeList,
	Limits: []string{
		"For a broker older than Kafka 3.3, run storage.space on its node instead.",
	},
}

var failureToleranceCheck = &checks.Check{
	ID:       "kafka.tolerance",
	Title:    "Kafka can survive the loss of one more broker",
	Headline: checks.Headline{Problem: "Kafka has no broker to spare", Repair: "Kafka is redundant again"},
	Why:      "Without redundancy, the next failure or reboot of a broker stops mailbox replication.",
	Manual: "/opt/kafka/bin/kafka-topics.sh --bootstrap-server svc1.example.com:9092 --describe\n" +
		"/opt/kafka/bin/kafka-metadata-quorum.sh --bootstrap-server svc1.example.com:9092 describe --status",
	Remedy:     findLaggingReplicasRemedy(localBrokerAddress),
	Sources:    []platform.Source{platform.SourceManualActiveReplica, platform.SourcePolicy},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{brokerProbe, standbyPort.Probe},
	Clusters:   true,
	Limits:     []string{limits.OwnConnections, limits.Spares},
}
