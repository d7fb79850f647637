package history

// This file keeps jobs with different configurations from ending each other's problems. They share one record, so that a
// problem that all of them find is reported once.

import "slices"

// maxConfigsOfProblem limits [Problem.Configs], because a CI server may check out the configuration in a new place each time.
const maxConfigsOfProblem = 10

// isKnownTo reports whether a run with the configuration has found the problem as it is stored. A problem that is stored
// without its configurations is known to all.
func (p *Problem) isKnownTo(config string) bool {
	return len(p.Configs) == 0 || slices.Contains(p.Configs, config)
}

// recordConfig notes that a run with the configuration has found the problem. If that was news, no other has found it like that.
func (p *Problem) recordConfig(config string, found event) {
	switch {
	case !slices.Contains(events{eventFound, eventDue, eventFaded}, found):
		p.Configs = []string{config}
	case !slices.Contains(p.Configs, config):
		p.Configs = lastOf(slices.Concat(p.Configs, []string{config}), maxConfigsOfProblem)
	}
}

// belongsToAnotherJob reports whether the problem's event may be due to this run's other thresholds, waivers or custom checks.
// A worse status always counts. So does a change once a reminder is due, because the other job may no longer exist.
func (c comparison) belongsToAnotherJob(update *problemUpdate) bool {
	stored := update.stored
	if !stored.isActive() || stored.isKnownTo(c.rules.Config) {
		return false
	}
	return update.current == nil || update.event == eventChanged && !stored.isReminderDue(c.run.Started, c.rules)
}
