package checkstest

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"
)

// TestingT holds the methods of *testing.T that the test helpers need. An [Attempt], which replaces *testing.T in a
// test that may be repeated, has these methods too.
type TestingT interface {
	Errorf(format string, args ...any)
	FailNow()
	Helper()
}

// Main is the TestMain of a package whose tests mostly wait for sockets. It runs eight parallel tests at once,
// instead of one for each CPU, and fails if a goroutine is left behind.
func Main(m *testing.M) {
	// Only set the default. A -parallel flag on the command line is parsed later, and overrides it.
	_ = flag.Set("test.parallel", "8")
	goleak.VerifyTestMain(m)
}

// An Attempt is one execution of a test that [RetryIfOverloaded] may repeat. The test uses it in place of *testing.T.
// It collects the test's failures instead of reporting them.
type Attempt struct{ failures []string }

// failNowPanic is the value with which Attempt.FailNow panics, to stop the current execution of a test function.
type failNowPanic struct{}

// Errorf records a failure.
func (a *Attempt) Errorf(format string, args ...any) {
	a.failures = append(a.failures, fmt.Sprintf(format, args...))
}

// Helper does nothing, because the failures that an Attempt collects carry no line numbers.
func (*Attempt) Helper() {}

// FailNow stops the current execution of the test function.
func (a *Attempt) FailNow() { panic(failNowPanic{}) }

func (a *Attempt) run(test func(*Attempt)) {
	defer func() {
		if value := recover(); value != nil && value != (failNowPanic{}) {
			panic(value)
		}
	}()
	test(a)
}

// maxRetryTime is how long RetryIfOverloaded keeps trying before it skips the test.
const maxRetryTime = 20 * time.Second

// RetryIfOverloaded runs a test that depends on real time and can therefore fail on a busy machine. It measures how
// long the process waits for a CPU while the test runs. If the test fails and that wait was shorter than maxDelay, the
// failure counts. After a longer wait the failed test is repeated. After twenty seconds of repeats it is skipped.
//
// Deprecated: Go caches that skip as a pass. Use testing/synctest.
func RetryIfOverloaded(t *testing.T, maxDelay time.Duration, test func(t *Attempt)) {
	t.Helper()
	deadline := time.Now().Add(maxRetryTime)
	for {
		var attempt Attempt
		waitBefore := schedulerWaitTime()
		attempt.run(test)
		delay := schedulerWaitTime() - waitBefore

		switch {
		case len(attempt.failures) == 0:
			return
		case delay < maxDelay:
			t.Fatal(strings.Join(attempt.failures, "\n"))
		case time.Now().After(deadline):
			//nolint:forbidigo // The tests of other projects rely on it.
			t.Skipf("this machine is too busy: in the last attempt the test waited %v for a processor",
				delay.Round(time.Millisecond))
		}
	}
}

// schedulerWaitTime returns the total time that this process's threads have waited for a CPU, as Linux counts it.
func schedulerWaitTime() time.Duration {
	files, _ := filepath.Glob("/proc/self/task/*/schedstat") // Glob fails only for a malformed pattern

	var total time.Duration
	for _, file := range files {
		content, _ := os.ReadFile(file) // the thread may have exited by now

		var running, waiting time.Duration
		_, _ = fmt.Sscan(string(content), &running, &waiting)
		total += waiting
	}
	return total
}
