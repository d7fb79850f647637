package services

import (
	"context"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/platform"
)

// runCheck probes and judges one check. It returns the findings, and a text with a line for each.
func runCheck(t *testing.T, c *checks.Check, scope checks.Scope, host checks.Host) ([]checks.Finding, string) {
	t.Helper()
	only := &checks.Module{Name: Module.Name, Checks: []*checks.Check{c}, Judge: judge}
	findings, _ := judge(scope, checks.NewObservations(checkstest.Observe(t, only, scope, host)))

	var found []checks.Finding
	var lines []string
	for _, finding := range findings {
		if finding.Check == c {
			found = append(found, finding)
			lines = append(lines, string(finding.Status)+" "+finding.Message.String())
		}
	}
	return found, strings.Join(lines, "\n")
}

// runHealthCheck runs services.health against a fake service that is in a recorded state, such as "auth.database-down".
func runHealthCheck(t *testing.T, scope checks.Scope, state string, oldnew ...string) ([]checks.Finding, string) {
	t.Helper()
	server := httptest.NewServer(carbonio.HealthHandler("carbonio-"+state, oldnew...))
	defer server.Close()
	name, _, _ := strings.Cut(state, ".")
	host := hostDialingOnly(server.Listener.Addr().String())
	host.Files = checkstest.FakeFiles(map[string]string{meshDefinitionsDir + "/a.hcl": carbonio.Output("hcl/carbonio-" + name)})
	return runCheck(t, healthCheck, scope, host)
}

func TestHealthOfEachService(t *testing.T) {
	scope := checkstest.Scope(checkstest.Node("a", ""))
	for state, want := range map[string]string{
		"mailbox":                      "pass .* is healthy",
		"auth":                         "pass .* is healthy",
		"ws-collaboration":             "pass .* is healthy",
		"clamav-signature-provider":    "pass .* is healthy",
		"storages":                     "pass .* is alive; it was not asked whether it is ready",
		"files.storages-down":          "fail .* it needs carbonio-storages, .*",
		"tasks.database-down":          "fail .* it needs database, .*",
		"preview.storages-down":        "warn .* without carbonio-storages",
		"ws-collaboration.broker-down": "warn .* without event_dispatcher",
		"ws-collaboration.database-and-preview-down": "fail .* it needs database, .*",
		"auth.database-down":                         "fail .* logins fail.*",
	} {
		found, got := runHealthCheck(t, scope, state)
		if assert.Regexp(t, "^"+want+"$", got, state) && strings.Contains(state, "database") {
			assert.Contains(t, found[0].Needs, checks.PostgresLeaderRef(), state)
		}
	}

	_, got := runHealthCheck(t, scope, "ws-collaboration.broker-down", "warn", "error")
	assert.Regexp(t, "^fail ", got, "a release that requires more says so")
	_, got = runHealthCheck(t, scope, "auth", "/ready", "/other")
	assert.Regexp(t, "^pass .* is alive;", got, "a release without that path")
}

func TestTasksOnQuarkusIsProbedForReadiness(t *testing.T) {
	run := func(oldnew ...string) ([]checks.Finding, string) {
		server := httptest.NewServer(carbonio.HealthHandler("carbonio-tasks.quarkus", oldnew...))
		defer server.Close()
		host := hostDialingOnly(server.Listener.Addr().String())
		host.Files = checkstest.FakeFiles(map[string]string{meshDefinitionsDir + "/a.hcl": carbonio.Output("hcl/carbonio-tasks", "/rest/health/ready/", "/q/health/live")})
		return runCheck(t, healthCheck, checkstest.Scope(checkstest.Node("a", "")), host)
	}
	_, got := run()
	assert.Regexp(t, "^pass .* is healthy$", got)
	found, got := run(`ready 200 {"status":"UP"`, `ready 503 {"status":"DOWN"`, `check","status":"UP"`, `check","status":"DOWN"`)
	assert.Regexp(t, "^fail .* it needs database, ", got)
	assert.Contains(t, found[0].Needs, checks.PostgresLeaderRef())
}

func TestChatsNeedNoVideoServerThatWasNotPlanned(t *testing.T) {
	for component, want := range map[platform.Component]string{platform.ComponentVideo: "^warn ", platform.ComponentFiles: "^pass "} {
		scope := checkstest.Scope(checkstest.Node("a", "", platform.ComponentChats, component))
		scope.Topology.Inventory = &platform.Inventory{}
		_, got := runHealthCheck(t, scope, "ws-collaboration.video-down")
		assert.Regexp(t, want, got)
	}
}

