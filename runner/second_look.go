package runner

// This file waits for a cluster's word on its silent members; see [checks.SecondLook].
//
// A silent member's probe is not repeated, and the observations of the others are replaced. So the times of the
// observations tell a judge how much newer the cluster's list is than the attempt that failed.

import (
	"context"
	"fmt"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xtime"
)

const (
	secondLookPause = time.Second
	// maxSecondLookWait ends the wait for a cluster whose own timeout is much longer than the usual ones.
	maxSecondLookWait = 3 * time.Minute
)

// A secondLook is a module's [checks.SecondLook] in a plan.
type secondLook struct {
	*checks.SecondLook
	subject string
	scope   checks.Scope
}

// awaitSilentMembers repeats probes until no cluster awaits a member, and replaces their results in the slice attempts.
func (o *probeRunner) awaitSilentMembers(ctx context.Context, host checks.Host, plan Plan, attempts []probeAttempt) {
	// The clusters' timeouts run meanwhile, so to wait for one after the other takes only as long as the longest.
	deadline := time.Now().Add(maxSecondLookWait)

	for _, look := range plan.secondLooks {
		silent, awaited := look.findSilentMembers(attempts)
		if len(awaited) == 0 {
			continue
		}

		label := fmt.Sprintf("%s to drop or confirm %s", look.Program, english.List(awaited))
		o.options.Progress.Start(1)
		o.options.Progress.Began(label)

		repeat := func(isOfKind func(string) bool) {
			o.repeatProbes(ctx, host, plan, attempts, func(probe scheduledProbe) bool {
				return probe.subject == look.subject && isOfKind(probe.Kind) && !slices.Contains(silent, probe.Target.Node)
			})
		}
		for len(awaited) > 0 && time.Now().Before(deadline) && xtime.Sleep(ctx, secondLookPause) {
			repeat(func(kind string) bool { return kind == look.Probe.Name() })
			silent, awaited = look.findSilentMembers(attempts)
		}

		// Another member may lead by now, so the module's other observations are out of date.
		repeat(func(kind string) bool { return kind != look.Probe.Name() })
		o.options.Progress.Ended(label)
	}
}

// findSilentMembers returns the module's answer. A panic counts as no answer, and is reported when the judge meets it.
func (l secondLook) findSilentMembers(attempts []probeAttempt) (silent, awaited []string) {
	var observations []checks.Observation
	for _, attempt := range attempts {
		if attempt.Subject == l.subject && attempt.Kind == l.Probe.Name() {
			observations = append(observations, attempt.Observation)
		}
	}

	defer func() { _ = recover() }()
	return l.SilentMembers(l.scope, checks.NewObservations(observations))
}

// repeatProbes runs the chosen probes again, and replaces their results in the slice attempts, unless the run ends first.
func (o *probeRunner) repeatProbes(
	ctx context.Context, host checks.Host, plan Plan, attempts []probeAttempt, isChosen func(scheduledProbe) bool,
) {
	var chosen Plan
	var indexes []int
	for i, probe := range plan.probes {
		if isChosen(probe) {
			chosen.probes = append(chosen.probes, probe)
			indexes = append(indexes, i)
		}
	}

	quiet := *o
	quiet.options.Progress = noProgress{}
	repeated := quiet.runWithRetries(ctx, host, chosen)
	if ctx.Err() != nil {
		return
	}
	for i, attempt := range repeated {
		attempts[indexes[i]] = attempt
	}
}
