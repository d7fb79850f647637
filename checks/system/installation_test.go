package system

import (
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/packages"
	"carbonio-check/fixtures/carbonio"
)

func TestObserveInstallation(t *testing.T) {
	const core = "Package: carbonio-core\nStatus: install ok installed\n"
	for name, c := range map[string]struct {
		files map[string]string
		want  installationData
	}{
		"complete": {
			map[string]string{"var/lib/dpkg/status": core, "opt/zextras/.version": "26.6.0", "opt/zextras/.install_history": carbonio.Output("bootstrap/complete") + carbonio.Output("bootstrap/interrupted")},
			installationData{HasCore: true, HasVersionFile: true, Stage: bootstrapDoneStage},
		},
		"stopped in the directory": {
			map[string]string{"var/lib/dpkg/status": core, "opt/zextras/.version": "26.6.0", "opt/zextras/.install_history": carbonio.Output("bootstrap/interrupted")},
			installationData{HasCore: true, HasVersionFile: true, Stage: "configSetupLdap"},
		},
		"restored without its history": {
			map[string]string{"var/lib/dpkg/status": core, "opt/zextras/.version": "26.6.0", "opt/zextras/conf/localconfig.xml": carbonio.LocalConfigXML("zimbra_server_hostname", "a.example.com")},
			installationData{HasCore: true, HasVersionFile: true, HasServerName: true},
		},
		"half of the packages": {
			map[string]string{"var/lib/dpkg/status": "Package: carbonio-mta\nStatus: install ok unpacked\n\nPackage: bash\nStatus: install ok half-configured\n", "proc/locks": ""},
			installationData{Unfinished: []packages.Package{{Name: "carbonio-mta", Want: "install", State: "unpacked"}}},
		},
	} {
		got, err := observeInstallation(t.Context(), checks.Host{Files: checkstest.FakeFiles(c.files)})
		require.NoError(t, err, name)
		require.Equal(t, c.want, got, name)
	}

	_, err := observeInstallation(t.Context(), checks.Host{Files: fstest.MapFS{}, Run: checkstest.FakeCommands(nil)})
	require.Error(t, err, "no package manager")
}
