package runner

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/timerdelay"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

func TestObserveKeepsTheOrderOfThePlan(t *testing.T) {
	// Each probe waits for the next one, so they finish in reverse order.
	gates := make([]chan struct{}, 51)
	for i := range gates {
		gates[i] = make(chan struct{})
	}

	close(gates[50])
	probe := newProbe(50, func(_ context.Context, target fakeTarget) (any, error) {
		var i int
		fmt.Sscanf(target.Name, "t%d", &i)
		<-gates[i+1]
		close(gates[i])
		return i, nil
	})

	observations := observeAll(t.Context(), t, probe, Options{})
	require.Len(t, observations, 50)

	for i, o := range observations {
		assert.Equal(t, fmt.Sprintf("t%d", i), o.Target.Name)
		assert.Equal(t, fmt.Sprint(i), string(o.Data))
	}
}

func TestObserveLimitsConcurrency(t *testing.T) {
	var mu sync.Mutex
	var running, peak int
	perHost := map[string]int{}
	peakPerHost := 0

	synctest.Test(t, func(t *testing.T) {
		address := func(i int) string { return fmt.Sprintf("10.0.0.%d:1", i%10) }
		probe := newRemoteProbe(100, address, func(_ context.Context, target fakeTarget) (any, error) {
			mu.Lock()
			running++
			perHost[target.Address]++
			peak, peakPerHost = max(peak, running), max(peakPerHost, perHost[target.Address])
			mu.Unlock()

			time.Sleep(time.Millisecond)

			mu.Lock()
			running--
			perHost[target.Address]--
			mu.Unlock()
			return 1, nil
		})

		observeAll(t.Context(), t, probe, Options{Parallel: 12, PerHost: 2})
	})

	assert.Equal(t, 12, peak, "in flight")
	assert.Equal(t, 2, peakPerHost, "in flight at one host")
}

func TestProbeThatIgnoresItsContextIsAbandoned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		probe := newProbe(1, func(context.Context, fakeTarget) (any, error) {
			<-release
			return 1, nil
		})

		observations := observeAll(t.Context(), t, probe, Options{Timeout: time.Second})
		assert.Equal(t, "no response within 1s", observations[0].Unseen.String())
		assert.Equal(t, time.Second+probeAbandonDelay, observations[0].Took)
		assert.Empty(t, observations[0].Data)

		close(release)
	})
}

func TestPartialDataSurvivesTheDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		probe := newProbe(1, func(ctx context.Context, _ fakeTarget) (any, error) {
			<-ctx.Done()
			return "half", ctx.Err()
		})

		observations := observeAll(t.Context(), t, probe, Options{Timeout: time.Second})
		assert.Equal(t, checks.ProbeError{Code: checks.CodeTimeout, Words: "1s"}, *observations[0].Unseen)
		assert.JSONEq(t, `"half"`, string(observations[0].Data))
	})
}

func TestProbeMaySetItsOwnTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		probe := newProbe(1, func(ctx context.Context, _ fakeTarget) (any, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		})

		probe.Timeout = 9 * time.Second
		assert.Equal(t, "no response within 9s",
			observeAll(t.Context(), t, probe, Options{Timeout: time.Second})[0].Unseen.String())
	})
}

