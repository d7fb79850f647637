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
	"carbonio-check/platform"
)

func TestObserveKeepsTheOrderOfThePlan(t *testing.T) {
	// Each probe waits for the next one, so they finish in reverse order.
	gates := make([]chan struct{}, 51)

	for i := range gates {
		gates[i] = make(chan struct{})
	}

	close(gates[50])
	seen := observeAll(t.Context(), t, newProbe(50, func(_ context.Context, target fakeTarget) (any, error) {
		var i int
		fmt.Sscanf(target.Name, "t%d", &i)
		<-gates[i+1]
		close(gates[i])
		return i, nil
	}), Options{})
	require.Len(t, seen, 50)

	for i, o := range seen {
		assert.Equal(t, fmt.Sprintf("t%d", i), o.Target.Name)
		assert.Equal(t, fmt.Sprint(i), string(o.Data))
	}
}

func TestObserveLimitsConcurrency(t *testing.T) {
	var mu sync.Mutex
	var now, most int
	perHost, mostPerHost := map[string]int{}, 0
	synctest.Test(t, func(t *testing.T) {
		observeAll(t.Context(), t, newRemoteProbe(100, func(i int) string { return fmt.Sprintf("10.0.0.%d:1", i%10) }, func(_ context.Context, target fakeTarget) (any, error) {
			mu.Lock()
			now++
			perHost[target.Address]++
			most, mostPerHost = max(most, now), max(mostPerHost, perHost[target.Address])
			mu.Unlock()
			time.Sleep(time.Millisecond)
			mu.Lock()
			now--
			perHost[target.Address]--
			mu.Unlock()
			return 1, nil
		}), Options{Parallel: 12, PerHost: 2})
	})

	assert.Equal(t, 12, most, "in flight")
	assert.Equal(t, 2, mostPerHost, "in flight at one host")
}

func TestALookThatIgnoresItsContextIsLeftBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		seen := observeAll(t.Context(), t, newProbe(1, func(context.Context, fakeTarget) (any, error) {
			<-release
			return 1, nil
		}), Options{Timeout: time.Second})
		assert.Equal(t, "no response within 1s", seen[0].Unseen.String())
		assert.Equal(t, time.Second+abandonDelay, seen[0].Took)
		assert.Empty(t, seen[0].Data)
		close(release)
	})
}

func TestPartialDataSurvivesTheDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		seen := observeAll(t.Context(), t, newProbe(1, func(ctx context.Context, _ fakeTarget) (any, error) {
			<-ctx.Done()
			return "half", ctx.Err()
		}), Options{Timeout: time.Second})
		assert.Equal(t, checks.ProbeError{Code: checks.CodeTimeout, Words: "1s"}, *seen[0].Unseen)
		assert.JSONEq(t, `"half"`, string(seen[0].Data))
	})
}

func TestProbeMaySetItsOwnTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newProbe(1, func(ctx context.Context, _ fakeTarget) (any, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		})
		l.Timeout = 9 * time.Second
		assert.Equal(t, "no response within 9s", observeAll(t.Context(), t, l, Options{Timeout: time.Second})[0].Unseen.String())
	})
}

// Cleanups end by the run's deadline. Without a deadline they get their full time.
func TestCleanupEndsByTheRunDeadline(t *testing.T) {
	for deadline, want := range map[time.Duration]struct {
		looked, putBack time.Duration
		code            checks.ErrorCode
	}{
		4 * time.Second: {3 * time.Second, 900 * time.Millisecond, checks.CodeRunDeadline},
		time.Hour:       {10 * time.Second, 8 * time.Second, checks.CodeTimeout},
		0:               {10 * time.Second, 8 * time.Second, checks.CodeTimeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			var looked, putBack time.Duration
			l := newProbe(1, func(ctx context.Context, _ fakeTarget) (any, error) {
				began := time.Now()
				<-ctx.Done()
				looked, began = time.Since(began), time.Now()
				late, cancel := checks.CleanupContext(ctx, 8*time.Second)
				defer cancel()
				<-late.Done()
				putBack = time.Since(began)
				return "what is left", ctx.Err()
			})
			l.Timeout, l.Grace = 10*time.Second, 9*time.Second
			ctx := t.Context()
			if deadline > 0 {
				limited, cancel := context.WithTimeout(ctx, deadline)
				defer cancel()
				ctx = limited
			}
			seen := observeAll(ctx, t, l, Options{})[0]
			assert.Equal(t, want.looked, looked, deadline)
			assert.Equal(t, want.putBack, putBack, deadline)
			assert.Equal(t, want.code, seen.Unseen.Code, deadline)
			assert.JSONEq(t, `"what is left"`, string(seen.Data), deadline)
		})
	}
}

