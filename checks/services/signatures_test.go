package services

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/carbonio"
)

// upstreamLogLines come from Patroni's ha.py, from Kafka's BrokerMetadataCheckpoint, KafkaServer and
// MetaPropertiesEnsemble, and from slapd 2.5 and nginx 1.22.
var upstreamLogLines = map[logSource][]string{
	{Unit: "patroni"}: {
		"CRITICAL: system ID mismatch, node svc2 belongs to a different cluster: 7710749343399671636 != 7710749343399671701",
	},
	{Unit: "carbonio-kafka"}: {
		"KafkaException: No `meta.properties` found in /var/lib/queue (have you run `kafka-storage.sh` to format the directory?)",
		"java.lang.RuntimeException: No readable meta.properties files found.",
		"The Cluster ID a doesn't match stored clusterId Some(b) in meta.properties. The broker is trying to join the wrong cluster.",
		"java.lang.RuntimeException: Invalid cluster.id in: /var/lib/queue/meta.properties. Expected a, but read b",
	},
	{File: "/opt/zextras/log/nginx.log"}: {
		"2026/01/02 10:00:00 [alert] 9#9: 200 worker_connections are not enough",
		`2026/01/02 10:00:00 [crit] 9#9: *5 open() "/opt/zextras/data/tmp/nginx/client/0000000021" failed (13: Permission denied), client: 203.0.113.9`,
	},
}

// logSamples names the files in fixtures/carbonio that hold lines of each log.
var logSamples = map[logSource][]string{
	{Unit: "service-discover"}: {
		"service-discoverd/agent-listed", "service-discoverd/away-too-long", "service-discoverd/broker-token",
		"service-discoverd/directory-down", "service-discoverd/no-consul", "service-discoverd/server-not-listed",
		"service-discoverd/udp-blocked", "service-discoverd/wrong-password",
	},
	{Unit: "carbonio-message-broker"}:                    {"service-discoverd/broker-token"},
	{Unit: "carbonio-configd"}:                           {"configd/no-libbsd"},
	{Unit: "patroni"}:                                    {"postgres/collation-mismatch"},
	{File: "/opt/zextras/log/mailbox.log"}:               {"mailbox/no-database", "mailbox/wrong-database-owner"},
	{File: "/var/log/pending-setups"}:                    {"pending-setups/failed", "pending-setups/wrong-password"},
	{File: "/var/log/postgresql/postgresql-16-main.log"}: {"postgres/collation-mismatch-in-file"},
	{File: "/var/lib/pgsql/16/data/log"}:                 {"postgres/collation-mismatch-in-file"},
}

func TestEverySignatureMatchesALineOfItsSource(t *testing.T) {
	matched := map[logSource][]string{}
	requireOneMatch := func(source logSource, text string) {
		matches := findLogSignatures(text, source)
		if assert.Len(t, matches, 1, "%v: %s", source, text) {
			matched[source] = append(matched[source], matches[0].Pattern)
		}
	}

	for source, lines := range upstreamLogLines {
		for _, line := range lines {
			requireOneMatch(source, line)
		}
	}
	for source, names := range logSamples {
		for _, name := range names {
			requireOneMatch(source, carbonio.Output(name))
		}
	}

	for _, signature := range logSignatures {
		assert.Contains(t, matched[signature.log], signature.pattern, "no sample has this signature")
	}
}

func TestKafkasFirstStartIsNoFault(t *testing.T) {
	require.Empty(t,
		findLogSignatures("WARN No meta.properties file under dir /var/lib/queue/meta.properties",
			logSource{Unit: "carbonio-kafka"}), "the file is expected to be missing at the first start")
}
