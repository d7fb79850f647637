package clock

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
)

func TestNoPlaybookChangesATimeZone(t *testing.T) {
	var nodes []nodeClock
	for _, zone := range []string{"Europe/Rome", "Europe/Rome", "UTC"} {
		nodes = append(nodes,
			nodeClock{name: "node", basis: checks.Inferred("node"), machine: clockStateData{Timedatectl: map[string]string{"Timezone": zone}}})
	}

	remedy := compareTimeZones(nodes)[0].Remedy

	require.Len(t, remedy, 1)
	require.Equal(t, "timedatectl set-timezone Europe/Rome", remedy[0].Run)
	require.Nil(t, remedy[0].Automation)
}
