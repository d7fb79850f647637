package runstate

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/errorlines"
)

func TestACrashExplainsOnlyUntilItIsOutlived(t *testing.T) {
	linesAfter := func(restarts int, uptime time.Duration) errorlines.Lines {
		unit := systemd.UnitDetails{Name: programs.Kafka.UnitFile(), Active: "active", Restarts: restarts, For: uptime}
		history := History{ErrorLines: errorlines.Lines{"FATAL: reason"}, LongestUptime: new(time.Minute)}
		return Node{Units: []systemd.UnitDetails{unit}, Histories: map[string]History{programs.Kafka.Unit: history}}.CrashLines(programs.Kafka)
	}

	assert.NotEmpty(t, linesAfter(1, 90*time.Second))
	assert.Empty(t, linesAfter(1, 3*time.Minute))
	assert.Empty(t, linesAfter(0, time.Second), "whoever has started it may have corrected the cause")
}
