package kafka

// This file explains a broker that is down by what its own node knows.

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/localserver"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

var localBrokerProbe = &checks.LocalProbe[localBrokerData]{
	Kind:     "local-broker",
	Optional: true,
	Root:     checks.RootForJournal,
	Targets:  localserver.Targets(platform.ComponentKafka),
	Observe:  observeLocalBroker,
	Certain:  checks.AlwaysConclusive[localBrokerData],
}

// localBrokerData describes the local broker. Observations of 0.6.0 and earlier lack its state.
type localBrokerData struct {
	localserver.Data
	// HasFailed is set if the last run of a broker that does not run was a failure.
	HasFailed bool `json:"has_failed,omitempty"`
	// IsLogDirEmpty is set if the broker uses Carbonio's log directory, and that holds neither metadata nor partitions.
	IsLogDirEmpty bool `json:"is_log_dir_empty,omitempty"`
}

func observeLocalBroker(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (localBrokerData, error) {
	server, err := localserver.Observe(ctx, host, programs.Kafka)
	if err != nil {
		return localBrokerData{}, err
	}

	data := localBrokerData{Data: server, HasFailed: server.State == runstate.Crashing, IsLogDirEmpty: isLogDirEmpty(host)}
	if server.State == runstate.Stopped { // Somebody may have stopped it because it kept failing.
		data.ErrorLines, data.HasFailed = errorlines.OfFailedRun(ctx, host, errorlines.SourceOf(programs.Kafka))
	}
	return data, nil
}

var logDirsPattern = lazyregexp.New(`(?m)^\s*log\.dirs\s*=\s*(\S+)`)

func isLogDirEmpty(host checks.Host) bool {
	properties, _ := host.ReadFile(serverPropertiesPath) // Without the file, the directory is not known.
	settings := logDirsPattern.FindAllStringSubmatch(properties, -1)
	if len(settings) == 0 || strings.TrimSuffix(settings[len(settings)-1][1], "/") != kafkaDataDir {
		return false
	}

	entries, err := fs.ReadDir(host.Files, strings.TrimPrefix(kafkaDataDir, "/"))
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	return xslices.All(entries, func(entry fs.DirEntry) bool { return entry.Name() == ".lock" || entry.Name() == "lost+found" })
}

// explainStoppedBroker returns the failure of a broker that refuses connections, with what its node knows about it.
func (c clusterState) explainStoppedBroker(failure checks.Finding, broker brokerState) checks.Finding {
	node := broker.Node()
	local, isObserved := c.localBrokers[node]
	failure.Units = []string{programs.Kafka.Unit}

	switch {
	case local.IsLogDirEmpty && c.mode == modeKRaft && len(c.responding) > len(c.foreign):
		failure.Message = checks.Textf("the Kafka broker on %s cannot start because its log directory is empty", node)
		failure = headline.Mark(failure, "Kafka's log directory is empty", "Kafka serves clients again")
		failure.ExplainsUnits = true
		return failure.WithRemedy(c.emptyStorageRemedy(node))
	case local.IsLogDirEmpty:
		return failure.WithRemedy(c.emptyStorageRemedy(node))
	case c.mode == modeKRaft && len(c.responding) > 0 && slices.ContainsFunc(local.ErrorLines, isAboutClusterID):
		failure.Message = checks.Textf("Kafka on %s has not joined its cluster because it has another cluster ID", node)
		failure.ExplainsUnits = true
		return markOtherClusterID(failure).WithRemedy(c.otherClusterIDRemedy(node))
	case local.IsNew && len(local.ErrorLines) == 0:
		start := localserver.ReportStart(brokersCheck, broker, programs.Kafka, node)
		if len(local.LastCrash.ErrorLines) > 0 {
			start.Message = checks.Textf("Kafka on %s is starting again after a crash; check again in a minute", node)
		}
		return fault.MarkStopped(start, node, brokerPort, controllerPort)
	case local.Runs():
		failure.Message = checks.Textf("Kafka on %s is running, but refuses connections", node)
		if c.isAlive(broker) == cluster.No {
			failure.Message = checks.Textf("Kafka on %s is running, but has not joined its cluster", node)
		}
		return failure.WithRemedy(localserver.RefusalRemedy(programs.Kafka, c.scope.Vantage(node), brokerPort))
	case local.HasFailed:
		return failure.WithRemedy(checks.Fixf("Read Kafka's log to see why it failed, and correct the cause.").
			InspectOn(node, "%s", showJournalCommand).
			Then(checks.Fixf("Then restart Kafka.").RunOn(node, "%s", programs.Kafka.Command(c.scope.Vantage(node).OS, programs.Restart))))
	case isObserved && local.State == "":
		return failure.WithRemedy(showStatusRemedy(node))
	}
	return failure
}

// isAboutClusterID reports whether a log line has the error with which KRaft's controllers refuse a stranger.
func isAboutClusterID(line string) bool { return strings.Contains(line, "INCONSISTENT_CLUSTER_ID") }

// otherClusterIDRemedy returns the remedy for a broker that was formatted for another cluster. Its topics are unknown, and
// the others may be the rebuilt ones, so a person decides.
func (c clusterState) otherClusterIDRemedy(node string) checks.Remedy {
	clusterID := c.responding[0].ClusterID
	compare := checks.Fixf("Find out whether this broker or the others were rebuilt. Their cluster ID is %s.", clusterID).
		InspectOn(node, "%s\nls %s", showClusterIDCommand, kafkaDataDir)
	if !c.hasAllDataWithout(node) || len(c.foreign) > 0 {
		return compare.Then(checks.Fixf("Format no broker yet, because the others may not have all of the data."))
	}

	return compare.Then(checks.Fixf("If this one was rebuilt, format it with that ID. It then copies its partitions from %s. "+
		"Its current data is kept in %s.", english.List(cluster.NodeNames(c.responding)), movedDataDir).
		RunOn(node, "%s", safecmd.Commented(reformatCommand(clusterID))))
}

// emptyStorageRemedy returns the remedy for a broker whose log directory is empty. A disk that is not mounted looks the
// same, so the commands that start the broker without its data are a comment. They are left out if its data may be the
// only copy, because the other replicas of a partition discard whatever their leader lacks.
func (c clusterState) emptyStorageRemedy(node string) checks.Remedy {
	findDisk := checks.Fixf("Check that the disk for %s is mounted.", kafkaDataDir).InspectOn(node, "findmnt --real")
	if !c.hasAllDataWithout(node) || len(c.foreign) > 0 {
		return findDisk.Then(checks.Fixf("Recover this broker's data before you format the directory or start Kafka, " +
			"because the other brokers may not have all of it."))
	}

	start := fix.StartUnit{Unit: programs.Kafka.UnitFile()}.Command()
	if c.mode == modeKRaft {
		start = shell.Join(" && ", fix.AsUser("carbonio-queue", "/opt/kafka/bin/kafka-storage.sh format --ignore-formatted -t %s -c %s",
			c.responding[0].ClusterID, serverPropertiesPath), start)
	}
	return findDisk.Then(checks.Fixf("If the data is really lost, uncomment and run this line. The broker then joins with "+
		"an empty directory, and copies its partitions from %s.", english.List(cluster.NodeNames(c.responding))).
		RunOn(node, "# %s", start))
}
