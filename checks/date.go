package checks

import (
	"errors"
	"strings"
	"time"
)

// A Date is either a whole day in UTC or a point in time. It marks the start or end of a waiver or maintenance window.
type Date struct {
	start      time.Time
	isWholeDay bool
}

// rfc3339Minutes is the layout of RFC 3339 without seconds.
const rfc3339Minutes = "2006-01-02T15:04Z07:00"

// Start returns the first moment of the date.
func (d Date) Start() time.Time { return d.start }

// End returns the following midnight for a whole day, and otherwise the same time as Start.
func (d Date) End() time.Time {
	if d.isWholeDay {
		return d.start.AddDate(0, 0, 1)
	}
	return d.start
}

// String returns the date in the form "2027-01-31" or "2027-01-31T02:00+01:00".
func (d Date) String() string {
	if d.isWholeDay {
		return d.start.Format(time.DateOnly)
	}
	return d.start.Format(rfc3339Minutes)
}

// MarshalText returns the same text as String.
func (d Date) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// dateLayouts are the forms that a date can have, once it has a "T" before its time and no space before its zone.
var dateLayouts = []string{
	time.DateOnly, rfc3339Minutes, time.RFC3339, "2006-01-02T15:04Z0700", "2006-01-02T15:04:05Z0700",
}

// UnmarshalText parses a day, or a time with its zone. It also accepts the spaces and the zone without a colon that
// date(1) prints.
func (d *Date) UnmarshalText(text []byte) error {
	normalized := strings.Replace(string(text), " ", "T", 1)
	normalized = strings.Replace(normalized, " ", "", 1)

	for _, layout := range dateLayouts {
		if start, err := time.Parse(layout, normalized); err == nil {
			*d = Date{start: start, isWholeDay: layout == time.DateOnly}
			return nil
		}
	}
	return errors.New("expected a date, such as 2027-01-31, or a time with a time zone, such as 2027-01-31T02:00+01:00")
}
