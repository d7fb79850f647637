package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/s3"
	"carbonio-check/platform"
	"carbonio-check/subjects"
)

// assembleSuite returns the suite of the program.
func assembleSuite(t *testing.T) checks.Suite {
	t.Helper()
	suite, err := subjects.Assemble()
	require.NoError(t, err)
	return suite
}

// writeConfig writes a configuration file and returns its path.
func writeConfig(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "carbonio-check.yaml")
	require.NoError(t, os.Chmod(filepath.Dir(file), 0o755)) // A file is not trusted if the group can replace it.
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

func TestConfigBuckets(t *testing.T) {
	file := writeConfig(t, `
s3:
  - endpoint: https://s3.example.com:9000
    bucket: carbonio-ha
    region: eu-south-1
    path_style: true
    ca_file: ca.pem
    access_key: {env: S3_ACCESS_KEY}
    secret_key: {file: /root/s3.key}
  - endpoint: http://10.0.0.7:9000
    bucket: carbonio-backup
    access_key: {env: S3_ACCESS_KEY}
    secret_key: {file: keys/s3}
`)
	loaded, err := Load(assembleSuite(t), file)
	require.NoError(t, err)

	access := platform.SecretRef{Env: "S3_ACCESS_KEY"}
	require.Equal(t, []platform.Bucket{
		{
			Endpoint: "https://s3.example.com:9000", Bucket: "carbonio-ha", Region: "eu-south-1", PathStyle: true,
			CAFile: filepath.Join(filepath.Dir(file), "ca.pem"), AccessKey: access, SecretKey: platform.SecretRef{File: "/root/s3.key"},
		},
		{
			Endpoint: "http://10.0.0.7:9000", Bucket: "carbonio-backup",
			AccessKey: access, SecretKey: platform.SecretRef{File: filepath.Join(filepath.Dir(file), "keys/s3")},
		},
	}, s3.BucketsSetting.Value(loaded.Scope()))
	require.Len(t, loaded.Settings, 1, "all other settings keep their defaults")
	require.Empty(t, loaded.Notes)
}

// An error names the file and line, and never repeats a value that may be a secret.
func TestConfigErrors(t *testing.T) {
	const keys = "\n    access_key: {env: A}\n    secret_key: {env: B}\n"
	for name, c := range map[string]struct{ text, want string }{
		"unknown key": {
			"s3:\n  - endpoint: https://s3.example.com\n    bukcet: x" + keys,
			`carbonio-check.yaml:3: unknown key "bukcet": did you mean bucket?`,
		},
		"a secret instead of a reference": {
			"s3:\n  - endpoint: https://s3.example.com\n    bucket: x\n    access_key: {env: A}\n    secret_key: hunter2\n",
			"carbonio-check.yaml:5: ",
		},
		"a short secret instead of a reference": {
			"s3:\n  - endpoint: https://s3.example.com\n    bucket: x\n    access_key: [hunter2]\n    secret_key: 'hun`ter2'\n",
			"carbonio-check.yaml:4: ",
		},
		"a secret beside a reference": {
			"s3:\n  - endpoint: https://s3.example.com\n    bucket: x\n    access_key: {env: A}\n    secret_key: {value: hunter2}\n",
			`carbonio-check.yaml:5: unknown key "value"`,
		},
		"an URL instead of a bucket": {"s3:\n  - http://minio:hunter2@10.0.0.7:9000\n", "carbonio-check.yaml:2: "},
		"credentials in the endpoint": {
			"s3:\n  - endpoint: http://minio:hunter2@10.0.0.7:9000\n    bucket: x" + keys,
			"s3: bucket 1: endpoint contains credentials",
		},
		"the same bucket twice": {
			"s3:\n  - endpoint: http://10.0.0.7:9000\n    bucket: x" + keys + "  - endpoint: http://10.0.0.7:9000/\n    bucket: x" + keys,
			"s3: bucket 2: x at 10.0.0.7:9000 is listed twice",
		},
		"no keys": {"s3:\n  - endpoint: http://10.0.0.7:9000\n    bucket: x\n", "s3: bucket 1: access_key: expected either env"},
	} {
		_, err := Load(assembleSuite(t), writeConfig(t, c.text))
		require.ErrorContains(t, err, c.want, name)
		require.NotRegexp(t, "hun.?ter2", err.Error(), name)
	}
}

