package services

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The log lines come from Patroni's ha.py, from Kafka's BrokerMetadataCheckpoint, KafkaServer and
// MetaPropertiesEnsemble, and from slapd 2.5.
func TestWhyAClusterMemberDoesNotStart(t *testing.T) {
	tests := []struct {
		line string
		unit string
	}{
		{
			line: "CRITICAL: system ID mismatch, node svc2 belongs to a different cluster: 7710749343399671636 != 7710749343399671701",
			unit: "patroni",
		},
		{
			line: "KafkaException: No `meta.properties` found in /var/lib/queue (have you run `kafka-storage.sh` to format the directory?)",
			unit: "carbonio-kafka",
		},
		{
			line: "java.lang.RuntimeException: No readable meta.properties files found.",
			unit: "carbonio-kafka",
		},
		{
			line: "The Cluster ID a doesn't match stored clusterId Some(b) in meta.properties. The broker is trying to join the wrong cluster.",
			unit: "carbonio-kafka",
		},
		{
			line: "java.lang.RuntimeException: Invalid cluster.id in: /var/lib/queue/meta.properties. Expected a, but read b",
			unit: "carbonio-kafka",
		},
		{
			line: `mdb_db_open: database "" cannot be opened: Permission denied (13). Restore from backup!`,
			unit: "carbonio-openldap",
		},
	}

	for _, test := range tests {
		require.Len(t, findLogSignatures(test.line, logSource{Unit: test.unit}, time.Time{}), 1, test.line)
	}

	require.Empty(t,
		findLogSignatures("WARN No meta.properties file under dir /var/lib/queue/meta.properties",
			logSource{Unit: "carbonio-kafka"}, time.Time{}), "the file is expected to be missing at the first start")
}
