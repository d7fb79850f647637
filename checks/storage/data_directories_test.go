package storage

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestFilesystemsOfDataStores(t *testing.T) {
	files := checkstest.FakeFiles(map[string]string{
		"proc/self/mountinfo": `30 1 8:1 / / rw - ext4 /dev/sda1 rw
31 30 8:2 / /var/lib/postgresql/16/main rw - ext4 /dev/sda2 rw
32 30 8:3 / /srv/wal rw - ext4 /dev/sda3 rw
33 30 8:4 / /srv/tables rw - xfs /dev/sda4 rw
34 30 8:5 / /var/lib/postgresql/snapshot ro - ext4 /dev/sda5 ro
35 30 8:6 / /var/lib/queue rw - ext4 /dev/sda6 rw
36 30 8:7 / /srv/kafka rw - ext4 /dev/sda7 rw
37 30 0:40 / /var/lib/service-discover rw - autofs systemd-1 rw
38 37 0:41 / /var/lib/service-discover rw - tmpfs tmpfs rw
39 30 8:8 / /var/lib/docker rw - ext4 /dev/sda8 rw
40 30 8:9 / /var/lib/carbonio-message-broker rw - ext4 /dev/sda9 rw
41 30 8:10 / /srv/queues rw - ext4 /dev/sda10 rw
42 30 8:11 / /var/lib/rabbitmq rw - ext4 /dev/sda11 rw
`,
		"var/lib/postgresql/16/main/base/1": "",
		"srv/wal/pg/000001":                 "",
		"srv/tables/PG_16":                  "",
		"var/lib/queue/zookeeper/myid":      "1",
		"opt/kafka/config/server.properties": "#log.dirs=/var/lib/docker\n" +
			"log.dirs=/var/lib/queue/kafka/logs, /srv/kafka/logs\n",
		"var/lib/queue/kafka/logs/meta.properties": "",
		"srv/kafka/logs/meta.properties":           "",
		"var/lib/service-discover/data/node-id":    "",

		"var/lib/carbonio-message-broker/mnesia/node":   "",
		"etc/carbonio/message-broker/rabbitmq-env.conf": "MNESIA_BASE=/srv/queues/mnesia\n",
		"srv/queues/mnesia/node":                        "",
		"var/lib/rabbitmq/mnesia/node":                  "", // This RabbitMQ is not Carbonio's.
	})
	files["var/lib/postgresql/16/main/pg_wal"] = symlinkTo("../../../../../srv/wal/pg")
	files["var/lib/postgresql/16/main/pg_tblspc/16384"] = symlinkTo("../../../../../../srv/tables")

	targets, err := filesystemTargets(singleNodeScope(), checks.Host{Files: files})
	require.NoError(t, err)

	got := map[string]filesystemParams{}
	for _, target := range targets {
		got[target.Name] = target.Ask
	}

	postgres := []checks.DataStore{checks.PostgresData}
	require.Equal(t, map[string]filesystemParams{
		"/":                                {"8:1", []checks.DataStore{}, false, nil},
		"/var/lib/postgresql/16/main":      {"8:2", postgres, true, nil},
		"/srv/wal":                         {"8:3", postgres, true, nil},
		"/srv/tables":                      {"8:4", postgres, true, nil},
		"/var/lib/postgresql/snapshot":     {"8:5", postgres, false, nil},
		"/var/lib/queue":                   {"8:6", []checks.DataStore{checks.KafkaData, checks.ZooKeeperData}, true, nil},
		"/srv/kafka":                       {"8:7", []checks.DataStore{checks.KafkaData}, true, nil},
		"/var/lib/service-discover":        {"0:41", []checks.DataStore{checks.ConsulData}, true, nil},
		"/var/lib/carbonio-message-broker": {"8:9", []checks.DataStore{checks.RabbitMQData}, true, nil},
		"/srv/queues":                      {"8:10", []checks.DataStore{checks.RabbitMQData}, true, nil},
	}, got)
}