func TestConfigLogins(t *testing.T) {
	file := writeConfig(t, `
logins:
  postgres:
    user: carbonio_adm
    password: {file: keys/postgres}
  mesh_token: {env: CONSUL_TOKEN}
`)
	loaded, err := Load(assembleSuite(t), file)
	require.NoError(t, err)
	require.Equal(t, checks.Settings{
		"logins.postgres":   platform.Login{User: "carbonio_adm", Password: platform.SecretRef{File: filepath.Join(filepath.Dir(file), "keys/postgres")}},
		"logins.mesh_token": platform.SecretRef{Env: "CONSUL_TOKEN"},
	}, loaded.Settings)
	require.Empty(t, loaded.Notes)

	for text, want := range map[string]string{
		"logins: {postgres: {password: {env: A}}}":                    "logins.postgres: user is missing",
		"logins: {directory: {user: cn=x}}":                           "logins.directory: password: expected either env",
		"logins: {directory: {user: x, password: {env: A, file: b}}}": "logins.directory: password: expected either env",
		"logins: {mesh_tokne: {env: A}}":                              `unknown key "mesh_tokne" in logins: did you mean mesh_token?`,
	} {
		_, err := Load(assembleSuite(t), writeConfig(t, text))
		require.ErrorContains(t, err, want)
	}
}

// A threshold that makes no sense for any platform is rejected, with its file and line.
func TestConfigBounds(t *testing.T) {
	for text, want := range map[string]string{
		"policy: {mtu: -5}":              "carbonio-check.yaml:1: policy.mtu: -5 is out of range",
		"policy: {space_free: .nan}":     "policy.space_free: NaN is out of range",
		"policy: {licence_days: 5000}":   "policy.licence_days: 5000 is out of range", // This setting has always had bounds.
		"policy: {ping_rtt: -1ms}":       "out of range",
		"policy: {clock_warn: 1w}":       "carbonio-check.yaml:1: ",
		"policy: {users: -3}":            "out of range",
		"policy: {mtu: big}":             "carbonio-check.yaml:1: ",
		"policy: {mtv: 1500}":            `unknown key "mtv" in policy: did you mean mtu?`,
		"policy: [1]":                    "carbonio-check.yaml:1: expected keys and values in policy",
		"[]":                             "expected keys and values",
		"policy: {mtu: 1400, mtu: 1500}": "carbonio-check.yaml:1: ",
	} {
		_, err := Load(assembleSuite(t), writeConfig(t, text))
		require.ErrorContains(t, err, want, text)
	}

	for _, text := range []string{"", "# nothing\n", "policy:\n", "---\n", "policy: {mtu: }\n", "s3:\n"} {
		loaded, err := Load(assembleSuite(t), writeConfig(t, text))
		require.NoError(t, err, "%q", text)
		require.Empty(t, loaded.Settings)
		require.Empty(t, loaded.Notes)
	}
}

// The first release accepted any threshold, and users set 0 or an hour to turn a warning off.
// Such a value is replaced by the nearest bound.
func TestConfigClamped(t *testing.T) {
	const text = `policy:
  clock_fail: 48h
  clock_warn: 0s
  mtu: 0
  ping_rtt: 10m
  resolver_time: 2m
  s3_stability: .inf
  s3_throughput_mb: 50
  s3_ttfb: 1h
  space_free: 250
`
	file := writeConfig(t, text)
	loaded, err := Load(assembleSuite(t), file)
	require.NoError(t, err)

	var got []string
	for _, note := range loaded.Notes {
		got = append(got, strings.TrimPrefix(note, file))
	}
	require.Equal(t, []string{
		":2: policy.clock_fail: 2d is out of range (1ms to 24h), so 24h is used",
		":3: policy.clock_warn: 0s is out of range (1ms to 1h), so 1ms is used",
		":4: policy.mtu: 0 is out of range (576 to 65535), so 576 is used",
		":5: policy.ping_rtt: 10m is out of range (0s to 1m), so 1m is used",
		":6: policy.resolver_time: 2m is out of range (1ms to 1m), so 1m is used",
		":7: policy.s3_stability: +Inf is out of range (1 to 1000), so 1000 is used",
		":9: policy.s3_ttfb: 1h is out of range (1µs to 1m), so 1m is used",
		":10: policy.space_free: 250 is out of range (0 to 100), so 100 is used",
	}, got)
	require.Equal(t, 576, loaded.Settings["policy.mtu"])
	require.Equal(t, 50.0, loaded.Settings["policy.s3_throughput_mb"])
}

