package services

import (
	"context"
	"io/fs"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/provisioningtest"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/read/meshdef"
	"carbonio-check/platform"
)

// vendorNode returns a host with the units and mesh definitions of a sample in fixtures/carbonio/units.
// The states change some units, and are lines of properties.
// LDAP enables the given services, and cannot be read if there are none.
func vendorNode(sample string, states map[string]string, enabledServices ...string) checks.Host {
	var units, definitions []string
	for line := range strings.Lines(carbonio.Output("units/" + sample)) {
		fields := strings.Fields(line)
		name := fields[0]
		if strings.HasSuffix(name, ".hcl") {
			// An empty file defines the service of its name.
			definitions = append(definitions, meshdef.Dir+"/"+name)
			continue
		}

		state := map[string]string{"running": "", "stopped": stoppedUnitState}[fields[1]]
		units = append(units, carbonio.RunningUnit(name, strings.Join(fields[2:], " "), state, states[name]))
	}

	host := hostWithUnits(definitions, units...)
	if len(enabledServices) == 0 {
		return host
	}
	return provisioningtest.Serve(host, "a", provisioningtest.Directory{
		Servers: map[string]provisioningtest.Values{"a": {provisioning.ServiceEnabled: enabledServices}},
	})
}

const (
	stoppedUnitState = "ActiveState=inactive\nSubState=dead"
	failedUnitState  = "ActiveState=failed\nSubState=failed"
	maskedUnitState  = stoppedUnitState + "\nLoadState=masked"
)

func TestWhichUnitsAreNeeded(t *testing.T) {
	antivirusMasked := map[string]string{
		"carbonio-antivirus.service": maskedUnitState,
		"carbonio-freshclam.service": maskedUnitState,
	}

	tests := map[string]struct {
		host checks.Host
		want string
	}{
		"as installed": {vendorNode("mail-server", nil), "pass .*"},
		"optimised":    {vendorNode("mail-server-optimised", nil), "pass .*"},
		"optimised, and Postfix has started a sidecar that fails": {
			vendorNode("mail-server-optimised", map[string]string{"carbonio-mta-sidecar.service": failedUnitState}),
			"pass .*",
		},
		"a stopped sidecar with a definition": {
			vendorNode("mail-server", map[string]string{"carbonio-mta-sidecar.service": stoppedUnitState}),
			"fail carbonio-mta-sidecar on a is stopped",
		},
		"LDAP disables the masked antivirus": {vendorNode("mail-server", antivirusMasked, "mta", "amavis"), "pass .*"},
		"LDAP enables the masked antivirus": {
			vendorNode("mail-server", antivirusMasked, "mta", "amavis", "antivirus"),
			"fail carbonio-antivirus on a is masked\nwarn carbonio-freshclam on a is masked",
		},
		"LDAP cannot be read": {
			vendorNode("mail-server", antivirusMasked),
			"fail carbonio-antivirus on a is masked\nwarn carbonio-freshclam on a is masked",
		},
		"the spam filter needs amavis": {
			vendorNode("mail-server", map[string]string{"carbonio-mailthreat.service": stoppedUnitState}, "mta", "antispam"),
			"fail carbonio-mailthreat on a is stopped",
		},
		"LDAP has no switch for configd": {
			vendorNode("mail-server", map[string]string{"carbonio-configd.service": stoppedUnitState}, "mta"),
			"fail carbonio-configd on a is stopped",
		},
	}

	scope := checkstest.Scope(checkstest.Node("a", "", platform.ComponentMTA))
	for name, test := range tests {
		_, got := runCheck(t, unitsCheck, scope, test.host)
		assert.Regexp(t, "^"+test.want+"$", got, name)
	}
}

func TestUnneededUnitsNeedNotStartAtBoot(t *testing.T) {
	scope := checkstest.Scope(checkstest.Node("a", "", platform.ComponentMTA))
	startedByHand := map[string]string{
		"carbonio-mta-sidecar.service": "ActiveState=active\nWantedBy=",
		"carbonio-opendkim.service":    "WantedBy=",
	}

	_, got := runCheck(t, startAtBootCheck, scope, vendorNode("mail-server-optimised", startedByHand, "mta"))
	assert.Regexp(t, "^pass ", got)

	_, got = runCheck(t, startAtBootCheck, scope, vendorNode("mail-server", startedByHand))
	assert.Regexp(t, "^fail carbonio-mta-sidecar.service and carbonio-opendkim.service will not start", got)
}

func TestUnitsStartNoJVM(t *testing.T) {
	host := vendorNode("mail-server", map[string]string{"carbonio-antivirus.service": stoppedUnitState}, "mta")
	host.Zextras = func(context.Context, string, ...string) (string, error) {
		t.Error("a command of Carbonio was run")
		return "", fs.ErrPermission
	}
	runCheck(t, unitsCheck, checkstest.Scope(checkstest.Node("a", "", platform.ComponentMTA)), host)
}

func TestAdvancedInZmcontrolStatus(t *testing.T) {
	const advancedDown = "^fail Carbonio Advanced on a is not running, although the mailbox service is$"
	_, modules, _ := strings.Cut(carbonio.Output("configd/mailstore"), "Carbonio Advanced\n")

	tests := map[string]struct{ status, want string }{
		"running":              {carbonio.Output("zmcontrol/mailstore"), "^pass "},
		"an unused module":     {carbonio.Output("zmcontrol/mailstore", "Backup is running", "HA is NOT running"), "^pass "},
		"down":                 {carbonio.Output("zmcontrol/advanced-down"), advancedDown},
		"26.12, unused module": {carbonio.Output("configd/mailstore"), "^pass "},
		"26.12, down": {
			carbonio.Output("configd/mailstore", modules, "\tCarbonio Advanced is not running\n"), advancedDown,
		},
		"down with the mailbox": {
			carbonio.Output("zmcontrol/advanced-down", "mailbox                 Running", "mailbox                 Stopped"),
			"^fail carbonio-appserver on a is stopped$",
		},
	}

	for name, test := range tests {
		host := hostWithUnits(initFiles, meshAgentUnitState, unitInState("init-script", "carbonio.service"))
		host.Zextras = checkstest.FakeCommands(map[string]string{"zmcontrol status": test.status})

		_, got := runCheck(t, unitsCheck, ubuntu2204Scope(platform.ComponentMailstore), host)
		assert.Regexp(t, test.want, got, name)
	}
}

// From 26.12, configd runs the mail services of older systems in instances of template units.
func TestTemplateUnitsOnAZmcontrolNode(t *testing.T) {
	scope := ubuntu2204Scope(platform.ComponentMailstore)
	files := append([]string{"usr/lib/systemd/system/carbonio-run-exec@.service"}, initFiles...)
	host := hostWithUnits(files, meshAgentUnitState, unitInState("init-script", "carbonio.service"),
		carbonio.RunningUnit("carbonio-configd.service", "multi-user.target"))
	host.Zextras = checkstest.FakeCommands(map[string]string{
		"zmcontrol status": carbonio.Output("configd/mailstore",
			"Running  (pid 1819, since Thu 2026-12-24 10:11:38 UTC)", "Stopped"),
	})

	_, got := runCheck(t, serviceManagerCheck, scope, host)
	assert.Regexp(t, "^pass ", got)

	findings, got := runCheck(t, unitsCheck, scope, host)
	require.Equal(t, "fail carbonio-appserver on a is stopped", got)
	assert.Contains(t, findings[0].Remedy.String(), "journalctl -u 'carbonio-run-*'")
}
