package inventory

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

// scopeFromInventoryFile returns the scope for an inventory file, whose first line states the release and the phase.
func scopeFromInventoryFile(t *testing.T, file string) checks.Scope {
	t.Helper()

	content, err := os.ReadFile(file)
	require.NoError(t, err)

	firstLine, _, _ := strings.Cut(string(content), "\n")
	fields := strings.Fields(firstLine)
	require.Len(t, fields, 3, "%s: want # release=R phase=P", file)

	release, err := platform.ParseRelease(strings.TrimPrefix(fields[1], "release="))
	require.NoError(t, err)

	inventory := readCaseInventory(t, file, content)
	inventory.Path = "/srv/carbonio-inventory"
	phase := checks.Phase(strings.TrimPrefix(fields[2], "phase="))

	return checks.Scope{
		Topology: inventory.Topology(),
		Release:  release,
		Vantages: []checks.Vantage{{Node: "control.example.com", Phase: phase}},
	}
}

// readCaseInventory parses a case's inventory. A .folder case is an archive whose first file is the inventory.
func readCaseInventory(t *testing.T, file string, text []byte) *platform.Inventory {
	t.Helper()

	if filepath.Ext(file) != ".folder" {
		inventory, err := platform.ParseInventory("carbonio-inventory", strings.NewReader(string(text)))
		require.NoError(t, err)
		return inventory
	}

	t.Chdir(t.TempDir())
	files := txtar.Parse(text).Files

	for _, member := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(member.Name), 0o755))
		require.NoError(t, os.WriteFile(member.Name, member.Data, 0o600))
	}

	inventory, err := platform.ReadInventory(files[0].Name)
	require.NoError(t, err)

	return inventory
}

// hostWithSecretFiles returns a machine that has the inventory and the password files with the given suffixes.
func hostWithSecretFiles(secrets ...string) checks.Host {
	files := fstest.MapFS{"srv/carbonio-inventory": {Mode: 0o644}}
	for _, suffix := range secrets {
		files["srv/carbonio-inventory"+suffix] = &fstest.MapFile{Data: []byte("x"), Mode: 0o600}
	}
	return checks.Host{Files: files}
}

// Every testdata/NAME.ini and NAME.folder is judged for the release and the phase in its first line.
func TestJudge(t *testing.T) {
	files, err := filepath.Glob("testdata/*.[if][no]*")
	require.NoError(t, err)
	require.NotEmpty(t, files)

	for _, file := range files {
		file, err := filepath.Abs(file)
		require.NoError(t, err)

		name := strings.TrimSuffix(file, filepath.Ext(file))

		t.Run(filepath.Base(name), func(t *testing.T) {
			scope := scopeFromInventoryFile(t, file)
			findings := checkstest.ObserveAndJudge(t, Module, scope, hostWithSecretFiles(secretFileSuffixes...))
			requireUniqueFindings(t, findings)
			checkstest.Golden(t, name+".golden", checkstest.RenderInFull(findings))
		})
	}
}

func requireUniqueFindings(t *testing.T, findings []checks.Finding) {
	t.Helper()

	type key struct{ check, target, vantage string }
	reported := map[key]bool{}
	for _, finding := range findings {
		id := key{finding.Check.ID, finding.Target, finding.Vantage}
		require.False(t, reported[id], "duplicate finding %v", id)
		reported[id] = true
	}
}

func TestHealthyIsQuiet(t *testing.T) {
	for _, name := range []string{"healthy-ha-25.6", "healthy-rur-26.6", "standard-single-26.6"} {
		scope := scopeFromInventoryFile(t, "testdata/"+name+".ini")
		for _, phase := range []checks.Phase{checks.Preinstall, checks.Health} {
			scope.Vantages[0].Phase = phase
			for _, finding := range checkstest.ObserveAndJudge(t, Module, scope,
				hostWithSecretFiles(secretFileSuffixes...)) {
				require.Contains(t, []checks.Status{checks.Pass, checks.Skip}, finding.Status, "%s %s: %+v", name,
					phase, finding)
			}
		}
	}
}

