package history

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/internal/model/news"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
)

// A reader has a state of its own, and believes what it has last been told.
type reader struct {
	name string
	last Run
	// belief is a symbol of reportOfOutage, or "f" after a message that the problem keeps failing.
	belief rune
	// knowsSymptom is set once a five-minute run has seen the outage. Until then, only a daily run can end it.
	knowsSymptom bool
}

// read fails the test if a message repeats what the reader knows, or if the reader is wrong after it.
func (r *reader) read(t *testing.T, result report.Report, rules news.Rules, truth rune, isDelivered bool, story string) {
	t.Helper()
	next, changes := r.last.Advance(result, rules)
	if len(changes) > 0 && !isDelivered {
		r.last = next.WithChangesUndelivered(r.last)
		return
	}
	r.last = next

	items := xslices.Filter(report.ListNews(result, changes), func(item news.Item) bool { return !item.IsTooBusy })
	require.LessOrEqual(t, len(items), 1, "%s: %s", r.name, story)
	for _, item := range items {
		told := map[news.Kind]rune{news.Began: 'o', news.Lasts: 'o', news.KeepsFailing: 'f', news.Waived: 'v', news.Repaired: '.'}[item.Kind]
		isReminder := item.Kind == news.Lasts || item.Kind == news.KeepsFailing
		require.True(t, told != r.belief || isReminder || item.IsLate, "%s hears %c twice: %s", r.name, told, story)
		require.NotEqual(t, 'b', truth, "%s: %s", r.name, story)
		r.belief = told
	}

	isOutOfSight := rules.Kind == runkind.Outages && truth != 'o' && !r.knowsSymptom
	r.knowsSymptom = r.belief == 'o' && (r.knowsSymptom || rules.Kind == runkind.Outages && truth == 'o')
	if truth != 'b' && r.belief != 'f' && !isOutOfSight {
		require.Equal(t, truth == 'o', r.belief == 'o', "%s is misled: %s", r.name, story)
	}
}

// A cause with a symptom comes, goes and is waived, under both timers and a cron job. Bob's mail server is often down.
func TestNoReaderIsMisledOrHearsAnythingTwice(t *testing.T) {
	random := rand.New(rand.NewPCG(86, 1))
	intervals := []time.Duration{5 * time.Minute, time.Hour, 2 * time.Hour, oneDay}

	for range 400 {
		ann, bob, cron := &reader{name: "Ann", belief: '.'}, &reader{name: "Bob", belief: '.'}, &reader{name: "cron", belief: '.'}
		now, truth, story := firstNight, '.', ""

		for range 25 {
			interval := intervals[random.IntN(len(intervals))]
			now = now.Add(interval)
			if random.IntN(2) == 0 {
				truth = rune("..oovb"[random.IntN(6)])
			}
			run, reachesBob := []string{"outages", "outages", "daily", "cron"}[random.IntN(4)], random.IntN(4) > 0
			story += fmt.Sprintf("\n+%v %s %c %t", interval, run, truth, reachesBob)

			result, rules := reportOfOutage(now, run != "outages", truth), usualRules
			if run == "cron" {
				cron.read(t, result, rules, truth, true, story)
				continue
			}

			rules.ByIncident = true
			if run == "outages" {
				rules.Kind = runkind.Outages
			}
			ann.read(t, result, rules, truth, true, story)
			bob.read(t, result, rules, truth, reachesBob, story)
		}
	}
}

func TestTheFiveMinuteRunTellsOfALastingOverloadOnceADay(t *testing.T) {
	var last Run
	var told []time.Duration
	for elapsed := time.Duration(0); elapsed < 26*time.Hour; elapsed += 5 * time.Minute {
		symbol := map[bool]rune{true: '.', false: 'b'}[elapsed == 25*time.Minute || elapsed == 2*time.Hour]

		var changes []report.Change
		if last, changes = last.Advance(reportOfOutage(firstNight.Add(elapsed), false, symbol), news.Rules{Kind: runkind.Outages}); len(changes) > 0 {
			told = append(told, elapsed)
		}
	}
	assert.Equal(t, []time.Duration{time.Hour, 25 * time.Hour}, told)
}

func TestAnOverloadThatAnEarlierReleaseHasToldIsNoNews(t *testing.T) {
	last, err := decodeRunV1(fmt.Appendf(nil, `{"started": %[1]q, "problems": [{"check": "services.units", "target": "svc1", "vantage": "svc1",
		"status": "unknown", "message": "not checked because this machine was too busy (delayed by 525ms)", "reported": %[1]q, "past": "x"}]}`,
		firstNight.Format(time.RFC3339)))
	require.NoError(t, err)

	for _, symbol := range "b." {
		_, changes := last.Advance(reportOf(firstNight.Add(time.Hour), findingFor(symbol)), usualRules)
		assert.Empty(t, changes, string(symbol))
	}
}