// Cleanups end by the run's deadline. Without a deadline they get their full time.
func TestCleanupEndsByTheRunDeadline(t *testing.T) {
	tests := map[time.Duration]struct {
		probeTime, cleanupTime time.Duration
		code                   checks.ErrorCode
	}{
		4 * time.Second: {3 * time.Second, 900 * time.Millisecond, checks.CodeRunDeadline},
		time.Hour:       {10 * time.Second, 8 * time.Second, checks.CodeTimeout},
		0:               {10 * time.Second, 8 * time.Second, checks.CodeTimeout},
	}

	for deadline, want := range tests {
		synctest.Test(t, func(t *testing.T) {
			var probeTime, cleanupTime time.Duration
			probe := newProbe(1, func(ctx context.Context, _ fakeTarget) (any, error) {
				began := time.Now()
				<-ctx.Done()
				probeTime = time.Since(began)
				began = time.Now()
				cleanupCtx, cancel := checks.CleanupContext(ctx, 8*time.Second)
				defer cancel()

				<-cleanupCtx.Done()
				cleanupTime = time.Since(began)
				return "what is left", ctx.Err()
			})

			probe.Timeout, probe.Grace = 10*time.Second, 9*time.Second
			ctx := t.Context()
			if deadline > 0 {
				limited, cancel := context.WithTimeout(ctx, deadline)
				defer cancel()
				ctx = limited
			}

			observation := observeAll(ctx, t, probe, Options{})[0]
			assert.Equal(t, want.probeTime, probeTime, deadline)
			assert.Equal(t, want.cleanupTime, cleanupTime, deadline)
			assert.Equal(t, want.code, observation.Unseen.Code, deadline)
			assert.JSONEq(t, `"what is left"`, string(observation.Data), deadline)
		})
	}
}

func TestAPanicIsOneUnknown(t *testing.T) {
	probe := newProbe(2, func(_ context.Context, target fakeTarget) (any, error) {
		if target.Name == "t0" {
			panic("boom")
		}
		return 1, nil
	})

	observations := observeAll(t.Context(), t, probe, Options{})
	assert.Equal(t, checks.CodeDefect, observations[0].Unseen.Code)
	assert.Contains(t, observations[0].Unseen.String(), "panic: boom")
	assert.Nil(t, observations[1].Unseen)

	panickingJudge := func(checks.Scope, checks.Observations) []checks.Finding { panic("judge") }
	findings := judgeModule(t, newModule(panickingJudge, newCheck("m.a", probe)), testScope, observations...)
	require.Len(t, findings, 1)
	assert.Equal(t, checks.Unknown, findings[0].Status)
	assert.True(t, findings[0].Defect)
	assert.Contains(t, findings[0].Message.String(), "panic: judge")

	probe.Targets = func(checks.Scope, checks.Host) ([]fakeTarget, error) { panic("targets") }
	findings = judgeModule(t, newModule(nil, newCheck("m.a", probe)), testScope,
		observeAll(t.Context(), t, probe, Options{})...)
	require.Len(t, findings, 1)
	assert.Equal(t, checks.Unknown, findings[0].Status)
	assert.Contains(t, findings[0].Message.String(), "panic: targets")
}

func TestTargetsThatCannotBeListedAreUnknown(t *testing.T) {
	probe := newProbe(0, nil)
	probe.Targets = func(checks.Scope, checks.Host) ([]fakeTarget, error) { return nil, errors.New("no list") }
	observations := observeAll(t.Context(), t, probe, Options{})
	require.Len(t, observations, 1)
	assert.Equal(t, checks.CodePlanningFailed, observations[0].Unseen.Code)

	findings := judgeModule(t, newModule(nil, newCheck("m.a", probe)), testScope, observations...)
	assert.Equal(t, checks.Unknown, findings[0].Status)
	assert.Equal(t, "not checked because an error occurred (no list)", findings[0].Message.String())
}

func TestUnencodableDataIsAProbeError(t *testing.T) {
	probe := newProbe(1, func(context.Context, fakeTarget) (any, error) {
		return make(chan int), nil
	})
	observations := observeAll(t.Context(), t, probe, Options{})
	assert.Contains(t, observations[0].Unseen.String(), "unsupported type")
}

func TestOversizedDataIsAProbeError(t *testing.T) {
	probe := newProbe(1, func(context.Context, fakeTarget) (any, error) {
		return strings.Repeat("x", MaxObservationBytes), nil
	})
	observations := observeAll(t.Context(), t, probe, Options{})
	assert.Equal(t, checks.CodeTooLarge, observations[0].Unseen.Code)
	assert.Empty(t, observations[0].Data)
}

func TestADeadHostCostsOneTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		address := func(int) string { return "10.0.0.1:1" }
		probe := newRemoteProbe(40, address, func(ctx context.Context, _ fakeTarget) (any, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		})

		start := time.Now()
		observations := observeAll(t.Context(), t, probe, Options{Timeout: time.Second})
		assert.Equal(t, time.Second, time.Since(start))

		skipped := 0
		for _, o := range observations {
			require.NotNil(t, o.Unseen)
			if o.Unseen.Code == checks.CodeHostUnresponsive {
				skipped++
			}
		}

		assert.Equal(t, 40-DefaultPerHost, skipped)
	})
}

func TestRespondingHostIsNotGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int32
		address := func(int) string { return "10.0.0.1:1" }

		probe := newRemoteProbe(40, address, func(ctx context.Context, target fakeTarget) (any, error) {
			calls.Add(1)
			if target.Name == "t0" {
				return 1, nil
			}
			<-ctx.Done()
			return nil, ctx.Err()
		})

		observeAll(t.Context(), t, probe, Options{Timeout: time.Second, PerHost: 40})
		assert.EqualValues(t, 40, calls.Load())
	})
}

func TestInterruptedRunRecordsUnfinishedProbes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		probe := newProbe(3, func(ctx context.Context, target fakeTarget) (any, error) {
			if target.Name == "t0" {
				return "seen", nil
			}
			cancel()
			<-ctx.Done()
			return nil, ctx.Err()
		})

		observations := observeAll(ctx, t, probe, Options{Parallel: 1})
		require.Len(t, observations, 3)

		var interrupted int
		for _, o := range observations {
			if o.Unseen != nil {
				interrupted++
				assert.Equal(t, checks.CodeInterrupted, o.Unseen.Code)
			}
		}

		assert.GreaterOrEqual(t, interrupted, 2)
	})
}

// A peer that has not responded when the run ends is not blamed, because it might have responded a moment later.
func TestRunDeadlineIsNotAPeerTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		probe := newProbe(1, func(ctx context.Context, _ fakeTarget) (any, error) {
			<-ctx.Done()
			if errors.Is(ctx.Err(), context.DeadlineExceeded) {
				return "no response", nil
			}
			return nil, ctx.Err()
		})

		observations := observeAll(ctx, t, probe, Options{Timeout: 3 * time.Second})
		require.NotNil(t, observations[0].Unseen)
		assert.Equal(t, checks.CodeRunDeadline, observations[0].Unseen.Code)
	})
}

func TestOnlySelectedChecksAreProbed(t *testing.T) {
	other := newProbe(0, observeConstant)
	other.Kind = "other"
	suite := newSuite(t, newModule(nil, newCheck("m.a", newProbe(1, observeConstant)), newCheck("m.b", other)))
	selection, err := Select(suite, []string{"m.b"})
	require.NoError(t, err)
	assert.Zero(t, NewPlan(t.Context(), suite, selection, testScope, checks.Host{}, time.Second).Len())
}

func TestInapplicableChecksAreSkippedAndNotProbed(t *testing.T) {
	tests := map[string]*checks.Check{
		"Carbonio is not installed yet": {Phases: []checks.Phase{checks.Health}},
		"this node has no Mailstore & Provisioning or Kafka": {
			Components: []platform.Component{platform.ComponentMailstore, platform.ComponentKafka},
		},
	}

	for reason, conditions := range tests {
		check := newCheck("m.a", newProbe(1, func(context.Context, fakeTarget) (any, error) { panic("looked at") }))
		check.Phases = conditions.Phases
		check.Components = conditions.Components
		module := newModule(nil, check)
		scope := testScope

		scope.Topology = platform.Topology{
			Nodes: []platform.Node{{Name: "n1", Components: []platform.Component{platform.ComponentMTA}}},
		}
		assert.Zero(t, NewPlan(t.Context(), newSuite(t, module), Selection{}, scope, checks.Host{}, time.Second).Len())

		findings := judgeModule(t, module, scope)
		require.Len(t, findings, 1)
		assert.Equal(t, checks.Skip, findings[0].Status)
		assert.Equal(t, reason, findings[0].Message.String())
	}
}

