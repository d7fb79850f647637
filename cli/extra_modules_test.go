package cli

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/buildinfo"
	"carbonio-check/machine"
	"carbonio-check/platform"
)

// newCarelessModule returns a module that puts the secret of its setting into its data and its message.
func newCarelessModule() *checks.Module {
	setting := &checks.Setting[platform.SecretRef]{Key: "archive_token", Doc: "The token for the archive."}
	probe := &checks.Probe[platform.SecretRef, string]{
		Kind: "login",
		Targets: func(scope checks.Scope, _ checks.Host) ([]checks.Target[platform.SecretRef], error) {
			return []checks.Target[platform.SecretRef]{{Name: "archive", Ask: setting.Value(scope)}}, nil
		},
		Observe: func(_ context.Context, host checks.Host, target checks.Target[platform.SecretRef]) (string, error) {
			token, err := host.Secret(target.Ask)
			return "the archive rejects " + token, err
		},
	}
	check := &checks.Check{
		ID:      "archive.login",
		Title:   "The archive accepts the token",
		Why:     "No mail is archived otherwise.",
		Manual:  "archive login",
		Remedy:  checks.Fixf("Renew the token."),
		Sources: []platform.Source{platform.SourcePolicy},
		Probes:  []checks.AnyProbe{probe},
		Wants:   setting,
	}

	judge := func(_ checks.Scope, observations checks.Observations) (findings []checks.Finding, _ []checks.Cluster) {
		for result := range probe.Results(observations) {
			reply, _ := result.Data()
			findings = append(findings, check.Fail(result, "archive", "%s", reply))
		}
		return findings, nil
	}
	return &checks.Module{Name: "archive", Checks: []*checks.Check{check}, Settings: []checks.AnySetting{setting}, Judge: judge}
}

func TestSecretsOfAnExtraModule(t *testing.T) {
	const token = "plum-7Hq2-token"
	restoreGlobalsAfter(t)
	root := newBrokenRoot(t)
	newLocalHost = func(_ string, timeout time.Duration) (checks.Host, error) { return machine.Local(root, timeout) }
	t.Chdir(t.TempDir())
	t.Setenv("ARCHIVE_TOKEN", token)
	require.NoError(t, os.WriteFile("config.yaml", []byte("archive_token: {env: ARCHIVE_TOKEN}\n"), 0o600))
	require.NoError(t, os.WriteFile("inventory", []byte("[mtaServers]\nmbox1.example.com ansible_host=127.0.0.1\n"), 0o600))

	suite, err := assembleWith([]*checks.Module{newCarelessModule()})
	require.NoError(t, err)
	run := func(stdin, line string) string {
		var output bytes.Buffer
		cmd := newRootCommand(suite, "0.9.0+archive")
		cmd.SetArgs(strings.Fields(line))
		cmd.SetIn(strings.NewReader(stdin))
		cmd.SetOut(&output)
		cmd.SetErr(&output)
		if err := cmd.ExecuteContext(t.Context()); err != nil {
			fmt.Fprintln(&output, err)
		}
		return output.String()
	}

	for _, command := range []string{"archive --debug", "archive -o json", "observe archive"} {
		output := run("", command+" -c config.yaml --phase preinstall")
		assert.Contains(t, output, "the archive rejects [redacted]", command)
		assert.NotContains(t, output, token, command)
	}

	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	brief := run("", "brief -i inventory -c config.yaml")
	scope := run(encode(brief), "brief scope --as mbox1 --phase preinstall archive")
	request := encode(`{"node_scope": "` + encode(scope) + `", ` + brief[1:])
	assert.Contains(t, run(request, "brief narrow --as mbox1 archive"), `"value":`, "fleet sends the secret for the check")
	assert.NotContains(t, run(request, "brief narrow --as mbox1 hosts"), `"value":`, "and for no other")
}

// fleet runs an installed program if it has the same version.
func TestExtraModulesChangeTheVersion(t *testing.T) {
	grown := newCarelessModule()
	grown.Checks = append(grown.Checks, &checks.Check{ID: "archive.space"})

	isTaken := map[string]bool{}
	for _, release := range []string{"", "0.9.0", "1.2"} {
		for _, extra := range [][]*checks.Module{nil, {newCarelessModule()}, {grown}} {
			version := buildinfo.Version(release, extra...)
			assert.False(t, isTaken[version], version)
			isTaken[version] = true
		}
	}
}

func TestExtraModuleWithAnotherTextHasTheSameProblem(t *testing.T) {
	restoreGlobalsAfter(t)
	root := newBrokenRoot(t)
	newLocalHost = func(_ string, timeout time.Duration) (checks.Host, error) { return machine.Local(root, timeout) }
	t.Chdir(t.TempDir())
	t.Setenv("ARCHIVE_TOKEN", "plum-7Hq2-token")
	require.NoError(t, os.WriteFile("config.yaml", []byte("archive_token: {env: ARCHIVE_TOKEN}\n"), 0o600))

	run := func(status checks.Status, message string) string {
		module := newCarelessModule()
		module.Judge = func(scope checks.Scope, _ checks.Observations) ([]checks.Finding, []checks.Cluster) {
			finding := module.Checks[0].Fail(checks.Inferred(scope.Self().Node), "archive", "%s", message).Got("%s", message)
			finding.Status = status
			return []checks.Finding{finding}, nil
		}
		suite, err := assembleWith([]*checks.Module{module})
		require.NoError(t, err)

		var output bytes.Buffer
		cmd := newRootCommand(suite, "0.9.0+archive")
		cmd.SetArgs(strings.Fields("archive -c config.yaml --phase preinstall --changes --state state"))
		cmd.SetOut(&output)
		cmd.SetErr(&output)
		_ = cmd.ExecuteContext(t.Context()) // The error is only the exit status.
		return output.String()
	}

	assert.Contains(t, run(checks.Warn, "read tcp 192.0.2.1:40112: reset"), "NEW: WARNINGS")
	assert.Empty(t, run(checks.Warn, "read tcp 192.0.2.1:51873: reset"))
	assert.Contains(t, run(checks.Fail, "read tcp 192.0.2.1:51873: reset"), "NEW: PROBLEMS")
}
