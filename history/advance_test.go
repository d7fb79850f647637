package history

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/handmade"
	"carbonio-check/internal/diagnosis/availability"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
	"carbonio-check/runner"
)

const oneDay = 24 * time.Hour

var (
	usualRules = news.Rules{RemindAfter: week, RemindOfOutageAfter: oneDay}

	unitCheck  = &checks.Check{ID: "services.units"}
	causeCheck = &checks.Check{ID: "storage.space"}
)

// findingFor returns a finding for one character of a pattern:
//
//	x  a failure          w  a warning         .  a pass        s  a skip
//	o  an outage          v  a waived failure  ?  blocked by another failure
//	e  an event           E  another event     _  a pass that saw nothing
//	i, u  a failure of incoming or outgoing mail in a log    I, U  a skip that saw such a success    B  one that saw both
//	a  the warning to which a failure of outgoing mail has aged                b  too busy to tell
func findingFor(symbol rune) checks.Finding {
	finding := checks.Finding{Check: unitCheck, Target: "svc1", Vantage: "svc1", Status: checks.Fail, Message: checks.Textf("is stopped")}

	switch symbol {
	case 'w':
		finding.Status = checks.Warn
	case '.':
		finding.Status = checks.Pass
	case 's':
		finding.Status = checks.Skip
	case 'o':
		finding = finding.AsWaivableOutage()
	case 'v':
		finding.Waived = &checks.Waived{Reason: "planned"}
	case '?':
		finding.Status, finding.Cause = checks.Skip, new(causeCheck.Ref("/"))
	case 'e', 'E':
		finding.Status, finding.Message = checks.Warn, checks.Textf("crash %s", string(symbol))
		finding.Marks.Add(mark.Event)
	case 'b':
		finding.Status = checks.Unknown
		finding.Marks.Add(mark.TooBusy)
	case '_':
		finding.Status = checks.Pass
		finding.Marks.Add(mark.SawNothing)
	case 'i', 'u':
		finding.Marks.AddFailures(mark.Attempts{string(symbol): firstNight})
	case 'a':
		finding.Status = checks.Warn
		finding.Marks.AddFailures(mark.Attempts{"u": firstNight})
	case 'I', 'U', 'B':
		finding.Status = checks.Skip
		finding.Marks.Add(mark.SawNothing)
		for _, way := range map[rune]string{'I': "i", 'U': "u", 'B': "iu"}[symbol] {
			finding.Marks.AddSuccesses(mark.Attempts{string(way): firstNight.Add(time.Hour)})
		}
	}
	return finding
}

func reportOf(at time.Time, findings ...checks.Finding) report.Report {
	run := report.RunInfo{Started: at, Vantages: []checks.Vantage{{Node: "svc1"}}}
	return report.New(run, nil, handmade.WithIncidents(runner.Judgement{Findings: findings}), report.Options{})
}

// simulateRuns returns the changes that are shown for one problem, run by run. A "!" after a character means that the
// message of its run cannot be delivered.
func simulateRuns(pattern string, interval time.Duration) string {
	var last Run
	var shown []string
	runs := 0
	for i, symbol := range pattern {
		if symbol == '!' {
			continue
		}
		runs++

		next, changes := last.Advance(reportOf(firstNight.Add(time.Duration(runs)*interval), findingFor(symbol)), usualRules)
		if strings.HasPrefix(pattern[i+1:], "!") {
			last = next.WithChangesUndelivered(last)
			continue
		}

		for _, change := range changes {
			shown = append(shown, fmt.Sprintf("%d %s%s", runs, map[bool]string{true: "late "}[change.IsLate], change.Kind))
		}
		last = next
	}
	return strings.Join(shown, ", ")
}

