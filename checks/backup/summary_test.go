package backup

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks/checkstest"
)

func TestTheSummaryDoesNotCallAnArchiveAScan(t *testing.T) {
	recorded := checkstest.ReadCase(t, Module, "one_in_trouble")
	for i, observation := range recorded.Seen {
		if observation.Kind == smartScanProbe.Kind {
			recorded.Seen[i].Data = []byte("{}")
		}
	}

	findings, _ := checkstest.RunJudge(Module, recorded.Scope, recorded.Seen)
	assert.Contains(t, Module.Summarize(recorded.Scope, findings, nil), "last SmartScan archive ")
}
