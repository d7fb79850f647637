package carbonio

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/httpproxy"
	"carbonio-check/internal/read/journal"
	"carbonio-check/internal/x/xtime"
)

// slowHost returns a host with a cache. Its commands take three seconds, and print their last argument.
func slowHost(runs *atomic.Int32) checks.Host {
	return WithAnswerCache(checks.Host{Zextras: func(ctx context.Context, _ string, args ...string) (string, error) {
		runs.Add(1)
		xtime.Sleep(ctx, 3*time.Second)
		return args[len(args)-1], ctx.Err()
	}})
}

func TestEachQuestionIsAskedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var runs atomic.Int32
		host := slowHost(&runs)

		var callers sync.WaitGroup
		for _, question := range []string{"a", "a", "b", "a"} {
			callers.Go(func() {
				answer, err := Query(t.Context(), host, "core", question)
				assert.NoError(t, err)
				assert.Equal(t, question, answer.Output)
			})
		}
		callers.Wait()
		assert.EqualValues(t, 2, runs.Load())
	})
}

func TestQueriesAreSharedOnlyWhileTheyRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var runs atomic.Int32
		host := slowHost(&runs)

		var callers sync.WaitGroup
		for _, program := range []string{PostconfPath, PostconfPath, "mktemp", "mktemp"} {
			callers.Go(func() { host.Zextras(t.Context(), program, "a") })
		}
		callers.Wait()
		assert.EqualValues(t, 3, runs.Load())

		host.Zextras(t.Context(), PostconfPath, "a")
		assert.EqualValues(t, 4, runs.Load())
	})
}

func TestTimeoutIsNotCached(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		host := slowHost(new(atomic.Int32))
		impatient, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()

		_, err := Query(impatient, host, "a")
		require.ErrorIs(t, err, context.DeadlineExceeded)
		_, err = Query(t.Context(), host, "a")
		require.NoError(t, err)
	})
}

func TestTheJournalAndTheProxySettingsAreReadOnce(t *testing.T) {
	runs := 0
	host := WithAnswerCache(checks.Host{Run: func(context.Context, string, ...string) (string, error) {
		runs++
		return "", nil
	}})

	for range 2 {
		journal.Read(t.Context(), host, journal.Query{Unit: "a"})
		httpproxy.ReadEnvironment(t.Context(), host)
		httpproxy.RunWithVariables(t.Context(), host, "sh", "-c", httpproxy.AptSettingsScript)
	}
	assert.Equal(t, 3, runs)

	for range 2 {
		httpproxy.RunWithVariables(t.Context(), host, "curl")
		journal.Read(journal.Fresh(t.Context()), host, journal.Query{Unit: "a"})
	}
	assert.Equal(t, 7, runs)
}
