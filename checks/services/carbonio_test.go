package services

import (
	"context"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/meshdef"
	"carbonio-check/platform"
)

// runCheck probes and judges one check. It returns the findings, and a text with a line for each.
func runCheck(t *testing.T, check *checks.Check, scope checks.Scope, host checks.Host) ([]checks.Finding, string) {
	t.Helper()
	if host.Machine == nil {
		host.Machine = checkstest.FakeMachine{}
	}

	module := &checks.Module{Name: Module.Name, Checks: []*checks.Check{check}, Judge: judge}
	findings, _ := judge(scope, checks.NewObservations(checkstest.Observe(t, module, scope, host)))

	var matching []checks.Finding
	var lines []string
	for _, finding := range findings {
		if finding.Check == check {
			matching = append(matching, finding)
			lines = append(lines, string(finding.Status)+" "+finding.Message.String())
		}
	}

	return matching, strings.Join(lines, "\n")
}

// runHealthCheck runs services.health against a fake service that is in a recorded state, such as "auth.database-down".
func runHealthCheck(t *testing.T, scope checks.Scope, state string, replacements ...string) ([]checks.Finding, string) {
	t.Helper()

	server := httptest.NewServer(carbonio.HealthHandler("carbonio-"+state, replacements...))
	defer server.Close()

	name, _, _ := strings.Cut(state, ".")
	host := hostDialingOnly(server.Listener.Addr().String())

	host.Files = checkstest.FakeFiles(map[string]string{
		meshdef.Dir + "/a.hcl": carbonio.Output("hcl/carbonio-" + name),
	})

	return runCheck(t, healthCheck, scope, host)
}

func TestHealthOfEachService(t *testing.T) {
	scope := checkstest.Scope(checkstest.Node("a", ""))

	tests := map[string]string{
		"mailbox":                      "pass .* is healthy",
		"auth":                         "pass .* is healthy",
		"ws-collaboration":             "pass .* is healthy",
		"clamav-signature-provider":    "pass .* is healthy",
		"storages":                     "pass .* is running, but its readiness was not checked",
		"files.storages-down":          "fail .* it cannot use its carbonio-storages dependency",
		"tasks.database-down":          "fail .* it cannot use its database dependency",
		"preview.storages-down":        "warn .* cannot use its carbonio-storages dependency",
		"ws-collaboration.broker-down": "warn .* cannot use its event_dispatcher dependency",
		"ws-collaboration.database-and-preview-down": "fail .* it cannot use its database dependency",
		"auth.database-down":                         "fail logins fail.*",
	}

	for state, want := range tests {
		found, got := runHealthCheck(t, scope, state)
		if assert.Regexp(t, "^"+want+"$", got, state) && strings.Contains(state, "database") {
			assert.Contains(t, found[0].Needs, address.PostgreSQL("a"), state)
		}
	}

	_, got := runHealthCheck(t, scope, "ws-collaboration.broker-down", "warn", "error")
	assert.Regexp(t, "^fail ", got, "a release that requires the broker reports an error")

	_, got = runHealthCheck(t, scope, "auth", "/ready", "/other")
	assert.Regexp(t, "^pass .* is running,", got, "a release without that path")
}

func TestTasksOnQuarkusIsProbedForReadiness(t *testing.T) {
	run := func(replacements ...string) ([]checks.Finding, string) {
		server := httptest.NewServer(carbonio.HealthHandler("carbonio-tasks.quarkus", replacements...))
		defer server.Close()

		host := hostDialingOnly(server.Listener.Addr().String())
		host.Files = checkstest.FakeFiles(map[string]string{
			meshdef.Dir + "/a.hcl": carbonio.Output("hcl/carbonio-tasks", "/rest/health/ready/",
				"/q/health/live"),
		})

		return runCheck(t, healthCheck, checkstest.Scope(checkstest.Node("a", "")), host)
	}

	_, got := run()
	assert.Regexp(t, "^pass .* is healthy$", got)

	found, got := run(`ready 200 {"status":"UP"`, `ready 503 {"status":"DOWN"`, `check","status":"UP"`,
		`check","status":"DOWN"`)
	assert.Regexp(t, "^fail .* it cannot use its database dependency$", got)
	assert.Contains(t, found[0].Needs, address.PostgreSQL("a"))
}

