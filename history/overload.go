package history

// This file follows the overload of the nodes. The checks that it spoils differ from run to run, so they are not followed
// as problems: all of them are one piece of news, and its end is none.

import (
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/report"
)

const (
	overloadInterval = 24 * time.Hour
	// overloadPatience is how long an overload must last before the five-minute run tells of it.
	overloadPatience = 30 * time.Minute
)

// takeOverload takes the spoiled results out of the comparison, which leaves the known problems among them undecided.
// It returns the next state of the overload, and those results if it is time to tell of them.
func (c comparison) takeOverload(previous news.Overload) (news.Overload, []report.Change) {
	now := c.run.Started
	next := news.Overload{Told: previous.Told}

	var spoiled []report.Change
	for _, update := range c.updates {
		current := update.current
		if current == nil {
			continue
		}

		next.SilentPorts = append(next.SilentPorts, current.News.SilentPorts...)
		if !current.News.IsTooBusy {
			continue
		}

		update.current, update.change = nil, report.Change{}
		if !current.News.IsSecondary {
			spoiled = append(spoiled, report.Change{Kind: report.ChangeNew, Result: current.Result, News: current.News})
		}
	}
	if len(spoiled) == 0 {
		return next, nil
	}

	// A time in the future means that the clock was set back.
	next.Since = previous.Since
	if next.Since.IsZero() || next.Since.After(now) {
		next.Since = now
	}
	isDue := next.Told.After(now) || news.IsDue(next.Told, now, overloadInterval)
	if c.rules.Kind == runkind.Outages {
		isDue = now.Sub(next.Told).Abs() >= overloadInterval && news.IsDue(next.Since, now, overloadPatience)
	}
	if !isDue {
		return next, nil
	}

	next.Told = now
	return next, spoiled
}

// convertStoredOverload replaces the problems as which releases up to 0.6.0 stored an overload. Only their messages show it.
func (r *Run) convertStoredOverload() {
	r.Problems = slices.DeleteFunc(r.Problems, func(problem Problem) bool {
		isOverload := problem.Status == checks.Unknown && strings.Contains(problem.Message, "too busy") &&
			strings.Contains(problem.Message, "delayed by")
		if isOverload && problem.Reported.After(r.Overload.Told) {
			r.Overload.Told = problem.Reported
		}
		return isOverload
	})
}
