package carbonio

import (
	"context"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/support"
	"carbonio-check/platform"
)

// QueryBuckets returns Carbonio's list of buckets. fromConnectors is true if the answer is that of
// "powerstore s3Connector list", which replaces "core listBuckets" in Carbonio 26.9.
//
// It first runs the command of the installed release, or the older command if the release is unknown. The other one is
// the fallback, because a node's packages may be of different releases. If neither works, it returns the first answer.
func QueryBuckets(ctx context.Context, host checks.Host) (answer Answer, fromConnectors bool, err error) {
	release, _ := platform.ParseRelease(installedVersion(host)) // An unknown release is zero, and so the oldest.
	fromConnectors = support.HasConnectorCommands(release)

	answer, err = queryBucketList(ctx, host, fromConnectors)
	if err != nil || answer.listsBuckets() {
		return answer, fromConnectors, err
	}

	fallback, err := queryBucketList(ctx, host, !fromConnectors)
	if err == nil && fallback.listsBuckets() {
		return fallback, !fromConnectors, nil
	}
	return answer, fromConnectors, nil
}

func queryBucketList(ctx context.Context, host checks.Host, fromConnectors bool) (Answer, error) {
	if fromConnectors {
		return Query(ctx, host, "--json", "powerstore", "s3Connector", "list")
	}
	return Query(ctx, host, "--json", "core", "listBuckets", "all")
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