func TestChatsNeedNoVideoServerThatWasNotPlanned(t *testing.T) {
	tests := map[platform.Component]string{platform.ComponentVideo: "^warn ", platform.ComponentFiles: "^pass "}
	for component, want := range tests {
		scope := checkstest.Scope(checkstest.Node("a", "", platform.ComponentChats, component))
		scope.Topology.Inventory = &platform.Inventory{}
		_, got := runHealthCheck(t, scope, "ws-collaboration.video-down")
		assert.Regexp(t, want, got)
	}
}

func TestModulesRunInTheMailbox(t *testing.T) {
	for _, name := range []string{"advanced", "auth", "address-book", "license", "authz"} {
		assert.Equal(t, "carbonio-appserver", programs.ByConsulService("carbonio-"+name).Unit)
	}
}

// hostWithUnits returns a host with empty files at the given paths, on which systemctl shows the given units.
func hostWithUnits(paths []string, units ...string) checks.Host {
	files := map[string]string{}
	byName := map[string]string{}
	for _, unit := range units {
		name, _, _ := strings.Cut(strings.TrimPrefix(unit, "Id="), "\n")
		byName[name] = unit
		if name != "carbonio.service" { // systemd generates carbonio.service, so it has no unit file.
			files["usr/lib/systemd/system/"+name] = ""
		}
	}

	for _, path := range paths {
		files[path] = ""
	}

	return checks.Host{
		Machine: checkstest.FakeMachine{},
		Files:   checkstest.FakeFiles(files),
		Run: func(_ context.Context, _ string, args ...string) (string, error) {
			var blocks []string
			for _, name := range args[2:] {
				blocks = append(blocks, byName[name])
			}
			return strings.Join(blocks, "\n"), nil
		},
	}
}

func unitInState(state, name string, changes ...string) string {
	return carbonio.WithUnitProperties(
		carbonio.RunningUnit(name, "multi-user.target", carbonio.Output("systemctl/"+state)), changes...,
	)
}

func TestUnitsInTransition(t *testing.T) {
	const (
		configd     = "carbonio-configd.service"
		restartLoop = "fail .* keeps failing, and systemd has restarted it 7 times"
	)

	scope := checkstest.Scope(checkstest.Node("a", ""))

	tests := map[string]struct{ unit, want string }{
		"a target that waits": {
			unit: unitInState("waiting", "carbonio.target"),
			want: "unknown .* is waiting to start.*",
		},
		"started after a failure": {
			unit: unitInState("waiting", configd, "ActiveState=failed"),
			want: "unknown .* is waiting to start.*",
		},
		"without a job":        {unit: unitInState("waiting", configd, "Job="), want: "fail .* is stopped"},
		"never ready":          {unit: unitInState("never-ready", configd), want: restartLoop},
		"between two attempts": {unit: unitInState("between-attempts", configd), want: restartLoop},
		"killed after an attempt": {
			unit: unitInState("never-ready", configd, "ActiveState=deactivating"),
			want: restartLoop,
		},
		"stopped by hand": {
			unit: unitInState("never-ready", configd, "ActiveState=deactivating", "Result=success"),
			want: "unknown .* is stopping.*",
		},
		"the first attempt": {
			unit: unitInState("never-ready", configd, "NRestarts=0"),
			want: "unknown .* is still starting.*",
		},
		"a running timer job": {
			unit: unitInState("never-ready", "carbonio-certbot.service", "NRestarts=0", "Type=oneshot",
				"TriggeredBy=carbonio-certbot.timer"),
			want: "pass .*",
		},
		"a sidecar without a token": {
			unit: unitInState("without-token", "carbonio-mta-sidecar.service"),
			want: "fail .* has no Consul token.*",
		},
		"a sidecar never started": {
			unit: unitInState("without-token", "carbonio-mta-sidecar.service", "ConditionTimestampMonotonic=0"),
			want: "fail .* is stopped",
		},
	}

	for name, test := range tests {
		host := hostWithUnits([]string{meshdef.Dir + "/carbonio-mta.hcl"}, test.unit)
		_, got := runCheck(t, unitsCheck, scope, host)
		assert.Regexp(t, "^"+test.want+"$", got, name)
	}

	findings, _ := runCheck(t, unitsCheck, scope, hostWithUnits(nil,
		unitInState("never-ready", configd, "WantedBy=carbonio.target"),
		unitInState("waiting", "carbonio-nginx.service"), unitInState("waiting", "carbonio.target")))

	require.Len(t, findings, 3)
	assert.Equal(t, []checks.FindingRef{address.LDAP("a"), checks.InstallationRef("a")}, findings[0].Needs, "no waiting unit explains the hanging one")

	for _, finding := range findings[1:] {
		want := []checks.FindingRef{checks.UnitRef("carbonio-configd", "a")}
		if finding.Target == "carbonio-nginx on a" {
			want = append(want, checks.ServerNameRef("a")) // nginx also cannot start on a renamed machine.
		}
		assert.Equal(t, want, finding.Needs, finding.Target)
	}
}

