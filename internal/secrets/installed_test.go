package secrets_test

import (
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/secrets"
	"carbonio-check/internal/x/xslices"
)

func installedSecrets(files map[string]string) []string {
	disk := fstest.MapFS{}
	for path, content := range files {
		disk[path] = &fstest.MapFile{Data: []byte(content)}
	}

	var found []string
	secrets.RegisterInstalled(checks.Host{Files: disk, Learned: func(secret string) { found = append(found, secret) }})
	return xslices.SortedUnique(xslices.Filter(found, func(secret string) bool { return secret != "" }))
}

var installedFiles = []struct {
	path, content string
	want          []string
}{
	{
		"opt/zextras/conf/localconfig.xml",
		`<key name="ldap_url">
    <value>ldap://mail.example.com:389</value>
  </key>
  <key name="mysql_root_password">
    <value>a&amp;b</value>
  </key>
  <key name="ldap_root_password"><value></value></key>
  <key name="zimbra_ldap_password"><value>bare&and<less</value></key>
  <key name="ldap_nginx_password"><value>cut off`,
		[]string{"a&amp;b", "a&b", "bare&and<less", "cut off"},
	},
	{"opt/zextras/conf/ldap-vmd.cf", "bind = yes\nbind_dn = uid=zmpostfix\nbind_pw = a;b c\r\n", []string{"a;b c"}},
	{"opt/zextras/conf/relay_password", "# old:relay x:y\n[relay.example.net]:587 ann@example.com:a:b c\n", []string{"a:b c"}},
	{
		"opt/zextras/common/conf/main.cf",
		"smtp_sasl_password_maps = static:ann:a;b\nrelayhost = relay.example.net:587\n" +
			"smtpd_client_restrictions = reject_rbl_client abcdefghijklmnopqrstuvwxyz.zen.dq.spamhaus.net=127.0.0.2\n",
		[]string{"a;b", "abcdefghijklmnopqrstuvwxyz"},
	},
	{"etc/carbonio/files/service-discover/token", "7d1b6f0e\n", []string{"7d1b6f0e"}},
	{
		"etc/carbonio/files/config.properties",
		"db.url=postgres://files:a%3Bb@db/files\ndb.password=${DB}\ntoken.ttl=86400000\nuse.token=true\nsecret=/etc/key\n",
		[]string{"a%3Bb", "a;b"},
	},
	{
		"etc/zextras/service-discover/main.json",
		`{"encrypt": "0123456789abcdef=", "acl": {"default_policy": "deny", "tokens": {"agent": "7d1b6f0e-2a55-4d4c"}}}`,
		[]string{"0123456789abcdef=", "7d1b6f0e-2a55-4d4c"},
	},
	{"var/lib/service-discover/password", "two words\n", []string{"two words"}},
	{
		"etc/patroni/patroni.yml",
		"pgpass: /tmp/pgpass\npassword_encryption: md5\nsuperuser:\n  password: 'it''s' # old\nreplication:\n  password:\n",
		[]string{"it''s", "it's"},
	},
	{"etc/haproxy/haproxy.cfg", "  stats auth admin:a;b\n  user haproxy\n", []string{"a;b"}},
}

func TestRegisterInstalled(t *testing.T) {
	for _, file := range installedFiles {
		assert.Equal(t, file.want, installedSecrets(map[string]string{file.path: file.content}), file.path)
	}
}

func TestRelayPasswordsAreFoundThroughPostfix(t *testing.T) {
	found := installedSecrets(map[string]string{
		"opt/zextras/common/conf/main.cf": "smtp_sasl_password_maps =\n  lmdb:/etc/one, hash:/etc/two\n",
		"etc/one":                         "relay1 ann:first\n",
		"etc/two":                         "relay2 bob:second\n",
	})

	assert.Equal(t, []string{"first", "second"}, found)
}

func FuzzRegisterInstalled(f *testing.F) {
	for _, file := range installedFiles {
		f.Add(file.content)
	}

	f.Fuzz(func(_ *testing.T, content string) {
		files := map[string]string{}
		for _, file := range installedFiles {
			files[file.path] = content
		}
		installedSecrets(files)
	})
}