// An upgrade check applies only if Carbonio is installed and an upgrade is planned.
func TestBeforeAnUpgrade(t *testing.T) {
	checkC := newCheck("m.a", newProbe(1, observeConstant))
	checkC.Phases = []checks.Phase{checks.Upgrade}

	tests := []struct {
		phase checks.Phase
		to    platform.Release
		want  string
	}{
		{checks.Health, platform.Newest, ""},
		{checks.Health, platform.Release{}, "applies only before an upgrade (--phase upgrade --to RELEASE)"},
		{checks.Preinstall, platform.Newest, "Carbonio is not installed yet"},
	}

	for _, test := range tests {
		v := checks.Vantage{Node: "n1", Phase: test.phase}
		assert.Equal(t, test.want, skipReasonFor(checkC, Selection{}, checks.Scope{Upgrade: test.to}, v))
	}
}

func TestParallelismIsNotTiedToTheNumberOfCPUs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		parallel := min(DefaultParallel, capParallelismByFileLimit(DefaultParallel, descriptorsPerProbe))
		probe := newProbe(parallel, func(context.Context, fakeTarget) (any, error) {
			time.Sleep(time.Second)
			return 1, nil
		})

		observeAll(t.Context(), t, probe, Options{})
		assert.Equal(t, time.Second, time.Since(start), "with %d CPUs", runtime.NumCPU())
	})
}

// A probe may undo its changes even after its timeout.
func TestWritingProbeHasTimeToCleanUp(t *testing.T) {
	for grace, want := range map[time.Duration]string{0: "", 15 * time.Second: `"clean"`} {
		synctest.Test(t, func(t *testing.T) {
			probe := newProbe(1, func(ctx context.Context, _ fakeTarget) (any, error) {
				<-ctx.Done()
				time.Sleep(10 * time.Second)
				return "clean", ctx.Err()
			})

			probe.Grace = grace
			assert.Equal(t, want, string(observeAll(t.Context(), t, probe, Options{Timeout: time.Second})[0].Data))

			time.Sleep(time.Minute) // Let the abandoned probe finish.
		})
	}
}

// Remote probes start before local ones, and kinds with few targets before kinds with many.
func TestProbeStartOrder(t *testing.T) {
	checkWith := func(kind, address string, names ...string) *checks.Check {
		var targets []fakeTarget
		for _, name := range names {
			targets = append(targets, fakeTarget{Name: name, Address: address})
		}

		probe := newProbeFor(targets, nil)
		probe.Kind = kind
		return newCheck("m."+kind, probe)
	}

	suite := newSuite(t, newModule(nil, checkWith("files", "", "here1"), checkWith("sockets", "/run/socket", "here2"),
		checkWith("ports", "10.0.0.1:25", "many1", "many2", "many3"), checkWith("servers", "10.0.0.2", "few")))
	plan := NewPlan(t.Context(), suite, Selection{}, testScope, checks.Host{}, time.Second)

	var order []string
	for _, i := range plan.startOrder() {
		order = append(order, plan.probes[i].Target.Name)
	}

	assert.Equal(t, []string{"few", "many1", "many2", "many3", "here1", "here2"}, order)
}

// A probe that loads the machine must not distort the measurements of other probes.
func TestExclusiveProbeRunsAlone(t *testing.T) {
	var mu sync.Mutex
	var order []string
	running := 0

	observe := func(alone bool) observeFunc {
		return func(_ context.Context, target fakeTarget) (any, error) {
			mu.Lock()
			running++
			order = append(order, target.Name)
			assert.False(t, alone && running > 1, "%s is not alone", target.Name)

			mu.Unlock()

			time.Sleep(time.Millisecond)

			mu.Lock()
			running--
			mu.Unlock()
			return 1, nil
		}
	}

	exclusive := newProbeFor([]fakeTarget{{Name: "a0"}, {Name: "a1"}}, observe(true))
	exclusive.Kind = "loud"
	exclusive.Alone = true

	synctest.Test(t, func(t *testing.T) {
		suite := newSuite(t, newModule(nil, newCheck("m.a", exclusive), newCheck("m.b", newProbe(4, observe(false)))))
		Observe(t.Context(), NewPlan(t.Context(), suite, Selection{}, testScope, checks.Host{}, time.Second),
			checks.Host{}, "n1", Options{})
	})

	assert.ElementsMatch(t, []string{"a0", "a1"}, order[4:], "%v", order)
}

