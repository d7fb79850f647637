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
	b, err := os.ReadFile(file)
	require.NoError(t, err)
	first, _, _ := strings.Cut(string(b), "\n")
	words := strings.Fields(first)
	require.Len(t, words, 3, "%s: want # release=R phase=P", file)
	release, err := platform.ParseRelease(strings.TrimPrefix(words[1], "release="))
	require.NoError(t, err)
	inv := readCaseInventory(t, file, b)
	inv.Path = "/srv/carbonio-inventory"
	phase := checks.Phase(strings.TrimPrefix(words[2], "phase="))
	return checks.Scope{
		Topology: inv.Topology(),
		Release:  release,
		Vantages: []checks.Vantage{{Node: "control.example.com", Phase: phase}},
	}
}

// readCaseInventory parses a case's inventory. A .folder case is an archive whose first file is the inventory.
func readCaseInventory(t *testing.T, file string, text []byte) *platform.Inventory {
	t.Helper()
	if filepath.Ext(file) != ".folder" {
		inv, err := platform.ParseInventory("carbonio-inventory", strings.NewReader(string(text)))
		require.NoError(t, err)
		return inv
	}
	t.Chdir(t.TempDir())
	files := txtar.Parse(text).Files
	for _, f := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(f.Name), 0o755))
		require.NoError(t, os.WriteFile(f.Name, f.Data, 0o600))
	}
	inv, err := platform.ReadInventory(files[0].Name)
	require.NoError(t, err)
	return inv
}

// hostWithSecretFiles returns a machine that has the inventory and the password files with the given suffixes.
func hostWithSecretFiles(secrets ...string) checks.Host {
	files := fstest.MapFS{"srv/carbonio-inventory": {Mode: 0o644}}
	for _, s := range secrets {
		files["srv/carbonio-inventory"+s] = &fstest.MapFile{Data: []byte("x"), Mode: 0o600}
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
			checkstest.Golden(t, name+".golden", checkstest.RenderFindings(findings))
		})
	}
}

func requireUniqueFindings(t *testing.T, findings []checks.Finding) {
	t.Helper()
	type key struct{ check, target, vantage string }
	seen := map[key]bool{}
	for _, f := range findings {
		k := key{f.Check.ID, f.Target, f.Vantage}
		require.False(t, seen[k], "%v is there twice", k)
		seen[k] = true
	}
}

func TestHealthyIsQuiet(t *testing.T) {
	for _, name := range []string{"healthy-ha-25.6", "healthy-rur-26.6", "standard-single-26.6"} {
		scope := scopeFromInventoryFile(t, "testdata/"+name+".ini")
		for _, phase := range []checks.Phase{checks.Preinstall, checks.Health} {
			scope.Vantages[0].Phase = phase
			for _, f := range checkstest.ObserveAndJudge(t, Module, scope, hostWithSecretFiles(secretFileSuffixes...)) {
				require.Contains(t, []checks.Status{checks.Pass, checks.Skip}, f.Status, "%s %s: %+v", name, phase, f)
			}
		}
	}
}

func TestWithoutInventory(t *testing.T) {
	var scope checks.Scope
	require.Empty(t, checkstest.Observe(t, Module, scope, checks.Host{}))
	findings := checkstest.ObserveAndJudge(t, Module, scope, checks.Host{})
	require.Len(t, findings, len(catalogue))
	for _, f := range findings {
		require.Equal(t, checks.Skip, f.Status)
		require.Equal(t, "no inventory given: -i FILE", f.Message.String())
	}
}

// The inventory is judged once for the platform, and the password files once for each vantage.
func TestJudgeOfTheFleet(t *testing.T) {
	scope := scopeFromInventoryFile(t, "testdata/healthy-ha-25.6.ini")
	find := func(seen ...checks.Observation) []checks.Finding {
		findings, _ := judge(scope, checks.NewObservations(seen))
		requireUniqueFindings(t, findings)
		return findings
	}
	one := checkstest.Observe(t, Module, scope, hostWithSecretFiles(secretFileSuffixes...))[0]
	alone := find(one)
	scope.Vantages = append(scope.Vantages, checks.Vantage{Node: "mbox1.example.com", Phase: checks.Health})
	other := checkstest.Observe(t, Module, scope, hostWithSecretFiles())[0]
	other.Vantage = "mbox1.example.com"
	both := find(other, one)
	require.ElementsMatch(t, both, find(one, other))
	require.Len(t, both, len(alone)+1)
	for _, f := range both {
		require.Equal(t, f.Check == secretsCheck, f.Vantage != "", "%+v", f)
	}

	// An interrupted probe on one vantage does not affect the findings from the other.
	other.Data, other.Unseen = nil, &checks.ProbeError{Code: checks.CodeInterrupted}
	halves := find(other, one)
	require.Len(t, halves, len(both))
	for _, f := range halves {
		require.Equal(t, f.Check == secretsCheck && f.Vantage == "mbox1.example.com", f.Status == checks.Unknown, "%+v", f)
	}
	require.Empty(t, find(other), "the runner says why")
}

