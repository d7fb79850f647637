// Package zookeeper checks the ensemble that elects Kafka's controller before Carbonio 25.9: that it has one leader,
// and how many of its servers it can lose.
//
// One probe (observe.go) sends the command srvr to every server, and reads the registered brokers and the voters from
// the leader's AdminServer. The results are grouped into one ensembleState for each node that ran the probe
// (state.go), and each state is judged separately. Start reading at judgeEnsemble in judge.go.
package zookeeper

import (
	"carbonio-check/checks"
	"carbonio-check/internal/judge/localserver"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/probe/responsetime"
	"carbonio-check/internal/words/limits"
	"carbonio-check/platform"
)

// Module holds the ZooKeeper checks and their judge.
var Module = &checks.Module{
	Name:        "zookeeper",
	Topic:       "ZooKeeper",
	Checks:      allChecks,
	Judge:       judgeEnsemble,
	Summarize:   summary.Func(summarize),
	RemedyScope: checks.RemedyInCluster,
}

var allChecks = []*checks.Check{serverModeCheck, transactionLagCheck, registeredBrokersCheck, failureToleranceCheck}

// ensembleTarget is the name that a finding shows in place of a node name if it is about the whole ensemble.
const ensembleTarget = "zookeeper"

// A ZooKeeper server listens on these ports, according to zoo.cfg in Carbonio's HA setup.
const (
	clientPort      = 2181
	adminServerPort = 18080
)

var serverProbe = &checks.Probe[checks.NoParams, serverData]{
	Kind:    "server",
	Targets: serverTargets,
	Observe: observeServer,
}

var (
	serverProbeList = []checks.AnyProbe{serverProbe}
	healthPhaseOnly = []checks.Phase{checks.Health}

	// serverComponents lists the components whose nodes run the ZooKeeper checks. Only ZooKeeper nodes do, because the
	// client port is not meant for other nodes.
	serverComponents = []platform.Component{platform.ComponentZooKeeper}
)

var localServerProbe = localserver.NewProbe(programs.ZooKeeper, platform.ComponentZooKeeper)

var serverModeCheck = &checks.Check{
	ID:       "zookeeper.mode",
	Title:    "One ZooKeeper server is the leader, and all others are followers",
	Headline: checks.Headline{Problem: "ZooKeeper does not respond", Repair: "ZooKeeper responds again"},
	Why: "Kafka cannot recover from a broker failure unless a majority of ZooKeeper servers is working. A server that is " +
		"down or in standalone mode does not count toward the majority. " + responsetime.Rule,
	Manual: "echo srvr | nc svc1.example.com 2181\n/opt/zookeeper/bin/zkServer.sh status",
	Remedy: checks.Fixf("Check ZooKeeper's status and log on that node.").Inspect("%s", showStatusCommand(programs.ZooKeeper.UnitFile())),
	Sources: []platform.Source{
		platform.SourceManualHAStatus,
		platform.SourceHAPlaybookZooKeeper.WithDetail("zoo.cfg"),
	},
	Phases:     healthPhaseOnly,
	Components: serverComponents,
	Probes:     []checks.AnyProbe{serverProbe, localServerProbe},
	Limits:     []string{limits.SlowMembers},
}

var transactionLagCheck = &checks.Check{
	ID:       "zookeeper.agreement",
	Title:    "All ZooKeeper servers are in sync with the leader",
	Headline: checks.Headline{Problem: "ZooKeeper servers are out of sync", Repair: "ZooKeeper servers are in sync again"},
	Why:      "A follower that is far behind or ahead of its leader returns wrong data to Kafka and cannot take over.",
	Manual:   "echo srvr | nc svc1.example.com 2181 | grep Zxid   # on every server",
	Remedy: checks.Fixf("Read the log of the server that is out of sync. Back up its data directory "+
		"before you restart it, because it then replaces its data with the leader's.").
		Inspect("%s", showJournalCommand(programs.ZooKeeper.UnitFile())),
	Sources:    []platform.Source{platform.SourceZooKeeperDocs, platform.SourcePolicy.WithDetail("the maximum lag")},
	Phases:     healthPhaseOnly,
	Components: serverComponents,
	Probes:     serverProbeList,
}

var registeredBrokersCheck = &checks.Check{
	ID:       "zookeeper.brokers",
	Title:    "Every Kafka broker is registered with ZooKeeper",
	Headline: checks.Headline{Problem: "Kafka is missing from ZooKeeper", Repair: "Kafka is back in ZooKeeper"},
	Why: "A broker that is not registered is not part of the Kafka cluster and does not replicate any data, even if its port is " +
		"open.",
	Manual:     "/opt/zookeeper/bin/zkCli.sh -server 127.0.0.1:2181 ls /brokers/ids",
	Remedy:     checks.Fixf("Check the status and log of the missing broker.").Inspect("%s", showStatusCommand(programs.Kafka.UnitFile())),
	Sources:    []platform.Source{platform.SourceHAPlaybookZooKeeper, platform.SourceManualHAConfiguration},
	Phases:     healthPhaseOnly,
	Components: serverComponents,
	Probes:     serverProbeList,
}

var failureToleranceCheck = &checks.Check{
	ID:       "zookeeper.tolerance",
	Title:    "ZooKeeper can survive the loss of one more server",
	Headline: checks.Headline{Problem: "ZooKeeper has no server to spare", Repair: "ZooKeeper is redundant again"},
	Why: "Without redundancy, the next failure or reboot stops ZooKeeper, which Kafka depends on. ZooKeeper needs a " +
		"majority of its servers to work.",
	Manual: "echo srvr | nc svc1.example.com 2181 | grep Mode   # on every server",
	Remedy: checks.Fixf("Find the servers that are down. Do not restart any other server until all servers are running again.").
		Inspect("systemctl status %s", programs.ZooKeeper.UnitFile()),
	Sources:    []platform.Source{platform.SourceHAPlaybookZooKeeper.WithDetail("zoo.cfg"), platform.SourcePolicy},
	Phases:     healthPhaseOnly,
	Components: serverComponents,
	Probes:     []checks.AnyProbe{serverProbe, standbyPort.Probe},
	Clusters:   true,
	Limits:     []string{limits.OwnConnections, limits.Spares},
}
