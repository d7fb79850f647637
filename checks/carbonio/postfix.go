package carbonio

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
)

// PostconfPath is the program that prints the configuration of Carbonio's Postfix.
const PostconfPath = "/opt/zextras/common/sbin/postconf"

// PostfixParameters returns the values of Postfix parameters by name, with $variables expanded.
func PostfixParameters(ctx context.Context, host checks.Host, names ...string) (map[string]string, error) {
	output, err := host.Zextras(ctx, PostconfPath, append([]string{"-x"}, names...)...)
	if err != nil {
		return nil, err
	}

	values := map[string]string{}
	for line := range strings.Lines(output) {
		name, value, _ := strings.Cut(line, "=")
		values[strings.TrimSpace(name)] = strings.TrimSpace(value)
	}

	for _, name := range names {
		if _, found := values[name]; !found {
			return nil, fmt.Errorf("postconf did not print %s", name)
		}
	}
	return values, nil
}

// postfixParameterPattern captures a parameter of main.cf and the first word of its value, which may be on the next
// line.
var postfixParameterPattern = lazyregexp.New(`(?m)^(\w+)[ \t]*=(?:\n?[ \t])*([^\s,#]*)`)

// RelayHost returns the first Postfix parameter that names a relay for outgoing mail, and its value. Both are empty if
// Postfix delivers directly or is not installed. It reads main.cf, because postconf would need root and would have to
// wait for Carbonio's other commands.
func RelayHost(host checks.Host) (parameter, value string, err error) {
	mainCF, err := host.ReadFile("/opt/zextras/common/conf/main.cf")
	if errors.Is(err, fs.ErrNotExist) {
		return "", "", nil
	}

	values := map[string]string{}
	for _, match := range postfixParameterPattern.FindAllStringSubmatch(mainCF, -1) {
		values[match[1]] = match[2]
	}

	for _, name := range []string{"relayhost", "smtp_fallback_relay", "sender_dependent_relayhost_maps"} {
		if values[name] != "" {
			return name, checks.TruncateErrorDetail(values[name]), nil
		}
	}
	return "", "", err
}
