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

	tests := map[string]struct {
		files map[string]string
		want  installationData
	}{
		"complete": {
			files: map[string]string{
				"var/lib/dpkg/status":  core,
				"opt/zextras/.version": "26.6.0",
				"opt/zextras/.install_history": carbonio.Output("bootstrap/complete") +
					carbonio.Output("bootstrap/interrupted"),
			},
			want: installationData{HasCore: true, HasVersionFile: true, Stage: bootstrapDoneStage},
		},
		"stopped in the directory": {
			files: map[string]string{
				"var/lib/dpkg/status":          core,
				"opt/zextras/.version":         "26.6.0",
				"opt/zextras/.install_history": carbonio.Output("bootstrap/interrupted"),
			},
			want: installationData{HasCore: true, HasVersionFile: true, Stage: "configSetupLdap"},
		},
		"restored without its history": {
			files: map[string]string{
				"var/lib/dpkg/status":              core,
				"opt/zextras/.version":             "26.6.0",
				"opt/zextras/conf/localconfig.xml": carbonio.LocalConfigXML("zimbra_server_hostname", "a.example.com"),
			},
			want: installationData{HasCore: true, HasVersionFile: true, HasServerName: true},
		},
		"half of the packages": {
			files: map[string]string{
				"var/lib/dpkg/status": "Package: carbonio-mta\n" +
					"Status: install ok unpacked\n\n" +
					"Package: bash\n" +
					"Status: install ok half-configured\n",
				"proc/locks": "",
			},
			want: installationData{
				Unfinished: []packages.Package{{Name: "carbonio-mta", Want: "install", State: "unpacked"}},
			},
		},
	}

	for name, test := range tests {
		got, err := observeInstallation(t.Context(), checks.Host{Files: checkstest.FakeFiles(test.files)})
		require.NoError(t, err, name)
		require.Equal(t, test.want, got, name)
	}

	_, err := observeInstallation(t.Context(), checks.Host{Files: fstest.MapFS{}, Run: checkstest.FakeCommands(nil)})
	require.Error(t, err, "no package manager")
}