func TestAPanicIsOneUnknown(t *testing.T) {
	l := newProbe(2, func(_ context.Context, target fakeTarget) (any, error) {
		if target.Name == "t0" {
			panic("boom")
		}
		return 1, nil
	})

	seen := observeAll(t.Context(), t, l, Options{})
	assert.Equal(t, checks.CodeDefect, seen[0].Unseen.Code)
	assert.Contains(t, seen[0].Unseen.String(), "panic: boom")
	assert.Nil(t, seen[1].Unseen)

	findings := judgeModule(t, newModule(func(checks.Scope, checks.Observations) []checks.Finding { panic("judge") }, newCheck("m.a", l)), testScope, seen...)
	require.Len(t, findings, 1)
	assert.Equal(t, checks.Unknown, findings[0].Status)
	assert.True(t, findings[0].Defect)
	assert.Contains(t, findings[0].Message.String(), "panic: judge")

	l.Targets = func(checks.Scope, checks.Host) ([]fakeTarget, error) { panic("targets") }
	findings = judgeModule(t, newModule(nil, newCheck("m.a", l)), testScope, observeAll(t.Context(), t, l, Options{})...)
	require.Len(t, findings, 1)
	assert.Equal(t, checks.Unknown, findings[0].Status)
	assert.Contains(t, findings[0].Message.String(), "panic: targets")
}

func TestTargetsThatCannotBeListedAreUnknown(t *testing.T) {
	l := newProbe(0, nil)
	l.Targets = func(checks.Scope, checks.Host) ([]fakeTarget, error) { return nil, errors.New("no list") }
	seen := observeAll(t.Context(), t, l, Options{})
	require.Len(t, seen, 1)
	assert.Equal(t, checks.CodePlanningFailed, seen[0].Unseen.Code)
	findings := judgeModule(t, newModule(nil, newCheck("m.a", l)), testScope, seen...)
	assert.Equal(t, checks.Unknown, findings[0].Status)
	assert.Equal(t, "could not check: no list", findings[0].Message.String())
}

func TestUnencodableDataIsAProbeError(t *testing.T) {
	seen := observeAll(t.Context(), t, newProbe(1, func(context.Context, fakeTarget) (any, error) {
		return make(chan int), nil
	}), Options{})
	assert.Contains(t, seen[0].Unseen.String(), "unsupported type")
}

func TestOversizedDataIsAProbeError(t *testing.T) {
	seen := observeAll(t.Context(), t, newProbe(1, func(context.Context, fakeTarget) (any, error) {
		return strings.Repeat("x", MaxObservationBytes), nil
	}), Options{})
	assert.Equal(t, checks.CodeTooLarge, seen[0].Unseen.Code)
	assert.Empty(t, seen[0].Data)
}

func TestADeadHostCostsOneTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRemoteProbe(40, func(int) string { return "10.0.0.1:1" }, func(ctx context.Context, _ fakeTarget) (any, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		})
		start := time.Now()
		seen := observeAll(t.Context(), t, l, Options{Timeout: time.Second})
		assert.Equal(t, time.Second, time.Since(start))

		skipped := 0
		for _, o := range seen {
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
		var asked atomic.Int32
		observeAll(t.Context(), t, newRemoteProbe(40, func(int) string { return "10.0.0.1:1" }, func(ctx context.Context, target fakeTarget) (any, error) {
			asked.Add(1)
			if target.Name == "t0" {
				return 1, nil
			}
			<-ctx.Done()
			return nil, ctx.Err()
		}), Options{Timeout: time.Second, PerHost: 40})
		assert.EqualValues(t, 40, asked.Load())
	})
}

