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
	"carbonio-check/internal/model/stage"
	"carbonio-check/internal/secrets"
	"carbonio-check/internal/secrets/redact"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

const narrowInventory = `[masterDirectoryServers]
ldap1.example.com
[postgresServers]
db1.example.com
[mtaServers]
mta1.example.com
[proxyServers]
proxy1.example.com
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
mailbox: {user: ann@example.com, password: {env: mailbox}}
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
	return request
}

// narrowFor returns the request for a node that has reported the scope.
func narrowFor(t *testing.T, suite checks.Suite, reported checks.Scope, opts Options, names []string) *fleetproto.Request {
	t.Helper()
	request := *opts.FleetRequest
	opts.FleetRequest = &request

	var err error
	request.NodeScope, err = json.Marshal(reported)
	require.NoError(t, err)

	narrowed, err := NarrowRequest(suite, opts, names)
	require.NoError(t, err)
	return narrowed
}

// listSent returns the values of the request's secrets, and the names of its site commands.
func listSent(request *fleetproto.Request) []string {
	sent := slices.Collect(maps.Keys(request.Config.Commands))
	for _, secret := range request.Secrets {
		sent = append(sent, string(secret.Value))
	}
	return sent
}

func TestNodeGetsOnlyTheSecretsThatItsChecksNeed(t *testing.T) {
	suite := newTestEnv(t).Suite
	withInventory := newRequestWithSecrets(t, suite)

	const list = "mta1.example.com,mbox1.example.com"
	var (
		clean      = checks.Vantage{Phase: checks.Preinstall, Stage: stage.Clean}
		unfinished = checks.Vantage{Phase: checks.Health, Stage: stage.Unfinished}
		running    = checks.Vantage{Phase: checks.Health, Stage: stage.Running}
		mailFlow   = checks.Settings{"--mail-flow": true}
	)
	for _, tt := range []struct {
		list, node, names string
		opts              Options
		// vantage and role are what the node reports.
		vantage checks.Vantage
		role    platform.Component
		// want lists the secrets and the site commands.
		want string
	}{
		{node: "mbox1", vantage: running, names: "dns"},
		{node: "mbox1", vantage: running, names: "s3.bucket", want: "s3 s3key"},
		{node: "mbox1", vantage: running, names: "s3.volumes s3.throughput"},
		{node: "mbox1", vantage: clean, want: "disk s3 s3key"},
		{node: "mbox1", vantage: clean, opts: Options{Skip: []string{"s3", "site"}}},
		{node: "mta1", vantage: clean, want: "relay"},
		{node: "db1", vantage: clean},
		{node: "db1", vantage: running, names: "postgres", want: "postgres"},
		{node: "ldap1", vantage: running, names: "directory", want: "ldap"},
		{node: "ldap1", vantage: unfinished},
		{node: "mta1", vantage: running, names: "mesh", want: "mesh"},
		{node: "mta1", vantage: running, names: "mail"},
		{node: "proxy1", vantage: running, names: "mail", opts: Options{FlagSettings: mailFlow}, want: "mailbox"},
		{node: "proxy1", vantage: running, names: "mail access"},
		{node: "mta1", vantage: running, names: "mail", opts: Options{FlagSettings: mailFlow}},
		{node: "mbox1", vantage: running, names: "mail", opts: Options{FlagSettings: mailFlow}},
		{node: "other1", vantage: clean},
		{node: "stranger", vantage: running},

		{list: list, node: "mta1", vantage: clean},
		{list: list, node: "mta1", vantage: clean, names: "s3", want: "s3 s3key"},
		{list: "mta1.example.com,", node: "mta1", vantage: clean, role: platform.ComponentMailstore},
		{list: list, node: "mta1", vantage: running, role: platform.ComponentMTA, want: "mesh relay"},
		{list: list, node: "mbox1", vantage: running, role: platform.ComponentMailstore, want: "disk mesh s3 s3key"},

		// A node's claims do not override the user's statements.
		{node: "other1", vantage: running, role: platform.ComponentMTA, names: "site"},
		{node: "other1", vantage: checks.Vantage{Phase: checks.Preinstall, IsRemote: true}},
		{node: "db1", vantage: running, opts: Options{Phase: checks.Preinstall}},
	} {
		request := *withInventory
		if tt.list != "" {
			var err error
			request.Inventory, err = platform.ReadInventory(tt.list)
			require.NoError(t, err)
		}
		tt.opts.NodeName, tt.opts.FleetRequest = tt.node+".example.com", &request

		self := platform.Node{Name: tt.opts.NodeName}
		if tt.role != "" {
			self.Components = []platform.Component{tt.role}
		}
		tt.vantage.Node = "mbox1.example.com"
		reported := checks.Scope{
			Topology: platform.Topology{Nodes: []platform.Node{self}},
			Release:  platform.Newest,
			Vantages: []checks.Vantage{tt.vantage},
		}

		narrowed := narrowFor(t, suite, reported, tt.opts, strings.Fields(tt.names))
		sent := listSent(narrowed)
		assert.ElementsMatch(t, strings.Fields(tt.want), sent, "%q on %s of %q, %+v", tt.names, tt.node, tt.list, tt.vantage)
		assert.Equal(t, slices.Contains(sent, "relay"), strings.Contains(fmt.Sprintf("%s", narrowed.Config), "Plum"), tt.node)
	}
}

func TestNodeWithoutAValidScopeGetsNoSecret(t *testing.T) {
	suite := newTestEnv(t).Suite
	opts := Options{NodeName: "mbox1.example.com", FleetRequest: newRequestWithSecrets(t, suite)}

	narrowed, err := NarrowRequest(suite, opts, nil)
	require.NoError(t, err)
	assert.Empty(t, listSent(narrowed))

	for _, reply := range []string{"Welcome", "null", `{"vantages": []}`} {
		opts.FleetRequest.NodeScope = []byte(reply)
		_, err := NarrowRequest(suite, opts, nil)
		assert.ErrorContains(t, err, "does not describe its installation", reply)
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
					narrowedOpts.FleetRequest = askAndNarrow(t, env, opts, names)

					assert.Equal(t, judgeNode(t, env, opts, names), judgeNode(t, env, narrowedOpts, names),
						"%s on %s in the phase %s", names, node, p.Phase())
				}
			}
		})
	}
}

// With an inventory and with a list of names, a node's probes read each secret that the node gets, and miss none.
func TestSlowNodeUsesEverySecretThatItGets(t *testing.T) {
	env := newTestEnv(t)
	request := newRequestWithSecrets(t, env.Suite)

	for _, options := range []demo.Options{{}, {Installed: true}} {
		bubble.Run(t, func(t *testing.T) {
			p := demotest.Start(t, options)
			inventory, err := platform.ParseInventory("inventory", strings.NewReader(p.Inventory()))
			require.NoError(t, err)
			list, err := platform.ReadInventory(strings.Join(platform.NodeNames(p.Topology().Nodes), ","))
			require.NoError(t, err)

			for _, request.Inventory = range []*platform.Inventory{inventory, list} {
				for _, node := range oneNodeOfEachKind(p.Topology()) {
					env.NewHost = func(string, time.Duration) (checks.Host, error) { return p.Host(node), nil }
					opts := Options{NodeName: node, FleetRequest: request}
					narrowed := askAndNarrow(t, env, opts, nil)

					missesSecretWith := func(secrets []fleetproto.ResolvedSecret) bool {
						opts.FleetRequest = new(*narrowed)
						opts.FleetRequest.Secrets = secrets
						return missesSecret(t, observeNode(t, env, opts, nil))
					}
					assert.False(t, missesSecretWith(narrowed.Secrets), node)
					for i, secret := range narrowed.Secrets {
						others := slices.Delete(slices.Clone(narrowed.Secrets), i, i+1)
						assert.True(t, missesSecretWith(others), "%s does not use %s", node, secret.Ref)
					}
				}
			}
		})
	}
}

// askAndNarrow returns a node's request as the playbook finds it.
func askAndNarrow(t *testing.T, env app.Env, opts Options, names []string) *fleetproto.Request {
	t.Helper()
	asked := opts
	asked.FleetRequest = opts.FleetRequest.WithoutSecrets()
	observer, err := NewObserver(t.Context(), env, asked, names)
	require.NoError(t, err)
	return narrowFor(t, env.Suite, observer.Scope(), opts, names)
}

func observeNode(t *testing.T, env app.Env, opts Options, names []string) runner.Node {
	t.Helper()
	observer, err := NewObserver(t.Context(), env, opts, names)
	require.NoError(t, err)
	return observer.ObserveWithProgress(t.Context(), observer.Selection, nil)
}

func missesSecret(t *testing.T, node runner.Node) bool {
	t.Helper()
	observed, err := json.Marshal([]any{node.Observations, node.Scope.Topology.Discovery})
	require.NoError(t, err)
	return strings.Contains(string(observed), "did not send")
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
	node := observeNode(t, env, opts, names)
	assert.False(t, missesSecret(t, node), "%s on %s lacks a secret", names, node.Name())

	masked := slices.Clone(node.Observations)
	redact.Secrets(masked, xslices.Map(opts.FleetRequest.Secrets, func(secret fleetproto.ResolvedSecret) string { return string(secret.Value) }))
	assert.Equal(t, node.Observations, masked, "the control node alters %s of %s", names, node.Name())

	merged, err := runner.Merge([]runner.Node{node})
	require.NoError(t, err)
	merged.Scope.Settings = node.Scope.Settings

	var statuses []string
	for _, finding := range runner.Judge(env.Suite, merged).Findings {
		statuses = append(statuses, fmt.Sprint(finding.Status, " ", finding.Check.ID, " ", finding.Target))
	}
	return statuses
}
