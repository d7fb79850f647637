package errorlines

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/internal/model/programs"
)

// The lines are those of Consul 1.13. It logs the last one for our probe of its UDP port.
func TestLastErrorIsNotOneThatOurProbesCause(t *testing.T) {
	const ownError = `[ERROR] agent.anti_entropy: failed to sync remote state: error="No known Consul servers"`

	var journal string
	for _, message := range []string{
		`[ERROR] agent: error handling service update: error="error watching service config: No known Consul servers"`,
		ownError,
		"[ERROR] agent.client.memberlist.lan: memberlist: UDP packet too short (65536 bytes) from=10.0.0.11:39440",
	} {
		journal += time.Now().Format(time.RFC3339) + " a consul[7]: " + message + "\n"
	}
	run := func(context.Context, string, ...string) (string, error) { return carbonio.NewestFirst(journal), nil }

	host := checks.Host{Run: run, Machine: checkstest.FakeMachine{}}
	assert.Equal(t, Lines{ownError}, LastError(t.Context(), host, SourceOf(programs.Consul), time.Minute))
}
