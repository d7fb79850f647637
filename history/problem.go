package history

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
)

// A Problem is a finding that needs attention, as it was last reported, together with its recent history.
type Problem struct {
	report.Known
	Since    time.Time `json:"since"`    // when the problem began, or last came back
	Reported time.Time `json:"reported"` // when the problem was last shown to the user
	// Past has one character for each recent run that checked for the problem, the newest last.
	// An "x" means that the problem was present, and a "." that it was absent or waived.
	Past     string `json:"past"`
	Flapping bool   `json:"flapping,omitempty"`
	// Unchecked is set if the problem's check no longer runs.
	Unchecked bool        `json:"unchecked,omitempty"`
	Course    news.Course `json:"course,omitzero"`
	// Configs holds the [news.Rules.Config] of the runs that have found the problem as it is stored.
	Configs []string `json:"configs,omitempty"`
}

// A problem is flapping from its third onset within an hour, until it has neither come nor gone for half an hour.
// Daily runs therefore never hold a problem back.
const (
	flappingOnsets = 3
	flappingWindow = time.Hour
	stablePeriod   = 30 * time.Minute
)

// wasFoundByOutagesRun reports whether only runs of the five-minute timer have found the problem. They store no fingerprint.
func (p *Problem) wasFoundByOutagesRun() bool { return p.News.AreKnown() && p.Fingerprint == "" }

// isStable reports whether the problem has neither come nor gone lately. A turn in the future means that the clock was
// set back.
func (p *Problem) isStable(now time.Time) bool {
	return now.Sub(p.Course.Turned) >= stablePeriod || p.Course.Turned.After(now)
}

func (p *Problem) recentOnsets(now time.Time) []time.Time {
	return xslices.Filter(p.Course.Onsets, func(onset time.Time) bool {
		return !onset.After(now) && now.Sub(onset) <= flappingWindow
	})
}

func (p *Problem) recordRun(presence string) {
	p.Past += presence
	p.Past = p.Past[max(0, len(p.Past)-maxPastRuns):]
}

// recordWaiver notes that a waiver covers the problem. It is still present, so the end of the waiver will be no onset.
func (p *Problem) recordWaiver(waived report.Result) {
	p.Result = waived
	p.Course.ToldReserve = nil
	p.recordRun(problemAbsentMark)
}

// recordAbsence notes that the problem is fixed or gone.
func (p *Problem) recordAbsence(now time.Time) {
	if p.isOpen() {
		p.Course.Turned = now
	}
	p.Course.ToldReserve = nil
	p.recordRun(problemAbsentMark)
}

// recordOnset notes that the problem has appeared, and returns how often it has lately done so.
func (p *Problem) recordOnset(now time.Time) int {
	p.Course.Turned = now
	p.Course.Onsets = append(p.recentOnsets(now), now)
	return len(p.Course.Onsets)
}

// recordReserve reports whether the free space has halved since it was last news, or has begun to run out.
func (p *Problem) recordReserve(current *mark.Reserve) bool {
	told := p.Course.ToldReserve
	if told == nil || current == nil {
		p.Course.ToldReserve = current
		return false
	}

	hasHalved := current.Bytes <= told.Bytes/2 && current.Bytes < told.Bytes
	if !hasHalved && (told.IsRunningOut || !current.IsRunningOut) {
		return false
	}

	p.Course.ToldReserve = &mark.Reserve{Bytes: min(current.Bytes, told.Bytes), IsRunningOut: told.IsRunningOut || current.IsRunningOut}
	return true
}

func (p *Problem) isReminderDue(now time.Time, rules news.Rules) bool {
	if p.Reported.After(now) { // The clock was set back.
		p.Reported = now
	}

	interval := rules.RemindAfter
	if p.News.Harm.IsOutage() {
		interval = rules.RemindOfOutageAfter
	}
	return !p.News.IsEvent && news.IsDue(p.Reported, now, interval)
}

// harmsMore reports whether a problem has done more harm in one run than in another. That is news only for the causes
// of an incident.
func harmsMore(one, other news.Facts) bool {
	if !one.AreKnown() || !other.AreKnown() || one.IsSecondary {
		return false
	}
	return one.Harm.Exceeds(other.Harm) || one.Harm == other.Harm && len(one.Services) > len(other.Services)
}

// withProvenHarm returns the current problem with its earlier harm, if the run cannot show that the harm has ended.
func (p *Problem) withProvenHarm(current report.Known, isPartialRun bool) report.Known {
	hasImproved := p.Status == checks.Fail && current.Status == checks.Warn
	isInDoubt := current.Status == checks.Unknown || isPartialRun && !hasImproved || p.hasOnlyAged(current)

	if p.isOpen() && isInDoubt && harmsMore(p.News, current.News) {
		current.News.Harm, current.News.Services = p.News.Harm, p.News.Services
	}
	return current
}

// hasOnlyAged reports whether a problem in a log has become milder, although no success has ended any of its failures.
func (p *Problem) hasOnlyAged(current report.Known) bool {
	isMilder := p.Status == checks.Fail && current.Status == checks.Warn || harmsMore(p.News, current.News)
	return p.isOpen() && isMilder && len(p.News.Failures) > 0 && len(current.News.Failures) >= len(p.News.Failures)
}
