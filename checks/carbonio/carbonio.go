// Package carbonio asks an installed Carbonio: its command line, and its local
// configuration.
package carbonio

import (
	"cmp"
	"context"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
)

var (
	// ErrCommandMissing: this node has no carbonio command.
	ErrCommandMissing = fmt.Errorf("the carbonio command is missing: carbonio-advanced is not installed (%w)", fs.ErrNotExist)
	// ErrAppserverDown: the command ran, and the service that answers it did not respond.
	ErrAppserverDown = errors.New("carbonio-appserver does not respond to the carbonio command")
)

var escapes = regexp.MustCompile("\x1b\\[[0-9;?]*[a-zA-Z]")

// Run runs "carbonio ARGS" and returns what it prints, without colours.
func Run(ctx context.Context, host checks.Host, args ...string) (string, error) {
	text, err := host.Zextras(ctx, "carbonio", args...)
	if strings.Contains(text, "\x1b") { // not to copy the accounts of a whole mailstore
		text = escapes.ReplaceAllString(text, "")
	}
	exit, exited := errors.AsType[*checks.ExitError](err)
	const away = "Unable to communicate with server"
	switch {
	case exited && !slices.Contains(args, "prov") && community(host):
		return "", checks.ErrNotInEdition
	case errors.Is(err, fs.ErrNotExist), exited && exit.Code == 127:
		return "", ErrCommandMissing
	case strings.Contains(text, away), exited && strings.Contains(exit.Stderr, away):
		return "", ErrAppserverDown
	}
	return text, err
}

// community says whether the carbonio command knows no module but prov: its script runs
// this program where it is there (carbonio-core-utils, carbonio.sh).
func community(host checks.Host) bool {
	if host.Files == nil {
		return false
	}
	there, err := host.Exists("/usr/share/carbonio-advanced-cli/carbonio-advanced-cli.jar")
	return !there && err == nil
}

// A RefusedError is the word of Carbonio for why it gives no answer.
type RefusedError struct{ Words string }

func (e *RefusedError) Error() string { return "carbonio: " + e.Words }

// RunJSON runs "carbonio --json ARGS" and decodes its response. For a [json.RawMessage], "ok"
// without a response is answer enough.
func RunJSON(ctx context.Context, host checks.Host, into any, args ...string) error {
	text, err := Run(ctx, host, append([]string{"--json"}, args...)...)
	return response(strings.Join(args, " "), text, err, into)
}

// response decodes what a command printed before it ended with err.
func response(command, text string, err error, into any) error {
	refused, answered := decode(text, into)
	switch {
	case errors.As(refused, new(*RefusedError)): // it exits with a status, too
		return refused
	case err != nil:
		return err
	case !answered:
		return fmt.Errorf("carbonio %s printed no JSON that can be read: %w", command, refused)
	}
	return nil
}

// decode reads the envelope: {"ok": true, "response": …}, or what is wrong as "error"
// or "message". Lines before it are for a person.
func decode(text string, into any) (err error, answered bool) {
	start := strings.Index(text, "{")
	if start < 0 {
		return errors.New("there is none"), false
	}
	var envelope struct {
		OK       *bool           `json:"ok"`
		Response json.RawMessage `json:"response"`
		Message  string          `json:"message"`
		Error    json.RawMessage `json:"error"`
	}
	if err := json.Unmarshal([]byte(text[start:]), &envelope); err != nil {
		return err, false
	}
	if envelope.OK != nil && !*envelope.OK {
		var e struct{ Message string }
		_ = json.Unmarshal(envelope.Error, &e) // in a form that nobody knows it is quoted whole
		return &RefusedError{cmp.Or(e.Message, envelope.Message, string(envelope.Error), "it gives no reason")}, true
	}
	if len(envelope.Response) == 0 {
		if _, raw := into.(*json.RawMessage); raw && envelope.OK != nil {
			return nil, true
		}
		return errors.New("it has no response"), false
	}
	err = json.Unmarshal(envelope.Response, into)
	return err, err == nil
}

// ReadAttribute reads an attribute with "carbonio config get": of "global", or of "server" and its
// name. What nobody has set there is inherited.
func ReadAttribute(ctx context.Context, host checks.Host, attribute string, of ...string) (string, error) {
	var in struct {
		Values []struct{ Attribute, Value, InheritedValue string }
	}
	if err := RunJSON(ctx, host, &in, slices.Concat([]string{"config", "get"}, of, []string{attribute})...); err != nil {
		return "", err
	}
	for _, v := range in.Values {
		if v.Attribute == attribute {
			return cmp.Or(v.Value, v.InheritedValue), nil
		}
	}
	return "", fmt.Errorf("carbonio config get does not list %s", attribute)
}

