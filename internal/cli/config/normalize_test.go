package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// encodeUTF16 returns ASCII text in UTF-16 (little-endian), without a byte order mark.
func encodeUTF16(text string) string {
	return strings.Join(strings.Split(text, ""), "\x00") + "\x00"
}

func TestConfigAcceptsCommonSpellings(t *testing.T) {
	const (
		bucket = "{endpoint: 'https://s3.example.com', bucket: b, access_key: {env: A}, secret_key: {env: B}, path_style: "
		waiver = "{check: hosts.syntax, reason: a – b, until: 2027-01-31, accept: "
		remote = "policy:\n outbound:\n - {host: a.example.com, port: 443, why: HA, "
	)
	suite := assembleSuite(t)
	for typed, meant := range map[string]string{
		"channel: RC":                                         "channel: rc",
		"channel: RELEASE":                                    "channel: release",
		"mail_addresses: 203.0.113.124":                       "mail_addresses: [203.0.113.124]",
		"s3: " + bucket + "'true'}":                           "s3: [" + bucket + "true}]",
		"waivers: " + waiver + "Warn}":                        "waivers: [" + waiver + "warn}]",
		"policy: {space_free: 10%, users: '10'}":              "policy: {space_free: 10, users: 10}",
		"policy: {space_free: 010, licence_days: 9 days}":     "policy: {space_free: 10, licence_days: 9}",
		"policy: {backup_age: 2d, dump_age: 36 h}":            "policy: {backup_age: 48h, dump_age: 36h}",
		"policy: {backup_age: 1 day 30 min}":                  "policy: {backup_age: 24h30m}",
		"policy: {backup_age: &a 2d, dump_age: *a}":           "policy: {backup_age: 48h, dump_age: 48h}",
		"policy: {users: 1}\n---\npolicy: {mtu: 900}\n---":    "policy: {users: 1, mtu: 900}",
		"\xff\xfe" + encodeUTF16("policy:\r\n  users: 1\r\n"): "policy: {users: 1}",

		"{scenario: HA, edition: Advanced}":                     "{scenario: ha, edition: advanced}",
		"{scenario: Single-Server, edition: Community Edition}": "{scenario: single-server, edition: community}",
		"waivers: " + waiver + "WARNING}":                       "waivers: [" + waiver + "warn}]",
		remote + "components: [MTA, Mesh Server], os: RHEL}":    remote + "components: [mtaServers, serviceDiscoverServers], os: rhel}",
		remote + "components: proxyservers, edition: Advanced}": remote + "components: [proxyServers], edition: advanced}",
	} {
		want, err := Load(suite, writeConfig(t, meant))
		require.NoError(t, err)
		got, err := Load(suite, writeConfig(t, typed))
		assert.NoError(t, err, typed)
		assert.Equal(t, want, got, typed)
	}
}

