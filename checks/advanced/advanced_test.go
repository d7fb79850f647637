package advanced

import (
	"context"
	"encoding/json"
	"maps"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/systemd"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/platform"
)

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

const (
	modulesCommand    = "carbonio --json core getAllServicesStatus"
	licenceCommand    = "carbonio --json core getLicenseInfo"
	brokersCommand    = "carbonio --json config get global brokers"
	backupPathCommand = "carbonio --json config get server mail.example.com ZxBackup_DestPath"
	appserverCommand  = "systemctl show --property=" + systemd.UnitDetailPropertyNames + " carbonio-appserver.service carbonio.service"
)

var singleServer = checkstest.Scope(checkstest.Node("mail.example.com", "10.0.0.1", platform.ComponentMailstore))

// modulesWithStopped returns the output of getAllServicesStatus in which one module is stopped.
func modulesWithStopped(commandName string) string {
	return carbonio.Output("carbonio/modules", commandName+`","running":true`, commandName+`","running":false`)
}

// summarise returns the status and check of each finding that does not pass.
func summarise(findings []checks.Finding) string {
	var lines []string
	for _, finding := range findings {
		if finding.Status != checks.Pass {
			lines = append(lines, string(finding.Status)+" "+strings.TrimPrefix(finding.Check.ID, "advanced."))
		}
	}
	return strings.Join(lines, ", ")
}

func TestMailstore(t *testing.T) {
	type outputs = map[string]string
	licence := carbonio.Output("carbonio/licence-perpetual", `"maintenanceEndDate":1760572800000,`, "", `:"expired"`, `:"active"`)
	noResponse := carbonio.Output("carbonio/no-mailbox")

	tests := map[string]struct {
		changes outputs
		want    string
	}{
		"healthy":                     {nil, ""},
		"modules as a list":           {outputs{modulesCommand: carbonio.Output("carbonio/modules-as-list")}, "skip modules"},
		"no module":                   {outputs{modulesCommand: carbonio.Output("carbonio/empty")}, "unknown modules"},
		"the state under another key": {outputs{modulesCommand: carbonio.Output("carbonio/modules", "running", "up")}, "unknown modules"},
		"no response":                 {outputs{modulesCommand: noResponse}, "fail modules"},
		"no response while starting": {
			outputs{
				modulesCommand:   noResponse,
				appserverCommand: carbonio.RunningUnit("carbonio-appserver.service", "carbonio-appserver.target", "ActiveState=activating"),
			},
			"warn modules",
		},
		"Auth is stopped":       {outputs{modulesCommand: modulesWithStopped("auth")}, "fail modules"},
		"Powerstore is stopped": {outputs{modulesCommand: modulesWithStopped("powerstore")}, "fail modules"},
		"Mobile is stopped":     {outputs{modulesCommand: modulesWithStopped("mobile")}, "warn modules"},
		"Admin is not licensed": {outputs{modulesCommand: modulesWithStopped("admin")}, "skip modules"},
		"HA is not used":        {outputs{modulesCommand: modulesWithStopped("ha")}, "skip modules"},
		"HA is used": {
			outputs{modulesCommand: modulesWithStopped("ha"), brokersCommand: carbonio.Output("carbonio/brokers")},
			"fail modules",
		},
		"Backup is used": {outputs{modulesCommand: modulesWithStopped("backup")}, "fail modules"},
		"a stopped module, and the licence as text": {
			outputs{modulesCommand: modulesWithStopped("backup"), licenceCommand: "type Purchased"},
			"unknown modules, unknown licence",
		},
		"expired maintenance": {outputs{licenceCommand: carbonio.Output("carbonio/licence-perpetual")}, "warn licence"},
		"an expired trial":    {outputs{licenceCommand: carbonio.Output("carbonio/licence-of-modules")}, "fail licence"},
		"a missed validation": {
			outputs{licenceCommand: strings.Replace(licence, `"type":"Purchased"`, `"type":"ISP","nextValidationDeadline":1760572800000`, 1)},
			"fail licence",
		},
	}

	for name, test := range tests {
		commands := outputs{
			modulesCommand:    carbonio.Output("carbonio/modules"),
			licenceCommand:    licence,
			brokersCommand:    carbonio.Output("carbonio/brokers-not-set"),
			backupPathCommand: carbonio.Output("carbonio/backup-path"),
		}
		maps.Copy(commands, test.changes)

		run := checkstest.FakeCommands(commands)
		host := checks.Host{Files: checkstest.FakeFiles(map[string]string{"mnt/backup/backupstat": ""}), Run: run, Zextras: run}

		findings := checkstest.ObserveAndJudge(t, Module, singleServer, host)
		assert.Equal(t, test.want, summarise(findings), "%s\n%s", name, checkstest.RenderFindings(findings))
	}
}

func TestCommunityEditionIsSkipped(t *testing.T) {
	host := checks.Host{
		Files: checkstest.FakeFiles(map[string]string{"opt/zextras/bin/carbonio": ""}),
		Zextras: func(context.Context, string, ...string) (string, error) {
			t.Error("a JVM was started")
			return "", nil
		},
	}
	assert.Equal(t, "skip modules, skip licence", summarise(checkstest.ObserveAndJudge(t, Module, singleServer, host)))
}

func FuzzModuleList(f *testing.F) {
	f.Add(`{"ZxCore":{"commercialName":"Core","running":true}}`)
	f.Add(`[{"commercialName":"Core"}]`)
	f.Fuzz(func(_ *testing.T, text string) { _ = json.Unmarshal([]byte(text), new(moduleList)) })
}