func TestAdvancedModulesRunInTheMailbox(t *testing.T) {
	for _, name := range []string{"advanced", "auth", "address-book", "license"} {
		assert.Equal(t, "carbonio-appserver", checks.UnitOfMeshService("carbonio-"+name))
	}
}

// hostWithUnits returns a host with empty files at the given paths, on which systemctl shows the given units.
func hostWithUnits(paths []string, units ...string) checks.Host {
	files, byName := map[string]string{}, map[string]string{}
	for _, u := range units {
		name, _, _ := strings.Cut(strings.TrimPrefix(u, "Id="), "\n")
		byName[name] = u
		if name != "carbonio.service" { // systemd generates carbonio.service, so it has no unit file.
			files["usr/lib/systemd/system/"+name] = ""
		}
	}
	for _, p := range paths {
		files[p] = ""
	}

	return checks.Host{Files: checkstest.FakeFiles(files), Run: func(_ context.Context, _ string, args ...string) (string, error) {
		var shown []string
		for _, name := range args[2:] {
			shown = append(shown, byName[name])
		}
		return strings.Join(shown, "\n"), nil
	}}
}

func unitInState(state, name string, changes ...string) string {
	return carbonio.WithUnitProperties(carbonio.RunningUnit(name, "multi-user.target", carbonio.Output("systemctl/"+state)), changes...)
}

func TestUnitsInTransition(t *testing.T) {
	const configd, circle = "carbonio-configd.service", "fail .* keeps failing: systemd has restarted it 7 times"
	scope := checkstest.Scope(checkstest.Node("a", ""))
	for name, c := range map[string]struct{ unit, want string }{
		"a target that waits":       {unitInState("waiting", "carbonio.target"), "unknown .* is waiting to start.*"},
		"started after a failure":   {unitInState("waiting", configd, "ActiveState=failed"), "unknown .* is waiting to start.*"},
		"without a job":             {unitInState("waiting", configd, "Job="), "fail .* is stopped"},
		"never ready":               {unitInState("never-ready", configd), circle},
		"between two attempts":      {unitInState("between-attempts", configd), circle},
		"killed after an attempt":   {unitInState("never-ready", configd, "ActiveState=deactivating"), circle},
		"stopped by hand":           {unitInState("never-ready", configd, "ActiveState=deactivating", "Result=success"), "unknown .* is stopping.*"},
		"the first attempt":         {unitInState("never-ready", configd, "NRestarts=0"), "unknown .* is still starting.*"},
		"a timer's job at work":     {unitInState("never-ready", "carbonio-certbot.service", "NRestarts=0", "Type=oneshot", "TriggeredBy=carbonio-certbot.timer"), "pass .*"},
		"a sidecar without a token": {unitInState("without-token", "carbonio-mta-sidecar.service"), "fail .* has no token.*"},
		"a sidecar never started":   {unitInState("without-token", "carbonio-mta-sidecar.service", "ConditionTimestampMonotonic=0"), "fail .* is stopped"},
	} {
		_, got := runCheck(t, unitsCheck, scope, hostWithUnits(nil, c.unit))
		assert.Regexp(t, "^"+c.want+"$", got, name)
	}

	found, _ := runCheck(t, unitsCheck, scope, hostWithUnits(nil,
		unitInState("never-ready", configd, "WantedBy=carbonio.target"), unitInState("waiting", "carbonio-nginx.service"), unitInState("waiting", "carbonio.target")))
	require.Len(t, found, 3)
	assert.Empty(t, found[0].Needs, "what hangs is the cause")
	for _, f := range found[1:] {
		assert.Equal(t, []checks.FindingRef{checks.UnitRef("carbonio-configd", "a")}, f.Needs, f.Target)
	}
}

func TestExportersAreNeededOnlyWithMonitoring(t *testing.T) {
	const exporter = "carbonio-prometheus-node-exporter"
	host := hostWithUnits(nil, meshAgentUnitState, unitInState("switched-off", exporter+".service"))
	host.Files.(fstest.MapFS)[meshDefinitionsDir+"/a.hcl"] = &fstest.MapFile{Data: []byte(carbonio.Output("hcl/" + exporter))}
	for component, want := range map[platform.Component]string{platform.ComponentMonitoring: "^warn .*exporter on a does not run", platform.ComponentFiles: "^pass "} {
		_, got := runCheck(t, unitsCheck, checkstest.Scope(checkstest.Node("a", "", component)), host)
		assert.Regexp(t, want, got)
	}
}

