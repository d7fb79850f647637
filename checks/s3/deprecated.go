// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package s3

import (
	"carbonio-check/checks"
	"carbonio-check/platform"
	"carbonio-check/s3bench"
	"carbonio-check/s3bench/store"
)

// Deprecated: Use [BucketsSetting].
var Buckets = BucketsSetting

// Deprecated: Use [BenchmarkSetting].
var Benchmark = BenchmarkSetting

// Deprecated: Use [BenchmarkLimits].
func Limits(scope checks.Scope) s3bench.Limits { return BenchmarkLimits(scope) }

// Deprecated: Use [OpenBucket].
func Open(host checks.Host, b platform.Bucket) (*store.Store, error) { return OpenBucket(host, b) }
