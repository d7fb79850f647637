package carbonio

import (
	"context"
	"errors"
	"strings"

	"carbonio-check/checks"
)

// ListBuckets returns Carbonio's list of buckets as JSON text.
//
// It first runs "core listBuckets". The manual of Carbonio 26.9 does not say whether that command still exists, and
// documents "powerstore s3Connector list". So that second command is the fallback, and fromConnectors is true if the
// output comes from the fallback. If neither command works, the output and error are those of "core listBuckets".
func ListBuckets(ctx context.Context, host checks.Host) (output string, fromConnectors bool, err error) {
	output, err = Run(ctx, host, "--json", "core", "listBuckets", "all")
	_, exited := errors.AsType[*checks.ExitError](err)
	couldNotRun := err != nil && !exited
	if couldNotRun || strings.Contains(output, `"values"`) {
		return output, false, err
	}

	connectors, connectorsErr := Run(ctx, host, "--json", "powerstore", "s3Connector", "list")
	if connectorsErr == nil && strings.Contains(connectors, `"values"`) {
		return connectors, true, nil
	}
	return output, false, err
}

// DecodeBuckets runs [ListBuckets] and decodes the response.
func DecodeBuckets(ctx context.Context, host checks.Host, into any) error {
	output, _, err := ListBuckets(ctx, host)
	return decodeCommandResult("core listBuckets all", output, err, into)
}
