package carbonio

import (
	"context"
	"errors"
	"strings"

	"carbonio-check/checks"
)

// ListBuckets is what Carbonio prints of its buckets. The manual of 26.9 has the commands of
// "powerstore s3Connector", and does not say whether those of "core" stay; connectors says that
// only the new one answered. If neither does, the answer is that of the old one.
func ListBuckets(ctx context.Context, host checks.Host) (text string, connectors bool, err error) {
	text, err = Run(ctx, host, "--json", "core", "listBuckets", "all")
	ran := err == nil || errors.As(err, new(*checks.ExitError))
	if !ran || strings.Contains(text, `"values"`) {
		return text, false, err
	}
	newer, newErr := Run(ctx, host, "--json", "powerstore", "s3Connector", "list")
	if newErr == nil && strings.Contains(newer, `"values"`) {
		return newer, true, nil
	}
	return text, false, err
}

// DecodeBuckets decodes the response of [ListBuckets].
func DecodeBuckets(ctx context.Context, host checks.Host, into any) error {
	text, _, err := ListBuckets(ctx, host)
	return response("core listBuckets all", text, err, into)
}
