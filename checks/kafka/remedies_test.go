package kafka

import (
	"io/fs"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
)

func TestPropertiesKeepTheirFirstBackup(t *testing.T) {
	const original = "default.replication.factor=1\n"
	disk := checkstest.NewDisk(t, map[string]string{serverPropertiesPath[1:]: original})

	for range 2 {
		disk.RunRemedy(t, raiseDefaultReplicationRemedy("svc1.example.com", defaultReplicationConfigKey).String())
	}

	backup, err := fs.ReadFile(disk.Files(), serverPropertiesPath[1:]+".before-fix.bak.~1~")
	require.NoError(t, err)
	assert.Equal(t, original, string(backup))
}

func TestStorageOfAnotherClusterIsNotMoved(t *testing.T) {
	remedy := reformatStorageRemedy(brokerState{ClusterID: "wrong"}, "right")

	for clusterID, wantMoved := range map[string]bool{"wrong": true, "right": false} {
		disk := checkstest.NewDisk(t, map[string]string{kafkaDataDir[1:] + "/meta.properties": "cluster.id=" + clusterID + "\n"})
		disk.RunRemedy(t, remedy.String()+"\ntrue", "set +e", "runuser() { :; }")

		_, err := fs.Stat(disk.Files(), kafkaDataDir[1:]+".other/meta.properties")
		assert.Equal(t, wantMoved, err == nil, clusterID)
	}
}

func TestBrokerWithTheOnlyCopyIsNotFormatted(t *testing.T) {
	state := clusterState{
		mode:       modeKRaft,
		quorum:     &metadataQuorum{},
		responding: []brokerState{{ClusterID: "right"}},
		partitions: []partitionState{{hasLeader: true, liveISR: []string{"svc1"}}, {reportedISR: []string{"svc3"}}},
	}
	assert.NotContains(t, state.emptyStorageRemedy("svc3").String(), "kafka-storage")

	state.partitions = state.partitions[:1]
	assert.Contains(t, state.emptyStorageRemedy("svc3").String(), "kafka-storage")
}