func TestExportersAreNeededOnlyWithMonitoring(t *testing.T) {
	const exporter = "carbonio-prometheus-node-exporter"
	host := hostWithUnits(nil, meshAgentUnitState, unitInState("switched-off", exporter+".service"))

	host.Files.(fstest.MapFS)[meshdef.Dir+"/a.hcl"] = &fstest.MapFile{
		Data: []byte(carbonio.Output("hcl/" + exporter)),
	}

	tests := map[platform.Component]string{
		platform.ComponentMonitoring: "^warn .*exporter on a is not running",
		platform.ComponentFiles:      "^pass ",
	}

	for component, want := range tests {
		_, got := runCheck(t, unitsCheck, checkstest.Scope(checkstest.Node("a", "", component)), host)
		assert.Regexp(t, want, got)
	}
}

func ubuntu2204Scope(component platform.Component) checks.Scope {
	scope := checkstest.Scope(checkstest.Node("a", "", component))
	scope.Vantages[0].OS.Version = "22.04"
	return scope
}

var (
	initFiles          = []string{"opt/zextras/bin/zmcontrol", "etc/init.d/carbonio", "etc/rc3.d/S99carbonio"}
	meshAgentUnitState = carbonio.RunningUnit("service-discover.service", "multi-user.target")
)

func TestInitScriptStartsMailAtBoot(t *testing.T) {
	tests := []struct {
		component    platform.Component
		files        []string
		change, want string
	}{
		{component: platform.ComponentMTA, files: initFiles, want: "^pass all running"},
		{component: platform.ComponentMTA, files: initFiles[:2], want: "^fail the mail services will not start"},
		{
			component: platform.ComponentMTA,
			files:     []string{initFiles[0], initFiles[2]},
			want:      "^fail the mail services will not start",
		},
		{
			component: platform.ComponentMTA,
			files:     initFiles,
			change:    "LoadState=masked",
			want:      "^fail the mail services will not start",
		},
		{component: platform.ComponentMTA, want: "^pass .* the init script was not checked"},
		{component: platform.ComponentFiles, files: initFiles[:2], want: "^pass "},
	}

	for _, test := range tests {
		_, got := runCheck(t, startAtBootCheck, ubuntu2204Scope(test.component),
			hostWithUnits(test.files, meshAgentUnitState, unitInState("init-script", "carbonio.service", test.change)))
		assert.Regexp(t, test.want, got, test)
	}
}

