package platform

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// extractArchive writes the files of a txtar archive into a new directory and returns its path.
func extractArchive(t *testing.T, archive string) string {
	t.Helper()
	dir := t.TempDir()
	for _, f := range txtar.Parse([]byte(archive)).Files {
		path := filepath.Join(dir, f.Name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, f.Data, 0o600))
	}

	return dir
}

// The expected precedence is the one that Ansible documents. The tests in fixtures/real compare with Ansible itself.
func TestVariablePrecedence(t *testing.T) {
	const head = "-- inventory --\n[g]\na.example.com\nb.example.com\n[up:children]\ng\n[all:vars]\nk=all\n"
	tests := []struct{ name, extra, wantA, wantB string }{
		{name: "all", extra: "", wantA: "all", wantB: "all"},
		{name: "a group above", extra: "[up:vars]\nk=up\n", wantA: "up", wantB: "up"},
		{name: "the group itself", extra: "[up:vars]\nk=up\n[g:vars]\nk=g\n", wantA: "g", wantB: "g"},
		{
			name:  "a priority counts among groups of the same depth only",
			extra: "[up:vars]\nk=up\nansible_group_priority=9\n[g:vars]\nk=g\n",
			wantA: "g",
			wantB: "g",
		},
		{
			name:  "group_vars/all is stronger than a section",
			extra: "[g:vars]\nk=g\n-- group_vars/all.yml --\nk: file of all\n",
			wantA: "file of all",
			wantB: "file of all",
		},
		{
			name:  "group_vars of a group is stronger still",
			extra: "-- group_vars/all --\nk: x\n-- group_vars/g.yaml --\nk: y\n",
			wantA: "y",
			wantB: "y",
		},
		{
			name:  "a directory is read in order",
			extra: "-- group_vars/g/2.yml --\nk: second\n-- group_vars/g/1.yml --\nk: first\n-- group_vars/g/3.txt --\nk: none\n",
			wantA: "second",
			wantB: "second",
		},
		{
			name:  "one of several extensions",
			extra: "-- group_vars/g.yml --\nk: yml\n-- group_vars/g.json --\n{\"k\": \"json\"}\n",
			wantA: "yml",
			wantB: "yml",
		},
		{
			name:  "the host's line",
			extra: "[h]\na.example.com k=line\n-- group_vars/g --\nk: x\n",
			wantA: "line",
			wantB: "x",
		},
		{
			name:  "host_vars",
			extra: "[h]\na.example.com k=line\n-- host_vars/a.example.com --\nk: host\n",
			wantA: "host",
			wantB: "all",
		},
		{name: "a template that names another", extra: "[g:vars]\nk={{ other }}\nother=x\n", wantA: "x", wantB: "x"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			inv, err := ReadInventory(filepath.Join(extractArchive(t, head+test.extra), "inventory"))
			require.NoError(t, err)
			assert.Equal(t, map[string]string{"a.example.com": test.wantA, "b.example.com": test.wantB},
				inv.KnownValuesByHost("k"))
		})
	}
}

// A value that only Ansible can evaluate must be marked as opaque, rather than be missing or wrong.
func TestOpaqueValues(t *testing.T) {
	dir := extractArchive(t, `-- inventory --
[g]
a.example.com
[g:vars]
filter={{ x | default('y') }}
itself={{ itself }}
web={{ ldap_password }}
ldap_password=hunter2
-- group_vars/g.yml --
one: !vault |
  $ANSIBLE_VAULT;1.1;AES256
  6162
-- host_vars/a.example.com --
$ANSIBLE_VAULT;1.1;AES256
6162
`)

	inv, err := ReadInventory(filepath.Join(dir, "inventory"))
	require.NoError(t, err)
	require.Equal(t, filepath.Join(dir, "host_vars/a.example.com"), inv.UnreadVaultFile("a.example.com"))

	tests := map[string]OpaqueReason{
		"filter": OpaqueTemplated,
		"itself": OpaqueTemplated,
		"web":    OpaqueTemplated,
		"one":    OpaqueVaulted,
	}

	for key, want := range tests {
		assert.Equal(t, want, inv.VarByHost(key)["a.example.com"].Opaque, key)
		assert.Empty(t, inv.KnownValuesByHost(key), key)
	}

	assert.Empty(t, inv.VarByHost("none"))

	topology := inv.Topology()
	assert.Equal(t, "example.com", topology.MailDomain())
}

