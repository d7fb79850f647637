package system

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/judge/pernode"
)

func TestOnlyANewKillIsAnotherEvent(t *testing.T) {
	var origin checks.Origin
	for result := range oomKillsProbe.Results(checks.NewObservations(checkstest.ReadCase(t, Module, "resources-exhausted").Seen)) {
		origin = result.Origin
	}

	identify := func(later time.Duration, kills ...oomKill) string {
		result := pernode.Result[oomKillsData]{Origin: origin, Data: oomKillsData{SinceBoot: new(uint64(len(kills)))}}
		result.At = result.At.Add(later)
		for _, kill := range kills {
			result.Data.Logged = append(result.Data.Logged, oomKill{kill.Victim, kill.Age + later})
		}

		finding := judgeOOMKills(result)
		return finding.Message.WithoutAmounts() + finding.Evidence["seen"].WithoutAmounts() + finding.Evidence["last kill"].WithoutAmounts()
	}
	clamd, java := oomKill{"clamd", 20 * time.Hour}, oomKill{"java", time.Hour}

	assert.Equal(t, identify(0, clamd, java), identify(15*time.Hour, clamd, java))
	assert.NotEqual(t, identify(0, clamd, java), identify(0, clamd, java, java))
}