func TestDailyRuns(t *testing.T) {
	for pattern, want := range map[string]string{
		"x.x.x.x":         "1 new, 2 fixed, 3 new, 4 fixed, 5 new, 6 fixed, 7 new",
		"wxw":             "1 new, 2 new, 3 changed",
		"ooo.":            "1 new, 2 still, 3 still, 4 fixed",
		"xoox":            "1 new, 2 new, 3 still, 4 changed",
		"xssx":            "1 new, 2 no longer checked",
		"xsssssssssssssx": "1 new, 2 no longer checked, 15 still",
		"xss.x":           "1 new, 2 no longer checked, 4 fixed, 5 new",
		"x????????x":      "1 new, 10 still",
		"x????????.":      "1 new, 10 fixed",
		"xvvx.":           "1 new, 2 waived, 4 new, 5 fixed",
		"xv.x":            "1 new, 2 waived, 4 new",
		"x__x_.":          "1 new, 6 fixed",
		"u.sIU":           "1 new, 5 fixed",
		"uaaU":            "1 new, 4 fixed",
		"uiIB":            "1 new, 4 fixed",
		"uIIIIIIIU":       "1 new, 7 no longer checked, 9 fixed",
		"eeeeeeeee.e":     "1 new, 11 new",
		"bb.b":            "1 new, 2 new, 4 new",
		"ob.":             "1 new, 2 new, 3 fixed",
		"eE.":             "1 new, 2 changed",
		"o!.":             "2 late fixed",
		"o!o!.!.":         "4 late fixed",
		"x!x.":            "2 new, 3 fixed",
		"e!.":             "2 late gone",
		"w!.":             "",
		"x.!.":            "1 new, 3 fixed",
	} {
		assert.Equal(t, want, simulateRuns(pattern, oneDay), pattern)
	}
}

func TestRunsEveryTenMinutes(t *testing.T) {
	for pattern, want := range map[string]string{
		"o.o.o.o.o....": "1 new, 2 fixed, 3 new, 4 fixed, 5 flapping, 13 fixed",
		"o.o.o.oooo.":   "1 new, 2 fixed, 3 new, 4 fixed, 5 flapping, 10 settled, 11 fixed",
		"o...o...o.":    "1 new, 2 fixed, 5 new, 6 fixed, 9 new, 10 fixed",
		"w.w.w.x":       "1 new, 2 fixed, 3 new, 4 fixed, 5 flapping, 7 new",
		"b.b.b.xbx.":    "1 new, 7 new, 10 fixed",
		"xvxvx.":        "1 new, 2 waived, 3 new, 4 waived, 5 new, 6 fixed",
	} {
		assert.Equal(t, want, simulateRuns(pattern, 10*time.Minute), pattern)
	}
}

// Whatever happens, and however often it is checked, the reader knows the truth, or has heard that it keeps changing.
// That may last only while it does.
func TestTheReaderIsNeverMisled(t *testing.T) {
	random := rand.New(rand.NewPCG(68, 1))
	intervals := []time.Duration{time.Minute, 5 * time.Minute, 20 * time.Minute, time.Hour, oneDay}

	for range 50 {
		var last Run
		var onsets []time.Time
		var turned time.Time
		now, isDown, lastHeard := firstNight, false, report.ChangeFixed

		for range 40 {
			now = now.Add(intervals[random.IntN(1+random.IntN(len(intervals)))])
			if random.IntN(2) == 0 {
				if isDown, turned = !isDown, now; isDown {
					onsets = append(onsets, now)
				}
			}

			var changes []report.Change
			last, changes = last.Advance(reportOf(now, findingFor(map[bool]rune{true: 'o', false: '.'}[isDown])), usualRules)
			for _, change := range changes {
				lastHeard = change.Kind
				if change.Kind == report.ChangeFlapping {
					recent := xslices.Filter(onsets, func(onset time.Time) bool { return now.Sub(onset) <= time.Hour })
					require.GreaterOrEqual(t, len(recent), 3)
				}
			}

			if lastHeard == report.ChangeFlapping {
				require.Less(t, now.Sub(turned), 30*time.Minute)
			} else {
				require.Equal(t, isDown, lastHeard != report.ChangeFixed)
			}
		}
	}
}

