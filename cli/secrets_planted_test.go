package cli

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/platform"
)

// A secretFile is a file into which the test plants a secret.
type secretFile struct {
	path string
	// text is appended to the file, with the secret in place of SECRET.
	text string
	// isPrivate is set if Carbonio's services do not know the secret, and so cannot repeat it.
	isPrivate bool
}

const localConfigPath = "opt/zextras/conf/localconfig.xml"

var secretFiles = []secretFile{
	{path: localConfigPath},
	{path: "opt/zextras/conf/ldap-vmd.cf", text: "bind_pw = SECRET"},
	{path: "opt/zextras/conf/my.cnf", text: `password = "SECRET"`},
	{path: "opt/zextras/conf/relay_password", text: "relay.example.net ann:SECRET"},
	{path: "opt/zextras/common/conf/main.cf", text: "smtp_sasl_password_maps = static:ann:SECRET"},
	{path: "etc/carbonio/user-management/service-discover/token", text: "SECRET"},
	{path: "etc/carbonio/files/config.properties", text: "db.password=SECRET"},
	{path: "etc/carbonio/message-broker/conf.d/90-login.conf", text: "default_pass = SECRET"},
	{path: "etc/carbonio/message-dispatcher/mongooseim.toml", text: `password = "SECRET"`},
	{path: "etc/zextras/service-discover/acl.json", text: `{"acl": {"tokens": {"agent": "SECRET"}}}`},
	{path: "etc/zextras/service-discover/extra.hcl", text: "services {\n  name = \"extra\"\n  token = \"SECRET\"\n}"},
	{path: "var/lib/service-discover/password", text: "SECRET"},
	{path: "etc/janus/janus.jcfg", text: "nat: {\n  turn_pwd = \"SECRET\"\n}"},
	{path: "etc/patroni/config.yml", text: "restapi:\n  password: \"SECRET\""},
	{path: "etc/haproxy/haproxy.cfg", text: "listen admin\n  stats auth admin:SECRET"},
	{path: "opt/kafka/config/server.properties", text: "ssl.key.password=SECRET"},
	{path: "etc/habeat/habeat.yml", text: "proxmox:\n  password: \"SECRET\""},
	{path: "usr/local/sbin/activateReplica.yml", text: `ldap_password: "SECRET"`},
	{path: "etc/fstab", text: "//nas/backup /opt/zextras/backup cifs user=ann,password=SECRET 0 0", isPrivate: true},
	{path: "etc/environment", text: `https_proxy="http://ann:SECRET@proxy.example.com:3128"`, isPrivate: true},
	{path: "etc/apt/apt.conf.d/95proxy", text: `Acquire::http::Proxy "http://ann:SECRET@proxy.example.com:3128";`, isPrivate: true},
	{path: "etc/apt/sources.list.d/zextras.list", text: "deb https://ann:SECRET@repo.zextras.io/rc/ubuntu jammy main", isPrivate: true},
}

// configWithLogins names a secret that only the mesh checks need.
const configWithLogins = "logins: {mesh_token: {env: TOKEN}}\n"

// plantedSecrets holds the secrets on one node. Each has the word "Plum" before and after its punctuation, so that a
// search also finds a part of one.
type plantedSecrets struct {
	count int
	// shared are the secrets that the services know.
	shared []string
	quotes atomic.Int64
}

func (p *plantedSecrets) newSecret(isPrivate bool) string {
	p.count++
	secret := fmt.Sprintf("Plum%d;&Plum</Plum%d", p.count, p.count)
	if !isPrivate {
		p.shared = append(p.shared, secret)
	}
	return secret
}