func TestWithoutInventory(t *testing.T) {
	var scope checks.Scope
	require.Empty(t, checkstest.Observe(t, Module, scope, checks.Host{}))

	findings := checkstest.ObserveAndJudge(t, Module, scope, checks.Host{})
	require.Len(t, findings, len(catalogue))

	for _, finding := range findings {
		require.Equal(t, checks.Skip, finding.Status)
		require.Equal(t, "no inventory was given (-i)", finding.Message.String())
	}
}

// The inventory is judged once for the platform, and the password files once for each vantage.
func TestJudgeOfTheFleet(t *testing.T) {
	scope := scopeFromInventoryFile(t, "testdata/healthy-ha-25.6.ini")
	judgeAll := func(observations ...checks.Observation) []checks.Finding {
		findings, _ := judge(scope, checks.NewObservations(observations))
		requireUniqueFindings(t, findings)
		return findings
	}

	fromControl := checkstest.Observe(t, Module, scope, hostWithSecretFiles(secretFileSuffixes...))[0]
	alone := judgeAll(fromControl)
	scope.Vantages = append(scope.Vantages, checks.Vantage{Node: "mbox1.example.com", Phase: checks.Health})
	fromMailstore := checkstest.Observe(t, Module, scope, hostWithSecretFiles())[0]
	fromMailstore.Vantage = "mbox1.example.com"

	both := judgeAll(fromMailstore, fromControl)
	require.ElementsMatch(t, both, judgeAll(fromControl, fromMailstore))
	require.Len(t, both, len(alone)+1)

	for _, finding := range both {
		require.Equal(t, finding.Check == secretFilesCheck, finding.Vantage != "", "%+v", finding)
	}

	// An interrupted probe on one vantage does not affect the findings from the other.
	fromMailstore.Data = nil
	fromMailstore.Unseen = &checks.ProbeError{Code: checks.CodeInterrupted}

	partial := judgeAll(fromMailstore, fromControl)
	require.Len(t, partial, len(both))

	for _, finding := range partial {
		require.Equal(t, finding.Check == secretFilesCheck && finding.Vantage == "mbox1.example.com",
			finding.Status == checks.Unknown, "%+v", finding)
	}

	require.Empty(t, judgeAll(fromMailstore), "the runner reports the interruption")
}

