package mesh

// Consul makes a health check critical until its first run, which is at a random time within its interval. That happens
// whenever an agent starts, or registers a service or a sidecar anew.

import (
	"context"
	"slices"
	"time"

	"carbonio-check/checks"
)

const (
	// maxAwaitedInterval is the interval of a sidecar's check, which Consul sets (agent/sidecar_service.go). The probe
	// waits for the first run of such a check, and agentTimeout leaves time for that.
	maxAwaitedInterval = 10 * time.Second
	// maxCheckInterval is the longest interval in Carbonio's definitions, that of carbonio-mta.
	maxCheckInterval = time.Minute
	// firstRunMargin is the time that a check gets for its run, after its interval.
	firstRunMargin = 500 * time.Millisecond
)

// A firstRun says what has become of a check that had not run yet. It is empty if the check is overdue, or may not run
// for a long time.
type firstRun string

const (
	firstRunPassed firstRun = "passed"
	firstRunDue    firstRun = "due" // The check will run within maxCheckInterval.
)

// An agentCheckState is a health check as its own agent reports it.
type agentCheckState struct{ Node, Status, Output, Interval string }

// markPendingChecks sets Pending and FirstRun on those checks of the local agent that had not run when the catalog was
// read. It waits for the first run of those that have a short interval.
//
// The catalog alone cannot tell. While a check's status stays the same, its agent sends the output to the catalog only
// about every five minutes (check_update_interval), so a check that has failed from the start has none there either.
// And a server that has just started returns old failures while it replays its log.
func markPendingChecks(ctx context.Context, client consulClient, healthChecks []healthCheck) {
	if !slices.ContainsFunc(healthChecks, healthCheck.mayBePending) {
		return
	}

	waitCtx, cancel := checks.WithTimeFraction(ctx, 0.95)
	defer cancel()

	var registered time.Time
	var earlier map[string]agentCheckState
	for {
		// If the first request fails, no check is marked, and a critical one counts as failed.
		requested := time.Now()
		states := fetchValue[map[string]agentCheckState](waitCtx, client.getWithoutToken, "/v1/agent/checks").Value
		if registered.IsZero() || hasResetCheck(earlier, states) {
			registered = time.Now()
		}
		earlier = states

		isAwaited := false
		for i, check := range healthChecks {
			if state := states[check.CheckID]; check.mayBePending() && state.Node == check.Node {
				isAwaited = healthChecks[i].adoptState(state, requested.Sub(registered)) || isAwaited
			}
		}
		if !isAwaited || !checks.WaitBeforeRetry(waitCtx) {
			return
		}
	}
}

// hasResetCheck reports whether a check has lost its output. An agent that has just started registers all its sidecars a
// second time, so that their intervals begin again.
func hasResetCheck(earlier, later map[string]agentCheckState) bool {
	for id, state := range later {
		if state.Output == "" && earlier[id].Output != "" {
			return true
		}
	}
	return false
}

// adoptState updates a critical check with the state in its agent, after the probe has waited for the given
// time. It reports whether the probe should wait longer.
func (c *healthCheck) adoptState(state agentCheckState, waited time.Duration) (isAwaited bool) {
	interval, err := time.ParseDuration(state.Interval)
	if c.Type == "alias" {
		interval, err = maxAwaitedInterval, nil // It has no interval, and runs as soon as it finds its service.
	}
	c.Output, c.Pending, c.FirstRun = state.Output, true, ""

	switch {
	case state.Status == "passing":
		c.FirstRun = firstRunPassed
	case state.Output != "":
		c.Status, c.Pending = state.Status, false
	case err == nil && interval <= maxCheckInterval && waited < interval+firstRunMargin:
		c.FirstRun = firstRunDue
		return interval <= maxAwaitedInterval
	}
	return false
}
