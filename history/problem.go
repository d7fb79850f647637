package history

import (
	"strings"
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
}

// These characters record in Problem.Past whether a run found the problem.
const (
	problemPresentMark = "x"
	problemAbsentMark  = "."
	maxPastRuns        = 10
)

// A problem is flapping from its third onset within an hour, until it has neither come nor gone for half an hour.
// Daily runs therefore never hold a problem back.
const (
	flappingOnsets = 3
	flappingWindow = time.Hour
	stablePeriod   = 30 * time.Minute
)

// isOpen reports whether the problem was present in the last run that checked for it.
func (p *Problem) isOpen() bool { return strings.HasSuffix(p.Past, problemPresentMark) }

// isActive reports whether the user has yet to hear of the problem's end.
func (p *Problem) isActive() bool { return p.isOpen() || p.Flapping }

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
	p.Unchecked = false
	p.Past += presence
	p.Past = p.Past[max(0, len(p.Past)-maxPastRuns):]
}

// recordUnchecked notes that the problem's check no longer runs, and reports whether that is news.
func (p *Problem) recordUnchecked() bool {
	isNews := p.isOpen() && !p.Unchecked && !p.News.IsEvent
	p.Unchecked = true
	return isNews
}

// recordWaiver notes that a waiver covers the problem. It is still present, so the end of the waiver will be no onset.
func (p *Problem) recordWaiver(waived report.Result) {
	p.Result = waived
	p.Flapping = false
	p.Course = news.Course{Onsets: p.Course.Onsets}
	p.recordRun(problemAbsentMark)
}

// recordAbsence notes that the problem is fixed or gone, and reports whether that is news.
func (p *Problem) recordAbsence(now time.Time) bool {
	p.Flapping = p.Flapping && !p.isStable(now)
	if p.isOpen() {
		p.Course.Turned = now
	}
	p.recordRun(problemAbsentMark)

	isSilent := p.Flapping || p.Course.IsEndTold || p.News.IsEvent && !p.Course.IsUntold
	p.Course = news.Course{Onsets: p.Course.Onsets, Turned: p.Course.Turned}
	return !isSilent
}

// recordPresence notes that a run has found the problem, and returns the kind of change to show, or "" if there is none.
// The parameter difference is what report.Compare has made of it.
func (p *Problem) recordPresence(current report.Known, difference report.ChangeKind, now time.Time, rules news.Rules) report.ChangeKind {
	wasOpen, wasFlapping := p.isOpen(), p.Flapping
	staysFlapping := wasFlapping && !p.isStable(now)

	p.Flapping = staysFlapping
	if !wasOpen && p.Waived == nil {
		p.recordOnset(now)
	}
	p.recordRun(problemPresentMark)

	hasShrunk := p.recordReserve(current.News.Reserve)
	isSameRelease := p.FingerprintVersion == current.FingerprintVersion // Another one may judge the same harm differently.
	isWorse := difference == report.ChangeNew || hasShrunk || isSameRelease && harmsMore(current.News, p.News)
	isMilder := isSameRelease && harmsMore(p.News, current.News) && !current.News.IsSecondary && !current.News.IsEvent
	isUntold := p.Course.IsUntold
	p.Known = current
	p.Course.IsUntold, p.Course.IsEndTold, p.Course.IsUnseen = false, false, false
	isReminderDue := p.isReminderDue(now, rules)

	switch {
	case p.Flapping && !staysFlapping:
		return report.ChangeFlapping
	case isWorse, isUntold, !wasOpen && !p.Flapping:
		return report.ChangeNew
	case p.Flapping && isReminderDue:
		return report.ChangeFlapping
	case p.Flapping:
		return noChange
	case wasFlapping:
		return report.ChangeSettled
	case difference == report.ChangeModified, isMilder:
		return report.ChangeModified
	case isReminderDue:
		return report.ChangeReminder
	}
	return noChange
}

func (p *Problem) recordOnset(now time.Time) {
	if !p.Flapping {
		p.Since = now
	}
	p.Course.Turned = now
	p.Course.Onsets = append(p.recentOnsets(now), now)
	p.Flapping = p.Flapping || len(p.Course.Onsets) >= flappingOnsets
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
