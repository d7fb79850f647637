// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package carbonio

import (
	"context"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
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
