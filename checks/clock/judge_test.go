package clock

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
)

func TestTimeZoneRemedyIsAutomatedOnlyForASafeMajority(t *testing.T) {
	tests := map[string]struct {
		zones []string
		want  bool
	}{
		"two of three":    {[]string{"Europe/Rome", "Europe/Rome", "UTC"}, true},
		"one of two":      {[]string{"Europe/Rome", "UTC"}, false},
		"unsafe to paste": {[]string{"Europe/Rome; true", "Europe/Rome; true", "UTC"}, false},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var nodes []nodeClock
			for _, zone := range test.zones {
				nodes = append(nodes,
					nodeClock{name: "node", basis: checks.Inferred("node"), machine: clockStateData{Timedatectl: map[string]string{"Timezone": zone}}})
			}

			remedy := compareTimeZones(nodes)[0].Remedy
			require.Equal(t, test.want,
				slices.ContainsFunc(remedy, func(step checks.Step) bool { return step.Automation != nil }))
		})
	}
}