func ubuntu2204Scope(c platform.Component) checks.Scope {
	scope := checkstest.Scope(checkstest.Node("a", "", c))
	scope.Vantages[0].OS.Version = "22.04"
	return scope
}

var (
	initFiles          = []string{"opt/zextras/bin/zmcontrol", "etc/init.d/carbonio", "etc/rc3.d/S99carbonio"}
	meshAgentUnitState = carbonio.RunningUnit("service-discover.service", "multi-user.target")
)

func TestInitScriptStartsMailAtBoot(t *testing.T) {
	for _, c := range []struct {
		on           platform.Component
		files        []string
		change, want string
	}{
		{platform.ComponentMTA, initFiles, "", "^pass everything"},
		{platform.ComponentMTA, initFiles[:2], "", "^fail .* the mail services$"},
		{platform.ComponentMTA, []string{initFiles[0], initFiles[2]}, "", "^fail .* the mail services$"},
		{platform.ComponentMTA, initFiles, "LoadState=masked", "^fail .* the mail services$"},
		{platform.ComponentMTA, nil, "", "^pass .* the init script was not checked"},
		{platform.ComponentFiles, initFiles[:2], "", "^pass "},
	} {
		_, got := runCheck(t, bootCheck, ubuntu2204Scope(c.on), hostWithUnits(c.files, meshAgentUnitState, unitInState("init-script", "carbonio.service", c.change)))
		assert.Regexp(t, c.want, got, c)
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
	assert.NotContains(t, run("zmcontrol/stopped", meshAgentUnitState, "ActiveState=activating"), "fail", "the init script is still at work")
	assert.Regexp(t, "^pass ", run("zmcontrol/mta", meshAgentUnitState, "ActiveState=failed"), "started by hand since")
	assert.Equal(t, `fail service-discover on a keeps failing: systemd has restarted it 7 times
fail carbonio-openldap on a is stopped
fail carbonio-appserver on a is stopped`, run("configd/status", unitInState("between-attempts", "service-discover.service"), ""))
	assert.Len(t, parseZmcontrolStatus(carbonio.Output("configd/status")), 6)
}

func TestWhyTheMeshDaemonDoesNotStart(t *testing.T) {
	for name, want := range map[string]string{
		"no-consul": "consul", "agent-listed": "lists this node", "server-not-listed": "does not list", "wrong-password": "password",
		"directory-down": "does not respond", "directory-busy": "cannot search", "no-user": "user", "no-urls": "names no directory",
		"no-localconfig": "localconfig.xml", "not-set-up": "main.json",
	} {
		hits := findSignatures(carbonio.Output("service-discoverd/"+name), logSource{Unit: meshAgentJournal}, time.Time{})
		if !assert.Len(t, hits, 1, name) {
			continue
		}
		for _, s := range logSignatures {
			if s.pattern == hits[0].Pattern {
				assert.Contains(t, s.meaning, want)
			}
		}
	}
}

func TestPackagesOfAComponent(t *testing.T) {
	for _, c := range []struct {
		on              platform.Component
		installed, want string
	}{
		{platform.ComponentDirectoryReplica, "carbonio-directory-server", "^pass "},
		{platform.ComponentDirectoryReplica, "carbonio-core", "^fail .*replicaDirectoryServers.*$"},
		{platform.ComponentKafka, "carbonio-directory-server", "^warn .*masterDirectoryServers. or .replicaDirectoryServers.*$"},
		{platform.ComponentFiles, "carbonio-files-ce", "^pass "},
		{platform.ComponentVideo, "carbonio-videoserver-ce", "^pass "},
	} {
		scope := checkstest.Scope(checkstest.Node("a", "", c.on))
		scope.Topology.Inventory = &platform.Inventory{}
		_, got := runCheck(t, packagesCheck, scope, checks.Host{Files: checkstest.FakeFiles(map[string]string{
			"var/lib/dpkg/status": "Package: " + c.installed + "\nStatus: install ok installed\nVersion: 1\n",
		})})
		assert.Regexp(t, c.want, got, c)
	}
}
