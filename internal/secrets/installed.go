package secrets

import (
	"html"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
)

// maxFilesPerPattern limits how many files are read for one pattern. A single server has about thirty services.
const maxFilesPerPattern = 200

// A secretFile is a kind of file that holds credentials.
type secretFile struct {
	pattern string
	// extract returns the credentials in the file. It must also accept a file with broken syntax, because a service
	// quotes its configuration precisely when it cannot parse it.
	extract func(content string) []string
}

const postfixConfigPath = "/opt/zextras/common/conf/main.cf"

var secretFiles = []secretFile{
	{"/opt/zextras/conf/localconfig.xml", InLocalConfig},
	{"/opt/zextras/conf/ldap-*.cf", inSettings},
	{"/opt/zextras/conf/my.cnf", inSettings},
	{"/opt/zextras/conf/relay_password", inPasswordMap},
	{postfixConfigPath, inPostfixConfig},
	{"/etc/carbonio/*/service-discover/token", strings.Fields},
	{"/etc/carbonio/*/config.properties", inSettings},
	{"/etc/carbonio/*/*.yml", inSettings},
	{"/etc/carbonio/message-broker/conf.d/*", inSettings},
	{"/etc/carbonio/message-dispatcher/mongooseim.toml", inSettings},
	{"/etc/zextras/service-discover/*.json", inConsulConfig},
	{"/etc/zextras/service-discover/*.hcl", inConsulConfig},
	{"/var/lib/service-discover/password", inPasswordFile},
	{"/etc/janus/janus.jcfg", inSettings},
	{"/etc/patroni/*.yml", inSettings},
	{"/etc/haproxy/haproxy.cfg", inHAProxyConfig},
	{"/opt/kafka/config/server.properties", inSettings},
	{"/etc/habeat/habeat.yml", inSettings},
	{"/etc/hamon/habeat.yml", inSettings},
	{"/usr/local/sbin/activateReplica.yml", inSettings},
}

// RegisterInstalled registers the credentials in the usual files of Carbonio and of its services.
// It skips a file that is missing or that we may not read.
func RegisterInstalled(host checks.Host) {
	if host.Files == nil {
		return
	}

	for _, file := range slices.Concat(secretFiles, relayPasswordFiles(host)) {
		paths, _ := host.Glob(file.pattern)
		for _, path := range paths[:min(len(paths), maxFilesPerPattern)] {
			content, _ := host.ReadFile(path)
			for _, secret := range file.extract(content) {
				host.RegisterSecret(secret)
			}
		}
	}
}

var (
	// passwordMapsPattern captures the value of Postfix's smtp_sasl_password_maps, with its continuation lines.
	passwordMapsPattern = lazyregexp.New(`(?m)^[ls]mtp_sasl_password_maps[ \t]*=(.*(?:\n[ \t].*)*)`)
	tablePathPattern    = lazyregexp.New(`\w+:(/[^\s,]+)`)
	// inlineLoginPattern captures the password in static:USER:PASSWORD and inline:{HOST=USER:PASSWORD}.
	inlineLoginPattern = lazyregexp.New(`(?:static:|=\s*)[^\s:=]+:([^\s,}]+)`)
	// blocklistKeyPattern captures the subscription key with which the zone of a commercial blocklist begins.
	blocklistKeyPattern = lazyregexp.New(`(?:^|[\s,=])([A-Za-z0-9]{24,})\.[\w-]+\.\w`)
)

// relayPasswordFiles returns the tables from which Postfix takes its logins for relays.
func relayPasswordFiles(host checks.Host) []secretFile {
	config, _ := host.ReadFile(postfixConfigPath)

	var files []secretFile
	for _, maps := range captures(passwordMapsPattern, config) {
		for _, path := range captures(tablePathPattern, maps) {
			files = append(files, secretFile{path, inPasswordMap})
		}
	}
	return files
}

func inPostfixConfig(content string) []string {
	found := captures(blocklistKeyPattern, content)
	for _, maps := range captures(passwordMapsPattern, content) {
		found = append(found, captures(inlineLoginPattern, maps)...)
	}
	return found
}