// HasZooKeeper says whether Kafka on the node keeps its metadata in ZooKeeper, as it did up
// to Carbonio 25.6.
func HasZooKeeper(host checks.Host) (bool, error) {
	text, err := host.ReadFile("opt/kafka/config/server.properties")
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	for line := range strings.Lines(text) {
		if strings.HasPrefix(strings.TrimSpace(line), "zookeeper.connect=") {
			return true, nil
		}
	}
	return false, err
}

const localConfig = "/opt/zextras/conf/localconfig.xml"

// LocalConfig reads a value of the node's local configuration, as Carbonio's own scripts
// do; it is empty where the key is not set. Nobody but root and zextras may read it. A
// password is hidden from every observation.
func LocalConfig(host checks.Host, key string) (string, error) {
	text, err := host.ReadFile(localConfig)
	if errors.Is(err, fs.ErrPermission) {
		return "", fmt.Errorf("%w: run carbonio-check as root", err)
	} else if err != nil {
		return "", err
	}
	var config struct {
		Keys []struct {
			Name  string `xml:"name,attr"`
			Value string `xml:"value"`
		} `xml:"key"`
	}
	if err := xml.Unmarshal([]byte(text), &config); err != nil {
		return "", fmt.Errorf("%s cannot be read: %w", localConfig, err)
	}
	for _, k := range config.Keys {
		if k.Name != key {
			continue
		}
		value := strings.TrimSpace(k.Value)
		if strings.Contains(key, "password") {
			host.RegisterSecret(value)
		}
		return value, nil
	}
	return "", nil
}

// CommandRemedy is a command of Carbonio to paste on a node; none if a word of it is unknown,
// or not plain.
func CommandRemedy(node string, words ...string) checks.Remedy {
	if !checks.IsShellSafe(words...) {
		return nil
	}
	return checks.RunOn(node, "su - zextras -c 'carbonio "+strings.Join(words, " ")+"'")
}

// EnabledServices are those that the directory has enabled on this node, by the names of
// zimbraServiceEnabled: "mta", "antivirus".
func EnabledServices(ctx context.Context, host checks.Host) ([]string, error) {
	text, err := ServerAttributes(ctx, host)
	if err != nil {
		return nil, err
	}
	return parseServer(text)
}

// ServerAttributes is what "carbonio prov gs" prints of this node: zimbraServiceEnabled, and these attributes.
func ServerAttributes(ctx context.Context, host checks.Host, attributes ...string) (string, error) {
	name, err := LocalConfig(host, "zimbra_server_hostname")
	if err != nil {
		return "", err
	}
	return Run(ctx, host, append([]string{"prov", "-l", "gs", name, "zimbraServiceEnabled"}, attributes...)...)
}

var enabledService = regexp.MustCompile(`(?mi)^zimbraServiceEnabled:[ \t]*(\S+)`)

// parseServer reads "# name HOST" and the "zimbraServiceEnabled: NAME" lines of
// carbonio prov gs.
func parseServer(text string) ([]string, error) {
	if !strings.Contains("\n"+text, "\n# name ") {
		return nil, errors.New("carbonio prov gs printed no server")
	}
	enabled := []string{}
	for _, m := range enabledService.FindAllStringSubmatch(text, -1) {
		enabled = append(enabled, m[1])
	}
	return enabled, nil
}

// PostconfPath prints the configuration of Carbonio's Postfix.
const PostconfPath = "/opt/zextras/common/sbin/postconf"

// PostfixParameters reads parameters of Postfix's configuration, expanded, by name.
func PostfixParameters(ctx context.Context, host checks.Host, names ...string) (map[string]string, error) {
	text, err := host.Zextras(ctx, PostconfPath, append([]string{"-x"}, names...)...)
	if err != nil {
		return nil, err
	}
	values := map[string]string{}
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(line, "=")
		values[strings.TrimSpace(name)] = strings.TrimSpace(value)
	}
	for _, name := range names {
		if _, ok := values[name]; !ok {
			return nil, fmt.Errorf("postconf did not print %s", name)
		}
	}
	return values, nil
}
