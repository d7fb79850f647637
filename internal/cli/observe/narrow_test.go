package observe

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/internal/secrets"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

const narrowInventory = `[masterDirectoryServers]
ldap1.example.com
[postgresServers]
db1.example.com
[mtaServers]
mta1.example.com
[applicationServers]
mbox1.example.com
[backup]
other1.example.com
`

// In narrowConfig, the value of each secret is the name of its variable or file.
const narrowConfig = `# The old password was Plum-comment.
s3: [{endpoint: 'https://s3.example.com', bucket: b, access_key: {env: s3}, secret_key: {file: s3key}}]
logins:
  directory: {user: cn=config, password: {env: ldap}}
  postgres: {user: admin, password: {env: postgres}}
  mesh_token: {env: mesh}
mailbox: {server: mail.example.com, user: ann@example.com, password: {env: mailbox}}
site: [{name: old, command: [check, Plum-overridden], components: ["*"]}]
---
site:
- &first {name: relay, command: [check_smtp, -P, Plum-relay], components: [mtaServers]}
- {<<: *first, name: disk, command: [check_disk], components: [], nodes: [mbox1]}
`

func newRequestWithSecrets(t *testing.T, suite checks.Suite) *fleetproto.Request {
	t.Helper()
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{"inventory": narrowInventory, "config.yaml": narrowConfig, "s3key": "s3key"} {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	}
	for _, name := range []string{"s3", "ldap", "postgres", "mesh", "mailbox"} {
		t.Setenv(name, name)
	}

	request, err := fleetproto.NewRequest(suite, "test", []string{"inventory"}, []string{"config.yaml"})
	require.NoError(t, err)
	require.True(t, request.HasPrivateParts)
	return request
}

func TestNodeGetsOnlyTheSecretsThatItsChecksNeed(t *testing.T) {
	suite := newTestEnv(t).Suite
	request := newRequestWithSecrets(t, suite)

	for _, tt := range []struct {
		node, names string
		opts        Options
		// want lists the secrets and the site commands.
		want string
	}{
		{node: "mbox1", names: "dns"},
		{node: "mbox1", names: "s3.bucket", want: "s3 s3key"},
		{node: "mbox1", names: "s3.volumes s3.throughput"},
		{node: "mbox1", opts: Options{Phase: checks.Preinstall}, want: "disk s3 s3key"},
		{node: "mbox1", opts: Options{Phase: checks.Preinstall, Skip: []string{"s3", "site"}}},
		{node: "mta1", opts: Options{Phase: checks.Preinstall}, want: "relay"},
		{node: "db1", opts: Options{Phase: checks.Preinstall}},
		{node: "db1", names: "postgres", want: "postgres"},
		{node: "db1", names: "postgres", opts: Options{Phase: checks.Upgrade, UpgradeTo: "26.6"}, want: "postgres"},
		{node: "ldap1", names: "directory", want: "ldap"},
		{node: "mta1", names: "mesh", want: "mesh"},
		{node: "mta1", names: "mail"},
		{node: "mta1", names: "mail", opts: Options{FlagSettings: checks.Settings{"--mail-flow": true}}, want: "mailbox"},
		{node: "mbox1", names: "mail", opts: Options{FlagSettings: checks.Settings{"--mail-flow": true}}},
		{node: "other1", opts: Options{Phase: checks.Preinstall}},
		{node: "stranger"},
	} {
		tt.opts.NodeName = tt.node + ".example.com"
		tt.opts.FleetRequest = request
		narrowed, err := NarrowRequest(suite, tt.opts, strings.Fields(tt.names))
		require.NoError(t, err)

		sent := slices.Collect(maps.Keys(narrowed.Config.Commands))
		for _, secret := range narrowed.Secrets {
			sent = append(sent, string(secret.Value))
		}
		assert.ElementsMatch(t, strings.Fields(tt.want), sent, "%s on %s with %q", tt.names, tt.node, tt.opts.Phase)

		assert.Equal(t, slices.Contains(sent, "relay"), strings.Contains(fmt.Sprintf("%s", narrowed.Config), "Plum"), tt.node)
	}
}

// loadEverySetting returns a configuration that sets each setting, to its example if it has one.
func loadEverySetting(t *testing.T, suite checks.Suite) config.Config {
	t.Helper()
	path, err := filepath.Abs("../../../docs/configuration.sample.yaml")
	require.NoError(t, err)
	sample, err := os.ReadFile(path)
	require.NoError(t, err)

	uncommented := regexp.MustCompile(`(?m)^#(  |\w)`).ReplaceAll(sample, []byte("$1"))
	loaded, err := config.Parse(suite, []config.File{{Path: path, Content: uncommented, IsFromSudoCaller: true}})
	require.NoError(t, err)
	return loaded
}