// A probe that ran out of file descriptors is retried. If that happens again, the result is an overload error.
func TestProbeIsRetriedAfterRunningOutOfDescriptors(t *testing.T) {
	// A probe is also retried if only a part of its data reports the overload.
	type part struct {
		Unseen checks.ProbeError `json:"unseen,omitzero"`
	}

	var attempts atomic.Int32
	probe := newProbe(1, func(context.Context, fakeTarget) (any, error) {
		if attempts.Add(1) == 1 {
			return part{checks.ClassifyError(syscall.EMFILE)}, nil
		}
		return part{}, nil
	})

	observations := observeAll(t.Context(), t, probe, Options{})
	assert.JSONEq(t, `{}`, string(observations[0].Data))

	for name, healed := range map[string]bool{"healed": true, "not healed": false} {
		t.Run(name, func(t *testing.T) {
			var attempts atomic.Int32
			probe := newProbe(1, func(context.Context, fakeTarget) (any, error) {
				if attempts.Add(1) == 1 || !healed {
					return nil, fmt.Errorf("dial: %w", syscall.EMFILE)
				}
				return "seen", nil
			})

			observations := observeAll(t.Context(), t, probe, Options{})
			assert.EqualValues(t, 2, attempts.Load())

			if healed {
				assert.Nil(t, observations[0].Unseen)
				return
			}

			assert.Equal(t, checks.CodeOverloaded, observations[0].Unseen.Code)
		})
	}
}

func TestWritingProbeIsNotRetried(t *testing.T) {
	var attempts atomic.Int32
	probe := newProbe(1, func(context.Context, fakeTarget) (any, error) {
		attempts.Add(1)
		return nil, syscall.EMFILE
	})

	probe.Grace = time.Second
	observeAll(t.Context(), t, probe, Options{})
	assert.EqualValues(t, 1, attempts.Load())
}

func TestConcurrencyIsLimitedByDescriptors(t *testing.T) {
	assert.Equal(t, 252, capParallelismByDescriptors(256, 1024, descriptorsPerProbe))
	assert.Equal(t, 12, capParallelismByDescriptors(256, 64, descriptorsPerProbe))
	assert.Equal(t, 4, capParallelismByDescriptors(256, 32, descriptorsPerProbe))
	assert.Equal(t, 1, capParallelismByDescriptors(256, 3, descriptorsPerProbe))
	assert.Equal(t, 8, capParallelismByDescriptors(8, 1024, descriptorsPerProbe))
	assert.Equal(t, 3, capParallelismByDescriptors(maxParallelRetries, 64, maxDescriptorsPerProbe))
	assert.Positive(t, capParallelismByFileLimit(1, descriptorsPerProbe))
}

// With five programs on a core, every step is a little late and none is very late. A timeout there proves nothing
// about the server.
func TestManySmallDelaysCountAsOverload(t *testing.T) {
	probeObserver := probeRunner{options: Options{}.withDefaults(), timerDelays: &timerdelay.Monitor{}}
	probe := scheduledProbe{subject: "m", Kind: "look"}
	begin := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	attempt := probeAttempt{At: begin, Took: DefaultTimeout / 2}

	for at := time.Duration(0); at < attempt.Took/5; at += 100 * time.Millisecond {
		probeObserver.timerDelays.Record(begin.Add(at), begin.Add(at+90*time.Millisecond))
	}

	assert.False(t, probeObserver.mayBeOverloaded(probe, attempt), "a fifth of the time")

	for at := attempt.Took / 5; at < attempt.Took; at += 100 * time.Millisecond {
		probeObserver.timerDelays.Record(begin.Add(at), begin.Add(at+50*time.Millisecond))
	}
	assert.True(t, probeObserver.mayBeOverloaded(probe, attempt))
}

