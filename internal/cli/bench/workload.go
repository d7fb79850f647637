package bench

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"

	"carbonio-check/s3bench"
)

// maxSizeFlagBytes is the largest size that a flag accepts, one pebibyte.
const maxSizeFlagBytes = 1 << 50

// bytesPerUnit maps the units of a size, in upper case, to their number of bytes.
var bytesPerUnit = map[string]int64{
	"": 1, "B": 1,
	"K": 1 << 10, "KIB": 1 << 10, "KB": 1e3,
	"M": 1 << 20, "MIB": 1 << 20, "MB": 1e6,
	"G": 1 << 30, "GIB": 1 << 30, "GB": 1e9,
	"T": 1 << 40, "TIB": 1 << 40, "TB": 1e12,
}

// WorkloadOptions are the flags that define the benchmark's load.
type WorkloadOptions struct {
	// Config holds the benchmark settings whose flags need no further parsing.
	Config s3bench.Config
	// ObjectSizes holds the values of --sizes, such as "64KiB".
	ObjectSizes []string
	// MaxBytes is the value of --bytes, such as "4GiB".
	MaxBytes string
	// HasSeed is set if --seed was given. Otherwise the seed is random.
	HasSeed bool
}

// parseWorkload returns the benchmark's configuration, or an error if the flags describe no valid benchmark.
func parseWorkload(opts WorkloadOptions) (s3bench.Config, error) {
	workload := opts.Config

	var err error
	if workload.Bytes, err = parseSize(opts.MaxBytes); err != nil {
		return workload, fmt.Errorf("--bytes: %w", err)
	}

	for _, text := range opts.ObjectSizes {
		size, err := parseSize(text)
		if err != nil {
			return workload, fmt.Errorf("--sizes: %w", err)
		}
		workload.Sizes = append(workload.Sizes, size)
	}

	if !opts.HasSeed {
		// The seed has only 32 bits so that every JSON reader keeps it exact.
		workload.Seed = uint64(rand.Uint32())
	}
	return workload, workload.WithDefaults().Validate()
}

// parseSize returns the number of bytes in a size such as "64KiB", "4M" or "4000000".
func parseSize(text string) (int64, error) {
	trimmed := strings.TrimSpace(text)
	digits := strings.TrimRight(trimmed, "KMGTIBkmgtib ")
	unit := strings.ToUpper(strings.TrimSpace(trimmed[len(digits):]))

	unitBytes, isKnownUnit := bytesPerUnit[unit]
	number, err := strconv.ParseFloat(digits, 64)
	size := number * float64(unitBytes)
	if !isKnownUnit || err != nil || number <= 0 || size > maxSizeFlagBytes {
		return 0, fmt.Errorf("%q is not a size such as 64KiB or 4GiB", text)
	}
	return int64(size), nil
}
