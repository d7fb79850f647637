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

// TestingT is a test or an [Attempt].
type TestingT interface {
	Errorf(format string, args ...any)
	FailNow()
	Helper()
}

// Main runs the tests of a package that mostly wait for sockets: the parallel ones eight at
// once, where the usual is one for each CPU. None may leave a goroutine behind.
func Main(m *testing.M) {
	_ = flag.Set("test.parallel", "8") // -parallel on the command line is read after this
	goleak.VerifyTestMain(m)
}

// An Attempt is what [Unhurried] gives to require and assert.
type Attempt struct{ said []string }

type failed struct{}

// Errorf keeps what is wrong, until it is known whether it counts.
func (a *Attempt) Errorf(format string, args ...any) {
	a.said = append(a.said, fmt.Sprintf(format, args...))
}

// Helper does nothing: an attempt names no lines.
func (*Attempt) Helper() {}

// FailNow ends the attempt.
func (a *Attempt) FailNow() { panic(failed{}) }

func (a *Attempt) make(attempt func(*Attempt)) {
	defer func() {
		if p := recover(); p != nil && p != (failed{}) {
			panic(p)
		}
	}()
	attempt(a)
}

// patience is how long a test tries to be on time.
const patience = 20 * time.Second

// RetryIfOverloaded is for a test that fails when this machine is too busy: one that cannot do without
// real time. An attempt that fails counts only if its process waited for a processor for less
// than this long. Otherwise there is another one; and after twenty seconds the test is skipped,
// for it has not seen what it is to judge.
func RetryIfOverloaded(t *testing.T, than time.Duration, attempt func(t *Attempt)) {
	t.Helper()
	for end := time.Now().Add(patience); ; {
		var a Attempt
		before := waited()
		a.make(attempt)
		late := waited() - before
		switch {
		case len(a.said) == 0:
			return
		case late < than:
			t.Fatal(strings.Join(a.said, "\n"))
		case time.Now().After(end):
			t.Skipf("this machine is too busy: in the last attempt the test waited %v for a processor", late.Round(time.Millisecond))
		}
	}
}

// waited is how long the threads of this process have waited for a processor, as Linux counts it.
func waited() time.Duration {
	threads, _ := filepath.Glob("/proc/self/task/*/schedstat") // the pattern is well-formed
	var all time.Duration
	for _, file := range threads {
		var ran, late time.Duration
		text, _ := os.ReadFile(file) // a thread may have ended
		_, _ = fmt.Sscan(string(text), &ran, &late)
		all += late
	}
	return all
}