// A probe that timed out while this machine's timers were late proves nothing, and is retried.
func TestTimeoutDuringOverloadIsRetried(t *testing.T) {
	probeObserver := probeRunner{options: Options{}.withDefaults(), timerDelays: &timerdelay.Monitor{}}
	probe := scheduledProbe{subject: "m", Kind: "look"}
	begin := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	attempt := probeAttempt{At: begin, Took: DefaultTimeout * 9 / 10}
	assert.False(t, probeObserver.mayBeOverloaded(probe, attempt), "no timer was late")

	probeObserver.timerDelays.Record(begin.Add(time.Second), begin.Add(1200*time.Millisecond))
	assert.False(t, probeObserver.mayBeOverloaded(probe, attempt), "a little late")

	probeObserver.timerDelays.Record(begin.Add(time.Second), begin.Add(3*time.Second))
	assert.True(t, probeObserver.mayBeOverloaded(probe, attempt))

	probe.Certain = func(data json.RawMessage) bool { return string(data) == `"logged in"` }
	loggedIn, noResponse := attempt, attempt
	loggedIn.Data = []byte(`"logged in"`)
	noResponse.Data = []byte(`"no response"`)

	assert.False(t, probeObserver.mayBeOverloaded(probe, loggedIn), "late, but it worked")
	assert.True(t, probeObserver.mayBeOverloaded(probe, noResponse))

	attempt.Took = time.Millisecond
	assert.False(t, probeObserver.mayBeOverloaded(probe, attempt), "the probe ended before the delay")

	attempt.Took = DefaultTimeout
	attempt.At = begin.Add(time.Minute)
	assert.False(t, probeObserver.mayBeOverloaded(probe, attempt), "the probe ran after the delay")
}

// If a probe ran during an overload and cannot be retried, its result becomes an overload error.
func TestSuspectResultWithoutRetryIsDiscarded(t *testing.T) {
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()

	tests := map[string]struct {
		ctx   context.Context
		grace time.Duration
	}{"a probe that writes": {t.Context(), time.Second}, "the run is over": {cancelled, 0}}

	for name, test := range tests {
		begin := time.Now()
		probeObserver := probeRunner{options: Options{}.withDefaults(), timerDelays: &timerdelay.Monitor{}}
		probeObserver.timerDelays.Record(begin.Add(time.Second), begin.Add(3*time.Second))
		probe := scheduledProbe{subject: "m", Kind: "look", Grace: test.grace}

		attempts := []probeAttempt{
			{At: begin, Took: DefaultTimeout, Data: []byte(`"no response"`)},
		}

		probeObserver.retryOverloaded(test.ctx, Plan{probes: []scheduledProbe{probe}}, attempts)
		require.NotNil(t, attempts[0].Unseen, name)
		assert.Equal(t, checks.CodeOverloaded, attempts[0].Unseen.Code, name)
		assert.True(t, attempts[0].Unseen.TimersWereLate, name)
		assert.Empty(t, attempts[0].Data, name)
	}
}

func BenchmarkObserve10000(b *testing.B) {
	suite := newSuite(
		b,
		newModule(
			nil,
			newCheck("m.a", newProbe(10000, func(context.Context, fakeTarget) (any, error) { return struct{}{}, nil })),
		),
	)

	plan := NewPlan(b.Context(), suite, Selection{}, testScope, checks.Host{}, time.Second)
	for b.Loop() {
		observations := Observe(b.Context(), plan, checks.Host{}, "n1", Options{})
		require.Len(b, xslices.Filter(observations, func(o checks.Observation) bool { return o.Unseen == nil }), 10000)
	}
}

// BenchmarkBlackHole140 runs 10 probes of each of 14 nodes, all behind a firewall that drops packets.
func BenchmarkBlackHole140(b *testing.B) {
	address := func(i int) string { return fmt.Sprintf("10.0.0.%d:1", i/10) }
	probe := newRemoteProbe(140, address, func(ctx context.Context, _ fakeTarget) (any, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	})

	plan := NewPlan(b.Context(), newSuite(b, newModule(nil, newCheck("m.a", probe))), Selection{}, testScope,
		checks.Host{}, time.Second)
	for b.Loop() {
		observations := Observe(b.Context(), plan, checks.Host{}, "n1", Options{Timeout: time.Second})
		require.Len(b, xslices.Filter(observations, func(o checks.Observation) bool { return o.Took >= time.Second }), 140)
	}
}
