package services

import (
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/meshdef"
)

func TestBrokerRemediesFitTheNode(t *testing.T) {
	tests := map[string]string{
		"rabbitmq_alarms_free_disk_space_watermark": "grep -r disk_free_limit /etc/carbonio/message-broker/conf.d",
		"rabbitmq_alarms_memory_used_watermark":     "grep -r vm_memory_high_watermark /etc/carbonio/message-broker/conf.d",
		"rabbitmq_alarms_file_descriptor_limit":     "ss -tnp dst 127.78.9.9:10009",
	}

	for metric, want := range tests {
		server := httptest.NewServer(replyWith(200, metric+" 1\n"))
		t.Cleanup(server.Close)

		host := hostDialingOnly(server.Listener.Addr().String())
		host.Files = checkstest.FakeFiles(map[string]string{
			meshdef.Dir + "/carbonio-message-broker.hcl": carbonio.Output(
				"hcl/carbonio-message-broker", "127.78.0.18:10000", "127.78.9.9:10009"),
		})

		findings, _ := runCheck(t, brokerCheck, checkstest.Scope(checkstest.Node("a", "")), host)
		assert.Contains(t, checkstest.RenderFindings(findings), want)
	}
}

// The key of the lock is PREFIX/CLUSTER/startup_lock, and Carbonio's rabbitmq.conf has set both a prefix and none.
func TestLostBrokerTokenWithAnyLockPrefix(t *testing.T) {
	source := logSource{Unit: programs.Consul.Unit}
	linesWithKey := func(key string) string {
		return carbonio.Output("service-discoverd/broker-token", "rabbitmq/default/startup_lock", key)
	}

	for _, key := range []string{"rabbitmq/default/startup_lock", "carbonio-message-broker-clustered/default/startup_lock"} {
		if matches := findLogSignatures(linesWithKey(key), source); assert.Len(t, matches, 1, key) {
			assert.Equal(t, lostBrokerTokenSignature.pattern, matches[0].Pattern)
		}
	}
	assert.Empty(t, findLogSignatures(linesWithKey("carbonio-files/db-password"), source))
}