func TestInterruptedRunRecordsUnfinishedProbes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		seen := observeAll(ctx, t, newProbe(3, func(ctx context.Context, target fakeTarget) (any, error) {
			if target.Name == "t0" {
				return "seen", nil
			}
			cancel()
			<-ctx.Done()
			return nil, ctx.Err()
		}), Options{Parallel: 1})
		require.Len(t, seen, 3)
		var told int
		for _, o := range seen {
			if o.Unseen != nil {
				told++
				assert.Equal(t, checks.CodeInterrupted, o.Unseen.Code)
			}
		}
		assert.GreaterOrEqual(t, told, 2)
	})
}

// A peer that has not responded when the run ends is not blamed, because it might have responded a moment later.
func TestRunDeadlineIsNotAPeerTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		seen := observeAll(ctx, t, newProbe(1, func(ctx context.Context, _ fakeTarget) (any, error) {
			<-ctx.Done()
			if errors.Is(ctx.Err(), context.DeadlineExceeded) {
				return "no response", nil
			}
			return nil, ctx.Err()
		}), Options{Timeout: 3 * time.Second})
		require.NotNil(t, seen[0].Unseen)
		assert.Equal(t, checks.CodeRunDeadline, seen[0].Unseen.Code)
	})
}

func TestOnlySelectedChecksAreProbed(t *testing.T) {
	other := newProbe(0, observeConstant)
	other.Kind = "other"
	suite := newSuite(t, newModule(nil, newCheck("m.a", newProbe(1, observeConstant)), newCheck("m.b", other)))
	sel, err := Select(suite, []string{"m.b"})
	require.NoError(t, err)
	assert.Zero(t, NewPlan(t.Context(), suite, sel, testScope, checks.Host{}, time.Second).Len())
}

func TestInapplicableChecksAreSkippedAndNotProbed(t *testing.T) {
	for why, c := range map[string]*checks.Check{
		"Carbonio is not installed yet":                   {Phases: []checks.Phase{checks.Health}},
		"no Mailstore & Provisioning, Kafka on this node": {Components: []platform.Component{platform.ComponentMailstore, platform.ComponentKafka}},
	} {
		full := newCheck("m.a", newProbe(1, func(context.Context, fakeTarget) (any, error) { panic("looked at") }))
		full.Phases, full.Components = c.Phases, c.Components
		m := newModule(nil, full)
		scope := testScope
		scope.Topology = platform.Topology{Nodes: []platform.Node{{Name: "n1", Components: []platform.Component{platform.ComponentMTA}}}}
		assert.Zero(t, NewPlan(t.Context(), newSuite(t, m), Selection{}, scope, checks.Host{}, time.Second).Len())

		findings := judgeModule(t, m, scope)
		require.Len(t, findings, 1)
		assert.Equal(t, checks.Skip, findings[0].Status)
		assert.Equal(t, why, findings[0].Message.String())
	}
}

// An upgrade check applies only if Carbonio is installed and an upgrade is planned.
func TestBeforeAnUpgrade(t *testing.T) {
	c := newCheck("m.a", newProbe(1, observeConstant))
	c.Phases = []checks.Phase{checks.Upgrade}

	for _, tt := range []struct {
		phase checks.Phase
		to    platform.Release
		want  string
	}{
		{checks.Health, platform.Newest, ""},
		{checks.Health, platform.Release{}, "only before an upgrade (--phase upgrade --to RELEASE)"},
		{checks.Preinstall, platform.Newest, "Carbonio is not installed yet"},
	} {
		v := checks.Vantage{Node: "n1", Phase: tt.phase}
		assert.Equal(t, tt.want, skipReasonFor(c, Selection{}, checks.Scope{Upgrade: tt.to}, v))
	}
}

