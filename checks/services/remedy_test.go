package services

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
)

func TestNoPlaybookStartsAStoppedUnit(t *testing.T) {
	host := hostWithUnits(nil, unitInState("switched-off", "carbonio-postfix.service", "WantedBy=multi-user.target"))

	findings, _ := runCheck(t, unitsCheck, checkstest.Scope(checkstest.Node("a", "")), host)

	require.Len(t, findings, 1)
	assert.Contains(t, findings[0].Remedy.String(), "on purpose")
	for _, step := range findings[0].Remedy {
		assert.Nil(t, step.Automation)
	}
}

func TestMaskedUnitsAreNeverEnabled(t *testing.T) {
	const masked = "LoadState=masked\nUnitFileState=masked"
	target := unitInState("switched-off", "carbonio-mta.target", masked)
	scope := checkstest.Scope(checkstest.Node("a", ""))

	tests := map[string]struct {
		check *checks.Check
		units []string
	}{
		"a running service of a masked target": {
			startAtBootCheck, []string{target, carbonio.RunningUnit("carbonio-postfix.service", "carbonio-mta.target")},
		},
		"a service that was masked while it ran": {
			startAtBootCheck, []string{carbonio.RunningUnit("carbonio-postfix.service", "multi-user.target", masked)},
		},
		"a stopped service of a masked target": {
			unitsCheck,
			[]string{target, unitInState("switched-off", "carbonio-postfix.service", "WantedBy=carbonio-mta.target")},
		},
		"the only target is masked": {serviceManagerCheck, []string{target}},
	}

	for name, test := range tests {
		findings, _ := runCheck(t, test.check, scope, hostWithUnits(nil, test.units...))
		require.Len(t, findings, 1, name)

		remedy := findings[0].Remedy
		assert.Contains(t, remedy.String(), "systemctl unmask", name)
		assert.NotContains(t, remedy.String(), "systemctl enable", name)
		assert.Nil(t, remedy[0].Automation, name)
	}
}
