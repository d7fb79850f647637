package installation

import (
	"io/fs"
	"maps"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/internal/model/stage"
)

type files = map[string]string

// dpkgStatus returns the database of the packages, each given as its name, or as its name and state.
func dpkgStatus(entries ...string) files {
	status := "Package: bash\nStatus: install ok installed\n\n"
	for _, entry := range entries {
		name, state, hasState := strings.Cut(entry, " ")
		if !hasState {
			state = "installed"
		}
		status += "Package: " + name + "\nStatus: install ok " + state + "\n\n"
	}
	return files{"var/lib/dpkg/status": status}
}

func newHost(programs []checks.Process, layers ...files) checks.Host {
	all := files{}
	for _, layer := range layers {
		maps.Copy(all, layer)
	}
	return checks.Host{Files: checkstest.FakeFiles(all), Machine: checkstest.FakeMachine{Programs: programs}}
}

func TestStageAndNextStep(t *testing.T) {
	const history = "opt/zextras/.install_history"
	var (
		none     = dpkgStatus()
		server   = dpkgStatus("carbonio-core", "carbonio-mta", "service-discover-server")
		halfDone = dpkgStatus("carbonio-core half-configured", "carbonio-mta unpacked", "service-discover-server")

		core = files{
			"opt/zextras/.version": "26.6.0", history: "1718000000: INSTALLED carbonio-core\n", "opt/zextras/log/mailbox.log": "",
			"etc/zextras/pending-setups.d/carbonio-mta.sh": "#!/bin/sh",
		}
		named    = files{"opt/zextras/conf/localconfig.xml": carbonio.LocalConfigXML("zimbra_server_hostname", "a.example.com")}
		unnamed  = files{"opt/zextras/conf/localconfig.xml": carbonio.LocalConfigXML("zimbra_server_hostname", "localhost")}
		aborted  = files{history: carbonio.Output("bootstrap/interrupted")}
		complete = files{history: carbonio.Output("bootstrap/complete")}
		rerun    = files{history: complete[history] + aborted[history]}
		upgraded = files{history: complete[history] + core[history]}
		mesh     = files{"etc/zextras/service-discover/main.json": "{}"}
		setUp    = files{"etc/zextras/pending-setups.d/done/carbonio-proxy.sh": "#!/bin/sh"}
		mail     = files{"opt/zextras/store/0/1/msg/0/257-1.msg": "From: a"}
		ldap     = files{"opt/zextras/data/ldap/mdb/db/data.mdb": "data"}
		log      = files{"opt/zextras/log/mailbox.log": "line"}
		oldLog   = files{"opt/zextras/log/nginx.access.log.1": "line"}
		exporter = files{"proc/7/cgroup": "0::/system.slice/carbonio-prometheus-node-exporter.service\n", "proc/7/exe": ""}
	)

	tests := map[string]struct {
		layers  []files
		process string
		stage   stage.Stage
		step    Step
	}{
		"stock":               {layers: []files{none}, stage: stage.Clean},
		"prepared disk":       {layers: []files{none, {"opt/zextras/store/lost+found/#1": "x"}}, stage: stage.Clean},
		"backup for a move":   {layers: []files{none, {"opt/zextras/backup/map": "x"}}, stage: stage.Clean},
		"only this program":   {layers: []files{dpkgStatus("carbonio-check"), {"proc/7/cgroup": "0::/carbonio-check.service\n", "proc/7/exe": ""}}, stage: stage.Clean},
		"only Consul":         {layers: []files{dpkgStatus("service-discover-server")}, stage: stage.Unfinished, step: InstallPackages},
		"an early exporter":   {layers: []files{dpkgStatus("carbonio-prometheus-node-exporter"), exporter}, stage: stage.Unfinished, step: InstallPackages},
		"dpkg killed":         {layers: []files{halfDone}, stage: stage.Unfinished, step: FinishPackages},
		"only dpkg's journal": {layers: []files{none, {"var/lib/dpkg/updates/0001": halfDone["var/lib/dpkg/status"]}}, stage: stage.Unfinished, step: FinishPackages},
		"no version file":     {layers: []files{server}, stage: stage.Unfinished, step: ReinstallCore},
		"packages complete":   {layers: []files{server, core}, stage: stage.Unfinished, step: RunBootstrap},
		"left in the menu":    {layers: []files{server, core, unnamed}, stage: stage.Unfinished, step: RunBootstrap},
		"a new Files node":    {layers: []files{dpkgStatus("carbonio-core", "carbonio-files"), core}, stage: stage.Unfinished, step: RunBootstrap},
		"bootstrap running":   {layers: []files{server, core, aborted, named}, process: "carbonio-bootst", stage: stage.Unfinished, step: WaitForBootstrap},
		"setup.pl running": {
			layers:  []files{server, core, {"proc/7/cmdline": "/usr/bin/perl\x00/opt/zextras/libexec/setup.pl\x00"}},
			process: "setup.pl", stage: stage.Unfinished, step: WaitForBootstrap,
		},
		"another setup.pl": {
			layers:  []files{server, core, {"proc/7/cmdline": "/usr/bin/perl\x00/root/setup.pl\x00"}},
			process: "setup.pl", stage: stage.Unfinished, step: RunBootstrap,
		},
		"bootstrap aborted":  {layers: []files{server, core, aborted, named, ldap, log}, stage: stage.Unfinished, step: ResumeBootstrap},
		"bootstrap complete": {layers: []files{server, core, complete, named, ldap, log}, stage: stage.Unfinished, step: SetUpMesh},
		"mesh set up":        {layers: []files{server, core, complete, named, mesh}, stage: stage.Unfinished, step: RunPendingSetups},

		"all done":                      {layers: []files{server, core, complete, named, mesh, setUp}, stage: stage.Running},
		"a second bootstrap aborted":    {layers: []files{server, core, rerun, named, mesh, setUp}, stage: stage.Running},
		"upgrade interrupted":           {layers: []files{halfDone, core, complete, named}, stage: stage.Running},
		"upgraded, and mesh lost":       {layers: []files{server, core, upgraded, named}, stage: stage.Running},
		"mail, and mesh lost":           {layers: []files{server, core, complete, named, mail}, stage: stage.Running},
		"localconfig.xml lost":          {layers: []files{server, core, complete}, stage: stage.Running},
		"restored without a history":    {layers: []files{server, core, named}, stage: stage.Running},
		"/opt is not mounted":           {layers: []files{server, mesh, setUp}, stage: stage.Running},
		"only mail is left":             {layers: []files{server, core, mail}, stage: stage.Running},
		"only LDAP's data is left":      {layers: []files{server, core, ldap}, stage: stage.Running},
		"only a log is left":            {layers: []files{server, core, log}, stage: stage.Running},
		"used after an aborted run":     {layers: []files{server, core, aborted, named, oldLog}, stage: stage.Running},
		"set up after an aborted run":   {layers: []files{server, core, aborted, named, mesh, setUp}, stage: stage.Running},
		"upgraded after an aborted run": {layers: []files{server, core, {history: aborted[history] + core[history]}, named}, stage: stage.Running},
		"a log with a date":             {layers: []files{server, core, aborted, named, {"opt/zextras/log/nginx.access.log-20261229.gz": "x"}}, stage: stage.Running},
		"a Files node in the mesh":      {layers: []files{dpkgStatus("carbonio-core", "carbonio-files"), core, mesh}, stage: stage.Running},
		"a connector that lacks core":   {layers: []files{dpkgStatus("carbonio-files-db", "service-discover-agent"), mesh}, stage: stage.Running},

		"purged before the bootstrap": {layers: []files{none, {history: core[history]}}, stage: stage.Remains},
		"purged, with mail":           {layers: []files{none, mail}, stage: stage.Remains},
		"purged, except for Consul":   {layers: []files{dpkgStatus("service-discover-server"), mesh}, stage: stage.Remains},
		"removed, except a library":   {layers: []files{dpkgStatus("carbonio-core config-files", "carbonio-perl"), complete}, stage: stage.Remains},
		"only a process is left":      {layers: []files{none, exporter}, stage: stage.Remains},
	}

	for name, test := range tests {
		signs, err := Observe(t.Context(), newHost([]checks.Process{{PID: 7, Name: test.process}}, test.layers...))
		require.NoError(t, err, name)

		assert.Equal(t, test.stage, signs.Stage(), name)
		if test.stage == stage.Unfinished {
			assert.Equal(t, test.step, signs.NextStep(), name)
		}
	}
}

func TestAnUnreadableStoreMayHoldMail(t *testing.T) {
	host := newHost(nil, dpkgStatus("carbonio-core", "carbonio-appserver"), files{"opt/zextras/.version": "26.6.0", "opt/zextras/store/0/x": ""})
	host.Files = checkstest.DenyingFS{MapFS: host.Files.(fstest.MapFS), Shut: func(name string) bool { return name == "opt/zextras/store" }}

	signs, err := Observe(t.Context(), host)
	require.ErrorIs(t, err, fs.ErrPermission)
	assert.Equal(t, stage.Running, signs.Stage())
}

func TestObserveNeedsAPackageManager(t *testing.T) {
	_, err := Observe(t.Context(), checks.Host{Files: fstest.MapFS{}, Run: checkstest.FakeCommands(nil)})
	require.Error(t, err)
}

func FuzzParseHistory(f *testing.F) {
	f.Add(carbonio.Output("bootstrap/complete"))
	f.Add(carbonio.Output("bootstrap/interrupted"))

	f.Fuzz(func(t *testing.T, history string) {
		step, wasUpgraded := parseHistory(history)
		assert.Contains(t, history, step)
		assert.True(t, !wasUpgraded || step == lastBootstrapStep)
	})
}