// Release 0.5.0 called a problem flapping that had come and gone within ten days.
func TestAProblemThatWasFlappingCarriesOn(t *testing.T) {
	for _, test := range []struct {
		past   string
		symbol rune
		want   []report.ChangeKind
	}{
		{"x.x.x", 'x', []report.ChangeKind{}},
		{"x.x.x", '.', []report.ChangeKind{report.ChangeFixed}},
		{"x.x.", 'x', []report.ChangeKind{report.ChangeNew}},
	} {
		last, err := decodeRunV1(fmt.Appendf(nil, `{"started": %[1]q, "problems": [{"check": "services.units", "target": "svc1",
			"vantage": "svc1", "status": "fail", "reported": %[1]q, "past": %[2]q, "flapping": true}]}`,
			firstNight.Format(time.RFC3339), test.past))
		require.NoError(t, err)

		_, changes := last.Advance(reportOf(firstNight.Add(oneDay), findingFor(test.symbol)), usualRules)
		assert.ElementsMatch(t, test.want, xslices.Map(changes, func(change report.Change) report.ChangeKind { return change.Kind }), test.past)
	}
}

// reportOfOutage returns a report as under zmcontrol: the five-minute timer sees only a closed port, and the daily run sees the
// stopped service behind it. The symbol is ".", "o" or "v", as for findingFor, or "b" for a machine that is too busy to tell.
func reportOfOutage(at time.Time, isDaily bool, symbol rune) report.Report {
	unit, port := findingFor(symbol), findingFor(symbol)
	port.Check = &checks.Check{ID: "services.ports"}

	run := report.RunInfo{Started: at, Vantages: []checks.Vantage{{Node: "svc1"}}, Asked: []string{port.Check.ID}}
	judgement := runner.Judgement{Findings: []checks.Finding{port}}
	if isDaily && unit.Status == checks.Fail {
		port.Original = &checks.OriginalVerdict{Status: checks.Fail}
		port.Status, port.Stopped, port.Cause = checks.Skip, false, new(unitCheck.Ref("svc1"))
	}
	if isDaily {
		run.Asked, judgement.Findings = nil, []checks.Finding{unit, port}
	}

	if symbol == 'o' {
		judgement.Services = []availability.Status{{Service: userservice.Webmail, State: userservice.Broken}}
	}
	return report.New(run, nil, handmade.WithIncidents(judgement), report.Options{})
}

func TestTwoTimersThatNameOtherCausesTellAnOutageOnce(t *testing.T) {
	// "d" is a daily run and "f" one of the five-minute timer, in capitals during the outage. "-" lets a day pass.
	for runs, want := range map[string]string{
		"FDFDfd":    "1 new, 5 fixed",
		"DFDFfd":    "1 new, 5 fixed",
		"FDFdf":     "1 new, 4 fixed",
		"FD-FD-DFf": "1 new, 4 still, 7 still, 9 fixed",
		"DFfFfd":    "1 new, 3 fixed, 4 new, 5 fixed",
	} {
		var last Run
		var shown []string
		now := firstNight
		for i, symbol := range runs {
			if now = now.Add(5 * time.Minute); symbol == '-' {
				now = now.Add(oneDay)
				continue
			}

			rules := usualRules
			rules.ByIncident = true
			if unicode.ToLower(symbol) == 'f' {
				rules.Kind = runkind.Outages
			}
			result := reportOfOutage(now, rules.Kind != runkind.Outages, map[bool]rune{true: 'o', false: '.'}[unicode.IsUpper(symbol)])

			var changes []report.Change
			if last, changes = last.Advance(result, rules); len(changes) > 0 {
				shown = append(shown, fmt.Sprint(i+1, " ", changes[0].Kind))
			}
		}
		assert.Equal(t, want, strings.Join(shown, ", "), runs)
	}
}

// Only the first run after an upgrade recognizes a fault that the earlier release has reported under another name.
func TestTheFiveMinuteRunStoresTheNewNameOfAKnownOutage(t *testing.T) {
	rules := usualRules
	rules.Kind = runkind.Outages

	last, _ := Run{}.Advance(reportOfOutage(firstNight, false, 'o'), rules)
	require.Len(t, last.Problems, 1)
	last.Problems[0].FingerprintVersion--

	withCause := reportOfOutage(firstNight.Add(5*time.Minute), true, 'o')
	last, changes := last.Advance(withCause, rules)
	assert.Empty(t, changes)
	require.Len(t, last.Problems, 1)
	assert.Equal(t, unitCheck.ID, last.Problems[0].Check)
}