func TestConfigErrorsDescribeTheExpectedForm(t *testing.T) {
	suite := assembleSuite(t)
	for typed, want := range map[string]string{
		"logins: {mesh_token: hunter2}":            ":1: logins.mesh_token: expected {env: NAME} or {file: PATH}",
		"logins: {mesh_token: *hunter2}":           ":1: a value that begins with * needs quotes",
		"logins: {postgres: hunter2}":              ":1: logins.postgres: expected the keys user, password",
		"channel: hunter2":                         ":1: channel: expected rc or release",
		"policy: {users: 10%}":                     ":1: policy.users: expected a whole number",
		"policy:\n  quota_gb: 1,5":                 ":2: policy.quota_gb: expected a number, such as 10 or 2.5 (GB of 10^9 bytes)",
		"policy: {postgres_lag: 1 GiB}":            "(MiB)",
		"policy: {backup_age: 36}":                 ":1: policy.backup_age: expected a duration with its unit",
		"policy:\n  ntp_servers: a, b":             ":2: policy.ntp_servers: expected a list",
		"dkim_selector: [hunter2]":                 ":1: dkim_selector: expected a single value",
		"s3:\n  bucket: a\n  bucket: b":            `:3: the key "bucket" appears twice in s3`,
		"space_free: 10":                           `:1: unknown key "space_free": it belongs under policy`,
		"policy: {waivers: []}":                    `:1: unknown key "waivers" in policy: it belongs at the top`,
		"spce_free: 10":                            "did you mean space_free? It belongs under policy",
		"until: 2027-01-31":                        "it belongs under maintenance or policy.outbound or waivers",
		"policy:\n\tusers: 1":                      ":2: the indentation contains a tab",
		"policy:\n\u00a0\u00a0users: 1":            "has a no-break space at line 2, column 1",
		"policy:\n  users: “1”":                    "has a typographic quotation mark at line 2, column 10",
		"# caf\xe9":                                "not UTF-8 at line 1, column 6; save the file in UTF-8",
		encodeUTF16("policy: {}\r\n"):              "a NUL byte at line 1, column 2; save the file in UTF-8",
		"\xff\xfe" + encodeUTF16("policy: {}\x1a"): "a control character (U+001A) at line 1, column 11; retype that line",
		"policy: {users: 1}\n---\nold: 1":          `:3: unknown key "old"`,
		"policy: {users: 1}\n---\n\ta: 1":          ":3: the indentation contains a tab",
	} {
		_, err := Load(suite, writeConfig(t, typed))
		if assert.ErrorContains(t, err, want, typed) {
			assert.NotContains(t, err.Error(), "hunter2")
		}
	}
}

// A doubtful value that an earlier release accepted is still accepted, but with a note.
func TestConfigNotesDoubtfulValues(t *testing.T) {
	suite := assembleSuite(t)
	for typed, want := range map[string]string{
		"policy: {users: 2}\n---\npolicy: {users: 1}":          "overrides",
		"policy: {users: 1.000}":                               ":1: policy.users: 1.000 is read as 1",
		"policy: {users: 1, ntp_servers: [a.org\u200b]}":       ":1: policy.ntp_servers: a zero-width space is part of the value; to fix it: retype the value",
		"policy: {users: 1}\nlogins: {mesh_token: {env: a–b}}": "'/env/",
	} {
		got, err := Load(suite, writeConfig(t, typed))
		require.NoError(t, err, typed)
		assert.Equal(t, 1, got.Settings["policy.users"], typed)
		assert.Contains(t, strings.Join(got.Notes, "\n"), want, typed)
	}
}

func TestConfigSiteCommands(t *testing.T) {
	suite := assembleSuite(t)
	for entry, want := range map[string]string{
		"{command: [x], nodes: [a]}":                           ":3: site: each entry needs a name",
		"{name: b, nodes: [a]}":                                ":3: site: b: expected a command",
		"{name: b, command: [x]}":                              ":3: site: b: expected the components or nodes",
		"{name: b, command: x -P hunter2, nodes: [a]}":         ":3: site.command: expected a list",
		"{name: b, command: [x -P hunter2], nodes: [a]}":       ":3: site: b: the command runs without a shell",
		"{name: b, command: [PGPASSWORD=hunter2], nodes: [a]}": ":3: site: b: the command runs without a shell",
		"{name: b, command: [x, {env: hunter2}], nodes: [a]}":  ":3: site.command: expected a single value",
		"{name: b, command: [x, ~], nodes: [a]}":               "put quotes around",
		"{name: b, command: [x], components: [mtaserver]}":     `:3: site: b: unknown component "mtaserver": did you mean mtaServers?`,
		"{name: b, command: [x], components: [MTAs]}":          "expected one of kafka, ",
		"{name: b, command: [x], node: a}":                     `:3: unknown key "node": did you mean nodes?`,
		"{name: a, command: [x], nodes: [a]}":                  "site: the name a is used twice, on lines 2 and 3",
	} {
		_, err := Load(suite, writeConfig(t, "site:\n- {name: a, command: [x], nodes: [a]}\n- "+entry))
		if assert.ErrorContains(t, err, want, entry) {
			assert.NotContains(t, err.Error(), "hunter2")
		}
	}
}
