package services

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The log lines come from Patroni's ha.py, from Kafka's BrokerMetadataCheckpoint, KafkaServer and
// MetaPropertiesEnsemble, and from slapd 2.5.
func TestWhyAClusterMemberDoesNotStart(t *testing.T) {
	for line, unit := range map[string]string{
		"CRITICAL: system ID mismatch, node svc2 belongs to a different cluster: 7710749343399671636 != 7710749343399671701":          "patroni",
		"KafkaException: No `meta.properties` found in /var/lib/queue (have you run `kafka-storage.sh` to format the directory?)":     "carbonio-kafka",
		"java.lang.RuntimeException: No readable meta.properties files found.":                                                        "carbonio-kafka",
		"The Cluster ID a doesn't match stored clusterId Some(b) in meta.properties. The broker is trying to join the wrong cluster.": "carbonio-kafka",
		"java.lang.RuntimeException: Invalid cluster.id in: /var/lib/queue/meta.properties. Expected a, but read b":                   "carbonio-kafka",
		`mdb_db_open: database "" cannot be opened: Permission denied (13). Restore from backup!`:                                     "carbonio-openldap",
	} {
		require.Len(t, findSignatures(line, logSource{Unit: unit}, time.Time{}), 1, line)
	}
	require.Empty(t, findSignatures("WARN No meta.properties file under dir /var/lib/queue/meta.properties", logSource{Unit: "carbonio-kafka"}, time.Time{}), "the first start")
}