func TestSecrets(t *testing.T) {
	suffixes := secretFileSuffixes
	withFile := func(host checks.Host, suffix string, mode fs.FileMode, data string) checks.Host {
		host.Files.(fstest.MapFS)["srv/carbonio-inventory"+suffix] = &fstest.MapFile{Data: []byte(data), Mode: mode}
		return host
	}

	tests := map[string]struct {
		inventory string
		vantage   string
		phase     checks.Phase
		host      checks.Host
		want      []string
	}{
		"all present": {
			inventory: "healthy-rur-26.6",
			vantage:   "control",
			phase:     checks.Health,
			host:      hostWithSecretFiles(suffixes...),
			want: []string{
				"pass _consulpassword",
				"pass _ldap_password",
				"pass _postgrespassword",
				"pass _postgresreplicapassword",
			},
		},
		"none before the install": {
			inventory: "standard-single-26.6",
			vantage:   "control",
			phase:     checks.Preinstall,
			host:      hostWithSecretFiles(),
			want:      []string{"skip "},
		},
		"none, redundant, before": {
			inventory: "healthy-rur-26.6",
			vantage:   "control",
			phase:     checks.Preinstall,
			host:      hostWithSecretFiles(),
			want:      []string{"skip "},
		},
		"none on a node": {
			inventory: "healthy-rur-26.6",
			vantage:   "srv1.example.com",
			phase:     checks.Health,
			host:      hostWithSecretFiles(),
			want:      []string{"skip "},
		},
		"some on a node": {
			inventory: "standard-single-26.6",
			vantage:   "srv1.example.com",
			phase:     checks.Health,
			host:      hostWithSecretFiles(suffixes[:2]...),
			want:      []string{"fail _consulpassword", "pass _ldap_password", "pass _postgrespassword"},
		},
		"none where playbooks run": {
			inventory: "standard-single-26.6",
			vantage:   "control",
			phase:     checks.Health,
			host:      hostWithSecretFiles(),
			want:      []string{"fail _consulpassword", "fail _ldap_password", "fail _postgrespassword"},
		},
		"one missing, health": {
			inventory: "standard-single-26.6",
			vantage:   "control",
			phase:     checks.Health,
			host:      hostWithSecretFiles(suffixes[:2]...),
			want:      []string{"fail _consulpassword", "pass _ldap_password", "pass _postgrespassword"},
		},
		"one missing, HA additions": {
			inventory: "healthy-rur-26.6",
			vantage:   "control",
			phase:     checks.Preinstall,
			host:      hostWithSecretFiles(suffixes[:2]...),
			want:      []string{"fail _consulpassword", "pass _ldap_password", "pass _postgrespassword"},
		},
		"one missing, first run": {
			inventory: "standard-single-26.6",
			vantage:   "control",
			phase:     checks.Preinstall,
			host:      hostWithSecretFiles(suffixes[:2]...),
			want:      []string{"pass _ldap_password", "pass _postgrespassword"},
		},
		"no replica password, health": {
			inventory: "healthy-rur-26.6",
			vantage:   "control",
			phase:     checks.Health,
			host:      hostWithSecretFiles(suffixes[:3]...),
			want: []string{
				"pass _consulpassword",
				"pass _ldap_password",
				"pass _postgrespassword",
				"warn _postgresreplicapassword",
			},
		},
		"world-readable": {
			inventory: "standard-single-26.6",
			vantage:   "control",
			phase:     checks.Health,
			host:      withFile(hostWithSecretFiles(suffixes[:3]...), suffixes[0], 0o644, "x"),
			want:      []string{"fail _postgrespassword", "pass _consulpassword", "pass _ldap_password"},
		},
		"group-readable": {
			inventory: "standard-single-26.6",
			vantage:   "control",
			phase:     checks.Preinstall,
			host:      withFile(hostWithSecretFiles(), suffixes[0], 0o640, "x"),
			want:      []string{"warn _postgrespassword"},
		},
		"empty": {
			inventory: "standard-single-26.6",
			vantage:   "control",
			phase:     checks.Preinstall,
			host:      withFile(hostWithSecretFiles(), suffixes[0], 0o600, ""),
			want:      []string{"fail _postgrespassword"},
		},
		"inventory elsewhere": {
			inventory: "standard-single-26.6",
			vantage:   "control",
			phase:     checks.Health,
			host:      checks.Host{Files: fstest.MapFS{}},
			want:      []string{"skip "},
		},
		"unreadable": {
			inventory: "standard-single-26.6",
			vantage:   "control",
			phase:     checks.Health,
			host:      checks.Host{Files: checkstest.DenyingFS{}},
			want:      []string{"unknown "},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			scope := scopeFromInventoryFile(t, "testdata/"+test.inventory+".ini")
			scope.Vantages = []checks.Vantage{{Node: test.vantage, Phase: test.phase}}

			var got []string
			for _, finding := range checkstest.ObserveAndJudge(t, Module, scope, test.host) {
				if finding.Check == secretFilesCheck {
					require.Equal(t, test.vantage, finding.Vantage)
					got = append(got,
						string(finding.Status)+" "+strings.TrimPrefix(finding.Target, "carbonio-inventory"))
				}
			}

			slices.Sort(got)
			require.Equal(t, test.want, got)
		})
	}
}

func TestBOM(t *testing.T) {
	scope := scopeFromInventoryFile(t, "testdata/healthy-ha-25.6.ini")
	scope.Topology.Inventory.BOM = true
	findings := checkstest.ObserveAndJudge(t, Module, scope, hostWithSecretFiles())
	i := slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Status == checks.Fail })
	require.Equal(t, groupsCheck, findings[i].Check)
	require.Contains(t, findings[i].Message.String(), "byte order mark")
}

func TestIsDomainTypo(t *testing.T) {
	tests := []struct {
		domain, other string
		want          bool
	}{
		{"example.con", "example.com", true},
		{"exmaple.com", "example.com", true},
		{"example.org", "example.com", false},
		{"dmz.example.com", "example.com", false},
		{"dc2.example.com", "dc1.example.com", false},
		{"exmaple.con", "example.com", false},
	}

	for _, test := range tests {
		require.Equal(t, test.want, isDomainTypo(test.domain, test.other), "%s %s", test.domain, test.other)
	}
}