func TestParallelismIsNotTiedToTheNumberOfCPUs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		observeAll(t.Context(), t, newProbe(min(DefaultParallel, capByOpenFileLimit(DefaultParallel, descriptorsPerProbe)), func(context.Context, fakeTarget) (any, error) {
			time.Sleep(time.Second)
			return 1, nil
		}), Options{})
		assert.Equal(t, time.Second, time.Since(start), "with %d CPUs", runtime.NumCPU())
	})
}

// A probe may undo its changes even after its timeout.
func TestWritingProbeHasTimeToCleanUp(t *testing.T) {
	for grace, want := range map[time.Duration]string{0: "", 15 * time.Second: `"clean"`} {
		synctest.Test(t, func(t *testing.T) {
			l := newProbe(1, func(ctx context.Context, _ fakeTarget) (any, error) {
				<-ctx.Done()
				time.Sleep(10 * time.Second)
				return "clean", ctx.Err()
			})
			l.Grace = grace
			assert.Equal(t, want, string(observeAll(t.Context(), t, l, Options{Timeout: time.Second})[0].Data))
			time.Sleep(time.Minute) // what was left behind ends
		})
	}
}

// Remote probes start before local ones, and kinds with few targets before kinds with many.
func TestProbeStartOrder(t *testing.T) {
	of := func(kind, address string, names ...string) *checks.Check {
		var all []fakeTarget
		for _, name := range names {
			all = append(all, fakeTarget{Name: name, Address: address})
		}
		l := newProbeFor(all, nil)
		l.Kind = kind
		return newCheck("m."+kind, l)
	}

	suite := newSuite(t, newModule(nil, of("files", "", "here1"), of("sockets", "/run/socket", "here2"),
		of("ports", "10.0.0.1:25", "many1", "many2", "many3"), of("servers", "10.0.0.2", "few")))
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
	now := 0
	observe := func(alone bool) observeFunc {
		return func(_ context.Context, target fakeTarget) (any, error) {
			mu.Lock()
			now++
			order = append(order, target.Name)
			assert.False(t, alone && now > 1, "%s is not alone", target.Name)
			mu.Unlock()
			time.Sleep(time.Millisecond)
			mu.Lock()
			now--
			mu.Unlock()
			return 1, nil
		}
	}

	loud := newProbeFor([]fakeTarget{{Name: "a0"}, {Name: "a1"}}, observe(true))
	loud.Kind, loud.Alone = "loud", true
	synctest.Test(t, func(t *testing.T) {
		suite := newSuite(t, newModule(nil, newCheck("m.a", loud), newCheck("m.b", newProbe(4, observe(false)))))
		Observe(t.Context(), NewPlan(t.Context(), suite, Selection{}, testScope, checks.Host{}, time.Second), checks.Host{}, "n1", Options{})
	})

	assert.ElementsMatch(t, []string{"a0", "a1"}, order[4:], "%v", order)
}

// A probe that ran out of file descriptors is retried. If that happens again, the result is an overload error.
func TestProbeIsRetriedAfterRunningOutOfDescriptors(t *testing.T) {
	// A probe is also retried if only a part of its data reports the overload.
	type part struct {
		Unseen checks.ProbeError `json:"unseen,omitzero"`
	}

	var times atomic.Int32
	seen := observeAll(t.Context(), t, newProbe(1, func(context.Context, fakeTarget) (any, error) {
		if times.Add(1) == 1 {
			return part{checks.ClassifyError(syscall.EMFILE)}, nil
		}
		return part{}, nil
	}), Options{})
	assert.JSONEq(t, `{}`, string(seen[0].Data))

	for name, healed := range map[string]bool{"healed": true, "not healed": false} {
		t.Run(name, func(t *testing.T) {
			var times atomic.Int32
			seen := observeAll(t.Context(), t, newProbe(1, func(context.Context, fakeTarget) (any, error) {
				if times.Add(1) == 1 || !healed {
					return nil, fmt.Errorf("dial: %w", syscall.EMFILE)
				}
				return "seen", nil
			}), Options{})
			assert.EqualValues(t, 2, times.Load())
			if healed {
				assert.Nil(t, seen[0].Unseen)
				return
			}
			assert.Equal(t, checks.CodeOverloaded, seen[0].Unseen.Code)
		})
	}
}

