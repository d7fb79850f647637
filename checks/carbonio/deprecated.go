// This file keeps the names of past releases working. Nothing in the project uses them.

package carbonio

import (
	"context"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/x/lazyregexp"
)

// Deprecated: Use [ErrCommandMissing].
var ErrMissing = ErrCommandMissing

// Deprecated: Use [ErrAppserverDown].
var ErrAway = ErrAppserverDown

// Deprecated: Use [RunJSON].
func Ask(ctx context.Context, host checks.Host, into any, args ...string) error {
	return RunJSON(ctx, host, into, args...)
}

// Deprecated: Use [DecodeBuckets].
func Buckets(ctx context.Context, host checks.Host, into any) error {
	return DecodeBuckets(ctx, host, into)
}

// Deprecated: Use [QueryBuckets].
func ListBuckets(ctx context.Context, host checks.Host) (text string, connectors bool, err error) {
	answer, connectors, err := QueryBuckets(ctx, host)
	if answer.Exit != nil {
		err = answer.Exit
	}
	return answer.Output, connectors, err
}

// Deprecated: Use [ReadAttribute].
func Config(ctx context.Context, host checks.Host, attribute string, of ...string) (string, error) {
	return ReadAttribute(ctx, host, attribute, of...)
}

// Deprecated: Use [PostfixParameters].
func Postfix(ctx context.Context, host checks.Host, names ...string) (map[string]string, error) {
	return PostfixParameters(ctx, host, names...)
}

// Deprecated: Use [RelayHost].
func Relay(host checks.Host) (setting, value string, err error) { return RelayHost(host) }

// Deprecated: Use [checks.Fixf] and [fix.AsZextras].
func Remedy(node string, words ...string) checks.Remedy {
	if !shell.IsPlain(words...) {
		return nil
	}
	return checks.Remedy{}.RunOn(node, "%s", fix.AsZextras("carbonio %s", words))
}

// Deprecated: Use [ServerAttributes].
func Server(ctx context.Context, host checks.Host, attributes ...string) (string, error) {
	return ServerAttributes(ctx, host, attributes...)
}

// Deprecated: Use [PostconfPath].
const Postconf = PostconfPath

// EnabledServices returns the values of zimbraServiceEnabled that LDAP has for this node: "mta", "antivirus".
//
// Deprecated: Each call starts two JVMs.
func EnabledServices(ctx context.Context, host checks.Host) ([]string, error) {
	answer, err := queryServer(ctx, host)
	if err != nil {
		return nil, err
	}

	services, hasServer := parseEnabledServices(answer.Output)
	if !hasServer {
		return nil, answer.Unexpected("returned no server")
	}
	return services, nil
}

// ServerAttributes returns the output of "carbonio prov gs" for this node, with zimbraServiceEnabled and the
// given attributes.
//
// Deprecated: Each call starts two JVMs.
func ServerAttributes(ctx context.Context, host checks.Host, attributes ...string) (string, error) {
	answer, err := queryServer(ctx, host, attributes...)
	return answer.Output, err
}

func queryServer(ctx context.Context, host checks.Host, attributes ...string) (Answer, error) {
	server, err := LocalConfig(host, "zimbra_server_hostname")
	if err != nil {
		return Answer{}, err
	}

	answer, err := Query(ctx, host, append([]string{"prov", "-l", "gs", server, "zimbraServiceEnabled"}, attributes...)...)
	if err != nil {
		return answer, err
	}
	return answer, answer.RequireSuccess()
}

var enabledServicePattern = lazyregexp.New(`(?mi)^zimbraServiceEnabled:[ \t]*(\S+)`)

// parseEnabledServices returns the services in the output of "carbonio prov gs", which starts with "# name HOST".
func parseEnabledServices(output string) (services []string, hasServer bool) {
	if !strings.Contains("\n"+output, "\n# name ") {
		return nil, false
	}

	services = []string{}
	for _, match := range enabledServicePattern.FindAllStringSubmatch(output, -1) {
		services = append(services, match[1])
	}
	return services, true
}