// A later file overrides an earlier one, and the note about an overridden out-of-range value is dropped.
func TestConfigLaterFile(t *testing.T) {
	general := writeConfig(t, "policy: {mtu: 0, space_free: 5, users: 10}")
	specific := writeConfig(t, "policy: {mtu: 1400, space_free: 20, users: 10}")
	loaded, err := Load(assembleSuite(t), general, specific)
	require.NoError(t, err)
	require.Equal(t, []string{specific + " overrides these settings from an earlier configuration file: policy.mtu, policy.space_free"}, loaded.Notes)
	require.Equal(t, 1400, loaded.Settings["policy.mtu"])
	require.Equal(t, 20.0, loaded.Settings["policy.space_free"])
}

// A waiver or maintenance window is rejected unless it has an end date and a reason.
func TestConfigWaivers(t *testing.T) {
	const valid = "check: hosts.syntax, accept: warn, reason: r, until: 2027-01-31"
	for text, want := range map[string]string{
		"waivers:\n  - {" + valid + "}\n  - {check: hosts.syntax, accept: warn, reason: r}":             "yaml:3: a waiver needs the key until",
		"waivers: [{check: hosts.syntax, accept: warn, reason: ' ', until: 2027-01-31}]":                "yaml:1: a waiver needs the key reason",
		"waivers: [{check: hosts.syntax, accept: pass, reason: r, until: 2027-01-31}]":                  "yaml:1: a waiver needs the key accept",
		"waivers: [{accept: warn, reason: r, until: 2027-01-31}]":                                       "yaml:1: a waiver needs the key check",
		"waivers:\n  - {" + valid + "}\n  - {check: hosts, accept: warn, reason: r, until: 2027-01-31}": `yaml:3: the waiver refers to an unknown check "hosts"`,
		"waivers: [{" + valid + ", target: '[a'}]":                                                      "yaml:1: target and vantage are patterns",
		"waivers: [{" + valid + ", untli: x}]":                                                          `yaml:1: unknown key "untli": did you mean until?`,
		"waivers: [{check: hosts.syntax, accept: warn, reason: r, until: 31.1.2027}]":                   "yaml:1: expected a date",
		"maintenance: [{node: svc1, reason: r}]":                                                        "yaml:1: maintenance needs the key until",
		"maintenance: [{node: svc1, until: 2027-01-31}]":                                                "yaml:1: maintenance needs the key reason",
		"maintenance: [{reason: r, until: 2027-01-31}]":                                                 "yaml:1: maintenance needs the key node",
		"maintenance: [{node: svc1, reason: r, from: 2027-02-01, until: 2027-01-31}]":                   "yaml:1: maintenance ends before it begins",
	} {
		_, err := Load(assembleSuite(t), writeConfig(t, text))
		assert.ErrorContains(t, err, want, text)
	}

	_, err := Load(assembleSuite(t), writeConfig(t, "waivers: [{"+valid+"}]\nmaintenance: [{node: svc1, reason: r, from: 2027-01-31, until: 2027-01-31}]"))
	require.NoError(t, err, "a day begins before it ends")

	loaded, err := Load(assembleSuite(t), writeConfig(t, "waivers: [{check: platform.tolerance, accept: warn, reason: r, until: 2027-01-31}]"))
	require.NoError(t, err)
	require.Equal(t, "resilience.tolerance", checks.Waivers.Value(loaded.Scope())[0].Check, "a former check ID is replaced by the current one")
}
