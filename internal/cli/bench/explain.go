package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/s3"
	"carbonio-check/platform"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
	"carbonio-check/s3bench/store"
)

// This file explains why a benchmark could not start, with the checks of the subject s3.

// accessCheckIDs are the checks that find what keeps a client from using a bucket.
var accessCheckIDs = []string{"s3.endpoint", "s3.clock", "s3.region", "s3.credentials", "s3.bucket", "s3.operations", "s3.permissions"}

// explainFailedStart returns the cause of a failed request and its fix, followed by err. It returns any other error, and
// one for which the checks find no cause, as it is.
func (a bucketAccess) explainFailedStart(ctx context.Context, suite checks.Suite, err error) error {
	if _, isFromRequest := errors.AsType[*store.Error](err); !isFromRequest || ctx.Err() != nil {
		return err
	}
	cause, isFound := a.findFirstFailure(ctx, suite)
	if !isFound {
		return err
	}

	var advice string
	if len(cause.Remedy) > 0 {
		advice = cmp.Or(cause.Remedy[0].Summary, cause.Remedy[0].Advice)
	}
	return fmt.Errorf("%s. %s (%w)", terminal.SanitizeLine(cause.Message.String()), advice, err)
}

// findFirstFailure runs the checks on the bucket, and returns the failure that a report would list first.
func (a bucketAccess) findFirstFailure(ctx context.Context, suite checks.Suite) (checks.Finding, bool) {
	const node = "localhost"
	scope := checks.Scope{
		Topology: platform.TopologyWithoutInventory(node, nil, nil),
		Release:  platform.Newest,
		Vantages: []checks.Vantage{{Node: node, Phase: checks.Preinstall, Release: platform.Newest}},
		Settings: checks.Settings{s3.BucketsSetting.Name(): []platform.Bucket{a.bucket}},
	}

	selection, err := runner.Select(suite, accessCheckIDs)
	if err != nil {
		return checks.Finding{}, false
	}
	run, err := runner.Merge([]runner.Node{runner.ObserveNode(ctx, suite, selection, scope, a.host, runner.Options{}, time.Now())})
	if err != nil {
		return checks.Finding{}, false
	}

	judgement := runner.Judge(suite, run)
	if entries := judgement.Incidents.Open; len(entries) > 0 && entries[0].Status == checks.Fail {
		return judgement.Findings[entries[0].Head.Finding], true
	}
	return checks.Finding{}, false
}
