package system

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func judgeBeforeInstallation(t *testing.T, release platform.Release, files map[string]string) []checks.Finding {
	t.Helper()

	scope := checkstest.Scope(checkstest.Node("mta1.example.com", "10.0.0.1", platform.ComponentMTA))
	scope.Vantages[0].Phase = checks.Preinstall
	scope.Vantages[0].Release = release

	return checkstest.ObserveAndJudge(t, Module, scope, checks.Host{
		Files:   checkstest.FakeFiles(files),
		Run:     checkstest.FakeCommands(map[string]string{"locale -a": "en_US.utf8\n"}),
		Machine: checkstest.FakeMachine{},
	})
}

// The installer tests only the system's files (zextras/carbonio-install-ansible, commit 7976696).
func TestTheLocaleOfALoginDoesNotMatter(t *testing.T) {
	const ssh = "SSH_CONNECTION=10.0.0.9 50000 10.0.0.1 22\x00LANG=en_US.UTF-8\x00"

	tests := []struct {
		file, environ string
		want          checks.Status
	}{
		{"LANGUAGE=en_US:en", "", checks.Pass},
		{"LANGUAGE=de", "", checks.Warn},
		{"LANGUAGE=en_GB:en", "", checks.Warn},
		{"", ssh + "LC_TIME=de_DE.UTF-8", checks.Pass},
	}

	for _, test := range tests {
		findings := judgeBeforeInstallation(t, platform.Release26_9, map[string]string{
			"etc/default/locale": "LANG=en_US.UTF-8\n" + test.file,
			"proc/self/environ":  test.environ,
		})
		i := slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Check == localeCheck })
		assert.Equal(t, test.want, findings[i].Status, "%q", test)
	}
}

func TestNewerReleaseBeforeInstallation(t *testing.T) {
	findings := judgeBeforeInstallation(t, platform.Release{Year: 99, Month: 3}, nil)
	assert.Contains(t, checkstest.RenderFindings(findings), "warn system.os [Carbonio 99.3]")
}
