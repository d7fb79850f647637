package control

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
)

func TestUndeclaredDependency(t *testing.T) {
	node := healthyControlNode()
	node.removeDir("ansible/utils")
	findings := checkstest.ObserveAndJudge(t, Module, controlNodeScope(t), node.host())
	require.Contains(t, summarizeFindings(findings), "fail control.collections ansible.utils")
	require.Contains(t, checkstest.RenderFindings(findings), "ansible-galaxy collection install ansible.utils\n")
}

func TestInstallerWithoutNetaddr(t *testing.T) {
	host := healthyControlNode().host()
	run := host.Run

	host.Run = func(ctx context.Context, name string, args ...string) (string, error) {
		output, err := run(ctx, name, args...)
		return strings.Replace(output, `"virtual": false, "netaddr": true`, `"virtual": true`, 1), err
	}

	findings := checkstest.ObserveAndJudge(t, Module, controlNodeScope(t), host)
	require.Contains(t, summarizeFindings(findings), "fail control.ansible control.example.com")
}

func TestEnvironment(t *testing.T) {
	tests := map[string]int{
		"ANSIBLE_COLLECTIONS_PATH=/nowhere:/srv/ci/collections":                       0,
		"ANSIBLE_COLLECTIONS_PATH=ci/collections\x00ANSIBLE_COLLECTIONS_PATHS=/other": 1000,
		"ANSIBLE_HOME=/srv/ci":               1000,
		"ANSIBLE_CONFIG=/srv/ci":             0,
		"ANSIBLE_CONFIG=/srv/ci/ansible.cfg": 0,
	}

	for environ, uid := range tests {
		node := healthyControlNode()
		node.removeDir("root/.ansible")
		node.uid = uid
		node.files["proc/self/environ"] = "TERM=xterm\x00" + environ + "\x00"
		node.files["srv/ci/ansible.cfg"] = "[defaults]\ncollections_path = collections\n"

		node.files["srv/ci/collections/ansible_collections/zxbot/carbonio_install/MANIFEST.json"] = manifestJSON(
			"26.6.0", "",
		)

		findings := checkstest.ObserveAndJudge(t, Module, controlNodeScope(t), node.host())
		require.Contains(t, summarizeFindings(findings), "pass control.collections zxbot.carbonio_install", environ)
	}
}

func TestValidatesInventory(t *testing.T) {
	tests := []struct {
		name, version string
		want          bool
	}{
		{installerCollectionName, "26.6.0", true},
		{installerCollectionName, "26.3.1", false},
		{installerCollectionName, "", false},
		{"community.general", "26.6.0", false},
	}

	for _, test := range tests {
		got := collection{Name: test.name, Version: test.version}.validatesInventory()
		require.Equal(t, test.want, got, "%s %s", test.name, test.version)
	}
}

func TestVersionNumberAt(t *testing.T) {
	for part, want := range map[string]int{"19": 19, "2rc1": 2, "3-dev": 3, "dev": 0, "-1": 0, "": 0} {
		require.Equal(t, want, versionNumberAt([]string{part}, 0), part)
	}
}