func TestWritingProbeIsNotRetried(t *testing.T) {
	var times atomic.Int32
	l := newProbe(1, func(context.Context, fakeTarget) (any, error) {
		times.Add(1)
		return nil, syscall.EMFILE
	})
	l.Grace = time.Second
	observeAll(t.Context(), t, l, Options{})
	assert.EqualValues(t, 1, times.Load())
}

func TestNoMoreLooksThanThereAreDescriptorsFor(t *testing.T) {
	assert.Equal(t, 252, capByDescriptors(256, 1024, descriptorsPerProbe))
	assert.Equal(t, 12, capByDescriptors(256, 64, descriptorsPerProbe))
	assert.Equal(t, 4, capByDescriptors(256, 32, descriptorsPerProbe))
	assert.Equal(t, 1, capByDescriptors(256, 3, descriptorsPerProbe))
	assert.Equal(t, 8, capByDescriptors(8, 1024, descriptorsPerProbe))
	assert.Equal(t, 3, capByDescriptors(maxParallelRetries, 64, maxDescriptorsPerProbe))
	assert.Positive(t, capByOpenFileLimit(1, descriptorsPerProbe))
}

func TestDelayMonitor(t *testing.T) {
	l := &delayMonitor{}
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	after := func(d time.Duration) time.Time { return start.Add(d) }
	l.recordDelay(after(time.Second), after(time.Second+wakeUpInterval/2)) // This delay is too short to count.
	l.recordDelay(after(2*time.Second), after(3*time.Second))
	l.recordDelay(after(4*time.Second), after(4500*time.Millisecond))
	assert.Zero(t, l.longestDelay(start, after(1900*time.Millisecond)))
	assert.Equal(t, time.Second, l.longestDelay(start, after(5*time.Second)))
	assert.Equal(t, 500*time.Millisecond, l.longestDelay(after(3500*time.Millisecond), after(4100*time.Millisecond)))
	assert.Zero(t, l.totalDelay(start, after(1900*time.Millisecond)))
	assert.Equal(t, 1500*time.Millisecond, l.totalDelay(start, after(5*time.Second)))
	assert.Equal(t, 600*time.Millisecond, l.totalDelay(after(2500*time.Millisecond), after(4100*time.Millisecond)))
}

// With five programs on a core, every step is a little late and none is very late. A timeout there proves nothing
// about the server.
func TestManySmallDelaysCountAsOverload(t *testing.T) {
	ob := observer{options: Options{}.withDefaults(), timerDelays: &delayMonitor{}}
	l := scheduledProbe{subject: "m", PlannedProbe: checks.PlannedProbe{Kind: "look"}}
	begin := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	o := probeAttempt{Observation: checks.Observation{At: begin, Took: DefaultTimeout / 2}}
	for at := time.Duration(0); at < o.Took/5; at += 100 * time.Millisecond {
		ob.timerDelays.recordDelay(begin.Add(at), begin.Add(at+90*time.Millisecond))
	}
	assert.False(t, ob.mayBeOverloaded(l, o), "a fifth of the time")
	for at := o.Took / 5; at < o.Took; at += 100 * time.Millisecond {
		ob.timerDelays.recordDelay(begin.Add(at), begin.Add(at+50*time.Millisecond))
	}
	assert.True(t, ob.mayBeOverloaded(l, o))
}

