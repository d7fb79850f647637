package s3bench

import (
	"math"
	"slices"
	"time"
)

const (
	// RateWindow is the length of the windows in which a step's rate is sampled.
	// It is long enough to contain several requests, and short enough for a step to have many windows.
	RateWindow = 200 * time.Millisecond

	// minSettledWindows is the number of rate samples, two seconds in total, needed before a rate can count as settled.
	// A shorter sample is too small to estimate a rate per second.
	minSettledWindows = 10

	// maxSettledRateSpread is how far, relative to the median, the confidence interval of a settled rate may extend.
	// A difference of 5 % does not change a verdict.
	maxSettledRateSpread = 0.05

	// zScore95 is the number of standard deviations that a 95 % confidence interval extends to each side.
	zScore95 = 1.96
)

// medianWithInterval returns the median of the rates and its 95 % confidence interval. The interval is computed
// from ranks alone, so it assumes no particular distribution and is not affected by a few outliers.
func medianWithInterval(rates []float64) (median, low, high float64) {
	n := len(rates)
	if n == 0 {
		return 0, 0, 0
	}

	sorted := slices.Sorted(slices.Values(rates))
	median = (sorted[(n-1)/2] + sorted[n/2]) / 2

	rankMargin := zScore95 * math.Sqrt(float64(n)) / 2
	lowRank := int(math.Floor(float64(n)/2 - rankMargin))
	highRank := int(math.Ceil(float64(n)/2 + rankMargin))
	return median, sorted[max(lowRank, 0)], sorted[min(highRank, n-1)]
}

// hasRateSettled reports whether more samples would hardly change the median of the rates. That is the case if the
// confidence interval is narrow and the second half of the samples is about as fast as the first.
func hasRateSettled(rates []float64) bool {
	if len(rates) < minSettledWindows {
		return false
	}

	median, low, high := medianWithInterval(rates)
	if median == 0 || (high-low)/2 > maxSettledRateSpread*median {
		return false
	}

	firstHalf, _, _ := medianWithInterval(rates[:len(rates)/2])
	secondHalf, _, _ := medianWithInterval(rates[len(rates)/2:])
	return math.Abs(firstHalf-secondHalf) <= 2*maxSettledRateSpread*median
}

// meanMarginOfError returns half the width of the 95 % confidence interval for the mean of n samples.
func meanMarginOfError(standardDeviation float64, n int64) float64 {
	return zScore95 * standardDeviation / math.Sqrt(float64(n))
}

func roundToHundredths(value float64) float64 { return math.Round(value*100) / 100 }

func roundToThousandths(value float64) float64 { return math.Round(value*1000) / 1000 }
