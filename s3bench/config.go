package s3bench

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/x/xslices"
)

// These are the values of Config.Workload.
const (
	// WorkloadLadder writes and then reads objects of each size with each thread count.
	// It is the acceptance test from the S3 benchmark page of the Carbonio manual.
	WorkloadLadder = "ladder"
	// WorkloadMail mixes reads, writes and deletions of objects that have the sizes of mail messages.
	WorkloadMail = "mail"
	// WorkloadMultipart writes large objects as multipart uploads.
	WorkloadMultipart = "multipart"
	// WorkloadList repeatedly lists a thousand keys.
	WorkloadList = "list"
)

// Workloads lists the valid values of Config.Workload.
var Workloads = []string{WorkloadLadder, WorkloadMail, WorkloadMultipart, WorkloadList}

// Config describes a benchmark run and limits its cost.
type Config struct {
	Workload string        `json:"workload"`
	Sizes    []int64       `json:"sizes"`    // Sizes lists the object sizes in bytes.
	Threads  []int         `json:"threads"`  // Threads lists the numbers of concurrent requests, one for each step.
	Duration time.Duration `json:"duration"` // Duration is the maximum measuring time of one step.
	Objects  int64         `json:"objects"`  // Objects is the maximum number of requests in one step.
	Bytes    int64         `json:"bytes"`    // Bytes is the maximum number of bytes that the whole run may write.
	Seed     uint64        `json:"seed"`

	// AllowObjectLock permits writing to a bucket with object lock, where the objects may be impossible to delete.
	AllowObjectLock bool `json:"-"`

	// DecideBy, if set, makes a run of the ladder workload quick: write steps are short, and a read step ends as soon as
	// its values are clearly on one side of these limits. Duration and Bytes remain the upper bounds.
	DecideBy *Limits `json:"-"`

	// Begin, if set, synchronises the run with other nodes. The first benchmark step starts at this time on all nodes,
	// and later steps follow at fixed intervals. A synchronised step keeps running even after its rate has become
	// stable, because the other nodes must be measured under this node's load.
	Begin time.Time `json:"-"`
}

// These are the defaults for Config.Duration, Config.Objects and Config.Bytes.
const (
	DefaultStepDuration = 10 * time.Second
	DefaultMaxObjects   = 20_000

	// DefaultMaxBytes is enough for 3 seconds of writing at 100 MB/s in every step, with room to spare.
	DefaultMaxBytes = 4 << 30
)

const (
	maxThreads = 1024

	// maxObjectBytes is S3's own limit for a single PUT request.
	maxObjectBytes = 5 << 30

	// multiNodeStepGap is the pause after each step of a run that is synchronised with other nodes.
	// It leaves time for requests in flight to finish and for objects to be deleted.
	multiNodeStepGap = 3 * time.Second
)

// WithDefaults returns the configuration with defaults for all unset fields, and with sizes and thread counts sorted.
func (c Config) WithDefaults() Config {
	c.Workload = cmp.Or(c.Workload, WorkloadLadder)
	c.Duration = cmp.Or(c.Duration, DefaultStepDuration)
	c.Objects = cmp.Or(c.Objects, DefaultMaxObjects)
	c.Bytes = cmp.Or(c.Bytes, DefaultMaxBytes)

	if len(c.Sizes) == 0 {
		c.Sizes = defaultObjectSizes(c.Workload)
	}
	c.Sizes = xslices.SortedUnique(c.Sizes)

	// The default thread counts are those of the example command in the Carbonio manual's S3 benchmark.
	if len(c.Threads) == 0 {
		c.Threads = []int{2, 4, 6}
	}
	c.Threads = xslices.SortedUnique(c.Threads)
	return c
}

// defaultObjectSizes returns the object sizes that a workload uses unless the user chooses others.
func defaultObjectSizes(workload string) []int64 {
	switch workload {
	case WorkloadMail:
		return []int64{} // The mail workload draws its sizes at random.
	case WorkloadMultipart:
		return []int64{4 * multipartPartBytes}
	case WorkloadList:
		return []int64{1 << 10}
	}

	// The Carbonio manual's S3 benchmark tests sizes from 1 KiB to 4 MiB. Three of them suffice:
	// a small size that shows the time per request, and two large sizes that show the throughput.
	return []int64{64 << 10, 1 << 20, 4 << 20}
}

// Validate returns an error if the configuration cannot be run. Apply WithDefaults first.
func (c Config) Validate() error {
	switch {
	case !slices.Contains(Workloads, c.Workload):
		return fmt.Errorf("unknown workload %q; use one of %s", c.Workload, strings.Join(Workloads, ", "))
	case c.Duration <= 0:
		return errors.New("the duration of a step must be positive")
	case c.Objects <= 0:
		return errors.New("the number of objects must be positive")
	case c.Bytes <= 0:
		return errors.New("the number of bytes must be positive")
	case c.Workload == WorkloadMail && len(c.Sizes) > 0:
		return errors.New("the mail workload does not accept object sizes, because it uses random ones")
	}

	for _, threads := range c.Threads {
		if threads < 1 || threads > maxThreads {
			return fmt.Errorf("cannot use %d threads; the allowed range is 1 to %d", threads, maxThreads)
		}
	}

	for _, size := range c.Sizes {
		if size < 1 || size > maxObjectBytes {
			return fmt.Errorf("cannot use objects of %d bytes; the allowed range is 1 byte to 5 GiB", size)
		}
	}
	return nil
}

// MaxRunTime returns the longest time that a run synchronised with other nodes can take, not counting its cleanup.
func (c Config) MaxRunTime() time.Duration {
	c = c.WithDefaults()
	return time.Duration(c.stepCount()) * c.multiNodeStepInterval()
}

// multiNodeStepInterval returns the interval between the starts of two steps in a run that is synchronised with other
// nodes.
func (c Config) multiNodeStepInterval() time.Duration {
	return maxWarmUp + c.Duration + multiNodeStepGap
}

// stepCount returns the number of steps in the run.
func (c Config) stepCount() int { return c.stepsPerSize() * max(1, len(c.Sizes)) }

// stepsPerSize returns the number of steps for each object size.
func (c Config) stepsPerSize() int {
	if c.Workload == WorkloadLadder {
		// The ladder workload has a write step and a read step for each thread count.
		return 2 * len(c.Threads)
	}
	return len(c.Threads)
}

// largestObjectSize returns the largest of the configured object sizes, or 0 if there are none.
func (c Config) largestObjectSize() int64 { return slices.Max(append(slices.Clone(c.Sizes), 0)) }

// MarshalJSON encodes the configuration with its duration as a string such as "10s".
func (c Config) MarshalJSON() ([]byte, error) {
	type plain Config // The type plain has the fields of Config but not this method, which avoids endless recursion.

	return json.Marshal(struct {
		plain
		Duration string `json:"duration"`
	}{plain(c), c.Duration.String()})
}

// UnmarshalJSON decodes a configuration whose duration is a string such as "10s".
func (c *Config) UnmarshalJSON(encoded []byte) error {
	type plain Config
	decoded := struct {
		*plain
		Duration string `json:"duration"`
	}{plain: (*plain)(c)}
	if err := json.Unmarshal(encoded, &decoded); err != nil {
		return err
	}

	var err error
	c.Duration, err = time.ParseDuration(decoded.Duration)
	return err
}