// A probe that timed out while this machine's timers were late proves nothing, and is retried.
func TestATimeoutWhileWeWereLateIsLookedAtAgain(t *testing.T) {
	ob := observer{options: Options{}.withDefaults(), timerDelays: &delayMonitor{}}
	l := scheduledProbe{subject: "m", PlannedProbe: checks.PlannedProbe{Kind: "look"}}
	begin := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	o := probeAttempt{Observation: checks.Observation{At: begin, Took: DefaultTimeout * 9 / 10}}
	assert.False(t, ob.mayBeOverloaded(l, o), "nobody was late")

	ob.timerDelays.recordDelay(begin.Add(time.Second), begin.Add(1200*time.Millisecond))
	assert.False(t, ob.mayBeOverloaded(l, o), "a little late")

	ob.timerDelays.recordDelay(begin.Add(time.Second), begin.Add(3*time.Second))
	assert.True(t, ob.mayBeOverloaded(l, o))

	l.Certain = func(data json.RawMessage) bool { return string(data) == `"logged in"` }
	loggedIn, noResponse := o, o
	loggedIn.Data = []byte(`"logged in"`)
	noResponse.Data = []byte(`"no response"`)
	assert.False(t, ob.mayBeOverloaded(l, loggedIn), "late, but it worked")
	assert.True(t, ob.mayBeOverloaded(l, noResponse))

	o.Took = time.Millisecond
	assert.False(t, ob.mayBeOverloaded(l, o), "answered before")

	o.Took = DefaultTimeout
	o.At = begin.Add(time.Minute)
	assert.False(t, ob.mayBeOverloaded(l, o), "at another time")
}

// If a probe ran during an overload and cannot be retried, its result becomes an overload error.
func TestSuspectResultWithoutRetryIsDiscarded(t *testing.T) {
	over, end := context.WithCancel(t.Context())
	end()

	for name, tt := range map[string]struct {
		ctx   context.Context
		grace time.Duration
	}{"a look that writes": {t.Context(), time.Second}, "the run is over": {over, 0}} {
		begin := time.Now()
		ob := observer{options: Options{}.withDefaults(), timerDelays: &delayMonitor{}}
		ob.timerDelays.recordDelay(begin.Add(time.Second), begin.Add(3*time.Second))
		l := scheduledProbe{subject: "m", PlannedProbe: checks.PlannedProbe{Kind: "look", Grace: tt.grace}}
		seen := []probeAttempt{{Observation: checks.Observation{At: begin, Took: DefaultTimeout, Data: []byte(`"no response"`)}}}
		ob.retryOverloaded(tt.ctx, Plan{probes: []scheduledProbe{l}}, seen)
		require.NotNil(t, seen[0].Unseen, name)
		assert.Equal(t, checks.CodeOverloaded, seen[0].Unseen.Code, name)
		assert.Empty(t, seen[0].Data, name)
	}
}

// After a freeze all goroutines wake at once, so a caller may query the monitor before it has recorded the delay.
func TestLatenessBeforeTheWatchIsWoken(t *testing.T) {
	begin := time.Now().Add(-time.Minute)
	l := &delayMonitor{nextWakeUp: begin}
	assert.Greater(t, l.longestDelay(begin, time.Now()), 59*time.Second)
	assert.Greater(t, l.totalDelay(begin, time.Now()), 59*time.Second)
	l.recordWakeUp(time.Now())
	assert.Len(t, l.delays, 1)
}

func TestDelayMonitorRecordsNothingWhenOnTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := startDelayMonitor()
		start := time.Now()
		time.Sleep(time.Second)
		l.stop()
		assert.Zero(t, l.longestDelay(start, time.Now()))
	})
}

func BenchmarkObserve10000(b *testing.B) {
	suite := newSuite(b, newModule(nil, newCheck("m.a", newProbe(10000, func(context.Context, fakeTarget) (any, error) { return struct{}{}, nil }))))
	plan := NewPlan(b.Context(), suite, Selection{}, testScope, checks.Host{}, time.Second)
	for b.Loop() {
		Observe(b.Context(), plan, checks.Host{}, "n1", Options{})
	}
}

// BenchmarkBlackHole140 runs 10 probes of each of 14 nodes, all behind a firewall that drops packets.
func BenchmarkBlackHole140(b *testing.B) {
	l := newRemoteProbe(140, func(i int) string { return fmt.Sprintf("10.0.0.%d:1", i/10) }, func(ctx context.Context, _ fakeTarget) (any, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	})
	plan := NewPlan(b.Context(), newSuite(b, newModule(nil, newCheck("m.a", l))), Selection{}, testScope, checks.Host{}, time.Second)
	for b.Loop() {
		Observe(b.Context(), plan, checks.Host{}, "n1", Options{Timeout: time.Second})
	}
}