// plantSecrets gives the host a secret in each of secretFiles, and one for the configuration's logins.
func plantSecrets(host *checks.Host) *plantedSecrets {
	planted := &plantedSecrets{}
	files := maps.Clone(host.Files.(fstest.MapFS))

	for _, file := range secretFiles {
		var content string
		if existing, exists := files[file.path]; exists {
			content = string(existing.Data)
		}

		text := strings.Replace(file.text, "SECRET", planted.newSecret(file.isPrivate), 1) + "\n"
		switch {
		case file.path == localConfigPath:
			hostname, _ := host.Machine.Hostname()
			content = carbonio.LocalConfigXML(
				"zimbra_server_hostname", hostname,
				"ldap_url", "ldap://svc1.example.com:389",
				"zimbra_ldap_password", html.EscapeString(planted.shared[len(planted.shared)-1]),
				"mysql_root_password", html.EscapeString(planted.newSecret(false)),
			)
		case file.text == "SECRET":
			content = text
		default:
			content += text
		}
		files[file.path] = &fstest.MapFile{Data: []byte(content), Mode: 0o644}
	}

	configured := planted.newSecret(false)
	host.Secret = func(platform.SecretRef) (string, error) { return configured, nil }
	host.Files = files
	return planted
}

// quotingStyles are the forms in which a service repeats a secret.
var quotingStyles = []func(secret string) string{
	func(secret string) string { return secret },
	url.QueryEscape,
	html.EscapeString,
	func(secret string) string {
		quoted, _ := json.Marshal(secret)
		return string(quoted)
	},
	encodeLogin,
}

func encodeLogin(secret string) string {
	return base64.StdEncoding.EncodeToString([]byte("ann:" + secret))
}

// quote returns an error message with all shared secrets, and without any word that would give them away.
// Probes keep only the start of a message, so each call begins with another secret, in another style.
func (p *plantedSecrets) quote() string {
	turn := int(p.quotes.Add(1))

	words := []string{"refused"}
	for i := range p.shared {
		style := quotingStyles[(turn/len(p.shared)+i)%len(quotingStyles)]
		words = append(words, style(p.shared[(turn+i)%len(p.shared)]))
	}
	return strings.Join(words, " ")
}

var (
	// encodedLoginStart is what all results of encodeLogin begin with.
	encodedLoginStart = encodeLogin("Plum1")[:10]
	// plantedPattern matches a part of a planted secret, with its surroundings.
	plantedPattern = regexp.MustCompile(`.{0,60}(?:(?i:plum)|` + encodedLoginStart + `).{0,20}`)
)

// findPlanted returns the first places at which an output has a part of a secret.
func findPlanted(output string) []string {
	if !strings.Contains(strings.ToLower(output), "plum") && !strings.Contains(output, encodedLoginStart) {
		return nil // The pattern takes seconds for the large outputs.
	}
	return plantedPattern.FindAllString(output, 3)
}

var (
	secretPathPattern    = regexp.MustCompile(`password|token|secret|credential`)
	secretSettingPattern = regexp.MustCompile(`(?i)(password|passwd|_pw|token|secret)"?\s*[=:>]|://\w+:\w+@`)
)

// filesWithoutReadableSecret look like the files in secretFiles, but need no planted secret.
var filesWithoutReadableSecret = []string{
	"etc/nsswitch.conf", // "passwd:" names a database.
	"etc/zextras/service-discover/cluster-credentials.tar.gpg", // It is encrypted.
}

// A file with a credential that is added to the demo must be added to secretFiles.
func TestEverySecretFileOfTheDemoIsPlanted(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		p := demotest.Start(t, demo.Options{Installed: true, Upgrade: true})

		for _, node := range p.Vantages() {
			for path, file := range p.Host(node).Files.(fstest.MapFS) {
				holdsSecret := secretPathPattern.MatchString(path) || secretSettingPattern.Match(file.Data)
				isPlanted := slices.ContainsFunc(secretFiles, func(planted secretFile) bool { return planted.path == path })
				assert.False(t, holdsSecret && !isPlanted && !slices.Contains(filesWithoutReadableSecret, path), "%s on %s", path, node)
			}
		}
	})
}
