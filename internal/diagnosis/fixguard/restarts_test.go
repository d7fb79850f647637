package fixguard

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/x/xslices"
)

func TestAtMostOneMemberRestartsWithoutADecision(t *testing.T) {
	const noSpare = "no other server is confirmed"

	// The cluster needs two of the members a, b and c, and a is its leader.
	for name, test := range map[string]struct{ able, restarting, pasted, caution string }{
		"one member":                  {"a b c", "a", "a", ""},
		"all members":                 {"a b c", "a b c", "b", "first b, then c, then a."},
		"no spare":                    {"a b", "b", "", noSpare},
		"the member that is no spare": {"a b", "c", "c", ""},
		"an unchecked cluster":        {"", "b", "", noSpare},
	} {
		var reports []checks.Cluster
		if test.able != "" {
			reports = []checks.Cluster{{Service: "Kafka", Members: []string{"a", "b", "c"}, Able: strings.Fields(test.able), Needs: 2, Leader: "a"}}
		}
		findings := xslices.Map(strings.Fields(test.restarting), func(node string) checks.Finding {
			return checks.Finding{Vantage: node, Remedy: apply.AsRestartIn("Kafka", checks.Fixf("Restart it.").RunHere("stop &&\nstart"))}
		})

		orderRestarts(reports, findings)

		for _, finding := range findings {
			step := finding.Remedy[0]
			if finding.Vantage == test.pasted {
				assert.Equal(t, "stop &&\nstart", step.Run, name)
				continue
			}
			assert.Equal(t, "# stop &&\n# start", step.Run, name)
			assert.Equal(t, step.Run, step.ByHand().Commands, name)
			assert.Contains(t, step.Summary, test.caution, name)
		}
	}
}