func TestZmcontrolBesideSystemd(t *testing.T) {
	run := func(status, agent, script string) string {
		host := hostWithUnits(initFiles, agent, unitInState("init-script", "carbonio.service", script))
		host.Zextras = checkstest.FakeCommands(map[string]string{"zmcontrol status": carbonio.Output(status)})
		_, got := runCheck(t, unitsCheck, ubuntu2204Scope(platform.ComponentMTA), host)
		return got
	}

	assert.Contains(t, run("zmcontrol/stopped", meshAgentUnitState, ""), "fail carbonio-postfix")
	assert.NotContains(t, run("zmcontrol/stopped", meshAgentUnitState, "ActiveState=activating"), "fail",
		"the init script is still running")
	assert.Regexp(t, "^pass ", run("zmcontrol/mta", meshAgentUnitState, "ActiveState=failed"),
		"the services were started manually after the script failed")
	assert.Equal(t, "fail service-discover on a keeps failing, and systemd has restarted it 7 times",
		run("zmcontrol/mesh", unitInState("between-attempts", "service-discover.service"), ""))
}

func TestWhyTheMeshDaemonDoesNotStart(t *testing.T) {
	tests := map[string]string{
		"no-consul":         "consul",
		"agent-listed":      "lists this node",
		"server-not-listed": "does not list",
		"wrong-password":    "password",
		"directory-down":    "cannot connect to LDAP",
	}

	for name, want := range tests {
		hits := findLogSignatures(carbonio.Output("service-discoverd/"+name), logSource{Unit: programs.Consul.Unit})
		if !assert.Len(t, hits, 1, name) {
			continue
		}

		for _, signature := range logSignatures {
			if signature.pattern == hits[0].Pattern {
				assert.Contains(t, signature.meaning, want)
			}
		}
	}
}

func TestPackagesOfAComponent(t *testing.T) {
	tests := []struct {
		component       platform.Component
		installed, want string
	}{
		{platform.ComponentDirectoryReplica, "carbonio-directory-server", "^pass "},
		{platform.ComponentDirectoryReplica, "carbonio-core", "^fail .*replicaDirectoryServers.*$"},
		{
			platform.ComponentKafka,
			"carbonio-directory-server",
			"^warn .*masterDirectoryServers. or .replicaDirectoryServers.*$",
		},
		{platform.ComponentFiles, "carbonio-files-ce", "^pass "},
		{platform.ComponentVideo, "carbonio-videoserver-ce", "^pass "},
	}

	for _, test := range tests {
		scope := checkstest.Scope(checkstest.Node("a", "", test.component))
		scope.Topology.Inventory = &platform.Inventory{}
		_, got := runCheck(t, packagesCheck, scope, checks.Host{Files: checkstest.FakeFiles(map[string]string{
			"var/lib/dpkg/status": "Package: " + test.installed + "\nStatus: install ok installed\nVersion: 1\n",
		})})
		assert.Regexp(t, test.want, got, test)
	}
}

// On Ubuntu 22.04 the mailbox's package installs carbonio-appserver-legacy.service as carbonio-appserver.service.
// The unit stays inactive, because zmcontrol starts the mailbox.
func TestTheMailboxUnitIsUnusedBesideZmcontrol(t *testing.T) {
	for _, unit := range []string{"carbonio-appserver.service", "carbonio-appserver-legacy.service"} {
		host := hostWithUnits(slices.Concat(initFiles, []string{meshdef.Dir + "/carbonio-authz.hcl"}),
			meshAgentUnitState,
			unitInState("init-script", "carbonio.service"),
			unitInState("switched-off", unit),
			carbonio.RunningUnit("carbonio-authz-sidecar.service", "multi-user.target"))
		host.Zextras = checkstest.FakeCommands(map[string]string{"zmcontrol status": carbonio.Output("zmcontrol/mailstore")})

		for _, check := range []*checks.Check{unitsCheck, serviceManagerCheck, startAtBootCheck} {
			_, got := runCheck(t, check, ubuntu2204Scope(platform.ComponentMailstore), host)
			assert.Regexp(t, "^pass [^\n]*$", got, unit)
		}
	}
}
