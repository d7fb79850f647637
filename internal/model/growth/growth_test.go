package growth

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var firstDay = time.Date(2026, 12, 1, 6, 0, 0, 0, time.UTC)

// parseDays returns a sample for each number of free GB, a day apart. A "-" is a day without a run.
func parseDays(t *testing.T, freeGB string) []Sample {
	var samples []Sample
	for i, field := range strings.Fields(freeGB) {
		if field != "-" {
			free, err := strconv.ParseFloat(field, 64)
			require.NoError(t, err)
			samples = append(samples, Sample{firstDay.AddDate(0, 0, i), free * 1e9})
		}
	}
	return samples
}

// markLastSample returns "!" if the last sample has a forecast, and otherwise ".".
func markLastSample(samples []Sample) string {
	if _, isRunningOut := Predict(samples); isRunningOut {
		return "!"
	}
	return "."
}

// listWarnings returns the mark of each sample.
func listWarnings(samples []Sample) string {
	warnings := ""
	for i := range samples {
		warnings += markLastSample(samples[:i+1])
	}
	return warnings
}

func TestPredict(t *testing.T) {
	tests := []struct{ name, freeGB, want string }{
		{"steady growth", "62 58 54 50 46 42 38 34 30 26 22", ".........!!"},
		{"less than a week", "30 26 22 18 14 10 6 2", ".......!"},
		{"no growth", "5 5 5 5 5 5 5 5 5", "........."},
		{"flat weekends", "70 64 58 52 46 40 40 40 34 28 22 16 10 10 10 4", ".........!!!!!!!"},
		{"a long weekend", "58 52 46 40 34 28 22 16 16 16 16 10", ".......!!!!!"},
		{"a missing day", "54 50 46 - 38 34 30 26 - 18", "......!!"},
		{"no run a week ago", "58 - 50 46 42 38 34 30 26", ".......!"},
		{"a run every week", "54 - - - - - - 26", ".."},
		{"no run for days before the week", "66 - - - - 46 42 38 34 30 26", "......."},
		{"one large copy", "90 89.9 89.8 89.7 20 19.9 19.8 19.7 19.6 19.5", ".........."},
		{"a copy that takes three days", "90 90 90 90 65 40 15 15 15 15", ".........."},
		{"a copy on top of growth counts once it stays", "98 94 90 86 82 78 74 70 20 16", ".........!"},
		{"a backup that every other run sees", "60 5 60 5 60 5 60 5 60 5", ".........."},
		{"the same with slow growth", "60 5 59.8 4.8 59.6 4.6 59.4 4.4 59.2 4.2", ".........."},
		{"a backup that some runs see", "80 79 8 77 76 75 74 73 2 1 70", "..........."},
		{"a weekly clean-up", "28 24 20 16 12 8 4 28 24 20 16 12 8 4 28", "..............."},
		{"a clean-up in the middle of the week", "40 30 20 10 40 30 20 9", "........"},
		{"an enlarged disk", "54 50 46 42 38 34 30 26 122 118 114", ".......!..."},
		{"a small clean-up", "54 50 46 42 38 34 30 26 40 36 32 28 24 20", ".......!!!!!!!"},
		{"a large clean-up", "40 36 32 28 24 20 16 12 40 40", ".......!.."},
		{"near the limit", "56 52 48 44 40 36 32 27.5 26.5 21 20 15", ".......!!!!!"},
		{"growth ends", "50 46 42 38 34 30 26 22 22 22 22 22 22", ".......!!!!.."},
	}
	for _, test := range tests {
		assert.Equal(t, test.want, listWarnings(parseDays(t, test.freeGB)), test.name)
	}
}

func TestAJumpIsNotPartOfTheRate(t *testing.T) {
	forecast, _ := Predict(parseDays(t, "98 94 90 86 32 28 24 20"))
	assert.Equal(t, Forecast{BytesPerDay: 4e9, Full: firstDay.AddDate(0, 0, 12)}, forecast)
}

func TestAWeekMayBeTwoHoursShort(t *testing.T) {
	samples := parseDays(t, "50 46 42 38 34 30 26 22")
	samples[0].At = samples[0].At.Add(time.Hour)
	samples[7].At = samples[7].At.Add(-time.Hour)
	assert.Equal(t, ".......!", listWarnings(samples))
}

func TestARunBetweenDailyRunsIsNoDay(t *testing.T) {
	samples := parseDays(t, "40 40 - 40 40 30 20 10")
	soonAfter := Sample{samples[6].At.Add(5 * time.Minute), 9.99e9}
	assert.Equal(t, ".", markLastSample(append(samples, soonAfter)), "three days of growth")

	samples = parseDays(t, "58 54 50 46 42 38 34 30 29")
	atNight := Sample{samples[7].At.Add(18 * time.Hour), 26e9}
	assert.Equal(t, ".", markLastSample(slices.Insert(samples, 8, atNight)), "later runs will not have that sample")
}

func TestARunWithAWrongClockIsIgnored(t *testing.T) {
	for _, years := range []int{-50, 10} {
		samples := parseDays(t, "50 46 42 38 34 30 26 22")
		samples[3].At = samples[3].At.AddDate(years, 0, 0)
		assert.Equal(t, ".......!", listWarnings(samples), years)
	}
}

// An office fills its disk by day, unevenly and not on weekends. The daily run is early, late or missing, and other runs
// take place in between. They all agree on one warning, which comes in time.
func TestUnevenGrowthWarnsOnce(t *testing.T) {
	for seed := range uint64(50) {
		random := rand.New(rand.NewPCG(seed, 0))
		var daily []Sample
		warnings := ""

		for n, free := 0, 100e9+30e9*random.Float64(); free > 0; n++ {
			at := firstDay.AddDate(0, 0, n).Add(time.Duration(random.IntN(121)-60) * time.Minute)
			if n%10 != int(seed%10) {
				daily = append(daily, Sample{at, free})
				warnings += markLastSample(daily)
			}

			if n%7 < 5 {
				free -= 3e9 + 4e9*random.Float64()
			}
			if markLastSample(append(daily, Sample{at.Add(14 * time.Hour), max(0, free)})) == "." {
				assert.NotContains(t, warnings, "!", "seed %d, evening of day %d", seed, n)
			}
		}
		assert.Regexp(t, `^\.+!{3,11}$`, warnings, "seed %d", seed)
	}
}
