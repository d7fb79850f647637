package runner

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/timeouts"
	"carbonio-check/internal/probe/timerdelay"
)

// This file is the one place that decides whether a timeout is the fault of a server, or of this machine's load.
//
// A timeout is unknown if our own timers were late during it, also at a retry. The exception is a local program that has
// answered on none of its ports, while others did: it may be what causes the load. Each node decides for itself, so a
// timeout that a node without load has seen too remains that node's failure.

// An overloadSymptom is a reason to suspect that an overload of this machine, and not the probed server, caused a
// probe's bad result. The values appear in the debug log.
type overloadSymptom string

const (
	overloadNone        overloadSymptom = ""
	overloadNoResources overloadSymptom = "out of descriptors or memory"
	overloadPartialData overloadSymptom = "out of descriptors or memory for a part of the data"
	overloadLateTimers  overloadSymptom = "slow while this machine's timers were late"
)

// maxParallelRetries limits how many probes are retried at once after an overload.
const maxParallelRetries = 8

// retryOverloaded runs each probe again whose result an overload of this machine may have spoiled. The retries run a
// few at a time, with twice the timeout. Each new result replaces the old one in the slice attempts. If an overload may
// have spoiled the new result too, that result is not trusted.
func (o *probeRunner) retryOverloaded(ctx context.Context, plan Plan, attempts []probeAttempt) {
	slots := make(semaphore, capParallelismByFileLimit(maxParallelRetries, maxDescriptorsPerProbe))

	firstAttempts := slices.Clone(attempts)

	var retried []int
	var running sync.WaitGroup
	for i, probe := range plan.probes {
		sign := o.findOverloadSymptom(probe, attempts[i])
		if sign == overloadNone {
			continue
		}

		retried = append(retried, i)
		slots.acquire()
		running.Go(func() {
			defer slots.release()

			// A probe with a Grace period for cleanup is one that makes changes.
			// It is not retried, so that it never writes twice.
			if probe.Grace == 0 && ctx.Err() == nil {
				slog.DebugContext(ctx, "retrying probe",
					"subject", probe.subject, "kind", probe.Kind, "target", probe.Target.Name, "reason", sign)
				probe.Timeout = 2 * probe.timeout(o.options)
				attempts[i] = o.runProbe(ctx, probe)
				logAttempt(ctx, attempts[i])
			}
		})
	}
	running.Wait()

	replies := timeouts.BestReplies{}
	for _, attempt := range slices.Concat(firstAttempts, attempts) {
		replies.Add(attempt.notes.Unit, attempt.notes.Reply)
	}

	for _, i := range retried {
		showsFrozenUnit := attempts[i].Unseen == nil && replies.IsFrozen(attempts[i].notes.Unit)
		if !showsFrozenUnit && o.mayBeOverloaded(plan.probes[i], attempts[i]) {
			o.discardIfTimersWereLate(&attempts[i].Observation)
		}
	}
}

// discardIfTimersWereLate marks the observation as spoiled by an overload if this machine's timers fired late during
// the probe. It then drops the data and records an overload error. An observation that already has an error other than
// a timeout is left unchanged.
func (o *probeRunner) discardIfTimersWereLate(observation *checks.Observation) {
	delay := o.timerDelays.Longest(observation.At, observation.At.Add(observation.Took))
	hasOtherError := observation.Unseen != nil && observation.Unseen.Code != checks.CodeTimeout
	if delay <= 0 || hasOtherError {
		return
	}

	observation.Data = nil
	observation.Unseen = &checks.ProbeError{
		Code:           checks.CodeOverloaded,
		Words:          fmt.Sprintf("delayed by %v", delay.Round(time.Millisecond)),
		TimersWereLate: true,
	}
}

// mayBeOverloaded reports whether an overload of this machine may have spoiled the probe's result.
func (o *probeRunner) mayBeOverloaded(probe scheduledProbe, attempt probeAttempt) bool {
	return o.findOverloadSymptom(probe, attempt) != overloadNone
}

// findOverloadSymptom returns the reason to suspect that an overload of this machine spoiled the probe's result, or
// overloadNone. Either the probe reported a lack of resources, or the probe was slow while this machine's timers fired
// late.
func (o *probeRunner) findOverloadSymptom(probe scheduledProbe, attempt probeAttempt) overloadSymptom {
	switch {
	case attempt.Unseen != nil && attempt.Unseen.Code == checks.CodeOverloaded:
		return overloadNoResources
	case attempt.partlyOverloaded:
		return overloadPartialData
	case attempt.Unseen == nil && probe.Certain != nil && probe.Certain(attempt.Data):
		return overloadNone
	}

	hasTimedOut := attempt.notes.HasTimedOut || attempt.Unseen != nil && attempt.Unseen.Code == checks.CodeTimeout
	if hasTimedOut && wereLateDuringTimeout(o.timerDelays, attempt.At, attempt.Took) {
		return overloadLateTimers
	}

	// Not every library shows us its timeouts, so a slow probe is in doubt too.
	if attempt.Took < probe.slowThreshold(o.options) {
		return overloadNone
	}

	// This machine counts as overloaded if, during the probe, its timers had one long delay or many short ones.
	end := attempt.At.Add(attempt.Took)
	if o.timerDelays.Longest(attempt.At, end) > probe.timeout(o.options)/10 ||
		o.timerDelays.Total(attempt.At, end) > attempt.Took/4 {
		return overloadLateTimers
	}
	return overloadNone
}

// slowThreshold returns the duration from which one of the probe's connections may have timed out. That is two fifths of
// its time, because a connection may get only half of that time, to leave time for a second server.
//
// In a probe with a timeout of its own, a connection never gets more than the run's timeout. The steps of such a probe
// also have fixed limits of a few seconds, which a longer timeout of the run does not extend.
func (p scheduledProbe) slowThreshold(options Options) time.Duration {
	limit := options.Timeout
	if p.Timeout > 0 {
		limit = min(limit, p.Timeout, DefaultTimeout)
	}
	return limit * 2 / 5
}

// wereLateDuringTimeout reports whether the timers were late for a tenth of an attempt that has timed out. The limit that
// it has hit may be only a part of that time, so one long delay is enough too.
func wereLateDuringTimeout(delays *timerdelay.Monitor, start time.Time, took time.Duration) bool {
	end := start.Add(took)
	return delays.Total(start, end) > took/10 || delays.Longest(start, end) > DefaultTimeout/10
}