func TestSecrets(t *testing.T) {
	all := secretFileSuffixes
	with := func(h checks.Host, suffix string, mode fs.FileMode, data string) checks.Host {
		h.Files.(fstest.MapFS)["srv/carbonio-inventory"+suffix] = &fstest.MapFile{Data: []byte(data), Mode: mode}
		return h
	}
	for name, c := range map[string]struct {
		inventory string
		vantage   string
		phase     checks.Phase
		host      checks.Host
		want      []string
	}{
		"all there":                   {"healthy-rur-26.6", "control", checks.Health, hostWithSecretFiles(all...), []string{"pass _consulpassword", "pass _ldap_password", "pass _postgrespassword", "pass _postgresreplicapassword"}},
		"none before the install":     {"standard-single-26.6", "control", checks.Preinstall, hostWithSecretFiles(), []string{"skip "}},
		"none, redundant, before":     {"healthy-rur-26.6", "control", checks.Preinstall, hostWithSecretFiles(), []string{"skip "}},
		"none on a node":              {"healthy-rur-26.6", "srv1.example.com", checks.Health, hostWithSecretFiles(), []string{"skip "}},
		"some on a node":              {"standard-single-26.6", "srv1.example.com", checks.Health, hostWithSecretFiles(all[:2]...), []string{"fail _consulpassword", "pass _ldap_password", "pass _postgrespassword"}},
		"none where playbooks run":    {"standard-single-26.6", "control", checks.Health, hostWithSecretFiles(), []string{"fail _consulpassword", "fail _ldap_password", "fail _postgrespassword"}},
		"one missing, health":         {"standard-single-26.6", "control", checks.Health, hostWithSecretFiles(all[:2]...), []string{"fail _consulpassword", "pass _ldap_password", "pass _postgrespassword"}},
		"one missing, HA additions":   {"healthy-rur-26.6", "control", checks.Preinstall, hostWithSecretFiles(all[:2]...), []string{"fail _consulpassword", "pass _ldap_password", "pass _postgrespassword"}},
		"one missing, first run":      {"standard-single-26.6", "control", checks.Preinstall, hostWithSecretFiles(all[:2]...), []string{"pass _ldap_password", "pass _postgrespassword"}},
		"no replica password, health": {"healthy-rur-26.6", "control", checks.Health, hostWithSecretFiles(all[:3]...), []string{"pass _consulpassword", "pass _ldap_password", "pass _postgrespassword", "warn _postgresreplicapassword"}},
		"world-readable":              {"standard-single-26.6", "control", checks.Health, with(hostWithSecretFiles(all[:3]...), all[0], 0o644, "x"), []string{"fail _postgrespassword", "pass _consulpassword", "pass _ldap_password"}},
		"group-readable":              {"standard-single-26.6", "control", checks.Preinstall, with(hostWithSecretFiles(), all[0], 0o640, "x"), []string{"warn _postgrespassword"}},
		"empty":                       {"standard-single-26.6", "control", checks.Preinstall, with(hostWithSecretFiles(), all[0], 0o600, ""), []string{"fail _postgrespassword"}},
		"inventory elsewhere":         {"standard-single-26.6", "control", checks.Health, checks.Host{Files: fstest.MapFS{}}, []string{"skip "}},
		"unreadable":                  {"standard-single-26.6", "control", checks.Health, checks.Host{Files: checkstest.DenyingFS{}}, []string{"unknown "}},
	} {
		t.Run(name, func(t *testing.T) {
			scope := scopeFromInventoryFile(t, "testdata/"+c.inventory+".ini")
			scope.Vantages = []checks.Vantage{{Node: c.vantage, Phase: c.phase}}
			var got []string
			for _, f := range checkstest.ObserveAndJudge(t, Module, scope, c.host) {
				if f.Check == secretsCheck {
					require.Equal(t, c.vantage, f.Vantage)
					got = append(got, string(f.Status)+" "+strings.TrimPrefix(f.Target, "carbonio-inventory"))
				}
			}
			slices.Sort(got)
			require.Equal(t, c.want, got)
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
	for _, c := range []struct {
		a, b string
		want bool
	}{
		{"example.con", "example.com", true},
		{"exmaple.com", "example.com", true},
		{"example.org", "example.com", false},
		{"dmz.example.com", "example.com", false},
		{"dc2.example.com", "dc1.example.com", false},
		{"exmaple.con", "example.com", false},
	} {
		require.Equal(t, c.want, isDomainTypo(c.a, c.b), "%s %s", c.a, c.b)
	}
}