// A new setting whose JSON form omits a field fails here, until config.Portable carries that field.
func TestEverySettingReachesTheNodes(t *testing.T) {
	suite := newTestEnv(t).Suite
	loaded := loadEverySetting(t, suite)

	portable, err := loaded.Portable()
	require.NoError(t, err)
	sent, err := json.Marshal(portable)
	require.NoError(t, err)

	var received config.Portable
	require.NoError(t, json.Unmarshal(sent, &received))
	decoded, err := received.Decode(suite)
	require.NoError(t, err)

	// Line numbers serve only the judge, which runs on the control node.
	describe := func(value any) string {
		return regexp.MustCompile(`\b[Ll]ine:\d+`).ReplaceAllString(fmt.Sprintf("%+v", value), "")
	}
	require.Len(t, decoded.Settings, len(loaded.Settings))
	for key, value := range loaded.Settings {
		assert.Equal(t, describe(value), describe(decoded.Settings[key]), key)
	}
}

// For each check of a module that has secrets, and for all checks together, every kind of node has the same findings
// with its own request as with all secrets.
func TestSlowNoCheckLosesASecret(t *testing.T) {
	env := newTestEnv(t)
	loaded := loadEverySetting(t, env.Suite)
	for _, key := range []string{"scenario", "edition", "certificate"} {
		delete(loaded.Settings, key)
	}

	selections := [][]string{nil}
	flags := checks.Settings{}
	for _, module := range env.Suite.Modules() {
		hasSecrets := slices.ContainsFunc(module.Settings, func(setting checks.AnySetting) bool {
			return setting.Name() == "site" || len(secrets.FindRefs(loaded.Settings[setting.Name()])) > 0
		})
		if !hasSecrets {
			continue
		}

		for _, check := range module.Checks {
			selections = append(selections, []string{check.ID})
		}
		for _, setting := range module.Settings {
			if info := setting.About(); info.Flag != "" && info.Default == false {
				flags[setting.Name()] = true
			}
		}
	}

	portable, err := loaded.Portable()
	require.NoError(t, err)
	request := &fleetproto.Request{Config: portable}
	for _, ref := range loaded.SecretRefs() {
		request.Secrets = append(request.Secrets, fleetproto.ResolvedSecret{Ref: ref, Value: []byte("Plum7-" + ref.String())})
	}

	for _, options := range []demo.Options{{}, {Installed: true}} {
		bubble.Run(t, func(t *testing.T) {
			p := demotest.Start(t, options)
			request.Inventory, err = platform.ParseInventory("inventory", strings.NewReader(p.Inventory()))
			require.NoError(t, err)

			for _, node := range oneNodeOfEachKind(p.Topology()) {
				env.NewHost = func(string, time.Duration) (checks.Host, error) { return p.Host(node), nil }
				opts := Options{NodeName: node, Phase: p.Phase(), FlagSettings: flags, FleetRequest: request}

				for _, names := range selections {
					narrowedOpts := opts
					narrowedOpts.FleetRequest, err = NarrowRequest(env.Suite, opts, names)
					require.NoError(t, err)

					assert.Equal(t, judgeNode(t, env, opts, names), judgeNode(t, env, narrowedOpts, names),
						"%s on %s in the phase %s", names, node, p.Phase())
				}
			}
		})
	}
}

func oneNodeOfEachKind(topology platform.Topology) []string {
	nameByComponents := map[string]string{}
	for _, node := range topology.Nodes {
		nameByComponents[fmt.Sprint(node.Components)] = node.Name
	}
	return slices.Sorted(maps.Values(nameByComponents))
}

// judgeNode runs a node as the playbook does, and returns the status of each finding.
func judgeNode(t *testing.T, env app.Env, opts Options, names []string) []string {
	t.Helper()
	observer, err := NewObserver(t.Context(), env, opts, names)
	require.NoError(t, err)
	node := observer.ObserveWithProgress(t.Context(), observer.Selection, nil)

	observed, err := json.Marshal(node.Observations)
	require.NoError(t, err)
	assert.False(t, strings.Contains(string(observed), "did not send"), "%s on %s lacks a secret", names, node.Name())
	assert.False(t, opts.FleetRequest.RedactReply(&node), "the control node alters %s of %s", names, node.Name())

	merged, err := runner.Merge([]runner.Node{node})
	require.NoError(t, err)
	merged.Scope.Settings = node.Scope.Settings

	var statuses []string
	for _, finding := range runner.Judge(env.Suite, merged).Findings {
		statuses = append(statuses, fmt.Sprint(finding.Status, " ", finding.Check.ID, " ", finding.Target))
	}
	return statuses
}
