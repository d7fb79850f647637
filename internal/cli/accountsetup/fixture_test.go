package accountsetup

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/provisioningtest"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/subjects"
)

type values = provisioningtest.Values

const (
	firstMailstore = "mail.example.com"
	firstAccount   = "carbonio-check@example.com"
)

var mailstore = values{provisioning.ServiceEnabled: {"mailbox"}}

// A node is a mailstore on which the command and its script run. The script finds only programs that record their
// arguments and their environment.
type node struct {
	t         *testing.T
	env       app.Env
	host      checks.Host
	files     fstest.MapFS
	directory provisioningtest.Directory
	// state is the directory of the stand-ins, and config the system's configuration file.
	state, config string
}

func newNode(t *testing.T) *node {
	t.Helper()
	suite, err := subjects.Assemble()
	require.NoError(t, err)

	n := &node{t: t, env: app.Env{Suite: suite}, state: t.TempDir()}
	require.NoError(t, os.Chmod(n.state, 0o755)) // The script leaves a directory alone that the group can write to.
	n.config = filepath.Join(n.state, "etc/config.yaml")
	n.files = fstest.MapFS{"opt/zextras/bin/carbonio": {}}
	n.host = checks.Host{Files: n.files, Machine: checkstest.FakeMachine{}}
	n.directory = provisioningtest.Directory{
		Global:   values{provisioning.DefaultDomainName: {"example.com"}, provisioning.PublicServiceHostname: {"webmail.example.com"}},
		Servers:  map[string]values{firstMailstore: mailstore},
		Domains:  map[string]values{"example.com": {}},
		Accounts: map[string]values{},
	}
	n.env.NewHost = func(string, time.Duration) (checks.Host, error) {
		return provisioningtest.Serve(n.host, firstMailstore, n.directory), nil
	}

	require.NoError(t, os.Mkdir(filepath.Join(n.state, "accounts"), 0o755))
	n.write("su", readFile(t, "testdata/su"))
	n.install("su", `"$STATE/su"`)
	n.install("id", "echo 0; :")
	for name := range strings.FieldsSeq("base64 cat head install mkdir rm sed sha256sum touch tr truncate wc") {
		path, err := exec.LookPath(name)
		require.NoError(t, err)
		n.install(name, path)
	}
	return n
}

func (n *node) install(name, command string) {
	n.write("bin/"+name, fmt.Sprintf("#!/bin/sh\n{ echo %s \"$@\"; export -p; } >>\"$STATE/calls\"\n%s \"$@\"\n", name, command))
}

func (n *node) useAdvanced() {
	n.files["usr/share/carbonio-advanced-cli/carbonio-advanced-cli.jar"] = &fstest.MapFile{}
}

func (n *node) write(name, content string) {
	n.t.Helper()
	path := filepath.Join(n.state, name)
	require.NoError(n.t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(n.t, os.WriteFile(path, []byte(content), 0o755))
}

func (n *node) read(name string) string { return readFile(n.t, filepath.Join(n.state, name)) }

func (n *node) remove(name string) { require.NoError(n.t, os.Remove(filepath.Join(n.state, name))) }

func (n *node) password(account string) string {
	return strings.TrimSpace(n.read("etc/" + account + ".password"))
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(content)
}

func (n *node) tryPrint(configPaths ...string) (string, error) {
	var script bytes.Buffer
	n.env.Stdout = &script
	n.env.Stderr = new(bytes.Buffer)

	err := PrintScript(n.t.Context(), n.env, configPaths, n.config)
	return script.String(), err
}

func (n *node) print(configPaths ...string) string {
	n.t.Helper()
	script, err := n.tryPrint(configPaths...)
	require.NoError(n.t, err)
	return script
}

// tryRun pipes the script into bash.
func (n *node) tryRun(script string, options ...string) (string, error) {
	bash := exec.CommandContext(n.t.Context(), "bash", options...)
	bash.Stdin = strings.NewReader(script)
	bash.Env = []string{"STATE=" + n.state, "PATH=" + filepath.Join(n.state, "bin")}

	output, err := bash.CombinedOutput()
	return string(output), err
}

func (n *node) run(script string, options ...string) string {
	n.t.Helper()
	output, err := n.tryRun(script, options...)
	require.NoError(n.t, err, output)
	return output
}

func (n *node) runToFailure(script string) string {
	n.t.Helper()
	output, err := n.tryRun(script)
	require.Error(n.t, err, output)
	return output
}

func (n *node) setting(path string) testaccount.Mailbox {
	n.t.Helper()
	return testaccount.Setting.Value(n.scope(path))
}

// scope returns the settings in a file, which must load without a warning.
func (n *node) scope(path string) checks.Scope {
	n.t.Helper()
	loaded, err := config.Load(n.env.Suite, path)
	require.NoError(n.t, err)
	require.Empty(n.t, loaded.Notes)
	return loaded.Scope()
}
