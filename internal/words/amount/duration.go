// Package amount words ages, periods and sizes for people, so that one quantity reads the same in every message.
//
// The types are numbers that print in words. Convert a value and pass it for the verb %s, as in amount.Age(elapsed).
// Like any number in a message, it may then change between two runs without making the finding a new one.
package amount

import (
	"fmt"
	"time"

	"carbonio-check/internal/words/english"
)

const day = 24 * time.Hour

// A timeUnit is a unit of time with its noun.
type timeUnit struct {
	length time.Duration
	noun   string
}

var (
	seconds = timeUnit{time.Second, "second"}
	minutes = timeUnit{time.Minute, "minute"}
	hours   = timeUnit{time.Hour, "hour"}
	days    = timeUnit{day, "day"}
)

// format returns the number of whole units in the duration.
func (u timeUnit) format(duration time.Duration) string {
	return english.Count(int(duration/u.length), u.noun)
}

// An Age is a measured time, such as the time since an event. It is rounded down: "90 minutes", "47 hours", "2 days".
type Age time.Duration

func (a Age) String() string { return a.unit().format(time.Duration(a)) }

func (a Age) unit() timeUnit {
	switch age := time.Duration(a).Abs(); {
	case age >= 2*day:
		return days
	case age >= 2*time.Hour:
		return hours
	case age >= time.Minute:
		return minutes
	}
	return seconds
}

// A Period is a chosen time, such as a limit. It is never rounded: "90 seconds", "24 hours", "60 hours", "7 days".
type Period time.Duration

func (p Period) String() string {
	period, unit := time.Duration(p), p.unit()
	if period%unit.length != 0 {
		return period.String()
	}
	return unit.format(period)
}

func (p Period) unit() timeUnit {
	switch period := time.Duration(p).Abs(); {
	case period >= 2*day && period%day == 0:
		return days
	case period >= time.Hour && period%time.Hour == 0:
		return hours
	case period >= time.Minute && period%time.Minute == 0:
		return minutes
	}
	return seconds
}

// AgeAbove returns an age that exceeds a limit, for a message that shows both. If an [Age] would be rounded down to the
// limit or below it, the age is rounded up to the limit's unit instead.
func AgeAbove(age, limit time.Duration) fmt.Stringer {
	if age.Truncate(Age(age).unit().length) > limit {
		return Age(age)
	}

	unit := Period(limit).unit().length
	return Period((age + unit - 1).Truncate(unit))
}
