package directory

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/internal/read/haproxy"
)

func TestFailingWritesAreNotPredicted(t *testing.T) {
	const prediction = "only one LDAP master is writable, and losing it would make the directory read-only"

	for _, test := range []struct {
		refusing  int
		preferred haproxy.Server
		want      string
	}{
		{0, haproxy.Server{Name: "ldap-1"}, "LDAP writes are failing, because HAProxy on m sends them to a"},
		{1, haproxy.Server{Name: "ldap-1", Address: "b:389"}, "LDAP writes are failing, because HAProxy on m sends them to b"},
		{1, haproxy.Server{Name: "primary"}, "LDAP writes are failing for any client that uses b"},
		{0, haproxy.Server{}, "LDAP writes are failing for any client that uses a"},
		{0, haproxy.Server{Name: "ldap-2"}, prediction},
		{1, haproxy.Server{Name: "ldap-1"}, prediction},
	} {
		state := stateWithInventory(t, usedMaster("a", "1", "b"), usedMaster("b", "2", "a"))
		state.Members[test.refusing].Config.MultiMaster = false
		if test.preferred.Name != "" {
			state.preferredBackends["m"] = test.preferred
		}

		finding, clusters := state.judgeFailureTolerance()
		assert.Equal(t, test.want, finding.Message.String())
		assert.Equal(t, test.want == prediction, len(clusters) == 2, "only a prediction has a cluster of writers")
	}
}
