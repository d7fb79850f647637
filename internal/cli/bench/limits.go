package bench

import (
	"fmt"

	"carbonio-check/checks"
	"carbonio-check/checks/s3"
	"carbonio-check/internal/cli/config"
)

// noteIgnoredLimits returns a note if no configuration was named, and the system's has limits of its own. The benchmark
// never reads that file unasked, because scripts that were written for earlier releases must keep their results.
func noteIgnoredLimits(suite checks.Suite, opts BucketOptions) []string {
	if opts.ConfigPath != "" {
		return nil
	}

	system, err := config.Load(suite, opts.SystemConfigPath)
	if err != nil || s3.BenchmarkLimits(system.Scope()) == s3.BenchmarkLimits(checks.Scope{}) {
		return nil
	}
	return []string{fmt.Sprintf("the S3 limits in %[1]s were not used; to use them, add -c %[1]s", opts.SystemConfigPath)}
}