func TestInventoryDirectory(t *testing.T) {
	dir := extractArchive(t, `-- 01-nodes --
[kafka]
svc1.example.com broker_id=1
-- 02.yml --
kafka:
  hosts:
    svc1.example.com: {broker_id: 7}
    svc[2:3].example.com:
  vars: &common {k: v}
kafka_more: {vars: {<<: *common}}
-- notes.md --
[x]
y
-- old.ini --
[x]
y
-- sub/03 --
[kafka:vars]
z=1
-- group_vars/kafka --
w: 2
`)

	inv, err := ReadInventory(dir)
	require.NoError(t, err)
	require.Equal(t, filepath.Join(dir, "01-nodes"), inv.File)
	require.Equal(t, []string{filepath.Join(dir, "02.yml"), filepath.Join(dir, "sub/03")}, inv.Others)
	require.Len(t, inv.Members("kafka"), 3)
	require.Equal(t, map[string]string{"svc1.example.com": "7"}, inv.KnownValuesByHost("broker_id"),
		"the later file wins")
	require.Len(t, inv.KnownValuesByHost("k"), 3)
	require.Len(t, inv.KnownValuesByHost("w"), 3)
	require.Len(t, inv.KnownValuesByHost("z"), 3)

	more, _ := inv.Group("kafka_more")
	require.Equal(t, "k", more.Vars[0].Key, "a merge key is replaced by the mapping that it names")
}

func TestSlowAliasesWithoutEnd(t *testing.T) {
	dir := extractArchive(
		t,
		"-- a.yml --\nall: {vars: {a: &a [x,x,x,x,x,x,x,x,x], b: &b [*a,*a,*a,*a,*a,*a,*a,*a], c: &c [*b,*b,*b,*b,*b,*b,*b,*b], d: &d [*c,*c,*c,*c,*c,*c,*c,*c], e: &e [*d,*d,*d,*d,*d,*d,*d,*d], f: &f [*e,*e,*e,*e,*e,*e,*e,*e], g: [*f,*f,*f,*f,*f,*f,*f,*f]}}\n",
	)
	_, err := ReadInventory(filepath.Join(dir, "a.yml"))
	require.ErrorContains(t, err, "nested too deeply, or its aliases expand")
}

func TestReadRejectsInvalidFiles(t *testing.T) {
	tests := map[string]struct{ archive, want string }{
		"YAML with an INI extension": {"-- a.inv --\nall:\n  hosts:\n", "rename it to end in .yml"},
		"no mapping in group_vars": {
			"-- a --\n[g]\nh.example.com\n-- group_vars/g --\n- x\n",
			"group_vars/g:1: expected keys and values",
		},
		"no YAML in host_vars": {
			"-- a --\n[g]\nh.example.com\n-- host_vars/h.example.com.yml --\na: [\n",
			"host_vars/h.example.com.yml:2: invalid YAML",
		},
		"a group within itself": {"-- a.yml --\na: {children: {b: {children: {a: }}}}\n", "contains itself"},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			dir := extractArchive(t, test.archive)
			file := "a"
			for _, ending := range []string{".inv", ".yml"} {
				if strings.Contains(test.archive, "-- a"+ending) {
					file += ending
				}
			}

			_, err := ReadInventory(filepath.Join(dir, file))
			require.ErrorContains(t, err, test.want)
		})
	}

	dir := extractArchive(t, "-- a --\n[g]\nh.example.com\n")
	require.NoError(t, os.Mkdir(filepath.Join(dir, "group_vars"), 0o755))
	require.NoError(t, syscall.Mkfifo(filepath.Join(dir, "group_vars/g"), 0o600))

	_, err := ReadInventory(filepath.Join(dir, "a"))
	require.ErrorContains(t, err, "group_vars/g is not a regular file")
}

