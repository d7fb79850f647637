package carbonio

import (
	"context"
	"strings"

	"carbonio-check/checks"
)

// QueryBuckets returns Carbonio's list of buckets.
//
// It first runs "core listBuckets". The manual of Carbonio 26.9 does not say whether that command still exists, and
// documents "powerstore s3Connector list". So that second command is the fallback, and fromConnectors is true if the
// answer comes from the fallback. If neither command works, the answer is that of "core listBuckets".
func QueryBuckets(ctx context.Context, host checks.Host) (answer Answer, fromConnectors bool, err error) {
	answer, err = Query(ctx, host, "--json", "core", "listBuckets", "all")
	if err != nil || answer.listsBuckets() {
		return answer, false, err
	}

	connectors, err := Query(ctx, host, "--json", "powerstore", "s3Connector", "list")
	if err == nil && connectors.listsBuckets() {
		return connectors, true, nil
	}
	return answer, false, nil
}

func (a Answer) listsBuckets() bool {
	return a.Exit == nil && (strings.Contains(a.Output, `"values"`) || strings.Contains(a.Output, "bucketName"))
}

// DecodeBuckets runs [QueryBuckets] and decodes the response; see [Answer.Decode].
func DecodeBuckets(ctx context.Context, host checks.Host, into any) error {
	answer, _, err := QueryBuckets(ctx, host)
	if err != nil {
		return err
	}
	return answer.Decode(into)
}