// passwordMapPattern captures the password in a line "RELAY USER:PASSWORD".
var passwordMapPattern = lazyregexp.New(`(?m)^[^#\s]\S*\s+[^\s:]*:(.*\S)`)

func inPasswordMap(content string) []string { return captures(passwordMapPattern, content) }

func inPasswordFile(content string) []string { return []string{strings.TrimSpace(content)} }

// localConfigSecretPattern captures the value of a key such as zimbra_ldap_password, up to its closing tag or to the
// end of the line.
var localConfigSecretPattern = lazyregexp.New(
	`(?i)name\s*=\s*["']?` + secretNameRegexp + `["']?\s*>\s*<value>\s*(?:<!\[CDATA\[)?(.*?)(?:\]\]>)?\s*(?:</value|(?m:$))`)

// InLocalConfig returns the passwords in the content of localconfig.xml, even if it is not valid XML.
func InLocalConfig(content string) []string {
	var found []string
	for _, value := range captures(localConfigSecretPattern, content) {
		found = append(found, value, html.UnescapeString(value))
	}
	return found
}

var (
	// settingPattern captures the value of a secret setting in properties, INI, TOML, YAML, JSON or HCL.
	settingPattern = lazyregexp.New(`(?i)` + secretNameRegexp + `["']?[ \t]*[=:][ \t]*("(?:[^"\\\n]|\\.)*"|'(?:[^'\n]|'')*'|.*\S)`)
	// urlPasswordPattern captures the password in a URL.
	urlPasswordPattern = lazyregexp.New(`://[^\s:/@]*:(\S+)@`)
	// notASecretPattern matches switches, paths, placeholders and the start of a nested block.
	notASecretPattern = lazyregexp.New(
		`(?i)^(?:true|false|yes|no|on|off|none|null|\W*|/(?:etc|opt|var|usr|run)/.*|\$\{.*\}|\{\{.*\}\}|# .*)$`)
)

// inSettings returns the values of the settings whose names mark them as secrets, and the passwords in URLs.
func inSettings(content string) []string {
	var found []string
	for _, value := range captures(settingPattern, content) {
		found = append(found, readingsOfValue(value)...)
	}

	for _, password := range captures(urlPasswordPattern, content) {
		decoded, _ := url.PathUnescape(password)
		found = append(found, password, decoded)
	}
	return slices.DeleteFunc(found, notASecretPattern.MatchString)
}

// readingsOfValue returns what a setting's value may mean. The formats differ in their quotes and comments.
func readingsOfValue(value string) []string {
	if quote := value[0]; len(value) > 1 && (quote == '"' || quote == '\'') && value[len(value)-1] == quote {
		inner := value[1 : len(value)-1]
		unquoted, _ := strconv.Unquote(value)
		return []string{inner, unquoted, strings.ReplaceAll(inner, "''", "'")}
	}

	beforeComment, _, _ := strings.Cut(value, " #")
	return []string{value, strings.TrimSpace(beforeComment), strings.Trim(value, `"',`)}
}

// consulSecretPattern captures the key of Consul's gossip, and the tokens whose names do not say what they are.
var consulSecretPattern = lazyregexp.New(
	`\b(?:encrypt|agent|agent_recovery|default|initial_management|master|replication)"?\s*[=:]\s*"([^"\n]{16,})`)

func inConsulConfig(content string) []string {
	return append(inSettings(content), captures(consulSecretPattern, content)...)
}

// haproxyPasswordPattern captures the password in "stats auth USER:PASSWORD" and in the line of a user.
var haproxyPasswordPattern = lazyregexp.New(`(?m)^\s*(?:stats\s+auth\s+[^\s:]+:|user\s.*password\s+)(\S+)`)

func inHAProxyConfig(content string) []string { return captures(haproxyPasswordPattern, content) }

// captures returns the first capture group of each match.
func captures(pattern *lazyregexp.Regexp, text string) []string {
	var found []string
	for _, match := range pattern.FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	return found
}