// An error must not quote a value from the file, because the value may be a secret.
func TestErrorsQuoteNoValue(t *testing.T) {
	for _, text := range []string{
		"a: {vars: {ldap_password: hunter2, }",
		"all:\n  vars:\n    p: 'hunter2\n",
		"all: {hosts: {h: [hunter2]}}",
		"a: &hunter2 {}\nb: *hunter3\n",
	} {
		_, err := ParseInventory("inv.yml", strings.NewReader(text))
		require.Error(t, err, text)
		require.NotContains(t, err.Error(), "hunter2")
	}
}

func TestPythonScalars(t *testing.T) {
	tests := map[string]string{
		"010":    "8",
		"0x1F":   "31",
		"0b11":   "3",
		"1:30":   "90",
		"-1:30":  "-90",
		"1_000":  "1000",
		"+7":     "7",
		"09":     "09",
		"1.50":   "1.5",
		".5":     "0.5",
		"1e3":    "1e3",
		"1.5e+3": "1500.0",
		"Yes":    "True",
		"oFf":    "oFf",
		"null":   "None",
		"":       "None",
		"1.2.3":  "1.2.3",
		"26.6":   "26.6",
	}

	for text, want := range tests {
		assert.Equal(t, want, unquotedScalarAsPythonText(text), text)
	}
}

func TestVariablesBesideAVault(t *testing.T) {
	dir := extractArchive(t, `-- inventory --
[proxyServers]
a.example.com ansible_user="{{ vault_user }}" ansible_ssh_args=-C
[proxyServers:vars]
webmailHostname=mail.example.com
[mtaServers]
b.example.com
-- group_vars/proxyServers/vault.yml --
$ANSIBLE_VAULT;1.1;AES256
6162
`)
	inv, err := ReadInventory(filepath.Join(dir, "inventory"))
	require.NoError(t, err)

	assert.Equal(t, map[string]string{"a.example.com": "mail.example.com"}, inv.KnownValuesByHost("webmailHostname"))
	assert.Empty(t, inv.VarByHost("default_domain"))
	assert.NotEmpty(t, inv.UnreadVaultFile("a.example.com"))
	assert.Empty(t, inv.UnreadVaultFile("b.example.com"))

	inv.Evaluated = map[string]map[string]string{"a.example.com": {
		"ansible_user": "admin", "webmailHostname": "other.example.com", "ansible_ssh_args": HiddenValue,
	}}
	assert.Empty(t, inv.UnreadVaultFile("a.example.com"))
	for _, want := range []InventoryVar{
		{Key: "ansible_user", Value: "admin", Line: 2},
		{Key: "ansible_ssh_args", Value: "-C", Line: 2},
		{Key: "webmailHostname", Value: "other.example.com"},
	} {
		assert.Equal(t, want, inv.VarByHost(want.Key)["a.example.com"])
	}
}

func TestLocalhostIsANodeOnlyIfItIsAlone(t *testing.T) {
	for hosts, want := range map[string][]string{
		"localhost\n127.0.0.1\n[mtaServers]\na.example.com ansible_connection=local": {"a.example.com"},
		"[mtaServers]\nLocalhost.localdomain\na.example.com ansible_host=127.0.0.1":  {"a.example.com"},
		"[mtaServers]\nlocalhost.example.com\na.example.com":                         {"localhost.example.com", "a.example.com"},
		"[mtaServers]\nlocalhost": {"localhost"},
	} {
		inv, err := ParseInventory("inventory", strings.NewReader(hosts))
		require.NoError(t, err)
		assert.Equal(t, want, NodeNames(inv.Topology().Nodes), hosts)
	}
}
