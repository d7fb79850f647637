package s3

import (
	"context"
	"errors"

	"carbonio-check/checks"
	"carbonio-check/platform"
	"carbonio-check/s3bench"
)

// benchmarkParams names the bucket to measure.
type benchmarkParams struct {
	platform.Bucket
	// Limits let the benchmark end as soon as its verdict is clear.
	Limits s3bench.Limits `json:"-"`
}

// benchmarkData is the result of a benchmark, or the reason why there is none.
type benchmarkData struct {
	// OpenErr is the reason why the credentials or the CA file could not be read.
	OpenErr string `json:"unopened,omitempty"`
	// RunErr is the reason why the benchmark did not start.
	RunErr string `json:"refused,omitempty"`
	// Request is nil unless RunErr comes from a request.
	Request *requestError `json:"request,omitempty"`
	// Locked is set if the benchmark did not start because the bucket has object lock.
	Locked bool            `json:"locked,omitempty"`
	Result *s3bench.Result `json:"result,omitempty"`
}

func observeBenchmark(ctx context.Context, host checks.Host, target checks.Target[benchmarkParams]) (benchmarkData, error) {
	client, err := OpenBucket(host, target.Ask.Bucket)
	if err != nil {
		return benchmarkData{OpenErr: err.Error()}, nil
	}
	defer client.Close()

	result, err := s3bench.Run(ctx, client, s3bench.Config{DecideBy: &target.Ask.Limits}, nil)
	if err != nil {
		return benchmarkData{RunErr: err.Error(), Request: newRequestError(err), Locked: errors.Is(err, s3bench.ErrObjectLock)}, ctx.Err()
	}
	return benchmarkData{Result: &result}, ctx.Err()
}
