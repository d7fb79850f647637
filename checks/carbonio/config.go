package carbonio

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/secrets"
)

const localConfigPath = "/opt/zextras/conf/localconfig.xml"

// ReadAttribute returns the value of a Carbonio attribute from "carbonio config get". If the attribute is not set
// directly, it returns the inherited value. The arguments in owner say whose attribute to read: either "global", or
// "server" followed by the server's name.
func ReadAttribute(ctx context.Context, host checks.Host, attribute string, owner ...string) (string, error) {
	var response struct {
		Values []struct {
			Attribute             string `json:"attribute" carbonio:"required"`
			Value, InheritedValue *string
		} `json:"values" carbonio:"required"`
	}
	args := slices.Concat([]string{"config", "get"}, owner, []string{attribute})
	answer, err := QueryJSON(ctx, host, &response, args...)
	if err != nil {
		return "", err
	}

	for _, entry := range response.Values {
		if entry.Attribute != attribute {
			continue
		}

		switch {
		case entry.Value != nil && (*entry.Value != "" || entry.InheritedValue == nil):
			return *entry.Value, nil
		case entry.InheritedValue != nil:
			return *entry.InheritedValue, nil
		}
		return "", answer.Unexpected("returned %s without a value", attribute)
	}
	return "", answer.Unexpected("did not return %s", attribute)
}

// HasZooKeeper reports whether the node's Kafka keeps its metadata in ZooKeeper, as it did up to Carbonio 25.6.
func HasZooKeeper(host checks.Host) (bool, error) {
	properties, err := host.ReadFile("opt/kafka/config/server.properties")
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}

	for line := range strings.Lines(properties) {
		if strings.HasPrefix(strings.TrimSpace(line), "zookeeper.connect=") {
			return true, nil
		}
	}
	return false, err
}

// LocalConfig returns a value from localconfig.xml, or "" if the key is not set. Only root and zextras may read that
// file. All its passwords are registered as secrets, so that no observation shows them.
func LocalConfig(host checks.Host, key string) (string, error) {
	content, err := host.ReadFile(localConfigPath)
	if errors.Is(err, fs.ErrPermission) {
		return "", fmt.Errorf("%w (run carbonio-check as root)", err)
	}
	if err != nil {
		return "", err
	}

	for _, secret := range secrets.InLocalConfig(content) {
		host.RegisterSecret(secret)
	}

	var config struct {
		Entries []struct {
			Name  string `xml:"name,attr"`
			Value string `xml:"value"`
		} `xml:"key"`
	}
	if err := xml.Unmarshal([]byte(content), &config); err != nil {
		// The parser's message is dropped, because it may quote a password.
		if syntaxErr, ok := errors.AsType[*xml.SyntaxError](err); ok {
			return "", fmt.Errorf("cannot parse %s: XML syntax error on line %d", localConfigPath, syntaxErr.Line)
		}
		return "", fmt.Errorf("cannot parse %s: it is not an XML document in UTF-8", localConfigPath)
	}

	for _, entry := range config.Entries {
		if entry.Name != key {
			continue
		}

		value := strings.TrimSpace(entry.Value)
		if strings.Contains(key, "password") {
			host.RegisterSecret(value)
		}
		return value, nil
	}
	return "", nil
}
